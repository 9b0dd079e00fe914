import fc from 'fast-check'
import { expect, test } from 'vitest'
import { DurableMarks } from './durable-marks.ts'

test('the durable index is that of the last mark whose sequence is synced', () => {
  const step = fc.record({ isSync: fc.boolean(), advance: fc.nat(3) })
  fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), (steps) => {
      const marks = new DurableMarks()
      const all: { sequence: number; index: number }[] = []
      let [appended, synced, reached] = [0, 0, 0]
      for (const { isSync, advance } of steps) {
        if (!isSync) {
          appended += advance
          const index = 2 ** 32 + all.length
          all.push({ sequence: appended, index })
          marks.mark(appended, index)
          continue
        }

        synced = Math.min(appended, synced + advance)
        const before = reached
        reached = all.findLast(({ sequence }) => sequence <= synced)?.index ?? 0
        expect(marks.durable(synced), 'the index has advanced').toBe(reached > before)
        expect(marks.reached).toBe(reached)
        expect(marks.isEmpty).toBe(all.every(({ sequence }) => sequence <= synced))
      }
    }),
  )
})
