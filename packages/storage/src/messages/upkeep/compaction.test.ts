import { crc32 } from 'node:zlib'
import { MemoryDisk, writeMessage } from '@warren/fakes'
import { type Epoch, type LogIndex, type Position, type QueueUid, SeededRandom, SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { MessageLog } from '../message-log.ts'

const SEEDS = Number(process.env['SEEDS'] ?? 12)
const SEGMENT_BYTES = 8192
const QUEUES = [7, 8, 9]

interface Message {
  readonly position: Position
  readonly body: Buffer
}

async function turns(count: number): Promise<void> {
  for (let i = 0; i < count; i += 1) await new Promise((resolve) => setImmediate(resolve))
}

class Run {
  readonly #random: SeededRandom
  readonly #disk = new MemoryDisk()
  readonly #memoryBytes: number
  readonly #held = new Map<number, Map<number, Message>>(QUEUES.map((uid) => [uid, new Map()]))
  readonly #last = new Map<number, number>()

  constructor(seed: number) {
    this.#random = new SeededRandom(seed)
    this.#memoryBytes = seed % 2 === 0 ? 0 : Number.POSITIVE_INFINITY
  }

  async go(): Promise<void> {
    const { log } = await this.#open()
    log.isSettled = (uid, index) => this.#held.get(uid)?.has(index) !== true
    for (let round = 0; round < 3; round += 1) {
      await this.#publish(log, 50 + this.#random.below(300))
      await this.#settle(log, this.#random.next())
      await this.#rest(log)
    }
    await log.close()
    const { log: again, recovered } = await this.#open()
    for (const uid of QUEUES) {
      const queue = recovered.get(uid as QueueUid)
      const held = this.#held.get(uid) ?? new Map<number, Message>()
      expect([...(queue?.indexes ?? [])]).toEqual([...held.keys()].sort((a, b) => a - b))
      for (const [i, index] of (queue?.indexes ?? []).entries()) {
        const position = queue?.positions[i] as Position
        if (!again.isInMemory(position)) await new Promise<void>((resolve) => again.fetch(position, resolve))
        again.locate(position)
        const { buffer, contentStart, contentEnd } = again.located
        expect(buffer.subarray(contentStart, contentEnd).equals(held.get(index)?.body ?? Buffer.alloc(0))).toBe(true)
      }
    }
    const messages = new Set([...this.#held.values()].flatMap((held) => [...held.values()]))
    expect(again.liveMessages).toBe(messages.size) // Of a message in several queues there is one.
    await again.close()
  }

  #open() {
    const sizes = { segmentBytes: SEGMENT_BYTES, pageBytes: 2048, memoryBytes: this.#memoryBytes }
    const onFailure = (error: Error): never => {
      throw error
    }
    return MessageLog.open({ disk: this.#disk, crc32, log: SILENT_LOG, onFailure, ...sizes })
  }

  async #publish(log: MessageLog, count: number): Promise<void> {
    for (let i = 0; i < count; i += 1) {
      const body = Buffer.alloc(40 + this.#random.below(this.#random.next() < 0.1 ? 1500 : 200), i)
      const uids = this.#random.next() < 0.3 ? QUEUES : [QUEUES[this.#random.below(3)] as number]
      const indexes = new Map(uids.map((uid) => [uid, (this.#last.get(uid) ?? 0) + 1]))
      const targets = Array.from(indexes, ([uid, index]) => [uid as QueueUid, index] as const)
      const { position } = writeMessage(log, body, targets)
      log.retain(position, uids.length - 1)
      const message = { position, body }
      for (const [uid, index] of indexes) {
        this.#last.set(uid, index)
        this.#held.get(uid)?.set(index, message)
      }
      if (i % 10 === 0) log.flush()
      if (i % 10 === 0) await turns(3)
    }
  }

  /** From the oldest, from the newest, in leaps, or in any order. */
  async #settle(log: MessageLog, share: number): Promise<void> {
    for (const [uid, held] of this.#held) {
      const indexes = [...held.keys()]
      const order = this.#random.below(4)
      if (order === 1) indexes.reverse()
      if (order === 2) indexes.sort((a, b) => (a % 7) - (b % 7))
      if (order === 3) for (let i = indexes.length - 1; i > 0; i -= 1) swap(indexes, i, this.#random.below(i + 1))
      for (const [i, index] of indexes.slice(0, Math.ceil(indexes.length * share)).entries()) {
        const firsts = Float64Array.of(index)
        log.appendSettle(uid as QueueUid, 1 as Epoch, 0 as LogIndex, firsts, Float64Array.of(1), 1)
        log.release(held.get(index)?.position as Position)
        held.delete(index)
        if (i % 20 === 0) log.flush()
        if (i % 20 === 0) await turns(3)
      }
    }
  }

  async #rest(log: MessageLog): Promise<void> {
    const excess = (): number => log.diskBytes - 2 * log.liveBytes - 2 * SEGMENT_BYTES
    for (let seconds = 0; seconds < 40 && (seconds < 10 || excess() > 0); seconds += 1) {
      log.maintain()
      await turns(60)
    }
    expect(excess()).toBeLessThanOrEqual(0)
  }
}

function swap(values: number[], i: number, j: number): void {
  const value = values[i] as number // Both are within bounds.
  values[i] = values[j] as number
  values[j] = value
}

test('in whatever order messages go, the disk takes at most twice what is left and two segments (COMPACT-5)', async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    await new Run(seed).go().catch((error: unknown) => {
      throw new Error(`seed ${seed}`, { cause: error })
    })
  }
}, 60_000)

test('a message that is settled now and released later is not copied behind its settlement', async () => {
  const disk = new MemoryDisk()
  const onFailure = (error: Error) => Promise.reject(error)
  const open = () =>
    MessageLog.open({ disk, crc32, log: SILENT_LOG, onFailure, segmentBytes: SEGMENT_BYTES, pageBytes: 2048 })
  const { log } = await open()
  const uid = 7 as QueueUid
  const positions = Array.from({ length: 200 }, (_, i) => writeMessage(log, Buffer.alloc(200), [[uid, i + 1]]).position)
  const resume = log.pauseCompaction()
  log.appendSettle(uid, 1 as Epoch, 0 as LogIndex, Float64Array.of(1), Float64Array.of(200), 1)
  for (const position of positions.slice(1)) log.release(position)
  for (let seconds = 0; seconds < 5; seconds += 1) {
    log.maintain()
    await turns(60)
  }
  log.release(positions[0] as Position)
  resume()
  await log.close()
  const again = await open()
  expect(again.log.liveMessages).toBe(0)
  await again.log.close()
})
