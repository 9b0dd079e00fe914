/** Describes the data that a list or total may omit, so that the console never calls it empty or healthy by mistake. */
import type { Availability } from '@warren/operations/types'

/**
 * What a list or total needs in order to be complete, besides the metadata quorum. `nodes`: a response from every node.
 * `vhosts`: permissions in every vhost. `users`: the monitoring tag, without which users see only their own clients.
 */
export type Dependency = 'nodes' | 'vhosts' | 'users'

export interface Visibility {
  readonly availability: Availability
  /** The page covers several vhosts, and the user may lack permissions in some. */
  readonly mayLackVhosts: boolean
  readonly isMonitor: boolean
}

/** Undefined if nothing is missing. */
export function gapText(dependsOn: readonly Dependency[], visibility: Visibility): string | undefined {
  const { has_quorum: hasQuorum, missing_nodes: nodes } = visibility.availability
  const omitted = [
    ...(dependsOn.includes('nodes') && nodes.length > 0 ? [`the data of ${nodes.join(', ')}`] : []),
    ...(dependsOn.includes('vhosts') && visibility.mayLackVhosts ? ['vhosts in which you have no permissions'] : []),
    ...(dependsOn.includes('users') && !visibility.isMonitor
      ? ['other users’ clients, which need the monitoring tag']
      : []),
    ...(hasQuorum ? [] : ['changes since this node lost the quorum']),
  ]
  return omitted.length === 0 ? undefined : `Not included: ${omitted.join('; ')}.`
}
