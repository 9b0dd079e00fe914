/**
 * The definitions that earlier releases refused until a feature flag was enabled. Their Raft logs contain such commands, which
 * must be refused again in a replay. Each function returns the refusal, if any, under the `enabled` flags.
 */
import type { DomainError } from '../schema/domain-error.ts'
import type { PolicyDefinition, PolicyTarget, QueueType } from '../schema/record.ts'
import { OLD_FLAGS } from './old-flags.ts'
import { flagThatEnds, type OldRule } from './old-rules.ts'

const QUORUM_FLAGS = ['quorum_queue', 'mirrored_queues', 'replica_succession']
const QUEUE_TYPE_FLAGS: Partial<Record<QueueType, readonly string[]>> = {
  quorum: QUORUM_FLAGS,
  stream: ['streams', ...QUORUM_FLAGS],
}

const EXCHANGE_TYPE_FLAGS = new Map([
  ['x-delayed-message', 'delayed_exchange'],
  ['x-message-deduplication', 'deduplication_exchange'],
  ['x-local-random', 'rabbitmq_4_definitions'],
  ['x-transactional', 'transactional_exchange'],
])

const POLICY_KEY_FLAGS = new Map([
  ['delayed-retry-type', 'delayed_retry'],
  ['delayed-retry-min', 'delayed_retry'],
  ['delayed-retry-max', 'delayed_retry'],
  ['delayed-retry-multiplier', 'delayed_retry'],
  ['retain-dropped', 'dropped_retention'],
  ['retain-dropped-bytes', 'dropped_retention'],
  ['message-group-key', 'message_group_policy'],
  ['trace-sampling-rate', 'message_traces'],
  ['federation-upstream-pattern', 'newer_policies'],
  ['target-group-size', 'newer_policies'],
  ['stream-filter-size-bytes', 'rabbitmq_4_definitions'],
  ['max-delivery-rate', 'warren_0.4.0'],
  ['max-delivery-burst', 'warren_0.4.0'],
  ['expires-strategy', 'warren_0.5.0'],
  ['member-placement-tag', 'warren_0.7.0'],
])
/** An operator policy could have these keys only with `rabbitmq_4_definitions`. */
const LATER_OPERATOR_KEYS = ['overflow', 'queue-version', 'queue-master-locator']
const LATER_TARGETS: readonly PolicyTarget[] = ['classic_queues', 'quorum_queues', 'streams']

function refusalFor(enabled: ReadonlySet<string>, needed: readonly (string | undefined)[]): DomainError | undefined {
  const flag = needed.find((name) => name !== undefined && !enabled.has(name))
  return flag === undefined ? undefined : { kind: 'featureFlagDisabled', flag }
}

/** For a rule that refused a whole feature. */
export function oldRuleRefusal(enabled: ReadonlySet<string>, rule: OldRule): DomainError | undefined {
  return refusalFor(enabled, [flagThatEnds(rule)])
}

export function oldQueueTypeRefusal(enabled: ReadonlySet<string>, type: QueueType): DomainError | undefined {
  return refusalFor(enabled, QUEUE_TYPE_FLAGS[type] ?? [])
}

/** For the exchange types of plugins. `hasQueue`: the exchange has an internal queue. */
export function oldExchangeRefusal(
  enabled: ReadonlySet<string>,
  type: string,
  hasQueue: boolean,
): DomainError | undefined {
  return refusalFor(enabled, ['exchange_types', EXCHANGE_TYPE_FLAGS.get(type), hasQueue ? 'quorum_queue' : undefined])
}

interface PolicyFacts {
  readonly definition: PolicyDefinition
  readonly applyTo: PolicyTarget
  readonly isOperatorPolicy: boolean
  /** The pattern needs more than RE2 supports. */
  readonly isBeyondRe2: boolean
}

export function oldPolicyRefusal(enabled: ReadonlySet<string>, policy: PolicyFacts): DomainError | undefined {
  const { definition, applyTo, isOperatorPolicy, isBeyondRe2 } = policy
  const keys = Object.keys(definition)
  const needed = keys.map((key) => POLICY_KEY_FLAGS.get(key))
  if (isBeyondRe2) needed.push('look_around')
  if (LATER_TARGETS.includes(applyTo)) needed.push('newer_policies')
  if ((definition['delivery-limit'] ?? 0) < 0) needed.push('rabbitmq_4_definitions')
  if (isOperatorPolicy && keys.some((key) => LATER_OPERATOR_KEYS.includes(key))) needed.push('rabbitmq_4_definitions')

  const inOrder = OLD_FLAGS.map(({ name }) => name).filter((name) => needed.includes(name))
  if (!isOperatorPolicy && definition['ha-mode'] !== undefined) inOrder.push('mirrored_queues')
  if (!isOperatorPolicy && keys.some((key) => key.startsWith('federation-upstream'))) inOrder.push('federation')
  return refusalFor(enabled, inOrder)
}
