import { expect, test } from 'vitest'
import { MessageRing, NO_DEADLINE } from './message-ring.ts'

/** Two messages have left the ring before the last two arrive. */
function wrappedRing(lastIndex: number): MessageRing {
  const ring = new MessageRing()
  for (const index of [1, 2, 3, 4]) ring.push(index, index, 0, NO_DEADLINE)
  ring.take()
  ring.take()
  for (const index of [5, lastIndex]) ring.push(index, index, 0, NO_DEADLINE)
  return ring
}

test('a ring is one run until it has a gap or a hole', () => {
  const ring = wrappedRing(6)
  expect(ring.isOneRun).toBe(true)

  ring.pull(4)

  expect(ring.isOneRun).toBe(false)
  expect(wrappedRing(7).isOneRun).toBe(false)
})

test('a ring lists at most the requested number of indexes', () => {
  expect(wrappedRing(6).near(4, false, 2)).toEqual([4, 5])
})

test('nothing expires in a ring without deadlines', () => {
  const ring = wrappedRing(6)

  expect(ring.moveDue(100, 6, new MessageRing())).toBe(0)
  expect(ring.size).toBe(4)
})
