/** Finds out whether a host name or an address belongs to this machine. */
import { lookup } from 'node:dns/promises'
import { BlockList, isIP } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { shortHost } from '../service/service-description.ts'
import { isListed, isPortable } from './rules/subjects.ts'

export interface LocalHost {
  readonly name: string
  readonly addresses: readonly string[]
  /** Resolves to no address for an unknown name, and to undefined if the resolver does not respond. */
  lookUp(host: string): Promise<readonly string[] | undefined>
}

/** A resolver answers within milliseconds, or repeats its query after five seconds. */
const LOOKUP_MS = 3000

export function thisHost(): LocalHost {
  return {
    name: hostname(),
    addresses: Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address)),
    lookUp: (host) =>
      Promise.race([
        lookup(host, { all: true }).then(
          (found) => found.map(({ address }) => address),
          ({ code }: NodeJS.ErrnoException) => (code === 'ENOTFOUND' ? [] : undefined),
        ),
        sleep(LOOKUP_MS, undefined, { ref: false }),
      ]),
  }
}

/** False also if that is not known. */
export async function isForeign(host: string, local: LocalHost): Promise<boolean> {
  const [name, own] = [host.toLowerCase(), local.name.toLowerCase()]
  if (isPortable(host) || name === own || name === shortHost(own)) return false
  if (isIP(host) === 0 && shortHost(name) === own) return false
  const ownAddresses = new BlockList()
  for (const address of local.addresses) ownAddresses.addAddress(address, isIP(address) === 6 ? 'ipv6' : 'ipv4')
  const addresses = isIP(host) === 0 ? await local.lookUp(host) : [host.replace(/%.*/, '')]
  return addresses?.some((address) => isPortable(address) || isListed(ownAddresses, address)) === false
}
