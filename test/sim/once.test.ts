import { MirrorRun } from '@warren/sim'
import { test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

test('a deduplicating queue stores each id once under faults', async () => {
  await holdSeeds(seedsFrom(50_000, 2), (seed) =>
    new MirrorRun(seed, { isQuorum: seed % 2 === 0, isRepeating: true }).run(),
  )
})
