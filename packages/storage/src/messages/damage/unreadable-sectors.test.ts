import { crc32 } from 'node:zlib'
import { MemoryDisk, writeMessage } from '@warren/fakes'
import { type Log, type Position, type QueueUid, SILENT_LOG } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { MessageLog } from '../message-log.ts'
import type { DamagedMessage } from './damaged-messages.ts'
import { readAround } from './unreadable-sectors.ts'

const QUEUE = 7 as QueueUid
const COUNT = 300
const BODY_BYTES = 400
const ENTRY_BYTES = 12 + 20 + 14 + BODY_BYTES
/** Of any segment: not the one with its header. */
const [BAD_FROM, BAD_TO] = [8192, 12_288]
/** A busy machine takes its time. */
const PATIENCE = { interval: 1, timeout: 20_000 }

async function open(disk: MemoryDisk, memoryBytes: number) {
  const lines: string[] = []
  const report = (text: string, fields: unknown) => lines.push(text + JSON.stringify(fields))
  const log: Log = { ...SILENT_LOG, error: report, warn: report }
  const onFailure = vi.fn<(error: Error) => void>()
  const sizes = { segmentBytes: 32_768, pageBytes: 4096, memoryBytes }
  return { ...(await MessageLog.open({ disk, crc32, log, onFailure, ...sizes })), onFailure, lines }
}

function bodyOf(i: number): Buffer {
  return Buffer.from(`message ${i} `.padEnd(BODY_BYTES, '.'))
}

async function fill(log: MessageLog): Promise<readonly Position[]> {
  const positions: Position[] = []
  for (let i = 0; i < COUNT; i += 1) {
    positions.push(writeMessage(log, bodyOf(i), [[QUEUE, i + 1]]).position)
    if (i % 7 !== 0 && i !== COUNT - 1) continue
    log.flush()
    await vi.waitFor(() => expect(log.durableSequence).toBe(log.appendedSequence), PATIENCE)
  }
  return positions
}

/** Nothing is in memory then, but for what has just come. */
async function pageOut(log: MessageLog): Promise<void> {
  await vi.waitFor(() => {
    log.maintain()
    expect(log.contentBytes).toBeLessThanOrEqual(2 * 4096)
  }, PATIENCE)
}

/** Those of which the medium has anything in the place that fails. */
function hitOn(disk: MemoryDisk): readonly number[] {
  const hit = Array.from({ length: COUNT }, (_, i) => i).filter((i) => {
    for (const [name, bytes] of disk.files) {
      const entry = name.endsWith('segment') ? bytes.indexOf(bodyOf(i)) - (ENTRY_BYTES - BODY_BYTES) : -1
      if (entry > 0) return entry < BAD_TO && entry + ENTRY_BYTES > BAD_FROM
    }
    return false
  })
  expect(hit.length).toBeGreaterThan(10)
  return hit
}

/** Which of them are damaged; all others are as they were. */
async function readAll(log: MessageLog, positions: readonly Position[]): Promise<readonly number[]> {
  const damaged: number[] = []
  for (const [i, position] of positions.entries()) {
    let hasCome = log.isInMemory(position) || log.damage.has(position)
    if (!hasCome) {
      log.fetch(position, () => {
        hasCome = true
      })
    }
    await vi.waitFor(() => {
      if (!hasCome) log.maintain()
      expect(hasCome).toBe(true)
    }, PATIENCE)
    if (log.damage.has(position)) {
      damaged.push(i)
      continue
    }
    log.locate(position)
    const { buffer, contentStart, contentEnd } = log.located
    expect(buffer.subarray(contentStart, contentEnd).equals(bodyOf(i)), `message ${i}`).toBe(true)
  }
  return damaged
}

const failsThere = (name: string, from: number, to: number) =>
  name.endsWith('segment') && from < BAD_TO && to > BAD_FROM

