/** A connection opens with eight bytes: `AMQP` and a version. */

export const PROTOCOL_HEADER_BYTES = 8
/** `AMQP 0 0 9 1`. A client sends it first, and a server sends it in reply to any other header before closing. */
export const PROTOCOL_HEADER: Buffer = Buffer.from([0x41, 0x4d, 0x51, 0x50, 0, 0, 9, 1])
const PROTOCOL_HEADER_OLD = Buffer.from([0x41, 0x4d, 0x51, 0x50, 1, 1, 0, 9]) // Accepted as 0-9-1 by RabbitMQ.

export type ProtocolHeaderOutcome = 'incomplete' | 'accepted' | 'refused'

/** Collects the protocol header, which may be split across chunks. */
export class ProtocolHeaderReader {
  /** The bytes received, for reporting a refused header. */
  readonly bytes: Buffer = Buffer.alloc(PROTOCOL_HEADER_BYTES)
  #received = 0
  outcome: ProtocolHeaderOutcome = 'incomplete'

  /** A connection that closes while this is 0 was a health check, not an error. */
  get receivedBytes(): number {
    return this.#received
  }

  /** Consumes the header's bytes from `chunk`, up to `end`, and returns the offset at which the frames begin. */
  feed(chunk: Buffer, end: number): number {
    const taken = Math.min(PROTOCOL_HEADER_BYTES - this.#received, end)
    chunk.copy(this.bytes, this.#received, 0, taken)
    this.#received += taken
    if (this.#received === PROTOCOL_HEADER_BYTES) {
      const known = this.bytes.equals(PROTOCOL_HEADER) || this.bytes.equals(PROTOCOL_HEADER_OLD)
      this.outcome = known ? 'accepted' : 'refused'
    }
    return taken
  }
}
