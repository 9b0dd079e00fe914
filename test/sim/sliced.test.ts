import { WORKLOADS } from '@warren/sim'
import { test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('SLICED-2: the guarantees hold while clients and faults act between the slices of a command', async () => {
  await holdSeeds(seedsFrom(0, 9), (seed) => WORKLOADS.sliced(seed, 200).run())
})
