import { expect, test } from 'vitest'
import { Scenario } from '../../test-support/site-scenario.ts'

test('a standby member that waits for a metadata entry continues even if that entry changes nothing', async () => {
  const scenario = await Scenario.withSites(1, 1)
  const { cluster, world } = scenario
  const [[east], [west]] = [scenario.east, scenario.west]

  // The new replication session names the index of the command, and arrives before it.
  west.setLag(500)
  await scenario.propose(east, { kind: 'setStandbyVhosts', vhosts: undefined })
  cluster.fabric.break(east.id, west.id)
  await scenario.publish(east, 'classic', ['late'])
  const confirmedMs = world.nowMs
  west.setLag(0)

  await cluster.pass(4_000)
  expect(east.application.standby.status().lag.ageMs).toBeLessThan(world.nowMs - confirmedMs)
})
