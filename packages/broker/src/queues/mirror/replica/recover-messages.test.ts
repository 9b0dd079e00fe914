import { NO_TTL } from '@warren/kernel'
import { IndexRuns, MESSAGE_LOGGED, MESSAGE_TIMED, messageMeta } from '@warren/queue'
import { expect, test } from 'vitest'
import { headAndContent, messageOf } from '../../../../test-support/wire-records.ts'
import { metaOf, recoveredFeed } from './recover-messages.ts'

function feedOf(bodies) {
  const indexes = Float64Array.from(bodies, (_, i) => i + 1)
  return recoveredFeed({ indexes, positions: indexes, bodies: Int32Array.from(bodies) })
}

test.each([
  [10, MESSAGE_LOGGED],
  [-11, MESSAGE_LOGGED | MESSAGE_TIMED], // With a TTL, the log stores -1 - size.
])('the recovered body %i gives the size and the flags of its message', (body, flags) => {
  const feed = feedOf([5, body])
  feed.find(2)

  expect(feed.takenMeta).toBe(messageMeta(10, flags))
  expect(feed.bytes).toBe(15)
  expect(feed.runs()).toEqual(IndexRuns.of([1, 2]))
})

test('each of thousands of recovered messages keeps its size', () => {
  const bodies = Array.from({ length: 5_000 }, (_, i) => i)
  const metas = []
  feedOf(bodies).pass(Number.POSITIVE_INFINITY, (batch) => metas.push(...batch.metas))

  expect(metas).toHaveLength(bodies.length)
  expect(metas.findIndex((meta, i) => meta !== messageMeta(i, MESSAGE_LOGGED))).toBe(-1)
})

test.each([
  [NO_TTL, 0],
  [900, MESSAGE_TIMED],
])('a replicated message is timed only if it has a TTL: %d', (ttlMs, flags) => {
  const message = messageOf('')
  message.begin(Buffer.from('body'), 0, 4, true, 4, 0, ttlMs)

  expect(metaOf(headAndContent(message), 0, 0)).toBe(messageMeta(4, flags))
})
