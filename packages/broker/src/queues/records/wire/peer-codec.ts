/**
 * The records that two nodes exchange about queues, in batches on their data lanes. Integers are big-endian.
 *
 *   batch    u8 version | u32 sender's session | u32 receiver's session, 0 if unknown to the sender | record*
 *   record   u8 kind | u32 body bytes | body
 *
 * To the leader of a queue, where request = u32 id | u64 uid:
 *   publish     u64 sequence, 0 for no answer | u16 count | count x u64 uid | head and content (message-head.ts)
 *   numbering   u32 sender's incarnation | u32 receiver's incarnation | u64 number of the next numberedPublish
 *               | u64 first number that no earlier session has carried (publish-replay.ts).
 *   numberedPublish   as publish
 *   settle      u64 uid | u8 outcome | u32 count | count x (u64 first, u32 length) | after a requeue, optionally
 *               u8 1 for a release, 2 for an unprocessed message, 3 to 5 for the three explicit requeues.
 *               An unknown value is read as a release.
 *   credit      u32 consumer | u32 messages | u32 bytes that the sink has taken | optional u32 new size of the byte
 *               window.
 *   consume     request | u32 consumer | u8 flags (bit 0 no_ack, bit 1 exclusive, bit 2 reads TTLs, bit 3 link credit,
 *               bit 4 reads failures, bit 5 starts with a small window) | i32 priority | u32 prefetch | names | arguments
 *   withdraw    request | u32 consumer | u32 message credit to take back | u8 1: reply after the possible deliveries
 *   (after a withdrawal of 0xffffffff, the consumer's redelivered messages are sent with their content)
 *   cancel      request | u32 consumer | optional u8 1: its successor waits for a second cancel.
 *   annotate    request | u64 index | u32 bytes | an AMQP 1.0 map. It precedes the message's settlement.
 *   browse      request | u64 first index | u32 count. The reply has u64 next index | u8 1 for the last page | u32 count
 *               | count x (u8 redelivered | u32 bytes | content).
 *   commit      request | u32 bytes | JSON, and likewise its reply (commits/commit-protocol.ts).
 *   delete      request | u8 flags (bit 0 if-unused, bit 1 if-empty)
 *   get, purge, statistics, consumers, declared   request
 * From the leader:
 *   settled     u8 failed | u32 count | count x (u64 first, u32 length) of publish sequences | after a failure,
 *               its text in UTF-8 (failure-codec.ts)
 *   received    u64 number of the last numberedPublish
 *   handled     u32 an incarnation of the receiver, or 0 | u64 first of its numbers that the sender has not had. It is
 *               sent once in a session, and needs `replayAfterRestart`.
 *   flow        u8 stopped: the log or a mirror is behind, so publishers must wait
 *   deliver     u32 consumer | u64 index | u8 flags (bit 0 redelivered, bit 1 use the receiver's replica, bit 2 TTL,
 *               bit 3 failures) | with bit 2 u64 remaining TTL | with bit 3 u32 failed attempts | content, or
 *               with bit 1 its u32 length
 *   claims      request | u32 epoch. The reply has u32 count
 *               | count x (connection | channel | consumer tag | u32 n | n x u64 index).
 *   cancelled   u32 consumer | u8 1 if the queue has a new leader, 0 if it was deleted
 *   reply       u32 id | u8 status | result, depending on the request
 *   gotReply    u32 id | u64 uid | u8 status | u8 flags (bit 0 message, bit 1 redelivered) | u64 index
 *               | u32 remaining | content
 * In both directions:
 *   history     u64 lineage of the sender's metadata. It is the only record of a greeting.
 *   clock       f64 wall time | f64 monotonic time of the sender (lane-clock.ts).
 *   fragment    u32 total bytes | u32 offset | part of a record (kind and body) that is too large for one batch.
 *               No other record comes between the fragments of one record.
 */
import { type ByteReader, type ByteWriter, encodeTable, type FieldTable, readTable } from '@warren/codec'
import { assertNever, type LogIndex } from '@warren/kernel'
import type { MachineOutcome } from '@warren/queue'
import { MEMORY_USE_NAMES } from '@warren/resources'
import type { BrowsedPage, Claim, ConsumerFacts, QueueError, QueueStatistics } from '../../../queue-operations.ts'

