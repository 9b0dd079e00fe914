import { MirrorRun, StreamRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('queues keep their messages while replicas move between zones and are rebuilt', async () => {
  let moves = 0
  await holdSeeds(seedsFrom(70_000, 4), async (seed) => {
    const report = await new MirrorRun(seed, { isQuorum: seed % 4 !== 0, isZoned: true }).run()
    moves += report.movesFinished
  })
  expect(moves).toBeGreaterThan(0)
})

test('streams keep their messages while replicas move between zones and are rebuilt', async () => {
  await holdSeeds(seedsFrom(70_000, 3), (seed) => new StreamRun(seed, undefined, { isZoned: true }).run())
})
