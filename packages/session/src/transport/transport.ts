/** A byte stream to one client as a port: TCP or TLS in the server, memory in tests and in the simulator. */
import type { Principal, TransportFacts } from '@warren/broker'

/**
 * The owner of a transport calls `Connection.receive` for each chunk and `Connection.transportClosed` exactly once, also
 * after `end` and `destroy`. It may call neither from inside `write`.
 */
export interface Transport {
  readonly facts: TransportFacts
  /** Only inside the process: who has logged in elsewhere, and needs no password here. */
  readonly vouchedUser?: string | undefined
  /** Likewise: who it is, with rights of its own, though no user of the metadata. */
  readonly insider?: Principal | undefined
  /** Called when the client is no stranger any more. */
  readonly loggedIn?: () => void
  /** Bytes given to `write` that the operating system has not taken yet. */
  readonly writableBytes: number
  /** Sends all of `buffer` in order. Its bytes belong to the transport until `done`, which is called even when the write failed. */
  write(buffer: Buffer, done: () => void): void
  /** No `receive` follows until `resumeReading`, but for chunks already under way. */
  pauseReading(): void
  resumeReading(): void
  /** Sends what is queued, then closes. */
  end(): void
  /** Closes at once; what is queued is lost. */
  destroy(): void
}
