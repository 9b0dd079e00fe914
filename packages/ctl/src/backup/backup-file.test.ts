import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { crc32, zstdCompressSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { BackupFileWriter, BLOCK_BYTES_MAX, decompressBlock, readBlocks } from './backup-file.ts'

async function fileOf(...pieces: Buffer[]): Promise<Buffer> {
  const parts: Buffer[] = []
  const writer = new BackupFileWriter(async (bytes) => void parts.push(Buffer.from(bytes)))
  for (const piece of pieces) await writer.add(piece)
  await writer.end()
  return Buffer.concat(parts)
}

async function read(...parts: Buffer[]): Promise<Buffer> {
  const plain: Buffer[] = []
  for await (const block of readBlocks(Readable.from(parts))) plain.push(await decompressBlock(block))
  return Buffer.concat(plain)
}

/** A block with valid checksums, as the first of a file. */
function forged(stored: Buffer, plainBytes: number, storedBytes = stored.length): Buffer {
  const header = Buffer.alloc(16)
  for (const [at, value] of [storedBytes, plainBytes, crc32(stored)].entries()) header.writeUInt32BE(value, at * 4)
  header.writeUInt32BE(crc32(header.subarray(0, 12)), 12)
  return Buffer.concat([header, stored])
}

const small = await fileOf(Buffer.from('line\n'.repeat(100)))
const start = small.subarray(0, 12)

test('a file is compressed, and is read back in pieces of any size', async () => {
  const pieces = [Buffer.alloc(BLOCK_BYTES_MAX), randomBytes(BLOCK_BYTES_MAX), Buffer.from('end')]
  const file = await fileOf(...pieces)
  expect(file.length).toBeLessThan(BLOCK_BYTES_MAX + 1_000)
  expect((await read(file.subarray(0, 5), file.subarray(5, 20), file.subarray(20))).equals(Buffer.concat(pieces))).toBe(
    true,
  )
})

test('every truncation and every changed byte is reported with its position', async () => {
  for (let at = 1; at < small.length; at += 1) {
    await expect(read(small.subarray(0, at))).rejects.toThrow(`is truncated: it ends at byte ${at}`)
    if (at < start.length) continue
    const changed = Buffer.from(small)
    changed[at] ^= 0x10
    const [, from, to] = /damaged between bytes (\d+) and (\d+)/.exec(await read(changed).catch(String))
    expect(at >= Number(from) && at < Number(to)).toBe(true)
  }
  await expect(read(small, Buffer.from('\n'))).rejects.toThrow(`from byte ${small.length} on`)
})

test('a missing block, a huge length and a compression bomb are refused', async () => {
  await expect(read(start, small.subarray(-16))).rejects.toThrow('the checksum does not match')
  await expect(read(start, forged(Buffer.of(1), 1, 2 ** 32 - 1))).rejects.toThrow('header of this block is invalid')
  const bomb = zstdCompressSync(Buffer.alloc(8 * BLOCK_BYTES_MAX))
  await expect(read(start, forged(bomb, BLOCK_BYTES_MAX))).rejects.toThrow('cannot be decompressed')
})

test.each([
  ['is empty', Buffer.alloc(0)],
  ['import_definitions', Buffer.from('\ufeff{"rabbit_version":"4.2.5"}')],
  ['text mode', Buffer.from(small.toString('latin1').replaceAll('\r\n', '\n'), 'latin1')],
  ['text mode', Buffer.from(small.toString('latin1').replaceAll('\n', '\r\n'), 'latin1')],
  ['text mode', Buffer.from(small.toString('utf8'))],
  ['text mode', Buffer.from(`\ufeff${small.toString('latin1')}`, 'utf16le')],
  ['format version 2', Buffer.concat([start.subarray(0, 11), Buffer.of(2)])],
  ['not a backup', Buffer.from('messages/00000001.log')],
])('another kind of file is named: %s', async (text, bytes) => {
  await expect(read(bytes)).rejects.toThrow(text)
})
