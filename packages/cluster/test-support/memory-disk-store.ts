/** A Raft store that survives the crash of its node, and forgets what was not synced by then. */

import type { ManualTime } from '@warren/fakes'
import type { DiskDone } from '@warren/kernel'
import { BLANK_RECOVERY, type RaftEntry, type RaftRecovery, type RaftStore } from '../src/index.ts'

const SYNC_MS = 2

export class MemoryDiskStore implements RaftStore {
  readonly #time: ManualTime
  #durable: RaftRecovery = BLANK_RECOVERY
  #epoch = 0
  syncMs = SYNC_MS
  persists = 0
  snapshots = 0
  failNext = false
  /** While the disk is full: the writes that wait for space. */
  #blocked: (() => void)[] | undefined = undefined

  constructor(time: ManualTime) {
    this.#time = time
  }

  get isBlocked(): boolean {
    return (this.#blocked?.length ?? 0) > 0
  }

  fill(): void {
    this.#blocked = []
  }

  free(): void {
    const blocked = this.#blocked ?? []
    this.#blocked = undefined
    for (const finish of blocked) finish()
  }

  /** What a node that boots now finds; calls of the node before are void from here on. */
  recover(): RaftRecovery {
    this.#epoch += 1
    this.#blocked?.splice(0)
    return this.#durable
  }

  wipe(): void {
    this.#epoch += 1
    this.#durable = BLANK_RECOVERY
  }

  /** Loses all but the first entries. */
  keepFirst(count: number): void {
    const { entries, hardState } = this.#durable
    this.#durable = { ...this.#durable, entries: entries.slice(0, count), hardState: { ...hardState, commitIndex: 0 } }
  }

  persist(parts: Parameters<RaftStore['persist']>[0], done: DiskDone): void {
    this.persists += 1
    this.#later(done, () => {
      const { hardState = this.#durable.hardState, entries = [], snapshot } = parts
      let kept = this.#durable.entries
      if (snapshot !== undefined) kept = []
      const first = entries[0]
      if (first !== undefined) kept = [...kept.filter((entry) => entry.index < first.index), ...entries]
      this.#durable = { hardState, entries: kept, snapshot: snapshot ?? this.#durable.snapshot }
    })
  }

  compact(snapshot: Parameters<RaftStore['compact']>[0], done: DiskDone, upTo: number = snapshot.index): void {
    this.snapshots += 1
    this.#later(done, () => {
      const entries: readonly RaftEntry[] = this.#durable.entries.filter((entry) => entry.index > upTo)
      this.#durable = { ...this.#durable, entries, snapshot }
    })
  }

  #later(done: DiskDone, write: () => void): void {
    const epoch = this.#epoch
    const error = this.failNext ? new Error('the disk failed') : undefined
    this.failNext = false
    const finish = (): void => {
      if (epoch !== this.#epoch || this.#blocked?.push(finish) !== undefined) return
      if (error === undefined) write()
      done(error)
    }
    this.#time.after(this.syncMs, finish)
  }
}
