/**
 * Writes a message to queues that this node leads: one log record however many queues there are, and one reference for
 * each. Local channels (through the dispatcher) and other nodes (through `PeerServer`) both publish here.
 *
 * A publish is safe when all its parts are: the log's sync, if it is needed, and the mirrors of each mirrored queue.
 * Each method that publishes returns the parts, and a caller that confirms has them reported to its tracker. If this node
 * has not stored the definition of a queue yet, that is a further part (DRIVER-8, DISKPAUSE-1).
 */
import type { MetadataAccess } from '@warren/cluster'
import {
  type Clock,
  copyUnits,
  type LogIndex,
  type MessageRef,
  type NodeId,
  type Position,
  type QueueUid,
  type Scheduler,
  WORK,
} from '@warren/kernel'
import type { Demotion, QueueRecord } from '@warren/model'
import { MESSAGE_LOGGED, MESSAGE_REDELIVERED, type Producer } from '@warren/queue'
import { FlowGate, type GateWaiter } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import type { ConfirmParts, PartFailure } from '../../confirm-parts.ts'
import { moreSpecific, SinglePublish } from '../../confirm-parts.ts'
import type { Turn } from '../../turn.ts'
import { TurnTime } from '../../turn.ts'
import { hasMessageId } from '../deduplication/message-id.ts'
import type { NotAdmitted } from './admission.ts'
import type { DormantQueue } from './dormant-queue.ts'
import type { HandleOf } from './handle-of.ts'
import { markNextRedelivered } from './inheritance.ts'
import { asRepeated, type LocalParts, ReusedParts } from './local-parts.ts'
import type { AdmittedMessage, LocalQueue } from './local-queue.ts'
import { DuplicatePublish } from './takeover/duplicate-publish.ts'
import { alsoLoggedFor, LogWaits, UNREPLICATED } from './takeover/log-waits.ts'

type StoredMetadata = Pick<MetadataAccess, 'isStored' | 'ownDisk'>

const NO_DORMANT: readonly DormantQueue[] = []
/** Longer than a default lease, within which the other nodes learn of a new leader. */
const GATE_RELEASE_TICKS = 4

/** Collects the answers of the local queues that are asked to admit one message. Reused, because this is the hot path. */
export class AdmittedTargets {
  /** The first `admittedCount` are the queues that take the message. */
  readonly admitted: AdmittedMessage[] = []
  admittedCount = 0
  /** The first `duplicateCount` are the queues that confirm it without a write: they have it, or discard it. */
  readonly duplicates: LocalQueue[] = []
  duplicateCount = 0
  /** Defined if a target is full or unavailable, so that the publish fails. The admitted queues still get the message. */
  failure: PartFailure | undefined = undefined
  /** The queues that have taken the message while they were dormant. */
  readonly dormant: HandleOf<LocalQueue>[] = []
  /** OPENING-4. The caller can block its publisher at `memoryGate` without blocking other clients. */
  readonly canBlock: boolean
  /** Defined if a queue has woken beyond the share of the open queues. */
  memoryGate: FlowGate | undefined = undefined
  /** VISIT-4. Defined if a queue has woken while many of its vhost wait for their mirrors. */
  wakeGate: FlowGate | undefined = undefined
  /** An earlier run of this node may have delivered the message, and then lost it (REPLAY-5). `emptied` keeps it. */
  mayBeDelivered = false
  #hasId: boolean | undefined = undefined

  constructor({ canBlock = false } = {}) {
    this.canBlock = canBlock
  }

  /** Forgets the previous publish. */
  emptied(): this {
    this.admittedCount = 0
    this.duplicateCount = 0
    this.failure = undefined
    this.memoryGate = undefined
    this.wakeGate = undefined
    this.#hasId = undefined
    if (this.dormant.length > 0) this.dormant.length = 0
    return this
  }

  /** Drops the entries that `emptied` leaves in the arrays. */
  forgetQueues(): void {
    this.emptied()
    this.admitted.length = 0
    this.duplicates.length = 0
  }

