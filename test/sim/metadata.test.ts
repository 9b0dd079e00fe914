import { MetadataRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('the metadata service keeps its promises', async () => {
  await holdSeeds(seedsFrom(10_000, 20), (seed) => new MetadataRun(seed).run())
})

test('the metadata service keeps its promises on the real Raft log', async () => {
  const run = (seed: number) => new MetadataRun(seed, { usesRealStorage: true }).run()
  await holdSeeds(seedsFrom(20_000, 8), run)
})

test('a seed is a whole run: it comes out the same each time', async () => {
  expect(await new MetadataRun(3).run()).toEqual(await new MetadataRun(3).run())
  const options = { usesRealStorage: true }
  expect(await new MetadataRun(3, options).run()).toEqual(await new MetadataRun(3, options).run())
})
