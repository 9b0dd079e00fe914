import { expect, test } from 'vitest'
import { QueueTable } from './queue-table.ts'

function recordedIn(table: QueueTable, segmentId: number) {
  const rows = []
  table.forEachRecordedIn(segmentId, (uid, epoch, index) => rows.push({ uid, epoch, index }))
  return rows
}

test.each([
  ['a higher index', 2, 11, true],
  ['the same index', 2, 10, true],
  ['a lower index', 2, 9, false],
  ['a higher epoch and a lower index', 3, 9, true],
  ['a lower epoch and a higher index', 1, 11, false],
  ['no index', 3, 0, false],
])('an entry with %s (epoch %i, index %i) becomes the last one: %s', (_, epoch, index, wins) => {
  const table = new QueueTable()
  table.recordEntry(7, 2, 10, 1)

  table.recordEntry(7, epoch, index, 2)

  expect(table.lastIndex(7)).toBe(wins ? index : 10)
  expect(recordedIn(table, 2)).toEqual(wins ? [{ uid: 7, epoch, index }] : [])
})

test('a forgotten queue has no state, and no segment records it', () => {
  const table = new QueueTable()
  table.recordEntry(7, 2, 10, 1)

  table.forget(7)

  expect(table.lastIndex(7)).toBe(0)
  expect(table.lastEpoch(7)).toBe(0)
  expect(table.uidsRecordedUpTo(1)).toEqual([])
  expect(recordedIn(table, 1)).toEqual([])
})

test.each([7, 8])('queue %i inherits nothing from the forgotten queue 7', (uid) => {
  const table = new QueueTable()
  table.recordEntry(7, 2, 10, 1)
  table.forget(7)

  table.recordEntry(uid, 0, 0, 1)
  expect(table.uidsRecordedUpTo(1)).toEqual([])
  expect(recordedIn(table, 1)).toEqual([])

  table.recordEntry(uid, 1, 3, 1)
  expect(recordedIn(table, 1)).toEqual([{ uid, epoch: 1, index: 3 }])
})

test('hundreds of queues each keep their own last index', () => {
  const table = new QueueTable()
  const rows = Array.from({ length: 200 }, (_, i) => ({ uid: i + 1, epoch: i + 2, index: i + 3 }))

  for (const { uid, epoch, index } of rows) {
    table.recordEntry(uid, epoch, index - 1, 4)
    table.recordEntry(uid, epoch, index, 5)
  }

  expect(recordedIn(table, 5)).toEqual(rows)
})
