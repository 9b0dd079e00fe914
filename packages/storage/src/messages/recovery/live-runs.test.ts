import { HEAD_ARRIVED, NO_TTL, PositionTable, writeHead } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { NO_PAUSE } from '../../pause.ts'
import { bodyOf, LiveRuns } from './live-runs.ts'
import { RecoveryScan } from './recovery-scan.ts'

/** A scan that has found one queue, with a message at each location. */
function scanWith(locations: readonly number[]): RecoveryScan {
  const scan = new RecoveryScan()
  const table = new PositionTable()
  for (const [i, location] of locations.entries()) table.set(i + 1, location, 0)
  scan.queues.recordEntry(7, 1, locations.length, 1)
  scan.live.set(7, table)
  return scan
}

test('segments are listed oldest first, although compaction has moved the oldest message to the newest', async () => {
  const runs = await LiveRuns.of(scanWith([2, 0, 1].map((segment) => segment * 2 ** 32 + 536)), NO_PAUSE)

  expect(runs.segments()).toEqual([0, 1, 2])
})

test('a long queue is taken out of the scan in order, with a pause after 100,000 messages', async () => {
  const scan = scanWith(Array.from({ length: 100_000 }, (_, i) => 536 + i * 100))
  const pause = vi.fn(NO_PAUSE)

  const runs = await LiveRuns.of(scan, pause)

  expect(runs.recovered.get(7).indexes.every((index, i) => index === i + 1)).toBe(true)
  expect(scan.live.size).toBe(0)
  expect(pause).toHaveBeenCalledTimes(1)
})

test('the many messages that two queues share are listed once for each segment, and counted for both', async () => {
  const offsets = Array.from({ length: 30_000 }, (_, i) => 536 + i * 77)
  const inSegment = (segment: number): number[] => offsets.map((offset) => segment * 2 ** 32 + offset + segment)
  const locations = [...inSegment(0), ...inSegment(1)]
  const scan = scanWith(locations)
  scan.queues.recordEntry(8, 1, 1, 1)
  scan.live.set(8, scanWith(locations.slice(1)).live.get(7))
  const runs = await LiveRuns.of(scan, NO_PAUSE)

  for (const segment of [0, 1]) {
    const part = await runs.partOf(segment, NO_PAUSE)
    expect(part.locations).toEqual(Float64Array.from(inSegment(segment)))
    part.bodies.fill(segment === 0 ? 3 : -4)
    await runs.setPositions(segment, part, { add: () => {} }, NO_PAUSE)
  }

  expect([7, 8].map((uid) => runs.recovered.get(uid).bodyBytes)).toEqual([3 * 60_000, 3 * 59_999])
})

test.each([
  [NO_TTL, 50],
  [0, -51],
])('a body of 50 bytes with the TTL %i is encoded as %i', (ttlMs, expected) => {
  const head = Buffer.alloc(32)
  writeHead(head, 0, HEAD_ARRIVED, 0, 50, 1, ttlMs)

  expect(bodyOf(head, 0)).toBe(expected)
})

test('many empty queues cause a pause too', async () => {
  const scan = new RecoveryScan()
  for (let uid = 1; uid <= 10_000; uid += 1) scan.queues.recordEntry(uid, 1, 1, 1)
  const pause = vi.fn(NO_PAUSE)

  await LiveRuns.of(scan, pause)

  expect(pause).toHaveBeenCalled()
})

test('a message that is in many queues is loaded with pauses', async () => {
  const scan = new RecoveryScan()
  for (let uid = 1; uid <= 10_000; uid += 1) {
    scan.queues.recordEntry(uid, 1, 1, 1)
    scan.live.set(uid, new PositionTable()).get(uid).set(1, 536, 0)
  }
  const runs = await LiveRuns.of(scan, NO_PAUSE)
  const pause = vi.fn(NO_PAUSE)

  const part = await runs.partOf(0, pause)
  part.positions.fill(1)
  await runs.setPositions(0, part, { add: () => {} }, pause)

  expect(pause).toHaveBeenCalledTimes(2)
})
