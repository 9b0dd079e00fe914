/** The `dns` peer discovery: derives a node name from each address of one host name. */
import { errorMessage, fail, type NodeName, nodeHost, ok, parseNodeName, type Result } from '@warren/kernel'
import type { NameService } from '@warren/platform'
import type { DiscoveredPeers } from '../lifecycle/formation/formation-rules.ts'

/** No cluster is that large. */
const ADDRESSES_MAX = 1_000

/** A failure is a text for the log. */
export async function discoverInDns(
  seed: string,
  self: NodeName,
  names: NameService,
): Promise<Result<DiscoveredPeers, string>> {
  let addresses: readonly string[]
  try {
    // DNS rotates the addresses, and a reason for waiting is logged whenever its text changes.
    addresses = (await names.addresses(seed)).toSorted()
  } catch (error) {
    return fail(`${seed} cannot be resolved: ${errorMessage(error)}`)
  }
  if (addresses.length > ADDRESSES_MAX) return fail(`${seed} has more than ${ADDRESSES_MAX} addresses`)

  const answers = await Promise.all(addresses.map((address) => names.hostNames(address).catch(() => [])))
  /** The host name from which each node name was derived. */
  const found = new Map<NodeName, string>()
  const unnamed = new Set<string>()
  for (const [at, address] of addresses.entries()) {
    const hostName = bestName(answers[at] ?? [], seed, self) ?? ''
    const name = nodeNameOf(hostName, self)
    if (name === undefined) {
      unnamed.add(address)
      continue
    }
    const other = found.get(name) ?? hostName
    // Each of those nodes would find only its own name. One host may have a name with and without its domain.
    if (!`${other}.`.startsWith(`${hostName}.`) && !`${hostName}.`.startsWith(`${other}.`))
      return fail(`distinct node names: ${other} and ${hostName} are both ${name}. Set RABBITMQ_USE_LONGNAME=true`)
    found.set(name, hostName)
  }

  // A host often has a PTR record for only one of its addresses, and this node knows its name without any.
  const hosts = unnamed.size === 0 ? [] : [...new Map([[self, nodeHost(self)], ...found])]
  const owned = await Promise.all(hosts.map(([, hostName]) => names.addresses(hostName).catch(() => [])))
  for (const [at, [name, hostName]] of hosts.entries()) {
    for (const address of owned[at] ?? []) {
      if (!unnamed.has(address)) continue
      unnamed.delete(address)
      found.set(name, hostName)
    }
  }
  return ok({ nodes: [...found.keys()], ...(unnamed.size > 0 && { unnamed: [...unnamed] }) })
}

/** An address has several names in a hosts file with aliases, and in Kubernetes one for each service of the pod. */
function bestName(hostNames: readonly string[], seed: string, self: NodeName): string | undefined {
  const valid = hostNames.filter((hostName) => nodeNameOf(hostName, self) !== undefined)
  const domain = `.${seed.replace(/\.$/, '')}.`.toLowerCase()
  return (
    valid.find((hostName) => nodeNameOf(hostName, self) === self) ??
    valid.find((hostName) => `${hostName}.`.toLowerCase().includes(domain)) ??
    valid.find((hostName) => hasShortName(self) || hostName.includes('.')) ??
    valid[0]
  )
}

/** Node names of one cluster are all short or all long (RabbitMQ, Clustering Guide: node names). */
function nodeNameOf(hostName: string, self: NodeName): NodeName | undefined {
  const host = hasShortName(self) ? (hostName.split('.')[0] ?? '') : hostName
  if (host.toLowerCase() === nodeHost(self).toLowerCase()) return self // DNS ignores the letter case.
  const name = parseNodeName(`${self.slice(0, self.indexOf('@'))}@${host}`)
  return name.ok ? name.value : undefined
}

function hasShortName(self: NodeName): boolean {
  return !nodeHost(self).includes('.')
}
