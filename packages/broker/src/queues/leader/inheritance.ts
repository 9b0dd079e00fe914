/**
 * Loads a queue's messages when it opens on its leader, from the log, from this node's replica or from its dormant form.
 * Also records the TTL eras that the next leader will need.
 */

import type { LogIndex } from '@warren/kernel'
import { NO_TTL, type Position, type PositionBatch } from '@warren/kernel'
import { isTransactionQueue, QUEUE_TYPES, type QueueRecord } from '@warren/model'
import {
  ExemptMessages,
  MESSAGE_REDELIVERED,
  MESSAGE_TIMED,
  NORMAL_PRIORITY_MAX,
  priorityLevel,
  type QueueMachine,
} from '@warren/queue'
import type { MessageLog, RecoveredQueue } from '@warren/storage'
import type { LocalRequest } from '../../queue-operations.ts'
import type { Turn, TurnTime } from '../../turn.ts'
import { recoveredFeed } from '../mirror/replica/recover-messages.ts'
import type { Replica } from '../mirror/replica/replica.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import type { QueueNotes } from '../records/notes/queue-notes.ts'
import { recallRestores } from '../records/notes/restore-notes.ts'
import { returnsNote } from '../records/notes/return-notes.ts'
import type { TtlEras } from '../records/notes/ttl-eras.ts'
import type { DormantQueue } from './dormant-queue.ts'
import { ofThisOrder } from './pump/delivery-notes.ts'
import { loadedPerSlice, priorityIn } from './pump/machine-settings.ts'
import { erasOf, hasLedSince } from './queue-history.ts'
import { hasReturns, type RecallingQueue, ReturnsRecall } from './takeover/returns-recall.ts'

interface InheritingQueue {
  readonly record: QueueRecord
  readonly nextIndex: LogIndex
  readonly notes: QueueNotes
  note(key: string, text: string): void
}

export class Inheritance {
  readonly #queue: InheritingQueue & RecallingQueue
  readonly eras: TtlEras

  constructor(queue: InheritingQueue & RecallingQueue) {
    this.#queue = queue
    this.eras = erasOf(queue.record, queue.notes.get(NOTES.ttl))
  }

