/** The effects of closing connections: their exclusive queues end with them, and so may auto-delete queues. */
import { mayAccess } from '@warren/auth'
import type { QueueName, UserName, VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { gatherRows, listRows } from '../lists/clients.ts'
import type { Place } from '../node/node-control.ts'
import { queueOwner } from '../queues/queue-view.ts'
import { combinedEffects, type FoundEffects, type ObjectEffect, type UnknownEffect } from '../registry/effects.ts'
import { membersOf, runOnAllNodes } from '../registry/run-action.ts'
import { oldPasswordLoss } from './access-effects.ts'
import { deletionEffects, type QueueDeletion } from './queue-deletions.ts'
import type { Trial } from './trial.ts'

const COLUMNS = ['pid', 'name', 'user', 'vhost', 'user_provided_name'] as const

export type ListedConnection = { readonly [column in (typeof COLUMNS)[number]]: string }

type Listed<Item> = { readonly connections: readonly Item[]; readonly unknown: readonly UnknownEffect[] }

/** `unknown` names each running node that did not respond. */
export async function listConnections(place: Place): Promise<Listed<ListedConnection>> {
  const { answers } = await runOnAllNodes(place, listRows, { what: 'connections', columns: COLUMNS })
  const answered = new Set(answers.map(({ member }) => member.id))
  const unknown = [...place.app.metadata.members()]
    .filter(({ id, running }) => running && !answered.has(id))
    .map(({ name }): UnknownEffect => {
      return {
        object: { kind: 'node', vhost: null, name },
        text: `the connections of node ${name}, which did not respond`,
      }
    })
  return { connections: answers.flatMap(({ value }) => value as readonly ListedConnection[]), unknown } // These columns are texts.
}

/** `reason` completes "because". */
export async function closingEffects(
  place: Place,
  closed: readonly ListedConnection[],
  reason: string,
  { countsQueues = true } = {},
): Promise<FoundEffects> {
  const groups = [...Map.groupBy(closed, ({ user, vhost }) => JSON.stringify([user, vhost])).values()]
  const connections = groups.flatMap((group) => {
    const names = group.map(({ name }) => name)
    return group.slice(0, 1).map(({ user, vhost }) => ({ user, vhost, names, reason }))
  })
  if (!countsQueues || closed.length === 0) return { connections }

  const cause = 'it is exclusive to a connection that is closed'
  const exclusive = exclusiveQueuesOf(place, closed).map((queue) => ({ queue, cause }))
  const pids = new Set(closed.map(({ pid }) => pid))
  const abandoned = abandonedQueues(place, (await listConsumers(place)).consumers, ({ connection }) =>
    pids.has(connection),
  )
  const deletions = [...exclusive, ...abandoned.filter(({ queue }) => queue.exclusiveOwner === undefined)]
  return combinedEffects({ connections }, await deletionEffects(place, deletions))
}

export function exclusiveQueuesOf(place: Place, connections: readonly ListedConnection[]): readonly QueueRecord[] {
  const members = membersOf(place)
  const pids = new Set(connections.map(({ pid }) => pid))
  const vhosts = new Set(connections.map(({ vhost }) => vhost as VhostName)) // Only looked up.
  const queues = [...vhosts].flatMap((vhost) => [...place.app.metadata.queues(vhost)])
  return queues.filter((queue) => pids.has(queueOwner(queue, members) ?? ''))
}

type Consumer = {
  readonly vhost: VhostName
  readonly queue: QueueName
  readonly user: string
  readonly connection: string
}

/** `isComplete` is false if a node did not respond. */
async function listConsumers(place: Place): Promise<{ consumers: readonly Consumer[]; isComplete: boolean }> {
  const [channels, consumers] = await Promise.all([
    gatherRows(place, { what: 'channels', columns: ['pid', 'connection', 'user'] }),
    gatherRows(place, { what: 'consumers', columns: ['vhost', 'queue_name', 'channel_pid'] }),
  ])
  const byPid = new Map(channels.rows.map((row) => [row['pid'], row]))
  const listed = consumers.rows.map(({ vhost, queue_name: queue, channel_pid: pid }) => {
    const { user, connection } = byPid.get(pid) ?? {}
    return { vhost, queue, user, connection } as Consumer // These columns are texts.
  })
  return { consumers: listed, isComplete: channels.warnings.length + consumers.warnings.length === 0 }
}

/** The auto-delete queues all of whose consumers end. */
function abandonedQueues(
  { app }: Place,
  consumers: readonly Consumer[],
  ends: (consumer: Consumer) => boolean,
): readonly QueueDeletion[] {
  const byQueue = Map.groupBy(consumers, ({ vhost, queue }) => app.metadata.queue(vhost, queue))
  return [...byQueue].flatMap(([queue, own]) => {
    const isAbandoned = queue?.autoDelete === true && own.every(ends)
    return isAbandoned ? [{ queue, cause: 'it is auto-delete, and loses its last consumer' }] : []
  })
}

/** A change of permissions closes no connection, but ends the consumers that may no longer read their queues. */
export async function revocationEffects(place: Place, { events, metadata }: Trial): Promise<FoundEffects> {
  const changed = new Set(
    events.flatMap((event) => {
      if (event.kind !== 'permissionsSet' && event.kind !== 'permissionsCleared') return []
      const { user, vhost } = event.permission
      // The connections of a deleted user or vhost are closed instead.
      return metadata.user(user) && metadata.vhost(vhost) ? [JSON.stringify([user, vhost])] : []
    }),
  )
  if (changed.size === 0) return {}

  const ends = ({ user, vhost, queue }: Consumer): boolean => {
    const record = changed.has(JSON.stringify([user, vhost])) ? metadata.user(user as UserName) : undefined // Only looked up.
    return record !== undefined && !mayAccess(metadata, record, { vhost, kind: 'queue', name: queue }, 'read')
  }
  const { consumers, isComplete } = await listConsumers(place)
  const ended = Map.groupBy(consumers.filter(ends), ({ user, vhost, queue }) => JSON.stringify([user, vhost, queue]))
  const objects = [...ended.values()].flatMap((group) =>
    group.slice(0, 1).map(({ user, vhost, queue: name }): ObjectEffect => {
      const reason = `user '${user}' may no longer read it, which ends ${group.length} of its consumers within seconds`
      return { object: { kind: 'queue', vhost, name }, change: 'harmed', reason }
    }),
  )
  const text =
    'the consumers that lose their read permission, and their auto-delete queues, because a node did not respond'
  const unknown = isComplete ? [] : [{ object: { kind: 'node', vhost: null, name: place.node.name }, text } as const]
  return combinedEffects({ objects, unknown }, await deletionEffects(place, abandonedQueues(place, consumers, ends)))
}

/** The end of an overlap closes no connection, but the clients that still have the old password cannot reconnect. */
export async function oldPasswordEffects(place: Place, { events }: Trial): Promise<FoundEffects> {
  const users = events.flatMap((event) =>
    event.kind === 'userChanged' && oldPasswordLoss(event.before, event.user).length > 0 ? [event.user.name] : [],
  )
  if (users.length === 0) return {}

  const { countOf, warnings } = await countOldPasswordUse(place)
  const objects = users.flatMap((name): readonly ObjectEffect[] => {
    const count = countOf(name)
    const reason = `${count} of its connections logged in with the old password, and need the new one to reconnect`
    return count === 0 ? [] : [{ object: { kind: 'user', vhost: null, name }, change: 'harmed', reason }]
  })
  const text = 'the connections that use an old password, because a node did not respond'
  const object = { kind: 'node', vhost: null, name: place.node.name } as const
  return { objects, unknown: warnings.length === 0 ? [] : [{ object, text }] }
}

/** Counts each user's connections that logged in with a replaced password. A warning names a node that did not respond. */
export async function countOldPasswordUse(
  place: Place,
): Promise<{ countOf(user: UserName): number; warnings: readonly string[] }> {
  const { rows, warnings } = await gatherRows(place, { what: 'connections', columns: ['user', 'old_password'] })
  const withOld = rows.filter((row) => row['old_password'] === true)
  const byUser = Map.groupBy(withOld, (row) => row['user'])
  return { countOf: (user) => byUser.get(user)?.length ?? 0, warnings }
}
