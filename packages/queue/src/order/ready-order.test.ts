/** The contract of `ReadyOrder`, checked against a plain list of messages. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { range } from '../../test-support/test-queue.ts'
import { MESSAGE_LOGGED, messageMeta, metaBytes } from '../messages/message-meta.ts'
import { IndexRuns } from '../mirror/index-runs.ts'
import { ArrivalOrder } from './arrival-order.ts'
import { mergeMessages, mergeRuns } from './message-cursor.ts'
import { MessageRing, NO_DEADLINE } from './message-ring.ts'
import { moveAtOnce } from './order-choice.ts'
import { PriorityOrder } from './priority-order.ts'
import { QuorumOrder } from './quorum-order.ts'
import type { ReadyOrder } from './ready-order.ts'

const META = messageMeta(5, MESSAGE_LOGGED)

function push(order: ReadyOrder, indexes: number[], priority = 0, deadlineMs = NO_DEADLINE) {
  for (const index of indexes) order.push(index, index * 10, META, priority, deadlineMs)
  return order
}

function requeue(order: ReadyOrder, index: number): void {
  order.pull(index)
  order.giveBack(index, order.takenPosition, order.takenMeta, order.takenPriority, order.takenDeadlineMs)
}

/** Takes all messages. Each must be the one that the order has announced. */
function drain(order: ReadyOrder): number[] {
  return range(1, order.size).map(() => {
    const { nextPriority, nextPosition, nextIndex } = order
    order.takeOpen()
    const { takenPriority, takenPosition, takenIndex } = order
    if (takenIndex !== nextIndex || takenPosition !== nextPosition || takenPriority !== nextPriority) {
      expect.fail(`message ${takenIndex} differs from the announced message ${nextIndex}`)
    }
    return takenIndex
  })
}

function expire(order: ReadyOrder, nowMs: number, last = Infinity): number[] {
  const due = new MessageRing()
  order.moveDue(nowMs, last, due)
  return [...due.inOrder().indexes].sort((one, other) => one - other)
}

function runsOf(order: ReadyOrder): string {
  const { firsts, counts } = IndexRuns.gather((take) => mergeRuns(order.cursors(), take))
  return Array.from(firsts, (first, at) => `${first}-${first + counts[at] - 1}`).join(' ')
}

function takenOf(order: ReadyOrder) {
  const { takenIndex: index, takenPosition: position, takenMeta: meta } = order
  return { index, position, meta, priority: order.takenPriority, deadlineMs: order.takenDeadlineMs }
}

type Message = ReturnType<typeof takenOf>

function expectContents(order: ReadyOrder, ready: Message[], from: number): void {
  const indexes = ready.map(({ index }) => index)
  const visited: number[] = []
  mergeMessages(order.cursors(), (...message) => visited.push(...message))

  expect(order.size).toBe(ready.length)
  expect(order.bytes).toBe(ready.reduce((sum, { meta }) => sum + metaBytes(meta), 0))
  expect(visited.join()).toBe(ready.map(({ index, position, meta }) => [index, position, meta]).join())
  expect(order.nextDeadlineMs).toBeLessThanOrEqual(Math.min(...ready.map(({ deadlineMs }) => deadlineMs)))
  expect(order.find(from) ? takenOf(order) : undefined).toEqual(ready.find(({ index }) => index === from))
  expect(order.near(from, false, 3)).toEqual(indexes.filter((index) => index >= from).slice(0, 3))
  expect(order.near(from, true, 3)).toEqual(
    indexes
      .filter((index) => index <= from)
      .reverse()
      .slice(0, 3),
  )
  if (ready.length > 0) expect(order.firstPosition).toBe(ready[0].position)
}

const STEP = fc.record({
  kind: fc.constantFrom('push', 'push', 'push', 'take', 'pull', 'pull', 'requeue', 'expire'),
  pick: fc.nat(1000),
})

