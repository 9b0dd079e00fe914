/** Collects the settlements of remote queues over a turn, and writes them to their leaders as ranges. */
import { type ByteWriter, writeU32, writeU64 } from '@warren/codec'
import type { LogIndex, QueueUid } from '@warren/kernel'
import { type MachineOutcome, SettleRanges } from '@warren/queue'
import type { CancelReason } from '../../../queue-operations.ts'
import type { BatchWriter } from './batch-writer.ts'
import {
  KIND_CANCELLED,
  KIND_SETTLE,
  KIND_SETTLED,
  outcomeCode,
  RANGE_BYTES,
  RANGES_HEADER_BYTES,
  RANGES_PER_RECORD_MAX,
  REQUEUE_VARIANTS,
  UID_BYTES,
} from './peer-codec.ts'

/** The outcomes other than `ack`, in the order in which they are written. */
const RARE_OUTCOMES: readonly MachineOutcome[] = [
  'discard',
  'explicitRequeue',
  'requeue',
  'return',
  'explicitRelease',
  'release',
  'explicitUnprocessed',
  'unprocessed',
]

export class OutgoingSettles {
  readonly uid: QueueUid
  /** Whether `PeerSettles` has listed this queue for writing. */
  isListed = false
  readonly #acks = new SettleRanges()
  /** The other outcomes. Undefined unless one of them waits to be written. */
  #rare: Map<MachineOutcome, SettleRanges> | undefined = undefined

  constructor(uid: QueueUid) {
    this.uid = uid
  }

  add(index: LogIndex, outcome: MachineOutcome): void {
    // The leader dead-letters messages in the order of their settlements, and a priority queue delivers indexes in any order.
    if (outcome === 'ack') this.#acks.add(index)
    else this.#rareRanges(outcome).addInOrder(index)
  }

  clear(): void {
    this.#acks.clear()
    this.#rare = undefined
  }

  write(writer: BatchWriter): void {
    this.#write(this.#acks, 'ack', writer)
    const rare = this.#rare
    if (rare === undefined) return
    this.#rare = undefined
    for (const outcome of RARE_OUTCOMES) {
      const ranges = rare.get(outcome)
      if (ranges !== undefined) this.#write(ranges, outcome, writer)
    }
  }

  #rareRanges(outcome: MachineOutcome): SettleRanges {
    this.#rare ??= new Map()
    const ranges = this.#rare.get(outcome) ?? new SettleRanges()
    this.#rare.set(outcome, ranges)
    return ranges
  }

  #write(ranges: SettleRanges, outcome: MachineOutcome, writer: BatchWriter): void {
    for (let from = 0; from < ranges.size; from += RANGES_PER_RECORD_MAX) {
      const to = Math.min(from + RANGES_PER_RECORD_MAX, ranges.size)
      const rangesEnd = UID_BYTES + 1 + RANGES_HEADER_BYTES + (to - from) * RANGE_BYTES
      const variant = REQUEUE_VARIANTS.indexOf(outcome)
      writer.begin(KIND_SETTLE, variant > 0 ? rangesEnd + 1 : rangesEnd)
      const at = writer.offset
      writeU64(writer.buffer, at, this.uid)
      writer.buffer[at + UID_BYTES] = outcomeCode(outcome)
      writeRanges(ranges, from, to, writer.buffer, at + UID_BYTES + 1)
      if (variant > 0) writer.buffer[at + rangesEnd] = variant
      writer.end()
    }
    ranges.clear()
  }
}

/** Writes the confirmed or failed publish sequences of a peer, and clears `ranges`. `text` is from `encodeFailure`. */
export function writeSettled(ranges: SettleRanges, isFailed: boolean, writer: BatchWriter, text = ''): void {
  const textBytes = text === '' ? 0 : Buffer.byteLength(text)
  for (let from = 0; from < ranges.size; from += RANGES_PER_RECORD_MAX) {
    const to = Math.min(from + RANGES_PER_RECORD_MAX, ranges.size)
    const rangesEnd = 1 + RANGES_HEADER_BYTES + (to - from) * RANGE_BYTES
    writer.begin(KIND_SETTLED, rangesEnd + textBytes)
    writer.buffer[writer.offset] = isFailed ? 1 : 0
    writeRanges(ranges, from, to, writer.buffer, writer.offset + 1)
    if (textBytes > 0) writer.buffer.write(text, writer.offset + rangesEnd)
    writer.end()
  }
  ranges.clear()
}

export function writeRanges(ranges: SettleRanges, from: number, to: number, buffer: Buffer, start: number): void {
  writeU32(buffer, start, to - from)
  let at = start + RANGES_HEADER_BYTES
  const { firsts, counts } = ranges
  for (let i = from; i < to; i += 1) {
    writeU64(buffer, at, firsts[i] as number) // i < ranges.size.
    writeU32(buffer, at + 8, counts[i] as number)
    at += RANGE_BYTES
  }
}

/** Writes a record whose body is complete in `body`. */
export function writeRecord(kind: number, body: ByteWriter, writer: BatchWriter): void {
  writer.begin(kind, body.length)
  body.buffer.copy(writer.buffer, writer.offset, 0, body.length)
  writer.end()
}

/** Reports that the leader has cancelled a consumer, because its queue has a new leader or was deleted. */
export function writeCancelled(writer: BatchWriter, consumerId: number, reason: CancelReason): void {
  writer.begin(KIND_CANCELLED, 5)
  writeU32(writer.buffer, writer.offset, consumerId)
  writer.buffer[writer.offset + 4] = reason === 'leaderDown' ? 1 : 0
  writer.end()
}

/** The unwritten settlements for the queues of one peer. */
export class PeerSettles {
  readonly #queues = new Map<QueueUid, OutgoingSettles>()
  #unwritten: OutgoingSettles[] = []

  /** Returns the collector for a queue's settlements. It stays the same until `forget`. */
  of(uid: QueueUid): OutgoingSettles {
    let settles = this.#queues.get(uid)
    if (settles === undefined) {
      settles = new OutgoingSettles(uid)
      this.#queues.set(uid, settles)
    }
    return settles
  }

  forget(uid: QueueUid): void {
    this.#queues.delete(uid)
  }

  /** Hot. Returns true if this is the queue's first unwritten settlement. */
  add(settles: OutgoingSettles, index: LogIndex, outcome: MachineOutcome): boolean {
    settles.add(index, outcome)
    if (settles.isListed) return false
    settles.isListed = true
    this.#unwritten.push(settles)
    return true
  }

  /** Each write is one settlement for the queue: it enforces its length limit once for all messages requeued by it. */
  write(writer: BatchWriter): void {
    const unwritten = this.#unwritten
    if (unwritten.length === 0) return
    for (let i = 0; i < unwritten.length; i += 1) {
      const settles = unwritten[i] as OutgoingSettles // i < length.
      settles.isListed = false
      settles.write(writer)
    }
    unwritten.length = 0
  }

  /** The session has ended. Its settlements must not reach the next session. */
  clear(): void {
    for (const settles of this.#unwritten) {
      settles.isListed = false
      settles.clear()
    }
    this.#unwritten = []
  }
}
