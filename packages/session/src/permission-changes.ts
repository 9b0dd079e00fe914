/**
 * Ends the subscriptions that a change of the stored permissions forbids, while that change is applied. `ConnectionTimer`
 * covers authentication backends and expiring tokens, which report no changes.
 *
 * ABSENCE-9 A permission that was revoked during the node's absence therefore ends its subscriptions before the node
 * returns (ABSENCE-8).
 */
import type { MetadataEvent } from '@warren/model'
import type { OpenConnection } from './client-connection.ts'

/** Without `events`, a snapshot has replaced the metadata. O(connections) if a permission may have changed. */
export function applyPermissionChanges(
  connections: ReadonlyMap<number, OpenConnection>,
  events?: readonly MetadataEvent[],
): void {
  const users = new Set<string | undefined>()
  for (const event of events ?? []) if ('permission' in event) users.add(event.permission.user)
  if (events !== undefined && users.size === 0) return

  for (const connection of connections.values()) {
    if (events === undefined || users.has(connection.session?.user)) connection.recheckPermissions()
  }
}
