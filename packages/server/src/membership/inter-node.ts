/** The inter-node port as the runtime sees it: lanes to the peers, and who this node says it is. */
import type { ControlLanes, DataLanes, LocalMember, PeerIdentity } from '@warren/cluster'
import type { Config } from '@warren/config'
import { VERSION } from '@warren/config'
import type { Identity } from './identity.ts'

export interface InterNode {
  readonly control: ControlLanes
  readonly data: DataLanes
  /** Where it listens. */
  readonly port: number
  /** How the other nodes reach this machine. */
  readonly advertisedHost: string
  /** From now on; streams of an older identity end. */
  identify(self: PeerIdentity): void
}

/** What the cluster is told of this node. */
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
