/**
 * One queue's part of a two-phase commit, on that queue's leader. The notes hold all of it, so every later leader continues.
 *
 * PART-1 Until it is applied or aborted, a part has its space reserved, and the messages that it removes are locked.
 * PART-2 The indexes of its messages are noted before the messages are written. A later leader writes the missing ones.
 * PART-3 The part is deleted once its messages are safe, and they are delivered, browsed or moved only after that
 * (`DeliveryNotes`, DELIVERY-8). So a message that is missing was never consumed.
 * PART-4 Messages are written before their decision is safe only if that changes nothing else: the part removes no message,
 * and the queue neither expires nor drops one because of them. A leader that lacks the decision lacks the messages too.
 * PART-5 No commit removes a message of a part that is not deleted yet, because the next leader would write it again. A
 * client can hold such a message from an earlier leader, whose deletion of the part was lost.
 */

import type { QueueDirectory } from '@warren/broker'
import { NOTES } from '@warren/broker'
import type { DeliveryHold, Demand, Reservation } from '@warren/broker/transactions'
import { type CommitHead, CommitQueue, commitHeads } from '@warren/broker/transactions'
import { assert, type LogIndex, MessageRef, NO_TTL } from '@warren/kernel'
import { expiryStrategyOf } from '@warren/model'
import type { Lease } from '@warren/resources'
import { withBuffer } from '../transactional-exchange/with-buffer.ts'
import { addDemand, type Obstacle, removedBy } from './commit.ts'
import type { Part } from './commit-protocol.ts'

/** Far below the size at which a log entry needs a block of its own. */
const CHUNK_CHARACTERS = 512 * 1024

interface Work {
  readonly part: Part
  readonly demand: Demand
  /** One of the messages has a TTL or a delay. */
  readonly hasTimedMessage: boolean
  /** The text in the notes, and its parsed copy. */
  readonly heapBytes: number
}

export class PreparedPart {
  readonly queue: CommitQueue
  readonly id: string
  /** The maintenance ticks since the part was stored or recovered. */
  ticks = 0
  #head: CommitHead
  readonly #directory: QueueDirectory
  /** Undefined once the part is applied or aborted. */
  #work: Work | undefined
  #locked: LogIndex[] = []
  /** Defined if the part was created with its work. */
  readonly #reservation: Reservation | undefined = undefined
  readonly #lease: Lease | undefined = undefined
  /** This leader has begun to apply the part. */
  #hasBegun = false
  readonly #holds: DeliveryHold[] = []
  /** Defined while the applied messages are not safe yet. */
  #waiting: ((isApplied: boolean) => void)[] | undefined = undefined

