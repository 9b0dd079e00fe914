// One end of a TCP connection on virtual time. Its buffers have no limit, so a write never waits.
import { Duplex } from 'node:stream'

const READ_BYTES = 65_536

/** Runs an action after the latency. A stalled process runs it when it continues, and a killed one never. */
export type Later = (action: () => void) => void

export class VirtualSocket extends Duplex {
  readonly remoteAddress = '127.0.0.1'
  readonly localAddress = '127.0.0.1'
  remotePort = 0
  localPort = 0
  bytesWritten = 0
  peer: VirtualSocket | undefined = undefined
  readonly #later: Later
  #unread: Buffer[] = []
  /** How the peer has ended the connection. The reader learns of it after the unread bytes. */
  #ending: 'fin' | 'reset' | undefined = undefined
  #isReadDue = false
  #isClosed = false

  constructor(later: Later) {
    super({ allowHalfOpen: false })
    this.#later = later
    this.on('resume', () => this.#readLater())
  }

  setNoDelay(): this {
    return this
  }

  setKeepAlive(): this {
    return this
  }

  resetAndDestroy(): this {
    this.#send('reset')
    return this.destroy()
  }

  /** Resets both ends, as a load balancer does. */
  breakConnection(): void {
    this.#send('reset')
    this.#receive('reset')
  }

  /** Closes the socket without an event at this end, as the operating system does for a killed process. */
  closeDescriptor(): void {
    this.#send(this.#unread.length > 0 ? 'reset' : 'fin')
    this.#isClosed = true
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error) => void): void {
    if (this.#ending === 'reset') {
      done(socketError('EPIPE'))
      return
    }
    this.bytesWritten += chunk.length
    this.#send(Buffer.from(chunk)) // The writer may reuse its buffer.
    done()
  }

  override _final(done: () => void): void {
    this.#send('fin')
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.closeDescriptor()
    this.#later(() => done(error))
  }

  #send(segment: Buffer | 'fin' | 'reset'): void {
    if (this.#isClosed || this.peer === undefined) return
    if (!this.peer.#isClosed) this.peer.#receive(segment)
    else if (typeof segment !== 'string') this.#receive('reset')
  }

  #receive(segment: Buffer | 'fin' | 'reset'): void {
    if (typeof segment !== 'string') this.#unread.push(segment)
    else if (this.#ending !== 'reset') this.#ending = segment
    this.#readLater()
  }

  #readLater(): void {
    if (this.#isReadDue) return
    this.#isReadDue = true
    this.#later(() => {
      this.#isReadDue = false
      this.#readOnce()
    })
  }

  #readOnce(): void {
    // A stream with a listener for `readable` counts as paused, although its owner reads.
    if (this.#isClosed || (this.isPaused() && this.listenerCount('readable') === 0)) return
    if (this.#unread.length > 0) {
      const bytes = Buffer.concat(this.#unread)
      this.#unread = bytes.length > READ_BYTES ? [bytes.subarray(READ_BYTES)] : []
      if (this.#unread.length > 0 || this.#ending !== undefined) this.#readLater()
      this.push(bytes.subarray(0, READ_BYTES))
    } else if (this.#ending === 'fin') this.push(null)
    else if (this.#ending === 'reset') this.destroy(socketError('ECONNRESET'))
  }
}

export function socketError(code: string): Error {
  return Object.assign(new Error(code), { code })
}
