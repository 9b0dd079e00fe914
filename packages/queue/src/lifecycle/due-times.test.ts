import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { DueTimes } from './due-times.ts'

test('what is due comes out in the order of its times, whatever was changed before', async () => {
  const time = fc.oneof(fc.nat(50), fc.constant(Number.POSITIVE_INFINITY))
  const step = fc.record({ key: fc.integer({ min: 1, max: 12 }), time })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80 }), fc.nat(60), (steps, nowMs) => {
      const due = new DueTimes()
      const model = new Map<number, number>()
      for (const { key, time } of steps) {
        due.set(key, time)
        if (time === Number.POSITIVE_INFINITY) model.delete(key)
        else model.set(key, time)
        expect([due.size, due.nextMs]).toEqual([model.size, Math.min(...model.values())])
      }
      const times: number[] = []
      for (let key = due.takeDue(nowMs); key !== undefined; key = due.takeDue(nowMs)) {
        times.push(model.get(key) as number)
        model.delete(key)
      }
      expect(times).toEqual([...times].sort((a, b) => a - b))
      expect(times.every((time) => time <= nowMs)).toBe(true)
      expect([...model.values()].every((time) => time > nowMs)).toBe(true)
    }),
  )
})

test('keys are due by time, and the lowest key wins a tie', () => {
  const times = new DueTimes()
  for (const key of [5, 2, 7, 4, 1, 6, 3, 8]) times.set(key, key % 2)

  expect(Array.from({ length: 8 }, () => times.takeDue(1))).toEqual([2, 4, 6, 8, 1, 3, 5, 7])
})

test('an unknown key is never due', () => {
  expect(new DueTimes().timeOf(1)).toBe(Infinity)
})
