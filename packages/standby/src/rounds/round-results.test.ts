import { expect, test } from 'vitest'
import { scriptedDependencies } from '../../test-support/scripted-dependencies.ts'
import { MARK_TIMEOUT_MS } from './mark-request.ts'
import { ROUND_INTERVAL_MS, RoundRunner } from './round-runner.ts'

const CLEAN = { isClean: true, gaps: 0, behindCount: 0, pendingBytes: 0, lastRound: 0, isPaused: true }

/** Two clean rounds have ended, and the third waits for its barrier. */
function running() {
  const dependencies = scriptedDependencies()
  const { time, barriers, answer } = dependencies
  const results = []
  const runner = new RoundRunner({ ...dependencies, onRound: (result) => results.push(result) })
  time.advance(0)
  for (let i = 0; i < 2; i += 1) {
    barriers.pop()()
    answer(CLEAN)
    time.advance(ROUND_INTERVAL_MS)
  }
  results.length = 0
  return { ...dependencies, runner, results }
}

test('the first paused round is not enough for a switchover when it is complete', () => {
  const { barriers, answer, results } = running()
  barriers.pop()()
  answer({ ...CLEAN, behindCount: 1 })

  expect(results[0].complete).toBeDefined()
  expect(results[0].isCompleteWhilePaused).toBe(false)
})

test.each([
  ['a node restarts', 'changing', CLEAN, ({ primaries }) => Object.assign(primaries[0], { incarnation: 2 })],
  ['a node may be on another side', 'partition', CLEAN, ({ metadata }) => metadata.apart.push({ node: 'b' })],
  ['an answer is not clean', 'changing', { ...CLEAN, isClean: false }, () => {}],
  ['a mark times out', 'linkTooSlow', { ...CLEAN, isClean: false }, ({ time }) => time.advance(MARK_TIMEOUT_MS)],
])('if %s during a round, the obstacle is %s (SERIES-5)', (_, kind, report, meanwhile) => {
  const setup = running()
  setup.barriers.pop()()
  meanwhile(setup)
  setup.answer(report)

  expect(setup.results).toMatchObject([{ obstacle: { kind } }])
})

test.each([
  ['the leadership', false, true],
  ['a running node', true, false],
])('a round without %s ends the series', (_, isLeader, isRunning) => {
  const { cluster, primaries, barriers, time, answer, results } = running()
  cluster.isLeader = isLeader
  primaries[0].running = isRunning
  barriers.pop()()

  cluster.isLeader = true
  primaries[0].running = true
  time.advance(ROUND_INTERVAL_MS)
  barriers.pop()()
  answer(CLEAN)

  expect(results[0].complete).toBeUndefined()
})

test('a runner that stops during its barrier asks no node', () => {
  const { runner, barriers, requests } = running()
  runner.stop()
  barriers.pop()()

  expect(requests).toEqual([])
})

test('a runner that stops during a round reports no result', () => {
  const { runner, barriers, answer, results } = running()
  barriers.pop()()
  runner.stop()
  answer(CLEAN)

  expect(results).toEqual([])
})
