/** A policy of a RabbitMQ as it can be here: for the same queues, without keys that mean nothing here. */
import { type DomainError, domainErrorText, isForQueueType, type PolicyDefinition } from '@warren/model'
import { isJsonObject, type JsonObject } from '../../definitions/definition-document.ts'
import { isForClassicQueuesOf4, isRelease4 } from '../rabbitmq/release.ts'

/** `policy` is undefined when it is left out; `changes` say why, or what is other. */
export interface AdaptedPolicy {
  readonly policy: JsonObject | undefined
  readonly changes: readonly string[]
}

export interface PolicySetting {
  /** Of the RabbitMQ. */
  readonly version: string
  /** What this cluster would say to it. */
  refusal(policy: JsonObject): DomainError | undefined
}

const FOR_STREAMS: AdaptedPolicy = { policy: undefined, changes: ['applies to streams, which Warren does not have'] }
/** A policy with this key is for quorum queues alone, and exchanges. The value is the one that holds without it. */
const FOR_QUORUM = { 'dead-letter-strategy': 'at-most-once' }

export function adaptPolicy(item: JsonObject, { version, refusal }: PolicySetting): AdaptedPolicy {
  if (item['apply-to'] === 'streams') return FOR_STREAMS
  const changes: string[] = []
  let definition = definitionOf(item)
  // Its keys say which queues it is for, by other rules than here.
  const isByKeysOf4 = isRelease4(version) && ['all', 'queues'].includes(String(item['apply-to'] ?? 'all'))
  const isForQuorum = isByKeysOf4 && !isForClassicQueuesOf4(definition)
  if (definition['ha-mode'] === 'nodes' && Array.isArray(definition['ha-params'])) {
    const count = definition['ha-params'].length
    definition = { ...definition, 'ha-mode': 'exactly', 'ha-params': count }
    changes.push(`ha-mode nodes names RabbitMQ's nodes and becomes exactly ${count}`)
  }
  const { 'queue-leader-locator': locator, ...others } = definition
  if (locator !== undefined && isByKeysOf4 && !isForQuorum) {
    definition = others
    changes.push('queue-leader-locator is removed, because the policy would not apply to classic queues with it')
  }
  if (Object.keys(definition).length === 0) return { policy: undefined, changes }
  const taken = withoutRefused({ ...item, definition }, refusal)
  if (taken.policy === undefined) return taken
  changes.push(...taken.changes)
  definition = definitionOf(taken.policy)
  // It was taken as one.
  if (!isForQuorum || !isForQueueType('classic', definition as PolicyDefinition))
    return { policy: taken.policy, changes }
  changes.push('dead-letter-strategy at-most-once is added, which limits the policy to quorum queues')
  return { policy: { ...taken.policy, definition: { ...definition, ...FOR_QUORUM } }, changes }
}

export function adaptOperatorPolicy(rule: JsonObject, refusal: PolicySetting['refusal']): AdaptedPolicy {
  return rule['apply-to'] === 'streams' ? FOR_STREAMS : withoutRefused(rule, refusal)
}

function withoutRefused(given: JsonObject, refusal: PolicySetting['refusal']): AdaptedPolicy {
  const changes: string[] = []
  for (let policy = given; ; ) {
    const error = refusal(policy)
    if (error === undefined) return { policy, changes }
    const definition = definitionOf(policy)
    const refused = refusedKeys(error).filter((key) => definition[key] !== undefined)
    if (refused.length === 0) return { policy: undefined, changes: [domainErrorText(error).text] }
    const rest = Object.entries(definition).filter(([key]) => !refused.includes(key))
    changes.push(wrongValueText(error) ?? `${refused.join(', ')}: not supported by Warren, removed`)
    if (rest.length === 0) return { policy: undefined, changes }
    policy = { ...policy, definition: Object.fromEntries(rest) }
  }
}

function refusedKeys(error: DomainError): readonly string[] {
  if (error.kind !== 'invalidPolicy') return []
  return error.problems.flatMap((problem) => {
    if (problem.kind === 'unknownKeys') return problem.entries.map(([key]) => key)
    return problem.kind === 'invalidValue' || problem.kind === 'modeMissing' ? [problem.key] : []
  })
}

/** The key would have an effect. */
function wrongValueText(error: DomainError): string | undefined {
  const wrong = error.kind === 'invalidPolicy' ? error.problems.find(({ kind }) => kind === 'invalidValue') : undefined
  if (wrong?.kind !== 'invalidValue') return undefined
  return `${wrong.key}: ${JSON.stringify(wrong.value)} is not a valid value on Warren, removed`
}

export function definitionOf({ definition }: JsonObject): JsonObject {
  return isJsonObject(definition) ? definition : {}
}
