import { expect, test } from 'vitest'
import { isSyncedNote, NOTES, SYNCED_NOTES } from './note-kinds.ts'

test('mirrors sync exactly the kinds of notes that are declared as synced', () => {
  const synced = Object.values(NOTES).filter((key) => isSyncedNote([`${key}1`, 'text']))
  expect(synced).toEqual(Object.values(SYNCED_NOTES))
})

test('no kind of note can be mistaken for another', () => {
  const keys = [...Object.values(NOTES), 'producer ']
  for (const key of keys) expect(keys.filter((other) => other.startsWith(key))).toEqual([key])
})
