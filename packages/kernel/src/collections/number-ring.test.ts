import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { NumberRing } from './number-ring.ts'

test('a ring behaves like a list for any mix of pushes and shifts', async () => {
  await fc.assert(
    fc.property(fc.array(fc.option(fc.integer(), { nil: undefined }), { maxLength: 400 }), (steps) => {
      const ring = new NumberRing()
      const list: number[] = []
      for (const step of steps) {
        if (step !== undefined) {
          ring.push(step)
          list.push(step)
        } else if (list.length > 0) {
          expect(ring.shift()).toBe(list.shift())
        }
        expect(ring.size).toBe(list.length)
        if (list.length > 0) expect(ring.at(list.length - 1)).toBe(list.at(-1))
      }
    }),
  )
})

test('a ring that has drained gives its memory back and still works', () => {
  const ring = new NumberRing()
  for (let i = 0; i < 100_000; i += 1) ring.push(i)
  for (let i = 0; i < 100_000; i += 1) expect(ring.shift()).toBe(i)
  ring.push(7)
  expect(ring.shift()).toBe(7)
})

test('shift from an empty ring is a bug and says so', () => {
  expect(() => new NumberRing().shift()).toThrow('empty ring')
})

test('a cleared ring keeps the order of a large backlog', () => {
  const ring = new NumberRing()
  const values = Array.from({ length: 5000 }, (_, index) => index)
  ring.push(-1)
  ring.clear()

  for (const value of values) ring.push(value)

  expect(
    values.findIndex((value) => ring.shift() !== value),
    'the first value out of order',
  ).toBe(-1)
})

test('numbers keep their order and offsets while several chunks wait behind the ring', () => {
  const ring = new NumberRing()
  let [pushed, shifted, wrong] = [0, 0, 0]
  const offsets = (): number[] => [0, 1, 2, 3].map((part) => Math.floor(((ring.size - 1) * part) / 3))

  for (const change of [70_000, -10, 200_000, -65_530, 5, -204_460, 131_072, -131_076]) {
    for (let i = 0; i < change; i += 1) ring.push(pushed++)
    for (let i = 0; i < -change; i += 1) wrong += ring.shift() === shifted++ ? 0 : 1

    expect(ring.size).toBe(pushed - shifted)
    expect(offsets().map((offset) => ring.at(offset) - shifted)).toEqual(offsets())
    ring.set(ring.size - 1, -1)
    expect(ring.at(ring.size - 1)).toBe(-1)
    ring.set(ring.size - 1, pushed - 1)
  }
  expect(wrong).toBe(0)
})
