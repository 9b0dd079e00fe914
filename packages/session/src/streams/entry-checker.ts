/**
 * Checks the entries that a stream client publishes, which are stored and delivered as they were sent. Each sub-batch is
 * unpacked once, because a false length or record count would break the offsets, or exhaust the memory of every consumer.
 */

import { Descriptor, mayHaveHeader, Sections, valueEnd } from '@warren/amqp10-codec'
import {
  entryRecords,
  isSubBatch,
  readU32,
  SIMPLE_ENTRY_HEADER_BYTES,
  SUB_BATCH_PLAIN_BYTES_MAX,
  unpackSubBatch,
} from '@warren/codec'
import { scanUnits } from '@warren/kernel'
import { neverFitsText } from '@warren/resources'
import { sizeError } from '../publishing/message-checks.ts'
import { CLIENT_ID } from '../publishing/message-interceptors.ts'
import { publisherTags } from '../publishing/special-message.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'

/** A batch ends once this much has been unpacked, so that the scheduler can serve other clients in between. */
const BATCH_PLAIN_BYTES_MAX = 4_194_304
/** Array elements without width cost time but no input, so one batch may have only this many more values than bytes. */
const BATCH_FREE_VALUES_MAX = 1_000_000
const PLAIN_LENGTH_AT = 3
/** The position of a section's code after the constructors of a described value and a small integer. */
const SECTION_CODE_AT = 2

/** `batchFull`: the entry has to wait for the next batch. Unless the channel is busy, it is not the first of its batch. */
export type EntryProblem = { readonly isTooLarge: boolean; readonly text: string } | 'batchFull'

function tooLarge(what: string, bytes: number, max: number): EntryProblem {
  return { isTooLarge: true, text: `${what} of ${bytes} bytes exceeds the maximum of ${max}` }
}

export class EntryChecker {
  readonly #scope: ChannelScope
  #sections: Sections | undefined = undefined
  #batchBytes = 0
  #batchFreeValues = 0

  constructor(scope: ChannelScope) {
    this.#scope = scope
  }

  /** Hot path. */
  check(source: Buffer, start: number, end: number): EntryProblem | undefined {
    if (isSubBatch(source, start)) return this.#checkSubBatch(source, start)
    return this.#checkMessage(source, start + SIMPLE_ENTRY_HEADER_BYTES, end)
  }

  /** As in RabbitMQ, an entry need not be an AMQP 1.0 message. One that is must have well-formed headers. */
  #checkMessage(source: Buffer, start: number, end: number): EntryProblem | undefined {
    const error = sizeError(this.#scope.broker, end - start)
    if (error?.exceedsMemory === true) return { isTooLarge: true, text: neverFitsText(error.bytes, error.max) }
    if (error !== undefined) return tooLarge('message', error.bytes, error.max)
    if (this.#forgesClientId(source, start, end))
      return { isTooLarge: false, text: `invalid message: only a user with the tag impersonator may set ${CLIENT_ID}` }
    if (source[start] !== 0) return undefined
    if (source[start + SECTION_CODE_AT] === Descriptor.DATA && valueEnd(source, start, end) === end) return undefined
    this.#sections ??= new Sections()
    const sections = this.#sections
    if (!sections.scan(source, start, end)) return undefined
    if (!sections.checkNestedValues()) return { isTooLarge: false, text: `invalid message: ${sections.error}` }
    this.#batchFreeValues += sections.freeValuesUsed
    if (this.#batchFreeValues <= BATCH_FREE_VALUES_MAX) return undefined
    return {
      isTooLarge: false,
      text: `invalid batch: its headers have over ${BATCH_FREE_VALUES_MAX} empty array elements`,
    }
  }

  /** Other protocols remove the header, but an entry cannot be changed. */
  #forgesClientId(source: Buffer, start: number, end: number): boolean {
    if (this.#scope.broker.config.incomingInterceptors?.stampsClientId !== true) return false
    this.#sections ??= new Sections()
    if (!mayHaveHeader(source, start, end, CLIENT_ID, this.#sections)) return false
    return publisherTags(this.#scope)?.includes('impersonator') !== true
  }

  #checkSubBatch(source: Buffer, at: number): EntryProblem | undefined {
    const { decompress } = this.#scope.broker
    if (this.#batchBytes >= BATCH_PLAIN_BYTES_MAX) return 'batchFull'
    const plainBytes = readU32(source, at + PLAIN_LENGTH_AT)
    if (entryRecords(source, at) === 0) return { isTooLarge: false, text: 'invalid sub-batch: it has no messages' }
    if (plainBytes > SUB_BATCH_PLAIN_BYTES_MAX)
      return tooLarge('uncompressed sub-batch', plainBytes, SUB_BATCH_PLAIN_BYTES_MAX)
    const plain = unpackSubBatch(source, at, decompress)
    if (!plain.ok) return { isTooLarge: false, text: `invalid sub-batch: ${plain.error}` }
    this.#batchBytes += plain.value.length
    for (let next = 0; next < plain.value.length;) {
      const start = next + SIMPLE_ENTRY_HEADER_BYTES
      next = start + readU32(plain.value, next)
      const problem = this.#checkMessage(plain.value, start, next)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  /** Charges the work of unpacking the batch. */
  endBatch(): void {
    this.#sections?.forget()
    this.#scope.scheduler.charge(scanUnits(this.#batchBytes + this.#batchFreeValues)) // A value costs as much as a byte.
    this.#batchBytes = 0
    this.#batchFreeValues = 0
  }
}
