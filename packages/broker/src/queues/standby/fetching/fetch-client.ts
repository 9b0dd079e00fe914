/**
 * Fetches a queue's messages and notes from a standby replica (decision 0074). A queue has at most one open fetch on each
 * lane, which ends only with its answer or with the lane, so the records need no request number.
 */
import type { MetadataAccess } from '@warren/cluster'
import { readU32, readU64 } from '@warren/codec'
import type { LogIndex, NodeId, QueueUid } from '@warren/kernel'
import { begunIndex } from '@warren/model'
import { IndexRuns } from '@warren/queue'
import type { MirrorLane } from '../../mirror/mirrored-queue.ts'
import type { Note } from '../../records/notes/note-kinds.ts'
import {
  KIND_MIRROR_MESSAGE,
  KIND_MIRROR_REQUEUES,
  MIRROR_HEADER_BYTES,
  MIRROR_MESSAGE_HEADER_BYTES,
  type MirrorHeader,
  readMirrorRequeues,
  readMirrorRuns,
  writeMirrorRuns,
} from '../../records/wire/mirror-codec.ts'
import { KIND_STANDBY_FETCH, KIND_STANDBY_FETCHED } from '../../records/wire/standby-codec.ts'

/** Keeps a fetch below 100 KB, however fragmented the queue is. */
const RUNS_MAX = 8192

export interface FetchClientDependencies {
  readonly metadata: MetadataAccess
  readonly openLane: (node: NodeId) => MirrorLane | undefined
}

/** The fields of a `fetched` record, with the notes that preceded it. */
export interface FetchAnswer {
  readonly index: number
  readonly wallMs: number
  readonly runs: IndexRuns
  readonly notes: readonly Note[]
}

/** `record` is valid only during the call. */
type TakeMessage = (index: LogIndex, record: Buffer) => void

interface OpenFetch {
  readonly epoch: number
  readonly notes: Note[]
  readonly take: TakeMessage
  readonly resolve: (answer: FetchAnswer | undefined) => void
}

export class FetchClient {
  readonly #dependencies: FetchClientDependencies
  readonly #open = new Map<NodeId, Map<QueueUid, OpenFetch>>()

  constructor(dependencies: FetchClientDependencies) {
    this.#dependencies = dependencies
  }

  /** The replica's messages, notes and last index. Undefined if the member cannot be asked now. */
  list(from: NodeId, queue: MirrorHeader): Promise<FetchAnswer | undefined> {
    return this.#ask(from, queue, IndexRuns.of([]), () => {})
  }

  /**
   * Passes the first of the `wanted` messages to `take`, as far as the replica has them intact. Resolves to those that were
   * not looked up yet, or to undefined if the member cannot be asked now.
   */
  async fetch(from: NodeId, queue: MirrorHeader, wanted: IndexRuns, take: TakeMessage): Promise<IndexRuns | undefined> {
    const first = new IndexRuns(wanted.firsts.subarray(0, RUNS_MAX), wanted.counts.subarray(0, RUNS_MAX))
    const answer = await this.#ask(from, queue, first, take)
    return answer && wanted.without(new IndexRuns(Float64Array.of(0), Float64Array.of(answer.index + 1)))
  }

  /** Hot. Whether a fetch is open for the record's queue and epoch. After a promotion, a primary node answers it. */
  awaits(from: NodeId, buffer: Buffer, start: number): boolean {
    const open = this.#open.size === 0 ? undefined : this.#open.get(from)
    return open !== undefined && open.get(readU64(buffer, start) as QueueUid)?.epoch === readU32(buffer, start + 8)
  }

  /** Hot. Returns false if the record is no part of an answer. */
  receive(from: NodeId, kind: number, buffer: Buffer, start: number, end: number): boolean {
    const uid = readU64(buffer, start) as QueueUid
    const fetch = this.#open.get(from)?.get(uid)
    if (fetch?.epoch !== readU32(buffer, start + 8)) return false

    const body = start + MIRROR_HEADER_BYTES
    if (kind === KIND_MIRROR_MESSAGE) {
      fetch.take(readU64(buffer, body) as LogIndex, buffer.subarray(start + MIRROR_MESSAGE_HEADER_BYTES, end))
    } else if (kind === KIND_MIRROR_REQUEUES) {
      fetch.notes.push(...readMirrorRequeues(buffer, body + 8, end).notes)
    } else if (kind === KIND_STANDBY_FETCHED) {
      this.#open.get(from)?.delete(uid)
      const runs = readMirrorRuns(buffer, body + 16)
      fetch.resolve({ index: readU64(buffer, body), wallMs: readU64(buffer, body + 8), runs, notes: fetch.notes })
    } else return false
    return true
  }

  closed(node: NodeId): void {
    for (const { resolve } of this.#open.get(node)?.values() ?? []) resolve(undefined)
    this.#open.delete(node)
  }

  stop(): void {
    for (const node of this.#open.keys()) this.closed(node)
  }

  #ask(from: NodeId, queue: MirrorHeader, wanted: IndexRuns, take: TakeMessage): Promise<FetchAnswer | undefined> {
    const { metadata, openLane } = this.#dependencies
    const lane = openLane(from)
    const open = this.#open.get(from) ?? new Map<QueueUid, OpenFetch>()
    if (lane === undefined || open.has(queue.uid)) return Promise.resolve(undefined)

    return new Promise((resolve) => {
      this.#open.set(from, open.set(queue.uid, { epoch: queue.epoch, notes: [], take, resolve }))
      writeMirrorRuns(lane.writer, KIND_STANDBY_FETCH, queue, wanted, begunIndex(metadata.current))
      lane.scheduleFlush()
    })
  }
}
