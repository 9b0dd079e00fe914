/** The question that a node with peer discovery asks its peers. It is answered in every state of the application. */
import type { NodeName } from '@warren/kernel'
import type { StoredMembership } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type CommandContext, done } from '../../adapter/command.ts'

export const FORMATION_STATE = 'formation_state'

export type FormationState = {
  readonly name: NodeName
  /** A standalone node is a member too. */
  readonly state: 'blank' | 'member'
  readonly running: boolean
  readonly site?: string
  readonly standby?: true
  readonly membership: StoredMembership
  readonly hasDiscovery: boolean
  /** The configured peers. Absent if they come from DNS, or if there are none. */
  readonly listed?: readonly NodeName[]
}

export async function formationState({ node, request }: CommandContext): Promise<ControlReply> {
  const { caller } = request.options
  if (typeof caller === 'string') node.noteFormationCaller(caller)

  const settings = node.environment()
  const { cluster_site: site, 'cluster_formation.classic_config.nodes': listed } = settings
  const state: FormationState = {
    name: node.name,
    state: node.isBlank ? 'blank' : 'member',
    running: node.appState === 'running',
    membership: node.storedMembership,
    hasDiscovery: settings['cluster_formation.peer_discovery_backend'] !== undefined,
    ...(typeof site === 'string' && { site }),
    ...(node.app()?.metadata.member(node.id)?.isStandby === true && { standby: true }),
    ...(Array.isArray(listed) && { listed }),
  }
  return done(state)
}
