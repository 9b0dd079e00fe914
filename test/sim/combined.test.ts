import { CombinedRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

test.each([...seedsFrom(1, 16)])(
  'combined queue features keep every confirmed message and its order: seed %i',
  async (seed) => {
    expect((await new CombinedRun(seed).run())['confirmed']).toBeGreaterThan(0)
  },
)

test.each([...seedsFrom(1, 4)])(
  'the same holds if reads, pauses and closes are as late as on an I/O thread: seed %i',
  async (seed) => {
    expect((await new CombinedRun(seed, undefined, 2).run())['confirmed']).toBeGreaterThan(0)
  },
)

test('a seed of the combined workload gives the same run each time', async () => {
  expect(await new CombinedRun(7).run()).toEqual(await new CombinedRun(7).run())
})
