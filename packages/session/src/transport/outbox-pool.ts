/**
 * The memory for the output that a node's connections have not sent yet. Each connection has an `Outbox`, and all of them
 * share this pool. The memory is charged to the node's share `output` (decision 0049).
 *
 * Small output is copied into pooled buffers. A connection holds one only while it has output, so idle connections use
 * none. There are three sizes, because most turns send a few hundred bytes and a busy consumer much more. A large body is
 * sent from where it is stored, and is charged once however many connections wait for it.
 *
 * Clients that do not read their sockets can use up the share. So a *reserve* of the same size follows it, which is meant
 * for the clients that do read. `pressure` says how much is used, and decides who gets a large delivery:
 *
 *   pressure   in use            a large delivery goes to
 *   none       under the share   every connection
 *   full       also the reserve  known readers, the `probed` outbox, and consumers without work (`hasIdleReserve`)
 *   overdrawn  both entirely     one known reader at a time (`exceeding`), and only while some client is stalled
 *
 * An outbox is *proven* once its client has read `PROVEN_BYTES` (outbox.ts) without stalling. A *known reader* is proven,
 * or has acknowledged its earlier large deliveries. Other outboxes are `probed` one at a time: they may use the reserve,
 * so that they can become proven (GUARD-5). An outbox that is refused joins `waiters` until memory is released.
 *
 * The pool only accounts, and has no timer. `Outbox` applies the table above. `MemoryGuard` watches all connections, and
 * writes its findings to the fields `probed`, `hasStalledClient` and `connectionCount`. It also reads and resets
 * `isMemoryNeeded`, which allows it to close the stalled connections (GUARD-3).
 */

import type { Account, Lease, Share } from '@warren/resources'
import type { BufferPool } from '@warren/storage'

/** Fits confirms, heartbeats and a few small deliveries. */
export const OUTPUT_BYTES_SMALL = 4_096
/** About as much as a socket accepts in one write without blocking. */
export const OUTPUT_BYTES_LARGE = 131_072
/** Fits the deliveries that one read of 256 KiB causes, so that a consumer at full speed needs one write for them. */
export const OUTPUT_BYTES_BULK = 327_680
/** A node has few consumers at full speed, because each takes a large part of its CPU. */
const BULK_BUFFERS_MAX = 4
/** A connection whose client has not read more than this gets no further delivery. */
export const OUTBOX_BYTES_MAX = 1_048_576
/** Every connection may collect this much for one write. */
export const AHEAD_BYTES_MIN: number = OUTPUT_BYTES_LARGE / 2
/** A connection's fair part of what is left of the share. It is `OUTBOX_BYTES_MAX` on the smallest idle node. */
const AHEAD_PART = 1 / 16
/** The free share is divided among at least this many connections, because more may come before it is used. */
const CONNECTIONS_MIN = 64
/** Consumers without work may use half of the reserve. */
const IDLE_LIMIT_FACTOR = 1.5
const POOLED_SMALL_MAX = 1_024
const POOLED_LARGE_MAX = 64

/** `full`: the share is used up. `overdrawn`: so is the reserve of the same size, which clients that keep up may use. */
export type OutputPressure = 'none' | 'full' | 'overdrawn'

/** An outbox that has refused output because of other connections. */
export interface OutputWaiter {
  /** The client has shown that it reads, so it may use the reserve. */
  readonly isProven: boolean
  /** The client was proven when it last asked for a large delivery, or had acknowledged its earlier ones. */
  readonly isKnownReader: boolean
  readonly unsentBytes: number
  resume(): void
}

export class OutboxPool {
  /** Protects the stored messages from which sockets send without a copy. */
  readonly buffers: BufferPool
  readonly account: Account
  readonly waiters = new Set<OutputWaiter>()
  /** The one outbox that may use the reserve although its client has not shown that it reads. `MemoryGuard` chooses it. */
  probed: OutputWaiter | undefined = undefined
  /** The outbox that has last been allowed a large delivery beyond the reserve. */
  exceeding: OutputWaiter | undefined = undefined
  /** Some client has stopped reading, so the reserve may not drain. `MemoryGuard` sets it. */
  hasStalledClient = false
  /** The reserve is gone, and a client that reads got smaller writes, or a further body is held. `MemoryGuard` resets it. */
  isMemoryNeeded = false
  /** The number of the node's client connections. `MemoryGuard` sets it. */
  connectionCount = 0
  readonly #share: Share<Account>
  readonly #small: Buffer[] = []
  readonly #large: Buffer[] = []
  readonly #bulk: Buffer[] = []
  #takenBulkCount = 0
  /** The memory of the bodies that are being sent, with the number of its holders. */
  readonly #bodies = new Map<ArrayBufferLike, { readonly lease: Lease; holders: number }>()
  /** The largest recent body does not count towards the pressure, so that a message of any size reaches all subscribers. */
  #exempt: ArrayBufferLike | undefined = undefined
  #exemptBytes = 0

  constructor(buffers: BufferPool, account: Account) {
    this.buffers = buffers
    this.account = account
    this.#share = account.node.shares.output
  }

  /** The bytes that count towards the pressure. */
  get countedBytes(): number {
    return this.#share.bytes - this.#exemptBytes
  }

