/** The signed-in user's permissions, used to hide actions that would be refused. */
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { apiPath } from './api.ts'
import { vhosts } from './cluster.ts'
import { useLive } from './live.ts'

export interface Rights {
  readonly configure: boolean
  readonly write: boolean
  readonly read: boolean
  /** Whether the user can publish a message to the object. */
  readonly publish: boolean
}

const NONE: Rights = { configure: false, write: false, read: false, publish: false }
const ALL: Rights = { configure: true, write: true, read: true, publish: true }

/** Grants nothing while loading. Grants everything if an older node lacks the route, leaving the check to the node. */
export function useRights(what: 'queues' | 'exchanges', vhost: string, name: string | undefined): Rights {
  const { value, error } = useLive<Rights>(name === undefined ? undefined : apiPath(what, vhost, name, 'rights'), false)
  return value ?? (error?.status === 404 ? ALL : NONE)
}

export type Access = 'configure' | 'write' | 'read'
type VhostRights = { readonly vhost: string; readonly look: boolean } & Readonly<Record<Access, boolean>>

/** Undefined while loading, in which case all actions are offered. */
const vhostRights = signal<readonly VhostRights[] | undefined>(undefined)

/** Loads the permissions for all vhosts. Only the frame calls it. Returns undefined while loading. */
export function useVhostRights(): readonly VhostRights[] | undefined {
  const { value } = useLive<readonly VhostRights[]>('api/rights', false)
  useEffect(() => {
    vhostRights.value = value
  }, [value])
  return value
}

/** The vhosts that the user can access, or in which the user has `access` to at least some names. */
export function usableVhosts(access?: Access): readonly string[] {
  const usable = vhostRights.value?.filter((rights) => rights[access ?? 'look'])
  return usable?.map(({ vhost }) => vhost) ?? vhosts.value
}

/** Whether the user has `access` to some names in `vhost`, or in any vhost if it is omitted. */
export function mayAccess(access: Access, vhost?: string): boolean {
  const { value: known } = vhostRights
  return known === undefined || known.some((rights) => rights[access] && (vhost ?? rights.vhost) === rights.vhost)
}
