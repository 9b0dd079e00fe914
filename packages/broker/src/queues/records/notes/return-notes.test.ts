import { impliedOutcomes } from '@warren/queue'
import { expect, test } from 'vitest'
import { inMirrorTime, returnsText } from './return-notes.ts'

const [UNKNOWN, KNOWN] = [impliedOutcomes(0), impliedOutcomes(1)]

test.each([
  [[2, 0, 0], '2'],
  [[2, 8999.5, 4], '2 9000 4'],
  [[2, 0, 0, 1], `2 0 0 1 ${KNOWN}`],
  [[2, 0, 0, 0, UNKNOWN], `2 0 0 0 ${UNKNOWN}`],
])('the fields %j are stored as "%s", without the defaults at their end', (fields, text) => {
  expect(returnsText(...fields)).toBe(text)
})

test.each([
  ['returns 1', `2 9000 4 1 ${UNKNOWN}`, `2 9050 4 1 ${UNKNOWN}`],
  ['returns 1', '2', '2'],
  ['restore r', '2 9000 4', '2 9000 4'],
])('for a mirror whose clock is 50 ms ahead, the note "%s" with "%s" has "%s"', (key, text, expected) => {
  expect(inMirrorTime([key, text], 50)).toEqual([key, expected])
})

test.each([
  ['+~7 1000 order 1', '+~7 1050 order 1'],
  ['7 0 order', '7 0 order'],
  ['7 - order', '7 - order'],
])("the deduplication id '%s' expires at the same moment by a mirror's clock", (text, expected) => {
  expect(inMirrorTime(['id 0 ', text], 50)).toEqual(['id 0 ', expected])
})
