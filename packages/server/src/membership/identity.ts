/** Creates a node's identity, and presents it to the other nodes. */
import { randomUUID } from 'node:crypto'
import type { ControlLanes, DataLanes, LocalMember, Peer, PeerIdentity } from '@warren/cluster'
import { type Config, placementTagsOf, VERSION } from '@warren/config'
import type { Incarnation, NodeId, NodeName } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
import type { ChainExpiry, PeerEndpoint } from '@warren/rpc'
import type { Identity } from '../lifecycle/identity-file.ts'

export function newIdentity(name: NodeName, role: MemberRole = 'disc', contacts: readonly Peer[] = []): Identity {
  return {
    id: randomUUID() as NodeId,
    name,
    role,
    incarnation: 0 as Incarnation,
    contacts,
    isOnlyDisc: contacts.length === 0,
  }
}

export interface InterNode {
  readonly control: ControlLanes
  readonly data: DataLanes
  readonly port: number
  readonly processes: PeerEndpoint['processes']
  /** Undefined without a certificate. */
  readonly expiry?: ChainExpiry | undefined
  /** The host name under which the other nodes reach this machine. */
  readonly advertisedHost: string
  /** Changes the identity and closes the streams of the previous one. */
  identify(self: PeerIdentity): void
}

/** This node's description for the cluster. */
export function localMember(
  { id, role, incarnation }: Identity,
  { config, interNode }: { readonly config: Config; readonly interNode: InterNode },
): LocalMember {
  return {
    id,
    role,
    incarnation,
    name: config.nodeName,
    host: interNode.advertisedHost,
    clusterPort: interNode.port,
    amqpPort: config.amqpListeners[0]?.port ?? 0,
    version: VERSION,
    zone: config.zone,
    machine: config.machine,
    tags: placementTagsOf(config),
    site: config.site,
    ...(config.firstNode !== undefined && { firstNode: config.firstNode }),
  }
}
