import { ManualTime } from '@warren/fakes'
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

test('a node uses the shared tick only while it is alone', () => {
  const time = new ManualTime()
  const timers = {
    after: (delayMs, callback) => time.after(delayMs, callback),
    onSharedTick: (delayMs, callback) => time.after(delayMs || 250 - ((time.nowMs() - startMs) % 250), callback),
  }
  const startMs = time.nowMs()
  const ticks = []
  let isAlone = false
  const onTick = (nowMs) => ticks.push([nowMs - startMs, ticker.periodMs])
  const ticker = new Ticker({ clock: time, timers, tickMs: 100, isAlone: () => isAlone, onTick })
  ticker.start()
  isAlone = true
  time.advance(800)
  isAlone = false
  time.advance(650)

  expect(ticks).toEqual([
    [100, 100],
    [250, 250],
    [750, 500],
    [1250, 500],
    [1350, 100],
    [1450, 100],
  ])
})
