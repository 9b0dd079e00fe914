/**
 * Sends this node's publishes without confirms to the unreplicated queues of one peer, so that neither a broken lane nor
 * the peer's restart loses them. A lane breaks only seconds after a node has stalled, and loses what was sent meanwhile.
 * So `ReplaySender` numbers each publish, and keeps a copy until the peer's `ReplayReceiver` reports that number. When
 * the lane opens again, which begins a new session, the sender sends the remaining copies again.
 *
 * The records of a session: `numbering` announces the first number, each `numberedPublish` has the next one, and the peer
 * reports its progress with `received`.
 *
 * REPLAY-1 The copies are the first publishes of a session, so no later publish overtakes them.
 * REPLAY-2 The receiver skips the numbers that it has already handled. After a restart it reads them from its log.
 * REPLAY-3 A receiver that is starting, or was declared unreachable, holds these publishes until its queues are running.
 * REPLAY-4 A publish has a tracker if its client may ask for the outcome later (`deferPart`). Its copy then stays until
 * the peer has also confirmed or refused it. The receiver confirms a repeated publish once its queues are safe, unless the
 * receiver has restarted, or has refused that publish or a later one.
 * REPLAY-10 No copy keeps waiting for a deleted queue. A peer that works releases such copies with its next report. If the
 * peer has stopped reporting, the sender removes the queue from the copies' targets. The outcome depends on the cause:
 *
 *   cause of the deletion                         outcome of the publish for that queue
 *   a client or an operator                       stored, because it may have been consumed
 *   the queue was lost with its node              failed
 *   the queue was down, or has a lossless expiry  failed, once the session has ended: the other side of a partition
 *                                                 may keep a queue that is down, and EXPIRY-3 covers the expiry
 *   unknown, because a snapshot has removed it    none yet: the copy keeps the target
 *
 * The queue of a node's clean MQTT sessions never fails a publish by its deletion, because its subscribers are gone too.
 *
 * The lane's limits and `HELD_BYTES_MAX` bound the memory of the copies. Without a session, they wait as long as other
 * publishes for an unavailable queue (WAITING-3), and an orderly stop of this node saves them in `WaitingPublishes`.
 */
import type { MetadataAccess } from '@warren/cluster'
import { writeU32, writeU64 } from '@warren/codec'
import { type Cause, type MessageRef, type NodeId, NumberRing, type QueueUid, type Refusals } from '@warren/kernel'
import { isExpiryLossless, type QueueRecord, servesCleanSessions } from '@warren/model'
import { type ConfirmParts, failPart, type PartFailure } from '../../../confirm-parts.ts'
import { type NodeWaitEnd, outageOfMember, Wait, type WaitEndings } from '../../../wait.ts'
import { KIND_NUMBERED_PUBLISH, KIND_NUMBERING, NUMBERING_BYTES } from '../../records/wire/peer-codec.ts'
import type { PeerLane } from '../../records/wire/peer-lane.ts'
import { writePublish } from '../../records/wire/write-publish.ts'
import type { WaitingPublishes } from '../waiting/waiting-publishes.ts'
import type { RemotePublishes } from './client/remote-publishes.ts'
import { type SlabPool, UnconfirmedPublishes } from './unconfirmed-publishes.ts'

/** REPLAY-4. An unanswered copy also holds all later ones, for as long as the peer's disk hangs. */
const HELD_BYTES_MAX = 33_554_432
const TICK_MS = 1_000
/** A peer that works reports within this many ticks. */
const REPORT_TICKS_MAX = 2

export interface ReplayOptions {
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly metadata: Pick<MetadataAccess, 'current'>
  readonly lane: PeerLane
  /** Schedules the lane's flush for the end of the turn. */
  readonly scheduleFlush: () => void
}

interface SenderOptions extends ReplayOptions {
  readonly refusals: Refusals
  readonly waiting: Pick<WaitingPublishes, 'keep'>
  /** Returns the sequence under which the peer will answer in this session. */
  readonly track: RemotePublishes['add']
}

