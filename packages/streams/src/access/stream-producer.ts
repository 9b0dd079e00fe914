/**
 * This node's writes to one stream. They are collected into numbered batches, and each batch is kept until the leader
 * reports it as committed.
 *
 * PRODUCER-1 Every connection to a leader starts with the oldest unanswered batch and continues in order. The leader
 * discards the batches that its log has (`ChunkIntake`), so a failover neither loses, repeats nor reorders a message.
 * PRODUCER-2 A write is answered once. It fails if the stream is down, or has had no leader or no majority for too
 * long.
 * PRODUCER-3 A batch holds the simple entries of one publisher with ascending ids, or one sub-batch, or tracking
 * entries.
 * PRODUCER-4 The leader refuses the batches of a node that was declared down or removed. They may have been delayed for
 * the length of a partition, and their publishers may have given the same ids to other messages since. A batch from
 * before an absence stays refused after its node has returned. One that the log already has is still confirmed.
 * PRODUCER-5 A publisher learns that it is fenced (`PublisherFence`) before any confirm of a batch that was not stored.
 * PRODUCER-6 Messages that `mayWait` have batches of their own, which stay while the stream is unavailable, and block no
 * publisher meanwhile. If this node stops before they are answered, they join its waiting publishes on disk.
 * PRODUCER-7 A full window refuses no write while the stream has a leader and a majority: the gate makes publishers wait.
 * PRODUCER-8 A large message is converted and held once for all its streams, and so is any but a tiny one while the node's
 * window is full. It is alone in its batch, and its copies are paced (`CopyWindow`).
 * PRODUCER-9 The batches that `mayWait` have no publishing ids, so they outlast every refusal. They are sent
 * again at each check, with their own sequences, until the leader can store them and counts this node as running.
 *
 * The batches are in memory only: if this node crashes, none of them was confirmed.
 */

import type { ConfirmParts, PartFailure, PublisherClaimant, QueueError, StreamDone } from '@warren/broker'
import { deferPart, LEADERLESS_MS_MAX, PendingParts } from '@warren/broker'
import { ByteWriter, ChunkBuilder, chunkEntries, isSubBatch, readU32, readU64, type TrackingEntry } from '@warren/codec'
import { type Cause, fail, type MessageRef, ok } from '@warren/kernel'
import { INTERNAL_STREAM_STATES, isBelowMinimum } from '@warren/model'
import type { Account, Lease } from '@warren/resources'
import { FlowGate } from '@warren/resources'
import { type Batch, causeOfRefusal } from '../protocol/stream-messages.ts'
import { ownReturns, type StreamNode } from '../replica/stream-node.ts'
import type { LeaderLink } from './leader-link.ts'
import { type OutgoingBatch, PacedSender } from './paced-sender.ts'
import { type ProducerPool, type SharedMessage, sealUnassigned } from './producer-pool.ts'

/** Four batches fit a chunk. */
const BATCH_BYTES = 250_000
/** After a turn whose batches had this size on average, each batch gets a buffer that fits a full one. */
const BUSY_BATCH_BYTES = 65_536
/** Publishers wait while one stream has more unanswered bytes. It covers a slow sync at full speed. */
const STREAM_WINDOW_BYTES = 16_777_216
/** A smaller message takes less memory than a batch of its own would. */
const SHARED_BYTES_MIN = 1_024
/** While the stream has no leader or no majority, writes are refused beyond this. */
const STREAM_BYTES_MAX = 268_435_456
/** The memory of a batch besides its chunk. */
const BATCH_OVERHEAD_BYTES = 256
/** The stream protocol allows 255 bytes, and a consumer group adds a prefix. */
const TRACKING_NAME_BYTES_MAX = 1024

interface SentBatch extends OutgoingBatch {
  readonly shared: SharedMessage | undefined
  /** The pooled buffer that the chunk was built in, if any. */
  readonly pooled: Buffer | undefined
  readonly done: StreamDone<void> | undefined
  readonly mayWait: boolean
  /** The entries whose failure no tracker would report. */
  unconfirmedEntries: number
}

interface Claim {
  readonly id: string
  readonly claimant: PublisherClaimant
}

