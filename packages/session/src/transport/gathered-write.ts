/** One write of an outbox that alternates between ranges of its buffer and views of large messages. */
import type { Account } from '@warren/resources'
import type { OutboxPool } from './outbox-pool.ts'
import type { Transport } from './transport.ts'

/** The heap memory of a view and its entry in the socket's queue. With small frames, a body has thousands of views. */
const PART_BYTES = 200

export class GatheredWrite {
  bytes = 0
  readonly #pool: OutboxPool
  readonly #account: Account
  readonly #parts: Buffer[] = []
  readonly #bodies: Buffer[] = []
  readonly #callbacks: (() => void)[] = []
  /** The end of the last range of the outbox's buffer. */
  #copiedEnd = 0
  /** The bytes that `sendNow` has written, which are no longer in `#parts`. */
  #writtenBytes = 0

  constructor(pool: OutboxPool, account: Account) {
    this.#pool = pool
    this.#account = account
  }

  /** Adds the bytes that the outbox has written to `buffer` since the last call, up to `end`. */
  addCopied(buffer: Buffer, end: number): void {
    if (end === this.#copiedEnd) return
    this.#parts.push(buffer.subarray(this.#copiedEnd, end))
    this.bytes += end - this.#copiedEnd
    this.#copiedEnd = end
  }

  addView(view: Buffer, sent: (() => void) | undefined): void {
    this.#parts.push(view)
    this.bytes += view.length
    if (sent !== undefined) this.#callbacks.push(sent)
    if (this.#bodies.at(-1)?.buffer === view.buffer) return
    this.#bodies.push(view)
    this.#pool.holdBody(view, this.#account)
  }

  /** Returns the bytes that the operating system has accepted. Unless that is all of them, `send` must follow. */
  sendNow(transport: Transport): number {
    const written = transport.writeAllNow?.(this.#parts) ?? 0
    if (written === this.bytes) this.#release()
    else this.#skip(written)
    return written
  }

  send(transport: Transport, done: () => void): void {
    const lease = this.#account.lease('output')
    let writesLeft = transport.writeAll === undefined ? this.#parts.length : 1
    const written = (): void => {
      writesLeft -= 1
      if (writesLeft > 0) return
      lease.release()
      this.#release()
      this.#pool.resumeWaiters()
      done()
    }
    lease.resize(this.#parts.length * PART_BYTES)
    if (transport.writeAll !== undefined) transport.writeAll(this.#parts, this.bytes - this.#writtenBytes, written)
    else for (const part of this.#parts) transport.write(part, written)
  }

  /** Removes the first `bytes`, which are fewer than all, from the parts. */
  #skip(bytes: number): void {
    const parts = this.#parts
    let left = bytes
    let first = 0
    for (; left >= (parts[first] as Buffer).length; first += 1) left -= (parts[first] as Buffer).length
    parts.splice(0, first + 1, (parts[first] as Buffer).subarray(left))
    this.#writtenBytes = bytes
  }

  #release(): void {
    for (const view of this.#bodies) this.#pool.releaseBody(view)
    for (const sent of this.#callbacks) sent()
  }
}
