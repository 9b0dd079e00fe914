/** The signed-in user's permissions, used to hide actions that would be refused. */
import { signal } from '@preact/signals'
import type { Permissions, VhostPermissions } from '@warren/operations/types'
import { useEffect } from 'preact/hooks'
import { apiPath, whenAccessChanged } from './api.ts'
import { vhosts } from './cluster.ts'
import { refreshAll, useLive } from './live.ts'
import { isMonitor, startOver } from './session.ts'

const NONE: Permissions = { configure: false, write: false, read: false, publish: false }

/** Grants nothing while loading. */
export function usePermissions(what: 'queues' | 'exchanges', vhost: string, name: string | undefined): Permissions {
  const { value } = useLive<Permissions>(
    name === undefined ? undefined : apiPath(what, vhost, name, 'permissions'),
    false,
  )
  return value ?? NONE
}

export type Access = 'configure' | 'write' | 'read'

/** Undefined while loading. */
const vhostPermissions = signal<readonly VhostPermissions[] | undefined>(undefined)

whenAccessChanged(refreshAll)

/** Permissions in a further vhost make nothing on the page foreign, so they do not cost the user a half-filled form. */
function hasLostAccess(before: readonly VhostPermissions[], after: readonly VhostPermissions[]): boolean {
  const current = new Map(after.map((permissions) => [permissions.vhost, permissions]))
  return before.some((earlier) => {
    const now = current.get(earlier.vhost)
    // A monitoring user's list has every vhost, so this one was deleted.
    if (now === undefined) return !isMonitor.value
    if (earlier.has_access && !now.has_access) return true
    return earlier.patterns !== null && patternsText(earlier) !== patternsText(now)
  })
}

function patternsText({ patterns, topic_patterns: topicPatterns }: VhostPermissions): string {
  return JSON.stringify([patterns, topicPatterns])
}

/** Loads the permissions for all vhosts. Only the frame calls it. Returns undefined while loading. */
export function useVhostPermissions(): readonly VhostPermissions[] | undefined {
  const { value } = useLive<readonly VhostPermissions[]>('api/whoami/permissions', false)
  useEffect(() => {
    if (value === undefined) return
    if (hasLostAccess(vhostPermissions.peek() ?? [], value)) startOver()
    vhostPermissions.value = value
  }, [value])
  return value
}

/** The vhosts that the user can access, or in which the user has `access` to at least some names. */
export function usableVhosts(access?: Access): readonly string[] {
  const usable = vhostPermissions.value?.filter((permissions) => permissions[access ?? 'has_access'])
  return usable?.map(({ vhost }) => vhost) ?? vhosts.value
}

/** False while loading. */
export function lacksEveryVhost(): boolean {
  return vhostPermissions.value?.every((permissions) => !permissions.has_access) === true
}

/** Undefined while loading. A user without the monitoring tag is not told whether further vhosts exist. */
export function mayLackVhosts(): boolean | undefined {
  if (!isMonitor.value) return true
  return vhostPermissions.value?.some((permissions) => !permissions.has_access)
}

/** Whether the user has `access` to some names in `vhost`, or in any vhost if it is omitted. False while loading. */
export function mayAccess(access: Access, vhost?: string): boolean {
  const known = vhostPermissions.value ?? []
  return known.some((permissions) => permissions[access] && (vhost ?? permissions.vhost) === permissions.vhost)
}
