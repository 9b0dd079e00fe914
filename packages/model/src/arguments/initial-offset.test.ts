import { type PlainTable, plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import type { QueueRecord } from '../schema/record.ts'
import { differentInitialOffset, initialOffsetOf } from './initial-offset.ts'
import { checkQueueArguments } from './queue-arguments.ts'
import { queueSettings } from './queue-settings.ts'

const [BEFORE, AFTER] = [new Set<string>(), new Set(['warren_0.6.0'])]

function declared(offset?: PlainTable[string], type = 'stream') {
  return plainToTable({ 'x-queue-type': type, ...(offset !== undefined && { 'x-stream-initial-offset': offset }) })
}

function queueWith(offset?: PlainTable[string], type?: string): QueueRecord {
  const table = declared(offset, type)
  return { arguments: table, settings: queueSettings(table, undefined, false) } as QueueRecord
}

test('the argument applies only to streams', () => {
  expect(initialOffsetOf(queueWith(1_000))).toBe(1_000)
  expect(initialOffsetOf(queueWith(1_000, 'quorum'))).toBe(0)
})

test.each([-1, 10 ** 15 + 1, 'first'])(
  '%j is refused only with the flag, and is harmless if it is stored',
  (offset) => {
    expect(checkQueueArguments(declared(offset), BEFORE)).toBeUndefined()
    expect(checkQueueArguments(declared(offset), AFTER)).toMatchObject({ kind: 'invalidArgument' })
    expect(initialOffsetOf(queueWith(offset))).toBe(0)
    expect(differentInitialOffset(declared(offset), queueWith(offset), AFTER)).toBeUndefined()
  },
)

test('with the flag, a redeclare may omit the offset but not change it', () => {
  expect(differentInitialOffset(declared(5), queueWith(1_000), BEFORE)).toBeUndefined()
  expect(differentInitialOffset(declared(5), queueWith(1_000), AFTER)).toBeDefined()
  expect(differentInitialOffset(declared(5), queueWith(), AFTER)).toBeDefined()
  expect(differentInitialOffset(declared(0), queueWith(), AFTER)).toBeUndefined()
  expect(differentInitialOffset(declared(), queueWith(1_000), AFTER)).toBeUndefined()
})
