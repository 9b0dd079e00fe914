import { gzipSync, zstdCompressSync } from 'node:zlib'
import { unpackSubBatch } from '@warren/codec'
import * as fc from 'fast-check'
import lz4 from 'lz4js'
import snappy from 'snappyjs'
import { expect, test } from 'vitest'
import { decompress } from './decompress.ts'

function snappyFrame(plain) {
  const block = snappy.compress(plain)
  const head = Buffer.alloc(8)
  head.writeUIntLE(block.length + 4, 1, 3)
  return Buffer.concat([Buffer.from('\xff\x06\x00\x00sNaPpY', 'latin1'), head, block])
}

const CODECS = [
  ['gzip', 1, gzipSync],
  ['raw snappy', 2, snappy.compress],
  ['framed snappy', 2, snappyFrame],
  ['lz4', 3, (plain) => Buffer.from(lz4.compress(plain))],
  ['zstd', 4, zstdCompressSync],
]

function entryOf(body) {
  const entry = Buffer.concat([Buffer.alloc(4), body])
  entry.writeUInt32BE(body.length)
  return entry
}

function unpack(code, data, records, plainBytes) {
  const head = Buffer.alloc(11)
  head[0] = 0x80 | (code << 4)
  head.writeUInt16BE(records, 1)
  head.writeUInt32BE(plainBytes, 3)
  head.writeUInt32BE(data.length, 7)
  return unpackSubBatch(Buffer.concat([head, data]), 0, decompress)
}

const PLAIN = Buffer.concat([entryOf(Buffer.from('abcdefgh'.repeat(500))), entryOf(Buffer.from('the second message'))])

test.each(CODECS)('%s is unpacked, and cannot exceed its announced size', async (_name, code, compress) => {
  const data = compress(PLAIN)
  expect(unpack(code, data, 2, PLAIN.length)).toEqual({ ok: true, value: PLAIN })
  expect(unpack(code, data, 3, PLAIN.length).error).toBe('the sub-batch does not contain exactly 3 messages')
  expect(unpack(code, data, 2, 100).error).toMatch(/^cannot decompress/)
  expect(unpack(code, data, 2, 2 ** 31).error).toMatch(/more than the limit/)
  expect(unpack(code, data, 2, 2 ** 20).error).toMatch(/far smaller/)
  await fc.assert(
    fc.property(fc.nat(data.length - 1), fc.nat(255), (at, byte) => {
      const damaged = Buffer.from(data).fill(byte, at, at + 1)
      const result = unpack(code, damaged, 2, PLAIN.length)
      expect(result.ok ? result.value.length : 0).toBeLessThanOrEqual(PLAIN.length + 8)
    }),
    { numRuns: 50 },
  )
})

test('a Snappy literal whose length has its top bit set is refused', () => {
  expect(unpack(2, Buffer.from('08fcfaffffff00', 'hex'), 1, 8).error).toMatch(/a literal is out of bounds/)
})

test.each(CODECS.slice(1, 4))(
  '%s restores random mixtures of literals and repetitions',
  async (_name, code, compress) => {
    const piece = fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 400, size: 'max' }), fc.nat(30))
    await fc.assert(
      fc.property(fc.array(piece), (pieces) => {
        const body = Buffer.concat(pieces.map(([bytes, times]) => Buffer.alloc(bytes.length * times, bytes)))
        const plain = entryOf(Buffer.concat([body, body]))
        expect(unpack(code, compress(plain), 1, plain.length).value.equals(plain)).toBe(true)
      }),
      { numRuns: 30 },
    )
  },
)
