import { expect, test } from 'vitest'
import { range } from '../../test-support/test-queue.ts'
import { RequeueLog } from '../messages/scan-level.ts'
import { LevelCursor } from './level-cursor.ts'

const LAST = 300

/** A cursor over the messages 1 to `LAST`. */
function open() {
  const requeues = new RequeueLog()
  const near = (from: number, _: false, max: number) => range(from, LAST).slice(0, max)
  const cursor = new LevelCursor({ size: LAST, requeues, near })
  const scan = () => {
    const found: number[] = []
    do for (; cursor.first !== undefined; cursor.pop()) found.push(cursor.first)
    while (cursor.readMore(LAST))
    return found
  }
  return { requeues, cursor, scan }
}

test('each requeue behind the cursor is examined once', () => {
  const { requeues, cursor, scan } = open()
  scan()

  for (const index of [7, 5]) {
    requeues.push(index)
    expect(cursor.readRequeues(1000)).toBe(1)
    expect(scan()).toEqual([index])
  }
})

test('a requeue ahead of the cursor does not overtake older messages', () => {
  const { requeues, cursor, scan } = open()
  requeues.push(7)

  cursor.readRequeues(10)

  expect(scan()).toEqual(range(1, LAST))
})

test('with too many pending requeues, the cursor moves back to the first of them', () => {
  const { requeues, cursor, scan } = open()
  scan()
  for (const index of range(20, 280)) requeues.push(index)

  cursor.readRequeues(10)

  expect(scan()).toEqual(range(20, LAST))
})

test('a cursor that has missed more requeues than the log keeps starts again, and then follows the log', () => {
  const { requeues, cursor, scan } = open()
  scan()
  for (let count = 0; count < 10_000; count += 1) requeues.push(9)

  cursor.readRequeues(10)
  expect(scan()).toEqual(range(1, LAST))

  requeues.push(5)
  cursor.readRequeues(10)
  expect(scan()).toEqual([5])
})
