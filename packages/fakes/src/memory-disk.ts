/** An in-memory Disk for unit tests. Writes and syncs can be delayed, failed and counted. It never loses data. */
import { type Disk, type DiskDone, type DiskFile, DiskFullError, UnreadableError } from '@warren/kernel'

export class MemoryDisk implements Disk {
  readonly files = new Map<string, Buffer>()
  readonly #subdirectories = new Map<string, MemoryDisk>()
  #isPaused = false
  #deferred: (() => void)[] = []
  failNext: { readonly kind: 'write' | 'sync' | 'preallocate'; readonly error: Error } | undefined = undefined
  /** Whether the medium fails to read from `offset` to `end` of a file. */
  isUnreadable: (name: string, offset: number, end: number) => boolean = () => false
  #bytesMax = Number.POSITIVE_INFINITY
  #waiting: (() => void)[] = []
  syncs = 0
  writes = 0
  openFiles = 0

  /** The capacity for all files together. Setting it wakes the callers of `waitForSpace`. */
  set bytesMax(bytes: number) {
    this.#bytesMax = bytes
    for (const resolve of this.#waiting.splice(0)) resolve()
  }

  /** The number of callers that wait for disk space. */
  get waiting(): number {
    return this.#waiting.length
  }

  waitForSpace(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  /** Throws if the disk would be full with `file` at a size of `bytes`. */
  checkSpace(file: string, bytes: number): void {
    let others = 0
    for (const [name, content] of this.files) if (name !== file) others += content.length
    if (others + bytes > this.#bytesMax) throw new DiskFullError(`no room for ${file}`)
  }

  /** From now on writes and syncs wait for `step` or `proceed`. */
  hold(): void {
    this.#isPaused = true
  }

  /** Completes the oldest delayed write or sync. */
  step(): void {
    this.#deferred.shift()?.()
  }

  proceed(): void {
    this.#isPaused = false
    for (let next = this.#deferred.shift(); next !== undefined; next = this.#deferred.shift()) next()
  }

  complete(done: DiskDone, kind: 'write' | 'sync'): void {
    const failure = this.failNext?.kind === kind ? this.failNext.error : undefined
    if (failure !== undefined) this.failNext = undefined
    if (this.#isPaused) this.#deferred.push(() => done(failure))
    else void Promise.resolve().then(() => done(failure))
  }

  async list(): Promise<readonly string[]> {
    return [...this.files.keys()].sort()
  }

  async open(name: string, mode: 'create' | 'existing'): Promise<DiskFile> {
    if (mode === 'create') this.files.set(name, Buffer.alloc(0))
    if (!this.files.has(name)) throw new Error(`${name} does not exist`)
    this.openFiles += 1
    return new MemoryFile(this, name)
  }

  async readFile(name: string): Promise<Uint8Array | undefined> {
    const bytes = this.files.get(name)
    if (this.isUnreadable(name, 0, bytes?.length ?? 0)) throw new UnreadableError(name)
    return bytes === undefined ? undefined : Buffer.from(bytes)
  }

  async replaceFile(name: string, ...parts: readonly Uint8Array[]): Promise<void> {
    const bytes = Buffer.concat(parts)
    this.checkSpace('', bytes.length) // The old file still takes up its space.
    this.files.set(name, bytes)
  }

  async remove(name: string): Promise<void> {
    this.files.delete(name)
  }

  async sizeOf(name: string): Promise<number> {
    return this.files.get(name)?.length ?? 0
  }

  async rename(name: string, newName: string): Promise<void> {
    const file = this.files.get(name)
    const directory = this.#subdirectories.get(name)
    if (file !== undefined) this.files.set(newName, file)
    else if (directory !== undefined) this.#subdirectories.set(newName, directory)
    else throw new Error(`${name} does not exist`)
    this.files.delete(name)
    this.#subdirectories.delete(name)
  }

  async listDirectories(): Promise<readonly string[]> {
    return [...this.#subdirectories.keys()].sort()
  }

  async removeDirectory(name: string): Promise<void> {
    this.#subdirectories.delete(name)
  }

  async syncDirectory(): Promise<void> {}

  async subdirectory(name: string): Promise<MemoryDisk> {
    const known = this.#subdirectories.get(name) ?? new MemoryDisk()
    this.#subdirectories.set(name, known)
    return known
  }
}

class MemoryFile implements DiskFile {
  readonly name: string
  readonly #disk: MemoryDisk

  constructor(disk: MemoryDisk, name: string) {
    this.#disk = disk
    this.name = name
  }

  write(buffers: readonly Uint8Array[], offset: number, done: DiskDone): void {
    this.#disk.writes += 1
    const bytes = Buffer.concat(buffers)
    this.#resize(Math.max(this.#bytes.length, offset + bytes.length))
    bytes.copy(this.#bytes, offset)
    this.#disk.complete(done, 'write')
  }

  sync(done: DiskDone): void {
    this.#disk.syncs += 1
    this.#disk.complete(done, 'sync')
  }

  async read(target: Uint8Array, offset: number): Promise<number> {
    if (this.#disk.isUnreadable(this.name, offset, offset + target.length)) throw new UnreadableError(this.name)
    return this.#bytes.subarray(offset).copy(target)
  }

  async size(): Promise<number> {
    return this.#bytes.length
  }

  async preallocate(bytes: number): Promise<void> {
    const failure = this.#disk.failNext
    if (failure?.kind === 'preallocate') {
      this.#disk.failNext = undefined
      throw failure.error
    }
    this.#disk.checkSpace(this.name, bytes)
    this.#resize(Math.max(this.#bytes.length, bytes))
  }

  async truncate(bytes: number): Promise<void> {
    this.#resize(bytes)
  }

  async close(): Promise<void> {
    this.#disk.openFiles -= 1
  }

  get #bytes(): Buffer {
    return this.#disk.files.get(this.name) ?? Buffer.alloc(0)
  }

  #resize(bytes: number): void {
    const old = this.#bytes
    if (old.length === bytes) return
    const grown = Buffer.alloc(bytes)
    old.copy(grown)
    this.#disk.files.set(this.name, grown)
  }
}
