/**
 * This node's publishes to one remote queue that is or was mirrored. Each publish is stored until it is answered. It is
 * resent, in order, when the lane to the leader breaks or the leader changes. The leader skips the publishes that it
 * already has (`ProducerTable`).
 *
 * RESEND-1 A publish is answered once. Normally a leader answers. The publish fails after `LEADERLESS_MS_MAX` without a
 * leader, or at once if the metadata says that no in-sync replica runs (decision 0007). It is confirmed if the queue is
 * deleted, except under EXPIRY-3.
 * RESEND-2 Within one epoch and session, sequences are sent in ascending order, starting with the oldest unanswered
 * one. So the leader's only gaps are the publishes that it refused, and the queue keeps the publishing order.
 * RESEND-3 Answers from another epoch than the current target's are ignored, because the current leader may lack those
 * messages.
 * RESEND-4 No publish overtakes another. Once the buffer exists, every publish to the queue uses it, even after the
 * mirrors are removed, because the leader may learn of that later. If this node becomes the leader, the buffered
 * publishes are enqueued before any other.
 * RESEND-5 The queue of a node's clean MQTT sessions has a buffer too. Its subscribers stay connected when a lane
 * breaks, so they must get the publish. They end with their node, so the publish is confirmed once that node is
 * declared down. Without a metadata quorum no node is declared down, so the node counts as gone once it has exited, or
 * after `LEADERLESS_MS_MAX`. Publishers wait at the gate for the node only once the buffers are filling, because its
 * failure must affect neither their other messages nor, through full buffers, other publishers.
 * RESEND-6 A broadcast may leave a million empty buffers, which a broken lane or a failover must not visit. So an idle
 * buffer may be suspended. Its target is then possibly outdated, and is checked before the next publish.
 * RESEND-7 While all buffers together are full, only the vhosts that hold more than a small reserve wait. So queues that
 * do not answer block no other vhost.
 * RESEND-8 A publish that `mayWait` stays while its queue is unavailable (WAITING-3), and then takes none of the budget.
 * Its publisher does not wait, and later ones go to `WaitingPublishes`, which also saves it if this node stops.
 * RESEND-9 The buffers of a fan-out share one copy of its message. Full buffers fail no publish (TRANSIT-1).
 * RESEND-10 The leader stores a copy for each queue, so a fan-out pauses soon after the leader has stopped this node's
 * publishers. The leader's memory then does not grow with the number of queues.
 *
 * Publishers wait at `gate` while a publish is unsent, or while the buffers are full for their vhost. They also wait
 * while too many queues may be waking (`WakeWindows`). The buffer is in memory only: if this node crashes, none of its
 * publishes was confirmed.
 */

import type { Cause, MessageRef, NodeId, QueueUid, Timer } from '@warren/kernel'
import { isExpiryLossless, type QueueRecord, servesCleanSessions } from '@warren/model'
import type { Lease } from '@warren/resources'
import { FlowGate, type GateWaiter } from '@warren/resources'
import { type ConfirmParts, failPart, type PartFailure } from '../../../confirm-parts.ts'
import { type NodeWaitEnd, outageOfQueue, Wait, type WaitEndings } from '../../../wait.ts'
import type { LocalQueue } from '../../leader/local-queue.ts'
import { admitProducer } from '../../leader/views/cluster-views.ts'
import { LEADERLESS_MS_MAX } from '../../mirror/sync-set-changes.ts'
import { PRODUCE_CONFIRMED, PRODUCE_NEEDS_QUEUE, writeProduce } from '../../records/wire/resend-codec.ts'
import type { PeerConnection } from '../peers/peer-connection.ts'
import { type IntakeAnswer, ProducerIntake } from '../peers/server/producer-intake.ts'
import { type SharedRecord, UnconfirmedPublishes } from '../peers/unconfirmed-publishes.ts'
import { eachWaiting, keepWaiting, MAY_WAIT } from './kept-publishes.ts'
import type { ForwardedPublish, ResendHost, Target, VhostPart } from './resend-host.ts'
import type { WakeWindow } from './wake-windows.ts'

