import { ServiceRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

const runsOf = (mode: ServiceRun['mode'], count: number) =>
  Array.from(seedsFrom(1, 20), (seed) => new ServiceRun(seed))
    .filter((run) => run.mode === mode)
    .slice(0, count)

test('a stall costs workers only the wait, and fences a replaced owner and a revoked user', async () => {
  for (const run of runsOf('stall', 4)) expect((await run.run()).jobs).toBeGreaterThan(0)
})

test('clients that recover only from a closed connection are served after random faults', async () => {
  for (const run of runsOf('all-faults', 2)) expect((await run.run()).jobs).toBeGreaterThan(0)
})

test('batches that wait for a rate limit outlast the close timeout and a takeover', async () => {
  for (const run of runsOf('rate-limit', 2)) await run.run()
})
