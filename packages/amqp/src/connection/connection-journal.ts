/** The log's lines about one connection, each with the names that an operator searches for. */
import type { Log } from '@warren/kernel'
import { foreignProtocol } from './handshake/foreign-protocol.ts'
import type { Handshake } from './handshake/handshake.ts'

export interface ConnectionEnd {
  /** The client said no farewell. */
  readonly wasRunning: boolean
  /** It has sent at least one octet. */
  readonly hasSpoken: boolean
  /** It has come as far as connection.open-ok. */
  readonly wasOpen: boolean
  readonly error: Error | undefined
}

export class ConnectionJournal {
  readonly #log: Log
  readonly #connection: string
  readonly #handshake: Handshake

  constructor(log: Log, connection: string, handshake: Handshake) {
    this.#log = log
    this.#connection = connection
    this.#handshake = handshake
  }

  foreignProtocol(bytes: Buffer): void {
    this.#log.error('client of another protocol', { connection: this.#connection, protocol: foreignProtocol(bytes) })
  }

  handshakeFailed(reason: string): void {
    this.#log.error('handshake failed', { connection: this.#connection, reason })
  }

  handshakeTimedOut(): void {
    this.#log.error('handshake timeout', { connection: this.#connection })
  }

  opened(): void {
    this.#log.info('connection opened', this.#names())
  }

  missedHeartbeats(): void {
    const timeout = `${this.#handshake.tuning.heartbeatSeconds}s`
    this.#log.error('missed heartbeats from client', { connection: this.#connection, timeout })
  }

  failed(reason: string): void {
    this.#log.error('connection error', { ...this.#names(), reason })
  }

  /** By a fault of this program. */
  crashed(error: unknown): void {
    this.#log.error('connection crashed', { connection: this.#connection, error })
  }

  ended({ wasRunning, hasSpoken, wasOpen, error }: ConnectionEnd): void {
    const fields = { ...this.#names(), ...(error === undefined ? {} : { reason: error.message }) }
    if (!hasSpoken) this.#log.debug('connection closed before a byte was sent', fields)
    else if (wasRunning) this.#log.warn('client closed the TCP connection unexpectedly', fields)
    else if (wasOpen) this.#log.info('connection closed', fields)
    else this.#log.debug('connection closed during the handshake', fields)
  }

  #names(): { readonly connection: string; readonly user: string; readonly vhost: string } {
    const { user, vhost } = this.#handshake
    return { connection: this.#connection, user, vhost }
  }
}