/** Version 2 sends messages with their heads. Batches of another version are ignored. */
export const PEER_PROTOCOL_VERSION = 2
export const BATCH_HEADER_BYTES = 9
export const RECORD_HEADER_BYTES = 5
/** A record with a larger body is sent in fragments. The receiver can then retain its content without a copy. */
export const RECORD_BODY_BYTES_MAX = 65_536
export const CLOCK_BYTES = 16
export const FRAGMENT_HEADER_BYTES = 8
/** The broker's limit for a body, 512 MiB, plus 16 MiB for the properties. */
export const FRAGMENTED_BYTES_MAX = 553_648_128

export const KIND_FRAGMENT = 1
export const KIND_PUBLISH = 2
export const KIND_SETTLED = 3
export const KIND_FLOW = 4
export const KIND_SETTLE = 5
export const KIND_CREDIT = 6
export const KIND_DELIVER = 7
export const KIND_CANCELLED = 8
export const KIND_REPLY = 9
export const KIND_GOT_REPLY = 10
export const KIND_HISTORY = 11
export const KIND_NUMBERING = 12
export const KIND_NUMBERED_PUBLISH = 13
export const KIND_RECEIVED = 14
export const KIND_CLOCK = 15
export const KIND_CONSUME = 16
export const KIND_CANCEL = 17
export const KIND_GET = 18
export const KIND_PURGE = 19
export const KIND_DELETE = 20
export const KIND_STATISTICS = 21
export const KIND_CONSUMERS = 22
export const KIND_DECLARED = 23
export const KIND_CLAIMS = 24
export const KIND_COMMIT = 27
export const KIND_ANNOTATE = 28
export const KIND_WITHDRAW = 29
export const KIND_BROWSE = 30
/** u8 1 while the sender's log has too many unsynced bytes, then 0 (LOGBACKLOG-1). Needs `reportsLogBacklog`. */
export const KIND_LOG_BACKLOG = 52
export const KIND_HANDLED = 53
/** Every record about streams. See streams/protocol/stream-messages.ts. */
export const KIND_STREAM = 64

export const PUBLISH_HEADER_BYTES = 10
/** Without the size of the window. */
export const CREDIT_RECORD_BYTES = 12
export const NUMBERING_BYTES = 24
export const RECEIVED_BYTES = 8
export const HANDLED_BYTES = 12
export const UID_BYTES = 8
export const HISTORY_BYTES = 8
export const DELIVER_HEADER_BYTES = 13
export const DELIVER_REDELIVERED = 1
export const DELIVER_FROM_REPLICA = 2
export const DELIVER_HAS_TTL = 4
const DELIVER_TTL_BYTES = 8
export const DELIVER_HAS_FAILURES = 8
export const DELIVER_FAILURES_BYTES = 4
export const RANGES_HEADER_BYTES = 4
export const RANGE_BYTES = 12
export const GOT_REPLY_HEADER_BYTES = 26
export const GOT_MESSAGE = 1
export const GOT_REDELIVERED = 2
export const DELETE_IF_UNUSED = 1
export const DELETE_IF_EMPTY = 2
/** Ranges per record, so that a record stays below `RECORD_BODY_BYTES_MAX`. */
export const RANGES_PER_RECORD_MAX = 4096

/** Whether records of this kind are handled by `PeerServer` rather than `PeerClient`. */
export function isForLeader(kind: number): boolean {
  return kind === KIND_PUBLISH || kind === KIND_SETTLE || kind === KIND_CREDIT || kind >= KIND_CONSUME
}

/** Indexed by outcome code. A variant of a requeue is sent as a requeue with a trailing byte. */
const OUTCOMES: readonly MachineOutcome[] = ['ack', 'discard', 'requeue', 'return']

/** Indexed by that byte, which is omitted if it is 0. */
export const REQUEUE_VARIANTS: readonly MachineOutcome[] = [
  'requeue',
  'release',
  'unprocessed',
  'explicitRequeue',
  'explicitRelease',
  'explicitUnprocessed',
]

export function outcomeCode(outcome: MachineOutcome): number {
  return OUTCOMES.indexOf(REQUEUE_VARIANTS.includes(outcome) ? 'requeue' : outcome)
}

/** Undefined for an unknown code. */
export function outcomeOf(code: number): MachineOutcome | undefined {
  return OUTCOMES[code]
}

