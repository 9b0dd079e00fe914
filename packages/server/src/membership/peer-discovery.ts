/** Lists the cluster's peers from the configuration or from DNS, and asks each whether it is in a cluster. */
import type { FormationConfig } from '@warren/config'
import { FORMATION_STATE, type FormationState } from '@warren/control'
import { type NodeName, ok, type Result } from '@warren/kernel'
import { type NameService, SystemNames } from '@warren/platform'
import type { Cookie, Encryption } from '@warren/rpc'
import { type ControlFailure, executeControl, findNode, type TlsIdentity } from '@warren/rpc/client'
import type { DiscoveredPeers, PeerState } from '../lifecycle/formation/formation-rules.ts'
import { discoverInDns } from './dns-discovery.ts'

const PROBE_MS = 2_000

/** A failure is a text for the log, and the caller retries. */
export async function discoverPeers(
  config: FormationConfig,
  self: NodeName,
  names?: NameService,
): Promise<Result<DiscoveredPeers, string>> {
  if (config.backend === 'classic_config') return ok({ nodes: config.nodes })
  return discoverInDns(config.hostname, self, names ?? new SystemNames())
}

interface ProbeOptions {
  readonly cookie: Cookie
  readonly tls: TlsIdentity | undefined
  readonly encryption: Encryption
  readonly self: NodeName
  /** This node's inter-node port, on which the peer can probe it in return. */
  readonly ownPort: number
}

/** Uses ctl's protocol, which works in every state of the application. Never rejects. `peer` may include a port. */
export async function probePeer(
  { cookie, tls, encryption, self, ownPort }: ProbeOptions,
  peer: NodeName,
): Promise<PeerState> {
  const location = await findNode(peer)
  if (!location.ok) return { kind: 'silent', reason: location.error.text, responds: false }
  const { name, host, port, tlsHost } = location.value
  const answer = await executeControl({
    address: { host, port, expectedName: name }, // The rules of formation compare whole names.
    cookie: cookie.secret,
    tls,
    encryption,
    tlsHost,
    clientName: self,
    request: { command: FORMATION_STATE, arguments: [], options: { caller: `${self}:${ownPort}` } },
    timeoutMs: PROBE_MS,
    onRow: () => undefined,
  })
  if (!answer.ok) return unreachable(answer.error)
  const facts = (answer.value ?? {}) as Partial<FormationState> // Every release answers, so that none is taken for absent.
  const { site, listed, membership, hasDiscovery = false } = facts
  if (facts.state === 'blank') return { kind: 'blank', ...(site !== undefined && { site }), ...(listed && { listed }) }

  return {
    kind: 'member',
    address: { host, clusterPort: port, expectedName: name },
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
      return { kind: 'silent', reason: failure.reason === 'otherNode' ? failure.text : failure.reason, responds: false }
    case 'timeout':
    case 'connectionLost':
      return { kind: 'silent', reason: 'noAnswer', responds: false }
  }
}
