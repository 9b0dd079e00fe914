import { ProducerTable } from '@warren/queue'
import { expect, test } from 'vitest'
import { QueueNotes } from './queue-notes.ts'
import { progressText, recallRestores, unsafelyRestored } from './restore-notes.ts'

/** 40 entries are safe, and the batch after them has the indexes 11 to 15. */
function restoring(): QueueNotes {
  const notes = new QueueNotes(7, false, {}, new ProducerTable(1))
  notes.set('restore r', progressText({ done: 40, first: 11, count: 5 }))
  return notes
}

test.each([
  { lastIndex: 8, isReplicated: true, stored: [8], count: 0 },
  { lastIndex: 13, isReplicated: true, stored: [], count: 3 },
  { lastIndex: 15, isReplicated: true, stored: [12], count: 5 },
  { lastIndex: 16, isReplicated: true, stored: [12], count: 2 },
  { lastIndex: 16, isReplicated: true, stored: [], count: 0 },
  { lastIndex: 16, isReplicated: false, stored: [12], count: 5 },
])('a new leader counts the part of a batch that it provably has received (RESTORE-1): %j', (row) => {
  const notes = restoring()
  recallRestores({ lastIndex: row.lastIndex, stored: { near: () => row.stored } }, notes, row.isReplicated)
  expect(notes.get('restore r')).toBe(`40 11 ${row.count}`)
})

test('exactly the messages of the unsafe batch are left to the restore (RESTORE-3)', () => {
  expect([10, 11, 15, 16].map(unsafelyRestored(restoring()))).toEqual([false, true, true, false])
})
