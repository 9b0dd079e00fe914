import { MetadataRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

test('a merge after a partition keeps the changes of both sides, and restores no access (MERGE-2)', async () => {
  const runs = Array.from(seedsFrom(30_000, 700), (seed) => new MetadataRun(seed))
  // Busy clients and long partitions make the two sides change the same users.
  const merging = runs.filter(({ plan: { isSteady, mode, size, workPauseMs, faultPauseMs } }) => {
    return isSteady && mode === 'autoheal' && size === 3 && workPauseMs <= 100 && faultPauseMs >= 1000
  })
  expect(merging.length).toBeGreaterThanOrEqual(5)
  for (const run of merging.slice(0, 5)) await run.run()
})
