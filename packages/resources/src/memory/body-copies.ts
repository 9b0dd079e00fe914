/**
 * Copies of large bodies whose memory is valid only during a call. Subscribers that receive the same bytes get the same
 * copy, so the body is held once. A copy never changes, and lives as long as any subscriber refers to it.
 */

/** A fan-out delivers one message to all its subscribers before more than a few others follow. */
const RECENT_MAX = 16
const SAMPLE_BYTES = 32

export class BodyCopies {
  /** The most recent first. */
  readonly #recent: WeakRef<Buffer>[] = []
  /** Subscribers hold views of a copy, which keep only its memory alive. This map keeps the copy alive with its memory. */
  readonly #byMemory = new WeakMap<ArrayBufferLike, Buffer>()
  /** A sample of the last body that `ofRepeated` saw, and its origin. */
  #lastSample = ''
  #lastOrigin = -1

  /** Like `of`, but only if the previous body looked the same and had another origin. Most bodies are never copied. */
  ofRepeated(body: Buffer, origin: number): Buffer | undefined {
    const middle = body.length >>> 1
    const sample = `${body.length} ${body.toString('latin1', middle, middle + SAMPLE_BYTES)}${body.toString('latin1', body.length - SAMPLE_BYTES)}`
    const isRepeated = sample === this.#lastSample && origin !== this.#lastOrigin
    this.#lastSample = sample
    this.#lastOrigin = origin
    return isRepeated ? this.of(body) : undefined
  }

  of(body: Buffer): Buffer {
    for (const reference of this.#recent) {
      const copy = reference.deref()
      if (copy?.equals(body) === true) return copy
    }
    const copy = Buffer.allocUnsafeSlow(body.length)
    body.copy(copy)
    this.#byMemory.set(copy.buffer, copy)
    this.#recent.unshift(new WeakRef(copy))
    this.#recent.length = Math.min(this.#recent.length, RECENT_MAX)
    return copy
  }
}
