/** What the main thread and an I/O thread send each other: records for data, and messages for rare events. */
import type { Socket } from 'node:net'
import type { Cause, LogFields } from '@warren/kernel'
import type { CertificateSnapshot, TrustedProxies } from '@warren/platform/client-sockets'
import type { Endpoints } from '../sockets/proxy-header.ts'
import type { Refusal, SocketFacts } from '../sockets/socket-opener.ts'
import type { ListenerTls } from '../sockets/tls-acceptor.ts'
import type { WebSocketOptions } from '../web-socket/web-socket-acceptor.ts'

/** The next message of the port has its place in the order of the records. */
export const MESSAGE = 1
/** Likewise for a message with the socket of the record's connection, which may be missing (LINK-3). */
export const SOCKET = 17
/**
 * From an I/O thread, the value is the size of the incomplete WebSocket message. To an I/O thread, a record without bytes
 * marks the end of a WebSocket message.
 */
export const DATA = 2
/** The other side has disposed of as many further bytes as the value says. */
export const CREDIT = 3
/** The sender's direction of the connection has ended. */
export const END = 4

/** The I/O thread sends it back after it has read the socket once more. */
export const SYNC = 16

// Only to an I/O thread.
/** The value is 1 for a TCP reset. */
export const DESTROY = 5
/** The value is 1 if the client has logged in, and 0 if the node refuses it. */
export const LOGIN_ENDED = 6
/** The answer to `readmit`. The value is 1 if the client may continue. */
export const ADMISSION = 7
/** Asks for `INCOMPLETE`. */
export const PROBE = 8
/** Asks for the socket, which is answered with `returned`. */
export const RECALL = 9
/** With the value 1 the socket is not read, whatever its window, until a record with the value 0. */
export const PAUSE = 15

// Only from an I/O thread.
/** The input that a failed socket still had. */
export const LAST_DATA = 10
/** The value is 1 if a part of a TLS record or WebSocket message has arrived. */
export const INCOMPLETE = 11
/** The operating system has accepted a part of a write. */
export const PROGRESS = 12
/** The thread has time for as many further new sockets as the value says. */
export const READY = 13
/** The main thread sends it back, which shows that it has processed the input before it. */
export const PING = 14

/** Credit is returned in steps of at least this size, so that small messages cause few records. */
export const CREDIT_BYTES_MIN = 2_048
/** A window above that step always opens again. */
export const INPUT_WINDOW_BYTES_MIN = 2 * CREDIT_BYTES_MIN

export interface ThreadListener {
  readonly proxyTimeoutMs: number | undefined
  readonly sendTimeoutMs: number | undefined
  readonly tls: (Omit<ListenerTls, 'keeper'> & { readonly certificates: CertificateSnapshot }) | undefined
  readonly webSocket: Omit<WebSocketOptions, 'frameLength' | 'proxies'> | undefined
  readonly proxies: TrustedProxies['settings'] | undefined
}

type OfSocket = { readonly id: number; readonly listener: number; readonly socket: Socket }

export type ToThread =
  | { readonly kind: 'listener'; readonly listener: number; readonly settings: ThreadListener }
  | { readonly kind: 'renewed'; readonly listener: number; readonly certificates: CertificateSnapshot }
  /** A socket that has not been read. */
  | ({ readonly kind: 'accepted'; readonly endpoints: Endpoints } & OfSocket)
  /** A plain TCP socket that the main thread has served so far. */
  | ({ readonly kind: 'moved' } & OfSocket)
  /** The node is short of memory. */
  | { readonly kind: 'collect' }
  | { readonly kind: 'stop' }

export interface SocketFailure {
  readonly message: string
  readonly code: string | undefined
  /** A socket on the main thread would report this failure only once it is read or written again. */
  readonly isFoundByReading: boolean
  /** The output since the last credit that the system has accepted. Any further output has met the failure. */
  readonly acceptedBytes: number
}

export type SocketMessage = { readonly id: number } & (
  | { readonly kind: 'readmit'; readonly endpoints: Endpoints; readonly address: string | undefined }
  | { readonly kind: 'opened'; readonly facts: SocketFacts }
  /** See `SocketEvents.closing`. */
  | { readonly kind: 'closing'; readonly cause: Cause; readonly detail: string }
  /** The connection's last message, unless it has no socket: the thread then keeps the connection. */
  | { readonly kind: 'returned'; readonly socket: Socket | undefined }
  /** LINK-3. The connection's last message: its socket has left one thread, and has not reached the other. */
  | { readonly kind: 'lost' }
  /** The connection's last message. */
  | { readonly kind: 'closed'; readonly failure?: SocketFailure | undefined; readonly cause?: Cause | undefined }
)

export type FromThread =
  | SocketMessage
  | { readonly kind: 'started' }
  /** An established client's socket could not be passed to the other thread. */
  | { readonly kind: 'transferFailed'; readonly reason: string }
  | { readonly kind: 'refused'; readonly listener: number; readonly refusal: Refusal }
  | { readonly kind: 'clientChain'; readonly listener: number; readonly fingerprints: ReadonlySet<string> }
  | { readonly kind: 'log'; readonly level: 'debug' | 'warn'; readonly text: string; fields: LogFields | undefined }
