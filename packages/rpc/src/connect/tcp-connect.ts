/**
 * Opens a TCP connection to a peer that may have several addresses. If all fail, the address that last worked decides
 * the cause. A refusal there suggests an exit even if another address is filtered, and a refusal elsewhere does not.
 */
import { connect, type LookupFunction } from 'node:net'
import { connectToHost, type HostListener } from './connect-to-host.ts'

interface TcpTarget {
  readonly host: string
  readonly port: number
  readonly lookup: LookupFunction | undefined
  /** The IP address of the last connection to this host and port. */
  readonly lastAddress: string | undefined
}

/** After a refusal at the last address, the other addresses have this time, and twice the time of the refusal. */
const OTHER_ADDRESSES_MS = 500

/** As `connectToHost`. */
export function connectTcp({ host, port, lookup, lastAddress }: TcpTarget, listener: HostListener): () => void {
  const startedMs = performance.now()
  let lastAddressError: Error | undefined
  let timer: NodeJS.Timeout | undefined
  const cancel = (): void => {
    clearTimeout(timer)
    cancelAttempts()
  }
  const failed = (error: Error): void => {
    cancel()
    listener.failed(lastAddressError ?? error)
  }
  const cancelAttempts = connectToHost(
    {
      host,
      lookup,
      preferredAddress: lastAddress,
      open: (route) => connect({ host, port, noDelay: true, ...route }),
      onAttemptFailed(address, error) {
        if (address !== lastAddress) return
        lastAddressError = error
        // A filtered address would otherwise hide the refusal for minutes.
        if (error.code === 'ECONNREFUSED')
          timer = setTimeout(failed, OTHER_ADDRESSES_MS + 2 * (performance.now() - startedMs), error)
      },
    },
    {
      connected(socket) {
        clearTimeout(timer)
        socket.on('error', () => {
          // The session that uses the socket reports its errors.
        })
        listener.connected(socket)
      },
      failed,
    },
  )
  return cancel
}
