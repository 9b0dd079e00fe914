/**
 * Keeps the replicas that may be promoted without gaps while they catch up. Such a replica may lack the last messages from
 * before a change of the leader, or from a session that has broken. The leader sends those while it already sends new
 * messages. If the replica were promoted with a gap, it could neither tell which resent publishes it has, nor keep their order.
 *
 * DEFERRED-1 Such a replica reports its messages at once, but applies the session's records only when the missing messages
 * have arrived. Until then it is as if the session had not reached it, and no confirm counts it (PROGRESS-2).
 * DEFERRED-2 The records are applied earlier if they reach a session's limit or half of the memory that is left for
 * replicas, if the replica can no longer be promoted, or if a consumer needs one of their messages. They are dropped if
 * their session ends before that.
 * DEFERRED-3 A leader sends no reference to a publish until the mirror has caught up, because a missed publish
 * (REFERENCE-3) would end the records halfway. A mirror that confirms wait for gets no delivery's reference either, which
 * would have the records applied early.
 * DEFERRED-4 The mirrors of a new queue are in sync from its declaration, so one can be promoted before or during its first
 * session. Such a replica has no gap: it has followed the first leader, and has not received any message yet.
 * DEFERRED-5 The records are applied in slices, and later records wait behind them. The end of the synchronisation
 * comes last, so DEFERRED-3 holds until no record waits. The rest is applied at once before the replica is promoted,
 * follows another leader or starts another session, because a part of the records would leave a gap.
 */
import {
  type Clock,
  copyUnits,
  type Epoch,
  Fifo,
  type LogIndex,
  type NodeId,
  type QueueUid,
  WORK,
} from '@warren/kernel'
import { hasCompleteCopy, type Metadata } from '@warren/model'
import { type Account, BodyCopies, type Lease } from '@warren/resources'
import type { Turn } from '../../turn.ts'
import { KIND_MIRROR_SLICE_END, type MirrorOpen } from '../records/wire/mirror-codec.ts'
import type { Replica } from './replica/replica.ts'

/** The heap memory of a record besides its bytes. */
const RECORD_BYTES = 320
/** A session may hold several times as much as a lane has in transit. More would flood the node's log. */
const SESSION_BYTES_MAX = 64 * 1024 * 1024
/** This limit bounds the heap memory of small records, and the time to apply them all at once. */
const SESSION_RECORDS_MAX = 500_000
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

type DeferredRecord = { readonly kind: number; readonly body: Buffer; readonly aheadMs: number }

interface DeferredSession extends SessionStart {
  readonly records: Fifo<DeferredRecord>
  readonly account: Account
  readonly lease: Lease
  /** Until then, the replica may be in the sync set although this node's metadata does not show it. */
  readonly mayJoinUntilMs: number
  /** The size of the records, without `RECORD_BYTES`. */
  bytes: number
  /** The replica has opened the session, and the records are being applied. */
  isStarted: boolean
}

