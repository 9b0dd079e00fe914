import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'
import { encodeFileHeader, parseFileHeader } from './file-header.ts'

const HEADER = { id: 1, nodeId: 'hare', salt: 5 }

test.each([
  ['segment', 0],
  ['segment', 3],
  ['raft', 2],
] as const)('a %s file with the unknown format %i is refused', (kind, version) => {
  const bytes = encodeFileHeader(kind, { ...HEADER, version }, crc32)

  expect(parseFileHeader(kind, bytes, crc32)).toEqual({
    kind: 'invalid',
    reason: expect.stringContaining(`has format ${version}`),
  })
})

test.each([
  [0, 'unused'],
  [255, 'unused'],
  [256, 'valid'],
])('a file that ends after %i bytes of its header is %s', (length, kind) => {
  const bytes = encodeFileHeader('segment', HEADER, crc32).subarray(0, length)

  expect(parseFileHeader('segment', bytes, crc32).kind).toBe(kind)
})

test('a file is unused if all fields of its header are zero', () => {
  expect(parseFileHeader('segment', Buffer.alloc(256), crc32).kind).toBe('unused')
})
