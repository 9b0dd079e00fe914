import type { Lineage } from '@warren/kernel'
import type { PlaceInHistory } from '@warren/model'
import { expect, test } from 'vitest'
import { decodeProgress, encodeProgress } from './shovel-progress.ts'

/** A history that has the entries before `fork`. */
function history(appliedIndex: number, fork = Number.POSITIVE_INFINITY) {
  return { lineage: 0 as Lineage, appliedIndex, includes: ({ index }: PlaceInHistory) => index < fork }
}

test('few checkpoints are stored, and one is shortly before any fork (SHOVEL-11)', () => {
  const end = 2000
  let stored = encodeProgress(undefined, 'd', { stream: { timeMs: 0 } }, history(0))
  for (let at = 1; at <= end; at += 1)
    stored = encodeProgress(stored, 'd', { stream: { offset: at, timeMs: at * 5000 } }, history(at))
  expect(JSON.parse(stored ?? '').earlier.length).toBeLessThan(14)
  for (const fork of [1, 1000, 1900, 1990, end]) {
    const offset = decodeProgress(stored, 'd', history(end, fork)).stream?.offset ?? 0
    expect(offset).toBeLessThan(fork)
    expect(end - offset).toBeLessThanOrEqual(4 * (end - fork) + 1)
  }
  expect(decodeProgress(stored, 'd', history(end, 0)).stream).toEqual({ timeMs: 0 })
})

test('a position that was stored without its place is valid', () => {
  const { definition } = JSON.parse(encodeProgress(undefined, 'd', { left: 1 }, history(0)) ?? '')
  const stream = { offset: 7, timeMs: 1 }
  expect(decodeProgress(JSON.stringify({ definition, stream }), 'd', history(0, 0))).toEqual({ stream })
})

test('a shovel that has no position yet does not erase a merged one', () => {
  const stored = encodeProgress(undefined, 'd', { stream: { timeMs: 1 } }, history(0))
  expect(encodeProgress(stored, 'd', {}, history(1))).toBeUndefined()
})
