import { firstSeedWith, MirrorRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('copies of disks do not displace their originals', { timeout: 300_000 }, async () => {
  let refused = 0
  await holdSeeds(seedsFrom(firstSeedWith(['copy']) + 1, 3), async (seed) => {
    refused += (await new MirrorRun(seed, { isQuorum: true }).run()).refusedCopies
  })
  expect(refused, 'copies that have exited').toBeGreaterThan(0)
})
