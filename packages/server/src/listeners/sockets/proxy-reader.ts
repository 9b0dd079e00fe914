/** Reads the PROXY protocol header from a socket, and leaves the socket paused. */
import type { Socket } from 'node:net'
import { type Endpoints, readProxyHeader } from './proxy-header.ts'

/** `taken` also receives the client's bytes that followed the header. `refused` is called after closing the socket. */
export function takeProxyHeader(
  socket: Socket,
  timeoutMs: number,
  {
    taken,
    refused,
  }: {
    readonly taken: (endpoints: Endpoints | undefined, rest: Buffer) => void
    readonly refused: (reason: string) => void
  },
): void {
  let bytes: Buffer = Buffer.alloc(0)
  const stop = (): void => {
    clearTimeout(timer)
    socket.off('data', read).off('error', ignore).pause()
  }
  const refuse = (reason: string): void => {
    stop()
    socket.on('error', ignore).destroy()
    refused(reason)
  }
  const ignore = (): void => undefined // 'close' follows.
  const timer = setTimeout(() => refuse('PROXY protocol: timed out waiting for the header'), timeoutMs)
  const read = (chunk: Buffer): void => {
    bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk])
    const header = readProxyHeader(bytes)
    if (header === undefined) return
    if (header.ok) {
      stop()
      taken(header.value.endpoints, bytes.subarray(header.value.length))
    } else refuse(header.error)
  }
  socket.once('close', () => clearTimeout(timer))
  socket.on('error', ignore).on('data', read).resume()
}
