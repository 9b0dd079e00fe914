import { readContentHeader } from '@warren/codec'
import { REPLY_QUEUE } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { openScripted, QUORUM, ScriptedNode, STREAM } from '../../test-support/scripted-node.ts'

const REPLIES = { noAck: true, consumerTag: 'r' }
const SELECTOR = { 'x-jms-selector': 'a = 1' }

describe('subscribing', () => {
  test.each([
    [false, { prefetchCount: 4, globalPrefetchCount: 0 }],
    [true, { prefetchCount: 0, globalPrefetchCount: 4 }],
  ])('the default prefetch limit applies without basic.qos (global: %s)', (isDefaultPrefetchGlobal, facts) => {
    const { channel } = openScripted({}, { defaultConsumerPrefetch: 4, isDefaultPrefetchGlobal })
    expect(channel.facts()).toMatchObject(facts)
  })

  test.each([
    [{}, { exclusive: true, arguments: { 'x-priority': 7 } }, { exclusive: true, priority: 7 }],
    [{}, {}, { exclusive: false, priority: 0 }],
    [QUORUM, { exclusive: true }, { exclusive: false }],
  ])('the queue %j receives the options %j as %j', (table, spec, options) => {
    const { node, queue, client, channel } = openScripted(table)
    client.subscribe('q', spec)
    expect([channel.isBusy, node.run(), node.events]).toEqual([true, ['q: consume t', 'done'], ['consumer.created t']])
    expect(queue.subscriptions.get('t')).toMatchObject(options)
  })

  test.each([
    ['q', 'q'],
    ['q', REPLY_QUEUE],
    [REPLY_QUEUE, 'q'],
  ])('consumers of %s and %s fill a limit of two, and have distinct tags', (first, second) => {
    const { node, client } = openScripted({}, { consumersPerChannelMax: 2 })
    const outcomes = [
      [first, 'a'],
      [second, 'a'],
      [second, 'b'],
      ['q', 'c'],
    ].map(([queue, consumerTag]) => {
      client.subscribe(queue, { consumerTag, noAck: true })
      return node.run().at(-1)
    })
    expect(outcomes).toEqual([
      'done',
      { kind: 'consumerTagInUse', tag: 'a' },
      'done',
      { kind: 'consumerLimit', max: 2 },
    ])
  })

  test.each([
    ['a selector on direct replies', {}, REPLY_QUEUE, { arguments: SELECTOR }, [], 'invalidConsumerArgument'],
    [
      'a failover flag of another type',
      {},
      'q',
      { arguments: { 'x-cancel-on-ha-failover': 1 } },
      [],
      'invalidArgument',
    ],
    ['an offset on a queue', {}, 'q', { arguments: { 'x-stream-offset': 1 } }, [], 'argumentOfOtherQueueType'],
    ['a global limit on a quorum queue', QUORUM, 'q', {}, [1, true], 'globalPrefetchUnsupported'],
    ['a global limit on a stream', STREAM, 'q', {}, [1, true], 'globalPrefetchUnsupported'],
    ['no limit on a stream', STREAM, 'q', {}, [], 'streamNeedsPrefetch'],
    ['noAck on a stream', STREAM, 'q', { noAck: true }, [1, false], 'streamNeedsAcks'],
  ])('%s is refused', (_, table, name, spec, [prefetch = 0, isGlobal = false], kind) => {
    const { node, client, channel } = openScripted(table)
    channel.setPrefetch(prefetch, isGlobal)
    client.subscribe(name, spec)
    expect([node.run(), channel.consumerCount]).toMatchObject([[{ kind }], 0])
  })

  test("a leader's refusal for lack of memory reaches the client, and the consumer is released", () => {
    const { node, queue, client, channel, account } = openScripted()
    const bytes = account.bytesOf('subscription')
    const error = { kind: 'memoryLimit', use: 'subscription', max: 1 }
    queue.error = error
    client.subscribe()
    expect([node.run(), channel.consumerCount, account.bytesOf('subscription')]).toEqual([
      ['q: consume t', error],
      0,
      bytes,
    ])
  })

  test('a consumer is charged for its tag, its arguments and, on a stream, its selector', () => {
    const charge = (table: object, spec: object) => {
      const { consume, account } = openScripted(table)
      consume('q', { usesCredit: true, ...spec })
      return account.bytesOf('subscription')
    }
    expect(charge({}, { consumerTag: 't'.repeat(200) })).toBeGreaterThan(charge({}, {}))
    expect(charge({}, { arguments: SELECTOR })).toBeGreaterThan(charge({}, {}))
    expect(charge(STREAM, { arguments: SELECTOR })).toBeGreaterThan(charge({}, { arguments: SELECTOR }))
  })

  test.each([
    [undefined, ['q: cancel t', 'q: hand over t']],
    [{ kind: 'notFound' }, []],
  ])('if the channel closes first, a subscription that the queue accepts is withdrawn (%j)', (error, effects) => {
    const { node, queue, client, channel } = openScripted()
    queue.error = error
    client.subscribe()
    channel.abort()
    expect(node.run()).toEqual(['q: consume t', ...effects])
  })

  test.each([false, true])('deliveries are stamped with their time if that is configured (%s)', (stampsSentTime) => {
    const { node, queue, consume } = openScripted({}, { stampsSentTime })
    const deliver = (_tag, _redelivered, source: Buffer, start: number) =>
      node.effects.push(readContentHeader(source, start, 'x-opt-rabbitmq-sent-time')?.value)
    consume('q', {}, { deliver })
    queue.deliver(1)
    expect(node.take()).toEqual([stampsSentTime ? node.time.wallMs() : undefined])
  })
})

