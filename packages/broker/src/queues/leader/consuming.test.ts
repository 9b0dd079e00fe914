/** The consumers, gets and settlements of a `ConsumerRegistry`, through its queue. */

import { type LogIndex, present } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { ledQueue, SELECTIVE } from '../../../test-support/led-queue.ts'
import { answer, get } from '../../../test-support/queue-cluster.ts'
import { A } from '../../../test-support/queue-fakes.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import type { LocalConsumer } from './consumer-registry.ts'
import { RETURNED_MAX } from './pump/sliced-work.ts'
import { admitProducer, ClaimsView, loseMessage, noteInOrder } from './views/cluster-views.ts'

const TRANSIENT = { durable: false }
const SINGLE_ACTIVE = { durable: false, arguments: { 'x-single-active-consumer': true } }
/** The identity of every consumer that `subscribe` adds. */
const HOLDER = { connectionId: 'connection', channelName: 'channel', consumerTag: 'tag' }

test('a new consumer does not take the messages that were published to an earlier one', async () => {
  const { cluster, queue, subscribe } = await ledQueue(TRANSIENT)
  const earlier = subscribe(1)
  cluster.publish(A, [queue], 'm')
  const preferred = subscribe(1, { priority: 5 })
  await cluster.quiet()
  expect([earlier.seen, preferred.seen]).toEqual([['m'], []])
})

test('a selector is charged while a consumer uses it, whatever other consumers are refused or cancel twice', async () => {
  const { node, subscribe } = await ledQueue()
  const [first, second] = [subscribe(1, SELECTIVE), subscribe(1, SELECTIVE)]
  expect(subscribe(1, { ...SELECTIVE, exclusive: true }).handle).toBeUndefined()
  const isCharged = [first, first, second].map((sink) => {
    sink.handle?.cancel(() => {})
    return node.directory.account.ofVhost('/').bytesOf('subscription') > 0
  })
  expect(isCharged).toEqual([true, true, false])
})

describe('the x-expires period', () => {
  test('starts again with a get', async () => {
    const { queue, pass } = await ledQueue({ arguments: { 'x-expires': 10_000 } })
    await pass(6_000)
    get(queue)
    await pass(6_000)
    expect(queue.isClosed).toBe(false)
    await pass(6_000)
    expect(queue.isClosed).toBe(true)
  })

  test('does not start again with a repeated cancel', async () => {
    const { queue, pass, subscribe } = await ledQueue({ arguments: { 'x-expires': 10_000 } })
    const { handle } = subscribe(1)
    for (let i = 0; i < 2; i += 1) {
      handle?.cancel(() => {})
      await pass(6_000)
    }
    expect(queue.isClosed).toBe(true)
  })
})

describe('a single active consumer', () => {
  test('that cancels is succeeded at once', async () => {
    const { cluster, publish, subscribe } = await ledQueue(SINGLE_ACTIVE)
    const [active, next] = [subscribe(0), subscribe(9)]
    await publish('m')
    active.handle?.cancel(() => {})
    await cluster.quiet()
    expect(next.seen).toEqual(['m'])
  })

  test('that delays its hand-over is succeeded when its node is lost', async () => {
    const { cluster, publish, subscribe } = await ledQueue(SINGLE_ACTIVE)
    const [active, next] = [subscribe(0), subscribe(9)]
    const handle = active.handle as LocalConsumer
    handle.cancel(() => {}, true)
    await publish('m')
    expect(next.seen).toEqual([])
    handle.lost()
    await cluster.quiet()
    expect(next.seen).toEqual(['m'])
  })

  test.each([
    ['its own', HOLDER, false, ['m2']],
    ['of another holder', { ...HOLDER, consumerTag: 'other' }, false, []],
    ['that it has requeued, and another client has taken', HOLDER, true, []],
  ])('continues despite a claimed message only if it holds it: %s (CLAIM-5)', async (_name, holder, isTaken, seen) => {
    const { cluster, queue, publish, subscribe } = await ledQueue(SINGLE_ACTIVE)
    await publish('m1', 'm2')
    const { index } = get(queue)
    const view = new ClaimsView(queue)
    view.awaitHolders()
    view.add({ ...holder, indexes: [index] })
    if (isTaken) queue.settle(index, 'requeue')
    if (isTaken) get(queue)
    const sink = subscribe(9)
    await cluster.quiet()
    expect(sink.seen).toEqual(seen)
  })

  test('that has cancelled after it resumed does not resume again (CLAIM-5)', async () => {
    const { cluster, queue, publish, subscribe } = await ledQueue(SINGLE_ACTIVE)
    await publish('m1', 'm2')
    const view = new ClaimsView(queue)
    view.add({ ...HOLDER, indexes: [get(queue).index] })
    subscribe(0).handle?.cancel(() => {})
    view.awaitHolders()
    const sink = subscribe(9)
    await cluster.quiet()
    expect(sink.seen).toEqual([])
  })
})

