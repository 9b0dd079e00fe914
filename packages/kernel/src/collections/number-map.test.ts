import fc from 'fast-check'
import { expect, test } from 'vitest'
import { NumberMap } from './number-map.ts'

const keys = fc.oneof(fc.integer({ min: 1, max: 60 }), fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }))
const steps = fc.array(fc.record({ key: keys, value: fc.integer(), remove: fc.boolean() }), { maxLength: 500 })

test('a number map behaves like a Map for any mix of sets and deletes', () => {
  fc.assert(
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
