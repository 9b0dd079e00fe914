/**
 * The data lane to one peer, divided into sessions. A session is an ordered stream of records in each direction, and
 * both ends agree on where it starts. Its consumers, unacknowledged messages and pending publishes end with it.
 *
 * Each batch names its sender's session, and the session that the sender believes the receiver to be in.
 *
 * PEERLANE-1 A session is open once the peer has named this node's session, because the peer then accepts this node's
 * batches.
 * PEERLANE-2 A batch is accepted only if it names both sessions correctly. So no record of an old session reaches a new
 * one, even if only one end noticed the break.
 * PEERLANE-3 An unknown peer session means that the peer has started again. The current session closes before the next
 * opens.
 * PEERLANE-4 After `closed`, no record of that session reaches the listener.
 * PEERLANE-5 No session opens between nodes of different lineages (decision 0010), because their epochs and indexes
 * name different messages. A node whose lineage changes resets all its sessions.
 * PEERLANE-6 A record whose work continues in slices is complete before the next record, and before `closed`.
 *
 * Congestion: batches wait here while the lane's window is full. `isCongested` stops deliveries and shuts the
 * publishers' gate. That, and the memory limit of the messages that pass the gate (TRANSIT-2), bound the waiting batches.
 *
 * Parking: the listener may refuse a record until this node has applied some metadata. That record and all later ones
 * then wait, in order, for `resume`. If they wait for too long, the session is reset. Records are also parked when the
 * peer has used up its share of the turn. Then, and once many records wait, the lane's window stops the peer until they
 * are handled.
 */

import type { DataLanes } from '@warren/cluster'
import { readU32, readU64 } from '@warren/codec'
import {
  freeBuffer,
  inputUnits,
  type Lineage,
  type Log,
  type NodeId,
  type Random,
  type Scheduler,
  type Timer,
  type Timers,
  WORK,
  WorkSource,
} from '@warren/kernel'
import type { BufferPool } from '@warren/storage'
import { BatchWriter, type DeferredRecord } from './batch-writer.ts'
import { KIND_MIRROR_MESSAGE } from './mirror-codec.ts'
import {
  BATCH_HEADER_BYTES,
  FRAGMENT_HEADER_BYTES,
  FRAGMENTED_BYTES_MAX,
  HISTORY_BYTES,
  KIND_DELIVER,
  KIND_FRAGMENT,
  KIND_HISTORY,
  KIND_NUMBERED_PUBLISH,
  KIND_PUBLISH,
  PEER_PROTOCOL_VERSION,
  RECORD_HEADER_BYTES,
} from './peer-codec.ts'
import { KIND_PRODUCE } from './resend-codec.ts'

/** From this size on the peer gets no further window, so only a peer that ignores its window reaches the limit. */
const PARKED_BYTES_HELD = 8_388_608
const PARKED_BYTES_MAX = 33_554_432
const PARKED_MS_MAX = 10_000

export interface PeerLaneListener {
  opened(): void
  closed(): void
  /**
   * Handles one record, or returns false to park it until `resume`. `buffer` is valid only during the call, unless
   * `isOwned`: then it is never overwritten and may be retained.
   */
  record(kind: number, buffer: Buffer, start: number, end: number, isOwned: boolean): boolean
  /** A congested lane is writable again. */
  writable(): void
}

interface PeerLaneOptions {
  readonly buffers: BufferPool
  readonly peer: NodeId
  readonly lanes: DataLanes
  /** The current lineage of this node's metadata. */
  readonly lineage: () => Lineage
  readonly random: Random
  readonly timers: Timers
  readonly scheduler: Scheduler
  readonly log: Log
  readonly listener: PeerLaneListener
}

