import { MetadataRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('the metadata service keeps its promises', async () => {
  await holdSeeds(seedsFrom(10_000, 8), (seed) => new MetadataRun(seed).run())
})

test('a merge restores no access after a split into three sides', async () => {
  const isThreeWay = ({ isSteady, mode, size }) => isSteady && mode === 'autoheal' && size > 2
  const seeds = [...seedsFrom(10_000, 300)].filter((seed) => isThreeWay(new MetadataRun(seed).plan))
  await holdSeeds(seeds.slice(0, 4), (seed) => new MetadataRun(seed).run())
})

test('a seed is a whole run: it comes out the same each time', async () => {
  expect(await new MetadataRun(3).run()).toEqual(await new MetadataRun(3).run())
})