describe('a consumer that needs the number of failed attempts', () => {
  test.each([
    [['requeue', 'requeue'], 2],
    [['return'], 0],
  ] as const)('gets it after %j: %i', async (outcomes, failures) => {
    const { cluster, queue, publish, subscribe } = await ledQueue(TRANSIENT)
    const sink = subscribe(9, { usesCredit: true })
    await publish('m')
    const index = present(sink.indexes[0])
    for (const outcome of outcomes) {
      queue.settle(index, outcome)
      await cluster.quiet()
    }
    expect([sink.seen.length, queue.machine.returns.failuresOf(index)]).toEqual([outcomes.length + 1, failures])
  })

  test.each(['discard', 'return'] as const)('leaves no note for a message that ends with its %s', async (outcome) => {
    const { cluster, queue, publish, subscribe } = await ledQueue({ ...TRANSIENT, arguments: { 'x-max-length': 0 } })
    const sink = subscribe(1, { usesCredit: true })
    await publish('m', 'dropped')
    queue.settle(present(sink.indexes[0]), outcome)
    await cluster.quiet()
    expect([queue.storedRuns().total, queue.notes.startingWith(NOTES.returns)]).toEqual([0, []])
  })

  test('leaves no note when it returns a message that it does not hold', async () => {
    const { queue, publish, subscribe } = await ledQueue(TRANSIENT)
    subscribe(0, { usesCredit: true })
    await publish('m')
    queue.settle(queue.lastIndex, 'return')
    expect(queue.notes.startingWith(NOTES.returns)).toEqual([])
  })
})

test('a requeue stores its retry delay, so that it survives a restart', async () => {
  const retry = { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 60_000 }
  const { cluster, queue, publish, restart } = await ledQueue({ arguments: retry })
  await publish('m')
  queue.settle((await cluster.take(queue)).index, 'requeue')
  expect((await restart()).numbers()).toMatchObject({ messagesReady: 0, messagesDelayed: 1 })
})

describe('a message that a prepared commit has locked', () => {
  /** A client holds `held`; `ready` waits. Both are locked, and a consumer has credit. */
  async function locked() {
    const { cluster, queue, publish, subscribe } = await ledQueue(TRANSIENT)
    await publish('held', 'ready')
    const indexes = { held: get(queue).index, ready: queue.lastIndex }
    const registry = queue.consumerRegistry
    for (const index of Object.values(indexes)) registry.lock(index)
    const sink = subscribe(9)
    await cluster.quiet()
    return { cluster, queue, registry, indexes, sink }
  }

  test.each([
    { message: 'ready', settled: undefined, committed: undefined, seen: ['ready*'], stored: 2 },
    { message: 'ready', settled: undefined, committed: 'ack', seen: [], stored: 1 },
    { message: 'held', settled: undefined, committed: undefined, seen: [], stored: 2 },
    { message: 'held', settled: 'requeue', committed: undefined, seen: ['held*'], stored: 2 },
    { message: 'held', settled: 'requeue', committed: 'ack', seen: [], stored: 1 },
  ] as const)('($message, settled with $settled) continues only when it is unlocked with $committed', async (row) => {
    const { cluster, queue, registry, indexes, sink } = await locked()
    if (row.settled !== undefined) queue.settle(indexes[row.message], row.settled)
    await cluster.quiet()
    expect(sink.seen).toEqual([])
    registry.unlock(indexes[row.message], row.committed)
    await cluster.quiet()
    expect([sink.seen, queue.storedRuns().total]).toEqual([row.seen, row.stored])
    expect([registry.isLocked(indexes.held), registry.isLocked(indexes.ready)]).toEqual([
      row.message !== 'held',
      row.message !== 'ready',
    ])
  })
})