export class PeerLane {
  readonly peer: NodeId
  readonly writer: BatchWriter
  readonly #buffers: BufferPool
  readonly #lanes: DataLanes
  readonly #lineage: () => Lineage
  readonly #random: Random
  readonly #timers: Timers
  readonly #scheduler: Scheduler
  readonly #work: WorkSource
  readonly #log: Log
  readonly #listener: PeerLaneListener
  #hasWarned = false
  /** `greeting`: the transport is up, and the two ends have yet to agree on a session. */
  #state: 'down' | 'greeting' | 'open' = 'down'
  #session = 0
  #peerSession = 0
  #isCongested = false
  #waiting: (Buffer | DeferredRecord)[] = []
  #waitingBytes = 0
  /** The record that is being reassembled from fragments. */
  #whole: Buffer | undefined = undefined
  #wholeFilled = 0
  /** The parked records, without batch headers, in the order in which they were received. */
  #parked: Buffer[] = []
  #parkedBytes = 0
  #parkTimer: Timer | undefined = undefined
  /** A deferred task will call `resume`. */
  #awaitsTurn = false
  #holdsWindow = false
  /** The remaining slices of the last record. See `continueRecord`. */
  #unfinished: (() => boolean) | undefined = undefined

  constructor(options: PeerLaneOptions) {
    this.peer = options.peer
    this.#lanes = options.lanes
    this.#lineage = options.lineage
    this.#random = options.random
    this.#timers = options.timers
    this.#scheduler = options.scheduler
    this.#work = new WorkSource('peer', options.peer)
    this.#log = options.log
    this.#listener = options.listener
    this.#buffers = options.buffers
    this.writer = new BatchWriter(options.buffers, (batch) => this.#emit(batch), {
      defer: (record) => this.#defer(record),
      send: (batch) => this.#send(batch),
    })
  }

  get isOpen(): boolean {
    return this.#state === 'open'
  }
  get isCongested(): boolean {
    return this.#isCongested
  }
  /** The bytes of the batches that wait for the congested lane. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }
  get hasParked(): boolean {
    return this.#parked.length > 0
  }

  up(): void {
    if (this.#state !== 'down') this.down()
    this.#state = 'greeting'
    this.#renew()
    this.#greet()
  }

  down(): void {
    this.#peerSession = 0
    this.#close('down')
  }

  /** Notifies the peer that this end closes although the process keeps running, for example after `stop_app`. */
  leave(): void {
    if (this.#state !== 'down') {
      this.writer.setSessions(0, this.#peerSession)
      this.#greet()
    }
    this.down()
  }

  /** Sends the written records. */
  flush(): void {
    this.writer.seal()
  }

  writable(): void {
    if (!this.#isCongested) return
    this.#isCongested = false
    this.#sendWaiting()
    if (!this.#isCongested) this.#listener.writable()
  }

  /** Handles a received batch. Its bytes are read only during this call. */
  batch(batch: Buffer): void {
    if (this.#state === 'down') return
    this.#scheduler.beginInput(this.#work)
    this.#receive(batch)
    this.#scheduler.charge(inputUnits(batch.length))
    this.#scheduler.end()
  }

  #receive(batch: Buffer): void {
    if (batch.length < BATCH_HEADER_BYTES || batch[0] !== PEER_PROTOCOL_VERSION) {
      if (!this.#hasWarned)
        this.#log.error('peer uses an unknown queue protocol version: ignoring its traffic', {
          peer: this.peer,
          version: batch[0],
        })
      this.#hasWarned = true
      return
    }
    const from = readU32(batch, 1)
    const to = readU32(batch, 5)
    if (from === 0) this.#readParked(false) // The peer is stopping as planned, so its last records are not dropped.
    if (from !== this.#peerSession) this.#meet(from)
    if (from === 0 || to !== this.#session) return
    if (this.#state === 'down') return // The listener has left when the former session closed.
    if (!this.isOpen) {
      if (!this.#isOfOurHistory(batch)) return
      this.#open()
    }
    const at = this.#parked.length > 0 ? BATCH_HEADER_BYTES : this.#read(batch, BATCH_HEADER_BYTES, true)
    if (at < batch.length) this.#park(batch.subarray(at))
  }

  /** Offers the parked records to the listener again, in order. */
  resume(): void {
    if (!this.#awaitsTurn) this.#readParked(true)
    this.#considerWindow()
  }

  /** PEERLANE-6. For the listener, while it handles a record: `slice` is called once per turn until it returns false. */
  continueRecord(slice: () => boolean): void {
    this.#unfinished = slice
    this.#awaitTurn()
  }

  #advanceRecord(): void {
    const slice = this.#unfinished
    if (slice === undefined) return
    this.#unfinished = undefined // The slice may close the session.
    if (slice()) this.#unfinished = slice
    this.#scheduler.charge(this.#scheduler.sliceUnits)
  }

  #finishRecord(): void {
    while (this.#unfinished !== undefined) this.#advanceRecord()
  }

  #readParked(mayDefer: boolean): void {
    if (this.#parked.length === 0) return
    const parked = this.#parked
    this.#parked = []
    this.#stopParkTimer() // A record that is refused again gets a new deadline.
    const session = this.#session
    for (const [index, records] of parked.entries()) {
      const at = this.#read(records, 0, mayDefer)
      if (this.#session !== session || !this.isOpen) return // No record of a closed session reaches the listener.
      this.#parkedBytes -= at
      if (at < records.length) {
        this.#parked = [records.subarray(at), ...parked.slice(index + 1)]
        return
      }
      freeBuffer(records.buffer) // A busy peer's records are always parked.
    }
  }

  #awaitTurn(): void {
    if (this.#awaitsTurn) return
    this.#awaitsTurn = true
    this.#considerWindow()
    this.#scheduler.defer(this.#work, () => {
      this.#awaitsTurn = false
      this.#advanceRecord()
      if (this.#unfinished === undefined) this.resume()
      else this.#awaitTurn()
    })
  }

  #considerWindow(): void {
    const isHeld = this.#awaitsTurn || this.#parkedBytes > PARKED_BYTES_HELD
    if (isHeld || this.#holdsWindow) this.#lanes.holdWindow?.(this.peer, isHeld)
    this.#holdsWindow = isHeld
  }

  /** Ends the session and starts another. Records in transit are lost, and both ends know that. */
  reset(reason: string): void {
    if (this.#state === 'down') return
    this.#log.warn('peer session reset: records in transit are lost', { peer: this.peer, reason })
    this.#close()
    this.#renew()
    this.#greet()
  }

  #greet(): void {
    this.writer.greet(this.#lineage())
  }

  /** PEERLANE-5. The first batch of a session is always a greeting. */
  #isOfOurHistory(greeting: Buffer): boolean {
    const body = BATCH_HEADER_BYTES + RECORD_HEADER_BYTES
    const hasLineage = greeting.length >= body + HISTORY_BYTES && greeting[BATCH_HEADER_BYTES] === KIND_HISTORY
    return hasLineage && readU64(greeting, body) === this.#lineage()
  }

  #renew(): void {
    this.#session = 1 + this.#random.below(0xfffffffe)
    this.writer.setSessions(this.#session, this.#peerSession)
  }

  /** The peer has started again. The current session closes before the next opens. */
  #meet(from: number): void {
    this.#peerSession = from
    this.#close()
    this.writer.setSessions(this.#session, from)
    if (from !== 0) this.#greet()
  }

  #open(): void {
    this.#state = 'open'
    this.#listener.opened()
  }

  #close(next: 'down' | 'greeting' = 'greeting'): void {
    this.#finishRecord() // The listener gets `closed` only after a record that continues in slices.
    this.#waiting = []
    this.#waitingBytes = 0
    this.#isCongested = false
    this.#whole = undefined
    this.#parked = []
    this.#parkedBytes = 0
    if (this.#holdsWindow) this.#considerWindow()
    this.#stopParkTimer()
    const before = this.#state
    if (before !== 'down') this.#state = next
    if (before !== 'open') return
    this.writer.setSessions(this.#session, this.#peerSession)
    this.#listener.closed()
  }

  #emit(batch: Buffer): void {
    if (this.#state === 'down') return
    if (this.#isCongested) {
      this.#waiting.push(batch)
      this.#waitingBytes += batch.length
    } else if (!this.#lanes.send(this.peer, batch)) {
      this.#isCongested = true
    }
  }

  #defer(record: DeferredRecord): void {
    if (this.#state === 'down') return
    this.#waiting.push(record)
    this.#waitingBytes += record.bytesLeft()
    if (!this.#isCongested) this.#sendWaiting()
  }

  #sendWaiting(): void {
    const waiting = this.#waiting
    let sent = 0
    while (sent < waiting.length && !this.#isCongested) {
      const next = waiting[sent] as Buffer | DeferredRecord // sent < length.
      if ('writeNext' in next) {
        const bytesBefore = next.bytesLeft()
        next.writeNext()
        this.#waitingBytes -= bytesBefore - next.bytesLeft()
        if (next.bytesLeft() > 0) continue
      } else {
        this.#waitingBytes -= next.length
        this.#send(next)
      }
      sent += 1
    }
    this.#waiting = waiting.slice(sent)
  }

  #send(batch: Buffer): void {
    if (!this.#lanes.send(this.peer, batch)) this.#isCongested = true
  }

  /** Handles the records from `start` on. Returns the position of the first one that has to be parked, or the end. */
  #read(buffer: Buffer, start: number, mayDefer: boolean): number {
    const session = this.#session
    const end = buffer.length
    for (let at = start; at < end;) {
      if (!mayDefer) this.#finishRecord()
      else if (this.#unfinished !== undefined || !this.#scheduler.mayRun(this.#work)) {
        this.#awaitTurn()
        return at
      }

      const body = at + RECORD_HEADER_BYTES
      const bodyEnd = body <= end ? body + readU32(buffer, at + 1) : body
      if (bodyEnd > end) {
        this.reset('received a truncated record')
        break
      }

      this.#scheduler.beginStep()
      const isTaken = this.#take(buffer[at] as number, buffer, body, bodyEnd) // at < end.
      this.#scheduler.charge(WORK.record)
      if (this.#session !== session || !this.isOpen) break
      if (!isTaken) {
        this.#awaitMetadata()
        return at
      }
      at = bodyEnd
    }
    return end
  }

  #take(kind: number, buffer: Buffer, start: number, end: number): boolean {
    if (kind !== KIND_FRAGMENT) return this.#listener.record(kind, buffer, start, end, false)
    const total = end - start > FRAGMENT_HEADER_BYTES ? readU32(buffer, start) : 0
    const offset = readU32(buffer, start + 4)
    const bytes = end - start - FRAGMENT_HEADER_BYTES
    if (offset === 0 && total > 0 && total <= FRAGMENTED_BYTES_MAX) {
      this.#whole = this.#bufferFor(buffer[start + FRAGMENT_HEADER_BYTES] as number, total) // The fragment is not empty.
      this.#wholeFilled = 0
    }
    const whole = this.#whole
    if (whole === undefined || whole.length !== total || offset !== this.#wholeFilled || offset + bytes > total) {
      this.reset('received an invalid fragment')
      return true
    }
    buffer.copy(whole, offset, start + FRAGMENT_HEADER_BYTES, end)
    this.#wholeFilled = offset + bytes
    if (this.#wholeFilled < total) return true
    const wholeKind = whole[0] as number
    if (this.#listener.record(wholeKind, whole, 1, total, !this.#buffers.owns(whole))) {
      this.#whole = undefined
      this.#buffers.unpin(whole)
      return true
    }
    // The last fragment is parked, and completes the record again on `resume`.
    this.#wholeFilled = offset
    return false
  }

  /** A message is received into pooled memory, which the log adopts and a consumer pins. */
  #bufferFor(kind: number, bytes: number): Buffer {
    if (isForLog(kind)) return this.#buffers.takeAdoptable(bytes)
    return kind === KIND_DELIVER ? this.#buffers.take(bytes) : Buffer.allocUnsafeSlow(bytes)
  }

  #park(records: Buffer): void {
    this.#parkedBytes += records.length
    if (this.#parkedBytes > PARKED_BYTES_MAX) {
      this.reset('too many records wait for metadata that this node has not applied')
      return
    }
    const copy = Buffer.allocUnsafeSlow(records.length) // It shares no memory, so it can be freed.
    records.copy(copy)
    this.#parked.push(copy)
    if (!this.#holdsWindow) this.#considerWindow()
  }

  #awaitMetadata(): void {
    this.#parkTimer ??= this.#timers.after(PARKED_MS_MAX, () => {
      this.#parkTimer = undefined
      this.reset('timed out waiting for metadata that this node has not applied')
    })
  }

  #stopParkTimer(): void {
    this.#parkTimer?.cancel()
    this.#parkTimer = undefined
  }
}

/** Whether the record's message goes to the log, which adopts its memory. No other listener retains such a record. */
function isForLog(kind: number): boolean {
  return (
    kind === KIND_MIRROR_MESSAGE || kind === KIND_PRODUCE || kind === KIND_PUBLISH || kind === KIND_NUMBERED_PUBLISH
  )
}