test.each([
  ['arrival', () => new ArrivalOrder(), 1],
  ['priority', () => new PriorityOrder(2), 3],
])('the %s order has the messages of a sorted list after each operation', async (_, create, levels) => {
  const order = create()
  const out: Message[] = []
  let ready: Message[] = []
  let last = 0

  for (const [nowMs, { kind, pick }] of (await fc.sample(STEP, { seed: 1, numRuns: 250, unbiased: true })).entries()) {
    if (kind === 'push' || ready.length === 0) {
      last += 1
      const deadlineMs = pick % 2 === 0 ? NO_DEADLINE : nowMs + (pick % 40)
      order.push(last, last * 10, pick, pick % levels, deadlineMs)
      ready.push({ index: last, position: last * 10, meta: pick, priority: pick % levels, deadlineMs })
    } else if (kind === 'take') {
      out.push(ready.toSorted((one, other) => other.priority - one.priority)[0])
      order.take()
      expect(takenOf(order)).toEqual(out.at(-1))
    } else if (kind === 'pull') {
      out.push(ready[pick % ready.length])
      order.pull(out.at(-1).index)
      expect(takenOf(order)).toEqual(out.at(-1))
    } else if (kind === 'expire') {
      const due = ready.filter(({ index, deadlineMs }) => deadlineMs <= nowMs && index <= last - (pick % 9))
      expect(expire(order, nowMs, last - (pick % 9))).toEqual(due.map(({ index }) => index))
      ready = ready.filter((message) => !due.includes(message))
    } else if (out.length > 0) {
      const message = out.pop()
      order.giveBack(message.index, message.position, message.meta, message.priority, message.deadlineMs)
      ready.push(message)
    }

    ready = ready.filter((message) => !out.includes(message)).sort((one, other) => one.index - other.index)
    expectContents(order, ready, Math.max(1, last + 1 - (pick % 12)))
  }
})

describe.each([
  ['arrival', () => new ArrivalOrder()],
  ['priority', () => new PriorityOrder(2)],
])('the %s order', (_, create) => {
  test('expires requeued messages on time, and reports the next deadline', () => {
    const order = create()
    for (const index of [1, 2, 3]) order.giveBack(index, index * 10, META, 0, index * 100)
    expect(order.requeueCount).toBe(3)
    expect(order.nextDeadlineMs).toBe(100)

    expect(expire(order, 200, 1)).toEqual([1])
    expect(order.nextDeadlineMs).toBe(200)
    expect(expire(order, 200)).toEqual([2])
    expect(drain(order)).toEqual([3])
  })

  test('lists its indexes as runs, whether they are requeued or not', () => {
    const order = push(create(), range(1, 12))
    for (const index of [3, 4, 5, 7, 9]) requeue(order, index)
    for (const index of [6, 11]) order.pull(index)

    expect(runsOf(order)).toBe('1-5 7-10 12-12')
  })

  test('keeps the order of the remaining requeued messages when most are pulled', () => {
    const order = push(create(), range(1, 100))
    for (const index of range(1, 100)) requeue(order, index)

    for (const index of range(2, 98)) order.pull(index)

    expect(drain(order)).toEqual([1, 99, 100])
  })

  test('moves at once into an arrival order, with its requeued messages and deadlines', () => {
    const [from, to] = [push(push(create(), [1], 0, 100), [2, 3]), new ArrivalOrder()]
    for (const index of [1, 2]) requeue(from, index)

    expect(moveAtOnce(from, to, true)).toBe(true)

    expect(to.bytes).toBe(15)
    expect(to.nextDeadlineMs).toBe(100)
    expect(expire(to, 100)).toEqual([1])
    expect(drain(to)).toEqual([2, 3])
  })

  test.each([true, false])('moves at once into a quorum order only without high priorities (%s)', (hasHigh) => {
    expect(moveAtOnce(create(), new QuorumOrder(), hasHigh)).toBe(!hasHigh)
  })
})

