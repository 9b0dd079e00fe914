import { firstSeedWith, ServiceRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('every wait releases what it holds, whatever else happens meanwhile', { timeout: 300_000 }, async () => {
  const totals = { secondEvents: 0, probedEvents: 0 }
  await holdSeeds(seedsFrom(firstSeedWith(['second-event']) + 1, 4), async (seed) => {
    const { secondEvents, probedEvents } = await new ServiceRun(seed).run()
    totals.secondEvents += secondEvents
    totals.probedEvents += probedEvents
  })
  expect(totals.secondEvents, 'events during the faults').toBeGreaterThan(0)
  expect(totals.probedEvents, 'events in the probes').toBeGreaterThan(0)
})
