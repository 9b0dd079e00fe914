import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { SettleRanges } from './settle-ranges.ts'

function indexesOf({ firsts, counts, size }: Pick<SettleRanges, 'firsts' | 'counts' | 'size'>): number[] {
  return Array.from(firsts.slice(0, size)).flatMap((first, run) =>
    Array.from({ length: counts[run] }, (_, offset) => first + offset),
  )
}

test('instances that take turns with the spare arrays keep their own indexes, in order', async () => {
  const step = fc.record({
    instance: fc.nat(2),
    action: fc.constantFrom('add', 'add', 'read', 'clear'),
    offset: fc.nat(4),
  })
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 80 }), (steps) => {
      const instances = [0, 1, 2].map(() => ({ ranges: new SettleRanges(), added: [], read: undefined }))
      for (const { instance, action, offset } of steps) {
        const each = instances[instance]
        const { ranges } = each
        each.read = action === 'read' ? { firsts: ranges.firsts, counts: ranges.counts, size: ranges.size } : undefined
        if (action === 'add') {
          ranges.addInOrder(2 ** 32 + offset)
          each.added.push(2 ** 32 + offset)
        } else if (action === 'clear') {
          ranges.clear()
          each.added = []
        }

        // Arrays that were read stay valid while other instances change.
        for (const { read, added } of instances) if (read !== undefined) expect(indexesOf(read)).toEqual(added)
      }
    }),
  )
})

test('the last run grows in both directions after it has been read', () => {
  const ranges = new SettleRanges()
  ranges.addRun(1, 2)
  ranges.add(7)
  expect(indexesOf(ranges)).toEqual([1, 2, 7])

  ranges.add(6)
  ranges.addRun(8, 2)
  expect(indexesOf(ranges)).toEqual([1, 2, 6, 7, 8, 9])
  expect(ranges.size).toBe(2)
})

test('settled indexes in either direction become one run', () => {
  const ranges = new SettleRanges()
  for (const index of [5, 6, 7, 20, 19, 18, 1]) ranges.add(index)
  const runs = Array.from({ length: ranges.size }, (_, i) => [ranges.firsts[i], ranges.counts[i]])
  expect(runs).toEqual([
    [5, 3],
    [18, 3],
    [1, 1],
  ])
})
