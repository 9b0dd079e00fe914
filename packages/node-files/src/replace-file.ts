/** Atomic replacement of small files that a node and ctl share. The node's own data goes through the `Disk` port. */
import { closeSync, fchmodSync, fchownSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'

interface FileAccess {
  /** The default follows from the umask. */
  readonly mode?: number
  /** The owner. If this process may not set it, the replacement fails with EPERM. */
  readonly uid?: number
  readonly gid?: number
}

const PERMISSION_BITS = 0o777

/** A reader, and the next start after a crash, find either the old content or the new one. Throws on failure. */
export function replaceFile(file: string, content: string | Uint8Array, { mode, uid, gid }: FileAccess = {}): void {
  const temporary = `${file}.${process.pid}`
  rmSync(temporary, { force: true })
  // Root may run this in the node's directory, where the node's user could replace the path with a symbolic link.
  const descriptor = openSync(temporary, 'wx', mode)
  try {
    if (mode !== undefined) fchmodSync(descriptor, mode & PERMISSION_BITS) // The umask may have removed bits.
    if (uid !== undefined && gid !== undefined) fchownSync(descriptor, uid, gid)
    writeFileSync(descriptor, content)
    fsyncSync(descriptor)
    renameSync(temporary, file)
  } catch (error) {
    rmSync(temporary, { force: true })
    throw error
  } finally {
    closeSync(descriptor)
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
