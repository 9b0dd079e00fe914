import { expect, test, vi } from 'vitest'
import { placed, ranges, record, u8 } from '../../../../../test-support/wire-records.ts'
import { RETURNED_MAX } from '../../../leader/pump/sliced-work.ts'
import { outcomeCode } from '../../../records/wire/peer-codec.ts'
import { takeSettles, UnackedMessages } from './unacked-messages.ts'

/** Settles the first `count` messages. `holders` has the consumer of each message. */
function settle(holders, code, count) {
  const queue = { deliverNow() {}, settledCount: 0, settle: () => queue.settledCount++, takeBack: vi.fn() }
  const unacked = new UnackedMessages(queue)
  for (const [i, holder] of holders.entries()) unacked.add(i + 1, holder)

  const credits = [0, 0, 0]
  takeSettles(unacked, ...placed(record(0, u8(code), ranges([1, count]))), (holder, messages) => {
    credits[holder] += messages
  })
  return { queue, unacked, credits }
}

test('each consumer is credited with its own settled messages', () => {
  expect(settle([1, 1, 2, 1, 2, 2], outcomeCode('ack'), 5).credits).toEqual([0, 3, 2])
})

test('an unknown outcome settles nothing', () => {
  const { queue, unacked } = settle([1, 1], 99, 2)

  expect(queue.settledCount).toBe(0)
  expect([...unacked.takeAll()]).toEqual([1, 2])
  expect(unacked.count, 'after all were taken').toBe(0)
})

test('a large requeue is left to the queue, which does it in slices', () => {
  const count = RETURNED_MAX + 1
  const [[indexes, outcome]] = settle(Array(count).fill(1), outcomeCode('requeue'), count).queue.takeBack.mock.calls

  expect(outcome).toBe('requeue')
  expect(indexes).toHaveLength(count)
  expect(indexes.at(-1)).toBe(count)
})

test.each([
  ['ack', RETURNED_MAX + 1, RETURNED_MAX + 1],
  ['requeue', RETURNED_MAX + 1, RETURNED_MAX],
  ['requeue', 1, RETURNED_MAX + 1],
])('%s with %i held and %i named messages is applied at once', (outcome, held, named) => {
  const { queue } = settle(Array(held).fill(1), outcomeCode(outcome), named)

  expect(queue.settledCount).toBe(Math.min(held, named))
  expect(queue.takeBack).not.toHaveBeenCalled()
})
