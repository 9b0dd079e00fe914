import { expect, test } from 'vitest'
import { ScriptedNode } from '../../test-support/scripted-node.ts'
import { Demotions } from './demotions.ts'

const HEALTHY = { peakMs: 0, oldestWriteMs: 0, diskDelayMs: 0, cpuDelayMs: 0 }
const STARVED = { ...HEALTHY, cpuDelayMs: 700 }
const HUNG = { ...HEALTHY, peakMs: 2_000, oldestWriteMs: 2_000 }
const HOUR_SECONDS = 3_600

/** The load has made b slow, and has followed its leaders to c. Node a leads Raft, and every proposal succeeds. */
function overloaded() {
  const node = new ScriptedNode()
  let faults = {}
  const demotions = new Demotions(node.host, {
    reportOf: (id) => faults[id] ?? HEALTHY,
    witnessesAgainst: (id) => (id in faults ? ['a', 'b', 'c'].filter((other) => other !== id) : []),
    votersWithBetterLinks: () => [],
    isNeeded: () => false,
  })

  /** Returns the demotions that begin in this time. */
  function run(seconds, nextFaults) {
    faults = nextFaults
    const begun = []
    for (let second = 0; second < seconds; second += 1) {
      demotions.tick(node.after(1_000))
      for (const { command, done } of node.proposals.splice(0)) {
        if (command.demotion !== undefined) begun.push(`${command.node} ${command.demotion}`)
        node.set({ members: { [command.node]: { demotion: command.demotion } } })
        done()
      }
    }
    return begun
  }

  expect(run(5, { b: STARVED })).toEqual(['b slow'])
  expect(run(60, { c: STARVED })).toEqual([])
  return run
}

test('an overload that lasts for hours demotes no further node (HEALTH-6)', () => {
  const run = overloaded()
  expect(run(2 * HOUR_SECONDS, { c: STARVED })).toEqual([])
})

test('a pause in the load does not end the overload (HEALTH-6)', () => {
  const run = overloaded()
  for (let round = 0; round < 6; round += 1) {
    run(HOUR_SECONDS / 4, {})
    expect(run(60, { c: STARVED })).toEqual([])
  }
})

test('a node that has been healthy for half an hour is demoted as slow again (HEALTH-6)', () => {
  const run = overloaded()
  run(HOUR_SECONDS / 2 + 1, {})
  expect(run(5, { c: STARVED })).toEqual(['c slow'])
})

test('an overloaded node is demoted when its disk hangs (HEALTH-6)', () => {
  const run = overloaded()
  expect(run(5, { c: HUNG })).toEqual(['c hung'])
})
