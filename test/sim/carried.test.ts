import { CarriedRun } from '@warren/sim'
import { test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('delayed messages come when they are due and not before, and no move loses one, whoever fails', async () => {
  await holdSeeds(seedsFrom(1, 6), (seed) => new CarriedRun(seed).run())
})
