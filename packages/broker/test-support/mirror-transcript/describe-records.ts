/** Renders the replication records of a lane batch as text. An index is shown as `epoch.number`. */
import { copyBody, readU32, readU64 } from '@warren/codec'
import { contentStartOf, EPOCH_INDEXES } from '@warren/kernel'
import type { IndexRuns } from '@warren/queue'
import * as mirror from '../../src/queues/records/wire/mirror-codec.ts'
import { BATCH_HEADER_BYTES, RECORD_HEADER_BYTES } from '../../src/queues/records/wire/peer-codec.ts'
import * as resend from '../../src/queues/records/wire/resend-codec.ts'

/** Greetings, notes and the records of remote consumers are omitted. */
export function describeRecords(batch: Buffer): readonly string[] {
  const lines: string[] = []
  for (let at = BATCH_HEADER_BYTES; at < batch.length;) {
    const start = at + RECORD_HEADER_BYTES
    const end = start + readU32(batch, at + 1)
    const record = batch.subarray(start, end)
    const text = describeRecord(batch.readUInt8(at), record)
    if (text !== undefined) lines.push(`e${readU32(record, 8)} ${text}`)
    at = end
  }
  return lines
}

export function describeIndex(index: number): string {
  return `${Math.floor(index / EPOCH_INDEXES)}.${index % EPOCH_INDEXES}`
}

/** The body of the message whose head starts at `start`. */
export function describeMessage(source: Buffer, start: number, end: number): string {
  return copyBody(source, contentStartOf(source, start), end).toString('latin1').trim()
}

function describeRecord(kind: number, record: Buffer): string | undefined {
  const body = mirror.MIRROR_HEADER_BYTES
  switch (kind) {
    case mirror.KIND_MIRROR_OPEN: {
      const { session, alive } = mirror.readMirrorOpen(record, body + 8, record.length)
      return `open stream ${session}, queue has ${describeRuns(alive)}`
    }
    case mirror.KIND_MIRROR_HAVE:
      return `stream ${readU64(record, body)}: have ${describeRuns(mirror.readMirrorRuns(record, body + 8))}`
    case mirror.KIND_MIRROR_MESSAGE:
      return describeMirrorMessage(record)
    case mirror.KIND_MIRROR_ACK:
      return `stream ${readU64(record, body)}: ack ${describeIndex(readU64(record, body + 8))}`
    case mirror.KIND_MIRROR_SLICE_END:
      return record[body] === 1 ? 'fill complete' : 'fill slice complete'
    case mirror.KIND_MIRROR_FILL_ACK:
      return `stream ${readU64(record, body)}: ack fill`
    case mirror.KIND_MIRROR_SETTLE:
      return `settle ${describeRuns(mirror.readMirrorRuns(record, body))}`
    case mirror.KIND_MIRROR_LEAVE:
      return 'may I drop my replica?'
    case mirror.KIND_MIRROR_MAY_LEAVE:
      return 'you may drop your replica'
    case mirror.KIND_MIRROR_SLEEP:
      return 'the queue is dormant'
    case mirror.KIND_MIRROR_WAKE:
      return 'I need a replication session'
    case mirror.KIND_MIRROR_RESTART:
      return `stream ${readU64(record, body)}: restart`
    case resend.KIND_PRODUCE: {
      const isHandedOn = (record.readUInt8(28) & resend.PRODUCE_HAD) !== 0
      const start = resend.PRODUCE_HEADER_BYTES + (isHandedOn ? resend.PRODUCE_ORIGIN_BYTES : 0)
      const text = `publish #${readU64(record, 16)} ${describeMessage(record, start, record.length)}`
      return isHandedOn
        ? `${text}, handed over from ${describeIndex(readU64(record, resend.PRODUCE_HEADER_BYTES))}`
        : text
    }
    case resend.KIND_PRODUCED: {
      const ranges: string[] = []
      resend.readProduced(record, body, (first, count) => {
        ranges.push(count === 1 ? `#${first}` : `#${first}..${first + count - 1}`)
      })
      return `${record[body] === 1 ? 'failed' : 'stored'} ${ranges.join(' ')}`
    }
    default:
      return undefined
  }
}

function describeMirrorMessage(record: Buffer): string {
  const flags = record.readUInt8(mirror.MIRROR_HEADER_BYTES + 8)
  const index = describeIndex(readU64(record, mirror.MIRROR_HEADER_BYTES))
  if ((flags & mirror.MIRROR_REFERENCE) !== 0)
    return `message ${index} is your publish #${readU64(record, mirror.MIRROR_MESSAGE_HEADER_BYTES + 4)}`

  const numberBytes = (flags & mirror.MIRROR_NUMBERED) === 0 ? 0 : mirror.MIRROR_NUMBER_BYTES
  const text = describeMessage(record, mirror.MIRROR_MESSAGE_HEADER_BYTES + numberBytes, record.length)
  return `${(flags & mirror.MIRROR_FILL) === 0 ? 'message' : 'fill'} ${index} ${text}`
}

function describeRuns({ firsts, counts, size }: IndexRuns): string {
  const runs = Array.from({ length: size }, (_, run) => {
    const [first = 0, count = 1] = [firsts[run], counts[run]]
    return count === 1 ? describeIndex(first) : `${describeIndex(first)}..${describeIndex(first + count - 1)}`
  })
  return `[${runs.join(' ')}]`
}
