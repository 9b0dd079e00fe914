/**
 * The stream log on a disk that loses power, fills up, fails and corrupts data. Each seed restarts a log several times
 * and compares it with a model. At the end, a second log copies it as a replica would.
 */
import { crc32 } from 'node:zlib'
import { ChunkBuilder, chunkBytes, chunkEndIndex, EntryCursor, type TrackingEntry } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { DiskFullError, SeededRandom, SILENT_LOG } from '@warren/kernel'
import { type StreamLog, type StreamReader, type StreamSettings, StreamStore } from '@warren/storage'
import { expect, test } from 'vitest'
import { SimDisk } from './sim-disk.ts'

const FIRST_SEED = Number(process.env['SEEDS_FROM'] ?? 1)
const SEEDS = Number(process.env['SEEDS'] ?? 100)
const LIVES = 5
const MAX_AGE_MS = 40_000

type Message = { key: string; text: string; isDeletion: boolean; endIndex: number; timeMs: number }
type Chunk = { bytes: Buffer; endIndex: number; endOffset: number; epoch: number; tracking: TrackingEntry[] }

function keyOf(entry: EntryCursor) {
  const [key, , body] = entry.buffer.toString('latin1', entry.start, entry.end).split(':')
  return key === '' ? undefined : { key, isDeletion: body === '' }
}

class Run {
  readonly #random: SeededRandom
  readonly #timers = new ManualTime({ startMs: 0, soonIsTimer: true })
  readonly #settings: StreamSettings
  #disk: SimDisk
  #store: StreamStore
  #log: StreamLog
  #chunks: Chunk[] = []
  /** By offset. */
  #messages: Message[] = []
  #durableIndex = 0
  #commitIndex = 0
  #epoch = 1
  #skippedMs = 0
  #isCutting = false
  #hasFailed = false
  #follower: StreamReader
  #followedOffset = 0

