import { REPLY_QUEUE, SELECTOR_ARGUMENT } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { openScripted, QUORUM, STREAM } from '../../test-support/scripted-node.ts'

describe('subscribing', () => {
  test('the default prefetch limit applies to each consumer', () => {
    const { channel } = openScripted({}, { defaultConsumerPrefetch: 5 })

    expect(channel.facts()).toMatchObject({ prefetchCount: 5, globalPrefetchCount: 0 })
  })

  test('a classic queue refuses a stream offset', () => {
    const { node, client } = openScripted()

    client.subscribe('q', { arguments: { 'x-stream-offset': 'first' } })

    expect(node.run()).toMatchObject([{ kind: 'argumentOfOtherQueueType' }])
  })

  test('a consumer whose permission ends while its queue responds is aborted at the next check', () => {
    const { node, client, consume } = openScripted()
    node.declare('allowed')
    consume('allowed', { consumerTag: 'other' })
    client.subscribe()
    node.service.permit('guest', { read: 'allowed' })
    client.connection.recheckPermissions()
    node.run()

    client.connection.recheckPermissions()

    expect(node.run()).toContainEqual({ aborted: expect.objectContaining({ kind: 'accessRevoked' }) })
  })

  test('a subscription that is accepted after its channel was aborted is cancelled', () => {
    const { node, client, channel } = openScripted()
    client.subscribe()

    channel.abort()

    expect(node.run()).toContain('q: cancel t')
  })

  test('a cancelled reply consumer can be replaced, and holds no permission', () => {
    const { node, client, channel, done } = openScripted()
    for (let round = 0; round < 2; round += 1) {
      client.subscribe(REPLY_QUEUE, { noAck: true })
      channel.cancel('t', done)
    }

    node.service.commit({ kind: 'clearPermissions', user: 'guest', vhost: '/' })
    client.connection.recheckPermissions()

    expect(node.run()).toEqual(Array(4).fill('done'))
  })

  test('a channel closes once, after all its queues have responded', () => {
    const { node, channel, consume, done } = openScripted()
    for (const consumerTag of ['t', 'u']) consume('q', { consumerTag })

    channel.close(done)

    expect(node.run().filter((effect) => effect === 'done')).toHaveLength(1)
  })
})

describe('flow control', () => {
  test.each([
    ['a higher limit', (channel) => channel.setPrefetch(2, true)],
    ['a requeue', (channel) => channel.settle(1, false, 'requeue')],
  ])('%s wakes a consumer that the global prefetch limit has stopped', (_, act) => {
    const { node, queue, channel, consume } = openScripted()
    channel.setPrefetch(1, true)
    consume()
    queue.deliver(1)
    queue.hasCredit()

    act(channel)

    expect(node.run()).toContain('q: wake t')
  })

  test.each([
    [5, false],
    [0, true],
  ])('with the credit %i, a drain ends although the output is full: %s', (credit, endsEarly) => {
    const { node, queue, client, channel, consume } = openScripted()
    const drained = vi.fn()
    consume('q', { usesCredit: true })
    channel.setCredit('t', 5)
    client.output.hasCapacity = () => false
    queue.hasCredit()

    channel.setCredit('t', credit, drained)
    node.run()
    expect(drained).toHaveBeenCalledTimes(endsEarly ? 1 : 0)

    channel.outputDrained()
    node.run()
    expect(drained).toHaveBeenCalledTimes(1)
  })

  test('new credit abandons a pending drain', () => {
    const { node, queue, channel, consume } = openScripted()
    consume('q', { usesCredit: true })

    channel.setCredit('t', 5, () => {})
    channel.setCredit('t', 3)
    node.run()

    expect(queue.sink().availableCredit()).toBe(3)
  })

  test('the memory of many deliveries is released when they are acknowledged', () => {
    const { queue, channel, consume, account } = openScripted()
    const empty = Buffer.alloc(0)
    consume()
    for (let index = 1; index <= 5_000; index += 1) queue.sink().deliver(index, false, empty, 0, 0)
    const bytes = account.bytesOf('unacknowledged')

    channel.settle(0, true, 'ack')

    expect(account.bytesOf('unacknowledged')).toBeLessThan(bytes / 10)
  })

  test('only a deduplicating queue makes the channel remember the id of a delivery', () => {
    const [plain, deduplicating] = [{}, { 'x-message-deduplication': true }].map((table) => {
      const { queue, consume, account } = openScripted(table)
      consume()
      queue.deliver(1, { headers: { 'x-deduplication-header': 'id' } })
      return account.bytesOf('unacknowledged')
    })

    expect(deduplicating).toBeGreaterThan(plain)
  })
})

