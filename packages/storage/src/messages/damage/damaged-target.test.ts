import { expect, test } from 'vitest'
import { messageEntry, settleEntry } from '../../../test-support/messages/test-memory.ts'
import { ENTRY_COUNT, viewOf } from '../entries/entry.ts'
import { targetsAt } from './damaged-target.ts'

const FIRST = { uid: 7, index: 1, epoch: 1 }
const SECOND = { uid: 8, index: 2, epoch: 1 }
const twoTargets = () =>
  messageEntry([
    [7, 1],
    [8, 2],
  ])
const targetsOf = (entry: Buffer) => targetsAt(viewOf(entry), 0, entry.length)

test.each([
  [8, []],
  [31, []],
  [32, [FIRST]],
  [51, [FIRST]],
  [52, [FIRST, SECOND]],
])('a message that is cut off after %i bytes yields only its complete targets', (bytes, expected) => {
  expect(targetsOf(twoTargets().subarray(0, bytes))).toEqual(expected)
})

test('bytes after the counted targets are not taken for a target', () => {
  const entry = twoTargets()
  entry.writeUInt16BE(1, ENTRY_COUNT)

  expect(targetsOf(entry)).toEqual([FIRST])
})

test('a settle has no targets', () => {
  expect(targetsOf(settleEntry(7, 5, [1, 1]))).toEqual([])
})

test.each([
  ['the uid 0', [0, 1]],
  ['an unsafe uid', [2 ** 53, 1]],
  ['the index 0', [8, 0]],
  ['an unsafe index', [8, 2 ** 53, 2 ** 32 - 1]],
] as const)('the list ends before a target with %s', (_, target) => {
  expect(targetsOf(messageEntry([[7, 1], target, [9, 1]]))).toEqual([FIRST])
})
