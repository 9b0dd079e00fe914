/** The Raft store of a simulated node: a model of a disk, or the real RaftLog on a simulated disk. */
import type { RaftEntry, RaftRecovery, RaftStore } from '@warren/cluster'
import { DiskFullError } from '@warren/kernel'
import { CorruptLogError, RaftLog } from '@warren/storage'
import { digestBytes } from '../../checkers/digest.ts'
import type { DurableLog } from '../../checkers/raft-safety.ts'
import { SimDisk } from '../../disk/sim-disk.ts'
import type { SimProcess } from '../../process/sim-process.ts'
import { RaftDisk } from '../../raft/raft-disk.ts'
import type { World } from '../../world/world.ts'

const RESERVE_BYTES = 10_000
const FULL_MS_MAX = 5_000

type Opened = (store: RaftStore, recovery: RaftRecovery) => void
type Persisted = Parameters<RaftStore['persist']>[0]
/** Observes entries that are being written. `termBefore` is the term of the preceding entry, if known. */
export type OnAppend = (entries: readonly RaftEntry[], termBefore: number | undefined) => void

export interface NodeStore {
  /** The state that is certainly on disk. */
  readonly durable: DurableLog
  /** Reads the stored state, and calls `failed` on a disk error. */
  open(opened: Opened, failed: (error: Error) => void): void
  crash(): void
  wipe(): void
  setSyncMs(syncMsMax: number): void
  failSync(): void
  repair(): void
}

export class ModelledStore implements NodeStore {
  readonly #disk: RaftDisk
  readonly #onAppend: OnAppend

  constructor(world: World, process: SimProcess, onAppend: OnAppend) {
    this.#disk = new RaftDisk(world, process)
    this.#onAppend = onAppend
  }

  get durable(): DurableLog {
    return this.#disk
  }

  open(opened: Opened): void {
    const { hardState, entries, snapshot } = this.#disk
    opened(this.#checked(), { hardState, entries: [...entries], snapshot })
  }

  crash(): void {
    this.#disk.crash()
  }

  wipe(): void {
    this.#disk.wipe()
  }

  setSyncMs(syncMsMax: number): void {
    this.#disk.syncMsMax = syncMsMax
  }

  failSync(): void {
    this.#disk.failsNext = true
  }

  repair(): void {
    this.#disk.repair()
  }

  #checked(): RaftStore {
    const disk = this.#disk
    return {
      persist: (parts, done) => {
        tellOfAppend(this.#onAppend, parts, disk)
        disk.persist(parts, done)
      },
      compact: (snapshot, done, upTo) => disk.compact(snapshot, done, upTo),
    }
  }
}

export class RealStore implements NodeStore {
  readonly #world: World
  readonly #process: SimProcess
  #disk: SimDisk
  readonly #onAppend: OnAppend
  #failsNext = false
  #isFull = false
  durable = new NotedLog()

  constructor(world: World, process: SimProcess, onAppend: OnAppend) {
    this.#world = world
    this.#process = process
    this.#onAppend = onAppend
    this.#disk = this.#newDisk()
  }

  open(opened: Opened, failed: (error: Error) => void): void {
    const { life, name } = this.#process
    const salt = this.#world.random.below(2 ** 32)
    RaftLog.open(this.#disk, (bytes, seed) => digestBytes(bytes, seed), {
      nodeId: name,
      salt,
      reserveBytes: RESERVE_BYTES,
    })
      .then(
        (recovered) => {
          if (this.#process.life !== life) return
          const { log, hardState, entries, snapshot } = recovered
          if (hardState.term < this.durable.hardState.term) {
            this.#world.fail(`${name} restarts in term ${hardState.term}, after ${this.durable.hardState.term}`)
          }
          this.durable = new NotedLog()
          this.durable.note({ hardState, snapshot })
          this.durable.note({ entries: entries.filter(({ index }) => index > (snapshot?.index ?? 0)) })
          opened(this.#tracked(log), { hardState, entries, snapshot })
        },
        (error: Error) => {
          if (error instanceof CorruptLogError) this.#world.fail(`${name} refuses its own log: ${error.message}`, error)
          if (this.#process.life === life) failed(error)
        },
      )
      .catch((error: unknown) => this.#world.abort(error))
  }

  crash(): void {
    this.#disk = this.#world.chance(0.5) ? this.#disk.crash() : this.#disk.restart()
  }

  wipe(): void {
    this.#disk = this.#newDisk()
    this.durable = new NotedLog()
  }

  setSyncMs(syncMsMax: number): void {
    this.#disk.extraDelayMs = syncMsMax / 2
  }

  /** Alternatively fills the disk for a while, which must only cause delays. */
  failSync(): void {
    this.#isFull = this.#world.chance(0.5)
    this.#failsNext = !this.#isFull
    if (!this.#isFull) return
    this.#world.schedule(this.#world.between(100, FULL_MS_MAX), () => {
      this.#isFull = false
    })
  }

  repair(): void {
    this.#failsNext = false
    this.#isFull = false
    this.#disk.extraDelayMs = 0
  }

  #newDisk(): SimDisk {
    const disk = new SimDisk({ timers: this.#process, random: this.#world.random })
    disk.fault = (operation) => {
      if (this.#isFull && (operation === 'grow' || operation === 'make')) return new DiskFullError('no room')
      if (operation !== 'sync' || !this.#failsNext) return undefined
      this.#failsNext = false
      return new Error('input/output error')
    }
    return disk
  }

  /** Wraps the log to record the state that it reports as durable. Its callbacks run within promises. */
  #tracked(log: RaftLog): RaftStore {
    const { durable } = this
    return {
      get isBlocked() {
        return log.isBlocked
      },
      persist: (parts, done) => {
        tellOfAppend(this.#onAppend, parts, durable)
        log.persist(parts, (error) => {
          this.#caught(() => {
            if (error === undefined) durable.note(parts)
            done(error)
          })
        })
      },
      compact: (snapshot, done) => log.compact(snapshot, (error) => this.#caught(() => done(error))),
    }
  }

  #caught(run: () => void): void {
    try {
      run()
    } catch (error) {
      this.#world.abort(error)
    }
  }
}

/** The state that a log has reported as durable. */
class NotedLog implements DurableLog {
  hardState: DurableLog['hardState'] = { term: 0, votedFor: undefined, commitIndex: 0 }
  firstIndex = 1
  lastIndex = 0
  readonly #terms = new Map<number, number>()

  termAt(index: number): number | undefined {
    return index <= this.lastIndex ? this.#terms.get(index) : undefined
  }

  note({ hardState, snapshot, entries }: Persisted): void {
    if (hardState !== undefined) this.hardState = hardState
    if (snapshot !== undefined) {
      const isInside = this.termAt(snapshot.index) === snapshot.term
      this.#terms.set(snapshot.index, snapshot.term)
      this.firstIndex = snapshot.index + 1
      if (!isInside) this.lastIndex = snapshot.index
    }
    for (const { index, term } of entries ?? []) {
      this.#terms.set(index, term)
      this.lastIndex = index
    }
  }
}

function tellOfAppend(onAppend: OnAppend, { entries, snapshot }: Persisted, durable: DurableLog): void {
  const first = entries?.[0]
  if (entries === undefined || first === undefined) return
  const isBehindSnapshot = snapshot?.index === first.index - 1
  onAppend(entries, isBehindSnapshot ? snapshot.term : durable.termAt(first.index - 1))
}
