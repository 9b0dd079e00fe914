/**
 * Opens a TCP connection to a host that may have several addresses. If all fail, the address that last worked decides
 * the cause. A refusal there suggests an exit even if another address is filtered, and a refusal elsewhere does not.
 */
import { connect, getDefaultAutoSelectFamilyAttemptTimeout, type LookupFunction, type Socket } from 'node:net'

interface TcpTarget {
  readonly host: string
  readonly port: number
  readonly lookup: LookupFunction | undefined
  /** The IP address of the last connection to this host and port. */
  readonly lastAddress: string | undefined
}

/** Longer than Node.js's own limit for an attempt, so that Node.js first moves on to any further address. */
const ATTEMPT_FACTOR = 1.5

/** `onFailed` is called at most once, and only before the socket has connected. */
export function connectTcp({ host, port, lookup, lastAddress }: TcpTarget, onFailed: (error: Error) => void): Socket {
  const socket = connect({ host, port, lookup, noDelay: true })
  let lastAddressError: Error | undefined
  let timer: NodeJS.Timeout | undefined
  let isSettled = false
  const settle = (): void => {
    isSettled = true
    clearTimeout(timer)
  }
  socket.once('connect', settle).once('close', settle)
  socket.on('error', (error) => {
    if (isSettled) return
    settle()
    const errors: readonly (Error & { readonly address?: string })[] =
      error instanceof AggregateError ? error.errors : []
    onFailed(errors.find(({ address }) => address === lastAddress) ?? error)
  })

  // Node.js sets no limit for the final address, so a filtered one would hide the refusal of an earlier one.
  socket.on('connectionAttemptFailed', (address, _port, _family, error: NodeJS.ErrnoException) => {
    if (address === lastAddress && error.code === 'ECONNREFUSED') lastAddressError = error
  })
  socket.on('connectionAttempt', () => {
    if (lastAddressError === undefined) return
    clearTimeout(timer)
    const limitMs = ATTEMPT_FACTOR * getDefaultAutoSelectFamilyAttemptTimeout()
    timer = setTimeout(() => socket.destroy(lastAddressError), limitMs)
  })
  return socket
}
