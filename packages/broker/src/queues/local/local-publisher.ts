/**
 * Puts a message into queues of this node: one record in the log however many queues there are, one reference each.
 * Serves channels (through the dispatcher) and other nodes (through their link handlers) alike.
 */
import type { Clock, LogIndex, MessageRef, NodeId } from '@warren/kernel'
import { MESSAGE_LOGGED, MESSAGE_REDELIVERED, type Producer } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import { TurnTime } from '../../turn-time.ts'
import type { Turn } from '../../turn.ts'
import type { ConfirmParts } from '../../confirm-parts.ts'
import { RepeatedPublish } from '../deduplication/repeated-publish.ts'
import { FlowGate, type GateWaiter } from '../../flow-gate.ts'
import type { MirrorLeader } from '../mirror/mirror-leader.ts'
import { PendingParts } from '../../pending-parts.ts'
import type { LocalQueue } from './local-queue.ts'

export class LocalPublisher {
  /** Shut while the log has too much that is not synced. */
  readonly #logGate = new FlowGate()
  /** By the mirror's node: shut while the lane to it has no room; for those who publish to queues that wait for it. */
  readonly #mirrorGates = new Map<NodeId, FlowGate>()
  readonly #messageLog: MessageLog
  readonly #turn: Turn
  readonly #unsyncedBytesMax: number
  readonly time: TurnTime
  readonly #pending = new PendingParts()
  /** Of the publish just made: the queues whose mirrors have to be awaited. */
  readonly mirrored: LocalQueue[] = []
  mirroredCount = 0
  /** Those from here on have had the message before. */
  #joinedFrom = Number.POSITIVE_INFINITY
  #fullMirror: FlowGate | undefined = undefined
  /** Of the publish under way, if its producer numbers it. */
  #producer: Producer | undefined = undefined
  #sequence = 0
  #redelivered = 0
  /** A queue that has admitted the message has its id to note. */
  hasId = false
  readonly #only: LocalQueue[] = []

  constructor(messageLog: MessageLog, turn: Turn, clock: Clock, unsyncedBytesMax: number) {
    this.#messageLog = messageLog
    this.#turn = turn
    this.time = new TurnTime(turn, clock)
    this.#unsyncedBytesMax = unsyncedBytesMax
  }

