import { describe, expect, test } from 'vitest'
import { range } from '../../test-support/test-queue.ts'
import { MessageRing, NO_DEADLINE } from './message-ring.ts'
import { PackedRing } from './packed-ring.ts'

function ringOf(indexes: number[], positions = indexes, metas = indexes): MessageRing {
  const ring = new MessageRing()
  for (const [at, index] of indexes.entries()) ring.push(index, positions[at], metas[at], NO_DEADLINE)
  return ring
}

function messagesOf(ring: MessageRing | PackedRing) {
  const messages = []
  for (let slot = ring.read(ring.firstSlot); slot >= 0; slot = ring.read(slot)) {
    messages.push({ index: ring.takenIndex, position: ring.takenPosition, meta: ring.takenMeta })
  }
  return messages
}

describe.each([
  ['consecutive indexes and equal metas', [3, 4, 5, 6], [8, 8, 8, 8], true],
  ['gaps and different metas', [3, 4, 6, 8], [8, 8, 8, 17], false],
])('a packed ring with %s', (_, indexes, metas, isOneRun) => {
  const positions = [50, 10, 90, 70].map((offset) => 2 ** 40 + offset)
  const pack = () => PackedRing.of(ringOf(indexes, positions, metas))

  test('unpacks to the same messages', () => {
    const copy = new MessageRing()

    pack().copyTo(copy)

    expect(messagesOf(copy)).toEqual(indexes.map((index, at) => ({ index, position: positions[at], meta: metas[at] })))
  })

  test('reports whether its indexes are one run', () => {
    expect(pack().isOneRun).toBe(isOneRun)
  })

  test('finds its messages, and no others', () => {
    const packed = pack()

    expect(range(1, 10).flatMap((index) => (packed.find(index) ? packed.takenPosition : []))).toEqual(positions)
  })

  test('lists the nearest indexes in both directions', () => {
    const packed = pack()

    for (const from of range(1, 10)) {
      expect(packed.near(from, false, 2)).toEqual(indexes.filter((index) => index >= from).slice(0, 2))
      expect(packed.near(from, true, 2)).toEqual(
        indexes
          .filter((index) => index <= from)
          .reverse()
          .slice(0, 2),
      )
    }
  })
})

test.each([
  ['positions that span 32 bits', [1, 2, 3], [2 ** 32 + 5, 5, 9], false],
  ['positions that span less', [1, 2, 3], [2 ** 32 + 4, 5, 9], true],
  ['indexes that span 32 bits', [7, 2 ** 32 + 7], [1, 2], false],
  ['indexes that span less', [7, 2 ** 32 + 6], [1, 2], true],
])('a ring is packed only if its offsets fit: %s', (_, indexes, positions, isPacked) => {
  expect(PackedRing.of(ringOf(indexes, positions)) !== undefined).toBe(isPacked)
})

test('a ring with a deadline is not packed', () => {
  const ring = ringOf([1])
  ring.push(2, 2, 2, 100)

  expect(PackedRing.of(ring)).toBeUndefined()
})

test('a cleared ring has neither its holes nor its deadlines, so it can be packed', () => {
  const ring = ringOf([1, 2])
  ring.push(3, 3, 3, 100)
  ring.pull(2)

  ring.clear()
  ring.push(4, 4, 4, NO_DEADLINE)

  expect(ring.size).toBe(1)
  expect(PackedRing.of(ring)?.size).toBe(1)
})

test.each([1, 2])('packing omits the removed message %i', (removed) => {
  const ring = ringOf([1, 2, 3, 4])
  ring.pull(removed)

  expect(PackedRing.of(ring).near(0, false, 9)).toEqual([1, 2, 3, 4].filter((index) => index !== removed))
})