describe('direct replies', () => {
  test('a reply is dropped while the client does not read, and another tag does not cancel the consumer', () => {
    const { node, client, channel, consume } = openScripted()
    consume(REPLY_QUEUE, REPLIES)
    client.publish({ properties: { replyTo: REPLY_QUEUE } })
    channel.cancel('other', () => {})
    const routingKey = node.published[0].properties.replyTo
    node.take()
    for (const isFull of [true, false]) {
      client.output.isFull = () => isFull
      client.publish({ routingKey })
    }
    expect(node.run()).toEqual(['delivered 1'])
  })
})

describe('ending', () => {
  const ENDS = {
    'a cancel': ({ channel }) => channel.cancel('t', () => {}),
    'the deletion of its queue': ({ queue }) => queue.sink().cancelled('deleted'),
    'the close of its channel': ({ channel }) => channel.close(() => {}),
    'an abort': ({ channel }) => channel.abort(),
  }

  test.each(Object.keys(ENDS))('after %s, a consumer is reported as deleted and holds no permission', (end) => {
    const opened = openScripted()
    const { node, client, channel, consume } = opened
    consume()
    ENDS[end](opened)
    node.run()
    expect([channel.consumerCount, node.events.slice(0, 2)]).toEqual([0, ['consumer.created t', 'consumer.deleted t']])
    node.service.permit('guest', { read: '' })
    client.connection.recheckPermissions()
    expect(node.run()).toEqual([])
  })

  test('the backend is not asked about the consumers of a closed channel', () => {
    const node = new ScriptedNode()
    node.declare()
    node.useBackend({ isRevoked: (_vhost, { kind }) => void node.effects.push(`asked about ${kind}`) })
    const client = node.open()
    client.subscribe()
    node.run()
    client.connection.recheckPermissions()
    expect(node.run()).toContain('asked about queue')
    client.channel.abort()
    node.run()
    client.connection.recheckPermissions()
    expect(node.run()).not.toContain('asked about queue')
  })

  test('a cancelled consumer of direct replies does not need access to the vhost', () => {
    const { node, client, channel, consume } = openScripted()
    consume(REPLY_QUEUE, REPLIES)
    channel.cancel('r', () => {})
    node.service.commit({ kind: 'clearPermissions', user: 'guest', vhost: '/' })
    client.connection.recheckPermissions()
    expect(node.run()).toEqual([])
  })

  test('a consumer that its queue drops before the response holds no permission', () => {
    const { node, queue, client } = openScripted()
    client.subscribe()
    queue.sink().cancelled('deleted')
    node.run()
    node.service.permit('guest', { read: '' })
    client.connection.recheckPermissions()
    expect(node.run()).toEqual([])
  })

  test('a consumer that its queue drops and then refuses is released once', () => {
    const { node, queue, client, account } = openScripted()
    const bytes = account.bytesOf('subscription')
    queue.error = { kind: 'inUse' }
    client.subscribe()
    queue.sink().cancelled('deleted')
    node.run()
    expect(account.bytesOf('subscription')).toBe(bytes)
  })

  test('a cancelled consumer stays charged until its last delivery is settled', () => {
    const { node, queue, channel, consume, account } = openScripted()
    const bytes = () => account.bytesOf('subscription')
    const without = bytes()
    consume()
    const charged = bytes()
    for (const index of [1, 2]) queue.deliver(index)
    channel.cancel('t', () => {})
    node.run()
    channel.settle(1, false, 'ack')
    expect(bytes()).toBe(charged)
    channel.settle(2, false, 'ack')
    expect(bytes()).toBe(without)
    consume()
    channel.cancel('t', () => {})
    node.run()
    expect(bytes()).toBe(without)
    channel.abort()
    expect(bytes()).toBe(without)
  })

  test.each([true, false])(
    'a closing connection requeues before the next consumer starts (local: %s)',
    (respondsAtOnce) => {
      const { node, queue, client, consume, done } = openScripted()
      consume()
      queue.deliver(1)
      node.take()
      queue.respondsAtOnce = respondsAtOnce
      client.connection.close(done)
      expect([queue.hasCredit(), node.run()]).toEqual([
        false,
        ['q: cancel t', 'q: take back 1', 'q: hand over t', 'done'],
      ])
    },
  )
})

