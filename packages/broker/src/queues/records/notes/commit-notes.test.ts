import { expect, test } from 'vitest'
import { announcesMessages, preparedRecords } from './commit-notes.ts'
import { NOTES } from './note-kinds.ts'

function partWith(chunks, text) {
  return new Map([
    [`${NOTES.commitHead}c`, JSON.stringify({ chunks })],
    [`${NOTES.commitChunk}c 0`, text],
  ])
}

test.each([
  ['has been applied', 0],
  ['lacks a chunk', 2],
])('a part that %s is not recovered', (_, chunks) => {
  expect(preparedRecords(partWith(chunks, '{"records":['))).toEqual([])
})

test('only the head of a part announces messages', () => {
  const text = JSON.stringify({ indexes: [1] })

  expect(announcesMessages([`${NOTES.commitHead}c`, text])).toBe(true)
  expect(announcesMessages([`${NOTES.id}0 `, text])).toBe(false)
})
