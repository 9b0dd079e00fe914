import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { DurableIndex } from './durable-index.ts'

test('the durable index is that of the last pair whose sequence is synced', async () => {
  const step = fc.record({ isSync: fc.boolean(), advance: fc.nat(3) })
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), (steps) => {
      const pairs = new DurableIndex()
      const all: { sequence: number; index: number }[] = []
      let [appended, synced, reached] = [0, 0, 0]
      for (const { isSync, advance } of steps) {
        if (!isSync) {
          appended += advance
          const index = 2 ** 32 + all.length
          all.push({ sequence: appended, index })
          pairs.add(appended, index)
          continue
        }

        synced = Math.min(appended, synced + advance)
        const before = reached
        reached = all.findLast(({ sequence }) => sequence <= synced)?.index ?? 0
        expect(pairs.durable(synced), 'the index has advanced').toBe(reached > before)
        expect(pairs.reached).toBe(reached)
        expect(pairs.isEmpty).toBe(all.every(({ sequence }) => sequence <= synced))
      }
    }),
  )
})
