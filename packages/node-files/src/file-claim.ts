/**
 * A file that one process at a time can hold. It is claimed by hard-linking a complete file to its name, which is
 * atomic, and can be claimed again once its holder has exited.
 */
import { link, readFile, rm, writeFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'

/**
 * A second lock, held while a stale file is removed. Without it, two processes could remove each other's new claims.
 */
export const BREAKING_SUFFIX = '.breaking'
const ATTEMPTS_MAX = 100
const ATTEMPT_PAUSE_MS = 10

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
      if (await linked(ownFile, path)) return { kind: 'claimed' }
      const other = await textOf(path)
      if (other === undefined) continue // The holder has just released the file.
      if (await isHeld(other)) return { kind: 'held', text: other }
      if (!(await removeStale(ownFile, path, other))) await delay(ATTEMPT_PAUSE_MS)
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
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}

async function linked(from: string, to: string): Promise<boolean> {
  try {
    await link(from, to)
    return true
  } catch (error) {
    if (codeOf(error) === 'EEXIST') return false
    throw error
  }
}

/**
 * Removes the file if it still has the stale content. Returns false if another process is doing so. Only the holder of
 * the second lock removes another process's file, so the content cannot change between the read and the removal.
 */
async function removeStale(ownFile: string, path: string, staleText: string): Promise<boolean> {
  const breaking = path + BREAKING_SUFFIX
  if (!(await linked(ownFile, breaking))) return false
  try {
    if ((await textOf(path)) === staleText) await rm(path, { force: true })
    return true
  } finally {
    await rm(breaking, { force: true })
  }
}

function codeOf(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined
}
