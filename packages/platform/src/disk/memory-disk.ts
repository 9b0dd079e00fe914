/** An in-memory `Disk`. Files are stored as sparse pages, so preallocation uses no memory. */
import { assert, type Disk, type DiskDone, type DiskFile } from '@warren/kernel'

const PAGE_BYTES = 65_536

export class MemoryDisk implements Disk {
  readonly #files = new Map<string, MemoryFile>()
  readonly #directories = new Map<string, MemoryDisk>()

  async list(): Promise<readonly string[]> {
    return [...this.#files.keys()].sort()
  }

  async open(name: string, mode: 'create' | 'existing'): Promise<DiskFile> {
    const found = mode === 'existing' ? this.#files.get(name) : undefined
    if (found === undefined && mode === 'existing') throw new Error(`${name}: no such file`)
    const file = found ?? new MemoryFile(name)
    this.#files.set(name, file)
    return file
  }

  async readFile(name: string): Promise<Uint8Array | undefined> {
    const file = this.#files.get(name)
    if (file === undefined) return undefined
    const bytes = Buffer.alloc(await file.size())
    await file.read(bytes, 0)
    return bytes
  }

  async replaceFile(name: string, ...parts: readonly Uint8Array[]): Promise<void> {
    const file = new MemoryFile(name)
    file.put(parts, 0)
    this.#files.set(name, file)
  }

  async remove(name: string): Promise<void> {
    if (!this.#files.delete(name)) throw new Error(`${name}: no such file`)
  }

  async sizeOf(name: string): Promise<number> {
    return (await this.open(name, 'existing')).size()
  }

  async rename(name: string, newName: string): Promise<void> {
    const file = this.#files.get(name)
    const directory = this.#directories.get(name)
    if (file !== undefined) this.#files.set(newName, file)
    else if (directory !== undefined) this.#directories.set(newName, directory)
    else throw new Error(`${name}: no such file`)
    this.#files.delete(name)
    this.#directories.delete(name)
  }

  async syncDirectory(): Promise<void> {}

  async subdirectory(name: string): Promise<Disk> {
    const directory = this.#directories.get(name) ?? new MemoryDisk()
    this.#directories.set(name, directory)
    return directory
  }

  waitForSpace(): Promise<void> {
    return Promise.resolve() // A memory disk is never full.
  }

  /** Removes all subdirectories, and all files except the named ones. */
  clear(preserved: readonly string[] = []): void {
    this.#directories.clear()
    for (const name of this.#files.keys()) if (!preserved.includes(name)) this.#files.delete(name)
  }

  async listDirectories(): Promise<readonly string[]> {
    return [...this.#directories.keys()].sort()
  }

  async removeDirectory(name: string): Promise<void> {
    this.#directories.delete(name)
  }
}

class MemoryFile implements DiskFile {
  readonly name: string
  /** A missing page reads as zeroes. */
  readonly #pages = new Map<number, Buffer>()
  #bytes = 0

  constructor(name: string) {
    this.name = name
  }

  write(buffers: readonly Uint8Array[], offset: number, done: DiskDone): void {
    this.put(buffers, offset)
    setImmediate(done, undefined) // As with a real disk, the callback runs after the caller's turn.
  }

  sync(done: DiskDone): void {
    setImmediate(done, undefined)
  }

  async read(target: Uint8Array, offset: number): Promise<number> {
    const end = Math.min(offset + target.length, this.#bytes)
    for (let at = offset; at < end;) {
      const start = at % PAGE_BYTES
      const length = Math.min(PAGE_BYTES - start, end - at)
      const page = this.#pages.get(Math.floor(at / PAGE_BYTES))
      if (page === undefined) target.fill(0, at - offset, at - offset + length)
      else target.set(page.subarray(start, start + length), at - offset)
      at += length
    }
    return Math.max(0, end - offset)
  }

  async size(): Promise<number> {
    return this.#bytes
  }

  async preallocate(bytes: number): Promise<void> {
    this.#bytes = Math.max(this.#bytes, bytes)
  }

  async truncate(bytes: number): Promise<void> {
    for (const [index, page] of this.#pages) {
      if (index * PAGE_BYTES >= bytes) this.#pages.delete(index)
      else page.fill(0, Math.min(PAGE_BYTES, bytes - index * PAGE_BYTES))
    }
    this.#bytes = bytes
  }

  async close(): Promise<void> {}

  put(buffers: readonly Uint8Array[], offset: number): void {
    assert(offset >= 0)
    let at = offset
    for (const buffer of buffers) {
      for (let taken = 0; taken < buffer.length;) {
        const start = at % PAGE_BYTES
        const length = Math.min(PAGE_BYTES - start, buffer.length - taken)
        this.#page(Math.floor(at / PAGE_BYTES)).set(buffer.subarray(taken, taken + length), start)
        taken += length
        at += length
      }
    }
    this.#bytes = Math.max(this.#bytes, at)
  }

  #page(index: number): Buffer {
    const page = this.#pages.get(index) ?? Buffer.alloc(PAGE_BYTES)
    this.#pages.set(index, page)
    return page
  }
}
