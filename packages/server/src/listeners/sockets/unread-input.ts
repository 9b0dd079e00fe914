/**
 * Reads the remaining input of a TCP socket that fails. A client may send its last messages and close its socket while
 * the node is not reading. The node's next heartbeats then fail, and Node.js would close the socket with that input
 * unread (FINISH-1). Linux keeps received data readable after a reset.
 */
import { readSync } from 'node:fs'
import type { Socket } from 'node:net'

/** `received` takes the first `bytes` of `buffer`, and returns whether it accepts more. */
export function readBeforeFailure(
  socket: Socket,
  transport: { readonly descriptor: number },
  buffer: Buffer,
  received: (bytes: number) => boolean,
): void {
  const destroy = socket._destroy
  socket._destroy = (error, done) => {
    // The node's own `destroy` has no error, so the protocol is never called during one of its own calls.
    let mayRead = Boolean(error)
    while (mayRead && transport.descriptor >= 0) {
      const bytes = read(transport.descriptor, buffer)
      mayRead = bytes > 0 && received(bytes)
    }
    destroy.call(socket, error, done)
  }
}

function read(descriptor: number, buffer: Buffer): number {
  try {
    return readSync(descriptor, buffer)
  } catch {
    return 0 // No input is left, and the socket reports its first error itself.
  }
}
