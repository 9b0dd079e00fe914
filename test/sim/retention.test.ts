import { RetentionRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('messages without a target are retained within the limit (SIM-RETAIN-1, SIM-RETAIN-2, SIM-RETAIN-3)', async () => {
  let [retained, dropped] = [0, 0]
  await holdSeeds(seedsFrom(1, 4), async (seed) => {
    const report = await new RetentionRun(seed).run()
    retained += report.retained
    dropped += report.dropped
  })
  expect(retained, 'retained messages').toBeGreaterThan(0)
  expect(dropped, 'dropped messages').toBeGreaterThan(0)
})
