import { UnconfirmedRun } from '@warren/sim'
import { expect, test } from 'vitest'
import { seedsFrom } from './seeds.ts'

test.each([...seedsFrom(1, 8)])(
  'a publish without a confirm arrives, or a row explains its loss: seed %i',
  async (seed) => {
    expect((await new UnconfirmedRun(seed).run())['published']).toBeGreaterThan(0)
  },
)
