import { MirrorRun } from '@warren/sim'
import { test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('disk corruption loses only messages without an intact replica, and each loss is reported', async () => {
  await holdSeeds(seedsFrom(60_000, 4), (seed) =>
    new MirrorRun(seed, { isQuorum: seed % 3 === 0, isRotting: true }).run(),
  )
})
