import { ByteWriter, encodeBodyFrames } from '@warren/codec'
import { STABLE_CONTENT_BYTES_MIN as STABLE } from '@warren/session'
import { expect, test } from 'vitest'
import { contentOf } from '../../../session/test-support/scripted-queue.ts'
import { isOneCopy, writeBody } from './body-writer.ts'

/** A content of this size, in the middle of a buffer. */
function stored(bytes: number) {
  const body = Buffer.alloc(bytes - contentOf({ body: 'x' }).length + 1, 'eleven byte')
  const source = Buffer.concat([Buffer.alloc(STABLE), contentOf({ body })])
  return { body, range: [source, STABLE, source.length] as const }
}

/** An outbox that provides only the bytes that were reserved. */
class ExactOutbox {
  buffer = Buffer.alloc(0)
  readonly offset = 0
  readonly parts: Buffer[] = []
  hasViews = false

  reserve(bytes: number): void {
    this.buffer = Buffer.alloc(bytes)
  }

  advance(bytes: number): void {
    this.parts.push(this.buffer.subarray(0, bytes))
    this.buffer = Buffer.alloc(0)
  }

  appendView(view: Buffer): void {
    this.parts.push(view)
    this.hasViews = true
  }
}

test.each([
  [STABLE - 1, 131_072, true],
  [STABLE, 131_072, false],
  [10_000, 4_096, false],
])('a content of %i bytes is one copy for a frame_max of %i: %s', (bytes, frameMax, expected) => {
  expect(isOneCopy(...stored(bytes).range, frameMax)).toBe(expected)
})

test.each([
  [STABLE - 1, true, false],
  [STABLE, true, true],
  [STABLE, false, false],
])('a content of %i bytes is split into frames (views allowed: %s, used: %s)', (bytes, mayUseViews, hasViews) => {
  const { body, range } = stored(bytes)
  const expected = new ByteWriter()
  encodeBodyFrames(body, 300, 4_096 - 8, expected)
  const outbox = new ExactOutbox()

  writeBody(outbox, 300, 4_096, ...range, mayUseViews)

  expect(Buffer.concat(outbox.parts).equals(expected.view())).toBe(true)
  expect(outbox.hasViews).toBe(hasViews)
})
