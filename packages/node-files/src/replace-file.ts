/** Atomic replacement of small files that a node and ctl share. The node's own data goes through the `Disk` port. */
import { chmodSync, chownSync, closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'

export interface FileAccess {
  /** The default follows from the umask. */
  readonly mode?: number
  /** The owner. It is set only if this process runs as root, so that the node's user can still use the file. */
  readonly uid?: number
  readonly gid?: number
}

const PERMISSION_BITS = 0o777

/** A reader, and the next start after a crash, find either the old content or the new one. Throws on failure. */
export function replaceFile(file: string, content: string | Uint8Array, { mode, uid, gid }: FileAccess = {}): void {
  const temporary = `${file}.${process.pid}`
  rmSync(temporary, { force: true })
  try {
    writeFileSync(temporary, content, { mode, flag: 'wx', flush: true })
    if (mode !== undefined) chmodSync(temporary, mode & PERMISSION_BITS) // The umask may have removed bits.
    if (uid !== undefined && gid !== undefined && process.getuid?.() === 0) chownSync(temporary, uid, gid)
    renameSync(temporary, file)
  } catch (error) {
    rmSync(temporary, { force: true })
    throw error
  }
  syncDirectory(dirname(file))
}

export function syncDirectory(directory: string): void {
  const descriptor = openSync(directory, 'r')
  try {
    fsyncSync(descriptor)
  } finally {
    closeSync(descriptor)
  }
}
