/** An index of the files in `kept-aside-streams/`, grouped by the log and the history that lost their chunks. */
import { chunkBytes, chunkEndOffset, chunkEpoch, chunkFirstOffset, chunkRecords } from '@warren/codec'
import type { HistoryPoint } from '@warren/model'
import {
  type Contents,
  type Declaration,
  type DropLimits,
  type LostName,
  type LostSites,
  type QueueIdentity,
  runsWithout,
  unionOf,
} from '@warren/salvage'

/** The header of a saved file. Older versions write only the name. */
export interface SavedStream extends QueueIdentity {
  /**
   * The logs differ from `index` on, which older versions omit. `offset` is not after that place. `checksum` is that of the
   * first saved chunk, and is the same for all replicas of the lost history that still had that chunk. `incarnation`
   * is that of the saving node, and orders its sets.
   */
  readonly fork?: {
    readonly offset: number
    readonly index?: number
    readonly checksum: number
    readonly incarnation?: number
    /** Retention or compaction had removed the chunk at `index`. */
    readonly isRemoved?: boolean
    /** The log was cut without a comparison, so the logs may already differ before `index`. */
    readonly mayForkEarlier?: boolean
    /** Damaged chunks may be missing before this index, and none is missing from there to the end of this file. */
    readonly resumedAt?: number
  }
  /** As in `isTargetDeleted`. */
  readonly hadTarget?: boolean | undefined
  /** The last entry of the lost history's metadata, and the stream's retention there. */
  readonly lost?: { readonly end: HistoryPoint; readonly limits: DropLimits | undefined } | undefined
  readonly sites?: LostSites | undefined
  readonly declaration?: Declaration | undefined
  readonly summary?: FileSummary | undefined
}

export interface FileSummary {
  /** The offsets by the id of their epoch (STREAM-6). */
  readonly contents: Contents
  readonly messages: number
  readonly bytes: number
}

export function summaryOf(chunks: Buffer): FileSummary {
  const contents: Record<string, Contents[string]> = {}
  let messages = 0
  for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
    const first = chunkFirstOffset(chunks, at)
    const count = chunkEndOffset(chunks, at) - first
    const epoch = chunkEpoch(chunks, at)
    if (count > 0) contents[epoch] = unionOf(contents[epoch] ?? [], [[first, count]])
    messages += chunkRecords(chunks, at)
  }
  return { contents, messages, bytes: chunks.length }
}

export class SavedSet {
  readonly id: string
  stream: SavedStream
  /** Includes the files that have been removed since the node started. */
  readonly contents: Record<string, Contents[string]> = {}
  /** Where the surviving log begins to differ: see `follow`. */
  fork: SavedStream['fork']
  messages = 0
  bytes = 0
  isStarted = false
  isDamaged = false
  readonly #files = new Map<string, FileSummary>()

  constructor(id: string, stream: SavedStream) {
    this.id = id
    this.stream = stream
    this.fork = stream.fork
  }

  /** The log that this set was compared with may have lost to another one since, which differs from an earlier index on. */
  follow({ stream: { fork } }: SavedSet): void {
    const isLater = (fork?.incarnation ?? 0) > (this.stream.fork?.incarnation ?? 0)
    if (isLater && (fork?.index ?? 0) < (this.fork?.index ?? 0)) this.fork = fork
  }

  get isUnnamed(): boolean {
    return this.stream.name === ''
  }

  /** The files keep their headers, so a restarted node asks for the name again. */
  setName({ vhost, name, isUnchanged, end, limits }: LostName): void {
    this.stream = { ...this.stream, vhost, name, isUnchanged, lost: { end, limits } }
  }

  /** In the order of the log. */
  files(): readonly string[] {
    return [...this.#files.keys()].sort()
  }

  /** The offset after the last saved message. */
  get endOffset(): number {
    return Object.values(this.contents)
      .flat()
      .reduce((end, [first, count]) => Math.max(end, first + count), 0)
  }

  get fileCount(): number {
    return this.#files.size
  }

  get isEmpty(): boolean {
    return this.#files.size === 0
  }

  add(file: string, summary: FileSummary): void {
    this.#subtract(file) // A save that a crash has interrupted writes its files again.
    this.#files.set(file, summary)
    this.messages += summary.messages
    this.bytes += summary.bytes
    for (const [epoch, runs] of Object.entries(summary.contents)) {
      this.contents[epoch] = unionOf(this.contents[epoch] ?? [], runs)
    }
  }

  /** Unlike `remove`, this leaves no record that the messages were republished. */
  withdraw(file: string): void {
    for (const [epoch, runs] of Object.entries(this.#files.get(file)?.contents ?? {})) {
      this.contents[epoch] = runsWithout(this.contents[epoch] ?? [], runs)
    }
    this.#subtract(file)
    this.#files.delete(file)
  }

  remove(file: string): void {
    if (!this.#files.has(file)) return
    this.#subtract(file)
    this.#files.delete(file)
    this.isStarted = true
  }

  #subtract(file: string): void {
    this.messages -= this.#files.get(file)?.messages ?? 0
    this.bytes -= this.#files.get(file)?.bytes ?? 0
  }
}

export class SavedSets {
  /** A file's header could not be read when the node started. */
  hasUnreadable = false
  readonly #byId = new Map<string, SavedSet>()
  readonly #byUid = new Map<number, Set<SavedSet>>()
  readonly #byFile = new Map<string, SavedSet>()

  all(): readonly SavedSet[] {
    return [...this.#byId.values()]
  }

  setOf(file: string): SavedSet | undefined {
    return this.#byFile.get(file)
  }

  add(file: string, stream: SavedStream, summary: FileSummary): void {
    const { uid, lost, fork } = stream
    const id = `stream-${uid}-${lost?.end.lineage ?? 0}-${lost?.end.index ?? 0}-${fork?.checksum ?? 0}`
    const set = this.#byId.get(id) ?? this.#create(id, stream)
    if (this.#byFile.get(file) !== set) this.remove(file)
    set.add(file, summary)
    this.#byId.set(id, set)
    this.#byFile.set(file, set)
  }

  remove(file: string): void {
    const set = this.#byFile.get(file)
    this.#byFile.delete(file)
    set?.remove(file)
    if (set?.isEmpty !== true) return

    const ofStream = this.#byUid.get(set.stream.uid)
    ofStream?.delete(set)
    if (ofStream?.size === 0) this.#byUid.delete(set.stream.uid)
    this.#byId.delete(set.id)
  }

  #create(id: string, stream: SavedStream): SavedSet {
    const set = new SavedSet(id, stream)
    const others = this.#byUid.get(stream.uid) ?? new Set()
    for (const other of others) {
      other.follow(set)
      set.follow(other)
    }
    this.#byUid.set(stream.uid, others.add(set))
    return set
  }
}
