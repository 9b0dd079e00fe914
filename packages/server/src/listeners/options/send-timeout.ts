/** `send_timeout`: closes the socket of a client that does not read its pending output. */
import type { Socket } from 'node:net'

/** Checks are counted in place of time, so that a stall of this node is not taken for one of the client. */
const CHECKS = 4
const CHECK_MS_MIN = 100

/** `acceptedBytes` returns the output that the operating system has accepted. `onTimeout` precedes the close. */
export function enforceSendTimeout(
  socket: Socket,
  timeoutMs: number,
  acceptedBytes: () => number,
  onTimeout: (reason: string) => void,
): void {
  let lastBytes: number | undefined
  let stalledChecks = 0
  const check = (): void => {
    const bytes = socket.writableLength === 0 ? undefined : acceptedBytes()
    stalledChecks = bytes !== undefined && bytes === lastBytes ? stalledChecks + 1 : 0
    lastBytes = bytes
    if (stalledChecks !== CHECKS) return

    const reason = `send_timeout: the client has read nothing for ${timeoutMs} ms`
    onTimeout(reason)
    socket.destroy(new Error(reason))
  }
  const timer = setInterval(check, Math.max(CHECK_MS_MIN, timeoutMs / CHECKS)).unref()
  socket.once('close', () => clearInterval(timer))
}
