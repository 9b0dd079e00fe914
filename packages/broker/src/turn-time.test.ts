import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { Turn, TurnTime } from './turn.ts'

test('a clock that was looked at is looked at again in the next round of the event loop', () => {
  const clock = new ManualTime()
  const time = new TurnTime(new Turn(clock), clock)
  const seen = (): readonly number[] => [time.nowMs, time.wallMs]
  const first = [clock.nowMs(), clock.wallMs()]
  expect(seen()).toEqual(first)
  clock.skip(70)
  expect(seen()).toEqual(first) // All that one round handles comes at one time.
  clock.step() // Nothing was scheduled in it, and it ends all the same.
  expect(seen()).toEqual([clock.nowMs(), clock.wallMs()])
})
