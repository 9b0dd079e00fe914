/**
 * An I/O thread's side of one connection: it passes the socket's input to the main thread's `RingSocket`, and carries
 * out that object's writes and closes. It decides nothing, so even the client's end is answered by the main thread.
 */
import { writeSync } from 'node:fs'
import type { Socket } from 'node:net'
import { type Cause, FREED_BYTES_MIN, freeBuffer } from '@warren/kernel'
import type { DirectWriter, OpenSocket, ReadOptions, SocketEvents } from '../sockets/open-socket.ts'
import { copiesDuringWrite, hasDescriptorsForTransfer, isTransferable } from '../sockets/socket-internals.ts'
import { copyShared } from './ring.ts'
import type { ThreadLink } from './thread-link.ts'
import {
  CREDIT,
  CREDIT_BYTES_MIN,
  DATA,
  DESTROY,
  END,
  type FromThread,
  INCOMPLETE,
  INPUT_WINDOW_BYTES_MIN,
  LAST_DATA,
  LOGIN_ENDED,
  PAUSE,
  PROBE,
  PROGRESS,
  RECALL,
  SYNC,
  type ToThread,
} from './thread-messages.ts'

/** A TLS socket begins a queued write one iteration after the previous one, even if the system accepts both at once. */
const DESTROY_ITERATIONS_MAX = 4
/** Far above one read, so `ws` has assembled such a message in a buffer that has no other use. */
const ASSEMBLED_BYTES_MIN = 1_048_576

export interface RelayHost {
  readonly link: ThreadLink<ToThread, FromThread>
  /** See `ThreadMemory`. */
  readonly inputWindow: Int32Array
  /** The relay has output that the system has not accepted, and needs `reportProgress` until that returns false. */
  watch(relay: SocketRelay): void
  /** Hot path. A WebSocket has read that much into new buffers. */
  allocated(bytes: number): void
  /** The main thread sends no further record that matters. */
  forget(id: number): void
}

export class SocketRelay implements SocketEvents, DirectWriter {
  descriptor = -1
  directBytes = 0
  readonly #host: RelayHost
  readonly #id: number
  readonly #open: OpenSocket
  /** The input for which the main thread has sent no credit yet. */
  #inputBytes = 0
  #pendingBytes = 0
  #isPaused = false
  /** See `PAUSE`. */
  #isPausedByMain = false
  /** The output that the system has accepted, and for which the main thread has no credit yet. */
  #outputBytes = 0
  /** The sizes of the writes in progress. */
  readonly #writes: number[] = []
  #acceptedBytes = 0
  /** After a `PROBE`, each read is followed by a report. */
  #reports: 'none' | 'wanted' | 'scheduled' = 'none'
  #isFinished = false
  /** A WebSocket that read far ahead of its login would hit the size limit for unauthenticated clients. */
  #awaitsLogin: boolean

  constructor(host: RelayHost, id: number, open: OpenSocket) {
    this.#host = host
    this.#id = id
    this.#open = open
    this.#awaitsLogin = open.webSocket !== undefined
  }

