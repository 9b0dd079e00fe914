import fc from 'fast-check'
import { expect, test } from 'vitest'
import { PositionTable } from './position-table.ts'

const indexes = fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }))
const steps = fc.array(fc.record({ index: indexes, meta: fc.nat(0xffffffff), take: fc.boolean() }), { maxLength: 500 })

test('a position table behaves like a Map for any mix of sets and takes', () => {
  fc.assert(
    fc.property(steps, (all) => {
      const table = new PositionTable()
      const model = new Map<number, number>()
      for (const { index, meta, take } of all) {
        const known = model.get(index)
        expect(table.has(index)).toBe(known !== undefined)
        expect(table.find(index)).toBe(known !== undefined)
        if (known !== undefined) expect([table.takenPosition, table.takenMeta]).toEqual([index - 1, known])
        if (take) {
          expect(table.take(index)).toBe(model.delete(index))
        } else if (known === undefined) {
          table.set(index, index - 1, meta)
          model.set(index, meta)
        }
        expect(table.size).toBe(model.size)
      }
      const told: (readonly [number, number])[] = []
      table.forEach((index, position, meta) => {
        expect(position).toBe(index - 1)
        told.push([index, meta])
      })
      expect(told).toEqual([...model].sort(([a], [b]) => a - b))
      expect([...table.sortedIndexes()]).toEqual(told.map(([index]) => index))
      const inRuns: number[] = []
      table.forEachRun((first, count) => inRuns.push(...Array.from({ length: count }, (_, i) => first + i)))
      expect(inRuns).toEqual(told.map(([index]) => index))
      const taken = Array.from(table.takeAll(), ({ indexes, positions, metas }) =>
        Array.from(indexes, (index, i) => [index, metas[i], positions[i]]),
      )
      expect(taken.flat()).toEqual(told.map(([index, meta]) => [index, meta, index - 1]))
      expect([table.size, told.some(([index]) => table.has(index))]).toEqual([0, false])
    }),
  )
})

test('a table that held many loses none of those that stay', () => {
  const table = new PositionTable()
  for (let index = 1; index <= 50_000; index += 1) table.set(index, index, 1)
  for (let index = 1; index <= 49_997; index += 1) expect(table.take(index)).toBe(true)
  expect([...table.sortedIndexes()]).toEqual([49998, 49999, 50000])
})

test('runs and batches of a large table have each message once', () => {
  const table = new PositionTable()
  const indexes = Array.from({ length: 10_000 }, (_, i) => 2 ** 33 + i).filter((index) => index % 1000 !== 0)
  for (const index of indexes) table.set(index, 2, 3)
  const inRuns: number[] = []
  table.forEachRun((first, count) => inRuns.push(...Array.from({ length: count }, (_, i) => first + i)))
  expect(inRuns).toEqual(indexes)
  const other = new PositionTable()
  for (const batch of table.takeAll()) other.setAll(batch)
  expect([table.size, other.size, [...other.sortedIndexes()]]).toEqual([0, indexes.length, indexes])
  expect([other.find(2 ** 33 + 1), other.takenPosition, other.takenMeta]).toEqual([true, 2, 3])
})
