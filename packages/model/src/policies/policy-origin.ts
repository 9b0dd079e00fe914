/**
 * The meaning of an imported policy (decision 0085). Its record has the definition as it was given, and its origin.
 * Where the release of RabbitMQ that it came from differs from Warren, the policy follows that release.
 */

import { OVERRIDES_OVERFLOW } from '../arguments/settings/setting.ts'
import type { PolicyDefinition, PolicyOrigin, PolicyRecord, QueueType } from '../schema/record.ts'
import { isForQueueType } from './policy-definition.ts'

const IN_MEMORY_KEYS = ['max-in-memory-length', 'max-in-memory-bytes']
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
  if (version === undefined) return undefined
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

/** The definition that gives a queue of this type the policy's meaning. The same object if they do not differ. */
export function appliedDefinition(type: QueueType, { definition, origin }: Rule): PolicyDefinition {
  if (origin === undefined || type === 'stream') return definition
  const version = origin.rabbitmqVersion
  if (type === 'quorum') {
    const overrides = version !== undefined && definition.overflow !== undefined
    return overrides ? { ...definition, [OVERRIDES_OVERFLOW]: true } : definition
  }

  // RabbitMQ applies the rest of the policy to a classic queue, and ignores these keys.
  const isIgnored = (key: string): boolean =>
    version !== undefined && (key === 'delivery-limit' || (key.startsWith(RETRY_PREFIX) && isAtLeast(version, 4, 3)))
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
 * The origin of `known` after it has been written again with `definition`. Its nodes stay foreign until a changed list
 * names a member.
 */
export function originAfterRewrite(
  known: PolicyRecord | undefined,
  definition: PolicyDefinition,
  isMember: (name: string) => boolean,
): PolicyOrigin | undefined {
  if (known?.origin?.hasForeignNodes !== true) return known?.origin
  const nodes = listedNodes(definition)
  const isUnchanged = JSON.stringify(nodes) === JSON.stringify(listedNodes(known.definition))
  if (nodes !== undefined && (isUnchanged || !nodes.some(isMember))) return known.origin
  return policyOrigin(known.origin.rabbitmqVersion, false)
}

/** The normal form of an origin. Undefined if it states nothing. */
export function policyOrigin(rabbitmqVersion: string | undefined, hasForeignNodes: boolean): PolicyOrigin | undefined {
  if (rabbitmqVersion === undefined) return hasForeignNodes ? { hasForeignNodes } : undefined
  return hasForeignNodes ? { rabbitmqVersion, hasForeignNodes } : { rabbitmqVersion }
}