  private constructor(directory: QueueDirectory, queue: CommitQueue, id: string, head: CommitHead, work?: Work) {
    this.#directory = directory
    this.queue = queue
    this.id = id
    this.#head = head
    this.#work = work
    if (work === undefined) return

    // The client's node has admitted the commit, or the part is recovered.
    this.#lease = directory.account.ofVhost(queue.record.vhost).lease('transaction')
    this.#lease.resizeAdmitted(work.heapBytes)

    this.#locked = [...removedBy(work.part)].filter((index) => queue.isRemovable(index))
    for (const index of this.#locked) queue.lock(index)
    this.#reservation = queue.reserve(work.demand)
    if (head.indexes !== undefined) this.#withhold(head.indexes)
  }

  /** Admits a part, or returns why the queue cannot take it. Nothing is stored until `store`. */
  static admit(
    directory: QueueDirectory,
    queue: CommitQueue,
    id: string,
    head: Omit<CommitHead, 'chunks'>,
    text: string,
  ): PreparedPart | Obstacle {
    if (directory.messageLog.isDiskFull) return 'diskFull'
    if (queue.isLoading) return 'unavailable' // The client's node repeats the commit.

    const work = workOf(directory, queue, text)
    const addsMessages = work.part.records.length + work.demand.count > 0
    // The queue admits all messages before any is written.
    const admitted = addsMessages ? queue.admitAll(work.demand) : undefined
    if (typeof admitted === 'string') return admitted
    if (addsMessages && !queue.isStored) return 'unavailable' // DRIVER-8, DISKPAUSE-1. The client's node repeats the commit.

    const removed = [...removedBy(work.part)]
    if (removed.some((index) => queue.isLocked(index))) return 'busy'
    if (work.part.isStrict && !removed.every((index) => queue.isRemovable(index))) return 'removed'

    return new PreparedPart(directory, queue, id, { ...head, chunks: Math.ceil(text.length / CHUNK_CHARACTERS) }, work)
  }

  /** The parts that earlier leaders have left. Call it before the queue delivers anything. */
  static recall(directory: QueueDirectory, queue: CommitQueue): readonly PreparedPart[] {
    const orphans = new Set(queue.notes.startingWith(NOTES.commitChunk).map(([key]) => key))
    const parts = commitHeads(queue.notes).map(([id, head]) => {
      const keys = chunkKeys(id, head)
      // A replica can crash between the deletion of a chunk and that of its head. The part had ended then.
      if (keys.length === 0 || !keys.every((key) => orphans.has(key)))
        return new PreparedPart(directory, queue, id, { ...head, chunks: 0, indexes: undefined })
      for (const key of keys) orphans.delete(key)
      const text = keys.map((key) => queue.notes.get(key)).join('')
      return new PreparedPart(directory, queue, id, head, workOf(directory, queue, text, head.isWritten))
    })
    for (const key of orphans) queue.note(key, '')
    return parts
  }

  get head(): CommitHead {
    return this.#head
  }

  /** This leader or an earlier one has begun to apply the part, which can no longer be aborted. */
  get isApplying(): boolean {
    return this.#hasBegun || this.#head.indexes !== undefined
  }

  /** The part is neither safely applied nor aborted. */
  get hasWork(): boolean {
    return this.#work !== undefined
  }

  /** As `hasWork`, but false as soon as a part without messages has removed its messages from the queue. */
  get isPending(): boolean {
    const work = this.#work
    return work !== undefined && !(this.#hasBegun && work.part.records.length === 0)
  }

  /** Whether the messages may be written before their decision is safe, because that changes nothing else. */
  get isInvisibleUntilSafe(): boolean {
    const work = this.#work
    if (work === undefined || !this.queue.isReady) return false

    const { messageTtlMs, messagesMax, messageBytesMax, overflow } = this.queue.record.settings
    const removes = work.part.acks.length + work.part.discards.length > 0
    const expiresBacklog = expiryStrategyOf(this.queue.record) === 'dead-letter'
    const mayExpire = work.hasTimedMessage || messageTtlMs !== undefined || expiresBacklog
    const mayOverflow = overflow === 'drop-head' && (messagesMax !== undefined || messageBytesMax !== undefined)
    return !removes && !mayExpire && !mayOverflow
  }

  /** `text` is the one that was admitted. `done` is as in `CommitQueue.whenStored`. */
  store(text: string, done: (isSafe: boolean) => void): void {
    this.#note(text)
    this.queue.whenStored(done)
  }

  /** As `store` and `apply`, with one sync. Only for the coordinator's part. */
  storeAndApply(text: string, done: (isSafe: boolean) => void): void {
    assert(this.#head.others !== undefined && this.isInvisibleUntilSafe, 'PART-4: nothing else changes early')
    this.#note(text)
    this.apply(done)
  }

  #note(text: string): void {
    assert(!this.isApplying, 'PART-2: a part is stored before its messages')
    for (const [at, key] of chunkKeys(this.id, this.#head).entries())
      this.queue.note(key, text.slice(at * CHUNK_CHARACTERS, (at + 1) * CHUNK_CHARACTERS))
    this.update({})
  }

  update(change: Partial<CommitHead>): void {
    this.#head = { ...this.#head, ...change }
    if (!this.queue.isClosed) this.queue.note(NOTES.commitHead + this.id, JSON.stringify(this.#head))
  }

  /** Call only once the decision is safe. `done` receives false if the caller must try again. */
  apply(done: (isApplied: boolean) => void): void {
    const { queue } = this
    const work = this.#work
    if (this.#waiting !== undefined) {
      this.#waiting.push(done)
      return
    }
    if (work === undefined) {
      queue.whenStored(done) // The part was applied earlier, but this node may have been replaced since.
      return
    }
    if (queue.isClosed || !queue.isReady) {
      done(false)
      return
    }

    this.#waiting = [done]
    const hasMessages = work.part.records.length > 0
    if (!this.#hasBegun) {
      this.#hasBegun = true
      this.#remove(work.part)
      if (hasMessages) this.#write(work.part, this.#reservation === undefined ? [] : [this.#reservation])
    }

    queue.whenStored((isSafe) => this.#applied(isSafe))
  }

  /** Deletes the notes. A part that was not applied is aborted. */
  delete(): void {
    if (!this.queue.isClosed) {
      this.queue.note(NOTES.commitHead + this.id, '')
      for (const key of chunkKeys(this.id, this.#head)) this.queue.note(key, '')
    }
    this.release()
  }

  /** Releases the memory, the reservation and the locks. The notes stay. */
  release(): void {
    this.#unlock()
    for (const hold of this.#holds.splice(0)) hold.release()
    this.#lease?.release()
    this.#work = undefined
  }

  #unlock(): void {
    for (const index of this.#locked.splice(0)) this.queue.unlock(index)
    this.#reservation?.release()
  }

  #remove({ acks, discards }: Part): void {
    const { queue } = this
    const locked = new Set(this.#locked)
    for (const [index, annotations] of discards) {
      if (!locked.delete(index)) continue
      if (annotations !== '') {
        withBuffer(this.#directory, annotations.length, (buffer) =>
          queue.annotate(index, buffer.subarray(0, buffer.write(annotations, 'base64'))),
        )
      }
      queue.unlock(index, 'discard')
    }
    for (const index of acks) if (locked.delete(index)) queue.unlock(index, 'ack')
    this.#locked = []
    queue.flush() // Writes the settlements, and the notes of the dead letters.
    this.#unlock()
  }

  #write(part: Part, reservations: readonly Reservation[]): void {
    const { queue } = this
    const before = this.#head.indexes
    const first = queue.nextIndex
    const indexes = part.records.map((_, at) => {
      const earlier = before?.[at]
      return earlier !== undefined && queue.holds(earlier) ? earlier : ((first + at) as LogIndex)
    })
    this.update({ indexes })
    this.#withhold(indexes)

    const write = (message: MessageRef, at: number): void => {
      // A restart loses a transient message, and may lose the deletion of the part that preceded its delivery.
      const isRedelivered = before !== undefined && !message.isPersistent
      if (indexes[at] === queue.nextIndex) queue.write(message, isRedelivered)
      else queue.skipIndex()
    }
    CommitQueue.writeAdmitted(reservations, () => readMessages(this.#directory, part, write))
  }

  /** The messages are delivered only after the part is deleted, so a missing one was never consumed. */
  #withhold(indexes: readonly LogIndex[]): void {
    if (indexes.length === 0) return
    const first = indexes.reduce((lowest, index) => Math.min(lowest, index), Number.POSITIVE_INFINITY)
    this.#holds.push(this.queue.withholdFrom(first))
    this.#holds.push(this.queue.conceal(indexes))
  }

  #applied(isSafe: boolean): void {
    const waiting = this.#waiting ?? []
    this.#waiting = undefined
    const holdsDecision = this.#head.others !== undefined
    if (isSafe && holdsDecision) this.#deleteText()
    else if (isSafe) this.delete()
    for (const done of waiting) done(isSafe)
  }

  /** PART-3 for the coordinator, whose head stays as the decision. */
  #deleteText(): void {
    const keys = chunkKeys(this.id, this.#head)
    this.update({ chunks: 0, indexes: undefined })
    for (const key of keys) this.queue.note(key, '')
    this.release()
  }
}

function chunkKeys(id: string, { chunks }: CommitHead): readonly string[] {
  return Array.from({ length: chunks }, (_, at) => `${NOTES.commitChunk}${id} ${at}`)
}

function workOf(directory: QueueDirectory, queue: CommitQueue, text: string, isWritten = false): Work {
  const whole = JSON.parse(text) as Part // As `TwoPhaseCommit` wrote it.
  const part = isWritten ? { ...whole, records: [] } : whole
  const demand: Demand = { count: 0, bodyBytes: 0, ...part.staged, isStaged: part.staged !== undefined }
  let hasTimedMessage = false
  readMessages(directory, part, (message) => {
    addDemand(demand, queue, message)
    hasTimedMessage ||= message.ttlMs !== NO_TTL
  })
  return { part, demand, hasTimedMessage, heapBytes: 2 * text.length }
}

function readMessages(directory: QueueDirectory, part: Part, take: (message: MessageRef, at: number) => void): void {
  const message = new MessageRef()
  for (const [at, record] of part.records.entries()) {
    withBuffer(directory, record.length, (buffer) => {
      message.read(buffer, 0, buffer.write(record, 'base64'))
      take(message, at)
    })
  }
}
