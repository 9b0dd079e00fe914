import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { contentFrames } from '../../test-support/peers/basic-peer.ts'
import { StreamCursor, type StreamPosition } from './stream-cursor.ts'

function reading(start?: StreamPosition) {
  const time = new ManualTime()
  const cursor = new StreamCursor(start, time)
  const frames = contentFrames()
  return { time, cursor, deliver: (offset?: number) => cursor.delivered(offset, frames, 0, frames.length) }
}

test('the position never passes an unsettled message (SHOVEL-8)', () => {
  const { cursor, deliver, time } = reading({ timeMs: 5 })
  expect(cursor.position).toEqual({ timeMs: 5 })

  for (const offset of [10, 12, 15]) deliver(offset)
  cursor.settled(2, false)
  expect(cursor.position).toMatchObject({ offset: 10, timeMs: time.wallMs() })

  cursor.settled(1, false)
  expect(cursor.position?.offset).toBe(15)
  cursor.settled(3, false)
  expect(cursor.position?.offset).toBe(16)
})

test('a queue has no position', () => {
  const { cursor, deliver } = reading({ timeMs: 5 })
  deliver()
  expect(cursor.isQueue).toBe(true)
  expect(cursor.position).toBeUndefined()
})

test.each([
  [999, 2, 1],
  [1000, 2, 2],
  [1000, undefined, 1],
])('%i ms after a sample, a delivery with the offset %s leaves the sample at %i', (ms, offset, sampled) => {
  const { cursor, deliver, time } = reading()
  deliver(1)
  time.advance(ms)
  deliver(offset)
  expect(cursor.position?.sample?.offset).toBe(sampled)
})

test('a start in time follows a clock that is set back', () => {
  const clock = { nowMs: () => 0, wallMs: () => 9_000_000 }
  const cursor = new StreamCursor({ timeMs: 8_995_000 }, clock)
  clock.wallMs = () => 1_000_000
  expect(cursor.position).toEqual({ timeMs: 995_000 })
  expect(cursor.position, 'only once').toEqual({ timeMs: 995_000 })
})
