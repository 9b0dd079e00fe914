import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { ConnectionTimer } from './connection-timer.ts'

/** Times are counted from the start of the timer. */
function start(count = 1, closes = (_serial: number) => false) {
  const time = new ManualTime({ startMs: 5_000 })
  const connections = new Map()
  const ticks: [atMs: number, stallMs: number][] = []
  const timeoutChecks: number[] = []
  const rechecks: [atMs: number, serial: number][] = []
  const sinceStart = () => time.nowMs() - 5_000
  const add = (serial: number) => {
    const tick = (_nowMs: number, stallMs: number) => {
      ticks.push([sinceStart(), stallMs])
      return closes(serial) && connections.delete(serial)
    }
    const session = { channels: [{ checkTimeout: (nowMs: number) => timeoutChecks.push(nowMs) }] }
    const recheckPermissions = () => rechecks.push([sinceStart(), serial])
    connections.set(serial, { serial, sink: { tick }, reading: { endRound: () => false }, session, recheckPermissions })
  }
  for (let serial = 1; serial <= count; serial += 1) add(serial)
  const timer = new ConnectionTimer(connections, { clock: time, timers: time })
  timer.begin()
  return { time, timer, connections, add, ticks, timeoutChecks, rechecks }
}

test('a connection is checked twice a second, and the time of a stall beyond one round is reported', () => {
  const { time, timer, ticks } = start()
  timer.begin()
  time.advance(1_000)
  time.skip(4_000)
  time.advance(500)
  expect(ticks).toEqual([
    [500, 0],
    [1_000, 0],
    [5_000, 3_000],
    [5_500, 0],
  ])
})

test('delivery timeouts are checked once a minute', () => {
  const { time, timeoutChecks } = start()
  time.advance(180_000)
  expect(timeoutChecks).toEqual([60_000, 120_000, 180_000])
})

test('permissions are rechecked every five seconds, for different connections in different rounds', () => {
  const { time, rechecks } = start(2)
  time.advance(10_000)
  expect(rechecks).toEqual([
    [500, 1],
    [1_000, 2],
    [5_500, 1],
    [6_000, 2],
  ])
})

test('other work runs after every hundred connections that a round closes', async () => {
  const { time, ticks } = start(350, (serial) => serial > 100)
  const checked: number[] = []
  for (let batch = 0; batch < 3; batch += 1) {
    await time.nextTimer()
    checked.push(ticks.splice(0).length)
  }
  expect(checked).toEqual([200, 100, 50])
})

test('the timer stops without connections, starts again with the next one, and ends with the broker', () => {
  const { time, timer, connections, add } = start()
  connections.clear()
  time.advance(500)
  expect(time.pendingTimers).toBe(0)
  add(2)
  timer.begin()
  expect(time.pendingTimers).toBe(1)
  timer.end()
  expect(time.pendingTimers).toBe(0)
})
