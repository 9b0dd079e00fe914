import { expect, test } from 'vitest'
import { Disturbances } from './disturbances.ts'
import { MessageLedger } from './message-ledger.ts'

/** A delayed message is published twice at 1,000 ms, and queue q delivers both copies. Returns the violations. */
function violationsAfterLeaderChange(queue, changedAtMs) {
  const violations = []
  const world = { nowMs: 1_000, fail: (text) => violations.push(text.split(':')[0]) }
  const disturbances = new Disturbances({ nowMs: changedAtMs }, 'all-faults', undefined, () => 0)
  const ledger = new MessageLedger(world, disturbances)
  const message = { id: 'm', queue: { name: 'q', deduplication: 'cached' }, isDelayed: true, inheritedHeaders: [] }
  const publishes = [1, 2].map((sequence) => ledger.published('p', sequence, message))

  disturbances.leaderChanged(queue)
  world.nowMs = 2_000
  for (const publish of publishes) ledger.delivered(publish, 'q', [])
  return violations
}

test('SIM-MESSAGE-3 exempts a delayed duplicate only if its own queue has changed its leader since the publish', () => {
  expect(violationsAfterLeaderChange('q', 1_500)).toEqual([])
  expect(violationsAfterLeaderChange('q', 500)).toEqual(['SIM-MESSAGE-3'])
  expect(violationsAfterLeaderChange('other', 1_500)).toEqual(['SIM-MESSAGE-3'])
})
