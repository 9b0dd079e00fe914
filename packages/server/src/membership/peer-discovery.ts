/** Lists the cluster's peers from the configuration or from DNS, and asks each whether it is in a cluster. */
import { promises as dns, type LookupAddress } from 'node:dns'
import type { FormationConfig } from '@warren/config'
import { FORMATION_STATE, type FormationState } from '@warren/control'
import { errorMessage, fail, type NodeName, ok, parseNodeName, type Result } from '@warren/kernel'
import { type ControlFailure, executeControl, findNode, type TlsIdentity } from '@warren/rpc/client'
import type { PeerState } from '../lifecycle/formation/formation-rules.ts'

const PROBE_MS = 2_000

export interface NameService {
  /** A and AAAA records. */
  addresses(hostname: string): Promise<readonly string[]>
  hostNames(address: string): Promise<readonly string[]>
}

const SYSTEM_NAMES: NameService = {
  addresses: async (hostname) =>
    (await dns.lookup(hostname, { all: true })).map(({ address }: LookupAddress) => address),
  hostNames: (address) => dns.reverse(address),
}

/** Returns distinct node names, possibly with ports. A failure is a text for the log, and the caller retries. */
export async function discoverPeers(
  config: FormationConfig,
  self: NodeName,
  names: NameService = SYSTEM_NAMES,
): Promise<Result<readonly NodeName[], string>> {
  if (config.backend === 'classic_config') return ok(config.nodes)
  const prefix = self.slice(0, self.indexOf('@'))
  const isShort = !self.slice(prefix.length).includes('.')
  /** The host name from which each node name was derived. */
  const found = new Map<NodeName, string>()
  try {
    // DNS rotates the addresses, and a reason for waiting is logged whenever its text changes.
    for (const address of (await names.addresses(config.hostname)).toSorted()) {
      const [hostName = ''] = await names.hostNames(address)
      // Node names of one cluster are all short or all long (RabbitMQ, Clustering Guide: node names).
      const name = parseNodeName(`${prefix}@${isShort ? hostName.split('.')[0] : hostName}`)
      if (!name.ok) return fail(`${address} has no host name that is valid in a node name: ${hostName}`)
      const other = found.get(name.value) ?? hostName
      // Each of those nodes would find only its own name. One host may have a name with and without its domain.
      if (!`${other}.`.startsWith(`${hostName}.`) && !`${hostName}.`.startsWith(`${other}.`))
        return fail(
          `distinct node names: ${other} and ${hostName} are both ${name.value}. Set RABBITMQ_USE_LONGNAME=true`,
        )
      found.set(name.value, hostName)
    }
  } catch (error) {
    return fail(`${config.hostname} cannot be resolved: ${errorMessage(error)}`)
  }
  return ok([...found.keys()])
}

interface ProbeOptions {
  readonly cookie: Uint8Array
  readonly tls: TlsIdentity | undefined
  readonly self: NodeName
  /** This node's inter-node port, on which the peer can probe it in return. */
  readonly ownPort: number
}

/** Uses ctl's protocol, which works in every state of the application. Never rejects. `peer` may include a port. */
export async function probePeer({ cookie, tls, self, ownPort }: ProbeOptions, peer: NodeName): Promise<PeerState> {
  const location = await findNode(peer)
  if (!location.ok) return { kind: 'silent', reason: location.error.text, responds: false }
  const { name, host, port, tlsHost } = location.value
  const answer = await executeControl({
    address: { host, port },
    cookie,
    tls,
    tlsHost,
    clientName: self,
    request: { command: FORMATION_STATE, arguments: [], options: { caller: `${self}:${ownPort}` } },
    timeoutMs: PROBE_MS,
    onRow: () => undefined,
  })
  if (!answer.ok) return unreachable(answer.error)
  const facts = (answer.value ?? {}) as Partial<FormationState> // An older version omits some fields.
  if (facts.name !== name) return { kind: 'silent', reason: `the port belongs to ${facts.name}`, responds: false }
  const { site, listed, membership, hasDiscovery = false } = facts
  if (facts.state === 'blank') return { kind: 'blank', ...(site !== undefined && { site }), ...(listed && { listed }) }

  return {
    kind: 'member',
    address: { host, clusterPort: port },
    isRunning: facts.running === true,
    ...(facts.standby === true && { isStandby: true }),
    ...(membership && { membership, hasDiscovery }),
  }
}

function unreachable(failure: ControlFailure): PeerState {
  switch (failure.kind) {
    case 'cookieMismatch':
      return { kind: 'silent', reason: 'cookie mismatch', responds: true }
    case 'versionMismatch':
    case 'tlsMismatch':
    case 'commandFailed':
      return { kind: 'silent', reason: failure.text, responds: true }
    case 'unreachable':
      return { kind: 'silent', reason: failure.reason, responds: false }
    case 'timeout':
    case 'connectionLost':
      return { kind: 'silent', reason: 'noAnswer', responds: false }
  }
}
