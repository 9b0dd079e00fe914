/**
 * A bidirectional gRPC stream of opaque messages, with the same interface at both ends.
 *
 * BYTES-1 `onEnd` is called once, after the last `onMessage`, even if this side ended the stream. It is never called
 * inside a method of the stream.
 */

/** How a stream ended: a gRPC status code and its text. */
export interface StreamEnd {
  readonly code: number
  readonly text: string
}

export interface ByteStreamListener {
  /** The listener may retain `message`, unless the stream was opened with `isBorrowed`. */
  onMessage(message: Buffer): void
  onEnd(end: StreamEnd): void
}

export interface ByteStream {
  listener: ByteStreamListener | undefined
  /** `sent` is called when the memory of `message` may be reused. It is not called if the stream breaks. */
  send(message: Uint8Array, sent?: () => void): void
  /** Ends the stream after all sent messages. */
  end(): void
  /** Ends the stream at once. The other side receives the code and text if gRPC can still deliver them. */
  abort(code: number, text: string): void
}

export const CONTROL_PATH = '/warren.peer.Peer/Control'
export const DATA_PATH = '/warren.peer.Peer/Data'
export const EXECUTE_PATH = '/warren.control.Control/Execute'

/**
 * The largest message that a listener accepts. Snapshot chunks and proposal batches are far smaller, but statistics may
 * not be.
 */
export const MESSAGE_BYTES_MAX = 16 * 1024 * 1024
