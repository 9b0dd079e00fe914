import { expect, test } from 'vitest'
import { savedCopy } from '../../test-support/saved-copies.ts'
import { isSavedCopy, shareOf } from './saved-copy.ts'

const PART = { commit: 'c', firstIndex: 1, count: 3 }

test.each([
  ['a resolved copy', savedCopy('b', { isResolved: true }), savedCopy('a', { isStarted: true })],
  ['an intact copy', savedCopy('b'), savedCopy('a', { isDamaged: true, isStarted: true })],
  ['a copy that is being republished', savedCopy('z', { isStarted: true }), savedCopy('leader')],
  ["the former leader's copy", savedCopy('leader'), savedCopy('a')],
  ['the first file of a node', savedCopy('a', { id: '1' }), savedCopy('a', { id: '2' })],
])('shared messages belong to %s (SAVED-1, SAVED-2)', (_, first, second) => {
  expect(shareOf(first, [first, second]).messages).toBe(3)
  expect(shareOf(second, [first, second]).messages).toBe(0)
})

test('a copy loses no message to another report of itself', () => {
  expect(shareOf(savedCopy('a'), [savedCopy('a', { isStarted: true })]).messages).toBe(3)
})

test('a file of an older version, which lists no contents, answers for all its messages', () => {
  expect(shareOf(savedCopy('b', { contents: {} }), [savedCopy('a')]).messages).toBe(3)
})

test.each([
  ['another vhost', {}, { vhost: 'other' }, 3],
  ['a stream and a queue', {}, { kind: 'stream' }, 3],
  ['another queue in another history', {}, { lineage: 5, queue: 'other' }, 3],
  ['an unknown other history', {}, { lineage: 5, lost: undefined }, 3],
  ['an unknown own history', { lost: undefined }, { lineage: 5 }, 3],
  ['one stream in two histories', { kind: 'stream', lost: undefined }, { kind: 'stream', lineage: 5 }, 0],
  ['a commit of another history', { enqueuedParts: [PART] }, { lineage: 5, contents: { 'commit c': [[0, 3]] } }, 3],
  ['another commit', { contents: { 'commit d': [[0, 3]] } }, { enqueuedParts: [PART] }, 3],
])('messages are shared only if they have the same origin (SAVED-3, SAVED-5): %s', (_, own, other, messages) => {
  expect(shareOf(savedCopy('b', own), [savedCopy('a', { ...other, isResolved: true })]).messages).toBe(messages)
})

const LEADER = savedCopy('leader', { id: '1', contents: {}, mayHaveMore: [] })

test.each([
  ['another mirror is damaged', 'm', [LEADER, savedCopy('a', { isDamaged: true })], 0],
  ['the leader has a damaged file', 'm', [LEADER, savedCopy('leader', { isDamaged: true })], 3],
  ['the leader has saved another history', 'm', [{ ...LEADER, lineage: 5 }], 3],
  ['the other node was not its leader', 'm', [{ ...LEADER, node: 'a' }], 3],
  ['the copy is another file of the leader', 'leader', [LEADER], 3],
])('only its own intact leader answers for the messages of a mirror (SAVED-4): %s', (_, node, others, messages) => {
  expect(shareOf(savedCopy(node), others).messages).toBe(messages)
})

test('a copy without a lost history is valid', () => {
  expect(isSavedCopy(savedCopy('a', { lost: undefined, enqueuedParts: [PART] }))).toBe(true)
})

test.each([
  { id: 1 },
  { uid: -1 },
  { lost: {} },
  { contents: null },
  { contents: 7 },
  { contents: { 0: [null] } },
  { contents: { 0: [[1, 2, 3]] } },
  { contents: { 0: [[null, 2]] } },
  { contents: { 0: [[Number.MAX_SAFE_INTEGER, 2]] } },
  { stored: 7 },
  { enqueuedParts: {} },
  { enqueuedParts: [{ ...PART, commit: 1 }] },
  { enqueuedParts: [{ ...PART, firstIndex: -1 }] },
  { enqueuedParts: [{ ...PART, count: 0.5 }] },
])('a copy with %j is invalid', (fields) => {
  expect(isSavedCopy(savedCopy('a', fields))).toBe(false)
})