/** Hot. The size of the fields before a deliver record's content. */
export function deliverHeaderBytes(flags: number): number {
  const ttlBytes = (flags & DELIVER_HAS_TTL) === 0 ? 0 : DELIVER_TTL_BYTES
  return DELIVER_HEADER_BYTES + ttlBytes + ((flags & DELIVER_HAS_FAILURES) === 0 ? 0 : DELIVER_FAILURES_BYTES)
}

export const STATUS_OK = 0

/** Writes the status that precedes a reply's result. */
export function writeStatus(error: QueueError | undefined, writer: ByteWriter): void {
  writer.u8(error === undefined ? STATUS_OK : errorCode(error))
  if (error !== undefined && 'text' in error) writer.longstr(error.text)
  if (error?.kind !== 'unavailable' || error.memory === undefined) return

  writer.shortstr(error.memory.use)
  writer.double(error.memory.max)
  writer.longstr(error.memory.vhost ?? '')
}

/** Undefined for a success. */
export function readStatus(reader: ByteReader): QueueError | undefined {
  const code = reader.u8()
  switch (code) {
    case STATUS_OK:
      return undefined
    case 1:
      return { kind: 'leaderDown' }
    case 2:
      return { kind: 'notFound' }
    case 3:
      return { kind: 'exclusiveUse' }
    case 4:
      return { kind: 'inUse' }
    case 5:
      return { kind: 'notEmpty' }
    case 6:
      return { kind: 'timeout' }
    case 8:
      return { kind: 'selectorRefused', text: reader.longstr() }
    case 9:
      return readMemoryRefusal(reader)
    default:
      return { kind: 'unavailable', text: reader.longstr() }
  }
}

function readMemoryRefusal(reader: ByteReader): QueueError {
  const [text, useName, max, vhost] = [reader.longstr(), reader.shortstr(), reader.double(), reader.longstr()]
  const use = MEMORY_USE_NAMES.find((name) => name === useName)
  if (use === undefined) return { kind: 'unavailable', text } // A later version may have more uses.
  return { kind: 'unavailable', text, memory: { kind: 'memoryLimit', use, max, ...(vhost === '' ? {} : { vhost }) } }
}

function errorCode(error: QueueError): number {
  switch (error.kind) {
    case 'leaderDown':
      return 1
    case 'notFound':
      return 2
    case 'exclusiveUse':
      return 3
    case 'inUse':
      return 4
    case 'notEmpty':
      return 5
    case 'timeout':
      return 6
    case 'unavailable':
      return error.memory === undefined ? 7 : 9
    case 'selectorRefused':
      return 8
    default:
      return assertNever(error)
  }
}

/** The fields of a consumer that the leader needs. */
export interface ConsumeRecord {
  readonly consumerId: number
  readonly noAck: boolean
  readonly exclusive: boolean
  readonly priority: number
  readonly prefetch: number
  readonly usesCredit?: boolean
  /** The byte window starts small, and the consumer's node sets its size. */
  readonly setsWindow?: boolean
  readonly consumerTag: string
  readonly connectionId: string
  readonly channelName: string
  readonly user: string
  readonly arguments: FieldTable
}

const CONSUME_NO_ACK = 1
const CONSUME_EXCLUSIVE = 2
const CONSUME_USES_CREDIT = 8
const CONSUME_SETS_WINDOW = 32

export function writeConsume(record: ConsumeRecord, writer: ByteWriter): void {
  writer.u32(record.consumerId)
  writeConsumerFields(record, writer)
}

export function readConsume(reader: ByteReader): ConsumeRecord {
  const consumerId = reader.u32()
  return { consumerId, ...readConsumerFields(reader) }
}

type ConsumerFields = Omit<ConsumeRecord, 'consumerId'>

function writeConsumerFields(record: ConsumerFields, writer: ByteWriter): void {
  const added = (record.usesCredit ? CONSUME_USES_CREDIT : 0) | (record.setsWindow ? CONSUME_SETS_WINDOW : 0)
  writer.u8((record.noAck ? CONSUME_NO_ACK : 0) | (record.exclusive ? CONSUME_EXCLUSIVE : 0) | added)
  writer.u32(record.priority >>> 0)
  writer.u32(record.prefetch)
  writer.longstr(record.consumerTag)
  writer.longstr(record.connectionId)
  writer.longstr(record.channelName)
  writer.longstr(record.user)
  encodeTable(record.arguments, writer)
}

