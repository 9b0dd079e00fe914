import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { HashTable, hashOf } from './hash-table.ts'
import { NumberMap } from './number-map.ts'

const keys = fc.oneof(fc.integer({ min: 1, max: 60 }), fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }))
const steps = fc.array(fc.record({ key: keys, value: fc.integer(), remove: fc.boolean() }), { maxLength: 500 })

test('a number map behaves like a Map for any mix of sets and deletes', async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      const map = new NumberMap()
      const model = new Map<number, number>()
      for (const { key, value, remove } of all) {
        if (remove) {
          expect(map.delete(key)).toBe(model.delete(key))
        } else {
          map.set(key, value)
          model.set(key, value)
        }
        expect(map.size).toBe(model.size)
        expect(map.get(key)).toBe(model.get(key))
      }
      for (const [key, value] of model) expect(map.get(key)).toBe(value)
      expect([...map.sortedKeys()]).toEqual([...model.keys()].sort((a, b) => a - b))
    }),
  )
})

test('many consecutive keys come and go without slowing to a crawl', () => {
  const map = new NumberMap()
  for (let key = 1; key <= 200_000; key += 1) {
    map.set(key, key)
    if (key > 1000) expect(map.delete(key - 1000)).toBe(true)
  }
  expect(map.size).toBe(1000)
})

test('the remaining keys keep their values when most of a large map is deleted', () => {
  const map = new NumberMap()
  const squares = Array.from({ length: 3000 }, (_, index) => (index + 1) ** 2)
  const remaining = squares.slice(-100)
  for (const key of squares) map.set(key, -key)

  for (const key of squares.slice(0, -100)) map.delete(key)

  expect(map.delete(1), 'a deleted key').toBe(false)
  expect([...map.sortedKeys()]).toEqual(remaining)
  expect(remaining.map((key) => -map.get(key))).toEqual(remaining)
})

test('a cleared map is empty', () => {
  const map = new NumberMap()
  map.set(1, 2)

  map.clear()

  expect(map.size).toBe(0)
  expect(map.has(1)).toBe(false)
})

/** The positions of equally large messages: 50 in each page. */
const positionAt = (i: number): number => (1 + Math.floor(i / 50)) * 2 ** 22 + (i % 50) * 20_000

test('a map keeps its entries while it splits into shards and merges them again', () => {
  const map = new NumberMap()
  const all = Array.from({ length: 150_000 }, (_, i) => i)
  for (const i of all) map.set(positionAt(i), i)
  expect(all.filter((i) => map.get(positionAt(i)) !== i)).toEqual([])
  expect(map.sortedKeys().every((key, i) => key === positionAt(i))).toBe(true)

  const isKept = (i: number): boolean => i % 1_000 === 0
  expect(all.filter((i) => !isKept(i) && !map.delete(positionAt(i)))).toEqual([])
  expect([...map.sortedKeys()]).toEqual(all.filter(isKept).map(positionAt))
  expect(all.filter((i) => map.get(positionAt(i)) !== (isKept(i) ? i : undefined))).toEqual([])
})

test('no call moves more entries than one shard has', () => {
  const map = new NumberMap()
  const { set } = HashTable.prototype
  let [sets, setsMax] = [0, 0]
  onTestFinished(() => void Object.assign(HashTable.prototype, { set }))
  HashTable.prototype.set = function (...entry) {
    sets += 1
    return set.apply(this, entry)
  }

  for (let i = 0; i < 300_000; i += 1) {
    sets = 0
    map.set(positionAt(i), i)
    setsMax = Math.max(setsMax, sets)
  }

  expect(setsMax).toBeLessThan(25_000)
})

test.each([0, 16])('the 16 bits of the hash from bit %i on tell equal offsets of different pages apart', (shift) => {
  const hashes = Array.from({ length: 1_000 }, (_, page) => (hashOf((page + 1) * 2 ** 22) >>> shift) & 0xffff)
  expect(new Set(hashes).size).toBeGreaterThan(950)
})
