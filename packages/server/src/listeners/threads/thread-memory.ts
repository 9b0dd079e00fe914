/**
 * Charges the data between the main thread and the I/O threads to the memory shares, and sizes the windows that limit it.
 *
 * THREADMEMORY-1 The input that waits for a paused connection is charged to `waitingInput`, and the output that a thread has
 * not passed to the operating system is charged to `output`. After a login, both count towards the client's vhost.
 * The waiting input includes what a thread has added to an incomplete WebSocket message meanwhile.
 * THREADMEMORY-2 The windows shrink to a few KiB before that memory takes a quarter of its share. A connection that is blocked,
 * or whose client does not read, then holds little more than it would on the main thread.
 * THREADMEMORY-3 A window is exceeded by one read, so it cannot bound many paused connections. A thread therefore stops
 * reading a connection whose pause lasts, and at once while the input window is at its minimum.
 */
import type { Account, Lease } from '@warren/resources'
import { RECORD_BYTES_MAX } from './ring.ts'
import { CREDIT_BYTES_MIN, INPUT_WINDOW_BYTES_MIN } from './thread-messages.ts'

/** Two reads, so that a thread reads the next one while the main thread processes the first. */
const WINDOW_BYTES_MAX = 2 * RECORD_BYTES_MAX
/** One TLS record. */
const OUTPUT_WINDOW_BYTES_MIN = 16_384
const SHARE_PART = 1 / 8
/** One connection may take this part of the memory that is left for all. */
const WINDOW_PART = 1 / 4
/** More than the socket buffers hold. Such readers have a second part, so that stalled clients do not slow them down. */
const PROVEN_BYTES = 16_777_216
/** Unless memory is scarce, blocks have these sizes, so that they can be reused. */
const BLOCK_BYTES = [4_096, 16_384, 65_536, RECORD_BYTES_MAX] as const
const POOLED_BLOCKS_MAX = 8

/** The leases that the connections of one account share. */
export type ThreadLeases = { readonly input: Lease; readonly output: Lease }

export class ThreadMemory {
  /** One word, which all threads read: the input that a connection may send before the main thread has taken it. */
  readonly inputWindow = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  /** During a memory alarm the input window is at its minimum. */
  hasAlarm = false
  /** For the connections that have not logged in. */
  readonly nodeLeases: ThreadLeases
  readonly #shares: Account['node']['shares']
  readonly #leases = new WeakMap<Account, ThreadLeases>()
  /** The totals of all leases. */
  #inputBytes = 0
  #outputBytes = 0
  readonly #pools = new Map<number, Buffer[]>(BLOCK_BYTES.map((bytes) => [bytes, []]))

  constructor(account: Account) {
    this.#shares = account.node.shares
    this.nodeLeases = this.leasesOf(account)
    this.updateInputWindow()
  }

  /** Hot path. The input window is at its minimum. */
  get isScarce(): boolean {
    return this.inputWindow[0] === INPUT_WINDOW_BYTES_MIN
  }

  leasesOf(account: Account): ThreadLeases {
    return this.#leases.getOrInsertComputed(account, () => ({
      input: account.lease('waitingInput'),
      output: account.lease('output'),
    }))
  }

  /** Returns a block for at least `bytes` of input, which is charged until `giveBack`. */
  take(leases: ThreadLeases, bytes: number): Buffer {
    const size = this.isScarce ? Math.max(bytes, BLOCK_BYTES[0]) : (BLOCK_BYTES.find((each) => each >= bytes) ?? bytes)
    this.inputChanged(leases, size)
    return this.#pools.get(size)?.pop() ?? Buffer.allocUnsafeSlow(size)
  }

  giveBack(leases: ThreadLeases, block: Buffer): void {
    this.inputChanged(leases, -block.length)
    const pool = this.#pools.get(block.length)
    if (pool !== undefined && pool.length < POOLED_BLOCKS_MAX) pool.push(block)
  }

  inputChanged(leases: ThreadLeases, changeBytes: number): void {
    leases.input.grow(changeBytes)
    this.#inputBytes += changeBytes
    this.updateInputWindow()
  }

  /** Call it also after the share may have changed. */
  updateInputWindow(): void {
    const freeBytes = this.#shares.waitingInput.limitBytes * SHARE_PART - this.#inputBytes
    Atomics.store(this.inputWindow, 0, windowBytes(this.hasAlarm ? 0 : freeBytes, INPUT_WINDOW_BYTES_MIN))
  }

  /** Hot path. `acceptedBytes` is the output that the connection's socket has taken so far. */
  outputWindowBytes(acceptedBytes: number): number {
    const part = acceptedBytes >= PROVEN_BYTES ? 2 * SHARE_PART : SHARE_PART
    return windowBytes(this.#shares.output.limitBytes * part - this.#outputBytes, OUTPUT_WINDOW_BYTES_MIN)
  }

  /** Hot path. A connection's output without credit has changed. Less than a step of credit has usually been sent. */
  outputChanged(leases: ThreadLeases, oldBytes: number, newBytes: number): void {
    const change = (newBytes < CREDIT_BYTES_MIN ? 0 : newBytes) - (oldBytes < CREDIT_BYTES_MIN ? 0 : oldBytes)
    if (change === 0) return
    leases.output.grow(change)
    this.#outputBytes += change
  }
}

function windowBytes(freeBytes: number, bytesMin: number): number {
  return Math.max(bytesMin, Math.min(WINDOW_BYTES_MAX, Math.floor(freeBytes * WINDOW_PART)))
}
