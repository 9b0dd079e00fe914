/**
 * Lets all sockets of a listener read into one buffer: Node fills it and calls back in one step, and a connection keeps
 * no reference to a chunk. Otherwise each read or TLS record is a new buffer, and V8 runs a full collection for every
 * 64 MiB of them. Servers have no `onread` option, so this uses Node's internals. Where these differ, the caller falls
 * back to 'data' events.
 */
import { Socket } from 'node:net'

const SOCKET_KEYS = Object.getOwnPropertySymbols(new Socket())
const BUFFER_KEY = SOCKET_KEYS.find(({ description }) => description === 'kBuffer')
const CALLBACK_KEY = SOCKET_KEYS.find(({ description }) => description === 'kBufferCb')

/** Returns false if that is impossible. After a pause, the records of a TLS socket's last read still arrive. */
export function readInto(socket: Socket, buffer: Buffer, callback: (bytes: number) => void): boolean {
  const handle: { useUserBuffer?(buffer: Buffer): void } | null = Reflect.get(socket, '_handle')
  if (BUFFER_KEY === undefined || CALLBACK_KEY === undefined || handle?.useUserBuffer === undefined) return false
  if (socket.readableLength > 0) return false // Later input would overtake these bytes.

  Reflect.set(socket, BUFFER_KEY, buffer)
  Reflect.set(socket, CALLBACK_KEY, callback)
  handle.useUserBuffer(buffer)
  return true
}
