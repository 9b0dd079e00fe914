import { crc32 } from 'node:zlib'
import { MemoryDisk, writeMessage } from '@warren/fakes'
import { type Log, type Position, type QueueUid, SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { MessageLog } from '../message-log.ts'
import type { DamagedMessage } from './damaged-messages.ts'

const QUEUE = 7 as QueueUid
const COUNT = 200
const BODY_BYTES = 100
const ENTRY_BYTES = 12 + 20 + 14 + BODY_BYTES

async function open(disk: MemoryDisk, memoryBytes = Number.POSITIVE_INFINITY, log: Log = SILENT_LOG) {
  const onFailure = vi.fn<(error: Error) => void>()
  const sizes = { segmentBytes: 8192, pageBytes: 2048, memoryBytes }
  return { ...(await MessageLog.open({ disk, crc32, log, onFailure, ...sizes })), onFailure }
}

function bodyOf(i: number): Buffer {
  return Buffer.from(`message ${i} `.padEnd(BODY_BYTES, '.'))
}

async function fill(log: MessageLog, inBlock = 7): Promise<Position[]> {
  const positions: Position[] = []
  for (let i = 1; i <= COUNT; i += 1) {
    positions.push(writeMessage(log, bodyOf(i), [[QUEUE, i]]).position)
    if (i % inBlock === 0 || i === COUNT) {
      log.flush()
      await vi.waitFor(() => expect(log.durableSequence).toBe(log.appendedSequence), { interval: 1, timeout: 20_000 })
    }
  }
  return positions
}

function copyOf(disk: MemoryDisk): MemoryDisk {
  const copy = new MemoryDisk()
  for (const [name, bytes] of disk.files) copy.files.set(name, Buffer.from(bytes))
  return copy
}

/** Where the content of a message begins. */
function locationOf(
  disk: MemoryDisk,
  i: number,
): { readonly name: string; readonly bytes: Buffer; readonly at: number } {
  for (const [name, bytes] of disk.files) {
    const at = bytes.indexOf(`message ${i} `)
    if (at >= 0) return { name, bytes, at }
  }
  throw new Error(`message ${i} is on no disk`)
}

/** What can be read, and what is damaged, by index. */
async function found(disk: MemoryDisk) {
  const lines: string[] = []
  const log: Log = { ...SILENT_LOG, error: (text, fields) => lines.push(text + JSON.stringify(fields)) }
  const { log: messages, recovered } = await open(disk, Number.POSITIVE_INFINITY, log)
  const queue = recovered.get(QUEUE)
  const [whole, damaged]: [number[], number[]] = [[], []]
  for (const [i, index] of (queue?.indexes ?? []).entries()) {
    const position = queue?.positions[i] as Position
    if (messages.isInMemory(position)) {
      messages.locate(position)
      const { buffer, contentStart, contentEnd } = messages.located
      expect(buffer.subarray(contentStart, contentEnd)).toEqual(bodyOf(index))
      whole.push(index)
    } else {
      expect(messages.damage.has(position)).toBe(true)
      damaged.push(index)
    }
  }
  const told: DamagedMessage[] = []
  messages.damage.onFound = (each) => {
    told.push(...each)
    for (const { position } of each) messages.release(position)
  }
  messages.maintain()
  const targets = told.flatMap((message) => message.targets).filter(({ uid }) => uid === QUEUE)
  expect(targets.map(({ index }) => index).sort((a, b) => a - b)).toEqual(damaged)
  await messages.close()
  return { whole, damaged, toldCount: told.length, lines, lastIndex: queue?.lastIndex }
}

function allBut(...indexes: readonly number[]): readonly number[] {
  return Array.from({ length: COUNT }, (_, i) => i + 1).filter((index) => !indexes.includes(index))
}

test('a message that is damaged on disk never comes back from there, and those beside it do (DAMAGE-1, DAMAGE-2, PAGING-3)', async () => {
  const disk = new MemoryDisk()
  const { log, onFailure } = await open(disk, 0)
  const positions = await fill(log)
  await vi.waitFor(() => {
    log.maintain()
    expect(log.isInMemory(positions[49] as Position)).toBe(false)
  }, 20_000)
  const { name, bytes, at } = locationOf(disk, 50)
  bytes.writeUInt8(0, at + 30)
  const told: DamagedMessage[] = []
  log.damage.onFound = (messages) => told.push(...messages)

  for (const [i, position] of positions.entries()) {
    const isWanted = !log.isInMemory(position) && !log.damage.has(position)
    if (isWanted) await new Promise<void>((resolve) => log.fetch(position, resolve))
    expect(log.isInMemory(position), `message ${i + 1}`).toBe(i !== 49)
    expect(log.damage.has(position)).toBe(i === 49)
  }
  const damaged = {
    position: positions[49],
    file: name,
    offset: at - 46,
    targets: [{ uid: QUEUE, index: 50, epoch: 1 }],
  }
  expect(told[0]).toEqual(damaged)
  log.damage.onFound = (messages) => {
    for (const { position } of messages) log.release(position)
  }
  log.maintain()
  expect([log.liveMessages, log.damage.has(positions[48] as Position)]).toEqual([COUNT - 1, false])
  for (const position of positions) if (position !== damaged.position) log.release(position)
  expect([log.liveMessages, log.liveBytes]).toEqual([0, 0])
  expect(onFailure).not.toHaveBeenCalled()
  await log.close()
})

test('wherever a bit of an entry has changed, a start misses that message and no other', async () => {
  const disk = new MemoryDisk()
  const { log } = await open(disk)
  await fill(log)
  await log.close()
  const { at, name } = locationOf(disk, 50)
  for (let byte = at - 46; byte < at - 46 + ENTRY_BYTES; byte += 1) {
    const damaged = copyOf(disk)
    const bytes = damaged.files.get(name)
    bytes?.writeUInt8(bytes.readUInt8(byte) ^ 0x10, byte)
    const start = await found(damaged)
    expect(start.whole, `byte ${byte - at + 46}`).toEqual(allBut(50))
    if (byte >= at - 14) expect([start.damaged, start.lines]).toEqual([[50], []])
    else expect(start.toldCount + start.lines.length, `byte ${byte - at + 46}`).toBe(1)
  }
})

test('a start knows each of the neighbours that are damaged', async () => {
  const disk = new MemoryDisk()
  const { log } = await open(disk)
  await fill(log)
  await log.close()
  const hit = [50, 51, 52, 54]
  for (const i of hit) {
    const { bytes, at } = locationOf(disk, i)
    bytes.writeUInt8(0, at + 30)
  }
  const start = await found(disk)
  expect([start.whole, start.damaged, start.lines]).toEqual([allBut(...hit), hit, []])
})

test('what begins a block may be lost, and so may the last block of a segment', async () => {
  const disk = new MemoryDisk()
  const { log } = await open(disk)
  await fill(log)
  await log.close()
  const segments = [...disk.files].filter(([, bytes]) => bytes[512] !== 0).sort(([a], [b]) => (a < b ? -1 : 1))
  for (const [name, whole] of segments.slice(0, -1)) {
    const blocks: number[] = []
    for (let at = whole.indexOf('WBLK'); at >= 0; at = whole.indexOf('WBLK', at + 1)) blocks.push(at)
    for (const at of [blocks[0], blocks[1], blocks.at(-1)] as number[]) {
      const damaged = copyOf(disk)
      damaged.files.get(name)?.fill(0x55, at, at + 24)
      expect((await found(damaged)).whole, `${name} ${at}`).toEqual(allBut())
    }
    const damaged = copyOf(disk)
    damaged.files.get(name)?.fill(0, 512)
    const { whole: left, lines } = await found(damaged)
    const lost = Array.from({ length: COUNT }, (_, i) => i + 1).filter((i) => whole.includes(`message ${i} `))
    expect(left).toEqual(allBut(...lost))
    expect(lines[0]).toContain('part of the message log is damaged')
  }
})

test('a lost sector costs the messages that had something in it', async () => {
  const disk = new MemoryDisk()
  const { log } = await open(disk)
  await fill(log)
  await log.close()
  const { at, name, bytes } = locationOf(disk, 60)
  const sector = at - (at % 512)
  const hit = Array.from({ length: COUNT }, (_, i) => i + 1).filter((i) => {
    const content = bytes.indexOf(`message ${i} `)
    return content >= 0 && content - 46 < sector + 512 && content + BODY_BYTES > sector
  })
  const damaged = copyOf(disk)
  damaged.files.get(name)?.fill(0, sector, sector + 512)
  const start = await found(damaged)
  expect(hit.length).toBeGreaterThan(2)
  expect(start.whole).toEqual(allBut(...hit))
  expect(start.lastIndex).toBe(COUNT)
})

test.for([7, COUNT])(
  'what a file that was cut short lacks is damaged, never another message: %i a block',
  async (inBlock) => {
    const disk = new MemoryDisk()
    const { log } = await open(disk, 0)
    const positions = await fill(log, inBlock)
    await vi.waitFor(() => {
      log.maintain()
      expect(log.isInMemory(positions[49] as Position)).toBe(false)
    }, 20_000)
    const { name, bytes, at } = locationOf(disk, 20)
    disk.files.set(name, bytes.subarray(0, at))

    const damaged: number[] = []
    for (const [i, position] of positions.entries()) {
      if (!log.isInMemory(position) && !log.damage.has(position))
        await new Promise<void>((resolve) => log.fetch(position, resolve))
      if (log.damage.has(position)) {
        damaged.push(i + 1)
        continue
      }
      log.locate(position)
      const { buffer, contentStart, contentEnd } = log.located
      expect(buffer.toString('latin1', contentStart, contentEnd)).toBe(bodyOf(i + 1).toString())
      log.release(position)
    }
    expect(damaged[0]).toBe(20)
    expect(damaged).toContain(49)
  },
)

test.for(['cut', 'zeroes', 'sector'] as const)('a start is silent about nothing that it misses: %s', async (harm) => {
  const disk = new MemoryDisk()
  const { log } = await open(disk)
  await fill(log)
  await log.close()
  const { name, bytes } = locationOf(disk, 60)
  const offsets = Array.from({ length: 100 }, (_, i) => 600 + i * 61)
  for (let at = bytes.indexOf('WBLK', 600); at >= 0; at = bytes.indexOf('WBLK', at + 1)) offsets.push(at)
  for (const at of offsets) {
    const damaged = copyOf(disk)
    if (harm === 'cut') damaged.files.set(name, Buffer.from(bytes.subarray(0, at)))
    else damaged.files.get(name)?.fill(0, at, harm === 'sector' ? Math.min(at + 512, bytes.length) : undefined)
    const start = await found(damaged)
    const unnamed = COUNT - start.whole.length - start.damaged.length
    const told = start.lines.reduce((sum, line) => sum + Number(/"bytes":(\d+)/.exec(line)?.[1]), 0)
    expect(told, `${unnamed} are missing, from ${at} on`).toBeGreaterThanOrEqual(unnamed * BODY_BYTES)
  }
})
