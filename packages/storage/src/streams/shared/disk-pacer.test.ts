import { ManualTime } from '@warren/testkit/fakes'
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
