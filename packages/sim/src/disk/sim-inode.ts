/**
 * One simulated file: its visible contents, and the previous contents of each unsynced sector. A power loss decides for
 * each sector which of the two survives.
 */
import type { Random } from '@warren/kernel'

/** How a power loss treats unsynced sectors. It is chosen once per loss, so that each kind of damage is frequent. */
export type CrashMode = 'allLost' | 'allKept' | 'prefixKept' | 'sectorsKept'

type Dirty = { readonly before: Buffer; version: number }

/** The state at the start of a sync, which the sync makes durable. */
type SyncPoint = { readonly order: number; readonly sectors: readonly SectorCopy[]; readonly bytes: number }
type SectorCopy = { readonly sector: number; readonly version: number; readonly copy: Buffer }

export class SimInode {
  readonly #sectorBytes: number
  #contents: Buffer = Buffer.alloc(0)
  #bytes = 0
  #durableBytes = 0
  /** Sector number -> its last durable contents, in order of first writing. */
  readonly #dirty = new Map<number, Dirty>()
  /**
   * The durable contents of sectors whose write or sync failed. Linux marks such a page clean: readers see the new
   * data, no later sync writes it, and it is lost when the page leaves the cache. Only another write saves it.
   */
  readonly #abandoned = new Map<number, Buffer>()
  /** The originally written byte at each corrupt offset. */
  readonly #rotten = new Map<number, number>()
  #versions = 0
  #syncsBegun = 0
  #syncCompleted = 0

  constructor(sectorBytes: number, durable: Uint8Array = new Uint8Array(0)) {
    this.#sectorBytes = sectorBytes
    this.#contents = Buffer.from(durable)
    this.#bytes = durable.length
    this.#durableBytes = durable.length
  }

  get bytes(): number {
    return this.#bytes
  }

