import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { CatchUpWindow } from './catch-up-window.ts'

/** Endless copies share one link. Each has one slice under way, like the copy of a queue. */
function copy({ bytesPerMs, latencyMs, count = 1 }) {
  const time = new ManualTime({ soonIsTimer: true })
  const window = new CatchUpWindow({ clock: time, timers: time })
  const link = { bytesPerMs, freeAtMs: 0, longestQueueMs: 0 }
  function pump(user) {
    const bytes = window.capacityFor(user)
    if (bytes === 0) return window.wait(user)
    const nowMs = time.nowMs()
    window.sent(user, bytes)
    link.freeAtMs = Math.max(nowMs, link.freeAtMs) + bytes / link.bytesPerMs
    link.longestQueueMs = Math.max(link.longestQueueMs, link.freeAtMs - nowMs)
    time.after(link.freeAtMs - nowMs + latencyMs, () => {
      user.copiedBytes += bytes
      window.synced(user, bytes, nowMs)
      pump(user)
    })
  }
  const users = Array.from({ length: count }, (_, i) => ({
    copiedBytes: 0,
    pumpLater: () => time.soon(() => pump(users[i])),
  }))
  for (const user of users) user.pumpLater()
  return { time, window, link, users }
}

test.each([
  [1250, 2],
  [1250, 50],
  [100_000, 2],
  [100_000, 50],
])(
  'a copy uses most of %i bytes/ms at a latency of %i ms, and queues little (COPYWINDOW-1)',
  (bytesPerMs, latencyMs) => {
    const { time, link, users } = copy({ bytesPerMs, latencyMs })
    time.advance(10_000)
    expect(users[0].copiedBytes).toBeGreaterThan(0.6 * 10_000 * bytesPerMs)
    expect(link.longestQueueMs).toBeLessThan(250)
  },
)

test('a copy over a fast, short link queues for a few milliseconds', () => {
  const { time, link, users } = copy({ bytesPerMs: 125_000, latencyMs: 1 })
  time.advance(10_000)
  expect(link.longestQueueMs).toBeLessThan(10)
  expect(users[0].copiedBytes).toBeGreaterThan(0.8 * 10_000 * 125_000)
})

test.each([
  ['narrow', 1250, 2, 0.95],
  ['narrow', 12_500, 2, 0.95],
  ['long', 50_000, 10, 0.85],
  ['long', 25_000, 50, 0.68],
])('a copy over a %s link of %i bytes/ms and %i ms is not held to that limit', (_, bytesPerMs, latencyMs, share) => {
  const { time, users } = copy({ bytesPerMs, latencyMs })
  time.advance(10_000)
  expect(users[0].copiedBytes).toBeGreaterThan(share * 10_000 * bytesPerMs)
})

test('a copy to a disk with slow syncs sends a megabyte in its fourth round trip', () => {
  const { time, users } = copy({ bytesPerMs: 100_000, latencyMs: 100 })
  time.advance(450)
  expect(users[0].copiedBytes).toBeGreaterThan(1_048_576)
})

test('the window shrinks when the link becomes narrow', () => {
  const { time, link } = copy({ bytesPerMs: 20_000, latencyMs: 2 })
  time.advance(2000)
  link.bytesPerMs = 1250
  time.advance(5000)
  link.longestQueueMs = 0
  time.advance(5000)
  expect(link.longestQueueMs).toBeLessThan(150)
})

test('copies share one window in turns (COPYWINDOW-2)', () => {
  const { time, link, users } = copy({ bytesPerMs: 1250, latencyMs: 2, count: 10 })
  time.advance(10_000)
  expect(Math.min(...users.map(({ copiedBytes }) => copiedBytes))).toBeGreaterThan(500_000)
  expect(link.longestQueueMs).toBeLessThan(250)
})

test.each(['ends', 'gets no answer'])('a copy that %s returns its part (COPYWINDOW-2)', (how) => {
  const { time, window, users } = copy({ bytesPerMs: 1250, latencyMs: 2 })
  const stuck = { pumpLater() {} }
  window.sent(stuck, 1_000_000)
  time.advance(10_000)
  expect(users[0].copiedBytes).toBe(0)

  if (how === 'ends') window.release(stuck)
  else window.tick()
  time.advance(100)
  expect(users[0].copiedBytes).toBeGreaterThan(0)
})
