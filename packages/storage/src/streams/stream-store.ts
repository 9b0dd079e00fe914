import { DiskFullError } from '@warren/kernel'
import { LogDirectory } from './files/log-directory.ts'
import { SegmentedLog } from './segmented-log.ts'
import { SharedResources } from './shared/shared-resources.ts'
import type { StreamLog, StreamSettings, StreamStoreOptions } from './shared/stream-types.ts'

/** A directory is renamed before it is removed, so that a crash cannot leave a part of a stream. */
const REMOVED = '.removed'

/** The stream logs of one node, each in a directory of its own. Calls for the same name take effect in order. */
export class StreamStore {
  readonly #shared: SharedResources
  /** The directories that may exist. */
  readonly #names: Set<string>
  readonly #logs = new Map<string, SegmentedLog>()
  /** The end of the last call for each name, while one is in progress. */
  readonly #calls = new Map<string, Promise<unknown>>()
  #isClosed = false

  static async open(options: StreamStoreOptions): Promise<StreamStore> {
    const names = new Set<string>()
    for (const name of await options.disk.listDirectories()) {
      if (name.endsWith(REMOVED)) await options.disk.removeDirectory(name)
      else names.add(name)
    }
    return new StreamStore(new SharedResources(options), names)
  }

  private constructor(shared: SharedResources, names: Set<string>) {
    this.#shared = shared
    this.#names = names
  }

  /** The logs that were found on disk or have been opened since, and have not been removed. */
  get names(): readonly string[] {
    return [...this.#names]
  }

  get unsyncedBytes(): number {
    return this.#shared.unsyncedBytes
  }

  get memoryBytes(): number {
    const { unsyncedBytes, cache, buffers, chunkBuffers } = this.#shared
    return unsyncedBytes + cache.bytes + buffers.bufferedBytes + buffers.spareBytes + chunkBuffers.spareBytes
  }

  /** The memory that `dropCaches` frees. */
  get cacheBytes(): number {
    const { cache, buffers, chunkBuffers } = this.#shared
    return cache.bytes + buffers.spareBytes + chunkBuffers.spareBytes
  }

  get diskBytes(): number {
    let bytes = 0
    for (const log of this.#logs.values()) bytes += log.diskBytes
    return bytes
  }

  get isDiskFull(): boolean {
    return this.#shared.waitingForSpace > 0
  }

  /**
   * Returns the same log if it is already open. A new log has no file until it is marked as verified or unverified, or
   * gets a chunk. Rejects if the stream cannot be recovered, which does not affect other streams.
   */
  openLog(name: string, settings: StreamSettings): Promise<StreamLog> {
    return this.#inOrder(name, async () => {
      const known = this.#logs.get(name)
      known?.configure(settings)
      const log = known ?? (await this.#recover(name, settings))
      this.#logs.set(name, log)
      this.#names.add(name)
      if (this.#isClosed) await log.close(false)
      return log
    })
  }

  /** As `StreamLog.markUnverified`, before the log is opened. */
  async markUnverified(name: string, file?: 'cut'): Promise<void> {
    if (this.#names.has(name)) await new LogDirectory(name, this.#shared).markUnverified(file)
  }

  /** Closes the log, if it is open, and deletes its files. */
  remove(name: string): Promise<void> {
    return this.#inOrder(name, async () => {
      const { disk, writes } = this.#shared
      await this.#close(name, false)
      await this.#change(() => disk.removeDirectory(name + REMOVED))
      // Without space even for a new name, the files are removed in place.
      const isRenamed = await this.#rename(name, name + REMOVED)
      await this.#change(() => writes.run(() => disk.removeDirectory(isRenamed ? name + REMOVED : name)))
    })
  }

  /** Closes the log and gives it another name, which must be unused. */
  setAside(name: string, newName: string): Promise<void> {
    return this.#inOrder(name, async () => {
      await this.#close(name, true)
      while (!(await this.#rename(name, newName)) && !this.#shared.hasFailed) {
        await this.#shared.disk.waitForSpace(new DiskFullError(`no space to rename the stream directory ${name}`))
      }
      this.#names.add(newName)
    })
  }

  /** Applies retention, starts compaction and saves indexes. Call it about once a second. */
  maintain(): void {
    for (const log of this.#logs.values()) log.maintain()
    this.#shared.cache.age()
    this.#shared.buffers.shrink()
    void this.#change(() => this.#shared.files.closeIdle())
    this.#shared.chunkBuffers.shrink()
  }

  /** Drops the synced chunks in memory and the spare buffers. */
  dropCaches(): void {
    const { cache, buffers, chunkBuffers } = this.#shared
    cache.clear()
    while (buffers.spareBytes > 0) buffers.shrink()
    while (chunkBuffers.spareBytes > 0) chunkBuffers.shrink()
  }

  /** Writes the appended chunks, unless the disk is full, and closes every file. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#logs.keys()].map((name) => this.#close(name, true)))
  }

  async #recover(name: string, settings: StreamSettings): Promise<SegmentedLog> {
    const shared = this.#shared
    for (;;) {
      const directory = new LogDirectory(name, shared)
      if (!this.#names.has(name)) return SegmentedLog.open(directory, false, settings)
      try {
        return await shared.writes.run(() => SegmentedLog.open(directory, true, settings))
      } catch (error) {
        await directory.close()
        if (!(error instanceof DiskFullError) || this.#isClosed) throw error
        await shared.disk.waitForSpace(error)
      }
    }
  }

  async #close(name: string, savesProgress: boolean): Promise<void> {
    const log = this.#logs.get(name)
    this.#logs.delete(name)
    await log?.close(savesProgress)
  }

  /** Returns false if the disk is full. */
  #rename(name: string, newName: string): Promise<boolean> {
    const { disk, writes } = this.#shared
    this.#names.delete(name)
    return this.#change(() =>
      writes.run(async () => {
        if (!(await disk.listDirectories()).includes(name)) return
        await disk.rename(name, newName)
        await disk.syncDirectory()
      }),
    )
  }

  async #change(change: () => Promise<void>): Promise<boolean> {
    try {
      await change()
      return true
    } catch (error) {
      if (!(error instanceof DiskFullError || this.#isClosed)) this.#shared.fail(error)
      return false
    }
  }

  #inOrder<T>(name: string, call: () => Promise<T>): Promise<T> {
    const result = (this.#calls.get(name) ?? Promise.resolve()).then(call)
    const forget = (): void => {
      if (this.#calls.get(name) === ended) this.#calls.delete(name)
    }
    const ended: Promise<void> = result.then(forget, forget)
    this.#calls.set(name, ended)
    return result
  }
}
