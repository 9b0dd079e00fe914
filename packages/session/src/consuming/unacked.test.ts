import { expect, test } from 'vitest'
import { Unacked } from './unacked.ts'

test('a delivery is found by its tag until it is removed', () => {
  const unacked = new Unacked()
  for (let tag = 1; tag <= 100; tag += 1) unacked.push(tag, tag * 10, tag % 3)
  const offset = unacked.find(40)
  expect([unacked.tagAt(offset), unacked.indexAt(offset), unacked.sourceAt(offset)]).toEqual([40, 400, 1])
  unacked.remove(offset)
  unacked.trim()
  expect(unacked.find(40)).toBe(-1)
  expect([unacked.count, unacked.find(0), unacked.find(101), unacked.find(1e18)]).toEqual([99, -1, -1, -1])
})

test('tags with gaps are found too', () => {
  const unacked = new Unacked()
  for (let tag = 7; tag < 5_000; tag += 7) unacked.push(tag, tag, 0)
  for (let tag = 1; tag < 5_000; tag += 1) {
    const offset = unacked.find(tag)
    expect(offset >= 0 ? unacked.indexAt(offset) : 0).toBe(tag % 7 === 0 ? tag : 0)
  }
})

test('one stuck delivery does not make the ring grow', () => {
  const unacked = new Unacked()
  unacked.push(1, 1, 0)
  for (let tag = 2; tag < 100_000; tag += 1) {
    unacked.push(tag, tag, 0)
    unacked.remove(unacked.find(tag))
    unacked.trim()
  }
  expect([unacked.count, unacked.find(1)]).toEqual([1, 0])
  expect(unacked.span).toBeLessThan(200)
})

test('random settling agrees with a map', () => {
  const unacked = new Unacked()
  const model = new Map<number, number>()
  let state = 99
  const random = (below: number): number => {
    state = (Math.imul(state, 1103515245) + 12345) >>> 0
    return (state >>> 8) % below
  }
  let tag = 0
  for (let round = 0; round < 20_000; round += 1) {
    tag += 1 + (random(10) === 0 ? random(5) : 0)
    if (random(3) > 0) {
      unacked.push(tag, tag + 1, 2)
      model.set(tag, tag + 1)
    }
    const asked = Math.max(1, tag - random(300))
    const offset = unacked.find(asked)
    expect(offset >= 0 ? unacked.indexAt(offset) : undefined).toBe(model.get(asked))
    if (offset >= 0) {
      unacked.remove(offset)
      unacked.trim()
      model.delete(asked)
    }
    expect(unacked.count).toBe(model.size)
  }
})

function settle(unacked: Unacked, tags: readonly number[]): void {
  for (const tag of tags) unacked.remove(unacked.find(tag))
  unacked.trim()
}

function holding(tags: readonly number[]): Unacked {
  const unacked = new Unacked()
  for (const tag of tags) unacked.push(tag, tag * 10, tag % 3)
  return unacked
}

const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, n) => first + n)

test.each([
  [0, 3],
  [4, 4],
  [5, 6],
  [6, 6],
  [7, 9],
  [9, 9],
  [10, 20],
  [21, undefined],
  [99, undefined],
])('the first outstanding tag from %i on is %s', (from, tag) => {
  const unacked = holding([3, 4, 6, 7, 8, 9, 20, 21])
  settle(unacked, [7, 8, 21])

  expect(unacked.findFrom(from)).toBe(tag === undefined ? unacked.span : unacked.find(tag))
})

test('the last tag is the newest outstanding one, or 0', () => {
  const unacked = holding([1, 2, 3])

  settle(unacked, [2, 3])
  expect(unacked.lastTag).toBe(1)

  unacked.remove(0)
  expect(unacked.lastTag).toBe(0)

  unacked.trim()
  expect(unacked.span).toBe(0)
})

test('settled entries behind the end of a reused ring are not searched', () => {
  const unacked = holding(range(1, 5))
  settle(unacked, range(1, 5))

  unacked.push(6, 60, 0)

  expect(unacked.findFrom(7)).toBe(unacked.span)
})

test('a wrapped ring with holes keeps its entries when it grows', () => {
  const unacked = holding(range(1, 10))
  settle(unacked, [1, 2, 3, 5])

  for (const tag of range(11, 40)) unacked.push(tag, tag * 10, tag % 3)

  const entries = range(0, unacked.span - 1).map((at) => [unacked.tagAt(at), unacked.indexAt(at), unacked.sourceAt(at)])
  expect(entries).toEqual([4, ...range(6, 40)].map((tag) => [tag, tag * 10, tag % 3]))
})

test('a large ring shrinks once it is mostly empty, and loses no entry', () => {
  const unacked = holding(range(1, 5_000))

  settle(unacked, [1])
  expect(unacked.capacity).toBeGreaterThanOrEqual(unacked.count)

  settle(unacked, range(2, 4_990))
  expect(unacked.capacity).toBeLessThan(5_000)
  expect(unacked.indexAt(unacked.find(4_995))).toBe(49_950)
})

test('the capacity does not grow while most slots are holes', () => {
  const unacked = holding([1])

  for (const tag of range(2, 1_000)) {
    unacked.push(tag, tag, 0)
    settle(unacked, [tag])
  }

  expect(unacked.capacity).toBeLessThan(200)
})

test('a cleared ring has no entries', () => {
  const unacked = holding([1, 2])

  unacked.clear()

  expect(unacked.span).toBe(0)
})
