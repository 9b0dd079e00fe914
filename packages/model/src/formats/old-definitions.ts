/** How earlier releases read queue arguments, policies and parameters until a feature flag was enabled. See old-rules.ts. */
import type { PolicyRecord } from '../schema/record.ts'
import { followsOldRule } from './old-rules.ts'

/** These arguments were accepted with any value, but were refused for the wrong queue type and were compared. */
const UNVALIDATED_UNTIL = new Map([
  ['x-delayed-retry-type', 'delayed_retry'],
  ['x-delayed-retry-min', 'delayed_retry'],
  ['x-delayed-retry-max', 'delayed_retry'],
  ['x-delayed-retry-multiplier', 'delayed_retry'],
  ['x-retain-dropped', 'dropped_retention'],
  ['x-retain-dropped-bytes', 'dropped_retention'],
  ['x-message-group-key', 'message_groups'],
  ['x-trace-sampling-rate', 'message_traces'],
  ['x-stream-initial-offset', 'warren_0.6.0'],
  ['x-member-placement-tag', 'warren_0.7.0'],
])

/** These arguments were accepted with any value, and for every queue type. */
const UNKNOWN_UNTIL = new Map([
  ['x-jms-selector', 'message_selectors'],
  ['x-jms-no-local', 'message_selectors'],
  ['x-quorum-priorities', 'warren_0.4.0'],
  ['x-max-delivery-rate', 'warren_0.4.0'],
  ['x-max-delivery-burst', 'warren_0.4.0'],
  ['x-expires-strategy', 'warren_0.5.0'],
])

/** The parameters of these exchanges were only stored. */
const NOT_CREATED_UNTIL = new Map([
  ['amq.rabbitmq.event', 'rabbitmq_4_definitions'],
  ['amq.rabbitmq.log', 'warren_0.5.0'],
])

function isDisabled(enabled: ReadonlySet<string>, flag: string | undefined): boolean {
  return flag !== undefined && !enabled.has(flag)
}

export function wasUnknownArgument(enabled: ReadonlySet<string>, argument: string): boolean {
  return isDisabled(enabled, UNKNOWN_UNTIL.get(argument))
}

export function wasUnvalidatedArgument(enabled: ReadonlySet<string>, argument: string): boolean {
  return isDisabled(enabled, UNVALIDATED_UNTIL.get(argument) ?? UNKNOWN_UNTIL.get(argument))
}

/** True for an argument that a redeclare may change today, but could not at that time. */
export function wasComparedArgument(enabled: ReadonlySet<string>, argument: string): boolean {
  return argument === 'x-consumer-timeout' && isDisabled(enabled, 'warren_0.6.0')
}

/** True if a change of only this argument recorded no former declaration. Up to 0.4.0, releases did not wait for the flag. */
export function wasChangedUnrecorded(enabled: ReadonlySet<string>, argument: string): boolean {
  return argument === 'x-expires-strategy' && wasUnknownArgument(enabled, argument)
}

export function wasExchangeNotCreated(enabled: ReadonlySet<string>, exchange: string): boolean {
  return isDisabled(enabled, NOT_CREATED_UNTIL.get(exchange))
}

/** True if one of the policy's keys kept it from applying to such a subject. */
export function wasExcludedByKey(enabled: ReadonlySet<string>, policy: PolicyRecord, subject: string): boolean {
  const { applyTo, definition, origin } = policy
  if (!followsOldRule(enabled, 'keysExcludeQueueTypes') || (subject !== 'classic' && subject !== 'quorum')) return false
  if (origin?.rabbitmqVersion !== undefined) return false // Those releases cannot read an origin.
  if (definition['stream-filter-size-bytes'] !== undefined) return true
  return subject === 'classic' && applyTo !== 'classic_queues' && definition['queue-leader-locator'] !== undefined
}
