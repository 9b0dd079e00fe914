/**
 * Waits until a client has begun to speak, and leaves what it said unread. Only then is it known what its handshake costs now: hundreds that
 * were begun while their clients were silent would all be answered in the turn in which those speak up.
 */
import type { Socket } from 'node:net'

/** `silent`: it has gone, or was sent away after `timeoutMs`, without an octet. */
export function awaitHello(
  socket: Socket,
  timeoutMs: number,
  { spoken, silent }: { readonly spoken: () => void; readonly silent: () => void },
): void {
  const expire = (): void => void socket.destroy()
  socket.once('close', silent)
  socket.once('data', (chunk: Buffer) => {
    socket.off('close', silent).off('timeout', expire).setTimeout(0)
    socket.pause()
    socket.unshift(chunk)
    spoken()
  })
  socket.once('timeout', expire).setTimeout(timeoutMs)
  socket.resume()
}
