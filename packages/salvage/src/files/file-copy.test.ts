import { EPOCH_INDEXES } from '@warren/kernel'
import { expect, test } from 'vitest'
import { copyOf, limitedTo, unpublishedCount } from './file-copy.ts'

const [FIRST, SECOND] = [
  [1, 2],
  [EPOCH_INDEXES + 1, 4],
]
const FACTS = { runs: [FIRST, SECOND], messages: 6, bytes: 600, offset: 0 }
const copyWith = (facts: object) => copyOf({ title: '1', facts: { ...FACTS, ...facts } })

test.each([
  [{}, 6, 600, false],
  [{ messages: 3, offset: 300, held: [[EPOCH_INDEXES + 4, 1]] }, 2, 200, true],
  [{ messages: 0, offset: 600 }, 0, 0, true],
])('a file with the progress %j has %i messages of %i bytes left', (progress, messages, bytes, isStarted) => {
  expect(copyWith(progress)).toMatchObject({ messages, bytes, isStarted })
})

test('the contents are listed by epoch, or under the commit that has prepared them', () => {
  expect(copyWith({}).contents).toEqual({ 0: [FIRST], 1: [SECOND] })
  expect(copyWith({ commit: 'c', runs: [FIRST] }).contents).toEqual({ 'commit c': [FIRST] })
})

test('the skipped messages of a file without runs are deducted only before republishing starts', () => {
  expect(unpublishedCount({ messages: 5, held: [FIRST], offset: 0 })).toBe(3)
  expect(unpublishedCount({ messages: 2, held: [FIRST], offset: 300 })).toBe(2)
})

test('the messages outside a share are skipped, unless the file has no runs', () => {
  expect(limitedTo(FACTS, { 0: [FIRST] }).held).toEqual([SECOND])
  expect(limitedTo({ messages: 6 }, { 0: [FIRST] }).held).toBeUndefined()
})

test('a run that continues into a reserved range is listed under both ranges', () => {
  const { contents } = copyWith({ runs: [[2 * EPOCH_INDEXES - 2, 5]] })

  expect(contents).toEqual({ 1: [[2 * EPOCH_INDEXES - 2, 2]], 2: [[2 * EPOCH_INDEXES, 3]] })
})
