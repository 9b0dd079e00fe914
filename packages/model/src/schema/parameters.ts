/** The runtime parameters that the broker itself reads: their component names, and the format of limits. */
import { parseJson } from './json-value.ts'

/** Per vhost, under the name `limits`: `max-connections`, `max-queues`. */
export const VHOST_LIMITS = 'vhost-limits'

/** Global, under the user's name: `max-connections`, `max-channels`. */
export const USER_LIMITS = 'user-limits'

export const LIMITS_NAME = 'limits'

/** Present in a vhost, under the component's own name, while the vhost's messages are traced. */
export const TRACING = 'tracing'

/** Per vhost, under the component's own name: replaces the tags that the vhost was created with. */
export const VHOST_TAGS = 'vhost-tags'

/** Per vhost, under the component's own name: replaces the description that the vhost was created with. */
export const VHOST_DESCRIPTION = 'vhost-description'

/** Present in a vhost, under the component's own name, while the vhost is protected from deletion. */
export const VHOST_PROTECTION = 'vhost-protection'

/** Per vhost, under the component's own name: the type of queues that are declared without one. */
export const DEFAULT_QUEUE_TYPE = 'default-queue-type'

/** Per vhost: the dynamic shovels. */
export const SHOVEL = 'shovel'

/** Per vhost: the federation upstreams. */
export const UPSTREAM = 'federation-upstream'

/** Global, under `host:port`: an address of a broker that a migration has replaced. It is neither listed nor exported. */
export const RETIRED_BROKER = 'retired-broker'

/** Under a shovel's name: its count for `src-delete-after`, until the shovel changes. It is neither listed nor exported. */
export const SHOVEL_PROGRESS = 'shovel-progress'
/** Under a shovel's name: the random part of the name of its queue on another broker. It is neither listed nor exported. */
export const SHOVEL_ID = 'shovel-id'

/** Global, under the backup's scope: the time of the last backup. It is neither listed nor exported. */
export const LAST_BACKUP = 'last-backup'

/** Global: the hash of the definitions that a start imported last. It is neither listed nor exported. */
export const IMPORTED_DEFINITIONS = 'imported-definitions'

/** Global, under a member's id: its last incarnation that may have started a lineage. It is neither listed nor exported. */
export const UNREACHABLE_MEMBER = 'unreachable-member'

/** Global: the roles in a cluster with one or two disc nodes (pair-roles.ts). It is neither listed nor exported. */
export const PAIR_ROLE = 'pair-role'

/**
 * Global, under the name of a node that lost its data, until its replicas are restored. Under `ids`: the replaced members
 * that may return. It is neither listed nor exported.
 */
export const REPLACED_MEMBER = 'replaced-member'

/** The value of `REPLACED_MEMBER` for a node that only changes its type. Its queues regain exactly their former size. */
export const CHANGED_TYPE = '"changed type"'

/**
 * Global, in a cluster that was made by `detach_copy`. Under a copy's id: that its links have been suspended once. Under
 * `links`: that they still are. It is neither listed nor exported.
 */
export const DETACHED_COPY = 'detached-copy'
/** While this parameter exists, no shovel, federation link or migration runs. */
export const SUSPENDED_LINKS = { component: DETACHED_COPY, vhost: '', name: 'links' } as const

/** The components that hold the nodes' own records. They cause no event, and count towards no limit. */
export const NODE_RECORDS: ReadonlySet<string> = new Set([
  SHOVEL_ID,
  SHOVEL_PROGRESS,
  UNREACHABLE_MEMBER,
  PAIR_ROLE,
  REPLACED_MEMBER,
  DETACHED_COPY,
])

/** Returns undefined if the limit is missing or unreadable, or negative as in RabbitMQ. */
export function limitIn(value: string, name: string): number | undefined {
  const limits = parseJson(value)
  const limit: unknown = typeof limits === 'object' && limits !== null ? Reflect.get(limits, name) : undefined
  return typeof limit === 'number' && limit >= 0 ? limit : undefined
}
