/** What the user's permissions allow in a vhost, and with one queue or exchange: a button is there only if it will work. */
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { apiPath } from './api.ts'
import { vhosts } from './cluster.ts'
import { useLive } from './live.ts'

export interface Rights {
  readonly configure: boolean
  readonly write: boolean
  readonly read: boolean
  /** To send it a message. */
  readonly publish: boolean
}

const NONE: Rights = { configure: false, write: false, read: false, publish: false }
const ALL: Rights = { configure: true, write: true, read: true, publish: true }

/** None until the node has said it. A node of an older version does not: then all is offered, and it decides. */
export function useRights(what: 'queues' | 'exchanges', vhost: string, name: string | undefined): Rights {
  const { value, error } = useLive<Rights>(name === undefined ? undefined : apiPath(what, vhost, name, 'rights'), false)
  return value ?? (error?.status === 404 ? ALL : NONE)
}

export type Access = 'configure' | 'write' | 'read'
type VhostRights = { readonly vhost: string; readonly look: boolean } & Readonly<Record<Access, boolean>>

/** Undefined while the node has not said it: then all is offered, and the node decides. */
const vhostRights = signal<readonly VhostRights[] | undefined>(undefined)

/** Once, around all pages. Undefined until the node has said which vhosts the user knows of. */
export function useVhostRights(): readonly VhostRights[] | undefined {
  const { value } = useLive<readonly VhostRights[]>('api/rights', false)
  useEffect(() => {
    vhostRights.value = value
  }, [value])
  return value
}

/** Those that the user may enter; with `access`, those in which it is allowed for some name. */
export function usableVhosts(access?: Access): readonly string[] {
  const usable = vhostRights.value?.filter((rights) => rights[access ?? 'look'])
  return usable?.map(({ vhost }) => vhost) ?? vhosts.value
}

/** For some name in `vhost`; without one, in any. */
export function mayAccess(access: Access, vhost?: string): boolean {
  const { value: known } = vhostRights
  return known === undefined || known.some((rights) => rights[access] && (vhost ?? rights.vhost) === rights.vhost)
}
