/**
 * Changes a queue in place (decision 0029) for a client that needs another distribution of its messages: ActiveMQ's
 * message groups and exclusive consumers need no declaration. The queue still accepts its former declaration.
 *
 * ACTIVEMQ-3 A message with a JMS group is published only after its queue has message groups, unless the cluster cannot
 * change the queue now. The message then keeps its header, so it joins its group if it is still there after the change.
 */
import type { QueueHandle } from '@warren/broker'
import type { QueueUid } from '@warren/kernel'
import { entityText, hasPriorities, isReservedName, isStream, type QueueRecord } from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { virtualTopicOf } from './activemq-names.ts'
import { findQueue } from './lookups.ts'

/**
 * The first target that needs message groups for a message with a JMS group. As in ActiveMQ, groups apply to a queue and
 * to the queues of a virtual topic, but not to a topic's subscriptions. Throws for a queue that cannot get groups,
 * unless it belongs to a virtual topic, where one consumer's queue must not keep a message from the others.
 */
export function findUngrouped(
  scope: ChannelScope,
  exchange: string,
  targets: readonly QueueHandle[],
): QueueUid | undefined {
  const { current: metadata } = scope.broker.metadata
  if (scope.broker.metadata.servesAlone) return undefined
  for (const { record } of targets) {
    const queue = metadata.queueByUid(record.uid) // The handle of a former leader keeps an outdated record.
    if (queue === undefined || !needsGroups(queue)) continue
    if (exchange !== '' && virtualTopicOf(queue.name) === undefined) continue
    // `addGroups` waits for the answer of an authentication backend.
    if (!mayGetGroups(scope, queue) && scope.host.principal.permissions?.isUnsettled !== true) {
      if (exchange === '') throw new Refusal({ kind: 'groupsUnsupported', queue })
      continue
    }
    return queue.uid
  }
  return undefined
}

/** Calls `done` when every node knows that the queue has groups or gets none, or when the change has failed. */
export function addGroups(scope: ChannelScope, uid: QueueUid, done: (hasFailed: boolean) => void): void {
  const service = scope.broker.metadata
  // The command repeats the queue's name and arguments, so they have to be current.
  scope.refresh(() => {
    const queue = service.current.queueByUid(uid)
    if (queue === undefined || !needsGroups(queue) || !mayGetGroups(scope, queue)) {
      done(false)
      return
    }
    scope.begin()
    service.propose(
      scope.host.grants.groupsChange(queue),
      (outcome) => {
        const hasFailed = !outcome.ok && outcome.error.kind !== 'noSuchQueue'
        if (hasFailed) {
          const fields = { vhost: queue.vhost, queue: queue.name, reason: outcome.error.kind }
          scope.broker.log.warn('queue could not get message groups: JMSXGroupID has no effect for now', fields)
        }
        scope.finish(() => done(hasFailed))
      },
      { actor: scope.host.actor },
    )
  })
}

/** Gives the queue a single active consumer. The queue must exist. */
export function useSingleActiveConsumer(scope: ChannelScope, name: string, done: () => void): void {
  const { grants, vhost } = scope.host
  const current = (): QueueRecord => {
    const queue = findQueue(scope, name)
    if (queue === undefined) throw new Refusal({ kind: 'notFound', entity: 'queue', name, vhost })
    return queue
  }
  scope.change(() => grants.singleActiveConsumerChange(current()), subjectOf(current()), done)
}

/** A queue with one consumer at a time keeps every group together, and so does a stream. */
function needsGroups(queue: QueueRecord): boolean {
  const { groupKey, singleActiveConsumer } = queue.settings
  if (groupKey !== undefined || singleActiveConsumer || isStream(queue)) return false
  return queue.exclusiveOwner === undefined && !isReservedName(queue.name) && queue.state !== 'down'
}

/** A quorum queue loses its priorities with the change, which affects the messages of other publishers. */
function mayGetGroups({ host }: ChannelScope, queue: QueueRecord): boolean {
  if (queue.settings.priorityMax !== undefined) return false
  return !hasPriorities(queue) || host.grants.has({ access: 'configure', kind: 'queue', name: queue.name })
}

function subjectOf({ name, vhost }: QueueRecord): string {
  return entityText({ entity: 'queue', name, vhost })
}
