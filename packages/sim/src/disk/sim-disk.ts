/**
 * A simulated disk with a page cache like Linux's. Every operation takes virtual time, and syncs, writes and growth can
 * fail. A power loss (`crash`) loses all, none, a suffix or a random subset of the unsynced sectors, and unsynced
 * directory entries. The end of a process (`restart`) keeps the cache, so the next process may read data that is not
 * durable. No later sync repairs a failed write or sync. Equal seeds give equal runs.
 */
import {
  type Disk,
  type DiskDone,
  type DiskFile,
  DiskFullError,
  type Random,
  SeededRandom,
  type Timers,
} from '@warren/kernel'
import { SimDirectory } from './sim-directory.ts'
import { type CrashMode, SimInode } from './sim-inode.ts'

/** `make` creates a file or its replacement. `make` and `grow` need disk space. */
type SimDiskOperation = 'read' | 'write' | 'sync' | 'make' | 'grow' | 'names'

/** Delays an operation until it calls `proceed`. `bytes` is the size of a write, and otherwise 0. */
export type DiskThrottle = (operation: SimDiskOperation, bytes: number, proceed: () => void) => void

interface SimDiskOptions {
  readonly timers: Timers
  readonly random: Random
  /** The default is 512. */
  readonly sectorBytes?: number
  /** The maximum duration of an operation. The default is 2 ms. */
  readonly delayMsMax?: number
}

/** `before` holds the overwritten bytes. */
type WriteUnderWay = { readonly inode: SimInode; readonly offset: number; readonly before: Uint8Array }

const DISK_FULL_MS = 50
const CRASH_MODES: readonly CrashMode[] = ['allLost', 'allKept', 'prefixKept', 'sectorsKept']

export class SimDisk implements Disk {
  /**
   * Called for each operation. An error fails it with the worst possible effect, and a `DiskFullError` with no effect.
   */
  fault: (operation: SimDiskOperation, file: string) => Error | undefined = () => undefined
  /** This is added to the duration of each operation, also in subdirectories, to model a hanging disk. */
  extraDelayMs = 0
  /** Covers the subdirectories too, and outlasts a crash. */
  throttle: DiskThrottle | undefined = undefined
  /** On the root: whether a fault has delayed an operation of this process. */
  wasDelayed = false
  readonly sectorBytes: number
  readonly random: Random
  readonly #timers: Timers
  readonly #delayMsMax: number
  readonly #directory: SimDirectory
  readonly #subdirectories = new Map<string, SimDisk>()
  readonly #writes = new Set<WriteUnderWay>()
  /** The renames of subdirectories that no sync has covered, oldest first. */
  readonly #renames = new Set<{ readonly name: string; readonly newName: string }>()
  #parent: SimDisk | undefined = undefined
  #isAttached = true

  /** `directory` is the state that a previous disk left; see `crash`. */
  constructor(options: SimDiskOptions, directory = new SimDirectory()) {
    this.#directory = directory
    this.#timers = options.timers
    this.random = options.random
    this.sectorBytes = options.sectorBytes ?? 512
    this.#delayMsMax = options.delayMsMax ?? 2
  }

  /** Whether the process that uses this object is alive. */
  get isAttached(): boolean {
    return this.#isAttached
  }

  /**
   * Models a power loss, and returns the disk as the next process finds it. The old object and its files stop working,
   * and their pending operations never complete.
   */
  crash(mode: CrashMode = CRASH_MODES[this.random.below(CRASH_MODES.length)] ?? 'sectorsKept'): SimDisk {
    this.#directory.crash(mode, this.random)
    if (mode === 'allLost') this.#undoRenames()
    return this.#successor((subdirectory) => subdirectory.crash(mode))
  }

