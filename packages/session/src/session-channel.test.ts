import { REPLY_QUEUE } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { openScripted } from '../test-support/scripted-node.ts'

test('a new channel is reported, and listed with its connection, its number and a serial of its own', () => {
  const { node, client } = openScripted()
  const name = '127.0.0.1:1 -> 127.0.0.1:2 (2)'
  expect(client.openChannel().facts()).toMatchObject({ connectionSerial: 1, serial: 3, number: 2, name })
  expect(node.events).toEqual(['channel.created'])
})

test.each([
  [true, { prefetchCount: 0, globalPrefetchCount: 5 }],
  [false, { prefetchCount: 5, globalPrefetchCount: 0 }],
])('a global prefetch limit applies to each consumer unless global_qos is permitted (%s)', (allowsGlobalQos, facts) => {
  const { channel } = openScripted({}, { allowsGlobalQos })
  channel.setPrefetch(5, true)
  expect(channel.facts()).toMatchObject(facts)
})

test('requests for confirms and for an exchange are answered', () => {
  const { node, channel, done } = openScripted()
  channel.enableConfirms({}, done)
  const flags = { durable: true, autoDelete: false, internal: false }
  channel.declareExchange({ exchange: 'x', type: 'direct', ...flags, arguments: [] }, () => done())
  expect(node.run()).toEqual(['done', 'propose declareExchange', 'done'])
})

test("one queue's unacknowledged deliveries are listed with their age", () => {
  const { node, queue, channel, consume } = openScripted()
  const other = node.declare('other')
  consume()
  consume('other', { consumerTag: 'o' })
  queue.deliver(11)
  other.deliver(12, { tag: 'o' })
  channel.checkTimeout(1_000)
  const listed: unknown[] = []
  channel.listUnacked(queue.record.uid, 1_500, (delivery) => listed.push(delivery))
  const channelName = channel.facts().name
  expect(listed).toEqual([{ index: 11, channelName, consumerTag: 't', user: 'guest', unackedMs: 500 }])
})

describe('ending', () => {
  const ENDS = {
    close: ({ channel }) => channel.close(() => {}),
    abort: ({ channel }) => {
      channel.abort()
      channel.release()
    },
    'close of the connection': ({ client }) => client.connection.close(),
  }

  test.each(Object.keys(ENDS))('after its %s, a channel is counted once and nothing refers to it', (end) => {
    const opened = openScripted()
    const { node, client, channel, consume } = opened
    const { directory, counters, exchangeCounts, replies } = node.context
    client.enableConfirms()
    consume(REPLY_QUEUE, { noAck: true })
    for (let n = 0; n < 2; n += 1) client.publish({ properties: { replyTo: REPLY_QUEUE } })
    node.published[0].settle()
    expect([channel.streams.consumerCount, node.streamListeners.size, directory.claims.holders.size]).toEqual([0, 1, 1])
    ENDS[end](opened)
    node.run()
    expect([node.streamListeners.size, directory.claims.holders.size, client.session.channels.size]).toEqual([0, 0, 0])
    channel.release()
    replies.ask(node.published[0].properties.replyTo, opened.done)
    expect(node.run()).toEqual([{ done: [false] }])
    expect([counters.channelsOpened, counters.channelsClosed, node.events]).toEqual([1, 1, ['channel.closed']])
    expect(client.connection.counters.closedChannels).toMatchObject({ published: 2, publishedConfirm: 2, confirmed: 1 })
    expect(exchangeCounts.list()).toMatchObject([{ published: 2 }])
  })

  test('a closing channel is not aborted as well', () => {
    const { node, queue, channel, consume, done } = openScripted()
    consume()
    channel.close(done)
    channel.groupsLost(queue.record)
    channel.abort()
    queue.deliver(1)
    expect(node.run()).toEqual(['q: cancel t', 'delivered 1', 'q: take back 1', 'q: hand over t', 'done'])
  })

  test('a delivery that is unacknowledged for too long aborts the channel', () => {
    const { node, queue, channel, consume } = openScripted({}, { consumerTimeoutMs: 100 })
    consume()
    queue.deliver(1)
    for (const nowMs of [0, 100]) channel.checkTimeout(nowMs)
    const aborted = {
      kind: 'deliveryTimedOut',
      channel: 1,
      timeoutMs: 100,
      setting: 'configuration key consumer_timeout',
    }
    expect(node.run()).toEqual(['delivered 1', 'q: cancel t', 'q: take back 1', { aborted }, 'q: hand over t'])
  })
})
