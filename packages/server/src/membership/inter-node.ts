/** The inter-node port as the runtime uses it: the lanes to the peers, and the identity that this node presents. */
import type { ControlLanes, DataLanes, LocalMember, PeerIdentity } from '@warren/cluster'
import type { Config } from '@warren/config'
import { VERSION } from '@warren/config'
import type { Identity } from './identity.ts'

export interface InterNode {
  readonly control: ControlLanes
  readonly data: DataLanes
  readonly port: number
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
  }
}
