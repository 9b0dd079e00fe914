/** Runs cluster formation for this node and stores the resulting identity. */
import type { ControlLanes, LocalMember } from '@warren/cluster'
import type { Config } from '@warren/config'
import { type Log, type NodeName, ok, type Result } from '@warren/kernel'
import type { StartRefusal } from '@warren/operations'
import { formCluster } from '../formation/form-cluster.ts'
import type { PeerState } from '../formation/formation-rules.ts'
import { discoverPeers } from '../formation/peer-discovery.ts'
import { type Identity, isBlank } from './identity.ts'
import type { IdentityStore } from './identity-store.ts'
import { askToJoin } from './membership-requests.ts'

interface FormingNode {
  readonly config: Config
  readonly identity: IdentityStore
  readonly member: (identity: Identity) => LocalMember
  readonly interNode: { readonly control: ControlLanes }
  /** Never rejects. */
  readonly probePeer: (peer: NodeName) => Promise<PeerState>
  readonly onWait: (waitsFor: string) => void
  readonly log: Log
}

/** A blank node with peer discovery configured forms or joins a cluster before it starts. */
export async function formNode(node: FormingNode, stopAsked: AbortSignal): Promise<Result<void, StartRefusal>> {
  const { config, interNode, log, probePeer, onWait } = node
  const { formation, nodeName: self } = config
  const { now } = node.identity
  if (formation === undefined || !isBlank(now)) return ok(undefined)
  const identity: Identity = { ...now, role: formation.nodeType }
  const formed = await formCluster(
    {
      self,
      config: formation,
      log: log.scope('formation'),
      onWait,
      discover: () => discoverPeers(formation, self),
      probe: probePeer,
      join: (member) => askToJoin(interNode.control, node.member(identity), now.id, member),
    },
    stopAsked,
  )
  if (!formed.ok) return formed
  if (formed.value.kind === 'founder') return ok(undefined)
  const { members, lineage } = formed.value
  const contacts = members.filter(({ id }) => id !== now.id)
  await node.identity.keep({ ...identity, contacts, isOnlyDisc: false, lineage, lacksMetadata: true })
  log.info('node joined a cluster', { node: self, id: now.id, role: identity.role })
  return ok(undefined)
}
