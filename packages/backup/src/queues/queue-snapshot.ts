/**
 * The messages that one queue had when its snapshot was sealed. Nothing is copied: a message is read from the queue, or,
 * if it has left meanwhile, through a reference that keeps it in the message log until it has been read.
 */

import type { DepartureQueue, SnapshotSource, TtlEras, Turn } from '@warren/broker'
import { NOTES } from '@warren/broker'
import { ByteWriter, readRetainedStamp, withoutRetainedStamp } from '@warren/codec'
import {
  fail,
  headBodyBytes,
  type LogIndex,
  MessageRef,
  ok,
  type Position,
  PositionTable,
  type Result,
} from '@warren/kernel'
import { COMMIT_QUEUE, isDelayQueue, isTransactionQueue, type Metadata } from '@warren/model'
import { type DeadEnding, type Ending, isDeadEnding } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import { queuesOf, withUnstaged } from '@warren/transactions'
import { type EntryDetails, writeEntry } from './message-entry.ts'
import {
  type ReceivedByTargets,
  type ReceivedSequences,
  ReleasedMessages,
  receivedSequences,
} from './released-messages.ts'
import { SnapshotNotes } from './snapshot-notes.ts'

/** A page takes about a millisecond to fill. It ends with the entry that exceeds the size. */
export const PAGE_BYTES = 262_144
const WRITER_BYTES = PAGE_BYTES + PAGE_BYTES / 8
const SPARE_BYTES_MAX = 4 * PAGE_BYTES
const PAGE_ENTRIES_MAX = 1_024
/** The first lookup of a page, before the size of its messages is known. */
const FIRST_ENTRIES = 256

export interface SealedQueue {
  readonly messages: number
  /** The messages that count towards a length limit once restored, and their body bytes. */
  readonly ready: number
  readonly readyBytes: number
  readonly isEmpty: boolean
  readonly received: ReceivedSequences
}

export interface QueuePage {
  /** Valid until the next page of the queue is read. */
  readonly bytes: Buffer
  readonly messages: number
  /** The committed transactional messages that are omitted, because all their targets have them. */
  readonly omitted: number
  /** The index after which the next page starts. Undefined at the end. */
  readonly last: number | undefined
}

interface Sealed {
  readonly source: SnapshotSource
  readonly wallMs: number
  readonly notes: SnapshotNotes
  readonly eras: TtlEras
  /** The targets of transactional messages that an earlier restore has fixed. */
  readonly targets: ReadonlyMap<string, string>
  /** Only for the commit queue: the staged messages without a decision, which the backup omits. */
  readonly undecided: ReadonlySet<LogIndex> | undefined
}

export class QueueSnapshot {
  readonly #messageLog: MessageLog
  /** The messages that have left the queue and have not been read. */
  readonly #retained = new PositionTable()
  /** The reasons of the messages that were dead-lettered before the seal. */
  readonly #endings = new Map<number, DeadEnding>()
  readonly #released = new ReleasedMessages()
  readonly #message = new MessageRef()
  #pass: ReturnType<MessageLog['paging']['singlePass']> | undefined = undefined
  /** The previous page's memory. A new buffer for each page would cause a full garbage collection every 64 MiB. */
  #spare: ByteWriter | undefined = undefined
  #sealed: Sealed | undefined = undefined
  /** The snapshot consists of the indexes above `#after`, up to `#last`. */
  #after = 0
  #last = Number.POSITIVE_INFINITY
  #entriesPerPage = FIRST_ENTRIES

  constructor(messageLog: MessageLog) {
    this.#messageLog = messageLog
  }

