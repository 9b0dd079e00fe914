/**
 * Recognises an older disk by the markers in the Raft log (MAJORITY-4). A node that receives those markers can no longer
 * diverge from their leader, so they must protect the messages for which they stand in another way. The node learns of its
 * loss from its own metadata, even if the sender fails right afterwards.
 *
 * MARKER-1 A marker names the running members that are not exempt (MARKER-4), and an index that they have stored. The metadata
 * keeps each member's last index, so a Raft snapshot has it too. If this node's recovered Raft log ends earlier, its disk is
 * older. Before it announces its start, it marks its complete stream logs (STREAM-8), and reports the loss of its queues'
 * messages (RESORT-9).
 * MARKER-2 The end of the recovered log is on disk before the log grows, and stays there until the logs are marked. If
 * a full disk keeps it there after the announcement, it repeats the marks, but proves no further loss.
 * MARKER-3 A start that has nothing to check removes the index of an earlier, refused or interrupted start. A later start would
 * otherwise compare that index with markers that this node has stored since, and take its intact disk for an older one.
 */
import { jsonObject, type RaftRecovery } from '@warren/cluster'
import { type Disk, DiskFullError, type Log, type NodeId, UnreadableError } from '@warren/kernel'
import { completeReplicas, type Metadata } from '@warren/model'
import { readLostHistory } from '@warren/salvage'
import type { StreamStore } from '@warren/storage'

const START_INDEX_FILE = 'start-index.json'
const VERSION = 1
const START_INDEX = jsonObject<StartIndex & { readonly version: number }>(
  ({ version, index, incarnation }) => version === VERSION && [index, incarnation].every(Number.isSafeInteger),
)

/** The end of the Raft log before the start of that incarnation. */
interface StartIndex {
  readonly index: number
  readonly incarnation: number
}

interface Dependencies {
  /** The data directory. */
  readonly disk: Disk
  readonly self: { readonly id: NodeId; readonly incarnation: number }
  readonly contacts: readonly unknown[]
  readonly log: Log
}

export class MarkerCheck {
  readonly #dependencies: Dependencies
  /** The directory of the streams, or undefined if the node has nothing to check. */
  readonly #directory: Disk | undefined
  /** The end of the Raft log before this start. */
  readonly #lastIndex: number
  /** This start, or the first of the earlier ones that have not marked the logs. */
  readonly #start: StartIndex

  private constructor(dependencies: Dependencies, directory: Disk | undefined, lastIndex: number, start: StartIndex) {
    this.#dependencies = dependencies
    this.#directory = directory
    this.#lastIndex = lastIndex
    this.#start = start
  }

  /** MARKER-2. Must have resolved before Raft starts. */
  static async open(dependencies: Dependencies, { snapshot, entries }: RaftRecovery): Promise<MarkerCheck> {
    const lastIndex = Math.max(snapshot?.index ?? 0, entries.at(-1)?.index ?? 0)
    const start = { index: lastIndex, incarnation: dependencies.self.incarnation }
    const directory = await dependencies.disk.subdirectory('streams')

    // Markers need three disc nodes. A ram node has no Raft log to compare. A node that has left a lineage has none either,
    // or only a part of its new log after an interrupted start.
    const isRejoining = (await readLostHistory(dependencies.disk)) !== undefined
    if (dependencies.contacts.length < 2 || lastIndex === 0 || isRejoining) {
      await removeStartIndex(directory).catch(ignoreFullDisk) // MARKER-3
      return new MarkerCheck(dependencies, undefined, lastIndex, start)
    }

    const stored = await readStartIndex(directory)
    const bytes = START_INDEX.encode({ version: VERSION, ...start })
    if (stored === undefined) await directory.replaceFile(START_INDEX_FILE, bytes).catch(ignoreFullDisk)
    return new MarkerCheck(dependencies, directory, lastIndex, stored ?? start)
  }

  /** MARKER-1. True if the disk is certainly older. `metadata` must be current. Report the loss before `markStreams`. */
  provesLoss(metadata: Metadata): boolean {
    const { id } = this.#dependencies.self
    const isReported = (metadata.member(id)?.incarnation ?? 0) >= this.#start.incarnation // MARKER-2
    const lastIndex = isReported ? this.#lastIndex : this.#start.index
    return this.#directory !== undefined && metadata.markedIndexOf(id) > lastIndex
  }

  /** MARKER-1. `metadata` must be current. With a full disk, the next start tries again. */
  async markStreams(metadata: Metadata, store: Pick<StreamStore, 'markUnverified'>): Promise<void> {
    const directory = this.#directory
    if (directory === undefined) return

    const { self, log } = this.#dependencies
    const mustMark = metadata.markedIndexOf(self.id) > this.#start.index
    const streams = mustMark ? [...metadata.streams()].filter((each) => completeReplicas(each).includes(self.id)) : []
    const fields = { streams: streams.length }
    if (streams.length > 0) log.warn('data directory may be an older copy: its streams wait for a comparison', fields)
    try {
      for (const { uid } of streams) await store.markUnverified(String(uid), 'cut')
      await removeStartIndex(directory)
    } catch (error) {
      ignoreFullDisk(error)
    }
  }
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
function ignoreFullDisk(error: unknown): void {
  if (!(error instanceof DiskFullError)) throw error
}