  /** Hot path. */
  get pressure(): OutputPressure {
    const bytes = this.countedBytes
    const { limitBytes } = this.#share
    return bytes < limitBytes ? 'none' : bytes < 2 * limitBytes ? 'full' : 'overdrawn'
  }

  /** Whether the end of a large write may have to resume other connections (OUTBOX-2). */
  get isContended(): boolean {
    return this.waiters.size > 0 || this.exceeding !== undefined || this.pressure !== 'none'
  }

  /** The unsent bytes up to which a connection gets deliveries in advance. It falls as the share fills (GUARD-7). */
  get aheadBytes(): number {
    const freeBytes = this.#share.limitBytes - this.countedBytes
    return Math.max(AHEAD_BYTES_MIN, Math.min(OUTBOX_BYTES_MAX, freeBytes * AHEAD_PART))
  }

  /** The part of the free share that every connection could take at once. */
  get equalPartBytes(): number {
    const freeBytes = this.#share.limitBytes - this.countedBytes
    return freeBytes / Math.max(CONNECTIONS_MIN, this.connectionCount)
  }

  /** Whether a consumer that has nothing to work on may get a large delivery (GUARD-7). */
  get hasIdleReserve(): boolean {
    return this.countedBytes < this.#share.limitBytes * IDLE_LIMIT_FACTOR
  }

  /** Whether `take(OUTPUT_BYTES_BULK)` is allowed. Slow clients can therefore hold only a few such buffers. */
  get hasBulkBuffer(): boolean {
    return this.#takenBulkCount < BULK_BUFFERS_MAX && this.pressure === 'none'
  }

  /** Whether this known reader may get a large delivery although the reserve is gone. One at a time may (GUARD-10). */
  mayExceedReserve(reader: OutputWaiter): boolean {
    if (!this.#canExceedReserve) return false
    this.exceeding = reader
    return true
  }

  /** A write of the `exceeding` outbox has ended. If that was its last, the other readers go first. */
  passExcess(): void {
    if ((this.exceeding?.unsentBytes ?? 0) > OUTPUT_BYTES_SMALL) return
    this.exceeding = undefined
    this.resumeWaiters()
  }

  get #canExceedReserve(): boolean {
    return this.hasStalledClient && (this.exceeding?.unsentBytes ?? 0) <= OUTPUT_BYTES_SMALL
  }

  /** Returns a buffer of at least `bytes`, which `lease` pays for until the caller gives it back. */
  take(bytes: number, lease: Lease): Buffer {
    const isLarge = bytes > OUTPUT_BYTES_SMALL
    let pooled: Buffer | undefined
    if (bytes <= OUTPUT_BYTES_LARGE) pooled = (isLarge ? this.#large : this.#small).pop()
    else if (bytes === OUTPUT_BYTES_BULK) {
      pooled = this.#bulk.pop()
      this.#takenBulkCount += 1
    }
    const buffer = pooled ?? Buffer.allocUnsafeSlow(Math.max(bytes, isLarge ? OUTPUT_BYTES_LARGE : OUTPUT_BYTES_SMALL))
    lease.grow(buffer.length)
    return buffer
  }

  /** Buffers of other sizes, and any beyond the pool's limits, are left to the garbage collector. */
  giveBack(buffer: Buffer, lease: Lease): void {
    lease.shrink(buffer.length)
    if (buffer.length === OUTPUT_BYTES_SMALL) {
      if (this.#small.length < POOLED_SMALL_MAX) this.#small.push(buffer)
    } else if (buffer.length === OUTPUT_BYTES_LARGE) {
      if (this.#large.length < POOLED_LARGE_MAX) this.#large.push(buffer)
    } else if (buffer.length === OUTPUT_BYTES_BULK) {
      this.#takenBulkCount -= 1
      if (this.#bulk.length < BULK_BUFFERS_MAX) this.#bulk.push(buffer)
    }
  }

  /** Pins and charges all the memory behind `view`, because the view keeps all of it alive. Its first holder pays. */
  holdBody(view: Buffer, account = this.account): void {
    const memory = view.buffer
    const body = this.#bodies.get(memory)
    if (body !== undefined) {
      body.holders += 1
      return
    }
    if (this.pressure === 'overdrawn') this.isMemoryNeeded = true
    const bytes = memory.byteLength
    this.buffers.pin(view)
    const lease = account.lease('output')
    lease.resize(bytes)
    this.#bodies.set(memory, { lease, holders: 1 })
    if (bytes <= this.#exemptBytes) return
    this.#exempt = memory
    this.#exemptBytes = bytes
  }

  releaseBody(view: Buffer): void {
    const memory = view.buffer
    const body = this.#bodies.get(memory)
    if (body === undefined) return
    body.holders -= 1
    if (body.holders > 0) return
    this.#bodies.delete(memory)
    this.buffers.unpin(view)
    body.lease.release()
    if (memory !== this.#exempt) return
    this.#exempt = undefined
    this.#exemptBytes = 0
  }

  /** Each waiter asks again, and waits again if it is still refused. */
  resumeWaiters(): void {
    if (this.waiters.size === 0) return
    const isOverdrawn = this.pressure === 'overdrawn'
    if (isOverdrawn && !this.#canExceedReserve) return

    const waiters = [...this.waiters].filter(({ isKnownReader }) => isKnownReader || !isOverdrawn)
    for (const waiter of waiters) this.waiters.delete(waiter)
    for (const waiter of waiters) waiter.resume()
  }
}
