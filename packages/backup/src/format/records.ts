/**
 * The records of a backup. ctl compresses them and cuts them into blocks. packages/backup/FORMAT.md describes both.
 *
 *   u32 headBytes | u32 dataBytes | head (JSON) | data
 */
import type { QueueName, VhostName } from '@warren/kernel'
import { z } from 'zod'
import { BackupError } from '../backup-error.ts'
import { JSON_VALUES_MAX, listOf, parseBoundedJson, parseJson } from './bounded-json.ts'

export const PREFIX_BYTES = 8
/** The state of a stream with the most names is the largest head, and a message the largest data. */
const HEAD_BYTES_MAX = 64 * 1024 ** 2
/** What a record may have beyond its largest message: earlier entries, frames, properties and protocol extensions. */
const DATA_SLACK_BYTES = 32 * 1024 ** 2

const COUNT = z.int().nonnegative()
/** An internal queue adds prefixes to a name of 255 bytes. */
const NAME = z.string().max(512)
const TRACKED_NAME = z.string().refine((name) => Buffer.byteLength(name) <= 0xffff)
const U64 = z
  .string()
  .regex(/^\d{1,20}$/, { abort: true })
  .refine((digits) => BigInt(digits) < 2n ** 64n)

function tracked(value: z.ZodString): z.ZodType<readonly (readonly [string, string])[]> {
  return listOf(z.tuple([TRACKED_NAME, value]))
}

const ADDRESS = z.object({
  vhost: NAME.transform((name) => name as VhostName), // The metadata validates both names with the declaration.
  name: NAME.transform((name) => name as QueueName),
})

/** The queues that were unavailable, so that the backup lacks some or all of their messages. */
const SKIPPED = listOf(ADDRESS.extend({ reason: z.string() })).optional()

const QUEUE = ADDRESS.extend({
  kind: z.literal('queue'),
  durable: z.boolean(),
  autoDelete: z.boolean(),
  isStream: z.boolean(),
  /** For a quorum queue. Absent in older backups, whose queues had two priorities. */
  defaultPriorities: z.literal([2, 32]).optional(),
  messages: COUNT,
  ready: COUNT,
  readyBytes: COUNT,
  messagesMax: COUNT.optional(),
  bytesMax: COUNT.optional(),
})

const HEAD = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('header'),
    id: z.string().regex(/^[\w.-]{1,64}$/),
    createdMs: COUNT.max(8e15),
    skipped: SKIPPED,
  }),
  QUEUE,
  z.object({ kind: z.literal('definitions') }),
  z.object({ kind: z.literal('messages'), queue: COUNT }),
  z.object({
    kind: z.literal('streamEnd'),
    queue: COUNT,
    state: z.object({
      firstOffset: COUNT,
      endOffset: COUNT,
      sequences: tracked(U64),
      offsets: tracked(U64),
      states: tracked(z.string()),
    }),
  }),
  z.object({ kind: z.literal('end'), messages: COUNT, skipped: SKIPPED }),
])

export type RecordHead = z.output<typeof HEAD>
export type QueueAddress = Readonly<z.output<typeof ADDRESS>>
export type SkippedQueue = QueueAddress & { readonly reason: string }
export type QueueHead = z.output<typeof QUEUE>

export interface BackupRecord {
  readonly head: RecordHead
  readonly data: Buffer
}

export const NO_DATA: Buffer = Buffer.alloc(0)

/** Requests between nodes have this form too. */
export function encodeRecord(head: unknown, data: Buffer = NO_DATA): Buffer {
  return Buffer.concat([encodeHead(head, data.length), data])
}

/** The part of a record before its data. */
export function encodeHead(head: unknown, dataBytes: number): Buffer {
  const text = Buffer.from(JSON.stringify(head))
  const prefix = Buffer.allocUnsafe(PREFIX_BYTES)
  prefix.writeUInt32BE(text.length, 0)
  prefix.writeUInt32BE(dataBytes, 4)
  return Buffer.concat([prefix, text])
}

/** `bytes` must be one whole record. The head is undefined if it is not JSON. */
export function decodeRecord(bytes: Buffer): { readonly head: unknown; readonly data: Buffer } {
  const dataAt = PREFIX_BYTES + bytes.readUInt32BE(0)
  return { head: parseJson(bytes.toString('utf8', PREFIX_BYTES, dataAt)), data: bytes.subarray(dataAt) }
}

/** Resolves to the next bytes, in pieces of any size, and to undefined at their end. */
export type ByteSource = () => Promise<Buffer | undefined>

export class RecordReader {
  readonly #source: ByteSource
  readonly #messageBytesMax: number
  #rest = NO_DATA
  #number = 0

  constructor(source: ByteSource, messageBytesMax: number) {
    this.#source = source
    this.#messageBytesMax = messageBytesMax
  }

  async next(): Promise<BackupRecord> {
    this.#number += 1
    const prefix = await this.#take(PREFIX_BYTES)
    const [headBytes, dataBytes] = [prefix.readUInt32BE(0), prefix.readUInt32BE(4)]
    if (headBytes > HEAD_BYTES_MAX) throw this.invalid(`its head has ${headBytes} bytes`)
    if (dataBytes > this.#messageBytesMax + DATA_SLACK_BYTES) {
      throw new BackupError(
        `record ${this.#number} of the backup has ${dataBytes} bytes. Raise max_message_size, which is ${this.#messageBytesMax}.`,
      )
    }
    const head = HEAD.safeParse(parseBoundedJson((await this.#take(headBytes)).toString()))
    if (!head.success) throw this.invalid(`its head is malformed, or has more than ${JSON_VALUES_MAX} values`)
    return { head: head.data, data: await this.#take(dataBytes) }
  }

  /** The error for the record that was read last. */
  invalid(reason: string): BackupError {
    return new BackupError(`record ${this.#number} of the backup is invalid: ${reason}`)
  }

  /** Allocates only for bytes that have arrived, whatever length a record claims. */
  async #take(count: number): Promise<Buffer> {
    const parts: Buffer[] = []
    for (let left = count; left > 0;) {
      const piece = this.#rest.length > 0 ? this.#rest : await this.#source()
      if (piece === undefined) throw new BackupError(`the backup ends in record ${this.#number}`)
      parts.push(piece.subarray(0, left))
      this.#rest = piece.subarray(left)
      left -= Math.min(left, piece.length)
    }
    return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts) // One part exists.
  }
}