describe('the messages of a closed channel', () => {
  test('are ready at once, and go to another consumer', async () => {
    const { cluster, queue, publish, subscribe } = await ledQueue(TRANSIENT)
    await publish('m')
    const { index } = get(queue)
    const sink = subscribe(9)
    await cluster.quiet()
    queue.takeBack(Float64Array.of(index))
    expect(queue.readyCount).toBe(1)
    await cluster.quiet()
    expect(sink.seen).toEqual(['m*'])
  })

  test('are ignored by a closed queue, which still answers requests', async () => {
    const { queue } = await ledQueue(TRANSIENT)
    queue.close('leaderDown')
    queue.takeBack(new Float64Array(RETURNED_MAX + 1))
    expect(get(queue).text).toBe('error leaderDown')
  })
})

describe('a basic.get', () => {
  test('with no_ack removes its message, also from the log, and one without keeps it', async () => {
    const { cluster, queue, publish, restart } = await ledQueue()
    await publish('removed', 'kept')
    const texts = [await cluster.take(queue, true), await cluster.take(queue), await cluster.take(queue)]
    expect(texts.map(({ text }) => text)).toEqual(['removed', 'kept', ''])
    expect(queue.numbers()).toMatchObject({ messagesUnacknowledged: 1, got: 2, getsEmpty: 1 })
    expect(await cluster.texts(await restart(), 2)).toEqual(['kept*', ''])
  })

  test.each([
    ['from a paused queue', { pausedAtMs: 1 }, true],
    ['of a client that has left', {}, false],
  ])('%s is answered as empty, without waiting for a watermark', async (_name, changes, isWanted) => {
    const { queue, change, publish } = await ledQueue()
    await publish('m')
    change(changes)
    const [got, done] = answer<unknown>()
    queue.get(false, done, () => isWanted)
    expect([got, queue.readyCount]).toEqual([{ value: undefined, error: undefined, count: 1 }, 1])
  })
})

describe('for the other nodes, a queue', () => {
  test('has one producer for each incarnation of a node', async () => {
    const { queue } = await ledQueue()
    const [first, again, next] = [1, 1, 2].map((incarnation) => admitProducer(queue, A, incarnation))
    expect([again === first, next === first]).toEqual([true, false])
  })

  test('writes an ordered note after the pending settlements, and without mirrors uses no index for it', async () => {
    const { cluster, node, queue, publish } = await ledQueue()
    await publish('m')
    const { index } = await cluster.take(queue)
    queue.settle(index, 'ack')
    noteInOrder(queue, [NOTES.mqttOwner, 'text'])
    const { appendedSequence } = node.messageLog
    await cluster.quiet()
    expect([node.messageLog.appendedSequence, queue.lastIndex]).toEqual([appendedSequence, index])
  })

  test('logs the loss of a damaged message, unless it has closed', async () => {
    const { cluster, node, queue, publish } = await ledQueue()
    await publish('m1', 'm2')
    const { appendedSequence } = node.messageLog
    expect(loseMessage(queue, queue.lastIndex)).toBe(true)
    await cluster.quiet()
    expect(node.messageLog.appendedSequence).toBeGreaterThan(appendedSequence)
    queue.close('leaderDown')
    expect(loseMessage(queue, (queue.lastIndex - 1) as LogIndex)).toBe(false)
  })
})
