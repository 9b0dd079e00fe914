/** Builds and reads the records between nodes field by field, for tests of one end of a lane. */
import { LANE_PREFIX_BYTES } from '@warren/cluster'
import { MessageRef, NO_TTL, type NodeId } from '@warren/kernel'
import { BufferPool } from '@warren/storage'
import type { ConfirmParts } from '../src/confirm-parts.ts'
import { BatchWriter } from '../src/queues/records/wire/batch-writer.ts'
import {
  BATCH_HEADER_BYTES,
  PEER_PROTOCOL_VERSION,
  RECORD_HEADER_BYTES,
} from '../src/queues/records/wire/peer-codec.ts'

export interface WireRecord {
  readonly kind: number
  readonly body: Buffer
}

export const u8 = (value: number): Buffer => Buffer.of(value)
export const u16 = (value: number): Buffer => Buffer.of(value >>> 8, value)
export const u32 = (value: number): Buffer => Buffer.of(value >>> 24, value >>> 16, value >>> 8, value)
export const u64 = (value: number): Buffer => Buffer.concat([u32(value / 2 ** 32), u32(value)])
export const longstr = (text: string): Buffer => Buffer.concat([u32(Buffer.byteLength(text)), Buffer.from(text)])

export function ranges(...all: readonly (readonly [first: number, count: number])[]): Buffer {
  return Buffer.concat([u32(all.length), ...all.flatMap(([first, count]) => [u64(first), u32(count)])])
}

export function record(kind: number, ...fields: readonly Buffer[]): WireRecord {
  return { kind, body: Buffer.concat(fields) }
}

/** The arguments for a record's handler. The body lies between other bytes, as it does in a batch. */
export function placed({ body }: WireRecord): [buffer: Buffer, start: number, end: number] {
  const padding = Buffer.alloc(16, 0xee)
  return [Buffer.concat([padding, body, padding]), padding.length, padding.length + body.length]
}

/** A batch as its receiver gets it. */
export function batchOf(from: number, to: number, ...records: readonly WireRecord[]): Buffer {
  const fields = records.flatMap(({ kind, body }) => [u8(kind), u32(body.length), body])
  return Buffer.concat([u8(PEER_PROTOCOL_VERSION), u32(from), u32(to), ...fields])
}

/** The records of a batch as its sender emits it. The bodies are views of the batch. */
export function recordsOf(batch: Buffer): WireRecord[] {
  const records: WireRecord[] = []
  for (let at = LANE_PREFIX_BYTES + BATCH_HEADER_BYTES; at < batch.length;) {
    const start = at + RECORD_HEADER_BYTES
    const end = start + batch.readUInt32BE(at + 1)
    records.push({ kind: batch.readUInt8(at), body: batch.subarray(start, end) })
    at = end
  }
  return records
}

/** A lane that collects its records. Like a real lane, it sends them only if a flush has been scheduled. */
export class RecordedLane {
  peer = 'peer' as NodeId
  isOpen = true
  isCongested = false
  waitingBytes = 0
  isFlushScheduled = false
  readonly writer = new BatchWriter(new BufferPool(), (batch) => this.#records.push(...recordsOf(batch)))
  readonly #records: WireRecord[] = []

  readonly scheduleFlush = (): void => {
    this.isFlushScheduled = true
  }
  readonly scheduleFlushLater = this.scheduleFlush

  /** Ends the turn, and returns the records that it sends. `flush` writes the records that the sender has collected. */
  sent(flush?: () => void): WireRecord[] {
    if (!this.isFlushScheduled) return []
    flush?.()
    this.isFlushScheduled = false
    this.writer.seal()
    return this.#records.splice(0)
  }
}

/** A buffer pool that counts its pins. */
export function countingPool() {
  const pool = new BufferPool()
  const pooled = new WeakSet<ArrayBufferLike>()
  const counted = (buffer: Buffer): Buffer => {
    pooled.add(buffer.buffer)
    counting.pins += 1
    return buffer
  }
  const counting = {
    pins: 0,
    take: (bytes: number) => counted(pool.take(bytes)),
    takeAdoptable: (bytes: number) => counted(pool.takeAdoptable(bytes)),
    owns: (view: Buffer) => pool.owns(view),
    pin(view: Buffer): boolean {
      if (pooled.has(view.buffer)) counting.pins += 1
      return pool.pin(view)
    },
    unpin(view: Buffer): void {
      if (pooled.has(view.buffer)) counting.pins -= 1
      pool.unpin(view)
    },
  }
  return counting
}

/** A client's publish. Its content is not in AMQP's form, and does not start at the beginning of its buffer. */
export function messageOf(content: string | Buffer, isPersistent = true): MessageRef {
  const source = Buffer.concat([Buffer.alloc(3), Buffer.from(content)])
  const message = new MessageRef()
  message.begin(source, 3, source.length, isPersistent, content.length, 0, NO_TTL)
  return message
}

export function headAndContent(message: MessageRef): Buffer {
  const bytes = Buffer.alloc(message.recordBytes)
  message.write(bytes, 0)
  return bytes
}

export function contentOf({ source, contentStart, contentEnd }: MessageRef): string {
  return source.toString('latin1', contentStart, contentEnd)
}

/** Adds `ack N` or `nack N` to `events` for each answered part. */
export function trackerOf(events: string[]): ConfirmParts {
  return {
    expect() {},
    partDone: (seqNo) => void events.push(`ack ${seqNo}`),
    partFailed: (seqNo) => void events.push(`nack ${seqNo}`),
  }
}
