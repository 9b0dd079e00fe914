import { crc32 } from 'node:zlib'
import { MemoryDisk } from '@warren/fakes'
import { SILENT_LOG, UnreadableError } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { nextTurn, RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { testFiles } from '../../../test-support/messages/test-log.ts'
import { testSegment } from '../../../test-support/messages/test-memory.ts'
import { BLOCK_HEADER_BYTES, sealBlock, validBlockBytes } from '../../block.ts'
import { Segment } from '../segments/segment.ts'
import { SegmentReader, SummaryReader } from './segment-reader.ts'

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

test('a nearly empty file is loaded only in part, and once', async () => {
  const disk = new RecordingDisk()
  const segment = await segmentOf(disk, 1, Buffer.alloc(MIB + 100).fill(1, 0, 10))
  const reader = new SegmentReader(SILENT_LOG)
  await reader.read(segment)
  disk.takeCalls()

  expect((await reader.read(segment)).bytes.length).toBe(MIB)
  expect(disk.takeCalls()).toEqual([])
})

test('a long zeroed range shows nothing of the previous file', async () => {
  const disk = new MemoryDisk()
  const reader = new SegmentReader(SILENT_LOG)
  await reader.read(await segmentOf(disk, 1, Buffer.alloc(2 * MIB + 1, 1)))
  const content = Buffer.alloc(2 * MIB + 1).fill(2, 2 * MIB)

  const { bytes } = await reader.read(await segmentOf(disk, 2, content))

  expect(bytes.equals(content)).toBe(true)
})

test('an empty file has no used bytes, whatever was read before it', async () => {
  const disk = new MemoryDisk()
  const reader = new SegmentReader(SILENT_LOG)
  await reader.read(await segmentOf(disk, 1, Buffer.alloc(100, 1)))

  expect((await reader.read(await segmentOf(disk, 2, Buffer.alloc(100)))).usedBytes).toBe(0)
})

test('a bad sector is logged once, and only a new one is fatal after the scan', async () => {
  const disk = new MemoryDisk()
  const log = { ...SILENT_LOG, error: vi.fn() }
  const reader = new SegmentReader(log)
  const [first, second] = await Promise.all([1, 2].map((id) => segmentOf(disk, id, Buffer.alloc(8192, id))))
  disk.isUnreadable = (_, offset) => offset < 4096
  await reader.read(first)

  reader.scanned()

  await expect(reader.read(second)).rejects.toThrow(UnreadableError)
  expect((await reader.read(first)).bytes[4096]).toBe(1)
  expect(log.error).toHaveBeenCalledTimes(1)
})

test('the next summary is read ahead, and its failure is reported when it is requested', async () => {
  const disk = new RecordingDisk()
  disk.files.set('messages-000002.summary', Buffer.alloc(0))
  disk.failOnce(/^read/, new Error('bad descriptor'))
  const files = testFiles(disk, true)
  await files.list()
  const reader = new SummaryReader(files)
  const next = testSegment(2)

  await reader.read(testSegment(1), next)
  await nextTurn()

  expect(disk.takeCalls(/^read/)).toEqual(['read 2.summary at 0'])
  await expect(reader.read(next, undefined)).rejects.toThrow('bad descriptor')
})

test('a failed read of another file does not corrupt the next read of the first', async () => {
  const disk = new RecordingDisk()
  const reader = new SegmentReader(SILENT_LOG)
  const [first, second] = await Promise.all([1, 2].map((id) => segmentOf(disk, id, Buffer.alloc(100 * id, id))))
  await reader.read(first)
  disk.delayOnce(/^read 2/)() // Lets the first read of the file succeed.
  disk.failOnce(/^read 2/, new Error('bad descriptor'))
  await expect(reader.read(second)).rejects.toThrow('bad descriptor')

  expect((await reader.read(first)).bytes).toEqual(Buffer.alloc(100, 1))
})
