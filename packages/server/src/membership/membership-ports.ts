/** Connects `OwnMembership` to the configuration, the inter-node port, the node registry and peer discovery. */
import type { Config } from '@warren/config'
import { type Log, type NodeName, ok, type Result } from '@warren/kernel'
import type { StartRefusal } from '@warren/operations'
import { resolves } from '@warren/platform'
import { findNode } from '@warren/rpc/client'
import { formCluster } from '../formation/form-cluster.ts'
import type { PeerState } from '../formation/formation-rules.ts'
import { discoverPeers } from '../formation/peer-discovery.ts'
import type { MembershipPorts, OwnMembership } from '../lifecycle/own-membership.ts'
import { type InterNode, localMember, newIdentity } from './identity.ts'

interface MembershipDependencies {
  readonly config: Config
  readonly interNode: InterNode
  /** Never rejects. */
  readonly probePeer: (peer: NodeName) => Promise<PeerState>
  readonly log: Log
}

export function membershipPorts({ config, interNode, log }: MembershipDependencies): MembershipPorts {
  return {
    allowsRamNode: config.allowsRamNode,
    lanes: { ask: (...question) => interNode.control.ask(...question) },
    log,
    newIdentity: (role, contacts) => newIdentity(config.nodeName, role, contacts),
    describe: (identity) => localMember(identity, { config, interNode }),
    identify: (self) => interNode.identify(self),
    async locate(node) {
      const found = await findNode(node)
      return found.ok ? ok({ host: found.value.host, clusterPort: found.value.port }) : found
    },
    resolves,
  }
}

/** Forms or joins a cluster if the node is blank and peer discovery is configured. */
export async function formByDiscovery(
  membership: OwnMembership,
  { config: { formation, nodeName: self, site }, probePeer: probe, log }: MembershipDependencies,
  onWait: (waitsFor: string) => void,
  stopAsked: AbortSignal,
): Promise<Result<void, StartRefusal>> {
  if (formation === undefined) return ok(undefined)
  const discover = () => discoverPeers(formation, self)
  return membership.form(formation.nodeType, (join) =>
    formCluster(
      { self, site, config: formation, log: log.scope('formation'), onWait, discover, probe, join },
      stopAsked,
    ),
  )
}
