/** The input of a `RingSocket`: passed on at once, or held during a pause. It returns the I/O thread's credit. */
import type { SocketEvents } from '../sockets/open-socket.ts'
import { copyShared, RECORD_BYTES_MAX } from './ring.ts'
import type { ThreadLeases, ThreadMemory } from './thread-memory.ts'
import { CREDIT_BYTES_MIN } from './thread-messages.ts'

/** Protocols get private memory, because they would copy shared memory slowly. */
const READ_BUFFER = Buffer.allocUnsafeSlow(RECORD_BYTES_MAX)

/** `growthBytes` is the growth of the incomplete message on the I/O thread, which the protocol has not charged yet. */
type Block = { readonly buffer: Buffer; bytes: number; growthBytes: number }

export class RingInput {
  /** The size of the incomplete WebSocket message on the I/O thread. */
  pendingBytes = 0
  readonly #memory: ThreadMemory
  #leases: ThreadLeases
  readonly #held: Block[] = []
  #heldBytes = 0
  /** The input that has arrived, including the held blocks, and for which the thread has no credit yet. */
  #uncreditedBytes = 0

  constructor(memory: ThreadMemory) {
    this.#memory = memory
    this.#leases = memory.nodeLeases
  }

  get isEmpty(): boolean {
    return this.#held.length === 0
  }

  get heldBytes(): number {
    return this.#heldBytes
  }

  chargeTo(leases: ThreadLeases): void {
    for (const { buffer, growthBytes } of this.#held) {
      this.#leases.input.shrink(buffer.length + growthBytes)
      leases.input.grow(buffer.length + growthBytes)
    }
    this.#leases = leases
  }

  /**
   * Hot path. Counts a record as the I/O thread has done: the growth of an incomplete message takes memory too. Returns
   * that growth.
   */
  arrived(bytes: number, pendingBytes: number): number {
    const growthBytes = Math.max(0, pendingBytes - this.pendingBytes)
    this.#uncreditedBytes += bytes + growthBytes
    this.pendingBytes = pendingBytes
    return growthBytes
  }

  /** Hot path. */
  pass(events: SocketEvents, ring: Buffer, start: number, bytes: number): void {
    copyShared(READ_BUFFER, 0, ring, start, bytes)
    events.received(READ_BUFFER, bytes)
  }

  /** Returns whether more is wanted. */
  passAfterFailure(events: SocketEvents, ring: Buffer, start: number, bytes: number): boolean {
    copyShared(READ_BUFFER, 0, ring, start, bytes)
    return events.receivedAfterFailure(READ_BUFFER, bytes)
  }

  /** A record without bytes is held too, because it counts as a heartbeat. */
  hold(ring: Buffer, start: number, bytes: number, growthBytes: number): void {
    let block = this.#held.at(-1)
    if (block === undefined || block.bytes + bytes > block.buffer.length) {
      block = { buffer: this.#memory.take(this.#leases, bytes), bytes: 0, growthBytes: 0 }
      this.#held.push(block)
    }
    copyShared(block.buffer, block.bytes, ring, start, bytes)
    block.bytes += bytes
    this.#heldBytes += bytes
    block.growthBytes += growthBytes
    if (growthBytes > 0) this.#memory.inputChanged(this.#leases, growthBytes)
  }

  /** Passes the oldest block to `use`, and returns its size. */
  shift(use: (chunk: Buffer, bytes: number) => void): number {
    const block = this.#held.shift()
    if (block === undefined) return 0
    this.#heldBytes -= block.bytes
    const leases = this.#leases // A login during `use` moves only the remaining blocks to the vhost.
    if (block.growthBytes > 0) this.#memory.inputChanged(leases, -block.growthBytes)
    use(block.buffer, block.bytes)
    this.#memory.giveBack(leases, block.buffer)
    return block.bytes
  }

  discard(): void {
    while (!this.isEmpty) this.shift(() => undefined)
  }

  /** The thread counts from zero again, so the held input earns no credit. */
  forgetCredit(): void {
    this.#uncreditedBytes = 0
  }

  /** Hot path. Returns the credit to send now, or 0. */
  takeCredit(): number {
    const bytes = this.#uncreditedBytes - this.#heldBytes
    if (bytes < CREDIT_BYTES_MIN) return 0
    this.#uncreditedBytes = this.#heldBytes
    return bytes
  }
}