describe('basic.get', () => {
  test.each([
    [false, [], 1],
    [true, ['q: ack 5'], 0],
  ])('with noAck %s, the message is acknowledged only after it was sent', (noAck, effects, unacked) => {
    const { node, queue, channel } = openScripted()
    queue.hold(5)
    channel.get('q', noAck, (_message, tag) => node.effects.push(`got ${tag}`))
    expect(node.run()).toEqual(['q: get', ...(noAck ? ['q: count get'] : []), 'got 1', ...effects])
    expect(channel.facts().messagesUnacknowledged).toBe(unacked)
  })

  test.each([
    ['a message', (queue) => queue.hold(5), ['q: return 5']],
    ['no message', () => {}, []],
    ['an error', (queue) => Object.assign(queue, { error: { kind: 'timeout' } }), []],
  ])('%s that arrives after the channel has closed leaves the queue as it was', (_, prepare, effects) => {
    const { node, queue, channel, done } = openScripted()
    prepare(queue)
    channel.get('q', true, done)
    channel.abort()
    expect(node.run()).toEqual(['q: get', ...effects])
  })

  test('an error of the queue is not reported as an empty queue', () => {
    const { node, queue, channel, done } = openScripted()
    queue.error = { kind: 'exclusiveUse' }
    channel.get('q', true, done)
    queue.error = { kind: 'exclusiveUse' }
    expect(node.run().at(-1)).toMatchObject({ kind: 'exclusiveUse' })
  })

  test('a quorum queue with a single active consumer cannot be polled', () => {
    const { node, queue, channel, done } = openScripted({ 'x-queue-type': 'quorum', 'x-single-active-consumer': true })
    channel.get('q', true, done)
    expect(node.run()).toEqual([{ kind: 'singleActiveGet', queue: queue.record }])
  })

  test('a stream cannot be polled', () => {
    const { node, queue, channel, done } = openScripted(STREAM)
    channel.get('q', true, done)
    expect(node.run()).toEqual([{ kind: 'streamGetUnsupported', queue: queue.record }])
  })
})
