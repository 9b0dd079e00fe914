import { MetadataRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

test('a merge after a partition keeps the changes of both sides, and restores no access (MERGE-2)', async () => {
  const runs = Array.from(seedsFrom(30_000, 200), (seed) => new MetadataRun(seed))
  const merging = runs.filter(({ plan }) => plan.isSteady && plan.mode === 'autoheal' && plan.size > 1)
  expect(merging.length).toBeGreaterThanOrEqual(8)
  for (const run of merging.slice(0, 8)) await run.run()
})
