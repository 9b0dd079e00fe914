/** The log lines about one connection. */
import type { Log, LogFields } from '@warren/kernel'
import type { ClientConnection } from '@warren/session'
import { foreignProtocol } from './foreign-protocol.ts'

interface ConnectionEnd {
  /** The client did not send connection.close. */
  readonly wasRunning: boolean
  /** The client has sent at least one byte. */
  readonly hasSentBytes: boolean
  /** The handshake was completed. */
  readonly wasOpen: boolean
  readonly error: Error | undefined
}

export class ConnectionJournal {
  readonly #log: Log
  readonly #connection: string
  readonly #client: ClientConnection

  constructor(log: Log, client: ClientConnection) {
    this.#log = log
    this.#connection = client.name
    this.#client = client
  }

  foreignProtocol(bytes: Buffer): void {
    this.#log.error('connection refused: unsupported protocol', {
      connection: this.#connection,
      ...this.#client.closeFields,
      protocol: foreignProtocol(bytes),
    })
  }

  handshakeFailed(reason: string): void {
    this.#log.error('handshake failed', { connection: this.#connection, ...this.#client.closeFields, reason })
  }

  handshakeTimedOut(): void {
    this.#log.error('handshake timeout', { connection: this.#connection, ...this.#client.closeFields })
  }

  opened(): void {
    this.#log.info('connection opened', this.#names())
  }

  missedHeartbeats(heartbeatSeconds: number): void {
    const timeout = `${heartbeatSeconds}s`
    this.#log.error('missed heartbeats from client', {
      connection: this.#connection,
      ...this.#client.closeFields,
      timeout,
    })
  }

  failed(reason: string): void {
    this.#log.error('connection error', { ...this.#names(), reason })
  }

  /** Logs an unexpected exception. */
  crashed(error: unknown): void {
    this.#log.error('connection crashed', { connection: this.#connection, error })
  }

  ended({ wasRunning, hasSentBytes, wasOpen, error }: ConnectionEnd): void {
    const fields = { ...this.#names(), ...(error === undefined ? {} : { reason: error.message }) }
    if (!hasSentBytes) this.#log.debug('connection closed before a byte was sent', fields)
    else if (wasRunning) this.#log.warn('client closed the TCP connection unexpectedly', fields)
    else if (wasOpen) this.#log.info('connection closed', fields)
    else this.#log.debug('connection closed during the handshake', fields)
  }

  #names(): LogFields {
    const { user, vhost } = this.#client.facts()
    return { connection: this.#connection, user, vhost, ...this.#client.closeFields }
  }
}