  /** A message has left the queue, and is about to be released. */
  left(queue: DepartureQueue, index: LogIndex, at: Position, ending: Ending, isDeadLettering: boolean): void {
    if (index <= this.#after || index > this.#last || ending === 'damaged' || this.#retained.has(index)) return
    if (this.#sealed === undefined) {
      // Before the seal, only a message that the broker or a consumer may have moved to another queue matters.
      if (isDeadEnding(ending) && isDeadLettering) this.#endings.set(index, ending)
      else if (ending !== 'acknowledged' && ending !== 'rejected') return
    }
    if (isTransactionQueue(queue.record.name) && !this.#released.has(index)) this.#released.readPlans(queue, this.#last)
    this.#messageLog.retain(at, 1)
    this.#retained.set(index, at, 0)
  }

  seal(source: SnapshotSource, wallMs: number): SealedQueue {
    const { queue } = source
    const notes = new SnapshotNotes(source, wallMs)
    const targets = new Map(queue.notes.startingWith(NOTES.restoredTargets))
    const undecided = queue.record.name === COMMIT_QUEUE ? new Set(source.pendingIndexes()) : undefined
    this.#sealed = { source, wallMs, notes, eras: queue.ttlEras, targets, undecided }
    this.#last = queue.lastIndex
    // A queue that leaves this node deletes its notes before it releases its messages.
    if (isTransactionQueue(queue.record.name)) this.#released.readPlans(queue, this.#last)
    let ready = source.liveCount
    let readyBytes = source.liveBytes
    const messages = ready + source.deadLetterCount + this.#retained.size
    this.#retained.forEach((index, position) => {
      const ending = this.#endings.get(index)
      if (ending !== undefined) {
        notes.setEnding(index, ending)
        return
      }
      ready += 1
      readyBytes += this.#bodyBytesAt(position as Position) // `left` has stored it.
    })
    return { messages, ready, readyBytes, isEmpty: messages === 0 && !notes.hasIds, received: receivedSequences(queue) }
  }

