import { ManualTime } from '@warren/testkit/fakes'
import { expect, test } from 'vitest'
import { Ticker } from './ticker.ts'

test.each(['inside a tick', 'between ticks'])('a ticker that is stopped %s leaves no timer', (when) => {
  const time = new ManualTime()
  const owed = []
  const onTick = (_nowMs, ticks) => {
    owed.push(ticks)
    if (when === 'inside a tick') ticker.stop()
  }
  const ticker = new Ticker({ clock: time, timers: time, tickMs: 100, onTick })
  ticker.start()
  time.advance(100)
  if (when === 'between ticks') ticker.stop()

  expect(owed).toEqual([1])
  expect(time.pendingTimers).toBe(0)
})
