import { expect, test } from 'vitest'
import { ITERATIONS_PER_TURN_MAX, TurnEnd } from './turn-end.ts'

/** Runs a busy node's loop while `clients` connect, and returns the iterations in which its first turns end. */
function turnEndsWith(clients, iterationMs = 0) {
  const immediates = []
  let iteration = 1
  const turnEnd = new TurnEnd(
    { soon: (callback) => immediates.push(callback) },
    { nowMs: () => iteration * iterationMs },
  )
  const ends = []
  const endTurn = () => {
    ends.push(iteration)
    turnEnd.schedule(endTurn)
  }

  turnEnd.schedule(endTurn)
  for (; ends.length < 3; iteration += 1) {
    if (iteration <= clients) turnEnd.extend()
    for (const callback of immediates.splice(0)) callback()
  }
  return ends
}

test('without new connections, each iteration is a turn', () => {
  expect(turnEndsWith(0)).toEqual([1, 2, 3])
})

test('waiting connections are accepted in one turn', () => {
  expect(turnEndsWith(5)).toEqual([6, 7, 8])
})

test('turns still end during a flood of connections', () => {
  expect(turnEndsWith(1000)).toEqual([1, 2, 3].map((turn) => turn * ITERATIONS_PER_TURN_MAX))
})

test('slow iterations end an extended turn earlier', () => {
  expect(turnEndsWith(1000, 8)).toEqual([3, 6, 9])
})

test('500 clients that each take 0.25 ms to accept wait for at most eight turns', () => {
  const [acceptedPerTurn] = turnEndsWith(500, 0.25)
  expect(500 / acceptedPerTurn).toBeLessThanOrEqual(8)
})
