/**
 * Keeps the replicas that may be promoted without gaps while they catch up. Such a replica may lack the last messages from
 * before a change of the leader, or from a session that has broken. The leader sends those while it already sends new
 * messages. If the replica were promoted with a gap, it could neither tell which resent publishes it has, nor keep their order.
 *
 * DEFERRED-1 Such a replica reports its messages at once, but applies the session's records only when the missing messages
 * have arrived. Until then it is as if the session had not reached it, and no confirm counts it (PROGRESS-2).
 * DEFERRED-2 The records are applied earlier if they reach a session's limit or their memory is refused, if the replica
 * can no longer be promoted, or if a consumer needs one of their messages. They are dropped if their session has ended.
 * DEFERRED-3 A leader sends no reference to a publish until the mirror has caught up, because a missed publish
 * (REFERENCE-3) would end the records halfway. A mirror that confirms wait for gets no delivery's reference either, which
 * would have the records applied early.
 * DEFERRED-4 The mirrors of a new queue are in sync from its declaration, so one can be promoted before or during its first
 * session. Such a replica has no gap: it has followed the first leader, and has not received any message yet.
 */
import type { Clock, Epoch, LogIndex, NodeId, QueueUid } from '@warren/kernel'

import { hasCompleteCopy, type Metadata } from '@warren/model'
import { type Account, BodyCopies, type Lease } from '@warren/resources'
import { KIND_MIRROR_SLICE_END, type MirrorOpen } from '../records/wire/mirror-codec.ts'
import type { Replica } from './replica.ts'

/** The heap memory of a record besides its bytes. */
const RECORD_BYTES = 320
/** A session is applied in one step. At either limit, that step takes some tens of milliseconds. */
const SESSION_RECORDS_MAX = 16_384
const SESSION_BYTES_MAX = 16 * 1024 * 1024
/** How long a replica waits for the command that adds it to the sync set. A leader waits no longer for its answers. */
const JOIN_MS_MAX = 3000

interface SessionStart {
  readonly replica: Replica
  readonly leader: NodeId
  readonly epoch: Epoch
  readonly opened: MirrorOpen
  /** As in `Replica`. */
  readonly aheadMs: number
}

interface DeferredSession extends SessionStart {
  readonly records: { readonly kind: number; readonly body: Buffer; readonly aheadMs: number }[]
  readonly lease: Lease
  /** Until then, the replica may be in the sync set although this node's metadata does not show it. */
  readonly mayJoinUntilMs: number
}

interface DeferredSessionsOptions {
  readonly account: Account
  readonly clock: Clock
  /** Applies a record of the replica's current session. The range has no header. */
  readonly applyRecord: (replica: Replica, kind: number, buffer: Buffer, start: number, end: number) => void
}

export class DeferredSessions {
  readonly #options: DeferredSessionsOptions
  readonly #copies = new BodyCopies()
  readonly #sessions = new Map<QueueUid, DeferredSession>()

  constructor(options: DeferredSessionsOptions) {
    this.#options = options
  }

  /** Hot. Whether a record of that leader belongs to a deferred session. */
  has(uid: QueueUid, leader: NodeId, epoch: Epoch): boolean {
    const session = this.#sessions.size === 0 ? undefined : this.#sessions.get(uid)
    return session?.leader === leader && session.epoch === epoch
  }

  /** The queue must have no deferred session. `isComplete` is the current result of `hasCompleteCopy`. */
  begin(start: SessionStart, isComplete: boolean): void {
    const { uid, vhost } = start.replica
    const lease = this.#options.account.ofVhost(vhost).lease('replica')
    const mayJoinUntilMs = isComplete ? 0 : this.#options.clock.nowMs() + JOIN_MS_MAX
    this.#sessions.set(uid, { ...start, records: [], lease, mayJoinUntilMs })
  }

  /** Copies a record for which `has` is true. */
  add(uid: QueueUid, kind: number, body: Buffer, aheadMs: number): void {
    const session = this.#sessions.get(uid)
    if (session === undefined) return

    const { records, lease } = session
    records.push({ kind, body: this.#copies.of(body), aheadMs })
    const refusal = lease.resize(lease.bytes + body.length + RECORD_BYTES)
    const isFull = refusal !== undefined || records.length >= SESSION_RECORDS_MAX || lease.bytes >= SESSION_BYTES_MAX
    if (kind === KIND_MIRROR_SLICE_END || isFull) this.#apply(uid)
  }

  /** Hot. A delivery refers to this message of the replica. */
  applyFor(uid: QueueUid, index: LogIndex): void {
    if (this.#sessions.size > 0 && this.#sessions.get(uid)?.replica.holds(index) === false) this.#apply(uid)
  }

  /** Starts the session, and applies its records so far. */
  #apply(uid: QueueUid): void {
    const session = this.#sessions.get(uid)
    if (session === undefined) return
    this.drop(uid)
    const { replica, leader, epoch, opened, records } = session
    if (replica.epoch !== epoch) return // The leader has been replaced (REPLICA-2).

    replica.aheadMs = session.aheadMs
    replica.open(leader, epoch, opened)
    for (const { kind, body, aheadMs } of records) {
      if (replica.leader === undefined) return // A record has ended the session (REFERENCE-3).
      replica.aheadMs = aheadMs
      this.#options.applyRecord(replica, kind, body, 0, body.length)
    }
  }

  drop(uid: QueueUid): void {
    this.#sessions.get(uid)?.lease.release()
    this.#sessions.delete(uid)
  }

  /** The lane to the node has closed. */
  closed(node: NodeId): void {
    for (const [uid, { leader }] of this.#sessions) if (leader === node) this.drop(uid)
  }

  /** Called periodically. `node` is this node. */
  review(metadata: Metadata, node: NodeId): void {
    const nowMs = this.#options.clock.nowMs()
    for (const [uid, { epoch, mayJoinUntilMs }] of this.#sessions) {
      const record = metadata.queueByUid(uid)
      if (record?.epoch !== epoch) this.drop(uid)
      else if (!hasCompleteCopy(record, node) && nowMs >= mayJoinUntilMs) this.#apply(uid)
    }
  }
}
