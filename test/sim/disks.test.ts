import { DiskRun } from '@warren/sim'
import { test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('an intact majority wins against an empty, restored or returning disk', async () => {
  await holdSeeds(seedsFrom(0, 9), (seed) => new DiskRun(seed).run())
})
