/**
 * The main thread's stand-in for a socket that an I/O thread owns. The rings and that thread act as a further socket
 * buffer in each direction, so `SocketTransport` treats it like a TCP socket.
 *
 * RINGSOCKET-1 Input arrives in order, and not during a pause. The client's end, and a failure that only a read would
 * have found, wait behind it. Any output ends that wait for a socket that has closed.
 * RINGSOCKET-2 A write is done when the ring has its bytes. An end follows all output, and a destroy follows the output
 * that is done.
 * RINGSOCKET-3 The close is reported once, and no event comes during a call from the protocol.
 */
import { type Cause, Fifo } from '@warren/kernel'
import type { Account } from '@warren/resources'
import type { SocketEvents } from '../sockets/open-socket.ts'
import { RECORD_BYTES_MAX } from './ring.ts'
import { RingInput } from './ring-input.ts'
import type { ThreadLink } from './thread-link.ts'
import type { ThreadLeases, ThreadMemory } from './thread-memory.ts'
import {
  CREDIT,
  DATA,
  DESTROY,
  END,
  type FromThread,
  INCOMPLETE,
  LAST_DATA,
  LOGIN_ENDED,
  PAUSE,
  PROBE,
  PROGRESS,
  RECALL,
  type SocketFailure,
  SYNC,
  type ToThread,
} from './thread-messages.ts'

/** As in `ws`: the time for which a WebSocket client that has closed may leave the node's output unread. */
const CLOSE_TIMEOUT_MS = 30_000

/** The main thread's side of one I/O thread. */
export interface RingHost {
  readonly link: ThreadLink<FromThread, ToThread>
  readonly memory: ThreadMemory
  /** The sockets that wait for space in the ring, and then need `pump`. */
  readonly waitingForRing: Set<RingSocket>
  /** The socket has paused, and needs `stopReading` soon. */
  paused(socket: RingSocket): void
}

/** A discarded write has no buffer, and is done after the writes before it. */
type Write = { readonly buffer: Buffer | undefined; at: number; readonly done: () => void }
type Close = { readonly error: Error | undefined; readonly cause: Cause | undefined }

export class RingSocket {
  readonly id: number
  destroyed = false
  /** As for a TCP socket: unless it is set, the client's end also ends the output. */
  allowHalfOpen = false
  readableEnded = false
  /** A write after the client's close is then discarded, because the answer to that close must still be sent. */
  isWebSocket = false
  /** Changes whenever the operating system accepts output. */
  outputProgress = 0
  readonly #host: RingHost
  readonly #events: SocketEvents
  readonly #input: RingInput
  #leases: ThreadLeases
  #isPaused = false
  /** The I/O thread has been sent `PAUSE`. */
  #isThreadPaused = false
  #sync: 'none' | 'sent' | 'answered' = 'none'
  #closeTimer: NodeJS.Timeout | undefined = undefined
  #isReleaseScheduled = false
  #isIncomplete = false
  #hasClientEnded = false
  /** FINISH-1. False once the remaining input of a failed socket has been refused. */
  #wantsLastInput = true
  /** Created on first use, because most writes fit into the window. */
  #writes: Fifo<Write> | undefined = undefined
  #uncreditedBytes = 0
  #creditedBytes = 0
  #output: 'open' | 'ending' | 'ended' = 'open'
  #resets = false
  /** The socket is on its way to the main thread, so the I/O thread would miss any record. */
  #isRecalled = false
  /** Set when the I/O thread has closed the socket. */
  #close: Close | undefined = undefined
  /** The close no longer waits for the end of a pause. */
  #isCloseDue = false
  #isReported = false

  constructor(host: RingHost, id: number, events: SocketEvents) {
    this.id = id
    this.#host = host
    this.#events = events
    this.#input = new RingInput(host.memory)
    this.#leases = host.memory.nodeLeases
  }

  get pendingInputBytes(): number {
    return this.#input.pendingBytes
  }

  /** See `Transport`. */
  get queuedInputBytes(): number {
    return this.#input.heldBytes
  }

  /** See `Transport`. The main thread cannot see how far the I/O thread is behind, and must ask with `hasCaughtUp`. */
  get isInputDelayed(): boolean {
    return true
  }

  /** See `Transport`. */
  hasCaughtUp(): boolean {
    const hasCaughtUp = (this.#sync === 'answered' || this.#isGone) && this.#input.isEmpty
    if (this.#sync !== 'sent') {
      this.#send(SYNC)
      this.#sync = this.#isRecalled ? 'none' : 'sent'
    }
    return hasCaughtUp
  }

  /** The I/O thread answers later, so the result is that of the previous call or of the last input since. */
  get hasIncompleteInput(): boolean {
    this.#send(PROBE)
    return this.#isIncomplete || this.#input.pendingBytes > 0 || !this.#input.isEmpty
  }

  /** Nothing waits in either direction, and neither has ended. */
  get isIdle(): boolean {
    const isOpen = !this.#isGone && !this.#hasClientEnded && this.#output === 'open'
    return isOpen && !this.#isPaused && this.#input.isEmpty && !this.#hasWrites
  }

  get #isGone(): boolean {
    return this.destroyed || this.#close !== undefined
  }

