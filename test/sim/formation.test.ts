import { FormationRun } from '@warren/sim'
import { test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('each shape of deployment forms one cluster, restarts in every order, replaces wiped nodes and grows', async () => {
  await holdSeeds(seedsFrom(0, 7), (seed) => new FormationRun(seed).run())
})
