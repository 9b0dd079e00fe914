/**
 * A file that one process at a time can hold. It is claimed by hard-linking a complete file to its name, which is
 * atomic, and can be claimed again once its holder has exited. Without hard links, it is created exclusively as an
 * empty file, which the complete file then replaces.
 *
 * The empty file and the second lock name no process. But every claimant writes its own file first, and keeps it for
 * as long as it can hold either. So they are abandoned if all other claimants' files name processes that have exited.
 */
import { link, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { errorCode } from '@warren/kernel'

/** A second lock, held while a stale file is removed. Without it, two processes could remove each other's claims. */
export const BREAKING_SUFFIX = '.breaking'
const ATTEMPTS_MAX = 100
/** For this many attempts, an empty file counts as a claim that another process is about to complete. */
const EMPTY_ATTEMPTS_MAX = 50
const ATTEMPT_PAUSE_MS = 10
const TOKEN = /^[0-9a-f-]{36}$/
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
  /** A UUID that is unique to this claim. */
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
      if (attempt === EMPTY_ATTEMPTS_MAX) await removeAbandoned(path, ownFile, isHeld)
      if (await install(ownFile, path)) return { kind: 'claimed' }
      const other = await textOf(path)
      // Without a file, its holder has just released it, or a network file system has cached its absence.
      const isChanging = other === undefined || (other === '' && attempt < EMPTY_ATTEMPTS_MAX)
      if (!isChanging && (await isHeld(other))) return { kind: 'held', text: other }
      if (isChanging || !(await removeStale(path, other))) await delay(ATTEMPT_PAUSE_MS)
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
  // A network file system's server decides an exclusive creation, whereas its client may answer a read from a cache.
  if (!(await createEmpty(path))) return false
  try {
    await rename(ownFile, path)
    return true
  } catch (error) {
    await rm(path, { force: true })
    throw error
  }
}

/** Returns false if the file exists. */
async function createEmpty(path: string): Promise<boolean> {
  try {
    await writeFile(path, '', { flag: 'wx', mode: 0o600 })
    return true
  } catch (error) {
    if (errorCode(error) === 'EEXIST') return false
    throw error
  }
}

/**
 * Removes the empty file and the second lock that a killed claimant has left. Of two processes that do so at once, at
 * least one finds the other's file, and removes nothing.
 */
async function removeAbandoned(path: string, ownFile: string, isHeld: FileClaimant['isHeld']): Promise<void> {
  // Both files are read before the claimants are listed. A file that appears later may belong to an unlisted claimant.
  const isEmpty = (await textOf(path)) === ''
  const hasSecondLock = (await textOf(path + BREAKING_SUFFIX)) !== undefined
  const others = (await claimantFiles(path)).filter((file) => basename(file) !== basename(ownFile))
  const exited: string[] = []
  for (const file of others) {
    const text = await textOf(file)
    if (text === '') continue // Its writer holds nothing yet.
    if (text === undefined || (await isHeld(text))) return
    exited.push(file)
  }
  if (exited.length === 0) return

  if (hasSecondLock) await rm(path + BREAKING_SUFFIX, { force: true })
  if (isEmpty && !(await removeStale(path, ''))) return
  // Last, because a start that follows another kill needs these files too.
  for (const file of exited) await rm(file, { force: true })
}

async function claimantFiles(path: string): Promise<readonly string[]> {
  const [directory, prefix] = [dirname(path), `${basename(path)}.`]
  const names = (await readdir(directory)).filter(
    (name) => name.startsWith(prefix) && TOKEN.test(name.slice(prefix.length)),
  )
  return names.map((name) => join(directory, name))
}

/**
 * Removes the file if it still has the stale content. Returns false if another process is doing so. Only the holder of
 * the second lock removes another process's file, so the content cannot change between the read and the removal.
 */
async function removeStale(path: string, staleText: string): Promise<boolean> {
  const lock = path + BREAKING_SUFFIX
  if (!(await createEmpty(lock))) return false
  try {
    if ((await textOf(path)) === staleText) await rm(path, { force: true })
    return true
  } finally {
    await rm(lock, { force: true })
  }
}