  read(target: Uint8Array, offset: number): number {
    const bytes = Math.max(0, Math.min(target.length, this.#bytes - offset))
    target.set(this.#contents.subarray(offset, offset + bytes))
    return bytes
  }

  /** Like `read`, but returns corrupt bytes as they were written. */
  readWritten(target: Uint8Array, offset: number): number {
    const bytes = this.read(target, offset)
    for (const [at, byte] of this.#rotten) if (at >= offset && at < offset + bytes) target[at - offset] = byte
    return bytes
  }

  /** Whether any byte from `offset` to `end` is corrupt. */
  isRotten(offset: number, end: number): boolean {
    for (const at of this.#rotten.keys()) if (at >= offset && at < end) return true
    return false
  }

  contents(): Uint8Array {
    return Uint8Array.from(this.#contents.subarray(0, this.#bytes))
  }

  write(bytes: Uint8Array, offset: number): void {
    this.#reserve(offset + bytes.length)
    const last = Math.floor((offset + bytes.length - 1) / this.#sectorBytes)
    for (let sector = Math.floor(offset / this.#sectorBytes); sector <= last; sector += 1) this.#touch(sector)
    this.#contents.set(bytes, offset)
    this.#renewed(offset, offset + bytes.length)
    this.#bytes = Math.max(this.#bytes, offset + bytes.length)
  }

  /** Changes the length; durable with the next sync. */
  resize(bytes: number): void {
    this.#reserve(bytes)
    for (let sector = Math.floor(bytes / this.#sectorBytes); sector * this.#sectorBytes < this.#bytes; sector += 1) {
      this.#touch(sector)
    }
    if (bytes < this.#bytes) this.#contents.fill(0, bytes, this.#bytes)
    this.#renewed(bytes, Number.POSITIVE_INFINITY)
    this.#bytes = bytes
  }

  /** Zeroes up to `bytes`, durable at once. */
  extendDurably(bytes: number): void {
    this.#reserve(bytes)
    this.#bytes = Math.max(this.#bytes, bytes)
    this.#durableBytes = Math.max(this.#durableBytes, bytes)
  }

  beginSync(): SyncPoint {
    const sectors: SectorCopy[] = []
    for (const [sector, dirty] of this.#dirty) {
      sectors.push({ sector, version: dirty.version, copy: this.#copy(sector) })
    }
    this.#syncsBegun += 1
    return { order: this.#syncsBegun, sectors, bytes: this.#bytes }
  }

  completeSync(point: SyncPoint): void {
    // A later sync that covers this one may have completed first.
    if (point.order < this.#syncCompleted) return
    this.#syncCompleted = point.order
    for (const { sector, version, copy } of point.sectors) {
      const dirty = this.#dirty.get(sector)
      if (dirty === undefined) continue
      this.#dirty.delete(sector)
      if (dirty.version !== version) this.#dirty.set(sector, { before: copy, version: dirty.version })
    }
    this.#durableBytes = point.bytes
  }

  /** Fails a write or sync. Some sectors become durable, and others never will although readers see them. */
  fail(point: SyncPoint, random: Random): void {
    for (const { sector } of point.sectors) {
      const dirty = this.#dirty.get(sector)
      if (dirty === undefined) continue
      if (random.next() < 0.5) this.#abandoned.set(sector, dirty.before)
      this.#dirty.delete(sector)
    }
  }

  /**
   * Tears a write whose process is killed: from a random sector on, the file keeps the bytes of `before`. The new
   * length stays, as if the system had extended the file with zeroes.
   */
  cutShort(offset: number, before: Uint8Array, random: Random): void {
    const first = Math.floor(offset / this.#sectorBytes)
    const sectors = Math.ceil((offset + before.length) / this.#sectorBytes) - first
    const from = Math.max(offset, (first + random.below(sectors + 1)) * this.#sectorBytes)
    if (from < offset + before.length) this.write(before.subarray(from - offset), from)
  }

  /** The file is no longer open. The system writes it back, which may fail, and may evict its pages. */
  leaveToSystem(random: Random): void {
    if (random.next() < 0.3) this.fail(this.beginSync(), random)
    if (random.next() < 0.3) {
      for (const [sector, before] of this.#abandoned) this.#revert(sector, before)
      this.#abandoned.clear()
    }
  }

  crash(mode: CrashMode, random: Random): void {
    let keepsPrefix = random.below(this.#dirty.size + 1)
    for (const [sector, dirty] of this.#dirty) {
      keepsPrefix -= 1
      const survives =
        mode === 'allKept' ||
        (mode === 'prefixKept' && keepsPrefix >= 0) ||
        (mode === 'sectorsKept' && random.next() < 0.5)
      if (!survives) this.#revert(sector, dirty.before)
    }
    for (const [sector, before] of this.#abandoned) this.#revert(sector, before)
    const keepsLength = mode === 'allKept' || (mode !== 'allLost' && random.next() < 0.5)
    if (!keepsLength) {
      this.#reserve(this.#durableBytes)
      if (this.#durableBytes < this.#bytes) this.#contents.fill(0, this.#durableBytes, this.#bytes)
      this.#bytes = this.#durableBytes
    }
    this.#durableBytes = this.#bytes
    this.#dirty.clear()
    this.#abandoned.clear()
  }

  /** Flips a bit, as a failing medium does. */
  rot(offset: number): void {
    const byte = this.#contents[offset] ?? 0
    if (this.#rotten.has(offset)) return
    this.#rotten.set(offset, byte)
    this.#contents[offset] = byte ^ 0x10
  }

  #renewed(from: number, to: number): void {
    for (const at of this.#rotten.keys()) if (at >= from && at < to) this.#rotten.delete(at)
  }

  #touch(sector: number): void {
    this.#versions += 1
    const dirty = this.#dirty.get(sector)
    if (dirty !== undefined) {
      dirty.version = this.#versions
      return
    }
    const before = this.#abandoned.get(sector) ?? this.#copy(sector)
    this.#abandoned.delete(sector)
    this.#dirty.set(sector, { before, version: this.#versions })
  }

  #copy(sector: number): Buffer {
    const copy = Buffer.allocUnsafe(this.#sectorBytes) // Unlike `alloc`, this takes small buffers from a pool.
    const copied = this.#contents.copy(copy, 0, sector * this.#sectorBytes, (sector + 1) * this.#sectorBytes)
    return copied < copy.length ? copy.fill(0, copied) : copy
  }

  #revert(sector: number, before: Buffer): void {
    this.#reserve((sector + 1) * this.#sectorBytes)
    before.copy(this.#contents, sector * this.#sectorBytes)
    this.#renewed(sector * this.#sectorBytes, (sector + 1) * this.#sectorBytes)
  }

  #reserve(bytes: number): void {
    if (bytes <= this.#contents.length) return
    const grown = Buffer.alloc(Math.max(bytes, this.#contents.length * 2, this.#sectorBytes))
    this.#contents.copy(grown)
    this.#contents = grown
  }
}