export class StreamProducer {
  readonly gate = new FlowGate()
  readonly sender: PacedSender
  readonly #node: StreamNode
  readonly #link: LeaderLink
  readonly #pool: ProducerPool
  readonly #account: Account
  /** Pays for the unanswered batches, without their shared messages. */
  readonly #lease: Lease
  readonly #builder = new ChunkBuilder()
  readonly #ids = new ByteWriter(0)
  readonly #confirms = new PendingParts()
  /** The latest claim of each name on this node. */
  readonly #claims = new Map<string, Claim>()
  /** The deadlines of the claims that have no answer yet. */
  readonly #claimDeadlinesMs = new Map<Claim, number>()
  #claimCount = 0
  #publisher = ''
  #pooled: Buffer | undefined = undefined
  /** If defined, it is the open batch, and the builder is empty. */
  #shared: SharedMessage | undefined = undefined
  /** This stream's part of `ProducerPool.openBytes`. */
  #openBytes = 0
  #turnBytes = 0
  /** The size of the pooled buffer for the next batch. Small batches get none. */
  #expectedBytes = 0
  #unanswered: SentBatch[] = []
  /** Includes the shared messages. */
  #unansweredBytes = 0
  /** The number of the last sealed batch. */
  #sequence = 0
  #lastWithEntries = 0
  /** The confirms up to this batch have been answered. */
  #answered = 0
  /** PRODUCER-9. The leader has refused unanswered batches, which have yet to be sent again. */
  #hasRefused = false
  #refusalText = ''
  /** PRODUCER-9. This node knows of all refusals below this sequence, which no batch has. */
  #resentAt = 0
  /** When a tick first found the stream without a leader or a majority. */
  #stalledSinceMs: number | undefined = undefined
  /** `refusing`: writes fail until the stream has a leader and a majority again (PRODUCER-2). */
  #state: 'accepting' | 'refusing' | 'closed' = 'accepting'
  /** Defined if an entry was refused since the last `confirm`. Those that follow it are refused too. */
  #dropCause: Cause | undefined = undefined
  #closeCause: Cause = 'maintenance'
  #isSealDue = false
  /** Whether the entries of the open batch `mayWait`. */
  #mayWait = false
  /** As in `SentBatch`, for the open batch. */
  #unconfirmedEntries = 0

  constructor(node: StreamNode, link: LeaderLink, pool: ProducerPool) {
    this.#node = node
    this.#link = link
    this.#account = node.account.ofVhost(link.record.vhost)
    this.#lease = this.#account.lease('input')
    this.sender = new PacedSender(link, pool.copies)
    this.#pool = pool
  }