const EXIT_CHECK_MS = 100
/** The end of an absence changes no record of a durable queue. */
const RETURN_CHECK_MS = 1_000
/** The heap memory of an empty buffer, which lasts as long as the queue. */
const EMPTY_BUFFER_BYTES = 1_300

/** Whether publishes to the queue wait for its leader to become reachable, instead of failing. */
export function isResent(record: QueueRecord): boolean {
  return record.mirrors.length > 0 || servesCleanSessions(record)
}

export class ResendBuffer implements GateWaiter {
  static readonly #returnEndings: WaitEndings<ResendBuffer, NodeWaitEnd> = {
    fulfilled: (buffer) => buffer.pump(),
    nodeGone: (buffer) => buffer.#giveUpPublishes(),
    timedOut: (buffer) => buffer.#giveUpPublishes(),
    stopped: (buffer) => buffer.#settleAll('maintenance'),
  }

  readonly uid: QueueUid
  readonly gate = new FlowGate()
  readonly #resendBuffers: ResendHost<ResendBuffer>
  readonly #unconfirmed: UnconfirmedPublishes
  readonly #lease: Lease
  readonly #vhostPart: VhostPart<ResendBuffer>
  #record: QueueRecord
  #target: Target | undefined = undefined
  /** The next sequence to send to the target. */
  #cursor = 1
  #leaderless: Timer | undefined = undefined
  #hasGivenUp = false
  /** The queue of a node's clean MQTT sessions. Its publishes are confirmed once that node is gone. */
  readonly #isOfCleanSessions: boolean
  #exitCheck: Timer | undefined = undefined
  /** Actions that must wait until the publishes before `sequence` have been sent. */
  readonly #waitingActions: { readonly sequence: number; readonly action: () => void }[] = []
  #isPumping = false
  /** RESEND-8. It holds the publishes that `mayWait`. */
  #returnWait: Wait<ResendBuffer, NodeWaitEnd> | undefined = undefined
  /** RESEND-8. The bytes that were returned to the budget for that wait. */
  #exemptBytes = 0
  /** RESEND-6. The constructor activates the buffer. */
  #isSuspended = true
  /** WINDOW-1. Defined while the queue counts in it. */
  #window: WakeWindow | undefined = undefined
  /** The queue has answered, and its leader has not reported since then that it is dormant. */
  #isKnownOpen = false
  /** WINDOW-5. Defined from the first wait at the full window until the queue answers. */
  #answerGate: FlowGate | undefined = undefined

  constructor(record: QueueRecord, resendBuffers: ResendHost<ResendBuffer>) {
    this.uid = record.uid
    this.#record = record
    this.#isOfCleanSessions = servesCleanSessions(record)
    this.#resendBuffers = resendBuffers
    this.#unconfirmed = new UnconfirmedPublishes(resendBuffers.slabs)
    this.#vhostPart = resendBuffers.partOf(record.vhost)
    this.#lease = resendBuffers.account.ofVhost(record.vhost).lease('remote')
    this.#lease.resizeAdmitted(EMPTY_BUFFER_BYTES) // The queue was admitted when it was declared.
    this.retarget()
  }

  get leader(): NodeId {
    return this.#record.leader
  }
  get epoch(): number {
    return this.#record.epoch
  }
  /** The size of all buffers of the queue's vhost. */
  get vhostBytes(): number {
    return this.#vhostPart.bytes
  }
  get isUnsent(): boolean {
    return this.#cursor < this.#unconfirmed.next
  }
  /** Whether a reachable leader has yet to answer a publish. */
  get awaitsAnswers(): boolean {
    return this.#target !== undefined && !this.#unconfirmed.isEmpty
  }
  /** Whether a publish is sent, or buffered until it can be. */
  get takesPublishes(): boolean {
    return this.#hasTarget || (this.#mayFindLeader && !this.#hasGivenUp) || this.#areSessionsGone
  }
  /** RESEND-5. Whether a publish is confirmed without being sent. */
  get discardsPublishes(): boolean {
    return this.#target === undefined && this.#areSessionsGone
  }
  /** The gate at which a publisher must wait now, if any. */
  get shutGate(): FlowGate | undefined {
    if (this.#window?.gate.isShut === true) return this.#window.gate
    if (this.gate.isShut) return this.gate
    const target = this.#target
    return target?.kind === 'peer' && target.peer.client.gate.isShut ? target.peer.client.gate : undefined
  }

  /** RESEND-6. A buffer without a target waits for a lane, and one with a local target refers to an open queue. */
  get canSuspend(): boolean {
    const kind = this.#target?.kind
    const isIdle = this.#unconfirmed.isEmpty && !this.gate.isShut && this.#waitingActions.length === 0
    return isIdle && !this.#isOfCleanSessions && (kind === 'peer' || kind === 'dormant')
  }

  suspend(): void {
    this.#isSuspended = true
  }

  /** WINDOW-5. While the queue counts in a full window, a gate that opens with that window or with the queue's answer. */
  gateUntilAnswer(): FlowGate | undefined {
    const windowGate = this.#window?.gate
    if (windowGate?.isShut !== true) return undefined

    this.#answerGate ??= new FlowGate()
    this.#answerGate.shut()
    windowGate.wait(this)
    return this.#answerGate
  }

  /** The window has capacity again. */
  gateOpened(): void {
    this.#answerGate?.open()
  }

  /** Hot. Buffers and sends one part of a publish. `tracker` is called once for it. `shared`: see RESEND-9. */
  publish(message: MessageRef, tracker: ConfirmParts | undefined, seqNo: number, shared?: SharedRecord): void {
    if (this.#isSuspended) this.retarget() // A suspended buffer has missed the changes of its target.
    if (this.discardsPublishes) {
      tracker?.partDone(seqNo)
      return
    }
    if (!this.takesPublishes) {
      this.#refuse(tracker, seqNo, message)
      return
    }

    // The queue of the clean sessions is never dormant.
    const mayWakeQueue = !this.#isKnownOpen && this.#unconfirmed.isEmpty && !this.#isOfCleanSessions
    if (mayWakeQueue) this.#window ??= this.#resendBuffers.windows.enter(this.#record)

    const confirmed = tracker === undefined ? 0 : PRODUCE_CONFIRMED
    const flags = message.mayWait ? MAY_WAIT : confirmed
    const { nowMs } = this.#resendBuffers.time
    const bytes =
      shared === undefined
        ? this.#unconfirmed.add(message, flags, tracker, seqNo, nowMs)
        : this.#unconfirmed.addShared(shared, message, flags, tracker, seqNo, nowMs)
    this.#resendBuffers.reserve(this.#vhostPart, bytes)
    if (this.#target?.kind === 'dormant') this.retarget()
    else this.pump()
    if (!this.#mustWait) return

    this.gate.shut(this.#target === undefined ? 'outage' : 'overload')
    this.#awaitCapacity()
  }

  /** Runs `action` once all earlier publishes have been sent, or at once if there is no leader to send to. */
  afterPublishes(action: () => void): void {
    if (this.isUnsent && this.#target !== undefined)
      this.#waitingActions.push({ sequence: this.#unconfirmed.next, action })
    else action()
  }

  /**
   * Reserves the place of a forwarded message of about `bytes`. Call the returned function with the message once it is in
   * memory, or with undefined if it is unreadable. Call `update` after the last one, which begins the wait of RESEND-8.
   */
  handOn(bytes: number, { flags, origin, epoch, tracker, seqNo }: ForwardedPublish): (message?: MessageRef) => void {
    if (this.#isSuspended) this.retarget()
    const mayWait = tracker === undefined || tracker.mayWait?.(seqNo) === true
    if (!this.takesPublishes && !mayWait) {
      this.#refuse(tracker, seqNo)
      return () => {}
    }
    const unconfirmed = this.#unconfirmed
    const sequence = unconfirmed.next
    const allFlags = flags | (mayWait ? MAY_WAIT : PRODUCE_CONFIRMED)
    const { nowMs } = this.#resendBuffers.time
    this.#resendBuffers.reserve(this.#vhostPart, unconfirmed.addPagedOut(bytes, allFlags, tracker, seqNo, nowMs))
    unconfirmed.setOrigin(origin, epoch)
    const target = this.#target // A local one is the queue that this node is about to close.
    return (message) => {
      if (message === undefined) this.#settle(sequence, sequence + 1, this.#failure('messageDamaged'))
      else this.#resendBuffers.reserve(this.#vhostPart, unconfirmed.fill(sequence, message))
      if (this.#cursor === sequence && (target?.kind === 'peer' || this.#target !== target)) this.pump()
    }
  }

  /** The metadata of the queue changed. */
  update(record: QueueRecord): void {
    this.#record = record
    const staysSuspended = this.#isSuspended && this.#mayFindLeader // `takesPublishes` is then true with any target.
    if (!staysSuspended) this.retarget()
  }

  /**
   * Checks the target. If the leader or the session has changed, resends all publishes, starting with the oldest
   * (RESEND-2).
   */
  retarget(): void {
    const handle = this.#resendBuffers.localHandle(this.uid)
    const { isEmpty } = this.#unconfirmed
    const staysDormant = isEmpty && handle?.dormant !== undefined
    const leader = staysDormant ? undefined : handle?.awake()

    if (this.#isSuspended) {
      this.#isSuspended = false
      this.#resendBuffers.activate(this)
    }
    if (!staysDormant && this.#isTargetCurrent(leader)) return

    if (this.#target?.kind === 'local') this.#target.intake.close()
    this.#target = staysDormant ? { kind: 'dormant', epoch: this.#record.epoch } : this.#findTarget(leader)
    this.#cursor = this.#unconfirmed.oldest
    this.#isKnownOpen = false
    if (this.#target !== undefined) {
      this.#stopWaiting()
      if (this.#returnWait?.hasEnded === false) this.#returnWait.end('fulfilled')
      else this.pump()
    } else if (!this.#mayFindLeader || this.#hasGivenUp) {
      this.#stopWaiting()
      if (this.#keepsWaitingPublishes) this.#awaitReturn()
      else this.#giveUpPublishes()
    } else {
      if (this.#isOfCleanSessions && this.#exitCheck === undefined) this.#checkExitLater()
      this.#leaderless ??= this.#resendBuffers.timers.after(LEADERLESS_MS_MAX, () => this.#giveUp())
      this.considerGate()
    }
  }

  /** Sends the unsent publishes until the lane is congested, or until RESEND-10 applies. */
  pump(): void {
    if (this.#isPumping) return
    this.#isPumping = true
    const target = this.#target
    if (target?.kind === 'local') this.#pumpLocal(target.intake, target.epoch)
    else if (target?.kind === 'peer') this.#pumpPeer(target.peer, target.session, target.epoch)
    this.#isPumping = false
    if (this.isUnsent && target !== undefined) this.#resendBuffers.hasUnsent(this)
    this.considerGate()
  }

  /** Applies a leader's answer to `count` sequences. */
  settle(epoch: number, first: number, count: number, failure?: PartFailure): void {
    // The current leader may lack the messages that another epoch has answered.
    if (this.#target?.epoch !== epoch) return
    this.#isKnownOpen = true
    this.#settle(first, first + count, failure && { ...failure, queue: this.#record })
  }

  /** Hot. As in `OwnPublishes`. */
  unanswered(sequence: number): MessageRef | undefined {
    const unconfirmed = this.#unconfirmed
    const isInMemory = !unconfirmed.isPagedOut(sequence) && unconfirmed.find(sequence, this.#resendBuffers.time.nowMs)
    return isInMemory ? unconfirmed.found : undefined
  }

  /** WINDOW-4. The leader reports that the queue has fallen asleep. */
  fellAsleep(): void {
    this.#isKnownOpen = false
  }

  /**
   * The queue was deleted, so pending publishes are confirmed, as in RabbitMQ. They fail if the queue was lost with its
   * node (`isLost`), and under EXPIRY-3. With `keepsContent`, the sent ones stay until `releaseContent` (REFERENCE-4).
   */
  deleted(isLost: boolean, keepsContent = false): void {
    const isFailed = (isLost || isExpiryLossless(this.#record)) && !this.#isOfCleanSessions
    const cause = isLost ? 'leaderUnreachable' : 'queueDeleted'
    this.#close(isFailed ? cause : undefined, keepsContent && this.#target?.kind === 'peer')
  }

  /** REFERENCE-4. Releases publishes that `deleted` has answered and kept. */
  releaseContent(first = 0, count = Number.POSITIVE_INFINITY): void {
    this.#settle(first, first + count, undefined)
    if (this.#unconfirmed.isEmpty) this.#lease.release()
  }

  /** The application stops. */
  close(): void {
    const { waiting, time } = this.#resendBuffers
    // The stop has waited for the answers of a leader that works, so the leader of these publishes may never store them.
    for (const [sequence, message, sentAs] of eachWaiting(this.#unconfirmed, time.nowMs))
      if (waiting.keep([this.uid], message, sentAs)) this.#settle(sequence, sequence + 1, undefined)
    this.#close('maintenance')
  }

  considerGate(): void {
    if (this.#waitingActions.length > 0) this.#runWaitingActions()
    if (!this.#mustWait) this.gate.open()
    else if (this.gate.isShut) this.#awaitCapacity()
  }

  /** RESEND-6. A suspended buffer has missed the break of its lane. */
  get #hasTarget(): boolean {
    if (this.#isSuspended && this.#target?.kind === 'peer') return this.#resendBuffers.peer(this.leader) !== undefined
    return this.#target !== undefined
  }

  /** RESEND-7. The answers to other buffers of the vhost may open this buffer's gate. */
  #awaitCapacity(): void {
    if (this.#resendBuffers.isFullFor(this.#vhostPart)) this.#vhostPart.waiting.add(this)
  }

  /** Whether publishes without a confirm stay in the buffer while their queue is unavailable. */
  get #keepsWaitingPublishes(): boolean {
    const { durable, state } = this.#record
    return !this.#unconfirmed.isEmpty && (durable || state === 'down' || !isResent(this.#record))
  }

  #giveUpPublishes(): void {
    this.#returnWait = undefined
    this.#settleAll(this.#areSessionsGone ? undefined : 'leaderUnreachable')
  }

  #awaitReturn(): void {
    const wait =
      this.#returnWait?.hasEnded === false
        ? this.#returnWait
        : new Wait<ResendBuffer, NodeWaitEnd>(this, ResendBuffer.#returnEndings)
    this.#returnWait = wait
    wait.count(outageOfQueue(this.#resendBuffers.metadata.current, this.#record), RETURN_CHECK_MS)
    if (wait.hasEnded) return

    const unconfirmed = this.#unconfirmed
    const failure = this.#failure('leaderUnreachable')
    const bytes = keepWaiting(unconfirmed, (sequence) => this.#settle(sequence, sequence + 1, failure))
    this.#cursor = unconfirmed.next // No publish counts as unsent until `retarget` starts again with the oldest.
    this.#exemptBytes = Math.max(0, Math.min(bytes, this.#vhostPart.bytes)) // A shared record was counted only once.
    this.#resendBuffers.release(this.#vhostPart, this.#exemptBytes)
    this.#settle(0, 0, undefined) // Opens the gates.
    if (unconfirmed.isEmpty) return
    this.#exitCheck = this.#resendBuffers.timers.after(RETURN_CHECK_MS, () => this.retarget())
  }

  get #mustWait(): boolean {
    if (this.#resendBuffers.isFullFor(this.#vhostPart)) return true
    return this.isUnsent && (this.#target !== undefined || !this.#isOfCleanSessions || this.#resendBuffers.isFilling)
  }

  /** RESEND-5. Valid while there is no target. */
  get #areSessionsGone(): boolean {
    const { metadata } = this.#resendBuffers
    return this.#isOfCleanSessions && metadata.servesAlone && (this.#hasGivenUp || metadata.hasExited(this.leader))
  }

  #checkExitLater(): void {
    this.#exitCheck = this.#resendBuffers.timers.after(EXIT_CHECK_MS, () => {
      this.#checkExitLater()
      if (this.#areSessionsGone) this.#settleAll(undefined)
    })
  }

  /** Whether a leader may still appear: the lane may reopen, the leader may restart, or a mirror may be promoted. */
  get #mayFindLeader(): boolean {
    return isResent(this.#record) && this.#record.state !== 'down'
  }

  #isTargetCurrent(leader: LocalQueue | undefined): boolean {
    const target = this.#target
    if (target === undefined || target.kind === 'dormant') return false
    if (target.kind === 'local') return target.intake.queue === leader && !leader.isClosed
    const { peer, session, epoch } = target
    const record = this.#record
    const isSame = peer.lane.peer === record.leader && epoch === record.epoch && record.state !== 'down'
    return leader === undefined && isSame && peer.lane.isOpen && peer.client.sessionCount === session
  }

  #findTarget(queue: LocalQueue | undefined): Target | undefined {
    const { leader, epoch, state } = this.#record
    if (queue !== undefined) return { kind: 'local', intake: this.#intakeOf(queue), epoch }
    if (state === 'down') return undefined
    const peer = this.#resendBuffers.peer(leader)
    if (peer === undefined) return undefined
    return { kind: 'peer', peer, session: peer.client.sessionCount, epoch }
  }

  #intakeOf(queue: LocalQueue): ProducerIntake {
    const { nodeId, incarnation, publisher } = this.#resendBuffers
    const answer: IntakeAnswer = (sequence, failure) => this.#settle(sequence, sequence + 1, failure)
    const producer = admitProducer(queue, nodeId, incarnation)
    return new ProducerIntake({ queue, producer, publisher, answer })
  }

  #pumpLocal(intake: ProducerIntake, epoch: number): void {
    const unconfirmed = this.#unconfirmed
    const { nowMs } = this.#resendBuffers.time
    while (this.#cursor < unconfirmed.next && !unconfirmed.isPagedOut(this.#cursor)) {
      const sequence = this.#cursor
      this.#cursor = sequence + 1
      if (!unconfirmed.find(sequence, nowMs)) continue
      const { found, foundFlags, foundOrigin } = unconfirmed
      intake.take(sequence, unconfirmed.sent(sequence, epoch), foundFlags, foundOrigin, found)
    }
  }

  #pumpPeer(peer: PeerConnection, session: number, epoch: number): void {
    const unconfirmed = this.#unconfirmed
    const { lane, client } = peer
    const { uid } = this
    const { incarnation, time } = this.#resendBuffers
    const { nowMs } = time
    while (this.#cursor < unconfirmed.next && lane.isOpen && client.sessionCount === session && !lane.isCongested) {
      const sequence = this.#cursor
      if (unconfirmed.isPagedOut(sequence)) return
      // The leader stores a copy for each queue, so a fan-out pauses soon after a stop.
      if (client.isStoppedByPeer && client.bytesSinceStop >= this.#resendBuffers.afterStopBytesMax) return
      this.#cursor = sequence + 1
      if (!unconfirmed.find(sequence, nowMs)) continue
      const { found, foundFlags, foundOrigin } = unconfirmed
      const firstEpoch = unconfirmed.sent(sequence, epoch)
      const at = writeProduce(
        lane.writer,
        uid,
        epoch,
        incarnation,
        sequence,
        firstEpoch,
        (isExpiryLossless(this.#record) ? foundFlags | PRODUCE_NEEDS_QUEUE : foundFlags) & ~MAY_WAIT,
        foundOrigin,
        found.recordBytes,
        found.contentEnd - found.contentStart,
      )
      lane.writer.endWithMessage(found, at)
      if (client.isStoppedByPeer) client.bytesSinceStop += found.recordBytes
      peer.scheduleFlush()
    }
  }

  #failure(cause: Cause): PartFailure {
    return { cause, queue: this.#record }
  }

  #refuse(tracker: ConfirmParts | undefined, seqNo: number, message?: MessageRef): void {
    failPart(this.#resendBuffers.refusals, tracker, seqNo, this.#failure('leaderUnreachable'), message)
  }

  /** Without a `failure`, the publishes are confirmed. */
  #settle(from: number, to: number, failure: PartFailure | undefined): void {
    const unconfirmed = this.#unconfirmed
    const window = this.#window
    const answerGate = this.#answerGate
    this.#window = undefined // A tracker may publish to the queue again.
    this.#answerGate = undefined
    if (answerGate !== undefined) window?.gate.forget(this)

    for (let sequence = Math.max(from, unconfirmed.oldest); sequence < Math.min(to, unconfirmed.next); sequence += 1) {
      const message = failure === undefined ? undefined : unconfirmed.contentOf(sequence)
      if (!unconfirmed.take(sequence)) continue
      const { takenTracker, takenSeqNo, takenBytes } = unconfirmed
      unconfirmed.takenTracker = undefined // It would keep a closed connection in memory.
      // The release may resume a publisher, whose next message overwrites the content. So a failure is reported first.
      if (failure !== undefined) failPart(this.#resendBuffers.refusals, takenTracker, takenSeqNo, failure, message)
      this.#resendBuffers.release(this.#vhostPart, takenBytes)
      if (failure === undefined) takenTracker?.partDone(takenSeqNo)
    }
    window?.leave()
    answerGate?.open()
    this.considerGate()
  }

  #settleAll(cause: Cause | undefined): void {
    this.#cursor = this.#unconfirmed.next
    this.#settle(this.#unconfirmed.oldest, this.#unconfirmed.next, cause && this.#failure(cause))
  }

  #runWaitingActions(): void {
    for (let next = this.#waitingActions[0]; next !== undefined; next = this.#waitingActions[0]) {
      if (this.#target !== undefined && this.#cursor < next.sequence) return
      this.#waitingActions.shift()
      next.action()
    }
  }

  #giveUp(): void {
    this.#stopWaiting()
    this.#hasGivenUp = true
    const isGone = this.#areSessionsGone
    const { log } = this.#resendBuffers
    const fields = { uid: this.uid, leader: this.leader }
    if (isGone) log.warn('node unreachable without a metadata quorum: its clean MQTT sessions miss messages', fields)
    else log.warn('queue has no leader: rejecting pending publishes', fields)
    if (this.#keepsWaitingPublishes) this.#awaitReturn()
    else this.#giveUpPublishes()
  }

  #stopWaiting(): void {
    if (this.#exemptBytes > 0) this.#resendBuffers.reserve(this.#vhostPart, this.#exemptBytes)
    this.#exemptBytes = 0
    this.#leaderless?.cancel()
    this.#leaderless = undefined
    this.#exitCheck?.cancel()
    this.#exitCheck = undefined
    if (this.#target !== undefined) this.#hasGivenUp = false
  }

  /** As `#settleAll`, but the sent publishes lose only their trackers, so `unanswered` still finds them. */
  #settleKeepingSent(cause: Cause | undefined): void {
    const unconfirmed = this.#unconfirmed
    const failure = cause && this.#failure(cause)
    const firstUnsent = this.#cursor
    this.#cursor = unconfirmed.next

    for (let sequence = unconfirmed.oldest; sequence < firstUnsent; sequence += 1) {
      if (this.unanswered(sequence) === undefined) continue // Already answered: no sent publish is paged out.
      const tracker = unconfirmed.takeTracker(sequence)
      if (failure !== undefined) failPart(this.#resendBuffers.refusals, tracker, unconfirmed.takenSeqNo, failure)
      else tracker?.partDone(unconfirmed.takenSeqNo)
    }
    this.#settle(firstUnsent, unconfirmed.next, failure)
  }

  #close(cause: Cause | undefined, keepsSent = false): void {
    if (this.#target?.kind === 'local') this.#target.intake.close()
    this.#target = undefined
    this.#isSuspended = false // A later publish must not find a new target.
    this.#stopWaiting()
    this.#hasGivenUp = true
    if (keepsSent) this.#settleKeepingSent(cause)
    else this.#settleAll(cause)
    if (cause !== undefined) this.#returnWait?.end('stopped')
    if (this.#unconfirmed.isEmpty) this.#lease.release()
    this.#vhostPart.waiting.delete(this)
    this.gate.open() // Even if the other buffers are full, because nothing would open this gate later.
  }
}
