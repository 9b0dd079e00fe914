/** Ends the consumers of channels that close abruptly, in the order that keeps their queues' messages in sequence. */
import { whenAll } from '@warren/session'
import type { ChannelScope } from '../channel-scope.ts'
import type { Consumer } from './consumer.ts'

/**
 * All consumers stop before any message is requeued, so that none of them receives what another gives back. The next
 * single active consumer begins last, so that it receives the requeued messages first. `done`: the queues know.
 */
export function releaseConsumers(channels: readonly ChannelScope[], done: () => void): void {
  const consumers = channels.flatMap((channel) => [...channel.consumers.values()])
  for (const channel of channels) forgetConsumers(channel)
  for (const consumer of consumers) consumer.stop()
  // Each consumer hands over as soon as its own queue has answered: another queue's node may be unresponsive.
  let isRequeued = false
  const cancelled: Consumer[] = []
  const cancel = (consumer: Consumer, left: () => void): void =>
    consumer.cancel(() => {
      if (isRequeued) consumer.handOver()
      else cancelled.push(consumer)
      left()
    })
  const cancelAll = (ended: () => void): void => whenAll(consumers, cancel, ended)
  const requeue = (ended: () => void): void => {
    for (const channel of channels) channel.deliveries.giveBackAll()
    isRequeued = true
    for (const consumer of cancelled) consumer.handOver()
    ended()
  }
  whenAll([cancelAll, requeue], (step, ended) => step(ended), done)
}

/** Removes the consumers from a channel that is closing. */
export function forgetConsumers(channel: ChannelScope): void {
  for (const consumer of channel.consumers.values()) channel.broker.events.consumer('deleted', channel, consumer)
  channel.consumers.clear()
}
