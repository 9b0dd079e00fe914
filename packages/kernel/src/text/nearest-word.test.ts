import { expect, test } from 'vitest'
import { nearestWord } from './nearest-word.ts'

test.each([
  ['ab', 'ba', 1],
  ['qeuue', 'queue', 1],
  ['xbcdfe', 'abcdef', 2],
  ['ab', 'bc', 2],
  ['bc', 'ab', 2],
  ['a', 'bcd', 3],
  ['kitten', 'sitting', 3],
])('%s becomes %s in %i edits, of which a swap of neighbours is one', (word, candidate, edits) => {
  expect(nearestWord(word, [candidate], edits)).toBe(candidate)
  expect(nearestWord(word, [candidate], edits - 1)).toBeUndefined()
})

test('by default, a third of the word may be wrong', () => {
  expect(nearestWord('polixx', ['policy'])).toBe('policy')
  expect(nearestWord('polxxx', ['policy'])).toBeUndefined()
})
