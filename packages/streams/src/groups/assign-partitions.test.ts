import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { assignPartitions } from './assign-partitions.ts'

test('every partition gets one member, the shares are even, and a change moves only one share', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 20 }), fc.array(fc.option(fc.nat()), { maxLength: 20 }), (count, changes) => {
      const partitions = Array.from({ length: count }, (_, index) => String(index))
      let shares = [partitions]
      for (const leaver of changes) {
        const isJoin = leaver === null || shares.length === 1
        const held = isJoin ? [...shares, []] : shares.toSpliced(leaver % shares.length, 1)
        shares = assignPartitions(partitions, held)
        const sizes = shares.map((share) => share.length)
        const taken = held.flatMap((share, index) => share.filter((name) => !shares[index].includes(name)))
        expect(shares.flat().sort()).toEqual([...partitions].sort())
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1)
        expect(taken).toHaveLength(isJoin ? Math.floor(count / shares.length) : 0)
      }
    }),
  )
})

test('the member with the most partitions keeps the larger share, although it is not the oldest', () => {
  expect(assignPartitions([...'pqr'], [['p'], ['q', 'r']])).toEqual([['p'], ['q', 'r']])
})