  /**
   * Gives the machine the recovered messages, or those of the replica, and loads the first slice. Returns the delivery
   * watermark as `DeliveryReach` reads it, or undefined if it is unknown: then every message counts as delivered.
   */
  adopt(
    machine: QueueMachine<LocalRequest>,
    dependencies: { readonly messageLog: MessageLog; readonly time: TurnTime; readonly turn: Turn },
    recovered: RecoveredQueue | undefined,
    replica: Replica | undefined,
  ): string | undefined {
    const { messageLog, time, turn } = dependencies
    const { record, notes } = this.#queue
    const priorities = { hasPriorities: mayHavePriorities(record, notes), isStrict: hasStrictPriorities(record) }
    const watermark =
      recovered === undefined
        ? ofThisOrder(replica?.watermark, record)
        : recoveredWatermark(notes.get(NOTES.delivered), record)
    if (watermark !== undefined) machine.reach.read(watermark)
    const delivered = watermark === undefined ? undefined : deliveredTest(machine, notes)
    const expires = !isTransactionQueue(record.name)
    const exempt = this.#restoreExemption(machine)
    const take = adoptWith({ machine, eras: this.eras, ...priorities, expires, messageLog, time, delivered, exempt })
    const from = recovered === undefined ? replica?.handOver() : fromLog(recovered)
    if (from !== undefined) machine.inherit(from.messages, from.lastIndex, take)
    if (notes.returnsCount > 0) machine.returns.unrecalled = new ReturnsRecall(this.#queue, time)
    machine.returns.unrecalled?.recallSlice(turn.sliceMessages)
    machine.stored.load(loadedPerSlice(record, turn.sliceMessages))
    recallRestores(machine, notes, replica !== undefined || record.mirrors.length > 0)
    if (watermark === undefined) machine.reach.coverAll(machine.lastIndex)
    return watermark
  }

  /** DORMANT-2. As `adopt`, for a queue that wakes. Its backlog is small, so it is loaded at once. */
  wake(
    machine: QueueMachine<LocalRequest>,
    { messageLog, time }: { readonly messageLog: MessageLog; readonly time: TurnTime },
    dormant: DormantQueue,
  ): string | undefined {
    const priorityOf = priorityIn(dormant.record, messageLog)
    const exempt = this.#restoreExemption(machine)
    dormant.forEachMessage((index, position, meta, deadlineMs) => {
      exempt?.add(index, meta)
      machine.adopt(index, position, meta, priorityOf(position), deadlineMs)
    })
    machine.skipTo(dormant.lastIndex)
    machine.reach.read(dormant.reached)

    machine.returns.countsFailures = dormant.countsFailures
    if (this.#queue.notes.returnsCount > 0)
      new ReturnsRecall(this.#queue, time, true).recallSlice(Number.POSITIVE_INFINITY)
    return dormant.hasWatermark ? dormant.reached : undefined
  }

  /** The messages of a promoted standby replica are exempt from `drop-head`, because some may be settled ones. */
  #restoreExemption({ endings }: QueueMachine<LocalRequest>): ExemptMessages | undefined {
    const lastIndex = this.#queue.notes.get(NOTES.exempt)
    if (lastIndex !== undefined) endings.exempt = new ExemptMessages(Number(lastIndex))
    return endings.exempt
  }

  /** Records the queue's current TTL for the messages that follow, if it has changed. */
  beginEra(): void {
    const { record, nextIndex } = this.#queue
    const news = this.eras.begin(nextIndex, record.settings.messageTtlMs ?? Number.POSITIVE_INFINITY)
    if (news !== undefined) this.#queue.note(NOTES.ttl, news)
  }
}

/**
 * Must precede the message's enqueue. Otherwise the next leader of a quorum queue ignores the priority, and so does a
 * queue that gets a quorum queue's two priorities later. `priority` is as in the message's head.
 */
export function notePriority(queue: InheritingQueue, priority: number): void {
  if (priority === 0 || !queue.record.durable) return
  const isStrict = hasStrictPriorities(queue.record)
  if (priorityLevel(priority, isStrict) <= (isStrict ? 0 : NORMAL_PRIORITY_MAX)) return
  if (queue.notes.get(NOTES.priorities) === undefined) queue.note(NOTES.priorities, '1')
}

function hasStrictPriorities({ settings }: QueueRecord): boolean {
  return settings.hasStrictPriorities === true
}

/** False if the queue's order treats all its messages alike, so that their heads need not be read. */
export function mayHavePriorities(record: QueueRecord, notes: Pick<QueueNotes, 'get'>): boolean {
  const { settings, former } = record
  if (settings.priorityMax !== undefined) return true
  // Under its former order, the queue did not note the priorities below the default.
  if (hasStrictPriorities(record) && (former?.reorderedAt ?? 0) > 0) return true
  return QUEUE_TYPES[settings.type].hasBuiltInPriorities && notes.get(NOTES.priorities) !== undefined
}

/** The previous leader may have delivered the message that is enqueued next. */
export function markNextRedelivered(queue: InheritingQueue & { readonly machine: QueueMachine<LocalRequest> }): void {
  const index = queue.nextIndex
  queue.machine.returns.recall(index, 0)
  queue.note(returnsNote(index), '0')
}

function deliveredTest(machine: QueueMachine<LocalRequest>, notes: QueueNotes): (index: LogIndex) => boolean {
  return notes.returnsCount === 0 ? () => false : (index) => hasReturns(machine, notes, index)
}

function fromLog(recovered: RecoveredQueue): ReturnType<Replica['handOver']> {
  const lastIndex = Math.max(recovered.lastIndex, recovered.indexes.at(-1) ?? 0) as LogIndex
  return { messages: recoveredFeed(recovered), lastIndex }
}

/** The watermark in this node's log. It is useless if another node has led the queue since, or may have. */
export function recoveredWatermark(text: string | undefined, record: QueueRecord): string | undefined {
  return text !== undefined && hasLedSince(Number.parseInt(text, 10), record) ? ofThisOrder(text, record) : undefined
}

interface AdoptionOptions {
  readonly machine: Pick<QueueMachine<LocalRequest>, 'reach' | 'adopt'>
  readonly eras: TtlEras
  readonly hasPriorities: boolean
  readonly isStrict: boolean
  /** False in the queue of a transactional exchange: a message's own TTL starts when it is committed. */
  readonly expires: boolean
  readonly messageLog: MessageLog
  readonly time: TurnTime
  /** Whether a message above the watermark counts as delivered. Undefined if all messages do. */
  readonly delivered: ((index: LogIndex) => boolean) | undefined
  readonly exempt?: ExemptMessages | undefined
}

/**
 * Returns a function that adds batches of messages to the machine, in index order. Message heads are read only if a
 * priority or a TTL requires it. A TTL counts from the recorded arrival time, so a message expires later on a node
 * whose clock is behind.
 */
export function adoptWith(options: AdoptionOptions): (batch: PositionBatch) => void {
  const { machine, eras, hasPriorities, isStrict, expires, messageLog, time, delivered, exempt } = options
  const { nowMs, wallMs } = time
  const covers = machine.reach.presentCover()
  const marked = (index: LogIndex, meta: number, priority: number): number => {
    const isMarked = delivered === undefined || covers(index, priority) || delivered(index)
    return isMarked ? (meta | MESSAGE_REDELIVERED) >>> 0 : meta
  }
  const adoptByHead = (index: LogIndex, position: Position, meta: number): void => {
    messageLog.readHead(position)
    const { ttlMs: ownTtlMs, arrivalMs } = messageLog.head
    const priority = priorityLevel(messageLog.head.priority, isStrict)
    const ttlMs = ownTtlMs === NO_TTL ? eras.ttlOf(index) : Math.min(ownTtlMs, eras.ttlOf(index))
    const ageMs = Math.max(0, wallMs - arrivalMs)
    machine.adopt(index, position, marked(index, meta, priority), priority, nowMs - ageMs + ttlMs)
  }
  const needsHeads = expires && (hasPriorities || eras.hasAny)
  return ({ indexes, positions, metas }) => {
    for (let i = 0; i < indexes.length; i += 1) {
      const index = indexes[i] as LogIndex // i < length, as below.
      const meta = metas[i] as number
      exempt?.add(index, meta)
      if (needsHeads || (expires && (meta & MESSAGE_TIMED) !== 0)) adoptByHead(index, positions[i] as Position, meta)
      else machine.adopt(index, positions[i] as Position, marked(index, meta, 0))
    }
  }
}
