import { MirrorRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('mirrored queues keep their promises', async () => {
  await holdSeeds(seedsFrom(30_000, 4), (seed) => new MirrorRun(seed).run())
})

test('quorum queues keep their promises', async () => {
  await holdSeeds(seedsFrom(40_000, 2), (seed) => new MirrorRun(seed, { isQuorum: true }).run())
})

test('a deduplicating queue stores each id once under faults', async () => {
  await holdSeeds(seedsFrom(50_000, 2), (seed) =>
    new MirrorRun(seed, { isQuorum: seed % 2 === 0, isRepeating: true }).run(),
  )
})

test('disk corruption loses only messages without an intact replica, and each loss is reported', async () => {
  await holdSeeds(seedsFrom(60_000, 2), (seed) =>
    new MirrorRun(seed, { isQuorum: seed % 3 === 0, isRotting: true }).run(),
  )
})

test('queues that change in place keep their promises', async () => {
  await holdSeeds(seedsFrom(60_000, 2), (seed) => new MirrorRun(seed, { isChanging: true }).run())
})

test('a seed is a whole run of mirrored queues: it comes out the same each time', async () => {
  expect(await new MirrorRun(7).run()).toEqual(await new MirrorRun(7).run())
})
