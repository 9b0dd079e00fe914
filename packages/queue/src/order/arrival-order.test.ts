import { expect, onTestFinished, test, vi } from 'vitest'
import { MESSAGE_LOGGED, messageMeta, metaBytes } from '../messages/message-meta.ts'
import { MessageTable } from '../messages/message-table.ts'
import { ArrivalOrder } from './arrival-order.ts'
import { mergeMessages, mergeRuns } from './message-cursor.ts'
import { MessageRing, NO_DEADLINE } from './message-ring.ts'

test('a message table knows the bytes of what is in it', () => {
  const table = new MessageTable()
  for (let index = 1; index <= 3; index += 1) table.set(index, index, messageMeta(index * 100, 3))
  expect([table.take(2), table.take(2), table.bytes]).toEqual([true, false, 400])
})

test('those that wait keep their order, however many they are', () => {
  const ready = new ArrivalOrder()
  for (let index = 1; index <= 50_000; index += 1) ready.push(index, index * 2, messageMeta(3, 0), 0, NO_DEADLINE)
  for (let index = 1; index <= 50_000; index += 1) {
    ready.take()
    if (ready.takenIndex !== index || ready.takenPosition !== index * 2) expect.fail(`at ${index}`)
  }
  expect([ready.size, ready.bytes]).toEqual([0, 0])
})

test('among many that wait each one is found, and no other', () => {
  const ready = new ArrivalOrder()
  for (let index = 10; index <= 100_000; index += 10) ready.push(index, index * 2, messageMeta(3, 0), 0, NO_DEADLINE)
  for (let count = 0; count < 4500; count += 1) ready.take()
  for (let index = 1; index <= 100_010; index += 1) {
    const isThere = index % 10 === 0 && index > 45_000 && index <= 100_000
    const isRight = ready.find(index) === isThere && ready.has(index) === isThere
    if (!isRight || (isThere && ready.takenPosition !== index * 2)) expect.fail(`at ${index}`)
  }
  const left: number[] = []
  mergeMessages(ready.cursors(), (index, position, meta) => {
    if (position === index * 2 && metaBytes(meta) === 3) left.push(index)
  })
  expect(left).toEqual(Array.from({ length: 5500 }, (_, i) => 45_010 + i * 10))
})

test('a long backlog is the same however it is packed', () => {
  const ready = new ArrivalOrder()
  const expected = new Map<number, readonly number[]>()
  let index = 0
  let position = 2 ** 40
  for (let i = 0; i < 60_000; i += 1) {
    index += i % 20_000 < 10_000 ? 1 : 1 + (i % 3) // In runs, and with gaps.
    position += i === 30_000 ? 2 ** 33 : 1000
    const where = i % 5000 === 0 ? position - 2 ** 20 : position // One was moved.
    const meta = messageMeta(i < 20_000 ? 9 : i % 100, 1)
    ready.push(index, where, meta, 0, i === 45_000 ? 1_000_000 : NO_DEADLINE)
    expected.set(index, [where, meta])
  }
  const indexes = [...expected.keys()]
  for (const i of [25_000, 25_001, 12_345]) {
    expect(ready.pull(indexes[i] ?? 0)).toBe(true)
    expect(ready.pull(indexes[i] ?? 0)).toBe(false)
    expected.delete(indexes[i] ?? 0)
  }
  const bytes = () => [...expected.values()].reduce((sum, [, meta = 0]) => sum + metaBytes(meta), 0)
  expect([ready.size, ready.bytes]).toEqual([expected.size, bytes()])
  const left = [...expected]
  for (const offset of [0, 9000, 40_000]) expect(ready.positionAhead(offset)).toBe(left[offset]?.[1][0])
  expect(ready.near(indexes[16_000] ?? 0, false, 5000)).toEqual(indexes.slice(16_000, 21_000))
  expect(ready.near(indexes[11_000] ?? 0, true, 9000)).toEqual(indexes.slice(2001, 11_001).reverse())
  const seen: (readonly [number, readonly number[]])[] = []
  mergeMessages(ready.cursors(), (each, at, meta) => seen.push([each, [at, meta]]))
  expect(seen).toEqual(left)

  const due = new MessageRing()
  ready.moveDue(1_000_000, Number.POSITIVE_INFINITY, due)
  expect(due.size).toBe(1)
  expected.delete(due.firstIndex)
  for (const [each, [at, meta]] of expected) {
    ready.take()
    const isRight = ready.takenIndex === each && ready.takenPosition === at && ready.takenMeta === meta
    if (!isRight) expect.fail(`at ${each}`)
    if (each === indexes[100]) ready.push(index + 1, 5, 8, 0, NO_DEADLINE)
  }
  expect([ready.size, ready.bytes, ready.firstIndex]).toEqual([1, 1, index + 1])
})

