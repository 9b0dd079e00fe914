/** Undocumented behaviour of Node.js sockets that the listeners rely on. The tests fail if any of it changes. */
import { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { MessagePort } from 'node:worker_threads'
import { hasFreeDescriptors } from '@warren/platform/client-sockets'
import { SLICE_BYTES } from '../tls/sliced-encryption.ts'

/** A transfer needs one. The others are for a transfer back, and for threads that open files or sockets meanwhile. */
const TRANSFER_DESCRIPTORS = 8
/** Why a socket has closed if `transferSocket` returns false. */
export const TRANSFER_FAILURE =
  'no free file descriptor to pass the socket to another thread; raise the limit on open files'

const transferred = new WeakSet<Socket>()

/** Whether this Node.js can pass a TCP socket to another thread. Windows has no such sockets. */
export const CAN_TRANSFER_SOCKETS =
  process.platform !== 'win32' &&
  Object.getOwnPropertySymbols(Socket.prototype).some(({ description }) => description === 'messaging_transfer_symbol')

/** Whether a TCP socket is open in both directions, and Node.js holds none of its input or output. */
export function isTransferable(socket: Socket): boolean {
  return socket.readyState === 'open' && socket.readableLength === 0 && socket.writableLength === 0
}

/** A failed transfer closes the socket, so an established client's socket stays where it is unless this is true. */
export function hasDescriptorsForTransfer(): boolean {
  return hasFreeDescriptors(TRANSFER_DESCRIPTORS)
}

/**
 * Sends `message` with its TCP socket, which must be transferable and must not be within a read. Node.js refuses a socket
 * that has been used, because a stream might still hold its data, so the socket's counts are hidden from that check.
 *
 * Returns false if the process has no free descriptor for the transfer. Node.js has then closed the socket.
 */
export function transferSocket(port: MessagePort, message: { readonly socket: Socket }): boolean {
  const { socket } = message
  const handle: { close(): void } = Reflect.get(socket, '_handle')
  socket.pause()
  Object.defineProperties(socket, { bytesRead: { value: 0 }, bytesWritten: { value: 0 } })
  try {
    port.postMessage(message, [socket as never]) // The declared types do not list sockets.
  } catch (error) {
    if (!socket.destroyed) throw error
    handle.close() // The socket has already given up its handle.
    return false
  }
  transferred.add(socket)
  return true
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
