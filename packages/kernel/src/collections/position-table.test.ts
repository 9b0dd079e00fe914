import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { NumberMap } from './number-map.ts'
import { PositionTable } from './position-table.ts'

const indexes = fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }))
const steps = fc.array(fc.record({ index: indexes, meta: fc.nat(0xffffffff), take: fc.boolean() }), { maxLength: 500 })

test('a position table behaves like a Map for any mix of sets and takes', async () => {
  await fc.assert(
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

function tableOf(all: readonly number[]): PositionTable {
  const table = new PositionTable()
  for (const index of all) table.set(index, 2 * index, 3 * index)
  return table
}

test.each([
  [5, false, 9, [5, 127, 128, 130, 300]],
  [6, false, 2, [127, 128]],
  [128, true, 9, [128, 127, 5, 1]],
  [1000, true, 3, [300, 130, 128]],
  [301, false, 9, []],
])('near(%i, backwards: %s, max: %i) returns %j', (from, isBackwards, max, expected) => {
  expect(tableOf([1, 5, 127, 128, 130, 300]).near(from, isBackwards, max)).toEqual(expected)
})

test('messages that are moved in batches keep their positions and metadata', () => {
  const [source, target] = [tableOf([1, 200, 201]), new PositionTable()]

  for (const batch of source.takeAll()) target.setAll(batch)

  expect(source.has(200)).toBe(false)
  expect([...source.takeAll()], 'an emptied table has no batches').toEqual([])
  expect(target.take(201)).toBe(true)
  expect(target).toMatchObject({ takenPosition: 402, takenMeta: 603 })
  expect(Array.from(target.takeAll(), (batch) => [...batch.indexes]).flat()).toEqual([1, 200])
  expect(target.size).toBe(0)
})

test('a batch sets the metadata of its messages', () => {
  const table = new PositionTable()

  table.setAll({ indexes: Float64Array.of(77), positions: Float64Array.of(1), metas: Uint32Array.of(0xffffffff) })

  table.find(77)
  expect(table.takenMeta).toBe(0xffffffff)
})

test('a table whose last message was taken has no batches, and can be filled again', () => {
  const table = tableOf([1])

  table.take(1)
  expect([...table.takeAll()]).toEqual([])

  table.set(2, 0, 0)
  expect(table.has(2)).toBe(true)
})

test('swapped tables can be read and extended independently', () => {
  const [left, right] = [tableOf([1000, 1]), tableOf([2])]
  left.take(1000)
  left.find(1)

  left.swapWith(right)

  expect(left.has(2)).toBe(true)
  left.set(500, 0, 0)
  expect([...left.sortedIndexes()]).toEqual([2, 500])
  expect([...right.sortedIndexes()]).toEqual([1])
})

test('consecutive indexes are visited in runs, not one by one', () => {
  const counts: number[] = []

  tableOf(Array.from({ length: 1000 }, (_, index) => index + 1)).forEachRun((_, count) => counts.push(count))

  expect(counts.reduce((sum, count) => sum + count)).toBe(1000)
  expect(counts.length).toBeLessThan(500)
})

test('a table holds many indexes that are far apart', () => {
  const sparse = Array.from({ length: 400 }, (_, index) => 1 + 1000 * index)

  expect([...tableOf(sparse).sortedIndexes()]).toEqual(sparse)
})

test('a search from outside the range of a table does not sort its pages', () => {
  const table = tableOf(Array.from({ length: 1000 }, (_, at) => 1000 + at))
  const sorting = vi.spyOn(NumberMap.prototype, 'sortedKeys')
  onTestFinished(() => sorting.mockRestore())

  expect(table.near(5000, false, 2)).toEqual([])
  expect(table.near(1, true, 2)).toEqual([])
  expect(table.near(1, false, 2)).toEqual([1000, 1001])
  expect(table.near(5000, true, 2)).toEqual([1999, 1998])
  expect(sorting).not.toHaveBeenCalled()
})

test('near agrees with a sorted list after any sets, takes and swaps', async () => {
  const small = fc.integer({ min: 1, max: 1000 })
  await fc.assert(
    fc.property(fc.array(fc.tuple(small, small, fc.boolean(), fc.boolean())), (all) => {
      let table = new PositionTable()
      const model: number[] = []
      for (const [index, from, isBackwards, takes] of all) {
        if (takes && model.length > 0) table.take(model.splice(index % model.length, 1)[0])
        else if (!model.includes(index)) {
          table.set(index, 0, 0)
          model.push(index)
        }
        if (from % 5 === 0) {
          const other = new PositionTable()
          other.swapWith(table)
          table = other
        }
        const ahead = model.filter((one) => (isBackwards ? one <= from : one >= from))
        ahead.sort((one, other) => (isBackwards ? other - one : one - other))
        expect(table.near(from, isBackwards, 3)).toEqual(ahead.slice(0, 3))
      }
    }),
  )
})
