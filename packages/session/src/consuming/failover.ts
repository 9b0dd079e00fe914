/**
 * Subscribes consumers at their queue's new leader without notifying the client, unless it asked for a cancel
 * (`x-cancel-on-ha-failover`; RabbitMQ: Mirrored Queue Failover and Consumers).
 */

import type { ConsumeOptions, QueueHandle } from '@warren/broker'
import { tableLookup } from '@warren/codec'
import type { BrokerContext } from '../node/broker-context.ts'
import type { Consumer } from './consumer.ts'

const TRY_AGAIN_MS = 50
/** Failure detection and promotion take seconds. A queue that is marked down ends the wait sooner. */
const FOLLOW_MS_MAX = 30_000

/** True if the queue has mirrors, or if its former leader is still running and so has transferred the leadership. */
export function mayFollow(broker: BrokerContext, consumer: Consumer): boolean {
  const cancels = tableLookup(consumer.options.arguments, 'x-cancel-on-ha-failover')
  if (cancels?.type === 'bool' && cancels.value) return false
  const record = broker.metadata.metadata.queueByUid(consumer.options.record.uid)
  return record !== undefined && (record.mirrors.length > 0 || !consumer.source.queue.isDown)
}

/**
 * Retries until a leader accepts the consumer, or calls `giveUp`. The loss can be reported twice (by the old leader, then
 * by the metadata); only the last call continues, so that the consumer is not subscribed twice.
 */
export function followQueue(
  broker: BrokerContext,
  consumer: Consumer,
  options: ConsumeOptions,
  { isSubscribed, giveUp }: { isSubscribed(): boolean; giveUp(): void },
): void {
  const { clock, timers, metadata, directory } = broker
  const deadlineMs = clock.nowMs() + FOLLOW_MS_MAX
  const attempt = consumer.beginMove()
  const isWanted = () => isSubscribed() && consumer.isMoving(attempt)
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
      else consumer.abandon(result.value)
    })
  }
  timers.soon(tryNow) // The caller is still processing the loss of the leader.
}
