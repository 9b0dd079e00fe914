/**
 * Recognises an older disk by the markers in the Raft log (MAJORITY-4). A node that receives those markers can no longer
 * diverge from their leader, so they must protect the messages for which they stand in another way. The node learns of its
 * loss from the entries themselves, even if the sender fails right afterwards.
 *
 * MARKER-1 A marker names an index that every running member has stored, unless it is exempt (MARKER-4). If that included
 * this node, and its recovered Raft log ends earlier, its disk is older. It marks its complete stream logs before it
 * announces its start (STREAM-8). It also reports the loss of its queues' messages (RESORT-9), unless a Raft snapshot has
 * left that in doubt.
 * MARKER-2 The end of the recovered log is on disk before the log grows, and stays there until the logs are marked. If
 * a full disk keeps it there after the announcement, it repeats the marks, but proves no further loss.
 * MARKER-3 A start that has nothing to check removes the index of an earlier, refused or interrupted start. A later start would
 * otherwise compare that index with markers that this node has stored since, and take its intact disk for an older one.
 */
import { jsonObject, type MetadataService, type RaftRecovery } from '@warren/cluster'
import { type Disk, DiskFullError, type Log, type NodeId, UnreadableError } from '@warren/kernel'
import { completeReplicas, hasCapability, isExemptFromMarkers, type Metadata } from '@warren/model'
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
  #markedIndex = 0
  /** The last index at which this node was not running, or was exempt (MARKER-4). */
  #exemptIndex = 0
  #isOlder = false
  /** The highest index that this node has certainly stored. */
  #storedIndex = 0
  #announcedIncarnation = 0
  #stopWatching: readonly (() => void)[] = []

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

    // Markers need three disc nodes. A ram node, or one that has left a lineage, has no Raft log to compare.
    if (dependencies.contacts.length < 2 || lastIndex === 0) {
      await removeStartIndex(directory).catch(ignoreFullDisk) // MARKER-3
      return new MarkerCheck(dependencies, undefined, lastIndex, start)
    }

    const stored = await readStartIndex(directory)
    const bytes = START_INDEX.encode({ version: VERSION, ...start })
    if (stored === undefined) await directory.replaceFile(START_INDEX_FILE, bytes).catch(ignoreFullDisk)
    return new MarkerCheck(dependencies, directory, lastIndex, stored ?? start)
  }

  /** Must be called before the service starts. */
  watch(service: Pick<MetadataService, 'metadata' | 'onEvents' | 'onRestored'>): void {
    if (this.#directory === undefined) return

    // A Raft snapshot does not say whether this node was running at the last marker, so it is assumed.
    const restored = (metadata: Metadata): void => this.#observe(metadata, 'unknown')
    const applied = (): void => {
      const { metadata } = service
      const member = metadata.member(this.#dependencies.self.id)
      if (member?.running !== true || isExemptFromMarkers(metadata, member)) this.#exemptIndex = metadata.appliedIndex

      // A leader that had not yet applied the entry after `#exemptIndex` has left this node out, but named no later index.
      this.#observe(metadata, metadata.markedIndex > this.#exemptIndex)
    }
    restored(service.metadata)
    this.#stopWatching = [service.onRestored(restored), service.onEvents(applied, applied)]
  }

  #observe(metadata: Metadata, isCovered: boolean | 'unknown'): void {
    const { markedIndex } = metadata
    const isNew = markedIndex > this.#markedIndex
    if (isNew && isCovered !== false && markedIndex > this.#start.index) this.#isOlder = true
    if (isNew && isCovered === true) this.#storedIndex = markedIndex
    this.#markedIndex = markedIndex
    this.#announcedIncarnation = metadata.member(this.#dependencies.self.id)?.incarnation ?? 0
  }

  /** MARKER-1. True if the disk is certainly older. The loss must be reported before `markStreams`. */
  get provesLoss(): boolean {
    const isReported = this.#announcedIncarnation >= this.#start.incarnation // MARKER-2
    return this.#storedIndex > (isReported ? this.#lastIndex : this.#start.index)
  }

  /** MARKER-1. `metadata` must be current. With a full disk, the next start tries again. */
  async markStreams(metadata: Metadata, store: Pick<StreamStore, 'markUnverified'>): Promise<void> {
    for (const stop of this.#stopWatching) stop()
    const directory = this.#directory
    if (directory === undefined) return

    const { self, log } = this.#dependencies
    const mustMark = this.#isOlder && hasCapability(metadata.featureFlags, 'comparesLogs')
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
