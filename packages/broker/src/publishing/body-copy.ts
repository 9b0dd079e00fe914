/**
 * Copies the body of a large message that the broker is about to publish, a part per turn. The original must stay as it
 * is, because it remains in its queue until the targets have confirmed the copy. The log adopts the copy (decision 0044).
 *
 * Each queue can have such a copy in progress, so their memory is a product of the queue count and the message size.
 * A holder whose message can wait in its queue therefore begins a copy only while the share has room.
 */

import { contentFrontEnd } from '@warren/codec'
import type { Account, Lease } from '@warren/resources'
import type { BufferPool } from '@warren/storage'

/** A smaller message shares a page of the log, so the log cannot adopt its memory. */
const LARGE_BYTES_MIN = 65_536
/** Copying this much into new memory takes a few milliseconds. */
export const COPY_STEP_BYTES = 4_194_304
/** By how much the address and the headers may grow. A death adds a few hundred bytes. */
const FRONT_GROWTH_BYTES = 4096

/** A message in wire form. */
interface Content {
  readonly buffer: Buffer
  readonly contentStart: number
  readonly contentEnd: number
}

export class BodyCopy {
  readonly #buffers: BufferPool
  readonly #buffer: Buffer
  readonly #lease: Lease
  readonly #bodyStart: number
  #copiedBytes = 0

  static isWorthwhile({ contentStart, contentEnd }: Content): boolean {
    return contentEnd - contentStart > LARGE_BYTES_MIN
  }

  /** Whether one copy of the body would take longer than a step. */
  static takesSteps({ contentStart, contentEnd }: Content): boolean {
    return contentEnd - contentStart > COPY_STEP_BYTES
  }

  /** `account` is that of the message's vhost. */
  constructor(buffers: BufferPool, account: Account, { buffer, contentStart, contentEnd }: Content) {
    this.#buffers = buffers
    this.#buffer = buffers.takeAdoptable(FRONT_GROWTH_BYTES + contentEnd - contentStart)
    this.#lease = account.lease('copies')
    this.#lease.resize(this.#buffer.length)
    this.#bodyStart = FRONT_GROWTH_BYTES + contentFrontEnd(buffer, contentStart) - contentStart
  }

  /** Copies the next part, and returns whether the copy is complete. The message may move between two calls. */
  advance({ buffer, contentStart, contentEnd }: Content): boolean {
    const from = contentFrontEnd(buffer, contentStart) + this.#copiedBytes
    const to = Math.min(from + COPY_STEP_BYTES, contentEnd)
    this.#copiedBytes += buffer.copy(this.#buffer, this.#bodyStart + this.#copiedBytes, from, to)
    return to === contentEnd
  }

  /** Returns the content that consists of `front` and the complete copy. It is valid until `release`. */
  withFront(front: Buffer): Buffer {
    const start = this.#bodyStart - front.length
    if (start < 0) return Buffer.concat([front, this.#buffer.subarray(this.#bodyStart)])
    front.copy(this.#buffer, start)
    return this.#buffer.subarray(start)
  }

  release(): void {
    this.#buffers.unpin(this.#buffer)
    this.#lease.release()
  }
}
