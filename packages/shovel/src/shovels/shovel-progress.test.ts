import type { Lineage } from '@warren/kernel'
import type { HistoryPoint } from '@warren/model'
import { expect, test } from 'vitest'
import { decodeProgress, encodeProgress, ReleasedPosition } from './shovel-progress.ts'

const D = { text: 'd', sources: [1, 2] }

/** A history that has the entries before `fork`. */
function history(appliedIndex: number, fork = Number.POSITIVE_INFINITY, promotions = 0) {
  const includes = ({ index }: HistoryPoint) => index < fork
  return { lineage: 0 as Lineage, appliedIndex, includes, sites: { promotions } }
}

test('few checkpoints are stored, and one is shortly before any fork (SHOVEL-11)', () => {
  const end = 2000
  let stored = encodeProgress(undefined, D, { stream: { timeMs: 0 } }, history(0))
  for (let at = 1; at <= end; at += 1)
    stored = encodeProgress(stored, D, { stream: { offset: at, timeMs: at * 5000 } }, history(at))
  expect(JSON.parse(stored ?? '').earlier.length).toBeLessThan(14)
  for (const fork of [1, 1000, 1900, 1990, end]) {
    const offset = decodeProgress(stored, D, history(end, fork)).stream?.offset ?? 0
    expect(offset).toBeLessThan(fork)
    expect(end - offset).toBeLessThanOrEqual(4 * (end - fork) + 1)
  }
  expect(decodeProgress(stored, D, history(end, 0)).stream).toEqual({ timeMs: 0 })
})

test('a position that was stored without its point in the history is valid', () => {
  const { definition } = JSON.parse(encodeProgress(undefined, D, { left: 1 }, history(0)) ?? '')
  const stream = { offset: 7, timeMs: 1 }
  expect(decodeProgress(JSON.stringify({ definition, stream }), D, history(0, 0))).toEqual({ stream })
})

test('a shovel that has no position yet does not erase a merged one', () => {
  const stored = encodeProgress(undefined, D, { stream: { timeMs: 1 } }, history(0))
  expect(encodeProgress(stored, D, {}, history(1))).toBeUndefined()
})

test('a changed shovel keeps its position but not its count, unless its source has changed (SHOVEL-14)', () => {
  const [stream, start] = [{ offset: 7, timeMs: 9 }, { timeMs: 1 }]
  const stored = encodeProgress(undefined, D, { left: 3, stream, start }, history(0))
  expect(decodeProgress(stored, { text: 'changed', sources: [2, 3] }, history(1))).toEqual({ stream, start })
  expect(decodeProgress(stored, { text: 'changed', sources: [3] }, history(1))).toEqual({})
})

test('the position of an older version gets its source, although the shovel has not moved', () => {
  const stream = { timeMs: 1 }
  const { sources: _, ...older } = JSON.parse(encodeProgress(undefined, D, { stream }, history(0)) ?? '')
  const stored = encodeProgress(JSON.stringify(older), D, { stream }, history(1))
  expect(decodeProgress(stored, { ...D, text: 'changed' }, history(2)).stream).toEqual(stream)
})

test('a forced promotion discards the positions after the released one, once (SHOVEL-16)', () => {
  const [start, released, stream] = [{ timeMs: 1 }, { offset: 5, timeMs: 5 }, { offset: 9, timeMs: 9 }]
  const promoted = history(9, Number.POSITIVE_INFINITY, 1)
  const unreleased = encodeProgress(undefined, D, { stream, start }, history(1))
  expect(decodeProgress(unreleased, D, promoted).stream, 'without a release').toEqual(start)

  const stored = encodeProgress(unreleased, D, { stream, released }, history(2))
  expect(encodeProgress(stored, D, { stream }, history(3)), 'after a restart').toBeUndefined()
  expect(decodeProgress(stored, D, history(3)).stream, 'without a promotion').toEqual(stream)
  expect(decodeProgress(stored, D, promoted)).toEqual({ stream: released, start })

  const later = { offset: 7, timeMs: 20 }
  expect(decodeProgress(encodeProgress(stored, D, { stream: later }, promoted), D, promoted).stream).toEqual(later)
})

test('a position counts as released only after a release that was awaited since then (SHOVEL-16)', () => {
  let releases = 0
  const released = new ReleasedPosition(() => {
    const before = releases
    return () => releases > before
  })
  const next = (offset: number) => released.next({ offset, timeMs: 0 })?.offset
  expect([next(1), next(2)]).toEqual([undefined, undefined])
  releases += 1
  expect([next(3), next(3)]).toEqual([1, 1])
  releases += 1
  expect(next(3)).toBe(3)
})

test('a new offset is stored although its time is the same', () => {
  const before = encodeProgress(undefined, D, { stream: { offset: 1, timeMs: 5 } }, history(1))
  const after = encodeProgress(before, D, { stream: { offset: 2, timeMs: 5 } }, history(2))
  expect(decodeProgress(after, D, history(2)).stream).toEqual({ offset: 2, timeMs: 5 })
})

test.each([
  [[{ timeMs: 5 }], { timeMs: 5 }],
  [[{ offset: 1, timeMs: 5 }], undefined],
  [[{ timeMs: 5 }, { timeMs: 9 }], { timeMs: 5 }],
])('of the positions %j, a lost partition or a forced promotion leaves %j', (positions, remaining) => {
  let stored: string | undefined
  for (const stream of positions) stored = encodeProgress(stored, D, { stream }, history(3))

  expect(decodeProgress(stored, D, history(4, 1)).stream).toEqual(remaining)
  expect(decodeProgress(stored, D, history(4, Infinity, 1)).stream).toEqual(remaining)
})

test('a count survives a forced promotion, and is stored again after it', () => {
  const stored = encodeProgress(undefined, D, { left: 4 }, history(1))
  const promoted = history(2, Infinity, 1)
  expect(decodeProgress(stored, D, promoted)).toEqual({ left: 4 })
  expect(encodeProgress(stored, D, { left: 4 }, promoted)).toBeDefined()
})

test('a changed definition replaces the stored value even without new progress', () => {
  const stored = encodeProgress(undefined, D, { left: 4 }, history(1))
  expect(encodeProgress(stored, { ...D, text: 'changed' }, {}, history(2))).toBeDefined()
})

test('checkpoints after a known start are thinned out by age (SHOVEL-11)', () => {
  const start = { timeMs: 1_000_000 }
  let stored: string | undefined
  for (let at = 1; at <= 40; at += 1)
    stored = encodeProgress(stored, D, { start, stream: { offset: at, timeMs: start.timeMs + at * 5000 } }, history(at))

  expect(JSON.parse(stored ?? '').earlier.length).toBeLessThan(10)
  expect(decodeProgress(stored, D, history(40, 37)).stream?.offset).toBeGreaterThanOrEqual(40 - 4 * 4)
})

test('a position without an offset is never reported as released', () => {
  const released = new ReleasedPosition(() => () => true)
  released.next({ timeMs: 1 })
  expect(released.next({ timeMs: 1 })).toBeUndefined()
})
