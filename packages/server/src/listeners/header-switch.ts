/** Hands a connection on an AMQP port to AMQP 1.0 if its protocol header asks for that version. */
import type { ProtocolConnection } from '@warren/session'

/** `AMQP`, a protocol id (plain, TLS or SASL), and the version 1.0.0 (AMQP 1.0 part 2 §2.2). */
const AMQP_1_0_HEADER = Buffer.from('AMQP\x00\x01\x00\x00', 'latin1')
const PROTOCOL_ID_AT = 4

/**
 * The connection starts as AMQP 0-9-1, so that a silent client is listed, limited and timed out like any other. Once the
 * header has decided, `decided` receives the connection that gets all further input directly.
 */
export class HeaderSwitch implements ProtocolConnection {
  #connection: ProtocolConnection
  readonly #startOther: () => ProtocolConnection
  readonly #decided: (connection: ProtocolConnection) => void
  /** The input so far. Undefined after the decision. */
  #start: Buffer | undefined = Buffer.alloc(0)

  constructor(
    first: ProtocolConnection,
    startOther: () => ProtocolConnection,
    decided: (connection: ProtocolConnection) => void,
  ) {
    this.#connection = first
    this.#startOther = startOther
    this.#decided = decided
  }

  receive(chunk: Buffer, length: number): void {
    if (this.#start === undefined) {
      this.#connection.receive(chunk, length)
      return
    }
    const input = Buffer.concat([this.#start, chunk.subarray(0, length)])
    const matches = AMQP_1_0_HEADER.every(
      (byte, at) => at >= input.length || at === PROTOCOL_ID_AT || input[at] === byte,
    )
    if (matches && input.length < AMQP_1_0_HEADER.length) {
      this.#start = input
      return
    }
    this.#start = undefined
    if (matches) {
      this.#connection.transportClosed()
      this.#connection = this.#startOther()
    }
    this.#decided(this.#connection)
    this.#connection.receive(input, input.length)
  }

  transportClosed(error?: Error): void {
    if (this.#start !== undefined && this.#start.length > 0) this.#connection.receive(this.#start, this.#start.length)
    this.#start = undefined // Input that the fence still holds must not start a connection on a closed transport.
    this.#connection.transportClosed(error)
  }
}
