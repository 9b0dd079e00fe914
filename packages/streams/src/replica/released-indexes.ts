/**
 * The index at which each standby replica of this node was last released (decision 0069). A forced promotion resets the
 * consumers' positions to their values at that index.
 *
 * RELEASED-1 A release is confirmed to the leader only once the file has it, so that a position from before the reported
 * lag survives a crash of this node. An index that is old or missing only makes consumers repeat more messages.
 * RELEASED-2 An index is stored with the epoch of the chunk before it, and counts only as far as the log still has that
 * epoch. A log that was truncated or replaced therefore never passes other chunks for released ones.
 */
import { type Disk, errorMessage, type Log, type QueueUid } from '@warren/kernel'
import { parseObject } from '@warren/salvage'
import type { StreamLog } from '@warren/storage'

const FILE = 'released.json'
const FORMAT_VERSION = 1

type Entry = readonly [uid: QueueUid, epoch: number, index: number]

export class ReleasedIndexes {
  readonly #disk: Disk
  readonly #log: Log
  readonly #entries: Map<QueueUid, Entry>
  /** By stream: the callback of its latest release that waits for the next write. */
  readonly #waiting = new Map<QueueUid, () => void>()
  #isDirty = false
  #hasFailed = false
  #writing: Promise<void> | undefined = undefined

  private constructor(disk: Disk, log: Log, entries: readonly Entry[]) {
    this.#disk = disk
    this.#log = log
    this.#entries = new Map(entries.map((entry) => [entry[0], entry]))
  }

  /** `disk` is the directory of the stream logs. */
  static async open(disk: Disk, log: Log): Promise<ReleasedIndexes> {
    const bytes = await disk.readFile(FILE)
    const entries = bytes === undefined ? [] : entriesOf(bytes)
    if (entries === undefined) {
      log.warn('standby stream positions are unreadable: a promotion would repeat more messages', { file: FILE })
    }
    return new ReleasedIndexes(disk, log, entries ?? [])
  }

  /** The index counts only as far as the log still has the epoch with which it was stored. */
  indexIn(uid: QueueUid, log: StreamLog): number {
    const entry = this.#entries.get(uid)
    if (entry === undefined) return 0
    const [, epoch, index] = entry
    return log.commonIndex([{ epoch, firstIndex: 0 }], index)
  }

  /** `log` must be a prefix of the log of the leader that has released `leaderIndex`. */
  record(uid: QueueUid, log: StreamLog, leaderIndex: number): void {
    const index = Math.min(leaderIndex, log.endIndex)
    const epoch = log.epochs.findLast(({ firstIndex }) => firstIndex < index)?.epoch
    if (epoch === undefined || index <= this.indexIn(uid, log)) return

    this.#entries.set(uid, [uid, epoch, index])
    this.#isDirty = true
  }

  /** RELEASED-1. Calls `stored` once the stream's recorded index is on disk. It replaces an earlier call that waits. */
  whenStored(uid: QueueUid, stored: () => void): void {
    if (!this.#isDirty && this.#writing === undefined) {
      stored()
      return
    }

    this.#waiting.set(uid, stored)
    if (!this.#hasFailed) this.#writing ??= this.#write()
  }

  forget(uid: QueueUid): void {
    this.#waiting.delete(uid)
    if (this.#entries.delete(uid)) this.#isDirty = true
  }

  /** Call it about once a second. */
  tick(): void {
    if (this.#isDirty) this.#writing ??= this.#write()
  }

  /** Writes the latest indexes, because a promotion restarts the application. */
  async close(): Promise<void> {
    this.#waiting.clear()
    await this.#writing
    this.tick()
    await this.#writing
  }

  async #write(): Promise<void> {
    const json = JSON.stringify({ formatVersion: FORMAT_VERSION, logs: [...this.#entries.values()] })
    const covered = [...this.#waiting]
    this.#isDirty = false

    const failure = await this.#disk.replaceFile(FILE, Buffer.from(json)).then(() => undefined, errorMessage)
    if (failure !== undefined && !this.#hasFailed) {
      this.#log.warn('cannot store the standby stream positions: retrying', { reason: failure })
    }
    this.#hasFailed = failure !== undefined
    this.#isDirty ||= this.#hasFailed
    this.#writing = undefined
    if (this.#hasFailed) return // The next tick tries again.

    for (const [uid, stored] of covered) {
      if (this.#waiting.get(uid) !== stored) continue
      this.#waiting.delete(uid)
      stored()
    }
    if (this.#waiting.size > 0) this.#writing ??= this.#write()
  }
}

function entriesOf(bytes: Uint8Array): readonly Entry[] | undefined {
  const { formatVersion, logs } = parseObject(bytes) ?? {}
  const isEntry = (entry: unknown): entry is Entry =>
    Array.isArray(entry) && entry.length === 3 && entry.every(Number.isSafeInteger)
  return formatVersion === FORMAT_VERSION && Array.isArray(logs) && logs.every(isEntry) ? logs : undefined
}
