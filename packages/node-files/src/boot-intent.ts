/**
 * An operator's instructions for a node's next start, stored as `boot-intent.json` in its data directory. The node
 * writes the file if its process is running, and ctl otherwise. It is replaced atomically, and removed by the start
 * that carries it out.
 */

import { scryptSync } from 'node:crypto'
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
  /** Makes the data part of a separate cluster (detach_copy). The new `names` may end in `:port`. */
  readonly detach?: { readonly copyId: string; readonly names: BootIntent['rename'] }
}

export const NO_INTENT: BootIntent = { isForced: false, forget: [], rename: [] }

export const BOOT_INTENT_FILE = 'boot-intent.json'
const FORMAT_VERSION = 1
/** An older release would ignore `detach`, and start as the original member. It refuses this version instead. */
const DETACH_FORMAT_VERSION = 2
/** The cookie of a detached copy, in its data directory. The systemd service reads this file. */
export const COPY_COOKIE_FILE = '.erlang.cookie'
/** As long as the last group of a UUID. */
const COPY_ID_BYTES = 6

/** The nodes of a copy agree on their new ids through the cookie. Ids are not secret, so the derivation is a slow one. */
export function copyIdOf(cookie: Uint8Array): string {
  return scryptSync(cookie, 'warren detached copy', COPY_ID_BYTES).toString('hex')
}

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
    ...before,
    ...more,
    isForced: before.isForced || more.isForced === true,
    forget: [...new Set([...before.forget, ...(more.forget ?? [])])],
  }
  await writeBootIntent(directory, intent)
  return intent
}

/** Stores the intent durably. An empty intent removes the file. */
export async function writeBootIntent(directory: string, intent: BootIntent): Promise<void> {
  const file = join(directory, BOOT_INTENT_FILE)
  if (!intent.isForced && intent.forget.length === 0 && intent.rename.length === 0 && intent.detach === undefined) {
    await rm(file, { force: true })
    syncDirectory(directory)
    return
  }
  const formatVersion = intent.detach === undefined ? FORMAT_VERSION : DETACH_FORMAT_VERSION
  const text = `${JSON.stringify({ formatVersion, ...intent }, undefined, 2)}\n`
  await writeForNode(directory, BOOT_INTENT_FILE, text)
}

/** The node must be able to read and remove the file, even if root ran the command. */
export async function writeForNode(directory: string, name: string, content: string | Uint8Array): Promise<void> {
  const { uid, gid } = await stat(directory)
  replaceFile(join(directory, name), content, uid === process.getuid?.() ? { mode: 0o600 } : { mode: 0o600, uid, gid })
}

function parse(text: string): BootIntent | undefined {
  try {
    const { formatVersion, isForced, forget, rename, detach } = JSON.parse(text) as Record<string, unknown>
    if (typeof isForced !== 'boolean' || !isTextList(forget) || !arePairs(rename)) return undefined
    if (formatVersion === FORMAT_VERSION) return { isForced, forget, rename }
    const { copyId, names } = (detach ?? {}) as Record<string, unknown>
    if (formatVersion !== DETACH_FORMAT_VERSION || typeof copyId !== 'string' || !arePairs(names)) return undefined
    return { isForced, forget, rename, detach: { copyId, names } }
  } catch {
    return undefined // The text is not a JSON object.
  }
}

function isTextList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string')
}

function arePairs(value: unknown): value is BootIntent['rename'] {
  return Array.isArray(value) && value.every((pair) => isTextList(pair) && pair.length === 2)
}
