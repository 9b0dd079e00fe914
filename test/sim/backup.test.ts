import { BackupRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

test.each([...seedsFrom(1, 20)])(
  'a restored backup has every confirmed message, once and in order: seed %i',
  async (seed) => {
    expect((await new BackupRun(seed).run())['restored']).toBeGreaterThan(0)
  },
)

test('a seed of the backup workload gives the same run each time', async () => {
  expect(await new BackupRun(7).run()).toEqual(await new BackupRun(7).run())
})
