import { expect, test } from 'vitest'
import { QUEUE_ENTRY_BYTES } from '../entries/entry.ts'
import { NoteTable } from './note-table.ts'

function twoNotes(): NoteTable {
  const table = new NoteTable()
  table.set(7, 'a', 'one', 1)
  table.set(7, 'bb', 'two', 1)
  return table
}

test('a new value replaces the old one, which its segment then no longer records', () => {
  const table = twoNotes()

  table.set(7, 'a', 'three', 2)

  expect(table.of(7).get('a')).toBe('three')
  expect([...table.recordedUpTo(1)]).toEqual([[7, 'bb', 'two']])
  expect(table.entryBytes).toBe(2 * QUEUE_ENTRY_BYTES + 'athreebbtwo'.length)
})

test('the notes of a forgotten queue no longer count', () => {
  const table = twoNotes()

  table.forget(7)

  expect(table.entryBytes).toBe(0)
})

test('an iteration skips the remaining notes of a queue that is forgotten meanwhile', () => {
  const table = twoNotes()
  const keys = []

  for (const [uid, key] of table.recordedUpTo(1)) {
    keys.push(key)
    table.forget(uid)
  }

  expect(keys).toEqual(['a'])
})
