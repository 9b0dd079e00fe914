/**
 * Copies of large bodies whose memory is valid only during a call. Subscribers that receive the same bytes get the same
 * copy, so the body is held once. A copy never changes, and lives as long as any subscriber refers to it.
 */

/** A fan-out delivers one message to all its subscribers before more than a few others follow. */
const RECENT_MAX = 16

export class BodyCopies {
  /** The most recent first. */
  readonly #recent: WeakRef<Buffer>[] = []

  of(body: Buffer): Buffer {
    for (const reference of this.#recent) {
      const copy = reference.deref()
      if (copy?.equals(body) === true) return copy
    }
    const copy = Buffer.allocUnsafeSlow(body.length)
    body.copy(copy)
    this.#recent.unshift(new WeakRef(copy))
    this.#recent.length = Math.min(this.#recent.length, RECENT_MAX)
    return copy
  }
}
