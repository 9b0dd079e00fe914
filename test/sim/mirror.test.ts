import { MirrorRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('mirrored queues keep their promises', async () => {
  await holdSeeds(seedsFrom(30_000, 4), (seed) => new MirrorRun(seed).run())
})

test('mirrors resolve references, and recover from those that they cannot resolve (REFERENCE-1, REFERENCE-3)', async () => {
  const reports = []
  await holdSeeds(seedsFrom(30_100, 4), async (seed) =>
    reports.push(await new MirrorRun(seed, { isQuorum: true }).run()),
  )
  expect(reports.some(({ references }) => references > 0)).toBe(true)
  expect(reports.some(({ missedReferences }) => missedReferences > 0)).toBe(true)
})

test('a seed is a whole run of mirrored queues: it comes out the same each time', async () => {
  expect(await new MirrorRun(7).run()).toEqual(await new MirrorRun(7).run())
})
