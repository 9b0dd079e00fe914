/**
 * Looks up host names in the hosts file and in DNS. Node.js has no suitable reverse lookup: `dns.reverse` omits the first
 * name of a line in the hosts file, and `dns.lookupService` returns one name and occupies the threads that sync the logs.
 */
import { lookup, Resolver } from 'node:dns/promises'
import { createReadStream } from 'node:fs'
import { isIP, SocketAddress } from 'node:net'
import { text } from 'node:stream/consumers'

const HOSTS_FILE =
  process.platform === 'win32' ? `${process.env['SystemRoot']}\\System32\\drivers\\etc\\hosts` : '/etc/hosts'
/** Only block lists are longer, and their own machine's lines come first. */
const HOSTS_BYTES_MAX = 1024 ** 2

export interface NameService {
  /** Rejects if the name has no address. */
  addresses(hostName: string): Promise<readonly string[]>
  /** The names on the address's first line in the hosts file, or else its sorted PTR records. Rejects without either. */
  hostNames(address: string): Promise<readonly string[]>
}

interface Sources {
  readonly hostsFile?: string
  readonly resolver?: Pick<Resolver, 'resolve4' | 'resolve6' | 'resolvePtr'>
  readonly lookUp?: (hostName: string) => Promise<readonly { readonly address: string }[]>
}

interface Hosts {
  readonly namesByAddress: ReadonlyMap<string, readonly string[]>
  /** In lower case. */
  readonly names: ReadonlySet<string>
}

/** An instance reads the hosts file and the resolver's configuration once. */
export class SystemNames implements NameService {
  readonly #sources: Required<Sources>
  #hosts: Promise<Hosts> | undefined = undefined

  constructor({
    hostsFile = HOSTS_FILE,
    resolver = new Resolver({ timeout: 2000, tries: 2 }),
    lookUp = (hostName) => lookup(hostName, { all: true }),
  }: Sources = {}) {
    this.#sources = { hostsFile, resolver, lookUp }
  }

  async addresses(hostName: string): Promise<readonly string[]> {
    const { resolver, lookUp } = this.#sources
    const addresses = (await lookUp(hostName)).map(({ address }) => address)
    // The system does not ask DNS about a name in the hosts file. Docker writes a container's own address there.
    if ((await this.#readHosts()).names.has(hostName.toLowerCase())) {
      for (const answer of await Promise.allSettled([resolver.resolve4(hostName), resolver.resolve6(hostName)]))
        if (answer.status === 'fulfilled') addresses.push(...answer.value)
    }
    return [...new Set(addresses.flatMap((address) => canonicalAddress(address) ?? []))]
  }

  async hostNames(address: string): Promise<readonly string[]> {
    const canonical = canonicalAddress(address)
    if (canonical === undefined) throw new Error(`not an IP address: ${address}`)
    const listed = (await this.#readHosts()).namesByAddress.get(canonical)
    return listed ?? (await this.#sources.resolver.resolvePtr(pointerName(canonical))).toSorted()
  }

  #readHosts(): Promise<Hosts> {
    this.#hosts ??= text(createReadStream(this.#sources.hostsFile, { end: HOSTS_BYTES_MAX - 1 })).then(
      parseHosts,
      () => parseHosts(''), // Like the C library, use only DNS if the file cannot be read.
    )
    return this.#hosts
  }
}

/** Each line has an address, its host name and any aliases (hosts(5)). */
function parseHosts(content: string): Hosts {
  const namesByAddress = new Map<string, readonly string[]>()
  const allNames = new Set<string>()
  for (const line of content.split('\n')) {
    const [first = '', ...names] = (line.split('#', 1)[0] ?? '').trim().split(/\s+/)
    const address = canonicalAddress(first)
    if (address === undefined || names.length === 0) continue
    if (!namesByAddress.has(address)) namesByAddress.set(address, names)
    for (const name of names) allNames.add(name.toLowerCase())
  }
  return { namesByAddress, names: allNames }
}

/** One spelling for each address, without a zone. An IPv4 address that is mapped to IPv6 becomes IPv4. */
function canonicalAddress(written: string): string | undefined {
  const address = written.split('%', 1)[0] ?? ''
  const family = isIP(address)
  if (family === 0) return undefined
  if (family === 4) return address
  return new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=\d+\.)/, '')
}

/** RFC 1035 §3.5 and RFC 3596 §2.5. */
function pointerName(address: string): string {
  if (isIP(address) === 4) return `${address.split('.').reverse().join('.')}.in-addr.arpa`
  const hexadecimal = new URL(`http://[${address}]`).hostname.slice(1, -1) // A URL has no dotted form of the last bytes.
  const [front = '', back = ''] = hexadecimal
    .split('::')
    .map((groups) => groups.replace(/([0-9a-f]+):?/g, (_, group: string) => group.padStart(4, '0')))
  return `${[...front.padEnd(32 - back.length, '0'), ...back].reverse().join('.')}.ip6.arpa`
}