  /** Every queue that was asked is open and takes the message, and none makes the publisher wait. */
  get isPlain(): boolean {
    const hasGate = this.memoryGate !== undefined || this.wakeGate !== undefined
    return this.failure === undefined && this.duplicateCount === 0 && this.dormant.length === 0 && !hasGate
  }

  /** Whether every admitted queue would also take a run of this length and size that begins with the message. */
  admitsRun(length: number, bodyBytes: number): boolean {
    for (let i = 0; i < this.admittedCount; i += 1) {
      const { queue } = this.admitted[i] as AdmittedMessage // i < admittedCount.
      if (!queue.admission.admitsRun(length, bodyBytes)) return false
    }
    return true
  }

  /** Whether the message has a deduplication id. It is read once for all dormant targets. */
  hasId(message: MessageRef): boolean {
    this.#hasId ??= hasMessageId(message)
    return this.#hasId
  }

  addDormant(handle: HandleOf<LocalQueue>): void {
    this.dormant.push(handle)
  }

  /** Empties `dormant`. A queue that has woken meanwhile, for a publish that another target has caused, is admitted. */
  takeDormant(): readonly DormantQueue[] {
    const queues: DormantQueue[] = []
    for (const handle of this.dormant.splice(0)) {
      if (handle.dormant === undefined) this.admitted[this.admittedCount++] = handle.awake().admission.waive()
      else queues.push(handle.dormant)
    }
    return queues
  }

  add(queue: LocalQueue, answer: AdmittedMessage | NotAdmitted): void {
    if (typeof answer === 'object') {
      this.admitted[this.admittedCount++] = answer
      if (answer.isNacked) this.addRefusal({ cause: 'maxLength', queue: queue.record })
    } else if (answer === 'duplicate' || answer === 'discarded') {
      this.duplicates[this.duplicateCount++] = queue
    } else {
      this.addRefusal(queue.admission.failure)
    }
  }

  /** A target, on this node or another, does not take the message. */
  addRefusal(failure: PartFailure): void {
    this.failure = moreSpecific(this.failure, failure)
  }
}

export class LocalPublisher {
  /** Shut while the log has too many unsynced bytes. */
  readonly #logGate = new FlowGate()
  /** By node. Shut while the lane to an in-sync mirror on that node is congested. */
  readonly #mirrorGates = new Map<NodeId, FlowGate>()
  /** By node, the last queue that has shut the gate of its mirror there. */
  readonly #lastBlocked = new Map<NodeId, LocalQueue>()
  readonly #messageLog: MessageLog
  readonly #turn: Turn
  readonly #unsyncedBytesMax: number
  readonly time: TurnTime
  readonly scheduler: Scheduler
  /** For the publishes of all other nodes, which arrive one at a time. */
  readonly peerTargets = new AdmittedTargets()
  readonly #pending = new LogWaits()
  /** The publishes that wait for a queue's definition. Their sequences are checkpoints of the metadata store. */
  readonly #unstored = new LogWaits()
  readonly #parts = new ReusedParts(this.#pending, this.#unstored)
  readonly #metadata: StoredMetadata
  #fullMirror: FlowGate | undefined = undefined
  #demotion: Demotion | undefined = undefined
  #isReleaseScheduled = false
  #gateReleasesLeft = 0
  readonly #onlyAdmitted: AdmittedMessage[] = []
  readonly #only: LocalQueue[] = []

  constructor(messageLog: MessageLog, turn: Turn, clock: Clock, unsyncedBytesMax: number, metadata: StoredMetadata) {
    this.#metadata = metadata
    this.#messageLog = messageLog
    this.#turn = turn
    this.scheduler = turn.scheduler
    this.time = new TurnTime(turn, clock)
    this.#unsyncedBytesMax = unsyncedBytesMax
  }