  get takesWrites(): boolean {
    if (this.#state !== 'accepting') return false
    if (this.#stalledSinceMs === undefined) return true // The gate makes publishers wait instead.
    return this.#unansweredBytes < STREAM_BYTES_MAX * this.#account.node.budgetScale
  }

  get awaitsAnswers(): boolean {
    return this.#state === 'accepting' && !this.#hasRefused && this.#unanswered.length + this.#openEntries > 0
  }

  get #openEntries(): number {
    return this.#shared === undefined ? this.#builder.entries : 1
  }

  /** As in `Stream`. */
  get refusalCause(): Cause {
    if (this.#state === 'closed') return this.#closeCause
    if (this.#state === 'refusing') return this.#link.isConnected ? 'tooFewReplicas' : 'leaderUnreachable'
    return this.takesWrites ? 'storageLimit' : 'streamBufferFull'
  }

  /** Hot. The last published message has no tracker. */
  countUnconfirmed(): void {
    this.#unconfirmedEntries += 1
  }

  /** Hot. Returns false if the message is refused. */
  publish(message: MessageRef, publisher = ''): boolean {
    const isInTransit = message.isDeadLetter || message.isCommitted
    const pool = this.#pool
    const bytes = message.contentEnd - message.contentStart
    // Such a message is held once for all its streams.
    const isShared = bytes > BATCH_BYTES || (bytes >= SHARED_BYTES_MIN && pool.isFull)
    if (!this.#begin(publisher, bytes, isInTransit, isShared, message.mayWait)) return false

    if (isShared) this.#shared = pool.share(message, this.#account)
    else {
      pool.convert(message, this.#builder)
      this.#openBytes += bytes
      pool.openBytes += bytes
    }

    // A wide fan-out can fill the window within one turn, before any of its batches is sealed.
    if (pool.isFull) this.gate.shut()
    return true
  }

  /** As `Stream.publishChunk`. */
  publishChunk(chunk: Buffer): void {
    this.seal()
    this.#mayWait = true
    this.#unconfirmedEntries = chunkEntries(chunk)
    this.#lastWithEntries = this.#sequence + 1
    this.#send(undefined, undefined, chunk)
  }

  /** As `Stream.publishAs`. Returns false if the message is refused. */
  publishAs(publisher: string, id: number, message: MessageRef): boolean {
    const { buffer, length } = this.#ids
    if (length > 0 && id <= readU64(buffer, length - 8)) this.seal() // The ids of a batch ascend.
    if (!this.publish(message, publisher)) return false
    this.#ids.u64(id)
    return true
  }

  /** Hot. As `Stream.append`. */
  append(
    publisher: string,
    source: Buffer,
    start: number,
    end: number,
    idAt: number,
    filterStart: number,
    filterEnd: number,
  ): boolean {
    const isAlone = isSubBatch(source, start) || end - start > BATCH_BYTES // Sealing it counts it for the gate.
    if (isAlone || (publisher !== '' && !this.#isAscending(source, idAt))) this.seal()
    if (this.#dropCause !== undefined) return false
    if (!this.#begin(publisher, end - start)) {
      this.#dropCause = this.refusalCause
      return false
    }
    this.#builder.addEntry(source, start, end)
    if (filterStart >= 0) this.#builder.setFilter(source, filterStart, filterEnd)
    if (publisher !== '') {
      this.#ids.u32(readU32(source, idAt))
      this.#ids.u32(readU32(source, idAt + 4))
    }
    if (isAlone) this.seal()
    return true
  }

  /** Hot. */
  confirm(tracker: ConfirmParts, seqNo: number, isCumulative = false): void {
    const cause = this.#dropCause
    const answered = cause === undefined ? tracker : failing(tracker, { cause, queue: this.#link.record })
    const sequence = this.#openEntries > 0 ? this.#sequence + 1 : this.#lastWithEntries
    this.#dropCause = undefined
    if (sequence <= this.#answered) answered.partDone(seqNo)
    else if (isCumulative) this.#confirms.addCumulative(sequence, answered, seqNo)
    else this.#confirms.add(sequence, answered, seqNo)
  }

  track(entries: readonly TrackingEntry[], done: StreamDone<void> | undefined, user: string | undefined): void {
    const isTooLong = entries.some(({ name }) => Buffer.byteLength(name) > TRACKING_NAME_BYTES_MAX)
    if (isTooLong || !this.takesWrites) {
      const text = `the name of an offset has at most ${TRACKING_NAME_BYTES_MAX} bytes`
      this.#node.network.later(() => done?.(fail(isTooLong ? { kind: 'unavailable', text } : { kind: 'leaderDown' })))
      return
    }
    this.seal()
    for (const entry of entries) this.#builder.track(entry)
    this.#send(done, user)
  }

  /** As `Stream.claimPublisher`. */
  claim(name: string, claimant: PublisherClaimant): () => void {
    const { nodeId, incarnation, clock } = this.#node
    while (this.#claims.has(name)) this.#fence(name) // A fenced client may claim the name again during the call.
    this.seal()

    this.#claimCount += 1
    const claim = { id: `${nodeId} ${incarnation} ${this.#claimCount}`, claimant }
    this.#claims.set(name, claim)
    this.#claimDeadlinesMs.set(claim, clock.nowMs() + LEADERLESS_MS_MAX)
    const done: StreamDone<void> = (result) => {
      if (this.#claimDeadlinesMs.delete(claim)) claimant.claimed(result)
    }
    const state = { kind: 'state', name: INTERNAL_STREAM_STATES.publisherClaim + name, value: claim.id } as const
    this.track([state], done, undefined)

    return () => {
      if (this.#claims.get(name) === claim) this.#dropClaim(name, claim)
    }
  }

  /** Sends the open batch. */
  seal(): void {
    if (this.#openEntries === 0) return
    this.#lastWithEntries = this.#sequence + 1
    this.#send(undefined)
  }

  /** Sends the unanswered batches again, in order. The leader discards those that its log has. */
  connected(): void {
    this.sender.restart(this.#unanswered)
  }

  committed(sequence: number, fenced?: readonly string[]): void {
    if (fenced !== undefined) this.#fenceAll(fenced) // A publisher learns that it is fenced before any confirm.
    const firstLater = this.#unanswered.findIndex(({ message }) => message.sequence > sequence)
    const answered = this.#unanswered.splice(0, firstLater < 0 ? this.#unanswered.length : firstLater)
    // The buffer of a failed batch is not reused, because a leader on this node may still read it.
    for (const { pooled } of answered) if (pooled !== undefined) this.#pool.buffers.release(pooled)
    this.#answered = Math.max(this.#answered, sequence)
    this.#confirms.settle(sequence)
    this.#release(answered, undefined)
  }

  refused(sequence: number, text: string): void {
    const batch = findBatch(this.#unanswered, sequence)
    if (batch === undefined || (batch.mayWait && this.#hasRefused)) return
    const { vhost, name } = this.#link.record
    if (batch.done === undefined && !batch.mayWait)
      this.#node.log.warn('stream write refused', { vhost, stream: name, reason: text })
    // A confirm stands for all earlier entries, so refused entries make everything after them fail too.
    const error = { kind: 'unavailable', text } as const
    if (chunkEntries(batch.chunk) === 0)
      this.#release(this.#unanswered.splice(this.#unanswered.indexOf(batch), 1), error)
    else this.#failAllButWaiting(text)
  }

  #failAllButWaiting(text: string): void {
    if (this.#mayWait) this.seal()
    this.#answerAll({ kind: 'unavailable', text }, causeOfRefusal(text), true)
    this.#hasRefused = this.#unanswered.some(({ mayWait }) => mayWait)
    this.#refusalText = text
  }

  #resendRefused(): void {
    this.#failAllButWaiting(this.#refusalText) // The leader refuses every batch that was sealed since the first refusal.
    this.#hasRefused = false
    this.#sequence += 1
    this.#resentAt = this.#sequence

    const returns = ownReturns(this.#node)
    this.sender.answered(this.#unanswered)
    const oldest = this.#sequence
    this.#unanswered = this.#unanswered.map((batch) => ({ ...batch, message: { ...batch.message, oldest, returns } }))
    for (const batch of this.#unanswered) this.sender.send(batch)
  }

  /** PRODUCER-2. Called periodically, and when the metadata or a lane has changed. */
  check(nowMs: number): void {
    const { record, isConnected } = this.#link
    if (this.#state === 'closed') return
    if (this.#hasRefused) this.#resendRefused()
    this.sender.check()
    this.#expireClaims(nowMs)
    if (isConnected && !isBelowMinimum(record)) {
      this.#stalledSinceMs = undefined
      this.#state = 'accepting'
      return
    }
    this.#stalledSinceMs ??= nowMs
    const isHopeless = record.state === 'down' || nowMs - this.#stalledSinceMs >= LEADERLESS_MS_MAX
    this.#state = isHopeless ? 'refusing' : 'accepting'
    if (!isHopeless) return

    if (this.#mayWait) this.seal()
    if (this.#unanswered.some(({ mayWait }) => !mayWait)) {
      const fields = { vhost: record.vhost, stream: record.name }
      this.#node.log.warn('stream has no leader or no majority: rejecting pending publishes', fields)
    }
    this.#answerAll({ kind: 'leaderDown' }, this.refusalCause, true)
  }

  /** If the stream was deleted on request, pending publishes are confirmed, as for a queue. */
  close(error: QueueError, confirmsAll: boolean): void {
    if (error.kind !== 'notFound') this.#saveWaiting()
    this.#state = 'closed'
    if (error.kind === 'notFound') this.#closeCause = confirmsAll ? 'queueDeleted' : 'leaderUnreachable'
    if (confirmsAll) this.#confirms.settle(Number.POSITIVE_INFINITY)
    this.#answerAll(error, this.#closeCause)
  }

  /** PRODUCER-6. No client is left to ask for the outcome. */
  #saveWaiting(): void {
    const { waiting } = this.#node
    if (this.#mayWait) this.seal()
    const saved = new Set<number>()
    this.#unanswered = this.#unanswered.map((batch) => {
      if (!batch.mayWait || !waiting.keep([this.#link.record.uid], batch.chunk)) return batch
      saved.add(batch.message.sequence)
      return { ...batch, unconfirmedEntries: 0 }
    })
    this.#confirms.takeAll((sequence, tracker, seqNo) => {
      if (!saved.has(sequence)) tracker.partFailed(seqNo, { cause: this.#closeCause, queue: this.#link.record })
    })
  }

  #fenceAll(ids: readonly string[]): void {
    for (const [publisher, { id }] of this.#claims) if (ids.includes(id)) this.#fence(publisher)
  }

  #fence(publisher: string): void {
    const claim = this.#claims.get(publisher)
    if (claim === undefined) return
    const { vhost, name: stream } = this.#link.record
    this.#node.log.warn('stream publisher ended: another publisher has taken its name', { vhost, stream, publisher })
    this.#dropClaim(publisher, claim)
    claim.claimant.fenced()
  }

  #dropClaim(publisher: string, claim: Claim): void {
    if (this.#publisher === publisher) this.seal() // The open batch needs the claim.
    this.#claims.delete(publisher)
    this.#claimDeadlinesMs.delete(claim)
  }

  /** A leader with a full disk answers nothing, and the claimant's connection is not read meanwhile. */
  #expireClaims(nowMs: number): void {
    for (const [claim, deadlineMs] of this.#claimDeadlinesMs) {
      const { earliestTimeoutMs } = this.sender
      if (earliestTimeoutMs > deadlineMs) this.#claimDeadlinesMs.set(claim, earliestTimeoutMs)
      if (Math.max(deadlineMs, earliestTimeoutMs) > nowMs) continue
      this.#claimDeadlinesMs.delete(claim)
      claim.claimant.claimed(fail({ kind: 'timeout' }))
    }
  }

  /** Hot. Makes room for an entry, and returns false if it must be dropped. */
  #begin(publisher: string, bytes: number, isInTransit = false, isShared = false, mayWait = false): boolean {
    const builder = this.#builder
    const { lengthLimits } = this.#node
    if (this.#state !== 'accepting') return false
    if (lengthLimits.isOn && !lengthLimits.takes(this.#link.record, bytes, isInTransit)) return false
    const isAlone = isShared || this.#shared !== undefined
    const isOther = publisher !== this.#publisher || mayWait !== this.#mayWait
    if (isAlone || isOther || builder.isFull || builder.bytes + bytes > BATCH_BYTES) this.seal()
    if (builder.entries === 0 && !isShared) {
      this.#pooled = this.#pool.buffers.take(this.#expectedBytes)
      if (this.#pooled !== undefined) builder.useBuffer(this.#pooled)
    }
    this.#publisher = publisher
    this.#mayWait = mayWait
    if (!this.#isSealDue) this.#sealLater()
    return true
  }

  #sealLater(): void {
    const firstSequence = this.#sequence
    this.#isSealDue = true
    this.#node.network.later(() => {
      this.#isSealDue = false
      this.seal()
      const averageBytes = this.#turnBytes / Math.max(1, this.#sequence - firstSequence)
      this.#expectedBytes = averageBytes >= BUSY_BATCH_BYTES ? BATCH_BYTES : averageBytes
      this.#turnBytes = 0
    })
  }

  /** Hot. Whether the u64 at `idAt` is above the last id of the open batch. */
  #isAscending(source: Buffer, idAt: number): boolean {
    const { buffer, length } = this.#ids
    if (length === 0) return true
    const difference = readU32(source, idAt) - readU32(buffer, length - 8)
    return difference > 0 || (difference === 0 && readU32(source, idAt + 4) > readU32(buffer, length - 4))
  }

  #send(done: StreamDone<void> | undefined, user?: string, savedChunk?: Buffer): void {
    const ids = this.#ids.buffer.toString('base64', 0, this.#ids.length)
    this.#ids.reset()
    this.#sequence += 1
    const { incarnation } = this.#node
    const publisher = ids === '' ? '' : this.#publisher
    const oldest = Math.max(this.#unanswered[0]?.message.sequence ?? this.#sequence, this.#resentAt)
    const returns = ownReturns(this.#node)
    const claim = this.#claims.get(publisher)
    const message: Batch = {
      kind: 'batch',
      incarnation,
      returns,
      sequence: this.#sequence,
      oldest,
      publisher,
      claim: claim?.id,
      ids,
      user,
    }
    const mayWait = this.#mayWait
    const shared = this.#shared
    const chunk = savedChunk ?? shared?.chunk ?? sealUnassigned(this.#builder)
    const batch = {
      message,
      chunk,
      shared,
      pooled: this.#pooled,
      done,
      mayWait,
      unconfirmedEntries: this.#unconfirmedEntries,
    }
    this.#unconfirmedEntries = 0
    this.#forgetOpenBatch()
    if (shared === undefined) this.#turnBytes += chunk.length
    // One frame can make tens of thousands of small batches, which must not take a pooled buffer each.
    if (chunk.length * 4 < this.#expectedBytes) this.#expectedBytes = 0
    this.#unanswered.push(batch)
    this.#count(batch, 1)
    if (this.#isOverWindow) this.gate.shut()
    this.sender.send(batch)
  }

  #forgetOpenBatch(): void {
    this.#mayWait = false
    this.#pooled = undefined
    this.#shared = undefined
    this.#pool.openBytes -= this.#openBytes
    this.#openBytes = 0
  }

  #answerAll(error: QueueError, cause: Cause, keepsWaiting = false): void {
    this.#builder.reset()
    if (this.#shared !== undefined) this.#pool.unshare(this.#shared)
    this.#forgetOpenBatch()
    this.#ids.reset()
    const batches = this.#unanswered.filter(({ mayWait }) => !(keepsWaiting && mayWait))
    this.#unanswered = this.#unanswered.filter(({ mayWait }) => keepsWaiting && mayWait)
    this.#answered = this.#sequence
    const queue = this.#link.record
    const count = batches.reduce((sum, batch) => sum + batch.unconfirmedEntries, this.#unconfirmedEntries)
    this.#unconfirmedEntries = 0
    if (count > 0) this.#node.refusals.record({ cause, outcome: 'drop', queue, count })
    this.#failOrDeferConfirms({ cause, queue })
    this.#release(batches, error)
  }

  /** PRODUCER-6. The outcome of a batch that stays is still open. */
  #failOrDeferConfirms(failure: PartFailure): void {
    const staying = new Map(this.#unanswered.map((batch) => [batch.message.sequence, batch]))
    const open: (readonly [sequence: number, tracker: ConfirmParts])[] = []
    this.#confirms.takeAll((sequence, tracker, seqNo) => {
      const batch = staying.get(sequence)
      if (batch === undefined) {
        tracker.partFailed(seqNo, failure)
        return
      }
      const isIgnored = tracker.mayWait?.(seqNo) === true
      const deferred = deferPart(tracker, seqNo)
      if (deferred !== undefined) open.push([sequence, deferred])
      else if (isIgnored) batch.unconfirmedEntries += 1
    })
    for (const [sequence, tracker] of open) this.#confirms.add(sequence, tracker, 0)
  }

  #release(batches: readonly SentBatch[], error: QueueError | undefined): void {
    this.sender.answered(batches)
    for (const { done } of batches) done?.(error === undefined ? ok(undefined) : fail(error))
    for (const batch of batches) {
      this.#count(batch, -1)
      if (batch.shared !== undefined) this.#pool.unshare(batch.shared)
    }
    if (this.#isOverWindow) this.gate.shut()
    else this.gate.open()
  }

  #count({ chunk, pooled, shared }: SentBatch, sign: 1 | -1): void {
    const chunkBytes = Math.max(chunk.length, pooled?.length ?? 0)
    const ownBytes = (shared === undefined ? chunkBytes : 0) + BATCH_OVERHEAD_BYTES
    this.#unansweredBytes += sign * (chunkBytes + BATCH_OVERHEAD_BYTES)
    this.#pool.unansweredBytes += sign * ownBytes
    this.#lease.resize(this.#lease.bytes + sign * ownBytes)
  }

  /** The gate is shut only while this stream has batches of its own, so an answer will open it. */
  get #isOverWindow(): boolean {
    if (this.#state === 'refusing') return false
    return this.#unansweredBytes > (this.#pool.isFull ? 0 : STREAM_WINDOW_BYTES * this.#account.node.budgetScale)
  }
}

/** O(log n), because a leader may refuse each of many waiting batches. The sequences ascend. */
function findBatch(batches: readonly SentBatch[], sequence: number): SentBatch | undefined {
  let [low, high] = [0, batches.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    const batch = batches[middle] as SentBatch // middle < batches.length.
    const found = batch.message.sequence
    if (found === sequence) return batch
    if (found < sequence) low = middle + 1
    else high = middle
  }
  return undefined
}

/** Reports a failure in place of the confirm, so that the answers stay in order. */
function failing(tracker: ConfirmParts, failure: PartFailure): ConfirmParts {
  const failed = (seqNo: number): void => tracker.partFailed(seqNo, failure)
  return { expect() {}, partDone: failed, partFailed: failed }
}
