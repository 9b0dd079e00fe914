import { expect, test } from 'vitest'
import { Progress } from './progress.ts'

/** The peer has the entry 4. The entries 5 and 6 are in flight, which is the limit. */
function saturated() {
  const progress = new Progress(5, 2)
  progress.accepted(4)
  progress.sent(5)
  progress.sent(6)
  return progress
}

test.each([
  ['an acceptance', (progress) => progress.accepted(5)],
  ['a heartbeat reply', (progress) => progress.heartbeatAnswered()],
])('at the limit, %s allows one more append', (_, reply) => {
  const progress = saturated()
  reply(progress)
  expect(progress.isPaused).toBe(false)

  progress.sent(7)
  expect(progress.isPaused).toBe(true)
})

test.each([3, 4])('late replies for the index %i change nothing', (index) => {
  const progress = saturated()

  expect(progress.accepted(index)).toBe(false)
  expect(progress.rejected(index, 0)).toBe(false)
  expect(progress).toMatchObject({ state: 'replicate', matchIndex: 4, nextIndex: 7 })
})

test('a rejection ends the pipeline, and probes never go below the match index', () => {
  const progress = saturated()
  progress.rejected(5, 4)
  expect(progress.hasAppendInFlight).toBe(false)
  expect(progress.rejected(6, 4), 'the reply to an older append').toBe(false)

  progress.rejected(4, 0)
  expect(progress.nextIndex).toBe(5)
})

test('a snapshot transfer ignores rejections, and ends when the peer has its index', () => {
  const progress = saturated()
  progress.startSnapshot()
  progress.transfer.snapshot = { index: 6 }
  progress.accepted(5)
  expect(progress.rejected(6, 0)).toBe(false)
  expect(progress.isPaused).toBe(true)

  progress.accepted(6)
  expect(progress.state).toBe('replicate')
})
