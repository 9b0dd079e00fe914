import { firstSeedWith, StreamRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

const SEEDS_MIN = 8
/** Only a quarter of the loads change filters, so the test continues until it has met every event. */
const SEEDS_MAX = 40

test('a healthy cluster only delays a load of any shape', async () => {
  const totals = { shapes: 0, diskPauses: 0, filterChanges: 0 }
  for (const seed of seedsFrom(firstSeedWith(['shapes']) + 1, SEEDS_MAX)) {
    const report = await new StreamRun(seed).run()
    expect(report.shapes, 'loads').toBe(1)
    for (const name of Object.keys(totals)) totals[name] += report[name]
    if (totals.shapes >= SEEDS_MIN && totals.diskPauses > 0 && totals.filterChanges > 0) break
  }
  expect(totals.diskPauses, 'pauses of a disk').toBeGreaterThan(0)
  expect(totals.filterChanges, 'changes of an MQTT filter').toBeGreaterThan(0)
})
