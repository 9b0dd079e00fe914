/**
 * Keeps the evidence for the check of the Raft markers (MARKER-1): the index at which the Raft log ended before this start.
 * The log itself soon no longer shows it, because the node catches up from the leader.
 *
 * MARKER-2 The index is on disk before the log grows, and stays there until the verdict has been carried out. For example, a
 * restored node catches up from index 10 to 20, and crashes. Its next start must still compare the markers with 10. If a
 * full disk keeps the file after the announcement, the next start makes the streams unverified, but reports no further loss.
 * MARKER-3 A start that has nothing to check removes the index of an earlier, refused or interrupted start. A later start would
 * otherwise compare that index with markers that this node has stored since, and take its intact disk for an older one.
 */
import { jsonObject, type RaftRecovery } from '@warren/cluster'
import { type Disk, DiskFullError, UnreadableError } from '@warren/kernel'
import { canCheckMarkers, type StartIndex } from '@warren/recovery'
import { readLostHistory } from '@warren/salvage'

const START_INDEX_FILE = 'start-index.json'
const VERSION = 1
const START_INDEX = jsonObject<StartIndex & { readonly version: number }>(
  ({ version, index, incarnation }) => version === VERSION && [index, incarnation].every(Number.isSafeInteger),
)

interface Dependencies {
  /** The data directory. */
  readonly disk: Disk
  readonly self: { readonly incarnation: number }
  readonly contacts: readonly unknown[]
}

export interface StoredStartIndex {
  /** The end of the Raft log before this start. */
  readonly lastIndex: number
  /** This start, or the first of the earlier ones that have not called `remove`. */
  readonly firstStart: StartIndex
  remove(): Promise<void>
}

/** MARKER-2. Must have resolved before Raft starts. Resolves with undefined if the node has nothing to check. */
export async function storeStartIndex(
  { disk, self, contacts }: Dependencies,
  { snapshot, entries }: RaftRecovery,
): Promise<StoredStartIndex | undefined> {
  const lastIndex = Math.max(snapshot?.index ?? 0, entries.at(-1)?.index ?? 0)
  const directory = await disk.subdirectory('streams')
  const isRejoining = (await readLostHistory(disk)) !== undefined
  if (!canCheckMarkers({ contactCount: contacts.length, lastIndex, isRejoining })) {
    // A later start would otherwise take its intact disk for an older one.
    await removeStartIndex(directory).catch(ignoreFullDisk)
    return undefined
  }

  const start = { index: lastIndex, incarnation: self.incarnation }
  const stored = await readStartIndex(directory)
  const bytes = START_INDEX.encode({ version: VERSION, ...start })
  if (stored === undefined) await directory.replaceFile(START_INDEX_FILE, bytes).catch(ignoreFullDisk)
  return { lastIndex, firstStart: stored ?? start, remove: () => removeStartIndex(directory) }
}

/** A damaged file counts as none. */
async function readStartIndex(directory: Disk): Promise<StartIndex | undefined> {
  const bytes = await directory.readFile(START_INDEX_FILE).catch((error: unknown) => {
    if (error instanceof UnreadableError) return undefined
    throw error
  })
  const stored = bytes && START_INDEX.decode(bytes)
  return stored?.ok === true ? stored.value : undefined
}

async function removeStartIndex(directory: Disk): Promise<void> {
  if (!(await directory.list()).includes(START_INDEX_FILE)) return
  await directory.remove(START_INDEX_FILE)
  await directory.syncDirectory()
}

/** A node must start with a full disk, because its consumers may have to free the space. */
export function ignoreFullDisk(error: unknown): void {
  if (!(error instanceof DiskFullError)) throw error
}
