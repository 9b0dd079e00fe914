import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { OpenTags } from './open-tags.ts'

test('what is settled twice counts once', () => {
  const tags = new OpenTags()
  for (let tag = 1; tag <= 5; tag += 1) tags.open()
  expect(tags.settle(3, false)).toBe(1)
  expect(tags.settle(3, false)).toBe(0)
  expect(tags.settle(4, true)).toBe(3)
  expect(tags.settle(9, true)).toBe(0)
  expect(tags.size).toBe(1)
})

test('it counts as a set does, in whatever order they are settled', async () => {
  const step = fc.record({ opened: fc.nat(3000), settled: fc.nat(3000), multiple: fc.boolean() })
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const tags = new OpenTags()
      const open = new Set<number>()
      let last = 0
      for (const { opened, settled, multiple } of steps) {
        for (let i = 0; i < opened; i += 1) {
          last += 1
          tags.open()
          open.add(last)
        }
        const tag = last - settled
        const before = open.size
        if (!multiple) open.delete(tag)
        else for (const one of open) if (one <= tag) open.delete(one)
        expect(tags.settle(tag, multiple)).toBe(before - open.size)
        expect(tags.size).toBe(open.size)
      }
    }),
  )
})

test.each([true, false])('a tag that was settled out of order is not counted again, with multiple %s', (multiple) => {
  const tags = new OpenTags()
  for (let tag = 1; tag <= 3; tag += 1) tags.open()
  tags.settle(2, false)

  expect(tags.settle(2, true)).toBe(1)
  expect(tags.settle(2, multiple)).toBe(0)
  expect(tags.size).toBe(1)
})

test('thousands of publishes that are confirmed in swapped pairs are all settled', () => {
  const tags = new OpenTags()
  for (let tag = 2; tag <= 3000; tag += 2) {
    tags.open()
    tags.open()
    tags.settle(tag, false)
    tags.settle(tag - 1, false)
  }
  expect(tags.size).toBe(0)
  expect(tags.low).toBe(3000)
})

test('thousands of confirms are remembered behind one that is late', () => {
  const tags = new OpenTags()
  tags.open()
  for (let tag = 2; tag <= 3000; tag += 1) {
    tags.open()
    tags.settle(tag, false)
  }

  tags.settle(1, false)
  expect(tags.size).toBe(0)
  expect(tags.low).toBe(3000)
})
