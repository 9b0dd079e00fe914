import { expect, test } from 'vitest'
import { ReceivedRequeues } from './received-requeues.ts'

test('a sweep keeps to its slices, and ends with the notes that existed at its start', () => {
  const texts = new Map(['a', 'b', 'c'].map((key) => [key, '1']))
  const notes = { returnsCount: 3, returns: () => texts.entries(), set: (key, text) => texts.set(key, text) }
  const requeues = new ReceivedRequeues(notes, 2, 1)
  expect(requeues.sweep(2)).toBe(true)

  texts.set('later', '1')
  expect(requeues.sweep(2)).toBe(false)
  expect([...texts.values()]).toEqual(['', '', '', '1'])
})
