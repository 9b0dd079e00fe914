/**
 * The interface to one directory of files. Hot paths use callbacks; startup, recovery and shutdown use promises. A
 * failed write or sync leaves the file in an unknown state, so the caller must stop the node. Only a `DiskFullError`
 * may be retried.
 *
 * After a restart, the file names and the contents of replaced files are durable as found. Data that the previous
 * process wrote into a file may be only in the OS page cache, and a sync may not flush it. A caller that relies on such
 * data must write it again first.
 */
export type DiskDone = (error: Error | undefined) => void

/**
 * The disk is full or the quota is exceeded. The call changed nothing and may be retried. On copy-on-write and network
 * file systems a write or sync can fail this way too; its data may then be missing and must be written again.
 */
export class DiskFullError extends Error {
  override readonly name = 'DiskFullError'
}

/** The disk cannot read the data. The read may be retried, and other parts of the file may be readable. */
export class UnreadableError extends Error {
  override readonly name = 'UnreadableError'
}

export interface DiskFile {
  readonly name: string
  /** Writes `buffers` consecutively at `offset`. They must not change until `done`. Durability requires `sync`. */
  write(buffers: readonly Uint8Array[], offset: number, done: DiskDone): void
  /** fdatasync: everything written before this call survives a power loss once `done` is called without an error. */
  sync(done: DiskDone): void
  /**
   * Fills `target` from `offset` and resolves to the number of bytes read, which is lower at the end of the file.
   * Rejects with an `UnreadableError` on a disk error.
   */
  read(target: Uint8Array, offset: number): Promise<number>
  /** The file size in bytes. */
  size(): Promise<number>
  /**
   * Durably extends the file with zeroes to `bytes`, so that later writes need no new space and change no metadata.
   * Rejects with a `DiskFullError` if there is not enough space.
   */
  preallocate(bytes: number): Promise<void>
  /** Durably shortens the file to `bytes`. */
  truncate(bytes: number): Promise<void>
  close(): Promise<void>
}

export interface Disk {
  /** True while a call waits for space, in this directory or below it, because it has already changed something. */
  readonly isWaitingForSpace?: boolean
  /** Names of the files in this directory, sorted. */
  list(): Promise<readonly string[]>
  /** Opens a file for reading and writing; `create` truncates. May reject like `replaceFile` and `read`. */
  open(name: string, mode: 'create' | 'existing'): Promise<DiskFile>
  /** Resolves to undefined if the file does not exist. May reject with an `UnreadableError`. */
  readFile(name: string): Promise<Uint8Array | undefined>
  /**
   * Atomically and durably replaces the file with the concatenated `parts`: temporary file, sync, rename, directory
   * sync. Rejects with a `DiskFullError` if the old and new files do not both fit.
   */
  replaceFile(name: string, ...parts: readonly Uint8Array[]): Promise<void>
  remove(name: string): Promise<void>
  /** The size of an existing file in bytes. */
  sizeOf(name: string): Promise<number>
  /** Atomically renames a file or a subdirectory that is not open. The new name must be unused. */
  rename(name: string, newName: string): Promise<void>
  /** Makes creations, renames and removals in this directory durable. On a full disk it waits for space. */
  syncDirectory(): Promise<void>
  /** Creates the subdirectory if it does not exist. */
  subdirectory(name: string): Promise<Disk>
  /** Names of the subdirectories, sorted. */
  listDirectories(): Promise<readonly string[]>
  /** Removes a subdirectory and its contents, if it exists. A crash may leave any part of it. */
  removeDirectory(name: string): Promise<void>
  /** Resolves when it is worth retrying after a `DiskFullError`. Meanwhile the node logs that the disk is full. */
  waitForSpace(missing: DiskFullError): Promise<void>
}

/** Retries `change` while the disk is full, without a deadline. */
export async function retryWhileFull<T>(disk: Pick<Disk, 'waitForSpace'>, change: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await change()
    } catch (error) {
      if (!(error instanceof DiskFullError)) throw error
      await disk.waitForSpace(error)
    }
  }
}
