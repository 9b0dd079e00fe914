import { contentFrontEnd } from '@warren/codec'
import { NodeMemory } from '@warren/resources'
import type { BufferPool } from '@warren/storage'
import { expect, test } from 'vitest'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { BodyCopy } from './body-copy.ts'

test.each([
  [65_536, false],
  [65_537, true],
])('a copy of %i bytes is worthwhile: %s', (bytes, isWorthwhile) => {
  expect(BodyCopy.isWorthwhile({ buffer: Buffer.alloc(0), contentStart: 100, contentEnd: 100 + bytes })).toBe(
    isWorthwhile,
  )
})

test.each([
  [-5, true],
  [4_096, true],
  [4_097, false],
])('a front that has grown by %i bytes is joined with the body in place: %s', (growth, isInPlace) => {
  const { source } = messageOf('body')
  const frontBytes = contentFrontEnd(source, 0)
  const content = { buffer: Buffer.concat([Buffer.alloc(7), source]), contentStart: 7, contentEnd: 7 + source.length }
  const pinned = new Set<ArrayBufferLike>()
  const takeAdoptable = (bytes: number): Buffer => {
    const buffer = Buffer.alloc(bytes)
    pinned.add(buffer.buffer)
    return buffer
  }
  const pool = { takeAdoptable, unpin: ({ buffer }: Buffer) => pinned.delete(buffer) }
  const account = new NodeMemory({ soon: () => {} }).open()
  const copy = new BodyCopy(pool as unknown as BufferPool, account, content)
  expect(account.bytesOf('copies')).toBeGreaterThan(source.length)
  expect(copy.advance(content)).toBe(true)
  const front = Buffer.alloc(frontBytes + growth, 'f')
  const joined = copy.withFront(front)
  expect([joined.equals(Buffer.concat([front, source.subarray(frontBytes)])), pinned.has(joined.buffer)]).toEqual([
    true,
    isInPlace,
  ])
  copy.release()
  expect(pinned.size).toBe(0)
  expect(account.bytesOf('copies')).toBe(0)
})
