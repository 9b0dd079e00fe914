import { WORKLOADS } from '@warren/sim'
import { test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('SIBLING-1: the guarantees hold on machines whose nodes crash and lose power together', async () => {
  await holdSeeds(seedsFrom(0, 8), (seed) => WORKLOADS.groups(seed, 200).run())
})
