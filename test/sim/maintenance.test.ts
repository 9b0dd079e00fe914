import { MirrorRun, StreamRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('queues keep their messages while they are moved to other nodes, and deliver none while they are paused', async () => {
  let [moved, pauses] = [0, 0]
  await holdSeeds(seedsFrom(80_000, 3), async (seed) => {
    const report = await new MirrorRun(seed, { isQuorum: seed % 3 === 0, isMaintained: true }).run()
    moved += report.queuesMoved
    pauses += report.pauses
  })
  expect(Math.min(moved, pauses)).toBeGreaterThan(0)
})

test('streams keep their messages while they are moved to other nodes', async () => {
  await holdSeeds(seedsFrom(80_000, 2), (seed) => new StreamRun(seed, undefined, { isMaintained: true }).run())
})
