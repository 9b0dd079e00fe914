/** A `Disk` that reports its operations, and those of its files and subdirectories, to a `DiskWatch`. */
import type { Disk, DiskDone, DiskFile, DiskFullError } from '@warren/kernel'
import type { DiskWatch } from './disk-watch.ts'

export class WatchedDisk implements Disk {
  readonly #disk: Disk
  readonly #watch: DiskWatch

  constructor(disk: Disk, watch: DiskWatch) {
    this.#disk = disk
    this.#watch = watch
  }

  get isWaitingForSpace(): boolean {
    return this.#disk.isWaitingForSpace === true
  }

  async open(name: string, mode: 'create' | 'existing'): Promise<DiskFile> {
    return new WatchedFile(await this.#watch.count(this.#disk.open(name, mode)), this.#watch)
  }

  async subdirectory(name: string): Promise<Disk> {
    return new WatchedDisk(await this.#watch.count(this.#disk.subdirectory(name)), this.#watch)
  }

  list(): Promise<readonly string[]> {
    return this.#watch.count(this.#disk.list())
  }

  readFile(name: string): Promise<Uint8Array | undefined> {
    return this.#watch.count(this.#disk.readFile(name))
  }

  replaceFile(name: string, ...parts: readonly Uint8Array[]): Promise<void> {
    return this.#watch.count(this.#disk.replaceFile(name, ...parts))
  }

  remove(name: string): Promise<void> {
    return this.#watch.count(this.#disk.remove(name))
  }

  sizeOf(name: string): Promise<number> {
    return this.#watch.count(this.#disk.sizeOf(name))
  }

  rename(name: string, newName: string): Promise<void> {
    return this.#watch.count(this.#disk.rename(name, newName))
  }

  syncDirectory(): Promise<void> {
    return this.#watch.count(this.#disk.syncDirectory())
  }

  listDirectories(): Promise<readonly string[]> {
    return this.#watch.count(this.#disk.listDirectories())
  }

  removeDirectory(name: string): Promise<void> {
    return this.#watch.count(this.#disk.removeDirectory(name))
  }

  waitForSpace(missing: DiskFullError): Promise<void> {
    return this.#disk.waitForSpace(missing)
  }
}

class WatchedFile implements DiskFile {
  readonly name: string
  readonly #file: DiskFile
  readonly #watch: DiskWatch
  /** Where writes go to the page cache, the next sync takes the time for these bytes. */
  #unsyncedBytes = 0

  constructor(file: DiskFile, watch: DiskWatch) {
    this.name = file.name
    this.#file = file
    this.#watch = watch
  }

  write(buffers: readonly Uint8Array[], offset: number, done: DiskDone): void {
    let bytes = 0
    for (let i = 0; i < buffers.length; i += 1) bytes += buffers[i]?.length ?? 0
    this.#unsyncedBytes += bytes
    this.#file.write(buffers, offset, this.#watch.begin('write', bytes, done))
  }

  sync(done: DiskDone): void {
    const bytes = this.#unsyncedBytes
    this.#unsyncedBytes = 0
    this.#file.sync(this.#watch.begin('sync', bytes, done))
  }

  read(target: Uint8Array, offset: number): Promise<number> {
    return this.#watch.time('read', target.length, this.#file.read(target, offset))
  }

  size(): Promise<number> {
    return this.#watch.count(this.#file.size())
  }

  preallocate(bytes: number): Promise<void> {
    return this.#watch.count(this.#file.preallocate(bytes))
  }

  truncate(bytes: number): Promise<void> {
    return this.#watch.count(this.#file.truncate(bytes))
  }

  close(): Promise<void> {
    return this.#watch.count(this.#file.close())
  }
}
