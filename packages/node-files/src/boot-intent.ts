/**
 * An operator's instructions for a node's next start, stored as `boot-intent.json` in its data directory. The node
 * writes the file if its process is running, and ctl otherwise. It is replaced atomically, and removed by the start
 * that carries it out.
 */

import { rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { textOf } from './file-claim.ts'
import { replaceFile, syncDirectory } from './replace-file.ts'

export interface BootIntent {
  /** Whether to start without the other members, whatever they have committed meanwhile (force_boot). */
  readonly isForced: boolean
  /** The names of the members to remove at a forced start (forget_cluster_node --offline). */
  readonly forget: readonly string[]
  /** Old and new names of members (rename_cluster_node). */
  readonly rename: readonly (readonly [from: string, to: string])[]
}

export const NO_INTENT: BootIntent = { isForced: false, forget: [], rename: [] }

export const BOOT_INTENT_FILE = 'boot-intent.json'
const FORMAT_VERSION = 1

/** Throws if the file cannot be read or has another format version. */
export async function readBootIntent(directory: string): Promise<BootIntent> {
  const file = join(directory, BOOT_INTENT_FILE)
  const text = await textOf(file)
  if (text === undefined) return NO_INTENT
  const stored = parse(text)
  if (stored === undefined) throw new Error(`${file} cannot be read; remove it and run the command again`)
  return stored
}

/** Merges `more` into the stored intent and returns the result. */
export async function addBootIntent(directory: string, more: Partial<BootIntent>): Promise<BootIntent> {
  const before = await readBootIntent(directory)
  const intent: BootIntent = {
    isForced: before.isForced || more.isForced === true,
    forget: [...new Set([...before.forget, ...(more.forget ?? [])])],
    rename: more.rename ?? before.rename,
  }
  await writeBootIntent(directory, intent)
  return intent
}

/** Stores the intent durably. An empty intent removes the file. */
export async function writeBootIntent(directory: string, intent: BootIntent): Promise<void> {
  const file = join(directory, BOOT_INTENT_FILE)
  if (!intent.isForced && intent.forget.length === 0 && intent.rename.length === 0) {
    await rm(file, { force: true })
    syncDirectory(directory)
    return
  }
  // The node must be able to read and remove the file, even if root ran the command.
  const { uid, gid } = await stat(directory)
  const text = `${JSON.stringify({ formatVersion: FORMAT_VERSION, ...intent }, undefined, 2)}\n`
  replaceFile(file, text, uid === process.getuid?.() ? { mode: 0o600 } : { mode: 0o600, uid, gid })
}

function parse(text: string): BootIntent | undefined {
  try {
    const { formatVersion, isForced, forget, rename: pairs } = JSON.parse(text) as Record<string, unknown>
    if (formatVersion !== FORMAT_VERSION || typeof isForced !== 'boolean') return undefined
    if (!isTextList(forget) || !Array.isArray(pairs) || !pairs.every((pair) => isTextList(pair) && pair.length === 2)) {
      return undefined
    }
    return { isForced, forget, rename: pairs as [string, string][] } // Validated above.
  } catch {
    return undefined // The text is not a JSON object.
  }
}

function isTextList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string')
}
