/**
 * Splits a connection's input into the protocol header and frames, and passes each frame to `dispatch`. Frames are
 * buffered while the input is held, for example during authentication or a resource alarm.
 */
import {
  CONNECTION_CLOSE,
  FRAME_METHOD,
  type FrameError,
  FrameScanner,
  type ProtocolHeaderOutcome,
  ProtocolHeaderReader,
  readMethodId,
} from '@warren/codec'
import type { Account, Lease } from '@warren/session'
import { Backlog } from '../channel/backlog.ts'

interface FrameIntakeOptions {
  readonly account: Account
  /** Largest frame before tune-ok. */
  readonly loginFrameBytesMax: number
  /** The largest frame that the server offers to accept. */
  readonly frameBytesMax: number
  /** Called once the protocol header is complete. */
  readonly headerReceived: (outcome: ProtocolHeaderOutcome, bytes: Buffer) => void
  readonly dispatch: (scanner: FrameScanner) => void
}

export class FrameIntake {
  /** A connection.close has been buffered. */
  hasHeldClose = false
  readonly #header = new ProtocolHeaderReader()
  readonly #scanner: FrameScanner
  readonly #backlog: Backlog
  readonly #headerReceived: FrameIntakeOptions['headerReceived']
  readonly #dispatch: (scanner: FrameScanner) => void
  /** Pays for the part of an incomplete frame that the scanner holds. */
  readonly #lease: Lease
  #holds = 0

  constructor(options: FrameIntakeOptions) {
    this.#scanner = new FrameScanner(options.loginFrameBytesMax)
    this.#backlog = new Backlog(options.frameBytesMax, options.account)
    this.#lease = options.account.lease('input')
    this.#headerReceived = options.headerReceived
    this.#dispatch = options.dispatch
  }

  get frameBytesMax(): number {
    return this.#scanner.frameBytesMax
  }

  set frameBytesMax(bytes: number) {
    this.#scanner.frameBytesMax = bytes
  }

  /** Set after a framing error. All further input is ignored. */
  get error(): FrameError | undefined {
    return this.#scanner.error
  }

  /** Buffers further frames until each hold has been followed by `resume`. */
  hold(): void {
    this.#holds += 1
  }

  /** Ends one hold, and dispatches the buffered frames until another hold begins. */
  resume(): void {
    this.#holds = Math.max(0, this.#holds - 1)
    while (this.#holds === 0) {
      const scanner = this.#backlog.next()
      if (scanner === undefined) return
      this.#dispatch(scanner)
    }
  }

  /** Ends all holds, because a closing connection has to reach the client's close-ok. */
  free(): void {
    this.#holds = 0
    this.resume()
  }

  receive(chunk: Buffer, length: number): void {
    const scanner = this.#scanner
    if (scanner.error !== undefined || this.#header.outcome === 'refused') return
    const start = this.#header.outcome === 'accepted' ? 0 : this.#receiveHeader(chunk, length)
    if (start === length || this.#header.outcome !== 'accepted') return
    scanner.feed(chunk, length, start)
    while (scanner.next() !== 0) {
      if (this.#holds > 0 || !this.#backlog.isEmpty) this.#buffer(scanner)
      else this.#dispatch(scanner)
    }
    this.#lease.resize(scanner.pendingBytes)
  }

  /** Discards the buffered input of a connection that has closed. */
  clear(): void {
    this.#backlog.clear()
    this.#lease.resize(0)
  }

  #buffer(scanner: FrameScanner): void {
    const { type, channel, buffer, payloadStart, payloadEnd } = scanner
    if (channel === 0 && type === FRAME_METHOD && readMethodId(buffer, payloadStart, payloadEnd) === CONNECTION_CLOSE)
      this.hasHeldClose = true
    this.#backlog.append(scanner)
  }

  #receiveHeader(chunk: Buffer, length: number): number {
    const taken = this.#header.feed(chunk, length)
    const { outcome, bytes } = this.#header
    if (outcome !== 'incomplete') this.#headerReceived(outcome, bytes)
    return taken
  }
}
