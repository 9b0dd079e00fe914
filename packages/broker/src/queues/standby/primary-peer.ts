/**
 * A standby member's state for the open lane from one primary node: the queues that lack something, and the marks that
 * wait for their answers.
 *
 * ANSWER-1 A mark is answered once everything before it is synced: the messages, the released changes, and the metadata
 * up to the sender's index.
 * ANSWER-2 A queue whose record was discarded is reported as lacking until it has a new session, or until the sender has
 * applied the metadata by which it no longer feeds that queue.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { NodeId, QueueUid } from '@warren/kernel'
import { begunIndex, isStandbyOf, type QueueRecord } from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { Turn } from '../../turn.ts'
import type { MirrorLane } from '../mirror/mirrored-queue.ts'
import type { Note } from '../records/notes/note-kinds.ts'
import { KIND_MIRROR_WAKE, writeMirrorNumbers } from '../records/wire/mirror-codec.ts'
import { type SentMark, writeMarkAnswer } from '../records/wire/standby-codec.ts'

/** No queue has this uid, so `isStored` is true for it only while all applied metadata is stored. */
const NO_QUEUE = 0 as QueueUid

export interface PrimaryPeerHost {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly messageLog: MessageLog
  readonly turn: Turn
}

interface WaitingMark {
  readonly id: number
  readonly appliedIndex: number
  readonly lackingCount: number
  /** The log sequence to wait for. Undefined until the released changes are applied. */
  sequence: number | undefined
}

export class PrimaryPeer {
  readonly node: NodeId
  readonly lane: MirrorLane
  /** How far this node's clock is ahead of the peer's, at the current record. */
  aheadMs = 0
  readonly #host: PrimaryPeerHost
  /** ANSWER-2. `appliedIndex` is that of this node's metadata when the latest record was discarded. */
  readonly #lacking = new Map<QueueUid, { appliedIndex: number; hasAsked: boolean }>()
  readonly #marks: WaitingMark[] = []
  /** The requeue notes that precede a session. The peer sends those of one queue at a time. */
  #requeues: { readonly session: number; readonly notes: Map<string, string> } | undefined = undefined

  constructor(node: NodeId, lane: MirrorLane, host: PrimaryPeerHost) {
    this.node = node
    this.lane = lane
    this.#host = host
  }

  /** Whether the metadata has the peer feed this node's replica of the queue. */
  feeds(record: QueueRecord | undefined): record is QueueRecord {
    return record?.leader === this.node && isStandbyOf(record, this.#host.nodeId) && record.state !== 'down'
  }

  receiveRequeues(session: number, notes: readonly Note[]): void {
    if (this.#requeues?.session !== session) this.#requeues = { session, notes: new Map() }
    for (const [key, text] of notes) this.#requeues.notes.set(key, text)
  }

  /** The requeue notes that have preceded this session. */
  takeRequeues(session: number): Map<string, string> {
    const requeues = this.#requeues
    if (requeues?.session !== session) return new Map()
    this.#requeues = undefined
    return requeues.notes
  }

  /** ANSWER-2. A record of the queue was discarded, or a message is damaged. */
  lacks(uid: QueueUid): void {
    const appliedIndex = begunIndex(this.#host.metadata.current)
    const known = this.#lacking.get(uid)
    if (known === undefined) this.#lacking.set(uid, { appliedIndex, hasAsked: false })
    else known.appliedIndex = appliedIndex
  }

  sessionOpened(uid: QueueUid): void {
    this.#lacking.delete(uid)
  }

  /** Asks once for a new session of each queue that lacks something. */
  askForSessions(): void {
    for (const [uid, lack] of this.#lacking) {
      const record = this.#host.metadata.current.queueByUid(uid)
      if (lack.hasAsked || !this.feeds(record)) continue

      lack.hasAsked = true
      writeMirrorNumbers(this.lane.writer, KIND_MIRROR_WAKE, record)
      this.lane.scheduleFlush()
    }
  }

  /** `isStandby` is false if the sites have changed their roles, which the sender does not know yet. */
  addMark({ id, appliedIndex }: SentMark, isStandby: boolean): void {
    const { current: metadata } = this.#host.metadata
    for (const [uid, lack] of this.#lacking) {
      // The sender has applied the metadata by which it no longer feeds the queue.
      const isOver = appliedIndex >= lack.appliedIndex && !this.feeds(metadata.queueByUid(uid))
      if (isOver) this.#lacking.delete(uid)
    }

    const lackingCount = isStandby ? this.#lacking.size : 1
    this.#marks.push({ id, appliedIndex, lackingCount, sequence: undefined })
  }

  /** All released changes are in the log, so the marks wait for its present entries. */
  changesApplied(): void {
    const { messageLog, turn } = this.#host
    for (const mark of this.#marks) mark.sequence ??= messageLog.appendedSequence
    if (this.#marks.length > 0 && messageLog.appendedSequence > messageLog.durableSequence) turn.logDirty()
  }

  /** ANSWER-1. Answers the marks that wait for nothing more. */
  answer(acceptsMessages: boolean): void {
    const { metadata, messageLog } = this.#host
    for (let mark = this.#marks[0]; mark !== undefined; mark = this.#marks[0]) {
      const isSynced = mark.sequence !== undefined && mark.sequence <= messageLog.durableSequence
      const hasMetadata = mark.appliedIndex <= metadata.current.appliedIndex && metadata.isStored(NO_QUEUE)
      if (!isSynced || !hasMetadata) return

      this.#marks.shift()
      writeMarkAnswer(this.lane.writer, { id: mark.id, lackingCount: mark.lackingCount, acceptsMessages })
      this.lane.scheduleFlush()
    }
  }
}
