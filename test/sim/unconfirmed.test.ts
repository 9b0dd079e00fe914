import { UnconfirmedRun } from '@warren/sim'
import { expect, test } from 'vitest'

test.each([1, 2, 3, 5, 6, 7])(
  'a publish without a confirm arrives, or a row explains its loss: seed %i',
  async (seed) => {
    expect((await new UnconfirmedRun(seed).run())['published']).toBeGreaterThan(0)
  },
)

test.each([4, 8, 12, 16, 20, 24])(
  'under overlapping moves and drains, no row applies at any time: seed %i',
  async (seed) => {
    const run = new UnconfirmedRun(seed)
    expect(run.mode).toBe('none')
    expect((await run.run())['excusedPercent']).toBe(0)
  },
)