  start(options: ReadOptions): void {
    const { socket, webSocket } = this.#open
    socket.allowHalfOpen = true
    if (webSocket === undefined) socket.on('end', () => this.#send(END))
    // `ws` reports a client's error only after it has begun the close.
    else webSocket.deferEnd(() => process.nextTick(() => this.#webSocketEnded()))
    this.#open.read(this, this, options)
    if (this.#isPaused) this.#open.stream.pause()
  }

  /** Hot path. */
  received(chunk: Buffer, bytes: number): void {
    const { link } = this.#host
    const pendingBytes = this.#open.webSocket?.pendingInputBytes ?? 0
    const addedBytes = bytes + Math.max(0, pendingBytes - this.#pendingBytes)
    this.#inputBytes += addedBytes
    this.#pendingBytes = pendingBytes
    if (bytes === 0) link.send(this.#id, DATA, pendingBytes)
    else this.#sendBytes(DATA, chunk, bytes)
    if (this.#open.webSocket !== undefined) {
      if (bytes >= ASSEMBLED_BYTES_MIN) freeBuffer(chunk.buffer)
      this.#host.allocated(addedBytes)
    }
    if (this.#reports === 'wanted') this.#reportSoon()
    this.#updateReading()
  }

  /** The main thread keeps as much as it has memory for. */
  receivedAfterFailure(chunk: Buffer, bytes: number): boolean {
    this.#sendBytes(LAST_DATA, chunk, bytes)
    return true
  }

  closing(cause: Cause, detail: string): void {
    if (!this.#isFinished) this.#host.link.post({ kind: 'closing', id: this.#id, cause, detail })
  }

  closed(error: NodeJS.ErrnoException | undefined, cause: Cause | undefined): void {
    // A paused WebSocket on the main thread is still read, so it finds such a failure at once.
    const isFoundByReading = error?.syscall === 'read' && this.#open.webSocket === undefined
    const failure = error && {
      message: error.message,
      code: error.code,
      isFoundByReading,
      acceptedBytes: this.#outputBytes,
    }
    this.#finish()
    this.#host.link.post({ kind: 'closed', id: this.#id, failure, cause })
  }

  /** Hot path. Takes a record of the main thread. */
  take(kind: number, value: number, start: number, bytes: number): void {
    if (kind === DATA) this.#write(start, bytes)
    else if (kind === CREDIT) this.#credited(value)
    else if (kind === END) this.#end()
    else if (kind === DESTROY) this.destroy(value === 1)
    else if (kind === LOGIN_ENDED) this.#loginEnded(value === 1)
    else if (kind === PROBE) this.#reportSoon()
    else if (kind === RECALL) this.#return()
    else if (kind === PAUSE) this.#setPausedByMain(value === 1)
    // The first callback may still run in the current iteration, after its reads.
    else if (kind === SYNC) setImmediate(() => setImmediate(() => this.#send(SYNC)))
  }

  /** The main thread counts its writes as done, so they get the chance that they would have had there. */
  destroy(resets: boolean, iterations = 0): void {
    if (this.#writes.length > 0 && iterations < DESTROY_ITERATIONS_MAX)
      setImmediate(() => this.destroy(resets, iterations + 1))
    else if (resets) this.#open.reset()
    else this.#open.stream.destroy()
  }

  /** A slow client may need many seconds for one write. Returns false once no write is in progress. */
  reportProgress(): boolean {
    if (this.#writes.length === 0 || this.#isFinished) return false
    const acceptedBytes = this.#open.acceptedBytes(this)
    if (acceptedBytes !== this.#acceptedBytes) this.#send(PROGRESS)
    this.#acceptedBytes = acceptedBytes
    return true
  }

  #sendBytes(kind: number, chunk: Buffer, bytes: number): void {
    const { link } = this.#host
    for (let at = 0; at < bytes; at += link.recordBytesMax)
      link.trySend(this.#id, kind, this.#pendingBytes, chunk, at, Math.min(link.recordBytesMax, bytes - at))
  }

  get #hasWindow(): boolean {
    return this.#inputBytes < (this.#awaitsLogin ? INPUT_WINDOW_BYTES_MIN : Atomics.load(this.#host.inputWindow, 0))
  }

  #loginEnded(isLoggedIn: boolean): void {
    this.#open.loginEnded(isLoggedIn)
    if (!isLoggedIn) return
    this.#awaitsLogin = false
    this.#credited(0)
  }

  #credited(bytes: number): void {
    this.#inputBytes -= bytes
    this.#updateReading()
  }

  #setPausedByMain(isPaused: boolean): void {
    this.#isPausedByMain = isPaused
    this.#updateReading()
  }

  /** Hot path. */
  #updateReading(): void {
    const mustPause = this.#isPausedByMain || !this.#hasWindow
    if (mustPause === this.#isPaused) return
    this.#isPaused = mustPause
    if (mustPause) this.#open.stream.pause()
    else this.#open.stream.resume()
  }

  #webSocketEnded(): void {
    const failure = this.#open.webSocket?.failure
    if (failure !== undefined) this.closing(failure.cause, failure.error.message)
    this.#send(END)
  }

  #reportSoon(): void {
    if (this.#reports === 'scheduled') return
    this.#reports = 'scheduled'
    setImmediate(() => {
      const { tlsRecords, webSocket } = this.#open
      this.#reports = 'wanted'
      this.#send(INCOMPLETE, Number(tlsRecords?.isIncomplete() === true || webSocket?.hasIncompleteInput === true))
    })
  }

  /** Hot path. */
  #write(start: number, bytes: number): void {
    const { socket, webSocket, stream } = this.#open
    const ring = this.#host.link.incomingBytes
    webSocket?.setWithinMessage(bytes > 0)
    const written = this.#writeNow(socket, ring, start, bytes)
    if (written === bytes) return

    const restBytes = bytes - written
    if (this.#writes.push(restBytes) === 1) this.#host.watch(this)
    if (copiesDuringWrite(socket, restBytes)) {
      stream.write(ring.subarray(start + written, start + bytes), this.#written)
      return
    }

    const isFreed = restBytes >= FREED_BYTES_MIN
    const rest = isFreed ? Buffer.allocUnsafeSlow(restBytes) : Buffer.allocUnsafe(restBytes)
    copyShared(rest, 0, ring, start + written, restBytes)
    stream.write(rest, (error?: Error | null) => {
      if (isFreed && !error) freeBuffer(rest.buffer)
      this.#written(error)
    })
  }

  #writeNow(socket: Socket, ring: Buffer, start: number, bytes: number): number {
    // A destroyed socket has closed its descriptor, whose number may belong to another connection by now.
    if (this.descriptor < 0 || this.#writes.length > 0 || socket.destroyed) return 0
    let written: number
    try {
      written = writeSync(this.descriptor, ring, start, bytes)
    } catch {
      return 0 // The socket is full or broken. Its `write` waits, or reports the error.
    }
    this.directBytes += written
    this.#sent(written)
    return written
  }

  readonly #written = (error?: Error | null): void => {
    const bytes = this.#writes.shift() ?? 0
    if (!error) this.#sent(bytes)
  }

  #sent(bytes: number): void {
    this.#outputBytes += bytes
    if (this.#outputBytes < CREDIT_BYTES_MIN) return
    this.#send(CREDIT, this.#outputBytes)
    this.#outputBytes = 0
  }

  #end(): void {
    this.descriptor = -1
    this.#open.stream.end()
  }

  #return(): void {
    const { link } = this.#host
    const { socket, isPlain } = this.#open
    const id = this.#id
    const isIdle = !this.#isPaused && this.#writes.length === 0 && isTransferable(socket)
    if (!isPlain || !isIdle || !hasDescriptorsForTransfer()) {
      link.post({ kind: 'returned', id, socket: undefined })
      return
    }
    const reason = link.postSocket({ kind: 'returned', id, socket })
    if (reason === undefined) {
      this.#finish()
      return
    }
    link.post({ kind: 'returned', id, socket: undefined })
    link.post({ kind: 'transferFailed', reason })
  }

  #send(kind: number, value = 0): void {
    if (!this.#isFinished) this.#host.link.send(this.#id, kind, value)
  }

  #finish(): void {
    this.#isFinished = true
    this.#host.forget(this.#id)
  }
}
