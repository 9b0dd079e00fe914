import { crc32 } from 'node:zlib'
import { ByteWriter, encodeContent } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import { MessageRef, NO_TTL } from '@warren/kernel'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  DamagedSalvageFileError,
  type SalvageFileFormat,
  SalvageFileReader,
  SalvageFileWriter,
} from './salvage-file.ts'

interface Written {
  readonly index: number
  readonly isPersistent: boolean
  readonly content: Uint8Array
}

const FILE = 'a.messages'
const HEAD_BYTES = 16 + 14

async function written(messages: readonly Written[]): Promise<MemoryDisk> {
  const disk = new MemoryDisk()
  const writer = new SalvageFileWriter(await disk.open(FILE, 'create'), crc32)
  const message = new MessageRef()
  for (const { index, isPersistent, content } of messages) {
    message.begin(Buffer.from(content), 0, content.length, isPersistent, content.length, 0, NO_TTL)
    const source = Buffer.alloc(3 + message.recordBytes + 3)
    message.write(source, 3)
    const added = writer.add(index, source, 3, 3 + message.recordBytes)
    source.fill(0xee) // The page may be reused while the file is written.
    await added
  }
  await writer.end()
  return disk
}

async function readAll(disk: MemoryDisk, from = 0, format: SalvageFileFormat = 2): Promise<Written[]> {
  const file = await disk.open(FILE, 'existing')
  const reader = new SalvageFileReader(file, crc32, from, await file.size(), format)
  const messages: Written[] = []
  for (let offset = from; ;) {
    const kept = await reader.read(offset)
    if (kept === undefined) return messages
    const { source, contentStart, contentEnd, isPersistent } = kept.message
    const content = Uint8Array.from(source.subarray(contentStart, contentEnd))
    messages.push({ index: kept.index, isPersistent, content })
    offset = kept.nextOffset
  }
}

function bytesOf(disk: MemoryDisk): Buffer {
  return disk.files.get(FILE) ?? Buffer.alloc(0)
}

const ONE: Written = { index: 2 ** 32 + 7, isPersistent: true, content: Uint8Array.of(1, 2, 3) }
const TWO: Written = { index: 2 ** 32 + 8, isPersistent: false, content: Uint8Array.of(4, 5) }
const ONE_BYTES = HEAD_BYTES + 3

test('what is written is read back, from the front and from any record on', async () => {
  const message = fc.record({
    index: fc.integer({ min: 0, max: 2 ** 53 - 1 }),
    isPersistent: fc.boolean(),
    content: fc.uint8Array({ maxLength: 300 }),
  })
  await fc.assert(
    fc.property(fc.array(message, { maxLength: 20 }), async (messages) => {
      const disk = await written(messages)
      expect(await readAll(disk)).toEqual(messages)
      const [first] = messages
      if (first !== undefined) expect(await readAll(disk, HEAD_BYTES + first.content.length)).toEqual(messages.slice(1))
    }),
    { numRuns: 60 },
  )
})

test('what format 1 has kept without heads gets them from the properties', async () => {
  const body = Buffer.from('body')
  const writer = new ByteWriter()
  const properties = { deliveryMode: 2, priority: 3, expiration: '60000' }
  encodeContent({ exchange: 'x', routingKey: 'k', properties, body }, writer)
  const content = writer.toBuffer()
  const entry = Buffer.alloc(17 + content.length)
  entry.writeUInt32BE(entry.length)
  entry.writeUInt32BE(77, 12)
  entry[16] = 1
  content.copy(entry, 17)
  entry.writeUInt32BE(crc32(entry.subarray(8)), 4)
  const disk = new MemoryDisk()
  disk.files.set(FILE, entry)
  expect(await readAll(disk, 0, 1)).toEqual([{ index: 77, isPersistent: true, content: Uint8Array.from(content) }])
  const reader = new SalvageFileReader(await disk.open(FILE, 'existing'), crc32, 0, entry.length, 1)
  expect((await reader.read(0))?.message).toMatchObject({ priority: 3, ttlMs: 60_000, bodyBytes: 4 })
})

test('records that are larger than a piece, and pieces that end within a record, are read back', async () => {
  const messages = [10, 300_000, 200_000, 100_000, 262_144 - HEAD_BYTES, 262_145 - HEAD_BYTES, 5].map((bytes, i) => {
    return { index: i, isPersistent: i % 2 === 0, content: new Uint8Array(bytes).fill(i + 1) }
  })
  expect(await readAll(await written(messages))).toEqual(messages)
})

test('a file that was cut off is refused where it ends, at whichever byte', async () => {
  const whole = bytesOf(await written([ONE, TWO]))
  for (let length = 1; length < whole.length; length += 1) {
    const disk = new MemoryDisk()
    disk.files.set(FILE, Buffer.from(whole.subarray(0, length)))
    if (length === ONE_BYTES) expect(await readAll(disk)).toEqual([ONE])
    else await expect(readAll(disk)).rejects.toThrow(DamagedSalvageFileError)
  }
})

test('a bit that is wrong anywhere is found', async () => {
  const whole = bytesOf(await written([ONE, TWO]))
  for (let at = 0; at < whole.length; at += 1) {
    const disk = new MemoryDisk()
    const bytes = Buffer.from(whole)
    bytes[at] = (bytes[at] ?? 0) ^ 0x10
    disk.files.set(FILE, bytes)
    await expect(readAll(disk)).rejects.toThrow(DamagedSalvageFileError)
  }
})

test('a disk that fails is an error of the writer', async () => {
  for (const kind of ['write', 'sync'] as const) {
    const disk = new MemoryDisk()
    const writer = new SalvageFileWriter(await disk.open(FILE, 'create'), crc32)
    await writer.add(1, Buffer.alloc(10), 0, 10)
    disk.failNext = { kind, error: new Error('no space') }
    await expect(writer.end()).rejects.toThrow('no space')
  }
})

test('a message before a very large one is written only once', async () => {
  const disk = await written([ONE, { ...TWO, content: new Uint8Array(300_000) }])

  expect(bytesOf(disk).length).toBe(ONE_BYTES + HEAD_BYTES + 300_000)
})

test.each([0, 15, ONE_BYTES + 1])('an entry with the impossible length %i is reported as no record', async (bytes) => {
  const disk = await written([ONE])
  bytesOf(disk).writeUInt32BE(bytes)

  await expect(readAll(disk)).rejects.toThrow('has no record at 0')
})

test('an entry with a valid checksum and no head is reported as damaged', async () => {
  const disk = new MemoryDisk()
  const writer = new SalvageFileWriter(await disk.open(FILE, 'create'), crc32)
  await writer.add(1, Buffer.alloc(0), 0, 0)
  await writer.end()

  await expect(readAll(disk)).rejects.toThrow('has a message without a head')
})

test('small entries are read from the disk together', async () => {
  const file = await (await written([ONE, TWO])).open(FILE, 'existing')
  const reader = new SalvageFileReader(file, crc32, 0, await file.size(), 2)
  await reader.read(0)

  file.read = () => expect.fail('the entry is already in memory')

  expect((await reader.read(ONE_BYTES))?.index).toBe(TWO.index)
})
