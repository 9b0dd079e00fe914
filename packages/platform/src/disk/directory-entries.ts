/**
 * Makes the entries of one directory durable, also if its sync finds the disk full. The entries have changed by then,
 * so the sync cannot fail with a `DiskFullError`, which tells the caller that nothing has changed. It waits instead.
 *
 * A failed sync may have discarded the changes that it should have written. Before the next sync, each new entry is
 * therefore moved to its former name and back. A crash in between only loses a change that was not durable yet. A
 * removal cannot be repeated, so a temporary file is created and removed, which makes the directory dirty again.
 *
 * If the move back finds the disk full, the entry stays displaced until the next attempt. Only the operations on that
 * entry wait meanwhile, because the others may free space.
 */
import { lstat, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { errorCode } from '@warren/kernel'
import { type DiskSpaceWaiter, fileError, isDiskFull } from './disk-errors.ts'

/** The next start removes the entries with this suffix. */
export const TEMPORARY = '.tmp'
const MOVED = `moved-entry${TEMPORARY}`

export class DirectoryEntries {
  /** Counts the syncs that have found the disk full. */
  failedSyncs = 0
  readonly #path: string
  readonly #syncOnce: () => Promise<void>
  readonly #spaceWaiter: DiskSpaceWaiter
  /** The entries that are not durable yet, each with its former name if it was renamed. */
  readonly #unsynced = new Map<string, { readonly formerName: string | undefined }>()
  readonly #accesses = new Set<Promise<unknown>>()
  #moving: Promise<void> | undefined = undefined
  #displaced: { readonly name: string; readonly formerName: string } | undefined = undefined
  #running: Promise<void> | undefined = undefined
  #next: Promise<void> | undefined = undefined

  constructor(path: string, syncOnce: () => Promise<void>, spaceWaiter: DiskSpaceWaiter) {
    this.#path = path
    this.#syncOnce = syncOnce
    this.#spaceWaiter = spaceWaiter
  }

  /** Runs an operation on the entries with these names, while no entry is being moved and none of them is displaced. */
  async access<Value>(names: readonly string[], operation: () => Promise<Value>): Promise<Value> {
    while (this.#moving !== undefined || this.#isAnyDisplaced(names)) await (this.#moving ?? this.sync())
    const result = operation()
    this.#accesses.add(result)
    try {
      return await result
    } finally {
      this.#accesses.delete(result)
    }
  }

  /** The name under which callers know an entry of the listing. Call it within `access`. */
  nameOf(listedName: string): string {
    return listedName === this.#displaced?.formerName ? this.#displaced.name : listedName
  }

  added(name: string, formerName?: string): void {
    if (formerName !== undefined) this.#unsynced.delete(formerName)
    this.#unsynced.set(name, { formerName })
  }

  /** The entry has been removed, or replaced by a caller that repeats the replacement itself. */
  forget(name: string): void {
    this.#unsynced.delete(name)
  }

  /** One sync runs at a time, because the system may report a failure to only one of several. Later calls share the next. */
  sync(): Promise<void> {
    if (this.#next !== undefined) return this.#next
    if (this.#running === undefined) return this.#startSync()
    // After a sync that has failed for good, no later one may report success.
    this.#next = this.#running.then(() => {
      this.#next = undefined
      return this.#startSync()
    })
    return this.#next
  }

  #isAnyDisplaced(names: readonly string[]): boolean {
    const displaced = this.#displaced
    return displaced !== undefined && (names.includes(displaced.name) || names.includes(displaced.formerName))
  }

  #startSync(): Promise<void> {
    this.#running = this.#syncUntilDone().finally(() => {
      this.#running = undefined
    })
    return this.#running
  }

  async #syncUntilDone(): Promise<void> {
    let hasFailed = false
    await this.#spaceWaiter.outlast(this.#path, async () => {
      try {
        if (hasFailed || this.#displaced !== undefined) await this.#writeAgain()
        const covered = [...this.#unsynced]
        await this.#syncOnce()
        for (const [name, entry] of covered) if (this.#unsynced.get(name) === entry) this.#unsynced.delete(name)
      } catch (error) {
        hasFailed = true
        if (isDiskFull(error)) this.failedSyncs += 1
        throw error
      }
    })
  }

  async #writeAgain(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#moving = promise
    try {
      await Promise.allSettled(this.#accesses)
      await this.#restore() // First, because the displaced entry may have the name of the temporary file.
      await writeFile(join(this.#path, MOVED), '', { mode: 0o600 })
      await rm(join(this.#path, MOVED))
      for (const [name, { formerName }] of this.#unsynced) await this.#moveAndRestore(name, formerName ?? MOVED)
    } finally {
      this.#moving = undefined
      resolve()
    }
  }

  async #moveAndRestore(name: string, formerName: string): Promise<void> {
    const [path, formerPath] = [join(this.#path, name), join(this.#path, formerName)]
    // Moving the entry must not overwrite a newer file.
    if ((await lstat(formerPath).catch(() => undefined)) !== undefined)
      throw new Error(
        `${path}: the sync of its rename failed, and cannot be repeated because ${formerName} exists again`,
      )
    try {
      await rename(path, formerPath)
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return // Another program has removed the entry.
      throw fileError(path, error)
    }
    this.#displaced = { name, formerName }
    await this.#restore()
  }

  async #restore(): Promise<void> {
    if (this.#displaced === undefined) return
    const { name, formerName } = this.#displaced
    await rename(join(this.#path, formerName), join(this.#path, name))
    this.#displaced = undefined
  }
}