  get #hasWrites(): boolean {
    return this.#writes !== undefined && this.#writes.size > 0
  }

  /** Hot path. Takes a record of the I/O thread. */
  take(kind: number, value: number, start: number, bytes: number): void {
    if (kind === CREDIT) this.#credited(value)
    else if (this.destroyed) return
    else if (kind === DATA) this.#received(value, start, bytes)
    else if (kind === INCOMPLETE) this.#isIncomplete = value === 1
    else if (kind === SYNC) this.#sync = 'answered'
    else if (kind === PROGRESS) this.outputProgress += 1
    else if (kind === LAST_DATA) this.#receivedAfterFailure(start, bytes)
    else if (kind === END) {
      this.#hasClientEnded = true
      this.#releaseSoon()
    }
  }

  /** The I/O thread has closed the socket, and sends nothing further. */
  closed(failure: SocketFailure | undefined, cause: Cause | undefined): void {
    const error = failure && Object.assign(new Error(failure.message), { code: failure.code })
    this.#close = { error, cause }
    this.#isRecalled = false
    const hasLostOutput = this.#hasWrites || this.#uncreditedBytes > (failure?.acceptedBytes ?? 0)
    this.#isCloseDue = failure?.isFoundByReading !== true || hasLostOutput || this.#output !== 'open'
    this.#setUncredited(0)
    this.pump()
    this.#releaseSoon()
  }

  pause(): void {
    if (this.#isPaused) return
    this.#isPaused = true
    this.#host.paused(this)
  }

  /** THREADMEMORY-3. If the socket is still paused, its further input stays with the operating system. */
  stopReading(): void {
    if (!this.#isPaused || this.#isThreadPaused || this.#isRecalled) return
    this.#isThreadPaused = true
    this.#send(PAUSE, 1)
  }

  resume(): void {
    this.#isPaused = false
    if (this.#isThreadPaused) this.#send(PAUSE, 0)
    this.#isThreadPaused = false
    this.#sendCredit()
    if (!this.#input.isEmpty || this.#hasClientEnded || this.#close !== undefined) this.#releaseSoon()
  }

  /** THREADMEMORY-1. Moves the connection's present and future memory to the account of its vhost. */
  chargeTo(account: Account): void {
    const outputBytes = this.#uncreditedBytes
    this.#setUncredited(0)
    this.#leases = this.#host.memory.leasesOf(account)
    this.#setUncredited(outputBytes)
    this.#input.chargeTo(this.#leases)
  }

  loginEnded(isLoggedIn: boolean): void {
    this.#send(LOGIN_ENDED, Number(isLoggedIn))
  }

  #received(pendingBytes: number, start: number, bytes: number): void {
    const input = this.#input
    const ring = this.#host.link.incomingBytes
    const growthBytes = input.arrived(bytes, pendingBytes)
    this.#isIncomplete = false
    if (this.#isPaused || !input.isEmpty) {
      input.hold(ring, start, bytes, growthBytes)
      return
    }
    input.pass(this.#events, ring, start, bytes)
    this.#sendCredit()
  }

  /** Hot path. A protocol that pauses may keep its last chunk, so that chunk still counts towards the window. */
  #sendCredit(): void {
    if (this.#isPaused || this.#isRecalled) return
    const bytes = this.#input.takeCredit()
    if (bytes > 0) this.#send(CREDIT, bytes)
  }

  #receivedAfterFailure(start: number, bytes: number): void {
    this.#passHeldAfterFailure()
    if (!this.#wantsLastInput || this.destroyed) return
    this.#wantsLastInput = this.#input.passAfterFailure(this.#events, this.#host.link.incomingBytes, start, bytes)
  }

  #passHeldAfterFailure(): void {
    while (!this.#input.isEmpty) {
      this.#input.shift((chunk, bytes) => {
        if (this.#wantsLastInput && !this.destroyed)
          this.#wantsLastInput = this.#events.receivedAfterFailure(chunk, bytes)
      })
    }
  }

  #releaseSoon(): void {
    if (this.#isReleaseScheduled || this.#isReported) return
    this.#isReleaseScheduled = true
    setImmediate(() => {
      this.#isReleaseScheduled = false
      this.#release()
    })
  }

  /** RINGSOCKET-1. Passes on one read, and after the last one the end or the close. */
  #release(): void {
    const input = this.#input
    for (let total = 0; total < RECORD_BYTES_MAX && !input.isEmpty && !this.#isPaused && !this.destroyed;)
      total += input.shift((chunk, bytes) => this.#events.received(chunk, bytes))
    this.#sendCredit()
    const hasMore = !input.isEmpty && !this.destroyed
    if (hasMore && !this.#isPaused) this.#releaseSoon()
    else if (this.destroyed || this.#isCloseDue || (this.#close !== undefined && !this.#isPaused)) this.#report()
    else if (this.#hasClientEnded && !this.readableEnded && !this.#isPaused) {
      this.readableEnded = true
      if (!this.allowHalfOpen) this.end()
    }
  }

  #report(): void {
    if (this.#isReported) return
    this.#isReported = true
    clearTimeout(this.#closeTimer)
    this.#passHeldAfterFailure()
    const close = this.destroyed ? undefined : this.#close
    this.destroyed = true
    this.#events.closed(close?.error, close?.cause)
  }

  /** Hot path. Returns the bytes that the ring has accepted. */
  writeNow(buffer: Buffer, bytes: number): number {
    if (this.#isGone || this.#isRecalled || this.#output !== 'open' || this.#hasWrites) return 0
    return this.#put(buffer, 0, bytes)
  }

  /** An empty buffer marks the end of a WebSocket message. */
  write(buffer: Buffer, done: () => void): void {
    const isLate = this.#output !== 'open'
    if (isLate && this.readableEnded && !this.#isGone) {
      // A TCP socket fails likewise. Otherwise a consumer without acknowledgements would keep losing messages.
      if (!this.isWebSocket) this.destroy()
      else this.#closeTimer ??= setTimeout(() => this.destroy(), CLOSE_TIMEOUT_MS).unref()
    }
    this.#writes ??= new Fifo()
    this.#writes.push({ buffer: isLate || this.destroyed ? undefined : buffer, at: 0, done })
    this.#hurryClose()
    if (this.#writes.size === 1) this.pump()
  }

  end(): void {
    if (this.#output !== 'open') return
    this.#output = 'ending'
    this.#hurryClose()
    this.pump()
  }

  /** With `resets`, the client gets a TCP reset. */
  destroy(resets = false): void {
    if (this.destroyed) return
    this.#resets = resets
    this.#send(DESTROY, Number(resets))
    this.destroyed = true
    this.#input.discard()
    this.pump()
    this.#releaseSoon()
  }

  /** RINGSOCKET-2. Sends the queued output as far as the window and the ring allow, and then the end. */
  pump(): void {
    if (this.#isRecalled) return
    this.#sendWrites(this.#isGone)
    if (this.#hasWrites) return
    if (this.#output !== 'ending') return
    this.#output = 'ended'
    this.#send(END)
  }

  #sendWrites(discards: boolean): void {
    for (let write = this.#writes?.peek(); write !== undefined; write = this.#writes?.peek()) {
      const { buffer } = write
      if (buffer !== undefined && !discards) {
        if (buffer.length === 0) this.#send(DATA)
        else write.at += this.#put(buffer, write.at, buffer.length - write.at)
        if (write.at < buffer.length) return
      }
      this.#writes?.shift()
      process.nextTick(write.done)
    }
  }

  #put(buffer: Buffer, start: number, bytes: number): number {
    const { link, memory, waitingForRing } = this.#host
    const windowBytes = memory.outputWindowBytes(this.#creditedBytes) - this.#uncreditedBytes
    const allowedBytes = Math.min(bytes, windowBytes)
    let sentBytes = 0
    while (sentBytes < allowedBytes) {
      const part = Math.min(allowedBytes - sentBytes, link.recordBytesMax)
      if (!link.trySend(this.id, DATA, 0, buffer, start + sentBytes, part)) {
        waitingForRing.add(this)
        break
      }
      sentBytes += part
    }
    this.#setUncredited(this.#uncreditedBytes + sentBytes)
    return sentBytes
  }

  #credited(bytes: number): void {
    this.#setUncredited(this.#uncreditedBytes - bytes)
    this.#creditedBytes += bytes
    this.outputProgress += 1
    this.pump()
  }

  #setUncredited(bytes: number): void {
    this.#host.memory.outputChanged(this.#leases, this.#uncreditedBytes, bytes)
    this.#uncreditedBytes = bytes
  }

  #hurryClose(): void {
    if (this.#close === undefined) return
    this.#isCloseDue = true
    this.#releaseSoon()
  }

  #send(kind: number, value = 0): void {
    if (!this.#isGone && !this.#isRecalled) this.#host.link.send(this.id, kind, value)
  }

  /** Asks the I/O thread for an idle plain socket. Output waits until `stays` or `left`. */
  recall(): void {
    if (this.#isRecalled) return
    this.#send(RECALL)
    this.#isRecalled = !this.#isGone
  }

  /** The I/O thread has kept the socket, or has got it again and therefore `hasNewWindows`. */
  stays(hasNewWindows: boolean): void {
    this.#isRecalled = false
    if (hasNewWindows) {
      this.#setUncredited(0)
      this.#input.forgetCredit()
      this.#sync = 'none'
    }
    if (this.destroyed) {
      this.#sendWrites(false) // Without the recall, this output would have preceded the destroy.
      this.#host.link.send(this.id, DESTROY, Number(this.#resets))
    }
    this.stopReading()
    this.#sendCredit()
    this.pump()
  }

  /** The connection continues on the main thread with its own socket. */
  left(): void {
    this.#setUncredited(0)
    this.destroyed = true
    this.#isReported = true
  }
}
