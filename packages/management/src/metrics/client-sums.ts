/** Sums all channels, and all connections, into one row each, so that `/metrics` can use the per-object metrics. */
import type { NodeTotals, Row, ScrapedFacts } from '@warren/operations'

type Subject = { readonly totals: NodeTotals; readonly scraped: ScrapedFacts }

/** The counters include closed channels. */
export function channelSum({ totals, scraped: { channels } }: Subject): Row {
  return {
    consumer_count: totals.consumers,
    messages_unacknowledged: channels.messagesUnacknowledged,
    messages_unconfirmed: channels.messagesUnconfirmed,
    messages_uncommitted: channels.messagesUncommitted,
    acks_uncommitted: channels.acksUncommitted,
    prefetch_count: channels.prefetchCount,
    global_prefetch_count: channels.globalPrefetchCount,
    published: totals.published,
    confirmed: totals.confirmed,
    returned: totals.returned,
    dropped: totals.dropped,
    delivered: totals.delivered,
    delivered_no_ack: totals.deliveredNoAck,
    got: totals.got,
    got_no_ack: totals.gotNoAck,
    gets_empty: totals.getsEmpty,
    acknowledged: totals.acknowledged,
    redelivered: totals.redelivered,
  }
}

export function connectionSum({ totals, scraped: { connections } }: Subject): Row {
  return {
    recv_oct: connections.receivedBytes,
    send_oct: connections.sentBytes,
    recv_cnt: connections.receivedCount,
    send_cnt: connections.sentCount,
    send_pend: connections.sendPending,
    channels: totals.channels,
  }
}
