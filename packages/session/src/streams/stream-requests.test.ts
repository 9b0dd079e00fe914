import { FlowGate } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { openScripted, STREAM } from '../../test-support/scripted-node.ts'

const NO_STREAM = { kind: 'notFound', entity: 'queue', name: 'classic', vhost: '/' }

/** The stream `q` and the queue `classic`. */
function start() {
  const opened = openScripted(STREAM)
  const { node, channel, queue } = opened
  const { streams } = channel
  const users: { close(): void }[] = []
  const sink = { ended: (reason: string) => node.effects.push(`ended: ${reason}`) }
  const added = (user) => {
    users.push(user)
    node.effects.push('done')
  }
  const join = (_stream, { partitionIndex }) => {
    node.effects.push(`joined at ${partitionIndex}`)
    return { leave() {} }
  }
  node.declare('classic')
  node.context.streamGroups = { join }
  queue.value = 0
  const subscription = { id: 1, stream: 'q', from: { kind: 'first' }, credit: 0, properties: new Map() }
  return {
    ...opened,
    streams,
    users,
    subscribe: (more = {}) => streams.subscribe({ ...subscription, ...more }, sink, added),
    openPublisher: (name: string) => streams.openPublisher({ id: 1, name, stream: 'q' }, sink, added),
  }
}

describe('locating streams', () => {
  test.each([
    ['q', undefined, [], 'available'],
    ['classic', undefined, ['barrier'], 'missing'],
    ['absent', undefined, ['barrier'], 'missing'],
    ['absent', 'no quorum', ['barrier'], 'unavailable'],
    ['down', undefined, ['barrier'], 'unavailable'],
  ])('%s, with the barrier failure %s, is located after %j as %s', (name, doubt, effects, state) => {
    const { node, streams, done } = start()
    node.service.addNode('b')
    node.declare('down', { ...STREAM, 'x-initial-cluster-size': 1 }, { leader: 'b' })
    node.service.commit({ kind: 'nodeDown', node: 'b', incarnation: 1 })
    node.service.doubt = doubt
    streams.locate([name], done)
    expect(node.run()).toEqual([...effects, { done: [[{ name, state }], 1] }])
  })
})

describe('refusals', () => {
  const WITH_NAME = {
    'a publisher': ({ openPublisher }, name) => openPublisher(name),
    'an offset': ({ streams }, name) => streams.storeOffset({ name, stream: 'q' }, 1n),
    'a single active consumer': ({ subscribe }, name) => subscribe({ group: { name } }),
  }

  test.each(Object.keys(WITH_NAME))('the name of %s has at most 255 bytes', (kind) => {
    const started = start()
    const errors = [255, 256].map((bytes) => {
      WITH_NAME[kind](started, 'n'.repeat(bytes))
      return started.node.run().filter((effect) => typeof effect !== 'string')
    })
    const problem = 'must have at most 255 bytes'
    expect(errors).toEqual([[], [{ kind: 'invalidCommand', field: `the name of ${kind}`, problem }]])
  })

  test('a queue of another type does not exist, even if it is exclusive to another connection', () => {
    const { node, streams, done } = start()
    node.declare('locked', {}, { exclusive: true, durable: false, connection: 'other' })
    streams.status('locked', done)
    expect(node.run()).toEqual(['barrier', { ...NO_STREAM, name: 'locked' }])
  })

  test('a user without permission does not learn the type of a queue from a deletion', () => {
    const { node, streams, done } = start()
    node.service.permit('guest', { configure: '' })
    streams.delete('classic', done)
    expect(node.run().at(-1)).toMatchObject({ kind: 'accessRefused' })
  })

  test("the channel is busy while the leader is asked, and reports the leader's error", () => {
    const { node, queue, channel, streams, done } = start()
    queue.error = { kind: 'inUse' }
    streams.status('q', done)
    expect([channel.isBusy, node.run()]).toMatchObject([true, ['q: status', { kind: 'inUse' }]])
  })

  test('a stream that is deleted while the offset is resolved gets no subscription', () => {
    const { node, queue, subscribe } = start()
    subscribe()
    queue.isDeleted = true
    expect(node.run().at(-1)).toEqual({ ...NO_STREAM, name: 'q' })
  })
})

