import { expect, test, vi } from 'vitest'
import { ReadBarrier } from './read-barrier.ts'

const FAILED = [[{ kind: 'unavailable' }]]

/** One caller has waited since the time 0, with a deadline of 1000. */
function waiting(hasLeader = true) {
  const rounds = []
  const ask = (context) => {
    rounds.push(context)
    return hasLeader
  }
  const barrier = new ReadBarrier({ ask, retryMs: 500, waitersMax: 1 })
  const done = vi.fn()
  barrier.add(1000, done)
  barrier.advance(0)
  return { barrier, rounds, done, confirm: (round, index = 5) => barrier.confirmed({ context: rounds[round], index }) }
}

test('a barrier passes once, when the confirmed index is applied', () => {
  const { barrier, done, confirm } = waiting()
  confirm(0)
  barrier.applied(4)
  expect(done).not.toHaveBeenCalled()

  barrier.applied(5)
  barrier.failAll()
  expect(done.mock.calls).toEqual([[]])
})

test('an unanswered round is repeated, and its late answers are ignored', () => {
  const { barrier, rounds, done, confirm } = waiting()
  barrier.tick(499)
  expect(rounds).toHaveLength(1)

  barrier.tick(500)
  confirm(0)
  barrier.applied(5)
  expect(done).not.toHaveBeenCalled()

  barrier.lost(rounds[1])
  barrier.lost(rounds[0])
  barrier.tick(501)
  expect(rounds).toHaveLength(3)
})

test('without a leader, callers wait up to the limit, and each tick asks again', () => {
  const { barrier, rounds } = waiting(false)
  barrier.tick(1)

  expect(rounds).toHaveLength(2)
  expect(barrier.add(1000, () => {})).toBe(false)
})

test.each(['a leader', 'a confirmation', 'its index'])('a barrier that waits for %s fails at its deadline', (stage) => {
  const { barrier, done, confirm } = waiting(stage !== 'a leader')
  if (stage === 'its index') confirm(0)
  barrier.tick(999)
  expect(done).not.toHaveBeenCalled()

  barrier.tick(1000)
  expect(done.mock.calls).toMatchObject(FAILED)
})

test.each([true, false])('a new lineage repeats a round (confirmed: %s)', (isConfirmed) => {
  const { barrier, done, confirm } = waiting()
  if (isConfirmed) confirm(0)
  barrier.restart()
  confirm(0)
  barrier.advance(1)
  confirm(1, 3)
  barrier.applied(3)

  expect(done.mock.calls).toEqual([[]])
})
