import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { DiskPacer } from './disk-pacer.ts'

test('operations are spaced out only while queues write', async () => {
  const time = new ManualTime()
  let queueWrites = 0
  const pacer = new DiskPacer(time, { timers: time, queueWrites: () => queueWrites })
  expect([pacer.reserveTime(5), pacer.reserveTime(5)]).toEqual([undefined, undefined])
  queueWrites += 1
  const startMs = time.nowMs()
  await time.until(Promise.all([pacer.reserveTime(5), pacer.reserveTime(5), pacer.reserveTime(5)]))
  expect(time.nowMs() - startMs).toBe(10)
  time.advance(250)
  expect([pacer.reserveTime(5), pacer.reserveTime(5)]).toEqual([undefined, undefined])
})

test('a wait of less than a millisecond is added to the next one', () => {
  const time = new ManualTime()
  let queueWrites = 0
  const pacer = new DiskPacer(time, { timers: time, queueWrites: () => queueWrites })
  void pacer.reserveTime(0.5)
  queueWrites += 1

  const waits = [0.5, 0.5, 0.5].map((costMs) => pacer.reserveTime(costMs) !== undefined)

  expect(waits).toEqual([false, false, true])
})
