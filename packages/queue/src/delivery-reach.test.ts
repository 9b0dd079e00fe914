import { describe, expect, test } from 'vitest'
import { selecting, TestQueue } from '../test-support/test-queue.ts'
import { DeliveryReach } from './delivery-reach.ts'
import { Outcomes } from './lifecycle/returns.ts'
import { MESSAGE_LOGGED } from './messages/message-meta.ts'

function reachOf(...watermarks: number[]): DeliveryReach {
  const reach = new DeliveryReach(watermarks.length)
  for (const [priority, index] of watermarks.entries()) reach.advance(index, priority)
  return reach
}

test.each([
  [5, 0, true],
  [6, 0, false],
  [9, 7, true],
  [10, 7, false],
])('the watermarks 5 and 9 cover index %i of priority %i: %s', (index, priority, isCovered) => {
  expect(reachOf(5, 9).covers(index, priority)).toBe(isCovered)
  expect(reachOf(5, 9).presentCover()(index, priority)).toBe(isCovered)
})

test('the lowest watermark is a bound for all priorities', () => {
  expect(reachOf(5).lowest).toBe(5)
  expect(reachOf(5, 2).lowest).toBeLessThanOrEqual(2)
})

test('new priorities start at the highest watermark, and stay limited', () => {
  const reach = reachOf(5, 9)
  reach.hold()

  reach.reshape(3)

  expect(reach.exactText()).toBe('0:9 1:9 2:9')
  expect(reach.allows(10, 2)).toBe(false)
})

test.each(['closeGaps', 'reshape', 'coverAll'])('no gap remains after %s', (method) => {
  const reach = reachOf(5)
  reach.openGap()
  expect(reach.hasGaps).toBe(true)

  reach[method](1)

  expect(reach.hasGaps).toBe(false)
})

test('covering all messages raises only the lower watermarks', () => {
  const reach = reachOf(5, 9)

  reach.coverAll(7)

  expect(reach.exactText()).toBe('0:7 1:9')
})

test('the text has each priority with its own limit, and omits limits of 0', () => {
  const reach = reachOf(0, 0, 0)
  reach.limitTo(4, 0)

  expect(reach.textWith(8, 2)).toBe('0:4 2:8')
})

test('holding all messages also withholds redeliveries', () => {
  const queue = new TestQueue().publish(1)
  queue.settle('requeue', queue.get())

  queue.machine.reach.holdAll()

  expect(queue.get()).toEqual([])
})

test('an empty queue withholds nothing, and waits for no read', () => {
  const queue = new TestQueue().publish(4)
  queue.consume()
  queue.machine.reach.hold()
  queue.pump()
  queue.pagedOut.add(1)

  queue.machine.purge()

  expect(queue.machine.withheldCount).toBe(0)
  expect(queue.machine.isFirstWithheld).toBe(false)
  expect(queue.machine.isFirstPagedOut).toBe(false)
})

test.each([
  [0, false, false],
  [0, true, true],
  [MESSAGE_LOGGED, false, true],
])('an adopted message with the flags %i outlives the leader (mirrored: %s): %s', (flags, isMirrored, expected) => {
  const { machine } = new TestQueue()

  machine.adopt(1, 10, flags)

  expect(machine.mayLeaveUndelivered(isMirrored)).toBe(expected)
})

describe('messages that a selector has skipped', () => {
  test('are uncovered, and the deliveries behind them are recorded individually', () => {
    const queue = new TestQueue().publish(5)
    const { reach, returns } = queue.machine
    queue.consume(9, { selector: selecting((index) => index !== 2) })
    queue.pump()
    queue.settle('return', [4])
    queue.pump()
    queue.settle('return', [5])

    expect(queue.machine.uncoverSkipped()).toBe(true)

    expect(reach.reached(0)).toBe(1)
    expect([1, 2, 3, 4, 5].filter((index) => returns.has(index))).toEqual([3, 4, 5])
    expect(returns.outcomesOf(3), 'first delivery').toBe(Outcomes.pending)
    expect(returns.outcomesOf(4), 'redelivered').toBe(Outcomes.unknown)
    expect(returns.outcomesOf(5), 'requeued').toBe(Outcomes.unknown)
  })

  test('stay covered if too many messages are unacked', () => {
    const queue = new TestQueue().publish(5000)
    queue.machine.reach.openGap()
    queue.get()

    expect(queue.machine.uncoverSkipped()).toBe(false)
    expect(queue.machine.reach.reached(0)).toBe(5000)
  })
})

test('a logged message may still be left undelivered after a reorder has loaded only older ones', () => {
  const queue = new TestQueue().publish(3, { flags: MESSAGE_LOGGED })
  queue.settle('return', queue.get(1))

  queue.reorder({ isQuorum: true, hasHighPriorities: true }, 1)

  expect(queue.machine.mayLeaveUndelivered(false)).toBe(true)
})

test('a redelivery that overtakes an undelivered message in a quorum queue opens a gap again', () => {
  const queue = new TestQueue({ isQuorum: true }).publish(2, { priority: 9 })
  queue.consume(9, { selector: selecting((index) => index === 2) })
  queue.pump()
  queue.machine.uncoverSkipped()

  queue.settle('return', [2])
  queue.pump()

  expect(queue.machine.reach.lowest).toBe(0)
})
