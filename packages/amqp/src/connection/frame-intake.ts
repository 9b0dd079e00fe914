/**
 * Octets in, frames out: the protocol header first, then frames, one by one to `dispatch`. While the handshake waits for an
 * answer, frames are kept.
 */
import { type FrameError, FrameScanner, type ProtocolHeaderOutcome, ProtocolHeaderReader } from '@warren/codec'
import { Backlog } from '../channel/backlog.ts'

export interface FrameIntakeOptions {
  /** Largest frame before tune-ok. */
  readonly loginFrameBytesMax: number
  /** Largest frame there may ever be. */
  readonly frameBytesMax: number
  /** The header has come, whole: `bytes`. */
  readonly greeted: (outcome: ProtocolHeaderOutcome, bytes: Buffer) => void
  readonly dispatch: (scanner: FrameScanner) => void
}

export class FrameIntake {
  receivedBytes = 0
  receivedChunks = 0
  /** Whether anything came since it was last set false. */
  hasReceived = false
  readonly #header = new ProtocolHeaderReader()
  readonly #scanner: FrameScanner
  readonly #backlog: Backlog
  readonly #greeted: FrameIntakeOptions['greeted']
  readonly #dispatch: (scanner: FrameScanner) => void
  #holds = 0

  constructor(options: FrameIntakeOptions) {
    this.#scanner = new FrameScanner(options.loginFrameBytesMax)
    this.#backlog = new Backlog(options.frameBytesMax)
    this.#greeted = options.greeted
    this.#dispatch = options.dispatch
  }

  get frameBytesMax(): number {
    return this.#scanner.frameBytesMax
  }

  set frameBytesMax(bytes: number) {
    this.#scanner.frameBytesMax = bytes
  }

  /** Set after a framing error; nothing is read from then on. */
  get error(): FrameError | undefined {
    return this.#scanner.error
  }

  /** Frames that come from now on are kept until each hold has been followed by `resume`. */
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

  /** The octets of `chunk` from 0 to `length`. */
  receive(chunk: Buffer, length: number): void {
    const scanner = this.#scanner
    if (scanner.error !== undefined || this.#header.outcome === 'refused') return
    this.receivedBytes += length
    this.receivedChunks += 1
    this.hasReceived = true
    const start = this.#header.outcome === 'accepted' ? 0 : this.#receiveHeader(chunk, length)
    if (start === length || this.#header.outcome !== 'accepted') return
    scanner.feed(chunk, length, start)
    while (scanner.next() !== 0) {
      if (this.#holds > 0 || !this.#backlog.isEmpty) this.#backlog.append(scanner)
      else this.#dispatch(scanner)
    }
  }

  #receiveHeader(chunk: Buffer, length: number): number {
    const taken = this.#header.feed(chunk, length)
    const { outcome, bytes } = this.#header
    if (outcome !== 'incomplete') this.#greeted(outcome, bytes)
    return taken
  }
}
