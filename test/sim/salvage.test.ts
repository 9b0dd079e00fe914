import { SalvageRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { holdSeeds, seedsFrom } from './seeds.ts'

function seedsWith(count: number, matches: (plan: SalvageRun['plan']) => boolean): number[] {
  return [...seedsFrom(50_000, 100)].filter((seed) => matches(new SalvageRun(seed).plan)).slice(0, count)
}

test('limits, retention and compaction lose no message of either side', async () => {
  await holdSeeds(
    seedsWith(14, ({ hasWork }) => !hasWork),
    (seed) => new SalvageRun(seed).run(),
  )
})

test('nothing that either side of a partition confirmed is lost', async () => {
  await holdSeeds(
    seedsWith(5, ({ hasWork }) => hasWork),
    (seed) => new SalvageRun(seed).run(),
  )
})

test('the messages of a stream that two losing replicas have saved are republished once', async () => {
  await holdSeeds(
    seedsWith(5, ({ losesMajority }) => losesMajority),
    (seed) => new SalvageRun(seed).run(),
  )
})

test('a seed is a whole partition: it comes out the same each time', async () => {
  expect(await new SalvageRun(7).run()).toEqual(await new SalvageRun(7).run())
})