function readConsumerFields(reader: ByteReader): ConsumerFields {
  const flags = reader.u8()
  return {
    noAck: (flags & CONSUME_NO_ACK) !== 0,
    exclusive: (flags & CONSUME_EXCLUSIVE) !== 0,
    ...((flags & CONSUME_USES_CREDIT) !== 0 && { usesCredit: true }),
    ...((flags & CONSUME_SETS_WINDOW) !== 0 && { setsWindow: true }),
    priority: reader.i32(),
    prefetch: reader.u32(),
    consumerTag: reader.longstr(),
    connectionId: reader.longstr(),
    channelName: reader.longstr(),
    user: reader.longstr(),
    arguments: readTable(reader),
  }
}

export function writeStatistics(statistics: QueueStatistics, writer: ByteWriter): void {
  writer.u64(statistics.messagesReady)
  writer.u64(statistics.messagesUnacknowledged)
  writer.u64(statistics.messageBytesReady)
  writer.u64(statistics.messageBytesUnacknowledged)
  writer.u64(statistics.consumers)
  writer.u64(statistics.published)
  writer.u64(statistics.delivered)
  writer.u64(statistics.acknowledged)
  writer.u64(statistics.redelivered)
  writer.u64(statistics.got)
  writer.u64(statistics.messagesDelayed ?? 0)
}

export function readStatistics(reader: ByteReader): QueueStatistics {
  return {
    messagesReady: reader.u64(),
    messagesUnacknowledged: reader.u64(),
    messageBytesReady: reader.u64(),
    messageBytesUnacknowledged: reader.u64(),
    consumers: reader.u64(),
    published: reader.u64(),
    delivered: reader.u64(),
    acknowledged: reader.u64(),
    redelivered: reader.u64(),
    got: reader.u64(),
    messagesDelayed: reader.u64(),
  }
}

export function writePage({ messages, next, isLast }: BrowsedPage, writer: ByteWriter): void {
  writer.u64(next)
  writer.u8(isLast ? 1 : 0)
  writer.u32(messages.length)
  for (const { redelivered, content } of messages) {
    writer.u8(redelivered ? 1 : 0)
    writer.longBytes(content)
  }
}

export function readPage(reader: ByteReader): BrowsedPage {
  const next = reader.u64()
  const isLast = reader.u8() === 1
  const messages: BrowsedPage['messages'][number][] = []
  for (let left = reader.u32(); left > 0 && reader.error === undefined; left -= 1) {
    const message = { redelivered: reader.u8() === 1, content: Buffer.from(reader.longBytes()) }
    if (reader.error === undefined) messages.push(message)
  }
  return { messages, next, isLast }
}

export function writeClaims(claims: readonly Claim[], writer: ByteWriter): void {
  writer.u32(claims.length)
  for (const { connectionId, channelName, consumerTag, indexes } of claims) {
    for (const text of [connectionId, channelName, consumerTag]) writer.longstr(text)
    writer.u32(indexes.length)
    for (const index of indexes) writer.u64(index)
  }
}

export function readClaims(reader: ByteReader): readonly Claim[] {
  const claims: Claim[] = []
  for (let left = reader.u32(); left > 0 && reader.error === undefined; left -= 1) {
    const identity = { connectionId: reader.longstr(), channelName: reader.longstr(), consumerTag: reader.longstr() }
    const indexes: LogIndex[] = []
    for (let count = reader.u32(); count > 0 && reader.error === undefined; count -= 1) {
      indexes.push(reader.u64() as LogIndex)
    }
    claims.push({ ...identity, indexes })
  }
  return claims
}

export function writeConsumerFacts(consumers: readonly ConsumerFacts[], writer: ByteWriter): void {
  writer.u32(consumers.length)
  for (const facts of consumers) {
    writer.u8(facts.active ? 1 : 0)
    writeConsumerFields(facts, writer)
  }
}

export function readConsumerFacts(reader: ByteReader): readonly ConsumerFacts[] {
  const count = reader.u32()
  const consumers: ConsumerFacts[] = []
  for (let i = 0; i < count && reader.error === undefined; i += 1) {
    const active = reader.u8() === 1
    consumers.push({ ...readConsumerFields(reader), active })
  }
  return consumers
}
