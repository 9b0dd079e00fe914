import { firstSeedWith, StreamRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('a healthy cluster only delays a load of any shape', { timeout: 300_000 }, async () => {
  const totals = { shapes: 0, diskPauses: 0, filterChanges: 0 }
  await holdSeeds(seedsFrom(firstSeedWith(['shapes']) + 1, 8), async (seed) => {
    const report = await new StreamRun(seed).run()
    for (const name of Object.keys(totals)) totals[name] += report[name]
  })
  expect(totals.shapes, 'loads').toBe(8)
  expect(totals.diskPauses, 'pauses of a disk').toBeGreaterThan(0)
  expect(totals.filterChanges, 'changes of an MQTT filter').toBeGreaterThan(0)
})