test('what the disk does not give back costs the messages that it hits, and the log goes on', async () => {
  const disk = new MemoryDisk()
  const { log, onFailure, lines } = await open(disk, 0)
  const positions = await fill(log)
  await pageOut(log)
  const told: DamagedMessage[] = []
  log.damage.onFound = (messages, occasion) => {
    if (occasion === 'found') told.push(...messages)
  }
  disk.isUnreadable = failsThere
  const hit = hitOn(disk)
  expect(await readAll(log, positions)).toEqual(hit)
  expect(new Set(told.map(({ position }) => positions.indexOf(position)))).toEqual(new Set(hit))
  expect(told.every(({ file, offset }) => disk.files.get(file)?.readUInt32BE(offset) === ENTRY_BYTES)).toBe(true)
  expect(
    lines.some((line) => line.startsWith('message log read failed: treating') && line.includes('"offset":8192')),
  ).toBe(true)

  log.damage.onFound = (messages) => {
    for (const { position } of messages) log.release(position)
  }
  log.maintain()
  expect(log.liveMessages).toBe(COUNT - hit.length)
  writeMessage(log, bodyOf(COUNT), [[QUEUE, COUNT + 1]])
  log.flush()
  await vi.waitFor(() => expect(log.durableSequence).toBe(log.appendedSequence), PATIENCE)
  expect(onFailure).not.toHaveBeenCalled()
  await log.close()
})

test('a disk that gives everything back when it is asked again has cost nothing', async () => {
  const disk = new MemoryDisk()
  const { log, onFailure } = await open(disk, 0)
  const positions = await fill(log)
  await pageOut(log)
  let failures = 20
  disk.isUnreadable = () => {
    failures -= 1
    return failures > 0 && failures % 4 > 0
  }
  expect(await readAll(log, positions)).toEqual([])
  expect(failures).toBeLessThan(0)
  expect(onFailure).not.toHaveBeenCalled()
  await log.close()
})

test.each([0, Number.POSITIVE_INFINITY])(
  'a start misses what the disk does not give back, and nothing else (budget: %d)',
  async (memoryBytes) => {
    const disk = new MemoryDisk()
    const first = await open(disk, Number.POSITIVE_INFINITY)
    await fill(first.log)
    await first.log.close()
    disk.isUnreadable = failsThere
    const hit = hitOn(disk)
    const segments = [...disk.files].filter(([name, bytes]) => name.endsWith('segment') && bytes[0] !== 0)
    const { log, recovered, lines, onFailure } = await open(disk, memoryBytes)
    const queue = recovered.get(QUEUE)
    const found = new Map(Array.from(queue?.indexes ?? [], (index, i) => [index - 1, queue?.positions[i] as Position]))
    const lost = Array.from({ length: COUNT }, (_, i) => i).filter((i) => {
      const position = found.get(i)
      return position === undefined || log.damage.has(position)
    })
    expect(lost).toEqual(hit)
    expect(lines.filter((line) => line.startsWith('message log read failed: treating')).length).toBe(segments.length)
    expect(onFailure).not.toHaveBeenCalled()
    await log.close()
  },
)

describe('readAround', () => {
  /** A file of 22,000 bytes whose second, third and fifth OS pages are unreadable. */
  async function badFile() {
    const disk = new RecordingDisk()
    const content = Buffer.alloc(22_000, 'abcdefg')
    disk.files.set('file', Buffer.from(content))
    disk.isUnreadable = (_, from, to) => [1, 2, 4].some((page) => from < (page + 1) * 4096 && to > page * 4096)
    return { disk, content, file: await disk.open('file', 'existing') }
  }

  test('an unaligned read returns all readable bytes, and reports adjacent bad OS pages as one range', async () => {
    const { file, content } = await badFile()
    const target = Buffer.alloc(30_000, 0xff)
    const gaps = []

    const length = await readAround(file, target, 1000, (offset, bytes) => gaps.push({ offset, bytes }))

    const expected = content.fill(0, 4096, 12_288).fill(0, 16_384, 20_480).subarray(1000)
    expect(target.subarray(0, length).equals(expected)).toBe(true)
    expect(gaps).toEqual([
      { offset: 4096, bytes: 8192 },
      { offset: 16_384, bytes: 4096 },
    ])
  })

  test.each([0, 4096])('another kind of error at offset %i is not taken for a bad sector', async (offset) => {
    const { disk, file } = await badFile()
    disk.failOnce(new RegExp(`at ${offset}$`), new Error('bad descriptor'))

    await expect(readAround(file, Buffer.alloc(8192), 0, () => {})).rejects.toThrow('bad descriptor')
  })
})
