import { MirrorRun } from '@warren/sim'
import { test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('quorum queues keep their promises', async () => {
  await holdSeeds(seedsFrom(40_000, 2), (seed) => new MirrorRun(seed, { isQuorum: true }).run())
})
