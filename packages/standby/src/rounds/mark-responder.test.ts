import { expect, test } from 'vitest'
import { scriptedDependencies } from '../../test-support/scripted-dependencies.ts'
import { MarkResponder } from './mark-responder.ts'

const QUESTION = { round: 1, releasedRound: 0, lineage: 0, index: 10, incarnation: 1 }
const CLEAN = { isClean: true, gaps: 0, behindCount: 0, pendingBytes: 7 }

function responding() {
  const dependencies = scriptedDependencies()
  const marks = []
  const sources = [{ mark: (_mark, done) => marks.push(done), reportNow: () => CLEAN }]
  return {
    ...dependencies,
    marks,
    responder: new MarkResponder({ ...dependencies, sources, isPaused: () => false, isSalvaging: () => false }),
  }
}

test('a request for another incarnation is refused (MARK-2)', () => {
  expect(responding().receive({ ...QUESTION, incarnation: 2 })).toEqual(['refused'])
})

test('a round is marked only once (MARK-2)', () => {
  const { receive } = responding()
  receive(QUESTION)

  expect(receive(QUESTION)).toMatchObject([{ isClean: false, lastRound: 1 }])
})

test('a later round ends the pending one, and is answered only by its own report', () => {
  const { receive, marks, responder } = responding()
  const first = receive(QUESTION)
  const second = receive({ ...QUESTION, round: 2 })
  for (const report of marks) report(CLEAN)
  responder.stop()

  expect(first).toEqual(['refused'])
  expect(second).toMatchObject([{ ...CLEAN, lastRound: 2 }])
})

test('a request of another lineage waits unmarked, and a stop refuses it and all later ones', () => {
  const { receive, marks, responder, time } = responding()
  const responses = receive({ ...QUESTION, lineage: 5 })
  responder.stop()

  expect(marks).toEqual([])
  expect(responses).toEqual(['refused'])
  expect(receive({ ...QUESTION, round: 2 })).toEqual(['refused'])
  expect(time.pendingTimers).toBe(0)
})
