/** Decides the `QuorumDefaults` of a queue (decision 0061). A queue never changes its order through an upgrade. */

import { followsOldRule } from '../formats/old-rules.ts'
import type { ChangeQueue, DeclareQueue } from '../schema/command.ts'
import { roleOf } from '../schema/names.ts'
import type { QueueRecord, QuorumDefaults, QuorumPriorities } from '../schema/record.ts'
import { ORIGINAL_DEFAULTS, queueTypeOf } from './queue-settings.ts'

const CURRENT_DEFAULTS: QuorumDefaults = { ...ORIGINAL_DEFAULTS, priorities: 32 }

/** Returns the defaults of the queue that `command` declares, or that it changes from `before`. */
export function quorumDefaultsOf(
  command: DeclareQueue | ChangeQueue,
  enabled: ReadonlySet<string>,
  before?: QueueRecord,
): QuorumDefaults | undefined {
  if (queueTypeOf(command.arguments) !== 'quorum' || followsOldRule(enabled, 'quorumQueuesLackDefaults'))
    return undefined
  if (before?.settings.type === 'quorum') return before.quorumDefaults ?? ORIGINAL_DEFAULTS

  // The broker's own queues ignore priorities.
  const builtIn = roleOf(command.name).isInternal ? ORIGINAL_DEFAULTS : CURRENT_DEFAULTS
  return command.quorumDefaults === undefined ? builtIn : { ...builtIn, ...command.quorumDefaults }
}

/** The priorities that the queue has without `x-quorum-priorities`. Undefined unless it is a quorum queue. */
export function defaultPrioritiesOf({ settings, quorumDefaults }: QueueRecord): QuorumPriorities | undefined {
  return settings.type === 'quorum' ? (quorumDefaults ?? ORIGINAL_DEFAULTS).priorities : undefined
}

/** The priorities by which a quorum queue orders its messages. Undefined for other queues and with message groups. */
export function quorumPrioritiesOf({ settings }: QueueRecord): QuorumPriorities | undefined {
  if (settings.type !== 'quorum' || settings.groupKey !== undefined) return undefined
  return settings.hasStrictPriorities === true ? 32 : 2
}

/** True if the queue orders its messages by priority, which excludes message groups. */
export function hasPriorities(queue: QueueRecord): boolean {
  return queue.settings.priorityMax !== undefined || quorumPrioritiesOf(queue) !== undefined
}
