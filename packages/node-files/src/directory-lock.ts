/**
 * Allows one process per data directory. The lock is a file that names its holder (see `claimFile`). It is stale when
 * the holder is dead, whether it ran since the last boot, before it, or in a container that has been removed.
 */
import { randomUUID } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { fail, ok, type Result } from '@warren/kernel'
import { BREAKING_SUFFIX, claimFile, textOf } from './file-claim.ts'
import {
  type HolderLife,
  LOCK_FILE,
  type LockHolder,
  lifeOf,
  lifeSocketOf,
  parseHolder,
  pidNamespace,
} from './lock-holder.ts'
import { openLifeSocket, startOf } from './process-life.ts'

type DirectoryLockError =
  | { readonly kind: 'held'; readonly path: string; readonly holder: LockHolder; readonly life: HolderLife }
  /** The file was not written by Warren, so an operator must inspect it. */
  | { readonly kind: 'unreadable'; readonly path: string }
  | { readonly kind: 'contended'; readonly path: string }

export interface DirectoryLock {
  readonly path: string
  release(): Promise<void>
}

/** `name` is the node's name, for the error that another process reports. The directory must exist. */
export async function lockDirectory(
  directory: string,
  name: string,
): Promise<Result<DirectoryLock, DirectoryLockError>> {
  const path = join(directory, LOCK_FILE)
  const token = randomUUID()
  const socket = await openLifeSocket(directory, lifeSocketOf({ token }))
  const holder: LockHolder = {
    pid: process.pid,
    host: hostname(),
    name,
    started: await startOf(process.pid),
    token,
    processes: socket === undefined ? undefined : await pidNamespace(),
  }
  let life: HolderLife = 'unknown'
  const claim = await claimFile({
    path,
    token,
    text: `${JSON.stringify(holder)}\n`,
    isHeld: async (text) => {
      const other = parseHolder(text)
      if (other === undefined) return true
      life = await lifeOf(other, directory)
      if (life !== 'dead') return true
      await rm(join(directory, lifeSocketOf(other)), { force: true })
      return false
    },
  })
  if (claim.kind === 'claimed') {
    const release = async (): Promise<void> => {
      // Another process may have judged this lock stale and replaced it.
      if (parseHolder((await textOf(path)) ?? '')?.token === token) await rm(path, { force: true })
      await socket?.close()
    }
    return ok({ path, release })
  }
  await socket?.close()
  if (claim.kind === 'contended') return fail({ kind: 'contended', path })
  const other = parseHolder(claim.text)
  return fail(other === undefined ? { kind: 'unreadable', path } : { kind: 'held', path, holder: other, life })
}

export function directoryLockErrorText(error: DirectoryLockError): string {
  switch (error.kind) {
    case 'held': {
      const { name, pid, host } = error.holder
      const text = `the data directory is in use by node ${name} (process ${pid} on ${host}); lock file ${error.path}`
      return error.life === 'alive' ? text : `${text}. If that process has exited, remove the file`
    }
    case 'unreadable':
      return `the lock file ${error.path} names no process; remove it if no node uses the directory`
    default:
      return `another process is removing the stale lock ${error.path}; if none is, remove ${error.path}${BREAKING_SUFFIX}`
  }
}
