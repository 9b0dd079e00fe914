import { MetadataRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

test('Raft stays safe while a node goes on without its blocked writes (DRIVER-7)', async () => {
  const runs = Array.from(seedsFrom(40_000, 200), (seed) => new MetadataRun(seed))
  const full = runs.filter(({ plan }) => plan.hasFullDisk && plan.size >= 4 && plan.workPauseMs >= 100)
  let unstored = 0
  for (const run of full.slice(0, 3)) unstored += (await run.run()).unstored
  expect(unstored).toBeGreaterThan(0)
})