  /** Hot. Enqueues the message in the queues that take it. The parts that it returns include those of the duplicates. */
  publishTo(targets: AdmittedTargets, message: MessageRef): LocalParts {
    const flags = targets.mayBeDelivered ? markAsRedelivered(targets) : 0
    const dormant = targets.dormant.length === 0 ? NO_DORMANT : targets.takeDormant()
    const { admitted, admittedCount, duplicates, duplicateCount } = targets
    const parts = this.publish(admitted, admittedCount, message, undefined, 0, flags, dormant)
    if (duplicateCount === 0) return parts

    this.#join(duplicates, duplicateCount, message.isPersistent)
    for (let i = 0; i < duplicateCount; i += 1) this.#awaitIfUnstored(duplicates[i] as LocalQueue) // i < count.
    // FORWARD-3 does not let the next leader take another node's publish.
    if (targets !== this.peerTargets) this.#keepDuplicate(message)
    return parts
  }

  /** Keeps a duplicate's message, because the next leader may lack the id of its original. */
  #keepDuplicate(message: MessageRef): void {
    this.#parts.asDuplicate = (tracker) => new DuplicatePublish(tracker, message, this.#messageLog, this.time.wallMs)
  }

  /**
   * Hot. Enqueues the run in the queues of the first `count` of `admitted`, and returns the parts. `producer` and
   * `sequence` identify a publish that may be sent again; `flags` are those of message-meta.ts. The `dormant`
   * queues get the message too.
   */
  publish(
    admitted: readonly AdmittedMessage[],
    count: number,
    message: MessageRef,
    producer?: Producer,
    sequence = 0,
    flags = 0,
    dormant: readonly DormantQueue[] = NO_DORMANT,
  ): LocalParts {
    const parts = this.#parts
    parts.clear()
    const references = count + dormant.length
    if (references === 0) return parts

    // The deduplication ids precede the message in the log.
    const { runLength, isPersistent: persistent, source } = message
    this.scheduler.charge(runLength * count * WORK.target + copyUnits(message.runRecordBytes))
    const durableDormant = dormant.length === 0 ? 0 : this.#prepareDormant(dormant, persistent)
    const durableCount = durableDormant + this.#prepareOpen(admitted, count, persistent)
    parts.runLength = runLength
    parts.joinedFrom = Number.POSITIVE_INFINITY
    this.#fullMirror = undefined

    const messageLog = this.#messageLog
    const isNumbered = producer !== undefined
    const { wallMs } = this.time
    let logSequence = 0
    for (let selected = 0; selected < runLength; selected += 1) {
      message.select(selected)
      const { recordBytes, contentEnd } = message

      // One log entry names every durable queue, with the index that the message is about to get there.
      const position = messageLog.beginMessage(
        durableCount > 0,
        durableCount,
        recordBytes,
        isNumbered,
        source,
        contentEnd,
      )
      const { recordBuffer, recordOffset } = messageLog
      message.writeArrived(recordBuffer, recordOffset, wallMs)
      if (durableCount > durableDormant) this.#setOpenTargets(admitted, count)
      if (durableDormant > 0) this.#setDormantTargets(dormant, durableCount - durableDormant)
      logSequence = messageLog.endMessage()

      // A queue may release its reference at once, so all references are taken before the first enqueue.
      if (references > 1) messageLog.retain(position, references - 1)
      if (dormant.length > 0) enqueueInDormant(dormant, position, message, recordBuffer, recordOffset)
      for (let i = 0; i < count; i += 1) {
        const { queue, isOverflow } = admitted[i] as AdmittedMessage // i < count.
        queue.enqueue(position, message, (persistent && queue.isDurable ? MESSAGE_LOGGED : 0) | flags, isOverflow)
        if (queue.record.standby !== undefined)
          this.#sendToStandby(queue, persistent, recordBuffer, recordOffset, recordBytes)
        if (queue.mirrors !== undefined)
          this.#sendToMirrors(queue, recordBuffer, recordOffset, recordBytes, producer, sequence)
      }
    }

    if (durableCount === 0) return parts
    parts.logSequence = logSequence
    this.#turn.logDirty()
    if (messageLog.unsyncedBytes > this.#unsyncedBytesMax) this.#logGate.shut()
    return parts
  }

  /** Hot. Collects the parts of the publish. Returns the number of the queues for which the message is logged. */
  #prepareOpen(admitted: readonly AdmittedMessage[], count: number, isPersistent: boolean): number {
    const parts = this.#parts
    let durableCount = 0
    for (let i = 0; i < count; i += 1) {
      const target = admitted[i] as AdmittedMessage // i < count.
      const { queue } = target
      queue.admission.noteId(target) // The id precedes its message, so that no message exists without its id.
      if (target.isUnstored) this.#awaitDefinition()
      if (queue.mirrors !== undefined) parts.mirrored[parts.mirroredCount++] = queue
      if (!isPersistent || !queue.isDurable) continue
      durableCount += 1
      parts.loggedFor = alsoLoggedFor(parts.loggedFor, queue)
    }
    return durableCount
  }

  /** Hot. */
  #setOpenTargets(admitted: readonly AdmittedMessage[], count: number): void {
    let target = 0
    for (let i = 0; i < count; i += 1) {
      const { queue } = admitted[i] as AdmittedMessage // i < count.
      if (!queue.isDurable) continue
      this.#messageLog.setTarget(target, queue.uid, queue.epoch, queue.nextIndex as LogIndex)
      target += 1
    }
  }

  /** Hot. */
  #sendToMirrors(
    queue: LocalQueue,
    source: Buffer,
    start: number,
    bytes: number,
    producer: Producer | undefined,
    sequence: number,
  ): void {
    if (queue.isClosed) return // The queue has released the message.

    const full = queue.mirrors?.append(queue.lastIndex, source, start, start + bytes, producer, sequence)
    this.scheduler.charge(WORK.replication + copyUnits(bytes))
    if (full !== undefined) this.#shut(full, queue)
  }

  /** Hot. */
  #sendToStandby(queue: LocalQueue, isPersistent: boolean, source: Buffer, start: number, bytes: number): void {
    if (!queue.isClosed)
      queue.standby.message(queue.record, queue.lastIndex, isPersistent, source, start, start + bytes)
  }

  /** Returns the number of the queues for which the message is logged. */
  #prepareDormant(queues: readonly DormantQueue[], isPersistent: boolean): number {
    let durableCount = 0
    for (const queue of queues) {
      queue.prepareAppend(isPersistent)
      if (isPersistent && queue.isDurable) durableCount += 1
    }
    this.scheduler.charge(queues.length * WORK.dormantTarget)
    return durableCount
  }

  #setDormantTargets(queues: readonly DormantQueue[], firstTarget: number): void {
    this.#parts.loggedFor = UNREPLICATED
    let target = firstTarget
    for (const queue of queues) {
      if (!queue.isDurable) continue
      this.#messageLog.setTarget(target, queue.uid, queue.epoch, queue.nextIndex)
      target += 1
    }
  }

  /**
   * Publishes a numbered message to one queue, which then remembers the number, as its mirrors do. `redelivered`: the
   * previous leader may have delivered it.
   */
  produce(
    admitted: AdmittedMessage,
    producer: Producer,
    sequence: number,
    message: MessageRef,
    redelivered: boolean,
  ): LocalParts {
    const { queue } = admitted
    producer.take(sequence, message.isPersistent && queue.isDurable)
    queue.notes.scheduleFlush()
    this.#onlyAdmitted[0] = admitted
    if (redelivered) markNextRedelivered(queue)
    return this.publish(this.#onlyAdmitted, 1, message, producer, sequence, redelivered ? MESSAGE_REDELIVERED : 0)
  }

  /** A publish of a message that the queue already has. It is safe when everything in the queue is. */
  repeat(queue: LocalQueue, persistent: boolean): LocalParts {
    const parts = this.#partsOfContents(queue, persistent)
    this.#awaitIfUnstored(queue)
    return parts
  }

  #partsOfContents(queue: LocalQueue, persistent: boolean): LocalParts {
    this.#parts.clear()
    this.#only[0] = queue
    return this.#join(this.#only, 1, persistent)
  }

  #awaitIfUnstored(queue: LocalQueue): void {
    if (this.#metadata.ownDisk.storeLag !== 'none' && !queue.admission.isStored) this.#awaitDefinition()
  }

  #awaitDefinition(): void {
    this.#parts.checkpoint = this.#metadata.ownDisk.checkpoints.next
  }

  /** The parts of a publish to the `durable` queues that is safe when the log has synced everything so far. */
  logParts(durable: readonly QueueUid[]): LocalParts {
    const { appendedSequence, durableSequence } = this.#messageLog
    const parts = this.#parts
    parts.clear()
    parts.loggedFor = UNREPLICATED // Such a publish always waits for the local sync.
    parts.logSequence = appendedSequence > durableSequence ? appendedSequence : 0
    if (parts.logSequence > 0) this.#turn.logDirty()
    if (durable.some((uid) => !this.#metadata.isStored(uid))) this.#awaitDefinition()
    return parts
  }

  /** Adds the first `count` of `queues`, which already have the message, to the last publish. Returns all its parts. */
  #join(queues: readonly LocalQueue[], count: number, persistent: boolean): LocalParts {
    const parts = this.#parts
    const { appendedSequence, durableSequence } = this.#messageLog
    let last = parts.logSequence
    parts.joinedFrom = parts.mirroredCount
    parts.asDuplicate = asRepeated
    for (let i = 0; i < count; i += 1) {
      const queue = queues[i] as LocalQueue // i < count.
      if (persistent && queue.isDurable && appendedSequence > durableSequence) last = appendedSequence
      if (queue.isDurable) parts.loggedFor = alsoLoggedFor(parts.loggedFor, queue)
      if (queue.mirrors !== undefined) parts.mirrored[parts.mirroredCount++] = queue
    }
    if (last > parts.logSequence) this.#turn.logDirty()
    parts.logSequence = last
    return parts
  }

  /** Calls `done` once the queue's present messages are safe, or with false if this node stops leading it first. */
  whenSafe(queue: LocalQueue, done: (isSafe: boolean) => void): void {
    const { lastIndex } = queue
    queue.pins += 1
    const tracker = new SinglePublish((isSafe) => {
      queue.pins -= 1
      // A transient queue does not wait for the log, which has the rest of its commits.
      if (isSafe && !queue.isClosed && queue.isDurable) queue.pump.notes.safeUpTo(lastIndex)
      done(isSafe && !queue.isClosed)
    })
    const parts = this.#partsOfContents(queue, true)
    tracker.expect(0, parts.count + 1)
    parts.reportTo(tracker, 0)
    tracker.partDone()
  }

  /** Reports to `tracker` once the log has synced `sequence`. */
  awaitDurable(sequence: number, tracker: ConfirmParts, seqNo: number): void {
    this.#pending.add(sequence, tracker, seqNo)
  }

  /** The log has synced everything up to `upTo`. */
  durable(upTo: number): void {
    this.#pending.settle(upTo)
    this.#unstored.settle(this.#metadata.ownDisk.checkpoints.stored)
    if (this.#logGate.isShut && this.#messageLog.unsyncedBytes <= this.#unsyncedBytesMax / 2) this.#logGate.open()
  }

  /** Called periodically. Ends the waits for a definition that has been stored, and those for a disk that stays away. */
  reviewDisk(): void {
    const { storeLag, checkpoints } = this.#metadata.ownDisk
    this.#unstored.settle(checkpoints.stored)
    if (storeLag === 'overdue') this.#unstored.failAll({ cause: 'queueNotReady' })
    if (this.#isHung) this.#releaseMoved()
  }

  /** Whether the disk has hung for longer than a pause, after which publishes to moved queues stop waiting. */
  get #isHung(): boolean {
    return this.#demotion === 'hung' && this.#metadata.ownDisk.diskStall === 'hang'
  }

  #releaseMoved(): void {
    this.#pending.releaseMoved(this.#isHung)
    this.#unstored.releaseMoved(this.#isHung)
  }

  /** Another node has taken over a queue. `before` is the last record in which this node led it. */
  queueMoved(before: QueueRecord, after: QueueRecord): void {
    this.#pending.moved(before, after, this.#messageLog.appendedSequence)
    this.#unstored.moved(before, after, this.#metadata.ownDisk.checkpoints.next)
    this.#releaseIfDemoted()
  }

  /** Sets this node's current demotion. */
  setDemotion(demotion: Demotion | undefined): void {
    if (demotion === this.#demotion) return
    this.#demotion = demotion
    this.#releaseIfDemoted()
  }

  /**
   * The publishers of the queues that have left a demoted node no longer wait for its log, including publishers connected
   * to other nodes. The next logged publish shuts the gate again.
   */
  #releaseIfDemoted(): void {
    if (this.#demotion === undefined) return
    this.#gateReleasesLeft = GATE_RELEASE_TICKS
    if (this.#isReleaseScheduled) return

    this.#isReleaseScheduled = true
    this.#turn.continueWith(() => {
      this.#isReleaseScheduled = false
      this.#releaseMoved()
      this.#logGate.open()
    })
  }

  /** The gate at which the publisher of the last message must wait, if any. */
  get shutGate(): FlowGate | undefined {
    if (this.#logGate.isShut) return this.#logGate
    return this.#fullMirror?.isShut === true ? this.#fullMirror : undefined
  }

  /** TRANSIT-2. A shut gate that the message would meet in this queue, if there is one. */
  shutGateFor(record: QueueRecord, isPersistent: boolean): FlowGate | undefined {
    if (this.#logGate.isShut && record.durable && isPersistent) return this.#logGate
    if (record.mirrors.length === 0) return undefined
    return record.syncSet.map((node) => this.#mirrorGates.get(node)).find((gate) => gate?.isShut)
  }

  /** As `MessageDispatcher.forgetQueues`. */
  forgetQueues(): void {
    this.peerTargets.forgetQueues()
    this.#parts.mirroredCount = 0
    this.#parts.mirrored.length = 0
    this.#onlyAdmitted.length = 0
    this.#only.length = 0
  }

  forget(waiter: GateWaiter): void {
    this.#logGate.forget(waiter)
    for (const gate of this.#mirrorGates.values()) gate.forget(waiter)
  }

  /** The lane to that node is writable again, or has closed. */
  mirrorWritable(node: NodeId): void {
    this.#endBacklog(node)
    this.#mirrorGates.get(node)?.open()
  }

  #endBacklog(node: NodeId): void {
    this.#lastBlocked.delete(node)
    this.#mirrorGates.get(node)?.backlogGate?.open()
  }

  /** Opens all gates, because a mirror may have left the sync set. The next publish to a congested lane shuts its gate again. */
  considerMirrors(): void {
    // TRANSIT-1. The messages for a mirror that is still awaited stay charged, or each call would admit another share.
    for (const [node, queue] of this.#lastBlocked) {
      if (queue.isClosed || !queue.record.syncSet.includes(node)) this.#endBacklog(node)
    }
    for (const gate of this.#mirrorGates.values()) gate.open()
    if (this.#gateReleasesLeft === 0) return
    this.#gateReleasesLeft -= 1
    this.#logGate.open() // A node that did not know of the move yet may have been stopped again.
  }

  #shut(mirror: NodeId, queue: LocalQueue): void {
    let gate = this.#mirrorGates.get(mirror)
    if (gate === undefined) {
      gate = new FlowGate()
      gate.backlogGate = new FlowGate()
      this.#mirrorGates.set(mirror, gate)
    }
    gate.shut()
    gate.backlogGate?.shut()
    this.#lastBlocked.set(mirror, queue)
    this.#fullMirror = gate
  }
}

/** Wakes the dormant targets, which cannot mark a message. Returns the flags for the message. */
function markAsRedelivered(targets: AdmittedTargets): number {
  for (const handle of targets.dormant) handle.awake()
  targets.takeDormant()
  for (const { queue } of targets.admitted.slice(0, targets.admittedCount)) markNextRedelivered(queue)
  return MESSAGE_REDELIVERED
}

/** The log's record of the message begins at `start` in `source`. */
function enqueueInDormant(
  queues: readonly DormantQueue[],
  position: Position,
  message: MessageRef,
  source: Buffer,
  start: number,
): void {
  const { isPersistent, recordBytes } = message
  for (const queue of queues) {
    queue.enqueue(position, message, message.isPersistent && queue.isDurable ? MESSAGE_LOGGED : 0)
    queue.standby.message(queue.record, queue.lastIndex, isPersistent, source, start, start + recordBytes)
  }
}
