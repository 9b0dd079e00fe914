/**
 * `Disk` on node:fs. A write and its sync take one callback from the thread pool, without a promise per batch. The
 * other operations are rare and use promises. A disk is one directory, and its files have plain names.
 */

import { constants, type Dirent, fdatasync, writev } from 'node:fs'
import { type FileHandle, lstat, mkdir, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { assert, type Disk, type DiskDone, type DiskFile, DiskFullError, errorCode, type Log } from '@warren/kernel'
import { whenDescriptorFree } from '../resources/file-descriptors.ts'
import { freeDiskSpace } from '../resources/free-disk-space.ts'
import { DirectoryEntries, TEMPORARY } from './directory-entries.ts'
import { DiskSpaceWaiter, fileError, isDiskFull, readError } from './disk-errors.ts'
import type { StartReserve } from './start-reserve.ts'

/**
 * Zeroes are written and synced in pieces of this size, so that a sync of messages waits behind one piece and not a
 * whole segment.
 */
const ZERO_BYTES = 512 * 1024
/** If preallocation takes longer than this, the file will soon be needed, so the rest is written in larger pieces. */
const ZERO_HURRY_MS = 500
const ZERO_HURRY_BYTES = 4 * 1024 * 1024

const openFile = whenDescriptorFree(open)
const readWhole = whenDescriptorFree((path: string) => readFile(path))
const listEntries = whenDescriptorFree((path: string) => readdir(path, { withFileTypes: true }))

export class NodeDisk implements Disk {
  /** Covers this directory and all directories below it. */
  readonly counts: DiskCounts
  readonly #path: string
  readonly #spaceWaiter: DiskSpaceWaiter
  readonly #entries: DirectoryEntries
  #reserve: StartReserve | undefined = undefined

  /**
   * Creates the directory if it is absent, and removes the temporary files that a crash left. Afterwards its entries
   * and its own name are durable: the previous process may have ended between a rename and its sync. A full disk is
   * reported to `log`. The files of this directory, but not of those below it, are replaced from `reserve` if necessary.
   */
  static async open(path: string, log?: Log, reserve?: StartReserve): Promise<NodeDisk> {
    const disk = new NodeDisk(path, new DiskSpaceWaiter(log), new DiskCounts())
    disk.#reserve = reserve
    try {
      await mkdir(path, { recursive: true, mode: 0o700 })
      await disk.#removeTemporary()
      await syncDirectoryAt(path, disk.counts)
      await syncDirectoryAt(join(path, '..'), disk.counts)
    } catch (error) {
      throw isDiskFull(error) ? fileError(path, error) : error
    }
    return disk
  }

  private constructor(path: string, spaceWaiter: DiskSpaceWaiter, counts: DiskCounts) {
    this.counts = counts
    this.#path = path
    this.#spaceWaiter = spaceWaiter
    this.#entries = new DirectoryEntries(path, () => syncDirectoryAt(path, counts), spaceWaiter)
  }

  get isWaitingForSpace(): boolean {
    return this.#spaceWaiter.isBlocked
  }

  async list(): Promise<readonly string[]> {
    const files = (await this.#listEntries()).filter(({ name, entry }) => entry.isFile() && !name.endsWith(TEMPORARY))
    return files.map(({ name }) => name).sort()
  }

  #listEntries(): Promise<readonly { readonly name: string; readonly entry: Dirent }[]> {
    return this.#entries.access([], async () =>
      (await listEntries(this.#path)).map((entry) => ({ name: this.#entries.nameOf(entry.name), entry })),
    )
  }

  open(name: string, mode: 'create' | 'existing'): Promise<DiskFile> {
    return this.#entries.access([name], async () => {
      const path = this.#pathOf(name)
      const handle = await (mode === 'create' ? this.#create(name) : openFile(path, 'r+')).catch((error: unknown) => {
        throw readError(path, error)
      })
      try {
        const writing = await openFile(path, constants.O_WRONLY | SYNCED_WRITES)
        return new NodeDiskFile({ path, handle, writing, counts: this.counts })
      } catch (error) {
        await handle.close()
        throw readError(path, error)
      }
    })
  }

  /** An existing file is truncated. Its entry is not new, and so must not be moved after a failed sync. */
  async #create(name: string): Promise<FileHandle> {
    try {
      const handle = await openFile(this.#pathOf(name), 'wx+', 0o600)
      this.#entries.added(name)
      return handle
    } catch (error) {
      if (errorCode(error) !== 'EEXIST') throw error
      return openFile(this.#pathOf(name), 'w+', 0o600)
    }
  }

  async readFile(name: string): Promise<Uint8Array | undefined> {
    try {
      const startedMs = performance.now()
      const content = await this.#entries.access([name], () => readWhole(this.#pathOf(name)))
      this.counts.reads.add(startedMs, content.length)
      return content
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return undefined
      throw readError(this.#pathOf(name), error)
    }
  }

  async replaceFile(name: string, ...parts: readonly Uint8Array[]): Promise<void> {
    const write = (): Promise<void> => this.#replace(name, parts)
    const replace = (): Promise<void> => this.#reserve?.cover(write) ?? write()
    let { failedSyncs } = this.#entries
    await replace()
    await this.syncDirectory()
    // A failed sync may have discarded the rename. The old file is gone, so the caller cannot be told to keep using it.
    while (failedSyncs !== this.#entries.failedSyncs) {
      failedSyncs = this.#entries.failedSyncs
      await this.#spaceWaiter.outlast(this.#pathOf(name), replace)
      await this.syncDirectory()
    }
  }

  async #replace(name: string, parts: readonly Uint8Array[]): Promise<void> {
    const target = this.#pathOf(name)
    const temporary = target + TEMPORARY
    try {
      const handle = await openFile(temporary, 'w', 0o600)
      try {
        const startedMs = performance.now()
        await handle.writeFile(parts)
        this.counts.writes.add(startedMs, lengthOf(parts))
        await syncWhole(handle, this.counts)
      } finally {
        await handle.close()
      }
      await this.#entries.access([name], async () => {
        await rename(temporary, target)
        this.#entries.forget(name)
      })
    } catch (error) {
      await rm(temporary, { force: true }).catch(ignoreFullDisk) // Frees the remaining disk space for other files.
      throw fileError(target, error)
    }
  }

  remove(name: string): Promise<void> {
    return this.#removeEntry(name, (path) => rm(path))
  }

  async sizeOf(name: string): Promise<number> {
    return (await this.#entries.access([name], () => stat(this.#pathOf(name)))).size
  }

  rename(name: string, newName: string): Promise<void> {
    return this.#entries.access([name, newName], async () => {
      await rename(this.#pathOf(name), this.#pathOf(newName)).catch((error: unknown) => {
        throw fileError(this.#pathOf(newName), error)
      })
      this.#entries.added(newName, name)
    })
  }

  syncDirectory(): Promise<void> {
    return this.#entries.sync()
  }

  async subdirectory(name: string): Promise<Disk> {
    const path = this.#pathOf(name)
    const disk = new NodeDisk(path, this.#spaceWaiter.child(), this.counts)
    try {
      await this.#entries.access([name], async () => {
        const created = await mkdir(path, { recursive: true, mode: 0o700 })
        if (created !== undefined) this.#entries.added(name)
        await disk.#removeTemporary()
      })
      await this.syncDirectory()
      await disk.syncDirectory()
    } catch (error) {
      throw fileError(path, error)
    }
    return disk
  }

  async listDirectories(): Promise<readonly string[]> {
    const names: string[] = []
    for (const { name, entry } of await this.#listEntries()) {
      // A link to a volume that is not mounted counts too, so that its data is not taken to be absent.
      const target = entry.isSymbolicLink() ? await stat(this.#pathOf(name)).catch(() => undefined) : entry
      if (target === undefined || target.isDirectory()) names.push(name)
    }
    return names.sort()
  }

  removeDirectory(name: string): Promise<void> {
    return this.#removeEntry(name, async (path) => {
      // Only the link is removed, because its target may hold an operator's files.
      if ((await lstat(path).catch(() => undefined))?.isSymbolicLink()) return rm(path)

      // One file at a time, because a recursive removal would occupy every thread of the pool.
      const entries = await listEntries(path).catch(() => [])
      for (const entry of entries) if (entry.isFile()) await rm(join(path, entry.name), { force: true })
      await rm(path, { recursive: true, force: true })
    })
  }

  /** On a copy-on-write file system, even a removal needs space. */
  async #removeEntry(name: string, remove: (path: string) => Promise<void>): Promise<void> {
    const path = this.#pathOf(name)
    await this.#spaceWaiter.outlast(path, () =>
      this.#entries.access([name], async () => {
        await remove(path)
        this.#entries.forget(name)
      }),
    )
  }

  async #removeTemporary(): Promise<void> {
    for (const { name } of await listEntries(this.#path))
      if (name.endsWith(TEMPORARY)) await rm(join(this.#path, name), { force: true, recursive: true })
  }

  waitForSpace(missing: DiskFullError): Promise<void> {
    return this.#spaceWaiter.wait(missing)
  }

  #pathOf(name: string): string {
    assert(name === basename(name) && name !== '' && name !== '..', `not a plain file name: ${name}`)
    return join(this.#path, name)
  }
}

/** On other systems O_DSYNC does less than `fdatasync`: on macOS it would not flush the drive's cache. */
const SYNCED_WRITES = process.platform === 'linux' ? constants.O_DSYNC : 0

/** Node ends the process when it collects an open `FileHandle`, so a file that its owner has dropped is closed first. */
const droppedFiles = new FinalizationRegistry<readonly FileHandle[]>(
  (handles) => void Promise.allSettled(handles.map((handle) => handle.close())),
)

interface OpenFile {
  readonly path: string
  readonly handle: FileHandle
  readonly writing: FileHandle
  readonly counts: DiskCounts
}

/**
 * Writes use a second descriptor with O_DSYNC. Each is durable on completion, like a write and an fdatasync, but needs
 * one trip to the thread pool instead of two. Every write of the logs is synced anyway.
 */
class NodeDiskFile implements DiskFile {
  readonly name: string
  readonly #path: string
  readonly #handle: FileHandle
  readonly #writing: FileHandle
  readonly #counts: DiskCounts
  /**
   * Counts the operations that may have left data that is not durable, starting with the writes of the previous
   * process.
   */
  #dirtyCount = 1
  /** How many of those operations have been synced. */
  #syncedCount = 0
  #writesUnderWay = 0

  constructor({ path, handle, writing, counts }: OpenFile) {
    this.name = basename(path)
    this.#path = path
    this.#handle = handle
    this.#writing = writing
    this.#counts = counts
    droppedFiles.register(this, [handle, writing], this)
  }

  write(buffers: readonly Uint8Array[], offset: number, done: DiskDone): void {
    const total = lengthOf(buffers)
    const startedMs = performance.now()
    this.#writesUnderWay += 1
    writev(this.#writing.fd, buffers, offset, (error, written) => {
      this.#writesUnderWay -= 1
      if (error !== null || written < total || SYNCED_WRITES === 0) this.#dirtyCount += 1
      if (error !== null) return done(fileError(this.#path, error))
      this.#wrote(startedMs, written)
      if (written === total) return done(undefined)
      if (written === 0) return done(new Error(`${this.name}: wrote 0 of ${total} bytes`))
      // The write was short (beyond 2 GiB, or interrupted). Writing the remainder reports any error.
      this.write(rest(buffers, written), offset + written, done)
    })
  }

  sync(done: DiskDone): void {
    const dirtyCount = this.#dirtyCount
    if (this.#syncedCount === dirtyCount && this.#writesUnderWay === 0) {
      done(undefined)
      return
    }
    const startedMs = performance.now()
    fdatasync(this.#handle.fd, (error) => {
      if (error !== null) return done(fileError(this.#path, error))
      this.#syncedCount = Math.max(this.#syncedCount, dirtyCount)
      this.#counts.syncs.add(startedMs)
      done(undefined)
    })
  }

  async read(target: Uint8Array, offset: number): Promise<number> {
    const startedMs = performance.now()
    let filled = 0
    while (filled < target.length) {
      const reading = this.#handle.read(target, filled, target.length - filled, offset + filled)
      const { bytesRead } = await reading.catch((error: unknown) => {
        throw readError(this.#path, error)
      })
      if (bytesRead === 0) break
      filled += bytesRead
    }
    this.#counts.reads.add(startedMs, filled)
    return filled
  }

  async size(): Promise<number> {
    return (await this.#handle.stat()).size
  }

  async preallocate(bytes: number): Promise<void> {
    const from = await this.size()
    // Finding out by filling the disk would take the remaining space from this log's last blocks and from Raft's log.
    if (bytes - from > ZERO_BYTES && bytes - from > (await freeBytes(this.#path))) {
      throw new DiskFullError(`${this.#path}: not enough disk space for ${bytes - from} more bytes`, {
        cause: NO_SPACE,
      })
    }
    this.#dirtyCount += 1
    try {
      await this.#fillWithZeroes(from, bytes)
    } catch (error) {
      await this.#handle.truncate(from).catch(ignoreFullDisk) // Frees the remaining disk space for other files.
      throw fileError(this.#path, error)
    }
  }

  async truncate(bytes: number): Promise<void> {
    try {
      await this.#handle.truncate(bytes)
      await syncWhole(this.#handle, this.#counts)
    } catch (error) {
      throw fileError(this.#path, error)
    }
  }

  async close(): Promise<void> {
    // NFS reports a full disk again at the close. The write that it concerns has failed already.
    await this.#writing.close().catch(ignoreFullDisk)
    await this.#handle.close().catch(ignoreFullDisk)
    droppedFiles.unregister(this)
  }

  #wrote(startedMs: number, bytes: number): void {
    this.#counts.writes.add(startedMs, bytes)
    if (SYNCED_WRITES !== 0) this.#counts.syncs.add(startedMs)
  }

  async #fillWithZeroes(from: number, bytes: number): Promise<void> {
    let zeroes = Buffer.alloc(Math.min(ZERO_BYTES, bytes))
    const hurriesAtMs = performance.now() + ZERO_HURRY_MS
    for (let at = from; at < bytes;) {
      if (zeroes.length === ZERO_BYTES && performance.now() > hurriesAtMs) zeroes = Buffer.alloc(ZERO_HURRY_BYTES)
      const startedMs = performance.now()
      const { bytesWritten } = await this.#writing.write(zeroes, 0, Math.min(zeroes.length, bytes - at), at)
      this.#wrote(startedMs, bytesWritten)
      at += bytesWritten
    }
    // fsync, not fdatasync: later data syncs must find no metadata of the file dirty.
    await syncWhole(this.#handle, this.#counts)
  }
}

/** The error that the operating system would report. */
const NO_SPACE = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })

/** The free space that is available to this process. */
async function freeBytes(path: string): Promise<number> {
  const space = await freeDiskSpace(path)
  if (space === undefined) return Number.POSITIVE_INFINITY
  return process.getuid?.() === 0 ? space.freeBytes : space.availableBytes
}

function lengthOf(buffers: readonly Uint8Array[]): number {
  let bytes = 0
  for (const buffer of buffers) bytes += buffer.length
  return bytes
}

/** Syncs the file's data and metadata. */
async function syncWhole(handle: FileHandle, counts: DiskCounts): Promise<void> {
  const startedMs = performance.now()
  await handle.sync()
  counts.syncs.add(startedMs)
}

/** The part of `buffers` after the first `written` bytes. */
function rest(buffers: readonly Uint8Array[], written: number): Uint8Array[] {
  const remaining: Uint8Array[] = []
  let skipped = written
  for (const buffer of buffers) {
    if (skipped >= buffer.length) skipped -= buffer.length
    else {
      remaining.push(buffer.subarray(skipped))
      skipped = 0
    }
  }
  return remaining
}

/**
 * Does nothing if the directory cannot be read (a parent of ours), or if the file system cannot sync directories
 * (EINVAL).
 */
async function syncDirectoryAt(path: string, counts: DiskCounts): Promise<void> {
  let handle: FileHandle
  try {
    handle = await openFile(path, 'r')
  } catch (error) {
    if (errorCode(error) === 'EACCES') return
    throw error
  }
  try {
    await syncWhole(handle, counts)
  } catch (error) {
    if (errorCode(error) !== 'EINVAL') throw error
  } finally {
    await handle.close()
  }
}

function ignoreFullDisk(error: unknown): void {
  if (!isDiskFull(error)) throw error
}

type DiskWork = { readonly count: number; readonly bytes: number; readonly tookMs: number }

/** Counts disk operations since the process started. Durations include the wait for a thread. */
class DiskCounts {
  readonly reads = new WorkCount()
  readonly writes = new WorkCount()
  readonly syncs = new WorkCount()

  snapshot(): Record<'reads' | 'writes' | 'syncs', DiskWork> {
    return { reads: this.reads.snapshot(), writes: this.writes.snapshot(), syncs: this.syncs.snapshot() }
  }
}

class WorkCount {
  #count = 0
  #bytes = 0
  #tookMs = 0

  /** Records a successful operation. `startedMs` is from `performance.now()`. */
  add(startedMs: number, bytes = 0): void {
    this.#count += 1
    this.#bytes += bytes
    this.#tookMs += performance.now() - startedMs
  }

  snapshot(): DiskWork {
    return { count: this.#count, bytes: this.#bytes, tookMs: this.#tookMs }
  }
}
