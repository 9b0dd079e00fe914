/** Reads the undocumented fields of a socket that lead to its file descriptor and to the TCP layer below TLS. */
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'

/** Negative on Windows, and in runtimes that hide the handle. */
export function descriptorOf(socket: Socket): number {
  const handle: { readonly fd?: unknown } | null | undefined = Reflect.get(socket, '_handle')
  return typeof handle?.fd === 'number' ? handle.fd : -1
}

/**
 * The TCP socket below TLS, from an internal field of Node. The TLS socket has lost its address by the time it is
 * closed.
 */
export function acceptedSocket(socket: TLSSocket): Socket | undefined {
  const parent: unknown = Reflect.get(socket, '_parent')
  return typeof parent === 'object' && parent !== null ? (parent as Socket) : undefined
}

interface StreamHandle {
  readonly bytesWritten?: number
  readonly writeQueueSize?: number
  /** The TCP handle below a TLS handle. */
  readonly _parent?: StreamHandle | null
}

/** The output that the operating system has accepted. The socket's own count includes what is still queued. */
export function acceptedBytesOf(socket: Socket): number {
  const own: StreamHandle | null | undefined = Reflect.get(socket, '_handle')
  // The counts of a TLS handle change only when a whole write has completed.
  const handle = own?._parent ?? own
  return (handle?.bytesWritten ?? socket.bytesWritten) - (handle?.writeQueueSize ?? socket.writableLength)
}
