import { expect, test } from 'vitest'
import { entryAt, membersOf } from '../../test-support/single-server.ts'
import { EntryLog, entryBytes } from './entry-log.ts'

const BYTES = entryBytes(entryAt(1))

/** The entries 11 to 14 follow a snapshot, and are applied up to 12. */
function logOf(changes = {}) {
  const entries = [11, 12, 13, 14].map((index) => entryAt(index))
  return new EntryLog({
    baseIndex: 10,
    baseTerm: 2,
    configuration: membersOf('a'),
    entries,
    commitIndex: 12,
    appliedIndex: 12,
    ...changes,
  })
}

test.each([
  ['truncateFrom', 14, 11, 13],
  ['compact', 12, 13, 14],
  ['compact', 9, 11, 14],
])('%s(%i) leaves the entries %i to %i, and their size', (method, index, first, last) => {
  const log = logOf()
  log[method](index)

  expect(log.firstIndex).toBe(first)
  expect(log.lastIndex).toBe(last)
  expect(log.bytes).toBe((last - first + 1) * BYTES)
})

test.each([
  [12, 9],
  [14, 2],
])('a slice up to %i with space for %i entries has two', (to, count) => {
  expect(logOf().slice(11, to, count * BYTES)).toMatchObject([{ index: 11 }, { index: 12 }])
})

test('a longer log of an earlier term is not up to date (Raft §5.4.1)', () => {
  expect(logOf().isUpToDate(99, 1)).toBe(false)
})

test('the search for agreement ends at the snapshot', () => {
  expect(logOf().agreementHint(14, 1)).toBe(10)
})

test.each([11, 12])('the commit index 12 is not changed by %i', (index) => {
  const log = logOf()

  expect(log.commitTo(index)).toBe(false)
  expect(log.commitIndex).toBe(12)
})

test('a log whose terms fall is refused', () => {
  expect(() => logOf({ entries: [entryAt(11, 4), entryAt(12, 3)] })).toThrow('terms in a log never fall')
})

test('a write that ends after a snapshot has replaced its entries makes nothing stable', () => {
  const log = logOf()
  log.takeUnstable()
  log.restore({ index: 13, term: 3, configuration: membersOf('a') })
  log.persisted()

  expect(log.stableIndex).toBe(13)
  expect(log.bytes).toBe(0)
})
