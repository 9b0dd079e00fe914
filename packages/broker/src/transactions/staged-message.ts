/**
 * The entries of a vhost's commit queue. A staged message is wrapped in an entry whose body has the names of its targets
 * as JSON, a line feed, and the message's record.
 */
import {
  ByteWriter,
  contentFrontEnd,
  contentRoutingKey,
  encodeContent,
  FRAME_HEAD_BYTES,
  FRAME_OVERHEAD_BYTES,
  longstr,
  readU32,
} from '@warren/codec'
import { contentStartOf, isRecord, MessageRef, type QueueName } from '@warren/kernel'
import { TRANSACTION_ID, TRANSACTION_OUTCOME, type TransactionOutcome } from '@warren/model'
import type { PeekedMessage } from '../queues/local/message-peek.ts'
import { takeContent } from '../take-content.ts'
import { withBuffer } from './with-buffer.ts'

type BufferSource = Parameters<typeof withBuffer>[0]

/** The routing key of each staged message of a commit but the first. */
const CONTINUATION = 'continued'

export interface HeldMessage extends PeekedMessage {
  /** Only for a staged message, which was routed when it was published. */
  readonly targets?: readonly QueueName[]
}

export function stagedEntry(
  pool: BufferSource,
  head: { readonly id: string; readonly isFirst: boolean; readonly targets: readonly QueueName[] },
  message: MessageRef,
): Buffer {
  const names = `${JSON.stringify(head.targets)}\n`
  const bytes = Buffer.byteLength(names) + message.recordBytes
  return withBuffer(pool, bytes, (body) => {
    message.write(body, body.write(names))
    return transactionEntry(head.id, undefined, '', head.isFirst ? '' : CONTINUATION, body.subarray(0, bytes))
  })
}

export function decisionEntry(id: string, outcome: TransactionOutcome, exchange = ''): Buffer {
  return transactionEntry(id, outcome, exchange, '', Buffer.alloc(0))
}

function transactionEntry(
  id: string,
  outcome: TransactionOutcome | undefined,
  exchange: string,
  routingKey: string,
  body: Buffer,
): Buffer {
  const headers = [{ name: TRANSACTION_ID, value: longstr(id) }]
  if (outcome !== undefined) headers.push({ name: TRANSACTION_OUTCOME, value: longstr(outcome) })
  const content = new ByteWriter()
  encodeContent({ exchange, routingKey, properties: { headers, deliveryMode: 2 }, body }, content)
  return content.view()
}

export function entryMessage(entry: Buffer): MessageRef {
  const message = new MessageRef()
  takeContent(message, entry, 0, entry.length)
  return message
}

export function isContinuation({ source, contentStart }: MessageRef): boolean {
  return contentRoutingKey(source, contentStart) === CONTINUATION
}

/** Lends the message in an entry. It is undefined if the entry is malformed, as one from an edited backup may be. */
export function withUnstaged<Value>(
  pool: BufferSource,
  entry: PeekedMessage,
  use: (message: HeldMessage | undefined) => Value,
): Value {
  const { source, contentStart, contentEnd } = entry
  return withBuffer(pool, contentEnd - contentStart, (body) => {
    let bytes = 0
    for (let frame = contentFrontEnd(source, contentStart); frame < contentEnd; ) {
      const payloadBytes = readU32(source, frame + FRAME_HEAD_BYTES - 4)
      bytes += source.copy(body, bytes, frame + FRAME_HEAD_BYTES, frame + FRAME_HEAD_BYTES + payloadBytes)
      frame += payloadBytes + FRAME_OVERHEAD_BYTES
    }
    return use(messageIn(entry, body.subarray(0, bytes)))
  })
}

function messageIn(entry: PeekedMessage, source: Buffer): HeldMessage | undefined {
  const recordStart = source.indexOf('\n') + 1
  const targets = parseNames(source.toString('utf8', 0, recordStart))
  if (targets === undefined || !isRecord(source, recordStart, source.length)) return undefined
  const contentStart = contentStartOf(source, recordStart)
  return { ...entry, source, recordStart, contentStart, contentEnd: source.length, targets }
}

function parseNames(text: string): readonly QueueName[] | undefined {
  try {
    const names: unknown = JSON.parse(text)
    return Array.isArray(names) ? names.map((name) => String(name) as QueueName) : undefined // Only looked up.
  } catch {
    return undefined
  }
}
