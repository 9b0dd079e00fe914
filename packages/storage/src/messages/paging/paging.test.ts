import { crc32 } from 'node:zlib'
import { MemoryDisk, writeMessage } from '@warren/fakes'
import { type Epoch, type LogIndex, NO_TTL, type Position, type QueueUid, SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { MessageLog } from '../message-log.ts'

const QUEUE = 7 as QueueUid
const PAGE_BYTES = 2048
const BODY_BYTES = 100
/** A busy machine takes its time. */
const PATIENCE = { interval: 1, timeout: 20_000 }

async function open(disk: MemoryDisk, memoryBytes: number) {
  const onFailure = vi.fn<(error: Error) => void>()
  const sizes = { segmentBytes: 65_536, pageBytes: PAGE_BYTES, memoryBytes }
  return { ...(await MessageLog.open({ disk, crc32, log: SILENT_LOG, onFailure, ...sizes })), onFailure }
}

function bodyOf(i: number): Buffer {
  return Buffer.from(`message ${i} `.padEnd(BODY_BYTES, String(i)))
}

async function fill(log: MessageLog, from: number, to: number, isDurable = true): Promise<Position[]> {
  const positions: Position[] = []
  for (let i = from; i < to; i += 1) {
    positions.push(writeMessage(log, bodyOf(i), isDurable ? [[QUEUE, i]] : []).position)
    if (i % 10 === 0) await synced(log)
  }
  await synced(log)
  return positions
}

async function synced(log: MessageLog): Promise<void> {
  log.flush()
  await vi.waitFor(() => expect(log.durableSequence).toBe(log.appendedSequence), PATIENCE)
}

async function read(log: MessageLog, position: Position): Promise<string> {
  if (!log.isInMemory(position)) await new Promise<void>((resolve) => log.fetch(position, resolve))
  log.locate(position)
  const { buffer, contentStart, contentEnd } = log.located
  return buffer.toString('utf8', contentStart, contentEnd)
}

/** Until what is not needed has left. */
async function settled(log: MessageLog, bytes: number): Promise<void> {
  await vi.waitFor(() => {
    log.maintain()
    expect(log.contentBytes).toBeLessThanOrEqual(bytes)
  }, PATIENCE)
}

test.each([true, false])(
  'a huge message is checksummed in steps, and comes back as it was (durable: %s)',
  async (isDurable) => {
    const disk = new MemoryDisk()
    const pause = vi.fn(async () => {})
    const options = { disk, crc32, log: SILENT_LOG, onFailure: vi.fn(), segmentBytes: 65_536, memoryBytes: 8192, pause }
    const { log } = await MessageLog.open(options)
    const body = Buffer.alloc(9_000_001, 'huge message ')
    const { position } = writeMessage(log, body, isDurable ? [[QUEUE, 1]] : [])
    pause.mockClear()
    await synced(log)
    await vi.waitFor(() => {
      log.maintain()
      expect(log.paging.isPagedOut(position)).toBe(true)
    }, PATIENCE)
    expect((await read(log, position)) === String(body)).toBe(true)
    expect(pause.mock.calls.length).toBeGreaterThanOrEqual(10)
    await log.close()
    // Recovery verifies the checksum in one step.
    const again = await MessageLog.open({ ...options, memoryBytes: undefined })
    expect(again.recovered.get(QUEUE)?.positions.length ?? 0).toBe(isDurable ? 1 : 0)
    expect(again.log.damage.hasAny).toBe(false)
    await again.log.close()
  },
)

test('compaction moves a huge message to a new segment without copying it in memory', async () => {
  const options = { disk: new MemoryDisk(), crc32, log: SILENT_LOG, onFailure: vi.fn(), segmentBytes: 1_000_000 }
  const { log } = await MessageLog.open({ ...options, diskSlackBytes: 0 })
  const body = Buffer.alloc(8_400_000, 'huge message ')
  const { position } = writeMessage(log, body, [[QUEUE, 1]])
  log.locate(position)
  const { buffer } = log.located
  const checksum = () => buffer.readUInt32BE(4)
  await synced(log)
  const before = checksum()
  for (let i = 2; i < 14; i += 1)
    log.release(writeMessage(log, Buffer.alloc(600_000), [[(QUEUE + 1) as QueueUid, i]]).position)
  await vi.waitFor(() => {
    log.maintain()
    expect(checksum()).not.toBe(before)
  }, PATIENCE)
  await log.close()
  const again = await MessageLog.open(options)
  const [recovered] = again.recovered.get(QUEUE).positions
  expect((await read(again.log, recovered)) === String(body)).toBe(true)
  await again.log.close()
})

test.each([true, false])(
  'contents beyond the budget leave memory, and come back as they were (durable: %s) (PAGING-1)',
  async (isDurable) => {
    const { log, onFailure } = await open(new MemoryDisk(), 4 * PAGE_BYTES)
    const positions = await fill(log, 1, 500, isDurable)
    await settled(log, 5 * PAGE_BYTES)
    const evicted = positions.filter((position) => !log.isInMemory(position))
    expect(evicted.length).toBeGreaterThan(400)
    expect(() => log.locate(evicted[0] as Position)).toThrow('paged out')

    for (const [i, position] of positions.entries()) expect(await read(log, position)).toBe(bodyOf(i + 1).toString())
    for (const position of positions) log.release(position)
    expect([log.liveMessages, log.liveBytes]).toEqual([0, 0])
    expect(onFailure).not.toHaveBeenCalled()
    await log.close()
  },
)

test('at rest a backlog keeps no more memory than an eighth of the budget and a slab, wherever its rest lay', async () => {
  const { log } = await open(new MemoryDisk(), 512 * PAGE_BYTES)
  const positions = await fill(log, 1, 4000)
  expect(log.memoryBytes).toBeGreaterThan(250 * PAGE_BYTES)
  log.maintain()
  // Those that are looked at stay longest: some of each slab.
  for (const [i, position] of positions.entries()) if (i % 100 === 0) log.isInMemory(position)
  await vi.waitFor(() => {
    log.maintain()
    expect(log.memoryBytes).toBeLessThanOrEqual((64 + 33) * PAGE_BYTES)
  }, PATIENCE)
  await log.close()
})

test.each([true, false])(
  'an idle log frees all pages, but not one with a live message (durable: %s)',
  async (isDurable) => {
    const { log } = await open(new MemoryDisk(), 512 * PAGE_BYTES)
    const idle = async (): Promise<void> => {
      for (let second = 0; second < 60; second += 1) {
        log.maintain()
        await synced(log)
      }
    }
    const positions = await fill(log, 1, 200, isDurable)
    const last = positions.pop() as Position
    for (const position of positions) log.release(position)
    await idle()
    expect(await read(log, last)).toBe(bodyOf(199).toString())
    log.release(last)
    await idle()
    expect(log.memoryBytes).toBe(0)
    const [next] = await fill(log, 200, 201, isDurable)
    expect(await read(log, next as Position)).toBe(bodyOf(200).toString())
    await log.close()
  },
)

test('who asks for one after the other finds the next ones here, and no more of them than the budget allows', async () => {
  const { log } = await open(new MemoryDisk(), 16 * PAGE_BYTES)
  const positions = await fill(log, 1, 1000)
  await settled(log, 3 * PAGE_BYTES)
  let asked = 0
  let highest = 0
  for (const position of positions) {
    if (!log.isInMemory(position)) {
      asked += 1
      await new Promise<void>((resolve) => log.fetch(position, resolve))
      await vi.waitFor(() => expect(log.paging.isReading).toBe(false), PATIENCE)
    }
    log.locate(position)
    highest = Math.max(highest, log.contentBytes)
  }
  const pages = (log.liveBytes / PAGE_BYTES) | 0
  expect(asked).toBeLessThan(pages / 3)
  expect(highest).toBeLessThanOrEqual(18 * PAGE_BYTES)
  await log.close()
})

test('a message is let go without being read back, and its head can be read all the while', async () => {
  const { log } = await open(new MemoryDisk(), 0)
  const positions = await fill(log, 1, 300)
  await settled(log, 2 * PAGE_BYTES)
  const [first, second] = positions as [Position, Position]
  log.retain(second, 1)
  log.readHead(first)
  expect(log.head).toEqual({ arrivalMs: 1, ttlMs: NO_TTL, priority: 0, flags: 0 })
  log.release(first)
  log.release(second)
  expect(() => log.readHead(first)).toThrow('outlived')
  expect(await read(log, second)).toBe(bodyOf(2).toString())
  for (const position of positions.slice(1)) log.release(position)
  expect([log.liveMessages, log.liveBytes, log.contentBytes]).toEqual([0, 0, PAGE_BYTES])
  await log.close()
})

test.each([true, false])(
  'a file may go while it is opened to be read, once nobody needs it (durable: %s)',
  async (isDurable) => {
    const disk = new MemoryDisk()
    const { log, onFailure } = await open(disk, 0)
    const positions = await fill(log, 1, 300, isDurable)
    await settled(log, 2 * PAGE_BYTES)
    vi.spyOn(disk, 'open').mockImplementationOnce(async (name) => {
      for (const position of positions) log.release(position)
      throw new Error(`${name}: no such file`)
    })
    await new Promise<void>((resolve) => log.fetch(positions[0] as Position, resolve))
    expect(onFailure).not.toHaveBeenCalled()
    expect([log.liveMessages, log.liveBytes]).toEqual([0, 0])
    await log.close()
  },
)

test('a start keeps no more in memory than the budget, and everything can be read', async () => {
  const disk = new MemoryDisk()
  const { log } = await open(disk, 0)
  await fill(log, 1, 600)
  const indexes = Float64Array.of(1, 200)
  log.appendSettle(QUEUE, 1 as Epoch, 0 as LogIndex, indexes, Float64Array.of(50, 100), 2)
  await log.close()
  expect(disk.openFiles).toBe(0)

  const again = await open(disk, 3 * PAGE_BYTES)
  expect(again.log.contentBytes).toBeLessThanOrEqual(4 * PAGE_BYTES)
  const found = again.recovered.get(QUEUE)
  expect(found?.indexes.length).toBe(449)
  for (const [i, position] of [...(found?.positions ?? [])].entries()) {
    expect(await read(again.log, position as Position)).toBe(bodyOf(found?.indexes[i] as number).toString())
    expect(found?.bodies[i]).toBe(BODY_BYTES)
  }
  await again.log.close()
  expect(disk.openFiles).toBe(0)
})

test('what transient messages take of the disk goes with them, and with the process', async () => {
  const disk = new MemoryDisk()
  const { log } = await open(disk, 0)
  const before = disk.files.size
  const positions = await fill(log, 1, 3000, false)
  await settled(log, 2 * PAGE_BYTES)
  expect(disk.files.size).toBeGreaterThan(before + 3)
  const left = positions.splice(-100)
  for (const position of positions) log.release(position)
  await vi.waitFor(() => expect(disk.files.size).toBeLessThanOrEqual(before + 2), 20_000)
  expect(await read(log, left[0] as Position)).toBe(bodyOf(2900).toString())

  const killed = new MemoryDisk()
  for (const [name, bytes] of disk.files) killed.files.set(name, Buffer.from(bytes))
  const again = await open(killed, 0)
  expect(again.recovered.size).toBe(0)
  await again.log.close()
  await log.close()
})

test('a single pass pages out the pages behind it, except those of which it reads only a few messages', async () => {
  const { log } = await open(new MemoryDisk(), 64 * PAGE_BYTES)
  const positions = await fill(log, 1, 300)
  const inMemory = () => positions.filter((position) => !log.paging.isPagedOut(position)).length
  log.maintain()
  for (const stride of [1, 5]) {
    const pass = log.paging.singlePass()
    for (let at = 0; at < positions.length; at += stride) {
      pass.pageOutPassed()
      await read(log, positions[at])
      pass.visit(positions[at])
    }
    if (stride === 1) expect(inMemory()).toBeLessThan(positions.length / 4)
    else expect(inMemory()).toBeGreaterThan(positions.length * 0.9)
  }
  await log.close()
})

test('a page that was read back stays in memory until its reader has accessed it (PAGING-2)', async () => {
  const { log } = await open(new MemoryDisk(), 0)
  const [first] = await fill(log, 1, 100)
  await settled(log, PAGE_BYTES)
  await new Promise<void>((resolve) => log.fetch(first, resolve))
  await fill(log, 100, 200)
  expect(log.isInMemory(first)).toBe(true)
  log.locate(first)
  await settled(log, PAGE_BYTES)
  expect(log.isInMemory(first)).toBe(false)
  await log.close()
})
