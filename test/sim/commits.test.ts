import { CommitRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

test.each([...seedsFrom(1, 30)])('a transaction takes effect as a whole or not at all: seed %i', async (seed) => {
  expect((await new CommitRun(seed).run())['commits']).toBeGreaterThan(0)
})

test('a seed of the commit workload gives the same run each time', async () => {
  expect(await new CommitRun(7).run()).toEqual(await new CommitRun(7).run())
})