interface DeferredSessionsOptions {
  readonly account: Account
  readonly clock: Clock
  readonly turn: Pick<Turn, 'inSlices' | 'costOf'>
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
    const account = this.#options.account.ofVhost(vhost)
    const lease = account.lease('replica')
    const mayJoinUntilMs = isComplete ? 0 : this.#options.clock.nowMs() + JOIN_MS_MAX
    this.#sessions.set(uid, {
      ...start,
      records: new Fifo(),
      account,
      lease,
      mayJoinUntilMs,
      bytes: 0,
      isStarted: false,
    })
  }

  /** Copies a record for which `has` is true. */
  add(uid: QueueUid, kind: number, body: Buffer, aheadMs: number): void {
    const session = this.#sessions.get(uid)
    if (session === undefined) return

    session.records.push({ kind, body: this.#copies.of(body), aheadMs })
    this.#resize(session, body.length)
    if (session.isStarted) {
      // Each new record displaces an old one, or a fast publisher could keep the slices from ever ending.
      do this.#applyNext(session)
      while (isFull(session) && this.#isCurrent(session))
    } else if (kind === KIND_MIRROR_SLICE_END || isFull(session)) this.#start(session)
  }

  /** Hot. A delivery refers to this message of the replica. */
  applyFor(uid: QueueUid, index: LogIndex): void {
    const session = this.#sessions.size === 0 ? undefined : this.#sessions.get(uid)
    if (session === undefined || session.replica.holds(index)) return
    this.#start(session)
    while (this.#isCurrent(session) && !session.replica.holds(index)) this.#applyNext(session)
  }

  /** DEFERRED-5. Applies the remaining records at once, if their session has started. */
  finish(uid: QueueUid): void {
    const session = this.#sessions.get(uid)
    while (session?.isStarted === true && this.#isCurrent(session)) this.#applyNext(session)
  }

  /** Discards the records that have not been applied. */
  drop(uid: QueueUid): void {
    this.#sessions.get(uid)?.lease.release()
    this.#sessions.delete(uid)
  }

  /** The application stops. A replica that was applying its records stays incomplete, as in any catch-up. */
  stop(): void {
    for (const uid of this.#sessions.keys()) this.drop(uid)
  }

  /** The lane to the node has closed. */
  closed(node: NodeId): void {
    for (const [uid, { leader, isStarted }] of this.#sessions) if (leader === node && !isStarted) this.drop(uid)
  }

  /** Called periodically. `node` is this node. */
  review(metadata: Metadata, node: NodeId): void {
    const nowMs = this.#options.clock.nowMs()
    for (const [uid, session] of this.#sessions) {
      if (session.isStarted) continue
      const record = metadata.queueByUid(uid)
      if (record?.epoch !== session.epoch) this.drop(uid)
      else if (!hasCompleteCopy(record, node) && nowMs >= session.mayJoinUntilMs) this.#start(session)
    }
  }

  /** Opens the session, and applies the first slice of its records. */
  #start(session: DeferredSession): void {
    const { replica, leader, epoch, opened } = session
    if (session.isStarted) return
    if (replica.epoch !== epoch) {
      this.drop(replica.uid) // The leader has been replaced (REPLICA-2).
      return
    }

    session.isStarted = true
    replica.aheadMs = session.aheadMs
    replica.open(leader, epoch, opened)
    this.#options.turn.inSlices(() => this.#applyNext(session))
  }

  /** Returns the cost of the record in a slice, or undefined if none was left. The last record ends the deferral. */
  #applyNext(session: DeferredSession): number | undefined {
    const { replica, records } = session
    if (!this.#isCurrent(session)) return undefined

    // A missed reference (REFERENCE-3) or the replica's removal may have ended the session.
    const record = replica.leader === undefined ? undefined : takeNext(records)
    if (record === undefined || records.size === 0) this.drop(replica.uid)
    if (record === undefined) return undefined

    const { kind, body, aheadMs } = record
    this.#resize(session, -body.length)
    replica.aheadMs = aheadMs
    this.#options.applyRecord(replica, kind, body, 0, body.length)
    return this.#options.turn.costOf(WORK.replication + copyUnits(body.length))
  }

  #isCurrent(session: DeferredSession): boolean {
    return this.#sessions.get(session.replica.uid) === session
  }

  #resize(session: DeferredSession, addedBytes: number): void {
    session.bytes += addedBytes
    session.lease.resizeAdmitted(session.bytes + session.records.size * RECORD_BYTES) // The records are replicated.
  }
}

/** DEFERRED-2. Whether the session has reached a limit, or takes as much memory as it leaves free for replicas. */
function isFull({ bytes, records, lease, account }: DeferredSession): boolean {
  return (
    bytes >= SESSION_BYTES_MAX || records.size >= SESSION_RECORDS_MAX || lease.bytes >= account.freeBytes('replica')
  )
}

/** DEFERRED-5. Takes the oldest record, but moves the end of the last slice of missing messages behind all others. */
function takeNext(records: Fifo<DeferredRecord>): DeferredRecord | undefined {
  const record = records.shift()
  const endsSynchronisation = record?.kind === KIND_MIRROR_SLICE_END && record.body[0] === 1
  if (!endsSynchronisation || records.size === 0) return record
  records.push(record)
  return records.shift()
}
