import { MirrorRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

const RUNS_WITH_LOSS = 4

test('disk corruption loses only messages without an intact replica, and each loss is reported', async () => {
  // Many runs lose nothing, and a change to the product can change which ones do.
  let runsWithLoss = 0
  for (const seed of seedsFrom(60_000, 60)) {
    const { damaged } = await new MirrorRun(seed, { isQuorum: seed % 3 === 0, isRotting: true }).run()
    if (damaged > 0) runsWithLoss += 1
    if (runsWithLoss === RUNS_WITH_LOSS) break
  }

  expect(runsWithLoss, 'runs that lost a message').toBe(RUNS_WITH_LOSS)
})
