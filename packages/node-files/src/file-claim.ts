/**
 * A file that belongs to one process at a time. It is made by linking a finished file to its name, which only one process can do, and is free
 * again when whom it names has gone.
 */
import { link, readFile, rm, writeFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'

/** Held for the moment in which a stale file is removed: otherwise two could remove one another's fresh ones. */
export const BREAKING_SUFFIX = '.breaking'
const ATTEMPTS_MAX = 100
const ATTEMPT_PAUSE_MS = 10

type FileClaim =
  | { readonly kind: 'claimed' }
  /** `text`: what the holder has written. */
  | { readonly kind: 'held'; readonly text: string }
  /** Others are removing a stale file all the time, or one of them died while it did. */
  | { readonly kind: 'contended' }

interface FileClaimant {
  readonly path: string
  /** Unique to this claim. */
  readonly token: string
  readonly text: string
  /** Whether the process that wrote this still counts. */
  readonly isHeld: (text: string) => Promise<boolean>
}

export async function claimFile({ path, token, text, isHeld }: FileClaimant): Promise<FileClaim> {
  const ownFile = `${path}.${token}`
  // Else a power loss may leave the name with an empty file, which is nobody's and stays.
  await writeFile(ownFile, text, { mode: 0o600, flush: true })
  try {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      if (await linked(ownFile, path)) return { kind: 'claimed' }
      const other = await textOf(path)
      if (other === undefined) continue // Given back just now.
      if (await isHeld(other)) return { kind: 'held', text: other }
      if (!(await removeStale(ownFile, path, other))) await delay(ATTEMPT_PAUSE_MS)
    }
    return { kind: 'contended' }
  } finally {
    await rm(ownFile, { force: true })
  }
}

/** Undefined when there is no such file. */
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
 * Removes the file if it still is the one that was judged stale. False when another process is about to do it. Only the holder of the second
 * file removes what is not its own, so what it has read cannot change under it.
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
