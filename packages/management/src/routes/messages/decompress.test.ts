import { randomBytes } from 'node:crypto'
import { brotliCompressSync, gzipSync, zstdCompressSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { decompressPayload } from './decompress.ts'

async function* parts(bytes: Buffer): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += 1000) yield bytes.subarray(at, at + 1000)
}

const BODY = Buffer.concat([randomBytes(5000), Buffer.from('the end')])

test.each([
  ['gzip', gzipSync],
  ['br', brotliCompressSync],
  ['zstd', zstdCompressSync],
] as const)('a body that is packed with %s comes whole', async (encoding, pack) => {
  expect(await decompressPayload(parts(pack(BODY)), encoding)).toEqual(BODY)
})

test('a small body that would unpack to very much is cut off', async () => {
  expect(await decompressPayload(parts(zstdCompressSync(Buffer.alloc(50_000_000))), 'zstd')).toHaveLength(5_000_000)
})

test('what is packed otherwise, or nobody can unpack, is refused with a reason', async () => {
  await expect(decompressPayload(parts(BODY), 'gzip')).rejects.toMatchObject({ status: 400 })
  await expect(decompressPayload(parts(BODY), 'constructor')).rejects.toMatchObject({ status: 400 })
})
