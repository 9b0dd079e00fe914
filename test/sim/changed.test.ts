import { MirrorRun } from '@warren/sim'
import { test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('queues that change in place keep their promises', async () => {
  await holdSeeds(seedsFrom(60_000, 2), (seed) => new MirrorRun(seed, { isChanging: true }).run())
})