describe('subscriptions', () => {
  test('properties of up to 128 KiB are accepted and charged, until the subscription closes', () => {
    const { node, subscribe, account, users } = start()
    const before = account.bytesOf('subscription')
    const outcomes = [131_072, 131_073].map((bytes) => {
      subscribe({ properties: new Map([['k', 'v'.repeat(bytes - 1)]]) })
      return node.run().at(-1)
    })
    expect(outcomes).toMatchObject(['done', { field: 'the properties of a subscription' }])
    expect(account.bytesOf('subscription') - before).toBe(5_000 + 150 + 2 * 131_072)
    users[0].close()
    expect(account.bytesOf('subscription')).toBe(before)
  })

  test('a publisher that is closed twice is released once, and holds no permission', () => {
    const { node, client, openPublisher, account, users } = start()
    const before = account.bytesOf('subscription')
    openPublisher('')
    for (let n = 0; n < 2; n += 1) users[0].close()
    node.service.permit('guest', { write: '' })
    client.connection.recheckPermissions()
    expect([node.run(), account.bytesOf('subscription')]).toEqual([['done'], before])
  })

  test.each([
    ['super', 0],
    ['unknown', undefined],
    ['', undefined],
  ])("a group in the super stream '%s' joins with the partition index %s", (superStream, index) => {
    const { node, subscribe } = start()
    node.service.addExchange('super', 'direct')
    node.service.bind('super', 'q', '0', { 'x-stream-partition-order': 0 })
    subscribe({ group: { name: 'g', superStream } })
    expect(node.run()).toEqual(['done', `joined at ${index}`])
  })

  test('they are listed as consumers, and take turns at going first when the output has drained', () => {
    const { node, queue, channel, streams, subscribe } = start()
    streams.outputDrained()
    for (const id of [1, 2]) {
      queue.value = id
      subscribe({ id, credit: 1 })
      node.run()
    }
    const tags = channel.consumerFacts().map(({ consumerTag }) => consumerTag)
    expect([channel.consumerCount, tags]).toEqual([2, ['stream.subid-1', 'stream.subid-2']])
    for (let n = 0; n < 2; n += 1) streams.outputDrained()
    expect(node.take()).toEqual(['q: read 2', 'q: read 1', 'q: read 1', 'q: read 2'])
  })

  test('their messages count as deliveries without acknowledgement', () => {
    const { channel, streams } = start()
    streams.totals.deliveredNoAck = 3
    expect(channel.facts()).toMatchObject({ delivered: 3, deliveredNoAck: 3 })
  })
})

describe('storing an offset', () => {
  test.each([
    [undefined, []],
    [{ kind: 'unavailable', text: 'no leader' }, [{ warning: 'stream offset not stored', reason: 'no leader' }]],
    [{ kind: 'timeout' }, [{ stream: 'q', name: 'n', user: 'guest', reason: 'timeout' }]],
  ])('only a failure is logged (%j)', (error, logged) => {
    const { node, queue, streams } = start()
    queue.error = error
    streams.storeOffset({ name: 'n', stream: 'q' }, 7n)
    expect([node.run(), node.events]).toMatchObject([['q: store n 7'], logged])
  })

  test('the connection is not read while the stream applies backpressure', () => {
    const { client, queue, streams } = start()
    queue.shutGate = new FlowGate()
    streams.storeOffset({ name: 'n', stream: 'q' }, 7n)
    expect(client.connection.reading.isPaused).toBe(true)
  })
})

describe('the name of a publisher', () => {
  const STALE = expect.objectContaining({ kind: 'invalidCommand', field: 'the sequence of the publisher' })

  function afterQuery(kind = 'sequence', name = 'p', stream = 'q') {
    const started = start()
    started.node.declare('other', STREAM)
    started.node.queue(stream).value = 5n
    started.streams.tracked(kind, { name, stream }, () => {})
    started.node.run()
    return started
  }

  function claiming() {
    const started = start()
    const claim = { isHeld: true }
    started.queue.claimPublisher = (_name, callbacks) => {
      Object.assign(claim, callbacks)
      return () => Object.assign(claim, { isHeld: false })
    }
    started.openPublisher('p')
    return { ...started, claim }
  }

  test('it is refused once if its sequence has advanced since the client queried it', () => {
    const { node, queue, openPublisher } = afterQuery()
    queue.value = 6n

    openPublisher('p')
    expect(node.run().at(-1)).toEqual(STALE)

    openPublisher('p')
    expect(node.run()).toEqual(['q: claim p', 'done'])
  })

  test.each([
    ['its unchanged sequence', [], 5n],
    ['an offset of that name', ['offset'], 6n],
    ['the sequence of another name', ['sequence', 'other'], 6n],
    ['its sequence in another stream', ['sequence', 'p', 'other'], 6n],
  ])('it is accepted after a query of %s', (_, query, sequence) => {
    const { node, queue, openPublisher } = afterQuery(...query)
    queue.value = sequence

    openPublisher('p')

    expect(node.run().at(-1)).toBe('done')
  })

  test('it is held from the claim until the publisher closes', () => {
    const { channel, claim, users } = claiming()
    expect(channel.isBusy).toBe(true)

    claim.claimed({ ok: true })
    expect(claim.isHeld).toBe(true)

    users[0].close()
    expect(claim.isHeld).toBe(false)
  })

  test('a claim that is fenced before its answer is released, and opens no publisher', () => {
    const { claim, users } = claiming()

    claim.fenced()
    claim.claimed({ ok: true })

    expect(users).toEqual([])
    expect(claim.isHeld).toBe(false)
  })

  test('a claim opens no publisher if the stream is deleted meanwhile', () => {
    const { queue, claim, users } = claiming()

    queue.isDeleted = true
    claim.claimed({ ok: true })

    expect(users).toEqual([])
  })
})