  /** The entries above index `after`. Those up to it are released, so a page can be read again until the next one is. */
  async read(after: number, received: ReceivedByTargets, metadata: Metadata): Promise<Result<QueuePage, string>> {
    const sealed = this.#sealed
    if (sealed?.source.queue.departures.hasUnreportedDepartures === true) await departuresOf(sealed)
    if (sealed === undefined || after < this.#after) return fail('its snapshot no longer has these messages')
    this.releaseUpTo(after)
    const { notes, source } = sealed
    if (isTransactionQueue(source.queue.record.name)) this.#released.readPlans(source.queue, this.#last)
    const indexes = this.#indexesAfter(sealed, after)
    this.#pass ??= this.#messageLog.paging.singlePass()
    this.#pass.pageOutPassed()
    const writer = this.#spare ?? new ByteWriter(indexes.length === 0 ? 0 : WRITER_BYTES)
    this.#spare = undefined // A repeated request may arrive while this one waits for the disk.
    writer.reset()
    let [found, messages, entries] = [0, 0, 0]
    for (const index of indexes) {
      if (writer.length >= PAGE_BYTES) break
      let position = this.#positionOf(source.queue, index)
      while (position !== undefined && !this.#messageLog.isInMemory(position)) {
        if (this.#messageLog.damage.has(position)) return fail('a message is damaged on disk')
        const awaited = position
        await new Promise<void>((resolve) => this.#messageLog.fetch(awaited, resolve))
        if (source.queue.departures.hasUnreportedDepartures) await departuresOf(sealed)
        if (this.#after !== after) return fail('its snapshot was released')
        position = this.#positionOf(source.queue, index)
      }
      entries += 1
      if (position !== undefined) found += 1
      const details = this.#detailsOf(sealed, index, position, received, metadata)
      if (position !== undefined && details?.targets?.length !== 0) {
        this.#write(writer, sealed, index, position, details)
        messages += 1
      } else if (details?.ids !== undefined) {
        writeEntry(writer, undefined, false, Number.POSITIVE_INFINITY, { ids: notes.detailsOf(index)?.ids })
      }
    }
    if (entries > 0 && writer.buffer.length <= SPARE_BYTES_MAX) this.#spare = writer
    this.#entriesPerPage = Math.min(PAGE_ENTRIES_MAX, Math.ceil(entries * 1.25) + 16)
    return ok({ bytes: writer.view(), messages, omitted: found - messages, last: indexes[entries - 1] })
  }

  releaseUpTo(last: number): void {
    this.#after = last
    while (this.#retained.size > 0) {
      const indexes = this.#retained.near(0, false, PAGE_ENTRIES_MAX)
      for (const index of indexes) {
        if (index > last) return
        this.#retained.take(index)
        this.#messageLog.release(this.#retained.takenPosition as Position) // `left` has stored it.
      }
    }
  }

  /** Releases all retained messages in slices. A purge or a leader change may have left millions. */
  close(turn: Turn): void {
    this.#after = Number.POSITIVE_INFINITY
    const batches = this.#retained.takeAll()
    turn.inSlices(() => {
      const { value: batch } = batches.next()
      if (batch === undefined) return undefined
      for (const position of batch.positions) this.#messageLog.release(position as Position) // `left` has stored it.
      return batch.positions.length
    })
  }

  /** A message that was acknowledged a moment ago is almost always in memory. */
  #bodyBytesAt(position: Position): number {
    if (!this.#messageLog.isInMemory(position)) return 0
    this.#messageLog.locate(position)
    return headBodyBytes(this.#messageLog.located.buffer, this.#messageLog.located.recordStart)
  }

  #indexesAfter({ source, notes }: Sealed, after: number): readonly LogIndex[] {
    const max = this.#entriesPerPage
    const stored = source.indexesFrom(after + 1, max)
    const others = [...this.#retained.near(after + 1, false, max), ...notes.idIndexes(after + 1, max)]
    const all = others.length === 0 ? stored : [...new Set([...stored, ...others])].sort((a, b) => a - b).slice(0, max)
    return all.filter((index) => index <= this.#last) as LogIndex[] // The queue has assigned them.
  }

  #positionOf(queue: SnapshotSource['queue'], index: LogIndex): Position | undefined {
    return this.#retained.find(index) ? (this.#retained.takenPosition as Position) : queue.positionOf(index)
  }

  #detailsOf(
    sealed: Sealed,
    index: LogIndex,
    position: Position | undefined,
    received: ReceivedByTargets,
    metadata: Metadata,
  ): EntryDetails | undefined {
    const details = sealed.notes.detailsOf(index)
    const fixed = sealed.targets.size === 0 ? undefined : sealed.targets.get(NOTES.restoredTargets + index)
    const targets =
      this.#released.missingTargets(index, received, metadata) ??
      (fixed === undefined ? this.#stagedTargets(sealed, index, position, metadata) : (JSON.parse(fixed) as string[])) // The restore has written the note.
    return targets === undefined ? details : { ...details, targets }
  }

  /** The present names of a staged message's targets, because its uids mean something else in another cluster. */
  #stagedTargets(sealed: Sealed, index: LogIndex, at: Position | undefined, metadata: Metadata): string[] | undefined {
    if (sealed.undecided === undefined || at === undefined) return undefined
    if (sealed.undecided.has(index)) return []
    const messageLog = this.#messageLog
    messageLog.locate(at)
    const { buffer: source, contentStart, contentEnd } = messageLog.located
    const targets = withUnstaged({ messageLog }, { source, contentStart, contentEnd }, (message) => message?.targets)
    return targets && queuesOf(targets, metadata, sealed.source.queue.record.vhost, true)?.map(({ name }) => name)
  }

  #write(writer: ByteWriter, sealed: Sealed, index: LogIndex, at: Position, details: EntryDetails | undefined): void {
    const { source, wallMs, notes, eras } = sealed
    const isRedelivered = !source.isUndelivered(index) || notes.wasDelivered(index)
    this.#messageLog.locate(at)
    const { buffer, recordStart, contentEnd } = this.#messageLog.located
    const message = this.#message
    // A backup may be restored to a cluster whose nodes cannot read a stamp.
    const unstamped = readRetainedStamp(buffer, contentEnd) && withoutRetainedStamp(buffer, recordStart, contentEnd)
    if (unstamped === undefined) message.read(buffer, recordStart, contentEnd)
    else message.read(unstamped, 0, unstamped.length)
    // A delayed message keeps its due time. Any other keeps its age, so that no TTL passes while it is in the backup.
    if (!isDelayQueue(source.queue.record.name)) message.depart(wallMs)
    writeEntry(writer, message, isRedelivered, eras.ttlOf(index), details)
    message.dropSource()
    this.#pass?.visit(at)
  }
}

/** The messages of a queue that has left this node are retained in slices. Until then they cannot be found. */
function departuresOf({ source }: Sealed): Promise<void> {
  return new Promise((resolve) => source.queue.departures.whenDeparturesReported(resolve))
}