describe('a long backlog', () => {
  const COUNT = 13_000
  const backlog = () => push(new ArrivalOrder(), range(1, COUNT))

  test('finds each message by its index and by its offset', () => {
    const order = backlog()
    order.take()

    expect(range(1, COUNT + 1).filter((index) => !order.has(index))).toEqual([1, COUNT + 1])
    expect(range(2, COUNT).find((index) => order.positionAhead(index - 2) !== index * 10)).toBeUndefined()
    expect(order.positionAhead(COUNT - 1)).toBeUndefined()
  })

  test('is listed in both directions', () => {
    const order = backlog()

    expect(order.near(4000, false, 200)).toEqual(range(4000, 4199))
    expect(order.near(4200, true, COUNT).join()).toBe(range(1, 4200).reverse().join())
  })

  test('is delivered in order without a message that was pulled from its middle', () => {
    const order = backlog()

    expect(order.pull(9000)).toBe(true)

    expect(runsOf(order)).toBe(`1-8999 9001-${COUNT}`)
    expect(drain(order).join()).toBe(range(1, COUNT).toSpliced(8999, 1).join())
  })

  test('accepts new messages after both of its ends were pulled', () => {
    const order = backlog()
    for (const index of [...range(1, 4200), ...range(12_001, COUNT)]) order.pull(index)

    push(order, [20_000])

    expect(order.nextIndex).toBe(4201)
    expect(runsOf(order)).toBe('4201-12000 20000-20000')
  })

  test('expires in slices, and continues with the first message that has no deadline', () => {
    const order = push(push(new ArrivalOrder(), range(1, 5000), 0, 100), range(5001, COUNT))

    expect(expire(order, 100).length).toBeLessThan(5000)
    expire(order, 100)

    expect(order.nextIndex).toBe(5001)
    expect(order.size).toBe(COUNT - 5000)
  })

  test('counts its logged messages again after one is replaced by a transient one', () => {
    const order = backlog()
    const countLogged = () => {
      const sums = { messages: 0, bytes: 0 }
      for (const cursor of order.cursors()) cursor.countLogged(sums)
      return sums.messages
    }
    expect(countLogged()).toBe(COUNT)

    order.pull(COUNT)
    order.push(COUNT + 1, 0, 0, 0, NO_DEADLINE)

    expect(countLogged()).toBe(COUNT - 1)
  })

  test('of requeued messages neither moves nor expires in one step', () => {
    const order = new ArrivalOrder()
    for (const index of range(1, 5000)) order.giveBack(index, index, META, 0, 100)

    expect(moveAtOnce(order, new ArrivalOrder(), false)).toBe(false)

    const expired = expire(order, 100)
    expect(expired.length).toBeGreaterThan(0)
    expect(expired.length).toBeLessThan(5000)
  })
})

describe('priorities', () => {
  function withLevels(order: ReadyOrder, levels: number[]): ReadyOrder {
    for (const [at, level] of levels.entries()) push(order, [at + 1], level)
    return order
  }

  test('a priority above the maximum counts as the maximum', () => {
    expect(drain(withLevels(new PriorityOrder(3), [2, 3, 9, 0]))).toEqual([2, 3, 1, 4])
  })

  test('the positions ahead follow the delivery order', () => {
    const order = withLevels(new PriorityOrder(3), [0, 3, 0, 3])

    expect(range(0, 4).map((offset) => order.positionAhead(offset))).toEqual([20, 40, 10, 30, undefined])
  })

  test('among strict priorities, a message without one ranks between 3 and 5', () => {
    const [explicitZero, absent] = [4, 0] // The levels of priority-levels.ts.

    expect(drain(withLevels(new PriorityOrder(31, true), [explicitZero, 3, absent, 5]))).toEqual([4, 3, 2, 1])
  })

  test.each([
    ['precedes all others if two priorities are in use', [4, 4, 9], [2, 3, 1]],
    ['keeps its position if only one priority is in use', [9, 9, 9], [1, 2, 3]],
  ])('among strict priorities, a requeued message %s', (_, levels, expected) => {
    const order = withLevels(new PriorityOrder(31, true), levels)

    requeue(order, 2)

    expect(order.scanLevels(0)[0].near(0, false, 1), 'for a selector').toEqual([expected[0]])
    expect(drain(order)).toEqual(expected)
  })

  test.each([
    ['strict', () => new PriorityOrder(31, true)],
    ['shared', () => new QuorumOrder()],
  ])('with %s priorities, the first level of a search reports each requeue', (_, create) => {
    const order = withLevels(create(), [0, 0, 9])
    const [requeued] = order.scanLevels(0)

    requeue(order, 2)

    expect(requeued.size).toBe(1)
    expect(requeued.requeues.end).toBe(1)
  })

  test('a quorum order announces two messages of high priority for each normal one', () => {
    expect(drain(withLevels(new QuorumOrder(), [0, 0, 9, 9, 9]))).toEqual([3, 4, 1, 5, 2])
  })

  test('in a quorum order without high priorities, a requeued message keeps its position', () => {
    const order = push(new QuorumOrder(), [1, 2])

    requeue(order, 2)

    expect(drain(order)).toEqual([1, 2])
  })

  test('a search of the high priority starts at the given index', () => {
    const [, high] = withLevels(new QuorumOrder(), [9, 9, 0, 9]).scanLevels(0)

    expect(high.near(2, false, 5)).toEqual([2, 4])
  })

  test('skipped messages keep their high priority while many later ones leave, and are forgotten', () => {
    const order = withLevels(new QuorumOrder(), [0, 9, 9])

    for (const index of range(4, 500)) push(order, [index], 9).pull(index)

    expect(order.scanLevels(0)[1].size).toBeLessThan(250)
    expect(drain(order)).toEqual([2, 3, 1])
  })
})
