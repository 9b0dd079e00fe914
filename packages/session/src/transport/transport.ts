/** A byte stream to one client as a port: TCP or TLS in the server, memory in tests and in the simulator. */
import type { Credentials, Principal } from '@warren/auth'
import type { TransportFacts } from '@warren/broker'
import type { Cause } from '@warren/kernel'
import type { Account } from '@warren/resources'

/** Records why the node ends a connection. Only the first call counts. */
export interface CloseRecorder {
  recordClose(cause: Cause, detail?: string): void
}

/** Accounts for the input that a transport reads during a pause. `heldBytes` is the memory that this input now takes. */
export interface SlowReader {
  slowInputAdded(bytes: number, heldBytes: number): void
  slowInputRemoved(heldBytes: number): void
}

/** What the node needs of any client's connection, including one that carries no bytes. */
export interface ClientTransport {
  readonly facts: TransportFacts
  /** For clients inside the process: a login under this name needs no password and has these permissions. */
  readonly insider?: Principal | undefined
  /** For clients inside the process: this user needs no password, and has its own permissions. */
  readonly trustedUser?: string | undefined
  /** Replaces `auth_mechanisms`, which is meant for the network. */
  readonly mechanisms?: readonly string[]
  /** A browser or an HTTP proxy connects for someone else, so a loopback address does not prove a local client. */
  readonly isRelayed?: boolean
  /** Input that the transport has read and not passed on yet: an incomplete WebSocket message. */
  readonly pendingInputBytes?: number
  /** Input that an I/O thread had read ahead when the connection paused. It is charged to `waitingInput`. */
  readonly queuedInputBytes?: number
  /**
   * Called when the client has opened a session and no longer counts as unauthenticated. `vhostAccount` pays for the
   * transport's own buffers from then on.
   */
  readonly loggedIn?: (vhostAccount: Account) => void
  /** No input follows until `resumeReading`, except for chunks that are already under way. Only `Reading` calls it. */
  pauseReading(): void
  resumeReading(): void
  /**
   * While `isReading`, the transport reads its socket despite a pause. It keeps that input until the pause ends, or passes
   * it on before it reports a failure of the socket. Only TCP and TLS implement it.
   */
  readonly readSlowly?: ((reader: SlowReader, isReading: boolean) => void) | undefined
  /** Implemented by a transport that can end the connection on its own. */
  recordClosesIn?(recorder: CloseRecorder): void
  /** Closes at once and discards queued output. Protocols call `ClientConnection.destroy`. */
  destroy(cause: Cause, detail?: string): void
}

/**
 * The owner of a transport calls `ProtocolConnection.receive` for each chunk and `transportClosed` exactly once, also
 * after `end` and `destroy`. It calls neither from inside a method of the transport.
 */
export interface Transport extends ClientTransport {
  /** From the `Authorization` header of a WebSocket's upgrade request. They have not been checked. */
  readonly httpCredentials?: Credentials | undefined
  /** Input has arrived, and waits until the node may serve clients again (FENCE-2). */
  readonly hasHeldInput?: boolean
  /** Input that has reached the node may be waiting behind that of other connections. */
  readonly isInputDelayed?: boolean
  /** Whether the protocol has received the input that had reached the node at an earlier call. Absent means true. */
  hasCaughtUp?(): boolean
  /** The socket has closed, and `transportClosed` follows after the remaining input. */
  readonly isSocketClosed?: boolean
  /** A part of a TLS record or WebSocket message has arrived. Do not call it during `receive`. */
  hasIncompleteInput?(): boolean
  /** Sends `buffer` in order. Its bytes belong to the transport until `done`, which is called even after a failure. */
  write(buffer: Buffer, done: () => void): void
  /** Like `write` for each of `parts`, with fewer system calls. `bytes` is their total size. */
  writeAll?(parts: readonly Buffer[], bytes: number, done: () => void): void
  /**
   * Passes the first `bytes` of `buffer` straight to the operating system, and returns how many it accepted. The caller
   * must `write` the rest. Call it only while no earlier write is pending.
   */
  writeNow?(buffer: Buffer, bytes: number): number
  /** Like `writeNow`, for `parts`. The caller must pass the rest to `writeAll`. */
  writeAllNow?(parts: readonly Buffer[]): number
  /** A count that changes whenever the operating system accepts output, also a part of a write. */
  outputProgress?(): number
  /** Sends the queued output, then closes. */
  end(): void
}
