/** The facts of the history of changes, as headers and routing keys of the event exchange. */
import type { PlainTable } from '@warren/codec'
import { type ChangeEntry, changeFacts, INTERNAL_USER, type Initiator } from '@warren/model'

/** The headers that say who made a change, or why the broker made it. Unknown facts are omitted. */
export function initiatorHeaders({ actor, cause, messages }: Initiator): PlainTable {
  return withoutUnknown({
    user_who_performed_action: actor?.user || INTERNAL_USER,
    protocol: actor?.protocol,
    peer_host: actor?.address,
    connection_name: actor?.connection,
    client_name: actor?.client,
    cause,
    messages,
  })
}

/** For a change that has no event in RabbitMQ. */
export function ownEventOf(entry: ChangeEntry): readonly [routingKey: string, headers: PlainTable] {
  const { action, kind, vhost, name, related, detail, outcome, error } = changeFacts(entry)
  const failure = error === null ? {} : { action, kind, outcome, error }
  const headers = { ...withoutUnknown({ name, vhost, related, detail }), ...failure, ...initiatorHeaders(entry) }
  return [routingKeyOf(entry), headers]
}

function routingKeyOf({ kind, action, error }: ChangeEntry): string {
  if (error !== undefined) return 'change.failed'
  if (action === 'purge') return `${kind}.purged`
  // `queue.deleted` has already been published, by a node that did not know the number of messages.
  if (kind === 'queue' && action === 'delete') return 'queue.messages.deleted'
  return `${kind}.${action === 'set' ? action : `${action}d`}`
}

function withoutUnknown(fields: Readonly<Record<string, string | number | null | undefined>>): PlainTable {
  const known = Object.entries(fields).flatMap(([name, value]) =>
    value || value === 0 ? [[name, value] as const] : [],
  )
  return Object.fromEntries(known)
}
