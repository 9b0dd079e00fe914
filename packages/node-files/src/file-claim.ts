/**
 * A file that one process at a time can hold. It is claimed by hard-linking a complete file to its name, which is
 * atomic, and can be claimed again once its holder has exited. Without hard links, the complete file is renamed instead.
 */
import { link, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { errorCode } from '@warren/kernel'

/**
 * A second lock, held while a stale file is removed or a claim is renamed. Without it, two processes could remove or
 * overwrite each other's new claims.
 */
export const BREAKING_SUFFIX = '.breaking'
const ATTEMPTS_MAX = 100
const ATTEMPT_PAUSE_MS = 10
/** The errors of `link` on file systems without hard links, such as SMB shares, exFAT and many FUSE drivers. */
const NO_HARD_LINKS: ReadonlySet<unknown> = new Set([
  'EPERM',
  'EACCES',
  'ENOTSUP',
  'ENOSYS',
  'EMLINK',
  'EXDEV',
  'EINVAL',
])

type FileClaim =
  | { readonly kind: 'claimed' }
  /** `text` is the content of the holder's file. */
  | { readonly kind: 'held'; readonly text: string }
  /** Other processes keep removing a stale file, or one of them died while doing so. */
  | { readonly kind: 'contended' }

interface FileClaimant {
  readonly path: string
  /** Unique to this claim. */
  readonly token: string
  readonly text: string
  /** Whether the process that wrote `text` still holds the claim. */
  readonly isHeld: (text: string) => Promise<boolean>
}

export async function claimFile({ path, token, text, isHeld }: FileClaimant): Promise<FileClaim> {
  const ownFile = `${path}.${token}`
  try {
    // Without the flush, a power loss could leave an empty file that names no holder and is never removed.
    await writeFile(ownFile, text, { mode: 0o600, flush: true })
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      if (await install(ownFile, path)) return { kind: 'claimed' }
      const other = await textOf(path)
      if (other !== undefined && (await isHeld(other))) return { kind: 'held', text: other }
      // Without a file, its holder has just released it, or another process has the second lock.
      if (other === undefined || !(await removeStale(path, other))) await delay(ATTEMPT_PAUSE_MS)
    }
    return { kind: 'contended' }
  } finally {
    await rm(ownFile, { force: true })
  }
}

/** Returns undefined if the file does not exist. */
export async function textOf(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8')
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined
    throw error
  }
}

/** Gives `ownFile` the name `path`, unless that exists. Returns true on success. */
async function install(ownFile: string, path: string): Promise<boolean> {
  try {
    await link(ownFile, path)
    return true
  } catch (error) {
    if (errorCode(error) === 'EEXIST') return false
    if (!NO_HARD_LINKS.has(errorCode(error))) throw error
  }
  if ((await textOf(path)) !== undefined) return false
  return withSecondLock(path, async () => {
    if ((await textOf(path)) !== undefined) return false
    await rename(ownFile, path)
    return true
  })
}

/**
 * Removes the file if it still has the stale content. Returns false if another process is doing so. Only the holder of
 * the second lock removes another process's file, so the content cannot change between the read and the removal.
 */
function removeStale(path: string, staleText: string): Promise<boolean> {
  return withSecondLock(path, async () => {
    if ((await textOf(path)) === staleText) await rm(path, { force: true })
    return true
  })
}

/** Returns false without running `action` if another process has the lock. */
async function withSecondLock(path: string, action: () => Promise<boolean>): Promise<boolean> {
  const lock = path + BREAKING_SUFFIX
  try {
    await writeFile(lock, '', { flag: 'wx', mode: 0o600 })
  } catch (error) {
    if (errorCode(error) === 'EEXIST') return false
    throw error
  }
  try {
    return await action()
  } finally {
    await rm(lock, { force: true })
  }
}