  /**
   * Enqueues the message in the first `count` (at least one) of `queues`. The log sequence that must be durable before
   * the publisher may be told, or 0 when nothing has to be waited for: a transient message, or no durable queue.
   */
  publish(queues: readonly LocalQueue[], count: number, message: MessageRef): number {
    const { recordBytes, isPersistent: persistent } = message
    if (this.hasId) this.#noteIds(queues, count)
    let durableCount = 0
    if (persistent) {
      for (let i = 0; i < count; i += 1) if ((queues[i] as LocalQueue).isDurable) durableCount += 1 // i < count.
    }
    const messageLog = this.#messageLog
    const isNumbered = this.#producer !== undefined
    const position = messageLog.beginMessage(durableCount > 0, durableCount, recordBytes, isNumbered)
    const { recordBuffer, recordOffset } = messageLog
    message.writeArrived(recordBuffer, recordOffset, this.time.wallMs)
    if (durableCount > 0) {
      let target = 0
      for (let i = 0; i < count; i += 1) {
        const queue = queues[i] as LocalQueue // i < count.
        if (!queue.isDurable) continue
        messageLog.setTarget(target, queue.uid, queue.epoch, queue.nextIndex as LogIndex)
        target += 1
      }
    }
    const sequence = messageLog.endMessage()
    if (count > 1) messageLog.retain(position, count - 1)
    this.mirroredCount = 0
    this.#joinedFrom = Number.POSITIVE_INFINITY
    this.#fullMirror = undefined
    for (let i = 0; i < count; i += 1) {
      const queue = queues[i] as LocalQueue // i < count.
      queue.enqueue(position, message, (persistent && queue.isDurable ? MESSAGE_LOGGED : 0) | this.#redelivered)
      if (queue.mirrors !== undefined) this.#mirror(queue, queue.mirrors, recordBuffer, recordOffset, recordBytes)
    }
    if (durableCount === 0) return 0
    this.#turn.logDirty()
    if (messageLog.unsyncedBytes > this.#unsyncedBytesMax) this.#logGate.shut()
    return sequence
  }

  /**
   * As `publish`, to one queue, of what its producer numbers: the queue and its mirrors remember that they have it. `redelivered`: the
   * leader before has handed it out.
   */
  produce(queue: LocalQueue, producer: Producer, sequence: number, message: MessageRef, redelivered: boolean): number {
    producer.take(sequence, message.isPersistent && queue.isDurable)
    this.#producer = producer
    this.#sequence = sequence
    this.#redelivered = redelivered ? MESSAGE_REDELIVERED : 0
    this.#only[0] = queue
    if (redelivered) queue.pump.nextIsRedelivered()
    const logSequence = this.publish(this.#only, 1, message)
    this.#producer = undefined
    this.#redelivered = 0
    queue.notes.mark()
    return logSequence
  }

  /**
   * As if what the queue has already had been published to it just now: the log sequence that must be durable, or 0, and how many
   * mirrored queues there are to await.
   */
  standing(queue: LocalQueue, persistent: boolean): readonly [number, number] {
    this.mirroredCount = 0
    this.#only[0] = queue
    const sequence = this.join(this.#only, 1, persistent, 0)
    return [sequence, this.mirroredCount]
  }

  /**
   * Likewise of the first `count` of `queues`, beside those that the message has just been published to, of which `sequence` has to be
   * durable. The sequence of all.
   */
  join(queues: readonly LocalQueue[], count: number, persistent: boolean, sequence: number): number {
    const { appendedSequence, durableSequence } = this.#messageLog
    let last = sequence
    this.#joinedFrom = this.mirroredCount
    for (let i = 0; i < count; i += 1) {
      const queue = queues[i] as LocalQueue // i < count.
      if (persistent && queue.isDurable && appendedSequence > durableSequence) last = appendedSequence
      if (queue.mirrors === undefined) continue
      this.mirrored[this.mirroredCount] = queue
      this.mirroredCount += 1
    }
    if (last > sequence) this.#turn.logDirty()
    return last
  }

  /** Tells `tracker`, of the publish just made, once for each of its mirrored queues, when all that are in step have it. */
  awaitMirrors(tracker: ConfirmParts, seqNo: number): void {
    for (let i = 0; i < this.mirroredCount; i += 1) {
      const queue = this.mirrored[i] as LocalQueue // i < mirroredCount.
      queue.mirrors?.await(queue.lastIndex, i < this.#joinedFrom ? tracker : new RepeatedPublish(tracker), seqNo)
    }
  }

  #noteIds(queues: readonly LocalQueue[], count: number): void {
    this.hasId = false
    for (let i = 0; i < count; i += 1) (queues[i] as LocalQueue).admission.noteId() // i < count.
  }

  #mirror(queue: LocalQueue, mirrors: MirrorLeader, buffer: Buffer, start: number, bytes: number): void {
    this.mirrored[this.mirroredCount] = queue
    this.mirroredCount += 1
    const index = queue.lastIndex
    const full = mirrors.append(index, buffer, start, start + bytes, this.#producer, this.#sequence)
    if (full !== undefined) this.#shut(full)
  }

  /** Tells `tracker` once the log has synced `sequence`. */
  awaitDurable(sequence: number, tracker: ConfirmParts, seqNo: number): void {
    this.#pending.add(sequence, tracker, seqNo)
  }

  /** The log has synced everything up to `upTo`. */
  durable(upTo: number): void {
    this.#pending.settle(upTo)
    if (this.#logGate.isShut && this.#messageLog.unsyncedBytes <= this.#unsyncedBytesMax / 2) this.#logGate.open()
  }

  /** What has to open before more is published like the publish just made. */
  get shutGate(): FlowGate | undefined {
    if (this.#logGate.isShut) return this.#logGate
    return this.#fullMirror?.isShut === true ? this.#fullMirror : undefined
  }

  forget(waiter: GateWaiter): void {
    this.#logGate.forget(waiter)
    for (const gate of this.#mirrorGates.values()) gate.forget(waiter)
  }

  /** The lane to that node has room, or has gone. */
  mirrorHasRoom(node: NodeId): void {
    this.#mirrorGates.get(node)?.open()
  }

  /** Mirrors may be waited for no more: who finds a lane full shuts its gate again. */
  considerMirrors(): void {
    for (const gate of this.#mirrorGates.values()) gate.open()
  }

  #shut(mirror: NodeId): void {
    let gate = this.#mirrorGates.get(mirror)
    if (gate === undefined) {
      gate = new FlowGate()
      this.#mirrorGates.set(mirror, gate)
    }
    gate.shut()
    this.#fullMirror = gate
  }
}
