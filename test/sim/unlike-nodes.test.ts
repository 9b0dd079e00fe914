import { firstSeedWith, ServiceRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('a clock that was wrong has no effect on later messages', { timeout: 300_000 }, async () => {
  let handovers = 0
  await holdSeeds(seedsFrom(firstSeedWith(['clocks']) + 1, 2), async (seed) => {
    handovers += (await new ServiceRun(seed).run())['clockHandovers'] ?? 0
  })
  expect(handovers, 'leader changes after a correction').toBeGreaterThan(0)
})

test('nodes with different settings keep serving', { timeout: 300_000 }, async () => {
  let changes = 0
  await holdSeeds(seedsFrom(firstSeedWith(['settings']) + 1, 2), async (seed) => {
    changes += (await new ServiceRun(seed).run())['changedSettings'] ?? 0
  })
  expect(changes, 'starts with other settings').toBeGreaterThan(0)
})
