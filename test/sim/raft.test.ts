import { RaftRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('bare servers stay safe and recover', async () => {
  await holdSeeds(seedsFrom(10_000, 200), (seed) => new RaftRun(seed).run())
})

test('a seed is a whole run: it comes out the same each time', () => {
  expect(new RaftRun(7).run()).toEqual(new RaftRun(7).run())
})
