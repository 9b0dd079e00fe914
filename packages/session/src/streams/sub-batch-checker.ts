/**
 * Unpacks each published sub-batch once, to verify it. It is stored and delivered as it was sent, so a false length or
 * record count would otherwise break the offsets, or exhaust the memory of every consumer.
 */
import {
  entryRecords,
  readU32,
  SIMPLE_ENTRY_HEADER_BYTES,
  SUB_BATCH_PLAIN_BYTES_MAX,
  unpackSubBatch,
} from '@warren/codec'
import type { ChannelScope } from '../requests/channel-scope.ts'

/** After unpacking this much, the publisher waits for the next turn, so that other clients are served in between. */
const TURN_PLAIN_BYTES_MAX = 4_194_304
const PLAIN_LENGTH_AT = 3

/** `batchFull`: the entry has to wait for the next batch. It is never the first of its batch. */
export type EntryProblem = { readonly isTooLarge: boolean; readonly text: string } | 'batchFull'

export function tooLarge(what: string, bytes: number, max: number): EntryProblem {
  return { isTooLarge: true, text: `${what} of ${bytes} bytes exceeds the maximum of ${max}` }
}

export class SubBatchChecker {
  readonly #scope: ChannelScope
  #batchBytes = 0
  #bytesSincePause = 0

  constructor(scope: ChannelScope) {
    this.#scope = scope
  }

  check(source: Buffer, at: number): EntryProblem | undefined {
    const { config, decompress } = this.#scope.broker
    if (this.#batchBytes >= TURN_PLAIN_BYTES_MAX) return 'batchFull'
    const plainBytes = readU32(source, at + PLAIN_LENGTH_AT)
    if (entryRecords(source, at) === 0) return { isTooLarge: false, text: 'invalid sub-batch: it has no messages' }
    if (plainBytes > SUB_BATCH_PLAIN_BYTES_MAX)
      return tooLarge('uncompressed sub-batch', plainBytes, SUB_BATCH_PLAIN_BYTES_MAX)
    const plain = unpackSubBatch(source, at, decompress)
    if (!plain.ok) return { isTooLarge: false, text: `invalid sub-batch: ${plain.error}` }
    this.#batchBytes += plain.value.length
    for (let next = 0; next < plain.value.length; ) {
      const bytes = readU32(plain.value, next)
      if (bytes > config.messageBytesMax) return tooLarge('message', bytes, config.messageBytesMax)
      next += SIMPLE_ENTRY_HEADER_BYTES + bytes
    }
    return undefined
  }

  /** The channel may be busy afterwards. */
  endBatch(): void {
    this.#bytesSincePause += this.#batchBytes
    this.#batchBytes = 0
    if (this.#bytesSincePause < TURN_PLAIN_BYTES_MAX) return
    this.#bytesSincePause = 0
    const scope = this.#scope
    scope.begin()
    scope.broker.timers.soon(() => scope.finish(() => {}))
  }
}
