import { expect, test } from 'vitest'
import { DiskLatency } from './disk-latency.ts'

/** After writes that took so long, one after the other. */
function paceOf(...writesMs: readonly number[]): { readonly pace: DiskLatency; readonly nowMs: number } {
  const pace = new DiskLatency()
  let nowMs = 0
  for (const tookMs of writesMs) {
    pace.began(nowMs)
    nowMs += tookMs
    pace.ended(nowMs)
  }
  return { pace, nowMs }
}

function isQuickAfter(...writesMs: readonly number[]): boolean {
  const { pace, nowMs } = paceOf(...writesMs)
  return pace.isQuick(nowMs)
}

test('a disk is quick when it has shown that it can be', () => {
  expect(isQuickAfter()).toBe(false)
  expect(isQuickAfter(0.2)).toBe(true)
  expect(isQuickAfter(4, 5, 4)).toBe(false)
})

test('on a busy machine a few quick writes among slow ones tell; a disk that has become slow is found out', () => {
  expect(isQuickAfter(0.2, 6, 4, 5)).toBe(true)
  expect(isQuickAfter(0.2, ...Array(20).fill(6))).toBe(false)
})

test('a write that hangs is not waited for', () => {
  const { pace, nowMs } = paceOf(0.2)
  pace.began(nowMs)
  expect(pace.isQuick(nowMs + 10)).toBe(true)
  expect(pace.isQuick(nowMs + 100)).toBe(false)
  pace.ended(nowMs + 200)
  expect(pace.isQuick(nowMs + 200)).toBe(false)
})
