import { MirrorRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('mirrored queues keep their promises', async () => {
  await holdSeeds(seedsFrom(30_000, 4), (seed) => new MirrorRun(seed).run())
})

test('a seed is a whole run of mirrored queues: it comes out the same each time', async () => {
  expect(await new MirrorRun(7).run()).toEqual(await new MirrorRun(7).run())
})