test('the largest content fits in a meta number', () => {
  expect(metaBytes(messageMeta(512 * 1024 * 1024, 7))).toBe(512 * 1024 * 1024 - 1)
})

test('of many with times of their own those go that are due, and the others keep their order', () => {
  const ready = new ArrivalOrder()
  const ttlOf = (index: number): number => (index % 1000 === 0 ? NO_DEADLINE : (index * 7919) % 500)
  for (let index = 1; index <= 20_000; index += 1) ready.push(index, index, messageMeta(2, 0), 0, ttlOf(index))
  const gone = new Set<number>()
  for (let nowMs = 0; nowMs <= 500; nowMs += 100) {
    expect(ready.nextDeadlineMs).toBeGreaterThan(nowMs - 100)
    const due = new MessageRing()
    for (let isFull = true; isFull;) {
      ready.moveDue(nowMs, 20_000, due)
      isFull = due.isFull
      for (; due.size > 0; due.take()) gone.add(due.firstIndex)
    }
    const left = Array.from({ length: 20_000 }, (_, i) => i + 1).filter((index) => ttlOf(index) > nowMs)
    expect([ready.size, ready.bytes, gone.size]).toEqual([left.length, left.length * 2, 20_000 - left.length])
    const told: number[] = []
    mergeMessages(ready.cursors(), (index) => told.push(index))
    expect(told).toEqual(left)
    expect(left.every((index) => ready.has(index))).toBe(true)
  }
  for (let index = 1000; index <= 20_000; index += 1000) {
    ready.take()
    expect(ready.takenIndex).toBe(index)
  }
  expect([ready.size, ready.nextDeadlineMs]).toEqual([0, NO_DEADLINE])
})

test.each([NO_DEADLINE, 5_000])(
  'runs and sums of a backlog are those of its messages, while it changes (%d)',
  (deadlineMs) => {
    const ready = new ArrivalOrder()
    let lastIndex = 2 ** 33
    const push = (count: number, step: number): void => {
      for (let i = 0; i < count; i += 1) {
        lastIndex += step
        ready.push(lastIndex, i, messageMeta(i % 7, i % 3 === 0 ? 0 : MESSAGE_LOGGED), 0, deadlineMs)
      }
    }
    const compare = (): void => {
      const [indexes, inRuns] = [[] as number[], [] as number[]]
      const [expected, sums] = [
        { messages: 0, bytes: 0 },
        { messages: 0, bytes: 0 },
      ]
      mergeMessages(ready.cursors(), (index, _position, meta) => {
        indexes.push(index)
        if ((meta & MESSAGE_LOGGED) === 0) return
        expected.messages += 1
        expected.bytes += metaBytes(meta)
      })
      mergeRuns(ready.cursors(), (first, count) => inRuns.push(...Array.from({ length: count }, (_, i) => first + i)))
      for (const cursor of ready.cursors()) cursor.countLogged(sums)
      expect([inRuns.join() === indexes.join(), sums]).toEqual([true, expected])
    }
    push(15_000, 1)
    push(5_000, 2)
    compare()
    for (const offset of [5_001, 5_002, 5_003, 9_002]) ready.pull(2 ** 33 + offset)
    for (const offset of [5_002, 5_003])
      ready.giveBack(2 ** 33 + offset, 1, messageMeta(9, MESSAGE_LOGGED), 0, deadlineMs)
    compare()
    for (let i = 0; i < 4_500; i += 1) ready.take()
    push(4_500, 1)
    compare()
  },
)

function spyOnRings(method: 'moveDue' | 'read') {
  const spy = vi.spyOn(MessageRing.prototype, method)
  onTestFinished(() => spy.mockRestore())
  return spy
}

test('when a whole backlog has expired, one step searches only the rings that it takes messages from', () => {
  const ready = new ArrivalOrder()
  for (let index = 1; index <= 20_000; index += 1) ready.push(index, index, messageMeta(3, 0), 0, 5)
  const moveDue = spyOnRings('moveDue')

  ready.moveDue(10, 20_000, new MessageRing())

  expect(moveDue).toHaveBeenCalledTimes(1)
  expect(ready.size).toBe(20_000 - 4_096)
  expect(ready.nextDeadlineMs).toBe(5)
})

test('the first count of the logged messages reads only the first and the last ring', () => {
  const ready = new ArrivalOrder()
  for (let index = 1; index <= 20_000; index += 1) ready.push(index, index, messageMeta(3, index % 2), 0, 5)
  const read = spyOnRings('read')
  const sums = { messages: 0, bytes: 0 }

  for (const cursor of ready.cursors()) cursor.countLogged(sums)

  expect(sums).toEqual({ messages: 10_000, bytes: 30_000 })
  expect(read.mock.calls.length).toBeLessThan(2 * 4_096)
})