export class ReplaySender implements ConfirmParts {
  readonly #options: SenderOptions
  readonly #time: { readonly nowMs: number }
  readonly #copies: UnconfirmedPublishes
  /** For each copy, the number of its target queues and then their uids. */
  readonly #targets = new NumberRing()
  /** The peer's incarnation when the oldest copy was first sent, or an earlier one. */
  #peerIncarnation = 0
  /** The session has had its numbering record. */
  #isNumbering = false
  /** The highest number that the peer has reported in this session. */
  #reported = 0
  /** As `#reported`, in any session. */
  #everReported = 0
  #copiedBytes = 0
  /** The ticks for which copies have waited since the peer's last report. */
  #unreportedTicks = 0
  /** The last session was ended on purpose while it worked, so the peer has the publishes that it has yet to report. */
  #hasEndedInOrder = false
  /** The unanswered publishes that have lost their copies to `HELD_BYTES_MAX`. They fail if the session ends. */
  readonly #withoutCopy = new Map<number, { readonly tracker: ConfirmParts; readonly seqNo: number }>()
  /** REPLAY-10. The deleted queues that copies may have as targets, each with the failure of its part. */
  readonly #deleted = new Map<QueueUid, PartFailure | undefined>()
  /** The peer has lost one of those queues, and may report copies that it has parked (REPLAY-3) and then skipped. */
  #mayReportSkipped = false
  /** The number of the last copy that was sent again. */
  #lastResent = -1
  /** It holds the copies from the end of a session until the next one. */
  #wait: Wait<UnconfirmedPublishes, NodeWaitEnd> | undefined = undefined
  readonly #endings: WaitEndings<UnconfirmedPublishes, NodeWaitEnd> = {
    fulfilled: (copies) => this.#resend(copies),
    nodeGone: (copies) => this.#discard(copies, 'leaderUnreachable'),
    timedOut: (copies) => this.#discard(copies, 'leaderUnreachable'),
    stopped: (copies) => this.#discard(copies, 'maintenance'),
  }

  constructor(options: SenderOptions, slabs: SlabPool, time: { readonly nowMs: number }) {
    this.#options = options
    this.#time = time
    this.#copies = new UnconfirmedPublishes(slabs)
  }

  get hasCopies(): boolean {
    return !this.#copies.isEmpty
  }

  /** Hot. As `writePublish`. The session must be open. */
  publish(
    targets: readonly QueueUid[],
    count: number,
    message: MessageRef,
    tracker: ConfirmParts | undefined,
    seqNo: number,
  ): void {
    const { lane, metadata, track } = this.#options
    const sequence = tracker === undefined ? 0 : track(this, this.#copies.next)

    if (this.#copies.isEmpty) this.#peerIncarnation = metadata.current.member(lane.peer)?.incarnation ?? 0
    if (!this.#isNumbering) this.#writeNumbering()
    writePublish(lane.writer, KIND_NUMBERED_PUBLISH, sequence, targets, count, message)

    this.#copiedBytes += this.#copies.add(message, 0, tracker, seqNo, this.#time.nowMs)
    this.#targets.push(count)
    for (let i = 0; i < count; i += 1) this.#targets.push(targets[i] as QueueUid) // i < count.
  }

  expect(): void {}

  partDone(number: number): void {
    const released = this.#withoutCopy.get(number)
    this.#withoutCopy.delete(number)
    if (released !== undefined) released.tracker.partDone(released.seqNo)
    else this.#takeTracker(number)?.partDone(this.#copies.takenSeqNo)
    this.received(this.#reported)
  }

  partFailed(number: number, failure: PartFailure): void {
    if (!this.#isNumbering) return // The session has ended, and the copy waits for the next one.
    const released = this.#withoutCopy.get(number)
    this.#withoutCopy.delete(number)
    if (released !== undefined) released.tracker.partFailed(released.seqNo, failure)
    else this.#takeTracker(number)?.partFailed(this.#copies.takenSeqNo, failure)
    this.received(this.#reported)
  }

  /** A copy that REPLAY-10 has settled may be released before its answer arrives, and its slot used again. */
  #takeTracker(number: number): ConfirmParts | undefined {
    return number < this.#copies.oldest ? undefined : this.#copies.takeTracker(number)
  }

  /** Call it before the session's unanswered publishes are failed. */
  closed(): void {
    const copies = this.#copies
    this.#isNumbering = false
    this.#reported = 0
    for (const { tracker, seqNo } of this.#withoutCopy.values())
      tracker.partFailed(seqNo, { cause: 'leaderUnreachable' })
    this.#withoutCopy.clear()
    for (let number = copies.oldest; number < copies.next; number += 1) copies.deferTracker(number)
    this.#wait = copies.isEmpty ? undefined : new Wait(copies, this.#endings)
  }

  opened(): void {
    this.#wait?.end('fulfilled')
  }

  /** Sends the copies before any other publish of the session, so that none is overtaken. */
  #resend(copies: UnconfirmedPublishes): void {
    this.#writeNumbering()
    this.#lastResent = copies.next - 1
    for (const [number, targets] of this.#eachCopy()) {
      const sequence = copies.hasTracker(number) ? this.#options.track(this, number) : 0
      writePublish(this.#options.lane.writer, KIND_NUMBERED_PUBLISH, sequence, targets, targets.length, copies.found)
    }
    this.#options.scheduleFlush()
  }

  /** Yields the number and the targets of each copy, while its message is `found`. */
  *#eachCopy(): Generator<readonly [number, readonly QueueUid[]]> {
    let at = 0
    for (let number = this.#copies.oldest; this.#copies.find(number, this.#time.nowMs); number += 1) {
      const length = this.#targets.at(at)
      yield [number, Array.from({ length }, (_, i) => this.#targets.at(at + 1 + i) as QueueUid)] // As pushed.
      at += 1 + length
    }
  }

  /** Releases the copies up to this number, except as in REPLAY-4. */
  received(number: number): void {
    const copies = this.#copies
    this.#reported = number
    this.#everReported = Math.max(this.#everReported, number)
    this.#unreportedTicks = 0
    while (!copies.isEmpty && copies.oldest <= number) {
      const { oldest } = copies
      if (copies.hasTracker(oldest) && this.#copiedBytes <= HELD_BYTES_MAX) return

      copies.take(oldest)
      const { takenTracker: tracker, takenSeqNo: seqNo, takenBytes } = copies
      if (tracker !== undefined) this.#withoutCopy.set(oldest, { tracker, seqNo })
      this.#copiedBytes -= takenBytes
      for (let left = this.#targets.shift(); left > 0; left -= 1) this.#targets.shift()
    }
  }

  /** As `ResendBuffer.deleted`. `isLost`: the queue went with its node, and was not deleted on request. */
  queueDeleted(queue: QueueRecord, isLost: boolean): void {
    if (this.#copies.isEmpty) return
    const { lane } = this.#options
    const wasDown = queue.state === 'down'
    const isFailed = (isLost || wasDown || isExpiryLossless(queue)) && !servesCleanSessions(queue)
    const cause = isLost ? 'leaderUnreachable' : 'queueDeleted'
    this.#deleted.set(queue.uid, isFailed ? { cause, queue } : undefined)

    const wasInterrupted = wasDown || !lane.isOpen || this.#copies.oldest <= this.#lastResent
    this.#mayReportSkipped ||= isLost && queue.leader === lane.peer && wasInterrupted
  }

  /** Follows the calls of `queueDeleted` for one change of the metadata. */
  deletionsApplied(): void {
    if (this.#mayReportSkipped) this.#removeDeletedTargets()
    this.#mayReportSkipped = false
  }

  /** REPLAY-10. A copy without targets is still sent again, because the numbers have no gaps. */
  #removeDeletedTargets(): void {
    // A silent peer may have delivered the copies for a queue that was deleted on request, or may still count their drop.
    const { isOpen } = this.#options.lane
    const removed = new Map([...this.#deleted].filter(([, failure]) => !isOpen || failure?.cause !== 'queueDeleted'))
    if (removed.size === 0) return

    const copies = this.#copies
    const remaining: (readonly QueueUid[])[] = []
    for (const [number, targets] of this.#eachCopy()) {
      const existing = targets.filter((uid) => !removed.has(uid))
      remaining.push(existing)
      for (const failure of targets.flatMap((uid) => removed.get(uid) ?? [])) this.#fail(number, failure)
      if (existing.length === 0) copies.takeTracker(number)?.partDone(copies.takenSeqNo)
    }

    for (const uid of removed.keys()) this.#deleted.delete(uid)
    this.#targets.clear()
    for (const targets of remaining) {
      this.#targets.push(targets.length)
      for (const uid of targets) this.#targets.push(uid)
    }
  }

  /** A peer that works reports the copies for a deleted queue, so a deletion matters only until then. */
  #forgetUntargetedDeletions(): void {
    if (this.#deleted.size === 0) return
    const targeted = new Set(this.#eachCopy().flatMap(([, targets]) => targets))
    for (const uid of this.#deleted.keys()) if (!targeted.has(uid)) this.#deleted.delete(uid)
  }

  tick(): void {
    const { lane, metadata } = this.#options
    if (!this.#copies.isEmpty) this.#unreportedTicks += 1
    if (lane.isOpen && this.#unreportedTicks <= REPORT_TICKS_MAX) this.#forgetUntargetedDeletions()
    else this.#removeDeletedTargets()
    if (lane.isOpen || this.#wait?.hasEnded !== false) return

    const isDurable = (uid: QueueUid): boolean => metadata.current.queueByUid(uid)?.durable === true
    const isAwaited = this.#eachCopy().some(([, targets]) => targets.some(isDurable))
    this.#wait.count(isAwaited ? 'absent' : outageOfMember(metadata.current.member(lane.peer)), TICK_MS)
  }

  /** The session must be closed. `wasOpen`: the caller has just closed it while it worked. */
  drop(wasOpen: boolean): void {
    this.#hasEndedInOrder = wasOpen && this.#unreportedTicks <= REPORT_TICKS_MAX
    this.#wait?.end('stopped')
    this.#hasEndedInOrder = false
  }

  /** The peer may have received some of the copies, but has not reported them. */
  #discard(copies: UnconfirmedPublishes, cause: Cause): void {
    const { waiting, lane, incarnation } = this.#options
    this.#removeDeletedTargets()
    for (const [number, targets] of this.#eachCopy()) {
      if (targets.length === 0) continue
      const sentAs = { peer: lane.peer, incarnation, number }
      const isKept = !this.#hasArrived(number) && waiting.keep(targets, copies.found, sentAs)
      // This node is stopping if it keeps the copy, so no client is left to ask for the outcome.
      if (isKept) copies.takeTracker(number)
      else this.#fail(number, { cause })
    }
    this.received(copies.next - 1)
  }

  #hasArrived(number: number): boolean {
    return this.#hasEndedInOrder || number <= this.#everReported
  }

  /** Fails the copy that is `found`. Without a tracker, a drop is recorded only if the peer may lack the message. */
  #fail(number: number, failure: PartFailure): void {
    const copies = this.#copies
    const tracker = copies.takeTracker(number)
    if (tracker !== undefined || !this.#hasArrived(number))
      failPart(this.#options.refusals, tracker, copies.takenSeqNo, failure, copies.found)
  }

  #writeNumbering(): void {
    const { writer } = this.#options.lane
    this.#isNumbering = true
    writer.begin(KIND_NUMBERING, NUMBERING_BYTES)
    writeU32(writer.buffer, writer.offset, this.#options.incarnation)
    writeU32(writer.buffer, writer.offset + 4, this.#peerIncarnation)
    writeU64(writer.buffer, writer.offset + 8, this.#copies.oldest)
    writeU64(writer.buffer, writer.offset + 16, this.#copies.next)
    writer.end()
  }
}
