/**
 * Resolves the host names of peers, so that a slow name server does not keep nodes apart.
 *
 * All connections to a host share one lookup at a time, because each lookup occupies a thread that the disk needs too.
 * While a lookup is slow, they use the previous answer. The handshake detects an address that has passed to another node.
 */
import { type LookupAddress, type LookupAllOptions, lookup } from 'node:dns'
import type { LookupFunction } from 'node:net'

/** A working name server answers sooner. The system asks its second name server only after five seconds. */
const SLOW_LOOKUP_MS = 250
/** Far more than the members of a cluster. Peer discovery may name new hosts for as long as the process runs. */
const HOSTS_MAX = 1024

type Resolved = (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void
type SystemLookup = (host: string, options: LookupAllOptions, done: Resolved) => void

type Target = { readonly host: string; readonly port: number }

export class HostLookups {
  readonly #systemLookup: SystemLookup
  readonly #answers = new Map<string, LookupAddress[]>()
  /** The connections that wait, for each host whose lookup is under way. */
  readonly #waiting = new Map<string, Set<Resolved>>()
  /** By host and port. */
  readonly #lastAddresses = new Map<string, string | undefined>()

  constructor(systemLookup: SystemLookup = lookup) {
    this.#systemLookup = systemLookup
  }

  /** For the option of `net.connect` that has the same name. */
  readonly lookup: LookupFunction = (host, options, done) => {
    const underWay = this.#waiting.get(host)
    const waiting = underWay ?? new Set<Resolved>()
    const resolved: Resolved = (error, addresses) => {
      clearTimeout(timer)
      waiting.delete(resolved)
      const first = error === null && options.all !== true ? addresses[0] : undefined
      done(error, first?.address ?? addresses, first?.family)
    }
    const previous = this.#answers.get(host)
    const timer = previous && setTimeout(() => resolved(null, previous), SLOW_LOOKUP_MS)
    waiting.add(resolved)
    if (underWay !== undefined) return

    this.#systemLookup(host, { ...options, all: true }, (error, addresses) => {
      this.#waiting.delete(host)
      this.#remember(host, error, addresses)
      for (const each of waiting) each(error, addresses)
    })
    this.#waiting.set(host, waiting)
  }

  connected({ host, port }: Target, address: string | undefined): void {
    if (this.#lastAddresses.size >= HOSTS_MAX) this.#lastAddresses.clear()
    this.#lastAddresses.set(`${host} ${port}`, address)
  }

  /** The IP address of the last connection to the target. */
  lastAddressOf({ host, port }: Target): string | undefined {
    return this.#lastAddresses.get(`${host} ${port}`)
  }

  /** A name server that does not respond says nothing about the host, so the previous answer stays. */
  #remember(host: string, error: NodeJS.ErrnoException | null, addresses: LookupAddress[]): void {
    if (this.#answers.size >= HOSTS_MAX) this.#answers.clear()
    if (error === null) this.#answers.set(host, addresses)
    else if (error.code === 'ENOTFOUND') this.#answers.delete(host)
  }
}
