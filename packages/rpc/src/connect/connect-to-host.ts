/**
 * Connects to a host that may have several addresses, as RFC 8305 section 5 describes: the next attempt starts after a
 * short delay, and the earlier ones continue. Node.js abandons them instead, and so never reaches a distant host.
 */
import { ADDRCONFIG, type LookupAddress, lookup as systemLookup } from 'node:dns'
import { isIP, type LookupFunction, type Socket } from 'node:net'

/** The "Connection Attempt Delay" that RFC 8305 recommends. */
const ATTEMPT_DELAY_MS = 250

export interface HostTarget {
  readonly host: string
  /**
   * Starts one attempt, by passing `route` to the `connect` of `node:net` or `node:tls` along with the host's name, so
   * that TLS verifies the name. It may throw.
   */
  readonly open: (route: { readonly lookup: LookupFunction }) => Socket
  readonly lookup?: LookupFunction | undefined
  /** The address to try first, if the host still has it. */
  readonly preferredAddress?: string | undefined
  readonly onAttemptFailed?: (address: string, error: NodeJS.ErrnoException) => void
}

export interface HostListener {
  /** TCP has connected. The listener now owns the socket, and must handle its errors. */
  connected(socket: Socket): void
  /** With several addresses, the error is an AggregateError with the code of the first failure. */
  failed(error: NodeJS.ErrnoException): void
}

/** Calls the listener once and asynchronously, unless the returned function cancels first. The caller sets the deadline. */
export function connectToHost(target: HostTarget, listener: HostListener): () => void {
  const { host, lookup = systemLookup as LookupFunction } = target
  const attempts = new Set<Socket>()
  const errors: NodeJS.ErrnoException[] = []
  let waiting: LookupAddress[] = []
  let timer: NodeJS.Timeout | undefined
  let isOver = false

  const cancel = (): void => {
    isOver = true
    clearTimeout(timer)
    for (const socket of attempts) socket.destroy()
    attempts.clear()
  }
  const fail = (error: Error): void => {
    if (isOver) return
    cancel()
    listener.failed(error)
  }
  const watch = (socket: Socket, address: string): void => {
    const onError = (error: NodeJS.ErrnoException): void => {
      if (!attempts.delete(socket)) return
      errors.push(error)
      target.onAttemptFailed?.(address, error)
      startNext()
    }
    attempts.add(socket)
    socket.on('error', onError).once('connect', () => {
      attempts.delete(socket)
      cancel()
      socket.off('error', onError)
      listener.connected(socket)
    })
  }
  const startNext = (): void => {
    if (isOver) return
    clearTimeout(timer)
    const next = waiting.shift()
    if (next === undefined) {
      if (attempts.size === 0) fail(combined(errors))
      return
    }
    try {
      watch(target.open({ lookup: lookupOf(next) }), next.address)
    } catch (error) {
      fail(error as Error) // An invalid port or an unusable TLS file fails every address.
      return
    }
    if (waiting.length > 0) timer = setTimeout(startNext, ATTEMPT_DELAY_MS).unref()
  }
  const resolved: Parameters<LookupFunction>[2] = (error, addresses) => {
    if (error !== null) return fail(error)
    waiting = inOrder(addresses as LookupAddress[], target.preferredAddress) // The lookup was asked for all addresses.
    startNext()
  }

  queueMicrotask(() => {
    if (isOver) return
    try {
      if (isIP(host) === 0) lookup(host || 'localhost', { all: true, hints: ADDRCONFIG }, resolved)
      else resolved(null, [{ address: host, family: isIP(host) }])
    } catch (error) {
      fail(error as Error) // The lookup throws for a name that it cannot pass to the system.
    }
  })
  return cancel
}

/** Alternates between the families, so that a broken family delays the other by one attempt (RFC 8305 section 4). */
function inOrder(addresses: readonly LookupAddress[], preferred: string | undefined): LookupAddress[] {
  const unique = [...new Map(addresses.map((one) => [one.address, one])).values()]
  const sorted = unique.toSorted((a, b) => Number(b.address === preferred) - Number(a.address === preferred))
  const families = [...Map.groupBy(sorted, ({ family }) => family).values()]
  return sorted.flatMap((_, at) => families.flatMap((family) => family[at] ?? []))
}

function lookupOf(found: LookupAddress): LookupFunction {
  return (_host, { all }, done) => {
    // A connection that fails at once must not do so before its caller can listen for errors.
    queueMicrotask(() => (all === true ? done(null, [found]) : done(null, found.address, found.family)))
  }
}

function combined(errors: readonly NodeJS.ErrnoException[]): Error {
  const [first] = errors
  if (first === undefined) return new Error('the host has no address')
  return errors.length === 1 ? first : Object.assign(new AggregateError(errors), { code: first.code })
}
