/** Undocumented behaviour of Node.js sockets that the listeners rely on. The tests fail if any of it changes. */
import { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { MessagePort } from 'node:worker_threads'
import { errorMessage } from '@warren/kernel'
import { descriptorOf, hasFreeDescriptors } from '@warren/platform/client-sockets'
import { SLICE_BYTES } from '../tls/sliced-encryption.ts'

/** A transfer needs one. The others are for a transfer back, and for threads that open files or sockets meanwhile. */
const TRANSFER_DESCRIPTORS = 8
const NO_DESCRIPTOR = 'no free file descriptor to pass the socket to another thread; raise the limit on open files'
/** Node.js refuses a socket that has been used, and destroys any other before it knows whether the transfer succeeds. */
const DURING_TRANSFER = {
  bytesRead: { value: 0, configurable: true },
  bytesWritten: { value: 0, configurable: true },
  destroy: { value: () => undefined, configurable: true },
} as const

const transferred = new WeakSet<Socket>()

/** Whether this Node.js can pass a TCP socket to another thread. Windows has no such sockets. */
export const CAN_TRANSFER_SOCKETS =
  process.platform !== 'win32' &&
  Object.getOwnPropertySymbols(Socket.prototype).some(({ description }) => description === 'messaging_transfer_symbol')

/** Whether a TCP socket is open in both directions, and Node.js holds none of its input or output. */
export function isTransferable(socket: Socket): boolean {
  return socket.readyState === 'open' && socket.readableLength === 0 && socket.writableLength === 0
}

/** A socket that cannot be sent back to its I/O thread has to close, so a thread returns none unless this is true. */
export function hasDescriptorsForTransfer(): boolean {
  return hasFreeDescriptors(TRANSFER_DESCRIPTORS)
}

/**
 * Sends `message` with its TCP socket, which must be transferable and must not be within a read. Returns the reason if
 * the message was not sent. The socket is then as it was before, and stays on this thread.
 *
 * Without a free file descriptor `postMessage` sends nothing and returns normally, so only the handle shows the outcome.
 */
export function transferSocket(port: MessagePort, message: { readonly socket: Socket }): string | undefined {
  const { socket } = message
  const handle: unknown = Reflect.get(socket, '_handle')
  const wasFlowing = socket.readableFlowing === true
  let failure = NO_DESCRIPTOR
  socket.pause()
  Object.defineProperties(socket, DURING_TRANSFER)
  try {
    port.postMessage(message, [socket as never]) // The declared types do not list sockets.
  } catch (error) {
    failure = `Node.js refused to pass the socket to another thread: ${errorMessage(error)}`
  }
  Reflect.deleteProperty(socket, 'destroy')

  Reflect.set(socket, '_handle', handle)
  if (descriptorOf(socket) < 0) {
    // The handle has given up its descriptor. Whether the socket arrives is for the receiver to report (LINK-3).
    Reflect.set(socket, '_handle', null)
    transferred.add(socket)
    socket.destroy()
    return undefined
  }

  for (const count of ['bytesRead', 'bytesWritten']) Reflect.deleteProperty(socket, count)
  if (wasFlowing) socket.resume()
  return failure
}

/** A transfer emits `close` on the old socket, although the connection stays open. */
export function wasTransferred(socket: Socket): boolean {
  return transferred.has(socket)
}

/** An idle TLS socket encrypts one slice during `write`, so the caller may reuse the bytes at once. */
export function copiesDuringWrite(socket: Socket, bytes: number): boolean {
  const isIdle = socket.writableLength === 0 && socket.writableCorked === 0
  return socket instanceof TLSSocket && isIdle && bytes <= SLICE_BYTES
}
