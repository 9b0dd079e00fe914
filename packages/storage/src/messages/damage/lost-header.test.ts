import { crc32 } from 'node:zlib'
import { MemoryDisk, writeMessage } from '@warren/fakes'
import { type Log, type Position, type QueueUid, SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { BLOCK_HEADER_BYTES } from '../../block.ts'
import { ownerOf } from '../../file-header.ts'
import { NO_ENTRIES, sealEntryBlock } from '../entries/entry-block.ts'
import { MessageLog } from '../message-log.ts'

const QUEUE = 7 as QueueUid
const COUNT = 120
const SIZES = { segmentBytes: 32_768, pageBytes: 4096, memoryBytes: Number.MAX_SAFE_INTEGER }

async function open(disk: MemoryDisk, salt: number) {
  const lines: string[] = []
  const log: Log = { ...SILENT_LOG, error: (text, fields) => lines.push(`${text} ${fields?.['file']}`) }
  const onFailure = (error: Error): never => {
    throw error
  }
  const opened = await MessageLog.open({ disk, crc32, log, nodeId: 'n', salt, onFailure, ...SIZES })
  return { ...opened, lines, indexes: [...(opened.recovered.get(QUEUE)?.indexes ?? [])] }
}

/** Four segments of one run, a block for each message; all but the newest have a summary. */
async function filled(count = COUNT) {
  const disk = new MemoryDisk()
  const { log } = await open(disk, 1234)
  const positions: Position[] = []
  for (let i = 1; i <= count; i += 1) {
    positions.push(writeMessage(log, Buffer.from(`message ${i} `.padEnd(900)), [[QUEUE, i]]).position)
    log.flush()
    await vi.waitFor(() => expect(log.durableSequence).toBe(log.appendedSequence), { interval: 1, timeout: 20_000 })
  }
  const names = [...disk.files].filter(([, bytes]) => bytes.includes('message ')).map(([name]) => name)
  await vi.waitFor(
    () => {
      log.maintain()
      expect([...disk.files.keys()].filter((name) => name.endsWith('summary'))).toHaveLength(names.length - 1)
    },
    { interval: 1, timeout: 20_000 },
  )
  return { disk, log, positions, names }
}

const HARMS = {
  'a bit has changed': (bytes: Buffer) => bytes.writeUInt8(bytes.readUInt8(15) ^ 4, 15),
  'its sector is zeroes': (bytes: Buffer) => bytes.fill(0, 0, 512),
  'its sector is noise': (bytes: Buffer) => bytes.fill(0x5a, 0, 512),
}

test.for(Object.entries(HARMS))('a header costs no message, and is whole again, when %s', async ([, harm]) => {
  for (const index of [0, 1, 3]) {
    const { disk, log, names } = await filled()
    await log.close()
    const name = names[index] as string
    const header = Buffer.from(disk.files.get(name)?.subarray(0, 512) ?? [])
    harm(disk.files.get(name) as Buffer)
    const start = await open(disk, 99)
    expect([start.indexes.length, start.lines]).toEqual([COUNT, [`part of the message log is damaged ${name}`]])
    expect(disk.files.get(name)?.subarray(0, 512)).toEqual(header)
  }
})

test('the first page of a file costs the messages in it', async () => {
  const { disk, log, names } = await filled()
  await log.close()
  const name = names[1] as string
  disk.files.delete(name.replace('segment', 'summary'))
  disk.files.get(name)?.fill(0, 0, 4096)
  expect((await open(disk, 99)).indexes).toHaveLength(COUNT - 4)
})

test('the only segment is known by what is left of its header, and by nothing else', async () => {
  const { disk, log, names } = await filled(10)
  await log.close()
  const bytes = (): Buffer => disk.files.get(names[0] as string) as Buffer
  HARMS['a bit has changed'](bytes())
  const start = await open(disk, 99)
  expect(start.indexes).toHaveLength(10)
  await start.log.close()
  HARMS['its sector is noise'](bytes())
  await expect(open(disk, 99)).rejects.toThrow('not a Warren log file')
})

test('a file that was given back stays so', async () => {
  const { disk, log, positions, names } = await filled()
  for (const position of positions.slice(0, 40)) log.release(position)
  await vi.waitFor(() => {
    log.flush()
    expect(disk.files.get(names[0] as string)?.readUInt32BE(0)).toBe(0)
  }, 20_000)
  await log.close()
  const start = await open(disk, 99)
  expect([start.indexes.includes(1), start.lines]).toEqual([false, []])
})

test('so does one with a message in it that looks like a block of a later segment', async () => {
  const { disk, log, names } = await filled(10)
  await log.close()
  const forged = Buffer.alloc(BLOCK_HEADER_BYTES)
  sealEntryBlock(forged, forged.length, 99, NO_ENTRIES, ownerOf('segment', { id: 3, nodeId: 'n', salt: 0 }, crc32))
  const spare = Buffer.alloc(SIZES.segmentBytes)
  forged.copy(spare, 1000)
  disk.files.set('messages-000099.segment', spare)
  const start = await open(disk, 99)
  expect([names.length, start.indexes.length, start.lines]).toEqual([1, 10, []])
})

test('the oldest file is missed when somebody has removed it', async () => {
  const { disk, log, names } = await filled()
  await log.close()
  disk.files.delete(names[0] as string)
  const start = await open(disk, 99)
  expect(start.lines).toEqual([`message log segment missing: its messages are lost ${names[0]}`])
  expect(start.indexes.at(-1)).toBe(COUNT)
})

test.each([0, 1, 3])('an unreadable first page of segment %d costs only the messages in it', async (index) => {
  const { disk, log, names } = await filled()
  await log.close()
  const name = names[index] as string
  disk.isUnreadable = (file, from) => file === name && from < 4096
  const start = await open(disk, 99)
  expect(start.indexes.length).toBeGreaterThanOrEqual(COUNT - 4)
  expect(start.lines).toContain(`message log read failed: treating the unreadable range as damaged ${name}`)
})

test('a file whose header can be neither read nor rebuilt is not recycled', async () => {
  const { disk, log } = await filled(10)
  await log.close()
  disk.isUnreadable = (file, from) => file.endsWith('segment') && from < 4096
  await expect(open(disk, 99)).rejects.toThrow('the header cannot be read or rebuilt')
  disk.isUnreadable = () => false
  expect((await open(disk, 99)).indexes).toHaveLength(10)
})

test('a bad sector in a spare file does not stop the start', async () => {
  const { disk, log } = await filled(10)
  await log.close()
  const spare = 'messages-000099.segment'
  disk.files.set(spare, Buffer.alloc(SIZES.segmentBytes))
  disk.isUnreadable = (file, from, to) => file === spare && from < 12_288 && to > 8192
  expect((await open(disk, 99)).indexes).toHaveLength(10)
})
