/** What the channels of a node come to, without a list of them: it is asked for every few seconds, and there may be thousands. */
import type { BrokerCounters } from '../broker-counters.ts'
import type { Connection } from '../connection/connection.ts'

/** Of the open ones, on top of what the closed ones have left. */
export function channelSums(counters: BrokerCounters, connections: Iterable<Connection>) {
  const { published, publishedConfirm, confirmed, dropped, returned } = counters
  const { delivered, deliveredNoAck, got, gotNoAck, acknowledged, redelivered, getsEmpty } = counters
  const sums = {
    channels: 0,
    consumers: 0,
    publishers: 0,
    published,
    publishedConfirm,
    confirmed,
    dropped,
    returned,
    delivered,
    deliveredNoAck,
    got,
    gotNoAck,
    acknowledged,
    redelivered,
    getsEmpty,
  }
  for (const { session } of connections) {
    for (const { consumers, publisher, deliveries } of session?.channels.all() ?? []) {
      const confirms = publisher.confirms?.confirmedCount ?? 0
      sums.channels += 1
      sums.consumers += consumers.size
      if (publisher.published > 0) sums.publishers += 1
      sums.published += publisher.published
      sums.publishedConfirm += confirms + (publisher.confirms?.unconfirmedCount ?? 0)
      sums.confirmed += confirms
      sums.delivered += deliveries.delivered
      sums.deliveredNoAck += deliveries.deliveredNoAck
      sums.got += deliveries.got
      sums.gotNoAck += deliveries.gotNoAck
      sums.acknowledged += deliveries.acknowledged
      sums.redelivered += deliveries.redelivered
      sums.getsEmpty += deliveries.getsEmpty
      sums.dropped += publisher.dropped
      sums.returned += publisher.returned
    }
  }
  return sums
}
