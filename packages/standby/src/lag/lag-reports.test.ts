import { expect, test } from 'vitest'
import { scriptedDependencies } from '../../test-support/scripted-dependencies.ts'
import { ROUND_INTERVAL_MS } from '../rounds/round-runner.ts'
import { LagTracker } from './lag-tracker.ts'

const REPORT = { assignedAt: 1, ageMs: 100, confirmedBeforeMs: 5000, pendingBytes: 0 }

function polling(leaderId = 'b') {
  const dependencies = scriptedDependencies()
  Object.assign(dependencies.cluster, { leaderId, isLeader: leaderId === 'a' })
  const tracker = new LagTracker({ ...dependencies, onAdvanced() {} })
  tracker.start()
  return { ...dependencies, tracker }
}

test('a follower does not report the lag to other nodes', () => {
  expect(polling().receive()).toEqual(['refused'])
})

test('a leader begins to ask for the lag when it is replaced', () => {
  const { cluster, time, requests } = polling('a')
  expect(requests).toEqual([])

  cluster.leaderId = 'b'
  time.advance(ROUND_INTERVAL_MS)
  expect(requests).toHaveLength(1)
})

test.each([
  ['another assignment', { assignedAt: 2, confirmedBeforeMs: 6000 }],
  ['an earlier round', { ageMs: 900, confirmedBeforeMs: 4000 }],
  ['the same round', {}],
  ['no round', { confirmedBeforeMs: undefined }],
])('a report of %s does not replace the known lag', (_, change) => {
  const { tracker, answer, time } = polling()
  answer(REPORT)
  time.advance(ROUND_INTERVAL_MS)
  answer({ ...REPORT, ...change })

  expect(tracker.lag()).toMatchObject({ ageMs: 100 + ROUND_INTERVAL_MS, confirmedBeforeMs: 5000 })
})

test.each([
  [5000, true, 'partition'],
  [5001, true, 'noReport'],
  [0, false, 'noReport'],
])('%i ms after a report (leader reachable: %s), the obstacle is %s', (ms, isReachable, kind) => {
  const { tracker, answer, time, cluster } = polling()
  answer({ ...REPORT, ageMs: undefined, obstacle: { kind: 'partition' } })
  time.advance(ms)
  cluster.reachable = () => isReachable

  expect(tracker.lag()).toEqual({ pendingBytes: 0, obstacle: { kind } })
})

test('a report that arrives after the stop does not restart the polling', () => {
  const { tracker, answer, time } = polling()
  tracker.stop()
  answer(REPORT)

  expect(time.pendingTimers).toBe(0)
})