  constructor(seed: number) {
    const random = new SeededRandom(seed)
    for (let i = 0; i < 8; i += 1) random.next()
    this.#random = random
    this.#disk = new SimDisk({ timers: this.#timers, random })
    this.#settings = {
      segmentBytes: [700, 3000, 20_000][random.below(3)],
      maxBytes: random.next() < 0.2 ? 8000 : undefined,
      maxAgeMs: random.next() < 0.2 ? MAX_AGE_MS : undefined,
      compaction: random.next() < 0.5 ? { keyOf, intervalMs: 2000, deletionMs: 5000 } : undefined,
    }
  }

  async life(): Promise<void> {
    await this.recover()
    if (this.#chance(0.3)) await this.#damageAndRepair()
    if (this.#chance(0.15)) this.#failSoon()
    else if (this.#chance(0.25)) this.#fillSoon()
    for (let turn = this.#random.below(120); turn > 0; turn -= 1) {
      if (!this.#isCutting) this.#act()
      for (let i = this.#random.below(10); i > 0; i -= 1) await this.#timers.nextTimer()
      this.#follow()
    }
    if (this.#chance(0.2)) await this.#timers.until(this.#store.close())
    this.#disk.fault = () => undefined
    this.#disk = this.#chance(0.6) ? this.#disk.crash() : this.#disk.restart()
  }

  async recover(): Promise<void> {
    const clock = { nowMs: () => this.#nowMs, wallMs: () => this.#nowMs }
    const onFailure = (error: Error) => {
      if (error.message !== 'planned' && (error.cause as Error)?.message !== 'planned') throw error
      this.#hasFailed = true
    }
    const sizes = { cacheBytes: 2000, indexIntervalBytes: 600, readBytes: 1024, compactionKeyBytes: 1500 }
    const options = { disk: this.#disk, crc32, clock, log: SILENT_LOG, onFailure, ...sizes }
    this.#store = await this.#timers.until(StreamStore.open(options))
    const log = await this.#timers.until(this.#store.openLog('stream', this.#settings))
    this.#log = log
    this.#isCutting = false
    this.#hasFailed = false
    this.#epoch += 1
    expect(log.endIndex, 'the recovered end').toBeGreaterThanOrEqual(this.#durableIndex)
    this.#cutModel(log.endIndex)
    expect([log.endIndex, log.damaged]).toEqual([this.#chunks.at(-1)?.endIndex ?? 0, []])
    this.#durableIndex = log.endIndex
    log.onSynced = () => {
      if (log !== this.#log) return
      expect(this.#hasFailed, 'a sync after a failure').toBe(false)
      this.#durableIndex = log.syncedIndex
    }
    await this.#verify(log)
    this.#followedOffset = this.#random.below(log.endOffset + 1)
    this.#follower = log.reader({ offset: this.#followedOffset }, () => undefined)
  }

  /** Copies the log in two parts, with a compaction between them. */
  async copy(): Promise<void> {
    const source = this.#log
    const copy = await this.#timers.until(this.#store.openLog('copy', { ...this.#settings, segmentBytes: 2000 }))
    this.#commitIndex = source.endIndex
    for (const limit of [source.endIndex / 2, source.endIndex]) {
      if (copy.endIndex < source.firstIndex || copy.mayMissDeletions) {
        expect(await this.#timers.until(source.base().then(({ bytes }) => copy.reset(bytes)))).toBe(true)
      }
      await this.#readAll(source, { index: copy.endIndex }, limit, (bytes) => {
        expect(copy.appendChunks(Buffer.from(bytes))).toBe(true)
      })
      copy.flush()
      source.commit(source.endIndex)
      await this.#timers.until(source.compact())
      while (await this.#timers.nextTimer());
    }
    expect([copy.syncedIndex, copy.commonIndex(source.epochs, source.endIndex)]).toEqual([
      source.endIndex,
      source.endIndex,
    ])
    await this.#verify(copy)
    await this.#verifyCompacted()
  }

  get #nowMs(): number {
    return Math.floor(this.#timers.nowMs()) + this.#skippedMs + 1
  }

  #chance(probability: number): boolean {
    return this.#random.next() < probability
  }

  #act(): void {
    const log = this.#log
    const choice = this.#random.below(100)
    if (choice < 60) this.#append()
    else if (choice < 80) {
      this.#commitIndex = Math.max(this.#commitIndex, this.#boundaryBelow(this.#durableIndex))
      log.commit(this.#commitIndex)
    } else if (choice < 94) {
      this.#skippedMs += 1000
      this.#store.maintain()
    } else if (choice < 96) void log.compact()
    else this.#truncate()
  }

  #boundaryBelow(index: number): number {
    return this.#chunks.filter((chunk) => chunk.endIndex <= index).at(-1 - this.#random.below(6))?.endIndex ?? 0
  }

  #append(): void {
    const builder = new ChunkBuilder()
    const messages = Array.from({ length: this.#random.below(5) }, () => {
      const key = this.#chance(0.1) ? '' : `k${this.#random.below(25)}`
      const body = this.#chance(0.15) ? '' : 'x'.repeat(1 + this.#random.below(this.#chance(0.05) ? 2000 : 150))
      return { key, isDeletion: body === '', text: `${key}:${this.#random.below(1e9)}:${body}` }
    })
    for (const { text } of messages) builder.addMessage(Buffer.from(text), 0, text.length)
    const tracking = messages.length === 0 || this.#chance(0.3) ? [this.#trackingEntry()] : []
    for (const entry of tracking) builder.track(entry)
    const bytes = this.#log.append(builder, this.#epoch)
    const { endIndex, endOffset, lastTimeMs: timeMs } = this.#log
    this.#messages.push(...messages.map((message) => ({ ...message, endIndex, timeMs })))
    expect(endOffset).toBe(this.#messages.length)
    this.#chunks.push({ bytes, endIndex, endOffset, epoch: this.#epoch, tracking })
    if (this.#chance(0.7)) this.#log.flush()
  }

  #trackingEntry(): TrackingEntry {
    const name = `n${this.#random.below(8)}`
    const value = this.#chance(0.15) ? undefined : BigInt(this.#random.below(5))
    if (this.#chance(0.03))
      return { kind: 'head', name: '', value: BigInt(this.#random.below(this.#messages.length + 1)) }
    if (this.#chance(0.3)) return { kind: 'state', name, value: value?.toString() }
    return { kind: this.#chance(0.5) ? 'offset' : 'sequence', name, value }
  }

  #truncate(): void {
    const log = this.#log
    const index = Math.max(this.#commitIndex, this.#boundaryBelow(log.endIndex))
    this.#isCutting = true
    this.#durableIndex = Math.min(this.#durableIndex, index)
    void log.truncate(index).then(() => {
      expect(log.endIndex).toBe(index)
      this.#cutModel(index)
      this.#isCutting = false
      this.#epoch += 1
    })
  }

  #cutModel(index: number): void {
    this.#chunks = this.#chunks.filter((chunk) => chunk.endIndex <= index)
    this.#messages.length = this.#chunks.at(-1)?.endOffset ?? 0
  }

  #failSoon(): void {
    let operations = this.#random.below(60)
    this.#disk.fault = (operation) => {
      if (operation !== 'write' && operation !== 'sync') return undefined
      operations -= 1
      return operations === 0 ? new Error('planned') : undefined
    }
  }

  #fillSoon(): void {
    const fromMs = this.#timers.nowMs() + this.#random.below(200)
    const untilMs = fromMs + this.#random.below(400)
    this.#disk.fault = (operation) => {
      const isFull = this.#timers.nowMs() > fromMs && this.#timers.nowMs() < untilMs
      return isFull && (operation === 'write' || operation === 'make') ? new DiskFullError('full') : undefined
    }
  }

  /** A reader that stays open while everything else goes on. */
  #follow(): void {
    const batch = this.#chance(0.5) ? this.#follower.read(this.#commitIndex, 500) : undefined
    expect(this.#follower.damage).toBeUndefined()
    if (batch === undefined) return
    this.#followedOffset = this.#check(batch.bytes, this.#followedOffset, new Map())
    batch.release()
  }

  /** Checks the messages from `nextOffset` on and the gaps between them, and returns the next offset. */
  #check(bytes: Buffer, nextOffset: number, table: Map<string, number>): number {
    let next = nextOffset
    for (let at = 0; at < bytes.length; at += chunkBytes(bytes, at)) {
      for (const entry = new EntryCursor().open(bytes, at); entry.next();) {
        const message = this.#messages[entry.offset]
        if (bytes.toString('latin1', entry.start, entry.end) !== message.text)
          throw new Error(`${entry.offset} differs`)
        for (; next < entry.offset; next += 1) this.#checkRemoved(next)
        next = Math.max(next, entry.offset + 1)
        table.set(message.key, entry.offset)
      }
    }
    return next
  }

  #checkRemoved(offset: number): void {
    const { key, isDeletion, endIndex, timeMs } = this.#messages[offset]
    const { maxBytes, maxAgeMs, compaction } = this.#settings
    const committed = this.#chunks.filter((chunk) => chunk.endIndex <= this.#commitIndex)
    const isSuperseded = this.#messages
      .slice(offset + 1, committed.at(-1)?.endOffset)
      .some((later) => later.key === key)
    const reasons = [
      maxBytes !== undefined && offset < this.#log.firstOffset,
      maxAgeMs !== undefined && this.#nowMs - timeMs >= maxAgeMs,
      compaction !== undefined && key !== '' && (isSuperseded || (isDeletion && this.#nowMs - timeMs > 5000)),
      committed.some(({ tracking }) => tracking.some((entry) => entry.kind === 'head' && entry.value > offset)),
    ]
    if (endIndex > this.#commitIndex || !reasons.includes(true)) throw new Error(`offset ${offset} is missing`)
  }

  async #readAll(log: StreamLog, from, limitIndex: number, take: (bytes: Buffer) => void): Promise<void> {
    const reader = log.reader(from, () => undefined)
    for (let isReading = true; isReading;) {
      const batch = reader.read(limitIndex)
      if (batch !== undefined) take(batch.bytes)
      else {
        isReading = await this.#timers.nextTimer()
      }
      batch?.release()
    }
    reader.close()
  }

  async #verify(log: StreamLog): Promise<void> {
    const tables = { sequence: new Map(), offset: new Map(), state: new Map(), head: new Map() }
    for (const { kind, name, value } of this.#chunks.flatMap((chunk) => chunk.tracking)) {
      if (value === undefined) tables[kind].delete(name)
      else tables[kind].set(name, value)
    }
    const { sequences, offsets, states } = log.tracking
    expect([sequences, offsets, states]).toEqual([tables.sequence, tables.offset, tables.state])
    expect(log.epochs.map(({ epoch }) => epoch)).toEqual([...new Set(this.#chunks.map(({ epoch }) => epoch))])
    const table = new Map<string, number>()
    let next = 0
    await this.#readAll(log, { offset: 0 }, log.endIndex, (bytes) => {
      next = this.#check(bytes, next, table)
    })
    for (; next < this.#messages.length; next += 1) this.#checkRemoved(next)
    for (const [key, offset] of table) {
      expect(offset, `the value of ${key}`).toBe(this.#messages.findLastIndex((message) => message.key === key))
    }
    if (this.#settings.compaction === undefined) {
      const timeMs = this.#random.below(this.#nowMs)
      const offset = this.#messages.filter((message) => message.timeMs < timeMs).length
      expect(await this.#timers.until(log.offsetAt(timeMs))).toBe(Math.max(offset, log.firstOffset))
    }
  }

  async #verifyCompacted(): Promise<void> {
    if (this.#settings.compaction === undefined) return
    const keys: string[] = []
    await this.#readAll(this.#log, { offset: 0 }, this.#log.endIndex, (bytes) => {
      for (let at = 0; at < bytes.length; at += chunkBytes(bytes, at)) {
        for (const entry = new EntryCursor().open(bytes, at); entry.next();)
          keys.push(keyOf(entry)?.key ?? `${entry.offset}`)
      }
    })
    expect(keys).toEqual([...new Set(keys)])
  }

  /** Flips a bit in any file. A damaged chunk is found by reading, and is repaired from the model. */
  async #damageAndRepair(): Promise<void> {
    const log = this.#log
    this.#store.maintain()
    while (await this.#timers.nextTimer());
    const directory = await this.#disk.subdirectory('stream')
    const names = await this.#timers.until(directory.list())
    const name = names[this.#random.below(names.length)]
    if (name === undefined) return
    const bytes = await this.#timers.until(directory.sizeOf(name))
    if (bytes > 0 && !directory.isRotten(name, 0, bytes)) directory.rot(name, this.#random.below(bytes))
    await this.#readAll(log, { index: log.firstIndex }, log.endIndex, () => undefined)
    for (const damage of log.damaged) {
      const copies = this.#chunks
        .filter(({ bytes }) => chunkEndIndex(bytes) > damage.firstIndex)
        .map(({ bytes }) => bytes)
      expect(await this.#timers.until(log.repair(damage, Buffer.concat(copies)))).toBe(true)
    }
    await this.#verify(log)
  }
}

test('chunks that a restart finds only in the page cache survive the next power loss', async () => {
  const timers = new ManualTime({ startMs: 0, soonIsTimer: true })
  const open = async (disk: SimDisk) => {
    const store = await StreamStore.open({ disk, crc32, clock: timers, log: SILENT_LOG, onFailure() {} })
    return store.openLog('stream', { segmentBytes: 10_000 })
  }
  let found = 0
  for (let seed = 1; seed <= 10; seed += 1) {
    const disk = new SimDisk({ timers, random: new SeededRandom(seed) })
    const log = await timers.until(open(disk))
    for (const builder of [new ChunkBuilder(), new ChunkBuilder()]) {
      log.append(builder, 1)
      log.flush()
      while (await timers.nextTimer());
      disk.fault = (operation) => (operation === 'sync' ? new Error('planned') : undefined)
    }
    disk.fault = () => undefined
    const restarted = disk.restart()
    const { syncedIndex } = await timers.until(open(restarted))
    expect((await timers.until(open(restarted.crash('allLost')))).syncedIndex).toBe(syncedIndex)
    if (syncedIndex === 2) found += 1
  }
  expect(found).toBeGreaterThan(0)
})

test('a stream keeps every synced message, its tracking state and its epochs through crashes', async () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed += 1) {
    const run = new Run(seed)
    try {
      for (let life = 0; life < LIVES; life += 1) await run.life()
      await run.recover()
      await run.copy()
    } catch (error) {
      throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error })
    }
  }
})
