import { crc32 } from 'node:zlib'
import { SILENT_LOG } from '@warren/kernel'
import { MemoryDisk } from '@warren/testkit/fakes'
import { expect, test } from 'vitest'
import { BLOCK_HEADER_BYTES, sealBlock, validBlockBytes } from '../../block.ts'
import { Segment } from '../segments/segment.ts'
import { SegmentReader } from './segment-reader.ts'

const MIB = 1024 * 1024

async function segmentOf(disk: MemoryDisk, id: number, content: Buffer): Promise<Segment> {
  const { length: bytes } = content
  const handle = await disk.open(`${id}`, 'create')
  await new Promise((done) => handle.write([content], 0, done))
  const segment = new Segment({ id, nodeId: '', salt: 0 }, bytes, { id, seed: 0, crc32 }, 0)
  segment.file = { name: `${id}`, bytes, handle }
  return segment
}

test('each file is read as it is, whatever the one before it left in memory', async () => {
  const disk = new MemoryDisk()
  const reader = new SegmentReader(SILENT_LOG)
  // Where each has a byte that is not zero, and how far it is used: to the end of that mebibyte, or of the file.
  const files = [
    { bytes: 4 * MIB, marks: [0, MIB, 3 * MIB + 5], usedBytes: 4 * MIB },
    { bytes: 4 * MIB, marks: [7, 2 * MIB], usedBytes: 3 * MIB },
    { bytes: 2.5 * MIB, marks: [2.5 * MIB - 1], usedBytes: 2.5 * MIB },
    { bytes: 6 * MIB, marks: [1], usedBytes: MIB },
    { bytes: 4 * MIB, marks: [], usedBytes: 0 },
  ]
  for (const [i, { bytes, marks, usedBytes }] of files.entries()) {
    const content = Buffer.alloc(bytes)
    for (const mark of marks) content[mark] = i + 1
    const read = await reader.read(await segmentOf(disk, i, content))
    expect(read.bytes.equals(content.subarray(0, read.bytes.length))).toBe(true)
    expect(content.subarray(read.bytes.length).every((byte) => byte === 0)).toBe(true)
    expect(read.usedBytes).toBe(usedBytes)
  }
})

test('a block of zeroes is read to its end', async () => {
  const content = Buffer.alloc(4 * MIB)
  const payload = Buffer.alloc(2 * MIB)
  const blockBytes = BLOCK_HEADER_BYTES + payload.length
  const owner = { id: 1, seed: 0, crc32 }
  sealBlock(content, [payload], blockBytes, 1, owner)
  const { bytes } = await new SegmentReader(SILENT_LOG).read(await segmentOf(new MemoryDisk(), 1, content))
  expect(validBlockBytes(bytes, 0, bytes.length, owner)).toBe(blockBytes)
})
