import { SalvageRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('nothing that either side of a partition confirmed is lost', async () => {
  await holdSeeds(seedsFrom(50_000, 4), (seed) => new SalvageRun(seed).run())
})

test('a seed is a whole partition: it comes out the same each time', async () => {
  expect(await new SalvageRun(7).run()).toEqual(await new SalvageRun(7).run())
})
