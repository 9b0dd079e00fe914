import type { DiskFile } from '@warren/kernel'

/** An open file takes two descriptors, so streams use at most a quarter of the common limit of 1,024. */
const OPEN_FILES_MAX = 128
/** Closing idle files also ends the wait of a log that finds no free descriptor. */
const IDLE_ROUNDS_MAX = 5

type OpenFile = { readonly file: Promise<DiskFile>; users: number; idleRounds: number; isDiscarded: boolean }

/** Keeps the most recently used segment files of all streams open. */
export class OpenFiles {
  /** In order of use, oldest first. */
  readonly #files = new Map<object, OpenFile>()

  async use<T>(key: object, open: () => Promise<DiskFile>, action: (file: DiskFile) => Promise<T>): Promise<T> {
    const entry = this.#files.get(key) ?? { file: open(), users: 0, idleRounds: 0, isDiscarded: false }
    this.#files.delete(key)
    this.#files.set(key, entry)
    entry.users += 1
    entry.idleRounds = 0
    let isOpen = false
    try {
      const file = await entry.file
      isOpen = true
      if (this.#files.size > OPEN_FILES_MAX) await this.#closeOldest()
      return await action(file)
    } finally {
      entry.users -= 1
      if (!isOpen && this.#files.get(key) === entry) this.#files.delete(key)
      if (isOpen && entry.isDiscarded && entry.users === 0) await (await entry.file).close()
    }
  }

  /** Closes the file, at once or when its last user has finished. */
  async close(key: object): Promise<void> {
    const entry = this.#files.get(key)
    if (entry === undefined) return
    this.#files.delete(key)
    entry.isDiscarded = true
    if (entry.users === 0) await (await entry.file).close()
  }

  /** Closes the files that were not used during the last few calls. */
  async closeIdle(): Promise<void> {
    for (const [key, entry] of [...this.#files]) {
      entry.idleRounds += 1
      if (entry.idleRounds > IDLE_ROUNDS_MAX && entry.users === 0) await this.close(key)
    }
  }

  async #closeOldest(): Promise<void> {
    for (const [key, entry] of this.#files) if (entry.users === 0) return this.close(key)
  }
}