  /**
   * Models the sudden end of the process on a running machine. Returns the disk as the next process finds it, with all
   * directory entries synced, because a node syncs them first.
   */
  restart(): SimDisk {
    for (const { inode, offset, before } of this.#writes) inode.cutShort(offset, before, this.random)
    this.#directory.leaveToSystem(this.random)
    this.#directory.completeSync(this.#directory.beginSync())
    return this.#successor((subdirectory) => subdirectory.restart())
  }

  /** Returns a disk with the currently visible contents and its own timers, for checks. */
  copy(timers: Timers): SimDisk {
    const options = { timers, random: new SeededRandom(1), sectorBytes: this.sectorBytes, delayMsMax: 0 }
    const copy = new SimDisk(options, this.#directory.copy(this.sectorBytes))
    for (const [name, subdirectory] of this.#subdirectories) copy.#addSubdirectory(name, subdirectory.copy(timers))
    return copy
  }

  /** Returns the last written bytes at once and ignores corruption, for checks. */
  peek(name: string, offset: number, bytes: number): Buffer {
    const found = Buffer.alloc(bytes)
    this.#directory.get(name)?.readWritten(found, offset)
    return found
  }

  /** Returns an existing subdirectory at once, for faults. */
  find(name: string): SimDisk | undefined {
    return this.#subdirectories.get(name)
  }

  /** The size of each file, at once, for faults. */
  fileSizes(): readonly (readonly [name: string, bytes: number])[] {
    return this.#directory.list().map((name) => [name, this.#directory.get(name)?.bytes ?? 0])
  }

  isRotten(name: string, offset: number, bytes: number): boolean {
    return this.#directory.get(name)?.isRotten(offset, offset + bytes) === true
  }

  /** Flips a bit of a file. */
  rot(name: string, offset: number): void {
    this.#directory.get(name)?.rot(offset)
  }

  /** Loses a subdirectory with all its files at once. No process may be using the disk. */
  lose(name: string): void {
    this.#subdirectories.delete(name)
  }

  async list(): Promise<readonly string[]> {
    await this.#names('.')
    return this.#directory.list()
  }

  async open(name: string, mode: 'create' | 'existing'): Promise<DiskFile> {
    await this.perform(mode === 'create' ? 'make' : 'names', name)
    if (!this.#isAttached) return never()
    const known = this.#directory.get(name)
    if (mode === 'existing' && known === undefined) throw new Error(`${name}: no such file`)
    const inode = known ?? new SimInode(this.sectorBytes)
    if (mode === 'create') inode.resize(0)
    this.#directory.set(name, inode)
    return new SimFile(this, name, inode)
  }

  async readFile(name: string): Promise<Uint8Array | undefined> {
    await this.perform('read', name)
    return this.#directory.get(name)?.contents()
  }

  async replaceFile(name: string, ...parts: readonly Uint8Array[]): Promise<void> {
    const inode = new SimInode(this.sectorBytes, Uint8Array.from(Buffer.concat(parts)))
    await this.perform('make', name)
    await this.perform('write', name)
    await this.perform('sync', name)
    if (!this.#isAttached) return never()
    this.#directory.set(name, inode)
    await this.syncDirectory()
  }

  async remove(name: string): Promise<void> {
    await this.#names(name)
    if (!this.#isAttached) return never()
    if (!this.#directory.remove(name)) throw new Error(`${name}: no such file`)
  }

  async sizeOf(name: string): Promise<number> {
    await this.#names(name)
    const inode = this.#directory.get(name)
    if (inode === undefined) throw new Error(`${name}: no such file`)
    return inode.bytes
  }

  async rename(name: string, newName: string): Promise<void> {
    await this.#names(name)
    if (!this.#isAttached) return never()
    const inode = this.#directory.get(name)
    const subdirectory = this.#subdirectories.get(name)
    if (inode !== undefined) this.#directory.set(newName, inode)
    else if (subdirectory !== undefined) this.#addSubdirectory(newName, subdirectory)
    else throw new Error(`${name}: no such file`)
    if (subdirectory !== undefined) this.#renames.add({ name, newName })
    this.#directory.remove(name)
    this.#subdirectories.delete(name)
  }

  async listDirectories(): Promise<readonly string[]> {
    await this.#names('.')
    return [...this.#subdirectories.keys()].sort()
  }

  async removeDirectory(name: string): Promise<void> {
    const subdirectory = this.#subdirectories.get(name)
    for (const file of (await subdirectory?.list()) ?? []) await subdirectory?.remove(file)
    for (const inner of subdirectory === undefined ? [] : [...subdirectory.#subdirectories.keys()])
      await subdirectory?.removeDirectory(inner)
    if (!this.#isAttached) return never()
    this.#subdirectories.delete(name)
  }

  async syncDirectory(): Promise<void> {
    const names = this.#directory.beginSync()
    const renames = [...this.#renames]
    await this.perform('sync', '.')
    if (!this.#isAttached) return never()
    this.#directory.completeSync(names)
    for (const rename of renames) this.#renames.delete(rename)
  }

  async subdirectory(name: string): Promise<SimDisk> {
    const known = this.#subdirectories.get(name)
    if (known !== undefined) return known
    const made = this.#sameKind(new SimDirectory())
    this.#addSubdirectory(name, made)
    return made
  }

  waitForSpace(): Promise<void> {
    return new Promise((resolve) => {
      this.#timers.after(DISK_FULL_MS, () => {
        if (this.#isAttached) resolve()
      })
    })
  }

  /** If the process is killed before the write completes, only a part of it remains. */
  began(write: WriteUnderWay): void {
    this.#writes.add(write)
  }

  ended(write: WriteUnderWay): void {
    this.#writes.delete(write)
  }

  /** Calls back after a delay, unless the process ends first. */
  later(operation: SimDiskOperation, file: string, done: DiskDone, bytes = 0): void {
    const root = this.#root()
    const { throttle } = root
    root.wasDelayed ||= throttle !== undefined || root.extraDelayMs > 0
    if (throttle === undefined) this.#complete(operation, file, done)
    else throttle(operation, bytes, () => this.#complete(operation, file, done))
  }

  #root(): SimDisk {
    return this.#parent === undefined ? this : this.#parent.#root()
  }

  #complete(operation: SimDiskOperation, file: string, done: DiskDone): void {
    this.#timers.after(this.random.next() * this.#delayMsMax + this.#inheritedDelayMs(), () => {
      if (this.#isAttached) done(this.fault(operation, file))
    })
  }

  perform(operation: SimDiskOperation, file: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.later(operation, file, (error) => (error === undefined ? resolve() : reject(error)))
    })
  }

  #inheritedDelayMs(): number {
    return this.extraDelayMs + (this.#parent === undefined ? 0 : this.#parent.#inheritedDelayMs())
  }

  #undoRenames(): void {
    for (const { name, newName } of [...this.#renames].reverse()) {
      const subdirectory = this.#subdirectories.get(newName)
      // Creating or removing a subdirectory is durable at once, and so is the rename that it has followed.
      if (subdirectory === undefined || this.#subdirectories.has(name)) continue
      this.#subdirectories.delete(newName)
      this.#subdirectories.set(name, subdirectory)
    }
  }

  #successor(of: (subdirectory: SimDisk) => SimDisk): SimDisk {
    this.#isAttached = false
    const next = this.#sameKind(this.#directory)
    next.fault = this.fault
    next.throttle = this.throttle
    for (const [name, subdirectory] of this.#subdirectories) next.#addSubdirectory(name, of(subdirectory))
    return next
  }

  #sameKind(directory: SimDirectory): SimDisk {
    const { random, sectorBytes } = this
    return new SimDisk({ timers: this.#timers, random, sectorBytes, delayMsMax: this.#delayMsMax }, directory)
  }

  #addSubdirectory(name: string, subdirectory: SimDisk): void {
    subdirectory.fault = (operation, file) => this.fault(operation, `${name}/${file}`)
    subdirectory.#parent = this
    this.#subdirectories.set(name, subdirectory)
  }

  #names(file: string): Promise<void> {
    return this.perform('names', file)
  }
}

class SimFile implements DiskFile {
  readonly name: string
  readonly #disk: SimDisk
  readonly #inode: SimInode

  constructor(disk: SimDisk, name: string, inode: SimInode) {
    this.#disk = disk
    this.name = name
    this.#inode = inode
  }

  write(buffers: readonly Uint8Array[], offset: number, done: DiskDone): void {
    // The bytes may reach the disk at any time from now on, and are taken at the end: they must not change meanwhile.
    if (!this.#disk.isAttached) return
    const written = Buffer.concat(buffers)
    const before = Buffer.allocUnsafe(written.length).fill(0) // Unlike `alloc`, this uses the buffer pool.
    this.#inode.read(before, offset)
    const write = { inode: this.#inode, offset, before }
    this.#disk.began(write)
    this.#inode.write(written, offset)
    const ended: DiskDone = (error) => {
      this.#disk.ended(write)
      const now = Buffer.concat(buffers)
      if (!now.equals(written)) throw new Error(`${this.name}: bytes changed while they were written at ${offset}`)
      if (error !== undefined) this.#inode.fail(this.#inode.beginSync(), this.#disk.random)
      done(error)
    }
    this.#disk.later('write', this.name, ended, written.length)
  }

  sync(done: DiskDone): void {
    const point = this.#inode.beginSync()
    this.#disk.later('sync', this.name, (error) => {
      if (error === undefined) this.#inode.completeSync(point)
      else this.#inode.fail(point, this.#disk.random)
      done(error)
    })
  }

  async read(target: Uint8Array, offset: number): Promise<number> {
    await this.#disk.perform('read', this.name)
    if (!this.#disk.isAttached) return never()
    return this.#inode.read(target, offset)
  }

  async size(): Promise<number> {
    await this.#disk.perform('read', this.name)
    return this.#inode.bytes
  }

  async preallocate(bytes: number): Promise<void> {
    if (!this.#disk.isAttached) return never()
    // A power loss may keep only half of it. The order does not matter, because the file holds only zeroes.
    const before = this.#inode.bytes
    this.#inode.resize(Math.max(before, Math.floor(bytes / 2)))
    try {
      await this.#disk.perform('grow', this.name)
    } catch (error) {
      if (error instanceof DiskFullError) this.#inode.resize(before)
      throw error
    }
    if (!this.#disk.isAttached) return never()
    this.#inode.extendDurably(bytes)
  }

  async truncate(bytes: number): Promise<void> {
    if (!this.#disk.isAttached) return never()
    this.#inode.resize(bytes)
    await new Promise<void>((resolve, reject) =>
      this.sync((error) => (error === undefined ? resolve() : reject(error))),
    )
  }

  async close(): Promise<void> {
    await this.#disk.perform('names', this.name)
  }
}

/** A process that has ended never gets a result. */
function never(): Promise<never> {
  return new Promise(() => {})
}
