/** Waits for the PROXY protocol's header on a connection, and gives it back as if it had never been read. */
import type { Socket } from 'node:net'
import { type Endpoints, readProxyHeader } from './proxy-header.ts'

/** `taken`: with the octets of the client that came along. `refused`: with the reason; the socket is closed. */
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
