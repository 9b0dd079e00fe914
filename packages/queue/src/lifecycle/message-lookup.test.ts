/** Finding and listing the messages of a queue, whatever their state and whether they are loaded or not. */
import { describe, expect, test } from 'vitest'
import { range, TestQueue } from '../../test-support/test-queue.ts'
import { MessageFeed } from '../messages/message-feed.ts'
import { MESSAGE_LOGGED, MESSAGE_REDELIVERED, messageMeta } from '../messages/message-meta.ts'
import { MessageTable } from '../messages/message-table.ts'

const FRESH = messageMeta(5, 0)
const DELIVERED = messageMeta(5, MESSAGE_REDELIVERED)

describe('a queue with a leaving, an unacked, a requeued and a new message', () => {
  function open() {
    const queue = new TestQueue({}, { isDeadLettering: true, ttlMs: 100 }).publish(4)
    queue.get(3)
    queue.settle('discard', [1])
    queue.settle('requeue', [3])
    return queue.machine.stored
  }

  test('reports all but the new one as redelivered', () => {
    const stored = open()
    const visited: number[] = []
    const passed: number[] = []

    const found = range(1, 4).map((index) => stored.find(index) && stored.foundMeta)
    stored.forEachMessage((_index, _position, meta) => visited.push(meta))
    stored.takeAll().pass(9, ({ metas }) => passed.push(...metas))

    expect(found).toEqual([DELIVERED, DELIVERED, DELIVERED, FRESH])
    expect(visited).toEqual(found)
    expect(passed).toEqual(found)
  })

  test('shows deadlines only for the ready ones', () => {
    const stored = open()

    expect(range(1, 4).map((index) => stored.peek(index).deadlineMs)).toEqual([Infinity, Infinity, 100, 100])
  })

  test('can take out all but the unacked one', () => {
    const stored = open()

    expect(range(1, 4).map((index) => stored.takeOut(index) && stored.foundPosition)).toEqual([10, false, 30, 40])
  })

  test('visits the delivered ones only if they are within the limit', () => {
    expect(open().forEachDelivered(3, () => {})).toBe(true)
    expect(open().forEachDelivered(2, () => {})).toBe(false)
  })

  test('finds the indexes at known positions, and ignores other positions', () => {
    expect(open().indexesAt(new Set([40, 10, 99]))).toEqual([1, 4])
  })
})

test('a position is found at the end of a long backlog', () => {
  expect(new TestQueue().publish(5000).machine.stored.indexesAt(new Set([50_000]))).toEqual([5000])
})

describe('unloaded messages (UNLOADED-2)', () => {
  /** The inherited messages are logged, and expire at 100 ms. Two more are published afterwards. */
  function inherit(count: number, options = {}): TestQueue {
    const queue = new TestQueue(options)
    const table = new MessageTable()
    for (const index of range(1, count)) table.set(index, index * 10, messageMeta(5, MESSAGE_LOGGED))
    queue.machine.inherit(new MessageFeed(table), count, ({ indexes, positions, metas }) => {
      for (const [at, index] of indexes.entries()) queue.machine.adopt(index, positions[at], metas[at], 0, 100)
    })
    return queue.publish(2)
  }

  test('count as ready, and as logged', () => {
    const { machine } = inherit(3)

    expect(machine.readyCount).toBe(5)
    expect(machine.readyBytes).toBe(25)
    expect(machine.stored.inLog()).toEqual({ messages: 3, bytes: 15 })
  })

  test('do not exist in a queue that inherits or reorders nothing', () => {
    const reordered = new TestQueue()
    reordered.reorder({ priorityMax: 2 }, 0)

    expect(reordered.machine.stored.unloaded).toBeUndefined()
    expect(inherit(0).machine.stored.unloaded).toBeUndefined()
  })

  test('count as redelivered only if they are inherited', () => {
    const { stored } = inherit(1).machine

    expect(stored.find(1) && stored.foundMeta).toBe(DELIVERED | MESSAGE_LOGGED)
    expect(stored.find(2) && stored.foundMeta).toBe(FRESH)
  })

  test('are loaded only as far as a peek needs them', () => {
    const { stored } = inherit(500).machine

    expect(stored.peek(999)).toBeUndefined()
    expect(stored.peek(100)).toMatchObject({ state: 'ready', position: 1000 })
    expect(stored.unloaded).toBeDefined()
  })

  test('are listed in both directions', () => {
    expect(inherit(3).machine.stored.near(0, false, 2)).toEqual([1, 2])
    expect(inherit(3).machine.stored.near(4, true, 2)).toEqual([4, 3])
  })

  test('are visited in order', () => {
    const visited: number[] = []

    inherit(2).machine.stored.forEachMessage((index) => visited.push(index))

    expect(visited).toEqual([1, 2, 3, 4])
  })

  test('are cleared in slices', () => {
    const { machine } = inherit(3)

    expect(machine.clear(4)).toBe(true)
    expect(machine.clear(4)).toBe(false)
  })

  test('leave a closed queue', () => {
    const { machine } = inherit(3)

    expect(machine.takeAll().size).toBe(5)
    expect(machine.readyCount).toBe(0)
  })

  test('can be pulled without loading the others (UNLOADED-3)', () => {
    const queue = inherit(3)

    expect([2, 4, 9].filter((index) => queue.machine.pull(index))).toEqual([2, 4])
    expect(queue.machine.stored.load()).toBe(3)
    expect(queue.machine.freshCount).toBe(3)
    expect(queue.get()).toEqual([1, 3, 5])
  })

  test('all get their new priorities in a reorder, also one that was pulled and requeued', () => {
    const queue = inherit(3)
    queue.machine.stored.load(1)
    queue.machine.pull(5)
    queue.settle('return', [5])

    queue.reorder({ priorityMax: 9 }, 0)
    expect(queue.machine.stored.peek(1)?.state).toBe('ready')
    queue.machine.stored.load()

    expect(queue.machine.stored.near(0, false, 9)).toEqual([1, 2, 3, 4, 5])
    expect(queue.get()).toEqual([5, 4, 3, 2, 1])
  })

  test('keep their deadlines through two reorders', () => {
    const queue = new TestQueue().publish(1, { ttlMs: 100 })
    queue.reorder({ priorityMax: 9 }, 0)
    queue.publish(1, { ttlMs: 200 }).publish(1).machine.stored.load(2)

    queue.reorder({ priorityMax: 5 })

    expect(range(1, 3).map((index) => queue.machine.stored.peek(index).deadlineMs)).toEqual([100, 200, Infinity])
  })

  test('get their deadlines if the queue is reordered halfway through the loading', () => {
    const queue = inherit(3)
    queue.machine.stored.load(1)

    queue.reorder({ priorityMax: 9 })

    expect(queue.get(9, 100)).toEqual([5, 4])
  })
})

test('a lookup of old messages leaves the later ones unloaded', () => {
  const queue = new TestQueue().publish(5000)
  const { stored } = queue.machine
  queue.reorder({ priorityMax: 1 }, 10)

  expect(stored.near(10, true, 2)).toEqual([10, 9])
  expect(stored.unloaded.size).toBe(4990)

  expect(stored.indexesAt(new Set([10]))).toEqual([1])
  expect(stored.unloaded).toBeDefined()
})

test('a message that was requeued while unloaded overtakes no older one in a reorder (UNLOADED-1)', () => {
  const queue = new TestQueue().publish(1)
  queue.reorder({ priorityMax: 1 }, 0)
  queue.publish(2).machine.pull(3)
  queue.settle('return', [3])

  queue.reorder({ priorityMax: 1 })

  expect(queue.get()).toEqual([1, 2, 3])
})
