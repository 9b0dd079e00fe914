/** Delays messages for any exchange or queue, in the queue of the vhost's `SCHEDULE_EXCHANGE`. */
import { AnnouncedPublish, type ConfirmParts, type QueueHandle } from '@warren/broker'
import { entityText, isExpiryLossless, type QueueRecord, SCHEDULE_EXCHANGE, SCHEDULE_QUEUE } from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'

export function declareSchedule(scope: ChannelScope, done: () => void): void {
  const { grants, vhost } = scope.host
  scope.change(
    () => grants.scheduleDeclaration(),
    entityText({ entity: 'exchange', vhost, name: SCHEDULE_EXCHANGE }),
    done,
  )
}

/** Declares the schedule for a publish that is repeated afterwards. Unlike a request, it has no read barrier before it. */
export function prepareSchedule(scope: ChannelScope, done: () => void): void {
  const { broker, host } = scope
  scope.begin()
  broker.metadata.propose(host.grants.scheduleDeclaration(), (outcome) => {
    if (!outcome.ok)
      broker.log.warn('exchange for delayed messages not declared: rejecting a publish with x-opt-delivery-time', {
        vhost: host.vhost,
        reason: outcome.error.kind,
      })
    scope.finish(done)
  })
}

export function hasSchedule({ broker, host }: ChannelScope): boolean {
  return broker.metadata.current.queue(host.vhost, SCHEDULE_QUEUE) !== undefined
}

export function scheduleQueue({ broker, host: { vhost } }: ChannelScope): QueueHandle {
  const record = broker.metadata.current.queue(vhost, SCHEDULE_QUEUE)
  if (record === undefined) throw new Refusal({ kind: 'notFound', entity: 'queue', name: SCHEDULE_QUEUE, vhost })
  return broker.directory.get(record)
}

/** EXPIRY-12. Returns the tracker for a publish that reaches `queues` later. A transaction announces its messages at the commit. */
export function announcing(
  { broker }: ChannelScope,
  queues: readonly QueueRecord[] | undefined,
  transaction: { announceTo(queues: readonly QueueRecord[]): void } | undefined,
  confirms: ConfirmParts | undefined,
): ConfirmParts | undefined {
  if (queues === undefined) return confirms
  const expiring = queues.filter((queue) => isExpiryLossless(queue))
  transaction?.announceTo(expiring)
  if (expiring.length === 0 || confirms === undefined) return confirms
  return new AnnouncedPublish(broker.schedule, expiring, confirms)
}
