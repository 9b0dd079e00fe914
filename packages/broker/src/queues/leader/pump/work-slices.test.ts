import { describe, expect, test, vi } from 'vitest'
import { DROPPED_MAX } from '../../../turn.ts'
import { RETURNED_MAX, SlicedWork } from './sliced-work.ts'

const NOW_MS = 100

/** The machine has `left` messages to process. */
function open(state = {}) {
  const machine = {
    left: 0,
    nextDeadlineMs: Number.POSITIVE_INFINITY,
    ...state,
    pump(budget) {
      this.left = Math.max(0, this.left - budget)
      return this.left > 0
    },
  }
  return { machine, work: new SlicedWork(machine, { nowMs: () => NOW_MS }) }
}

test('all requeues share one slice per step, and a waiter is called after the last', () => {
  const { work } = open()
  const done = vi.fn()
  let count = 0
  for (const length of [10, RETURNED_MAX])
    work.beginReturn(new Float64Array(length), () => {
      count += 1
    })
  work.whenDone(done)

  work.step()
  expect(count).toBe(RETURNED_MAX)
  expect(done).not.toHaveBeenCalled()

  work.step()
  expect(count).toBe(RETURNED_MAX + 10)
  expect(done).toHaveBeenCalledTimes(1)
})

test('the machine is blocked until every block has ended', () => {
  const { work, machine } = open()
  work.block()
  work.block()
  expect(machine.isBlocked).toBe(true)

  work.unblock()
  expect(machine.isBlocked).toBe(true)

  work.unblock()
  expect(machine.isBlocked).toBe(false)
})

test('closing calls the waiters in spite of jobs and blocks', () => {
  const { work } = open()
  const done = vi.fn()
  work.block()
  work.beginReturn(new Float64Array(1), () => {})
  work.whenDone(done)

  work.close()

  expect(done).toHaveBeenCalledTimes(1)
})

describe('a pump that exceeds one slice', () => {
  test.each([{ isOverfull: true }, { nextDeadlineMs: NOW_MS }])('drops a slice per step with %j', (state) => {
    const { work, machine } = open({ left: 2 * DROPPED_MAX + 1, ...state })
    expect(work.pumpAll(NOW_MS)).toBe(false)

    work.step()
    expect(machine.left).toBe(1)

    work.step()
    expect(machine.left).toBe(0)
    expect(work.isUnderWay).toBe(false)
  })

  test.each([
    ['the queue is blocked', { isOverfull: true }, ({ work }) => work.block()],
    ['consumers have had a whole slice', {}, ({ machine }) => Object.assign(machine, { isInterrupted: true })],
    [
      'deliveries are complete',
      { isInterrupted: true },
      ({ machine }) => Object.assign(machine, { isInterrupted: false }),
    ],
  ])('does not continue once %s', (_, state, change) => {
    const { work, machine } = open({ left: 3 * DROPPED_MAX, ...state })
    work.pumpAll(NOW_MS)
    const { left } = machine

    change({ work, machine })
    work.step()

    expect(machine.left).toBe(left)
    expect(work.hasMore).toBe(false)
  })

  test('continues interrupted deliveries in later steps', () => {
    const { work, machine } = open({ left: DROPPED_MAX, isInterrupted: true })
    expect(work.pumpAll(NOW_MS)).toBe(false)
    const { left } = machine

    work.step()

    expect(machine.left).toBeLessThan(left)
    expect(work.hasMore).toBe(true)
  })
})
