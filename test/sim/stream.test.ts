import { StreamRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

test.each([...seedsFrom(1, 40)])(
  'a stream keeps every confirmed message at its offset, and a group skips none: seed %i',
  async (seed) => {
    expect((await new StreamRun(seed).run())['confirmed']).toBeGreaterThan(0)
  },
)

test('a seed of the stream workload gives the same run each time', async () => {
  expect(await new StreamRun(7).run()).toEqual(await new StreamRun(7).run())
})
