import { StandbySyncRate } from '@warren/broker'
import { ManualTime } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { StandbyWindow } from './standby-window.ts'

const MIB = 1_048_576
const newFeed = () => ({ pumpLater: vi.fn() })

function setUp() {
  const time = new ManualTime()
  const rate = new StandbySyncRate(time, 1_000)
  return { time, rate, feed: newFeed(), window: new StandbyWindow({ timers: time, standbySyncRate: rate }, 's') }
}

test.each(['new', 'backlog'])(
  '%s traffic waits while half of the lane is unacknowledged (STANDBY-STREAM-3)',
  (traffic) => {
    const { window, feed } = setUp()
    window.sent(4 * MIB, 'new')
    expect(window.take(feed, traffic)).toBe(false)
    window.settled(1)
    expect(feed.pumpLater).not.toHaveBeenCalled()

    window.settled(3 * MIB)
    window.settled(1)
    expect(feed.pumpLater).toHaveBeenCalledOnce()
    expect(window.take(feed, traffic)).toBe(true)
  },
)

test("only a backlog waits for the member's sync rate, each time that it exceeds it (STANDBY-STREAM-8)", () => {
  const { window, feed, time, rate } = setUp()
  for (const round of [1, 2]) {
    window.sent(10_000, 'backlog')
    expect(window.take(feed, 'backlog')).toBe(false)
    expect(window.take(newFeed(), 'new')).toBe(true)

    time.advance(rate.delayMs('s'))
    expect(feed.pumpLater).toHaveBeenCalledTimes(round)
    expect(window.take(feed, 'backlog')).toBe(true)
    expect(time.pendingTimers).toBe(0)
  }
})

test('a released turn goes to a feed that still waits', () => {
  const { window, feed } = setUp()
  const others = Array.from({ length: 20 }, newFeed)
  const refused = others.filter((other) => !window.take(other, 'new'))
  expect(window.take(feed, 'new')).toBe(false)

  for (const other of [...refused, others[0]]) window.release(other, 'new')

  expect(window.hasTurn(feed, 'new')).toBe(true)
  expect(window.hasWaiting('new')).toBe(false)
})
