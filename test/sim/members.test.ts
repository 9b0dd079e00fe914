import { MembersRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('no confirmed message is lost while a disk that has it comes back, whatever is done to the members', async () => {
  await holdSeeds(seedsFrom(60_000, 12), (seed) => new MembersRun(seed).run())
})

test('a node that a forced start never knew is refused, and only its own messages are missing', async () => {
  await holdSeeds([15], (seed) => new MembersRun(seed).run())
})

test('a seed is a whole life of a cluster: it comes out the same each time', async () => {
  expect(await new MembersRun(7).run()).toEqual(await new MembersRun(7).run())
})