describe('basic.get', () => {
  test('it keeps the channel busy, and its message is returned if the channel is aborted meanwhile', () => {
    const { node, queue, channel, done } = openScripted({ 'x-single-active-consumer': true })
    queue.hold(7)

    channel.get('q', false, done)
    expect(channel.isBusy).toBe(true)

    channel.abort()
    expect(node.run()).toEqual(['q: get', 'q: return 7'])
  })

  test('hundreds of unacknowledged deliveries do not prevent it while memory is available', () => {
    const { node, queue, channel, consume } = openScripted()
    consume()
    for (let index = 1; index <= 300; index += 1) queue.deliver(index)

    channel.get('q', false, () => {})

    expect(node.run().at(-1)).toBe('q: get')
  })

  test('each kind of result has its counter', () => {
    const { queue, channel, done } = openScripted()
    queue.respondsAtOnce = true

    channel.get('q', false, done)
    queue.hold(1)
    for (const noAck of [false, true, true]) channel.get('q', noAck, done)
    channel.settle(1, false, 'ack')

    expect(channel.facts()).toMatchObject({ getsEmpty: 1, got: 1, gotNoAck: 2, deliveredNoAck: 2, acknowledged: 1 })
  })
})

test.each([
  [{}, 0],
  [QUORUM, 1],
])(
  'deliveries from a queue with %j are counted for the consumer, the channel and the queue type',
  (table, ofQuorum) => {
    const { queue, client, channel, consume } = openScripted(table)
    consume()

    queue.deliver(1)
    queue.deliver(2, { redelivered: true })

    expect(channel.consumerFacts()).toMatchObject([{ delivered: 2 }])
    expect(channel.facts().redelivered).toBe(1)
    expect(client.connection.counters.ofQuorum.redelivered).toBe(ofQuorum)
  },
)

test.each([
  [{}, false],
  [STREAM, true],
])('a queue with %j passes stream entries to a sink that takes them: %s', (table, hasEntries) => {
  const { queue, consume } = openScripted(table)

  consume('q', { prefetch: 1 }, { deliverEntry() {} })

  expect(queue.subscriptions.get('t').entrySink !== undefined).toBe(hasEntries)
  expect(queue.subscriptions.get('t').exclusive).toBe(false)
})

test('the selector of a stream consumer is charged beyond its text', () => {
  const [plain, selecting] = ['x'.repeat(SELECTOR_ARGUMENT.length), SELECTOR_ARGUMENT].map((name) => {
    const { consume, account } = openScripted(STREAM)
    consume('q', { prefetch: 1, arguments: { [name]: 'n = 1' } })
    return account.bytesOf('subscription')
  })

  expect(selecting).toBeGreaterThan(plain)
})

test('the messages of a closing channel are not requeued while one of its queues may still deliver (DEPARTURE-1)', () => {
  const { node, queue, channel, consume, done } = openScripted()
  const slow = node.declare('slow')
  const cancel = vi.fn()
  slow.consume = (_options, accepted) => accepted({ ok: true, value: { widen() {}, handOver() {}, cancel } })
  consume('slow', { consumerTag: 'u' })
  consume()
  queue.deliver(1)

  channel.close(done)

  expect(node.run()).not.toContain('q: take back 1')

  const [cancelled] = cancel.mock.lastCall
  cancelled()
  expect(node.run()).toContain('q: take back 1')
})

test("a periodic check refreshes a backend's permissions, even without a consumer", () => {
  const { node } = openScripted()
  const { refresh } = node.useBackend({ refresh: vi.fn() })

  node.open().connection.recheckPermissions()

  expect(refresh).toHaveBeenCalledWith('/')
})
