/**
 * The meaning of an imported policy (decision 0085). Its record has the definition as it was given, and its origin.
 * Where the release of RabbitMQ that it came from differs from Warren, the policy follows that release.
 *
 * ORIGIN-1 A policy that applies to classic queues keeps applying to them when it gains a key for which its release
 * would exclude them. That key has Warren's meaning. Only a command that states an origin overrides this.
 */

import { OVERRIDES_OVERFLOW } from '../arguments/settings/setting.ts'
import { followsOldRule } from '../formats/old-rules.ts'
import type { PolicyDefinition, PolicyOrigin, PolicyRecord, QueueType } from '../schema/record.ts'
import { isForQueueType } from './policy-definition.ts'

const IN_MEMORY_KEYS = ['max-in-memory-length', 'max-in-memory-bytes']
const CLASSIC_TARGETS: readonly string[] = ['all', 'queues', 'classic_queues']
const RETRY_PREFIX = 'delayed-retry-'

type Rule = Pick<PolicyRecord, 'applyTo' | 'definition' | 'origin'>

/** `version` is a `PolicyOrigin.rabbitmqVersion`. */
export function isAtLeast(version: string, major: number, minor: number): boolean {
  const [ownMajor = 0, ownMinor = 0] = version.split('.').map(Number)
  return ownMajor > major || (ownMajor === major && ownMinor >= minor)
}

/**
 * The key for which the policy's release of RabbitMQ does not apply it to classic queues, although Warren would.
 * Undefined if there is none.
 */
export function keyExcludingClassic({ applyTo, definition, origin }: Rule): string | undefined {
  const version = origin?.rabbitmqVersion
  if (version === undefined || origin?.keepsClassicQueues === true) return undefined
  const keys = [
    ...(isAtLeast(version, 3, 10) ? ['delivery-limit'] : []),
    ...(isAtLeast(version, 3, 12) ? IN_MEMORY_KEYS : []),
    // Such a policy for classic queues only would apply to nothing, so it was written for a later release.
    ...(isAtLeast(version, 4, 0) || applyTo === 'classic_queues' ? [] : ['queue-leader-locator']),
  ]
  return keys.find((key) => definition[key] !== undefined)
}

/** Whether the keys of the policy let it apply to queues of this type. */
export function isApplicableTo(type: QueueType, policy: Rule): boolean {
  return isForQueueType(type, policy.definition) && (type !== 'classic' || keyExcludingClassic(policy) === undefined)
}

/** Whether the target and the keys of the policy let it apply to classic queues. */
function isForClassicQueues(policy: Rule): boolean {
  return CLASSIC_TARGETS.includes(policy.applyTo) && isApplicableTo('classic', policy)
}

/** Whether `delivery-limit` limits the classic queues of a policy with this origin, as it does in no release of RabbitMQ. */
export function limitsClassicDeliveries(origin: PolicyOrigin | undefined): boolean {
  const version = origin?.rabbitmqVersion
  // Before 3.10 the key excludes no queue, so the policy may have been imported with it.
  return version === undefined || (origin?.keepsClassicQueues === true && isAtLeast(version, 3, 10))
}

/** The definition that gives a queue of this type the policy's meaning. The same object if they do not differ. */
export function appliedDefinition(type: QueueType, { definition, origin }: Rule): PolicyDefinition {
  if (origin === undefined || type === 'stream') return definition
  const version = origin.rabbitmqVersion
  if (type === 'quorum') {
    const overrides = version !== undefined && definition.overflow !== undefined
    return overrides ? { ...definition, [OVERRIDES_OVERFLOW]: true } : definition
  }

  // RabbitMQ applies the rest of the policy to a classic queue, and ignores these keys.
  const isIgnored = (key: string): boolean => {
    if (key === 'delivery-limit') return !limitsClassicDeliveries(origin)
    return version !== undefined && key.startsWith(RETRY_PREFIX) && isAtLeast(version, 4, 3)
  }
  const applied: PolicyDefinition = Object.fromEntries(Object.entries(definition).filter(([key]) => !isIgnored(key)))
  const nodes = origin.hasForeignNodes ? listedNodes(definition) : undefined
  return nodes === undefined ? applied : { ...applied, 'ha-mode': 'exactly', 'ha-params': nodes.length }
}

/** The names in `ha-params`. Undefined unless `ha-mode` is `nodes` and the list has an entry. */
export function listedNodes(definition: PolicyDefinition): readonly string[] | undefined {
  const { 'ha-mode': mode, 'ha-params': nodes } = definition
  return mode === 'nodes' && Array.isArray(nodes) && nodes.length > 0 ? nodes : undefined
}

/**
 * The origin of `known` after it has been replaced by `written`. `featureFlags` are those at the command's place in the
 * Raft log, so a replay gets the same result.
 */
export function originAfterRewrite(
  known: PolicyRecord | undefined,
  written: Omit<Rule, 'origin'>,
  isMember: (name: string) => boolean,
  featureFlags: ReadonlySet<string>,
): PolicyOrigin | undefined {
  if (known?.origin === undefined) return undefined
  const { rabbitmqVersion, hasForeignNodes = false } = known.origin

  // The nodes stay foreign until a changed list names a member.
  const nodes = listedNodes(written.definition)
  const isUnchanged = JSON.stringify(nodes) === JSON.stringify(listedNodes(known.definition))
  const staysForeign = hasForeignNodes && nodes !== undefined && (isUnchanged || !nodes.some(isMember))

  const keepsClassicQueues =
    !followsOldRule(featureFlags, 'importedPoliciesAreFixed') &&
    losesClassicQueues(known, { ...written, origin: policyOrigin(rabbitmqVersion, false) })
  return policyOrigin(rabbitmqVersion, staysForeign, keepsClassicQueues)
}

/** Whether `known` applies to classic queues, and only its origin keeps `written` from applying to them. */
export function losesClassicQueues(known: Rule, written: Rule): boolean {
  const withoutOrigin = { ...written, origin: undefined }
  return isForClassicQueues(known) && isForClassicQueues(withoutOrigin) && !isForClassicQueues(written)
}

/** The normal form of an origin. Undefined if it states nothing. */
export function policyOrigin(
  rabbitmqVersion: string | undefined,
  hasForeignNodes: boolean,
  keepsClassicQueues = false,
): PolicyOrigin | undefined {
  if (rabbitmqVersion === undefined) return hasForeignNodes ? { hasForeignNodes } : undefined
  return {
    rabbitmqVersion,
    ...(hasForeignNodes && { hasForeignNodes }),
    ...(keepsClassicQueues && { keepsClassicQueues }),
  }
}
