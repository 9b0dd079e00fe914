/**
 * Lets all sockets of a listener read into one buffer: Node fills it and calls back in one step, and a connection keeps
 * no reference to a chunk. Otherwise each read or TLS record is a new buffer, and V8 runs a full collection for every
 * 64 MiB of them. Servers have no `onread` option, so this uses Node's internals. Where these differ, the caller falls
 * back to 'data' events.
 */
import { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Log } from '@warren/kernel'

type OnRead = (bytes: number) => void

/** Returns a socket for the same connection that reads into `buffer`, or `accepted` if that is impossible. */
export function readingInto(accepted: Socket, buffer: Buffer, callback: OnRead, log: Log): Socket {
  const handle: unknown = Reflect.get(accepted, '_handle')
  if (typeof handle !== 'object' || handle === null) return accepted
  try {
    const options = { handle, pauseOnCreate: true, onread: { buffer, callback } }
    // The type declarations describe `handle` as a class that does not exist at run time.
    const socket = new Socket(options as unknown as ConstructorParameters<typeof Socket>[0])
    Reflect.set(accepted, '_handle', null) // The new socket owns the handle now.
    replaceSocket(accepted, socket)
    return socket
  } catch (error) {
    log.debug('shared read buffer unavailable: using data events', { reason: String(error) })
    return accepted
  }
}

/** Returns false if that is impossible. After a pause, the records of the socket's last read still arrive. */
export function decryptInto(socket: TLSSocket, buffer: Buffer, callback: OnRead): boolean {
  const symbols = Object.getOwnPropertySymbols(socket)
  const bufferKey = symbols.find(({ description }) => description === 'kBuffer')
  const callbackKey = symbols.find(({ description }) => description === 'kBufferCb')
  const handle: { useUserBuffer?(buffer: Buffer): void } | null = Reflect.get(socket, '_handle')
  if (bufferKey === undefined || callbackKey === undefined || handle?.useUserBuffer === undefined) return false
  if (socket.readableLength > 0) return false // Later input would overtake these bytes.

  Reflect.set(socket, bufferKey, buffer)
  Reflect.set(socket, callbackKey, callback)
  handle.useUserBuffer(buffer)
  return true
}

/** Moves the listeners for the end of the connection, so that the old socket need not stay in memory until then. */
function replaceSocket(old: Socket, socket: Socket): void {
  for (const listener of old.listeners('close')) socket.on('close', listener as () => void)
  old.removeAllListeners('close').destroy()
}
