/** What is listed of a channel and its consumers. */
import type { ChannelConsumerFacts, ChannelFacts } from '@warren/broker'
import type { Channel } from './channel.ts'

export function channelFacts(channel: Channel): ChannelFacts {
  const { host, number, name, serial, deliveries, publisher } = channel
  return {
    serial,
    connectionSerial: host.serial,
    name,
    number,
    user: host.user,
    vhost: host.vhost,
    transactional: publisher.transaction !== undefined,
    confirm: publisher.confirms !== undefined,
    consumerCount: channel.consumers.size,
    messagesUnacknowledged: deliveries.unackedCount,
    messagesUnconfirmed: publisher.confirms?.unconfirmedCount ?? 0,
    messagesUncommitted: publisher.transaction?.publishCount ?? 0,
    acksUncommitted: publisher.transaction?.settlementCount ?? 0,
    prefetchCount: channel.prefetch,
    globalPrefetchCount: deliveries.globalPrefetch,
    published: publisher.published,
    confirmed: publisher.confirms?.confirmedCount ?? 0,
    delivered: deliveries.delivered,
    deliveredNoAck: deliveries.deliveredNoAck,
    got: deliveries.got,
    gotNoAck: deliveries.gotNoAck,
    acknowledged: deliveries.acknowledged,
    redelivered: deliveries.redelivered,
    getsEmpty: deliveries.getsEmpty,
    returned: publisher.returned,
    dropped: publisher.dropped,
    lastAddress: publisher.lastAddress,
  }
}

export function consumerFacts(channel: Channel): readonly ChannelConsumerFacts[] {
  return Array.from(channel.consumers.values(), ({ options, source, delivered, acknowledged }) => ({
    vhost: options.record.vhost,
    queue: options.record.name,
    channelSerial: channel.serial,
    channelName: channel.name,
    consumerTag: options.tag,
    ackRequired: !options.noAck,
    exclusive: options.exclusive,
    prefetchCount: options.prefetch,
    messagesUnacknowledged: source.unacked,
    delivered,
    acknowledged,
    arguments: options.arguments,
  }))
}
