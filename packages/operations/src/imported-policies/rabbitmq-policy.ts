/**
 * Translates a policy of RabbitMQ so that it means the same on Warren, in a cluster that cannot store its origin yet
 * (imported-policy.ts). In both, a key that a queue type does not support keeps the whole policy from applying to queues
 * of that type, but they support different keys. Translating a policy that has been translated changes nothing.
 */

import { isForQueueType, type Json, missingFlagFor, type PolicyDefinition } from '@warren/model'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'

export interface TranslatedPolicy {
  /** Usually one policy. A second one has the suffix `-classic` or `-streams` in its name. */
  readonly policies: readonly JsonObject[]
  /** What was changed and why. */
  readonly changes: readonly string[]
}

interface TranslationContext {
  /** The release of RabbitMQ. One that cannot be parsed counts as a late 3.x. */
  readonly version: string
  readonly isOperatorPolicy: boolean
  /** Those of this cluster. */
  readonly featureFlags: ReadonlySet<string>
  /** True if this cluster has a member of that name. */
  isMember(node: Json): boolean
}

/** Since RabbitMQ 4.0, a policy with one of these keys applies to no classic queue. Warren ignores them there. */
const QUORUM_KEYS_OF_4 = ['max-in-memory-length', 'max-in-memory-bytes']
/** Keeps a policy away from classic queues, and still lets it apply to exchanges. The value is the default. */
const FOR_QUORUM = { 'dead-letter-strategy': 'at-most-once' }

export function translatePolicy(given: JsonObject, origin: TranslationContext): TranslatedPolicy {
  const changes: string[] = []
  const [major = 0, minor = 0] = /^\d+\.\d+/.exec(origin.version)?.[0].split('.').map(Number) ?? [3, 13]
  const target = given['apply-to'] ?? 'all'
  let definition = definitionOf(given)
  const nodes = definition['ha-params']
  if (definition['ha-mode'] === 'nodes' && Array.isArray(nodes) && nodes.length > 0 && !nodes.some(origin.isMember)) {
    definition = { ...definition, 'ha-mode': 'exactly', 'ha-params': nodes.length }
    changes.push(`ha-mode nodes names RabbitMQ's nodes and becomes exactly ${nodes.length}`)
  }
  const translated = (...policies: readonly JsonObject[]): TranslatedPolicy =>
    changes.length === 0 ? { policies: [given], changes } : { policies, changes }
  if (target !== 'all' && target !== 'queues' && target !== 'classic_queues') {
    return translated({ ...given, definition })
  }
  const quorumKeys = major >= 4 ? ['delivery-limit', ...QUORUM_KEYS_OF_4] : ['delivery-limit']
  if (!quorumKeys.some((key) => key in definition)) {
    const hasLocator = 'queue-leader-locator' in definition && target !== 'classic_queues'
    if (!hasLocator || !isForClassic(definition)) return translated({ ...given, definition })
    if (major >= 4) return translated(...forClassicToo(given, definition, origin, changes))
  }
  if (!isForClassic(definition)) return translated({ ...given, definition })
  const forQuorum = quorumOnly(given, definition, origin, changes)
  if (!quorumKeys.some((key) => key in definition)) {
    // Before 4.0, `queue-leader-locator` kept the policy from classic queues, but not from streams.
    if (!isForQueueType('stream', definition as PolicyDefinition)) return translated(forQuorum)
    const name = `${given['name']}-streams`
    changes.push(`streams get the same keys from the new policy '${name}'`)
    return translated(forQuorum, { ...given, name, 'apply-to': 'streams', definition })
  }
  // Before 3.10, RabbitMQ applied the rest of such a policy to classic queues.
  const { 'delivery-limit': _, ...rest } = definition
  if (major > 3 || minor >= 10 || Object.keys(rest).length === 0) return translated(forQuorum)
  const name = `${given['name']}-classic`
  changes.push(`classic queues get the other keys from the new policy '${name}'`)
  return translated(forQuorum, { ...given, name, 'apply-to': 'classic_queues', definition: rest })
}

/** For a policy with `queue-leader-locator`, which RabbitMQ 4 applies to classic queues. */
function forClassicToo(
  policy: JsonObject,
  definition: JsonObject,
  origin: TranslationContext,
  changes: string[],
): JsonObject[] {
  const flag = missingFlagFor(origin.featureFlags, 'matchesLikeRabbitmq4')
  if (flag === undefined) return [{ ...policy, definition }]
  const { 'queue-leader-locator': _, ...others } = definition
  changes.push(`queue-leader-locator is removed: without the feature flag ${flag}, it excludes classic queues`)
  return Object.keys(others).length === 0 ? [] : [{ ...policy, definition: others }]
}

function quorumOnly(
  policy: JsonObject,
  definition: JsonObject,
  origin: TranslationContext,
  changes: string[],
): JsonObject {
  if (!origin.isOperatorPolicy) {
    changes.push('dead-letter-strategy at-most-once is added, which limits the policy to quorum queues')
    return { ...policy, definition: { ...definition, ...FOR_QUORUM } }
  }
  // An operator policy cannot have that key. One that was for classic queues only has never applied to any queue.
  const target = policy['apply-to'] === 'classic_queues' ? 'streams' : 'quorum_queues'
  changes.push(`apply-to becomes ${target}, because RabbitMQ does not apply the policy to classic queues`)
  return { ...policy, 'apply-to': target, definition }
}

function isForClassic(definition: JsonObject): boolean {
  return isForQueueType('classic', definition as PolicyDefinition) // Only the names of its keys are read.
}

export function definitionOf({ definition }: JsonObject): JsonObject {
  return isJsonObject(definition) ? definition : {}
}
