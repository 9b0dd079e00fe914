/**
 * A queue has passed, or may pass, to another leader: its consumers are subscribed at the next one, without a word to the client, unless that asked
 * for a cancel (`x-cancel-on-ha-failover`; RabbitMQ: Mirrored Queue Failover and Consumers).
 */

import type { ConsumeOptions, QueueHandle } from '@warren/broker'
import { AmqpError, ReplyCode, tableLookup } from '@warren/codec'
import type { ChannelScope } from '../channel-scope.ts'
import type { Consumer } from './consumer.ts'

const TRY_AGAIN_MS = 50
/** Failure detection, a decision, and a new session take seconds; a queue without any leader is told of sooner. */
const FOLLOW_MS_MAX = 30_000
/** Less than the 20 s for which a leader waits for this node's claims (C4 in broker's `DeliveryClaims`). */
const UNCLAIMED_MS_MAX = 15_000
const UNCLAIMED_CHECK_MS = 1_000

/** Another node leads the queue, or may come to: it has mirrors, or who led it is there, and so has passed it on. */
export function mayFollow(scope: ChannelScope, consumer: Consumer): boolean {
  const cancels = tableLookup(consumer.options.arguments, 'x-cancel-on-ha-failover')
  if (cancels?.type === 'bool' && cancels.value) return false
  const record = scope.broker.metadata.metadata.queueByUid(consumer.options.record.uid)
  return record !== undefined && (record.mirrors.length > 0 || !consumer.source.queue.isDown)
}

/**
 * Until the queue has a leader that takes the consumer; `giveUp` when that cannot be, or takes too long. It may be told so again in the middle
 * of that (by the old leader, then by the metadata): the last time counts, so that the consumer is not subscribed twice.
 */
export function followQueue(
  scope: ChannelScope,
  consumer: Consumer,
  options: ConsumeOptions,
  giveUp: () => void,
): void {
  const { clock, timers, metadata, directory } = scope.broker
  const deadlineMs = clock.nowMs() + FOLLOW_MS_MAX
  const attempt = consumer.beginMove()
  const isWanted = () => scope.consumers.get(consumer.tag) === consumer && consumer.isMoving(attempt)
  const tryLater = (): void => {
    if (!isWanted()) return
    if (clock.nowMs() >= deadlineMs) giveUp()
    else timers.after(TRY_AGAIN_MS, tryNow)
  }
  const tryNow = (): void => {
    if (!isWanted()) return
    const record = metadata.metadata.queueByUid(consumer.options.record.uid)
    if (record === undefined || record.state === 'down') {
      giveUp()
      return
    }
    const queue: QueueHandle = directory.get(record)
    if (queue.isDown) {
      tryLater()
      return
    }
    consumer.moved(queue)
    queue.consume(options, (result) => {
      if (!result.ok) {
        tryLater()
        return
      }
      if (isWanted()) consumer.subscribed(result.value)
      else result.value.cancel(() => {})
    })
  }
  timers.soon(tryNow) // Whoever told us that the leader has gone is not done yet.
}

/**
 * The consumer has lost its leader. If it holds messages of a group and the next leader does not learn that in time, the
 * channel is closed, before the group can go to another consumer.
 */
export function closeIfUnclaimed(scope: ChannelScope, consumer: Consumer): void {
  const { uid, settings } = consumer.source.queue.record
  if (settings.groupKey === undefined || consumer.unacked === 0) return
  const { timers, metadata, directory } = scope.broker
  const check = (waitedMs: number): void => {
    const record = metadata.metadata.queueByUid(uid)
    if (record === undefined || scope.deliveries.unackedCount === 0) return
    if (!scope.deliveries.holdsUnclaimed(directory.get(record))) return
    if (waitedMs < UNCLAIMED_MS_MAX) checkLater(record.state === 'down' ? 0 : waitedMs)
    else {
      const text = `the leader of queue '${record.name}' in vhost '${record.vhost}' is unreachable: the message groups of this channel are reassigned`
      scope.abort(new AmqpError(ReplyCode.preconditionFailed, text))
    }
  }
  const checkLater = (waitedMs: number): void => {
    timers.after(UNCLAIMED_CHECK_MS, () => check(waitedMs + UNCLAIMED_CHECK_MS))
  }
  checkLater(0)
}
