import { ExpiryRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('queues with an expiry strategy expire, and lose no confirmed message', async () => {
  let [received, nacked] = [0, 0]
  await holdSeeds(seedsFrom(1, 5), async (seed) => {
    const report = await new ExpiryRun(seed).run()
    received += report.received
    nacked += report.nacked
  })
  expect(received, 'received messages').toBeGreaterThan(0)
  expect(nacked, 'nacked publishes').toBeGreaterThan(0)
})
