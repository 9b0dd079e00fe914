import { firstSeedWith, MirrorRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('quorum queues keep their guarantees while the ranges of an old cluster end', { timeout: 300_000 }, async () => {
  const totals = { raftLimits: 0, agedEpochs: 0 }
  await holdSeeds(seedsFrom(firstSeedWith(['age']) + 1, 4), async (seed) => {
    const { raftLimits, agedEpochs } = await new MirrorRun(seed, { isQuorum: true }).run()
    totals.raftLimits += raftLimits
    totals.agedEpochs += agedEpochs
  })
  expect(totals.raftLimits, 'runs whose Raft index has entered the next era').toBeGreaterThan(0)
  expect(totals.agedEpochs, 'ranges of queue indexes that were used up').toBeGreaterThan(4)
})
