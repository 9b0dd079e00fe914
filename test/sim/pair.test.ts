import { PairRun } from '@warren/sim'
import { test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('with one or two disc nodes at most one side serves, and the survivor of a failure continues', async () => {
  await holdSeeds(seedsFrom(1, 20), (seed) => new PairRun(seed).run())
})
