/** Lists, searches and deletes MQTT sessions. */

import { ok, type VhostName } from '@warren/kernel'
import { MqttService, type MqttSessionFacts, type SessionSelector, sessionQueueName } from '@warren/mqtt-state'
import { z } from 'zod'
import { effectsOfCommands } from '../effects/command-effects.ts'
import { currentActor } from '../node/current-actor.ts'
import { type ActionContext, defineAction, type Outcome } from '../registry/action.ts'
import { combinedEffects, type FoundEffects } from '../registry/effects.ts'
import { VHOST, VHOSTS } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'
import { askMqtt } from './mqtt-request.ts'

const CONTAINS_LENGTH_MAX = 1_024
const SEARCH = z.object({
  /** A part of the client id, in any case. */
  contains: z.string().max(CONTAINS_LENGTH_MAX).optional(),
  /** Only the first rows are needed. */
  limit: z.int().positive().optional(),
  /** Includes the sessions that have ended, while a node remembers their disconnect. */
  includesEnded: z.boolean().optional(),
})

export type MqttSessionRow = {
  readonly vhost: string
  /** The client id. */
  readonly name: string
  readonly user: string
  readonly connected: boolean
  /** The node of the client's connection. */
  readonly node: string | null
  readonly connection: string | null
  /** Null for a session that ends with its connection. */
  readonly queue: string | null
  /** In seconds; null for a session that never expires. */
  readonly expiry: number | null
  readonly subscriptions: number
  readonly messages_unacknowledged: number
  /** The backlog in the session's queue. Only if `columns` names it, and the queue's leader responds. */
  readonly messages_ready?: number
}

/** `total` counts the sessions of the vhosts, and `matches` those that match the search. */
type Found = { readonly rows: readonly MqttSessionRow[]; readonly total: number; readonly matches: number }

export const mqttSessionsOnNode = defineAction({
  name: 'mqttSessionsOnNode',
  summary: 'List the MQTT sessions whose clients are connected to a node',
  input: z.object({ vhosts: VHOSTS, search: SEARCH }),
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run({ app, node }, { vhosts, search }) {
    const mqtt = app.clients.extension(MqttService).operations
    const sessions = new SessionSearch(vhosts, search, false)
    sessions.add(mqtt.connected(sessions.selects), node.name)
    if (search.includesEnded === true) sessions.add(mqtt.ended(sessions.selects), null)
    return ok(sessions.found())
  },
})

/** In the order of vhost and client id. A user without the `monitoring` tag sees only their own sessions. */
export const listMqttSessions = defineAction({
  name: 'listMqttSessions',
  summary: 'List MQTT sessions',
  input: SEARCH.extend({ vhosts: VHOSTS }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { vhosts, ...given }) {
    const { app, user } = context
    // The user of a session is known only after the merge, so the nodes cannot limit or count one user's sessions.
    const owner = user?.isMonitor === false ? user.principal.name : undefined
    const search = owner === undefined ? given : { ...given, limit: undefined }
    const { answers, warnings } = await runOnAllNodes(context, mqttSessionsOnNode, { vhosts, search })
    const stored = new SessionSearch(vhosts, search, true)
    // A node that is drained or paused serves no clients, but still knows the sessions.
    stored.add(app.clients.extension(MqttService).operations.persistent(stored.selects), null)
    const parts = [stored.found(), ...answers.map(({ value }) => value)]
    const byKey = new Map<string, MqttSessionRow>()
    for (const row of parts.flatMap(({ rows }) => rows))
      if (row.connected || !byKey.has(keyOf(row))) byKey.set(keyOf(row), row)
    const all = [...byKey.values()].sort(compare)
    const rows = owner === undefined ? all.slice(0, search.limit) : all.filter((row) => row.user === owner)
    const sum = (field: 'total' | 'matches'): number =>
      owner === undefined
        ? Math.max(
            rows.length,
            parts.reduce((count, part) => count + part[field], 0),
          )
        : rows.length
    return ok({ rows, total: sum('total'), matches: sum('matches'), warnings })
  },
  commands: [
    {
      name: 'list_mqtt_sessions',
      section: 'MQTT',
      summary: 'Lists MQTT sessions, including those of disconnected clients',
      usage: '[--vhost <vhost>] [--contains <text>] [--ended] [--no-table-headers] [<column>, ...]',
      options: [
        { flags: '--contains <text>', text: 'lists only the client ids that contain this text, in any case' },
        {
          flags: '--ended',
          text: 'also lists the sessions that have ended, while a node remembers their disconnect',
          field: 'includesEnded',
        },
      ],
      banner: "Listing MQTT sessions in vhost '{vhost}' ...",
      output: {
        kind: 'list',
        preset: 'name user connected expiry subscriptions',
        columns: 'name vhost user connected node connection queue expiry subscriptions messages_unacknowledged',
        field: 'rows',
      },
    },
  ],
})

export const deleteMqttSession = defineAction({
  name: 'deleteMqttSession',
  summary: 'Disconnect an MQTT client and delete its session',
  input: z.object({ vhost: VHOST, clientId: z.string() }),
  changesMessages: true,
  destroys: true,
  permission: { tag: 'administrator' },
  run: ({ app }, { vhost, clientId }) =>
    askMqtt<void>(app, vhost, (mqtt, done) => mqtt.deleteSession(vhost, clientId, done, { actor: currentActor() })),
  dryRun: sessionEffects,
  route: { at: 'DELETE /mqtt/sessions/:vhost/:name', section: 'MQTT', parameters: { name: 'clientId' } },
  commands: [
    {
      name: 'delete_mqtt_session',
      section: 'MQTT',
      summary: 'Disconnects an MQTT client and deletes its session with its messages',
      arguments: [{ name: 'client_id', text: 'Client id of the session', field: 'clientId' }],
      banner: "Deleting MQTT session '<client_id>' in vhost '{vhost}' ...",
    },
  ],
})

async function sessionEffects(
  context: ActionContext,
  { vhost, clientId }: { readonly vhost: VhostName; readonly clientId: string },
): Promise<Outcome<FoundEffects>> {
  const queues = ([0, 1] as const).flatMap(
    (qos) => context.app.metadata.queue(vhost, sessionQueueName(clientId, qos)) ?? [],
  )
  const deletions = queues.map(({ name, uid }) => ({ kind: 'deleteQueue', vhost, name, uid, force: true }) as const)
  const ofQueues = await effectsOfCommands(context, deletions)
  if (!ofQueues.ok) return ofQueues

  const object = { kind: 'mqtt_session', vhost, name: clientId } as const
  const search = { contains: clientId.slice(0, CONTAINS_LENGTH_MAX) }
  const { answers, warnings } = await runOnAllNodes(context, mqttSessionsOnNode, { vhosts: [vhost], search })
  const clients = answers.flatMap(({ value }) => value.rows).filter(({ name }) => name === clientId)
  const reason = 'the session is deleted'
  return ok(
    combinedEffects(ofQueues.value, {
      objects: queues.length + clients.length > 0 ? [{ object, change: 'deleted', reason: '' }] : [],
      connections: clients.map(({ user, connection }) => ({ user, vhost, names: [connection ?? clientId], reason })),
      // A session without a queue has only the messages that are in flight.
      messages: (queues.length > 0 ? [] : clients).map(({ messages_unacknowledged: count }) => {
        return { object, fate: 'lost', count, unacknowledged: count, reason }
      }),
      unknown:
        warnings.length === 0
          ? []
          : [{ object, text: 'whether the client is connected, because a node did not respond' }],
    }),
  )
}

type SessionName = Pick<MqttSessionRow, 'vhost' | 'name'>

/** One pass over the sessions, which holds at most twice `limit` rows. */
class SessionSearch {
  readonly selects: SessionSelector
  readonly #limit: number
  #rows: MqttSessionRow[] = []
  /** The last of the first `limit` rows so far. */
  #last: SessionName | undefined = undefined
  #total = 0
  #matches = 0

  /** A persistent session is counted with the metadata, so the node of its connection does not count it again. */
  constructor(vhosts: readonly string[], search: z.output<typeof SEARCH>, countsPersistent: boolean) {
    const wanted = new Set(vhosts)
    const text = search.contains?.toLowerCase() ?? ''
    this.#limit = search.limit ?? Number.POSITIVE_INFINITY
    this.selects = (vhost, name, isPersistent) => {
      if (!wanted.has(vhost)) return false
      const count = isPersistent && !countsPersistent ? 0 : 1
      this.#total += count
      if (text !== '' && !name.toLowerCase().includes(text)) return false
      this.#matches += count
      return this.#last === undefined || compare({ vhost, name }, this.#last) < 0
    }
  }

  add(sessions: Iterable<MqttSessionFacts>, node: string | null): void {
    for (const session of sessions) {
      if (this.#rows.push(mqttSessionRow(session, node)) < 2 * this.#limit) continue
      this.#rows = this.found().rows.slice()
      this.#last = this.#rows.at(-1)
    }
  }

  found(): Found {
    return { rows: this.#rows.sort(compare).slice(0, this.#limit), total: this.#total, matches: this.#matches }
  }
}

export function mqttSessionRow(session: MqttSessionFacts, node: string | null): MqttSessionRow {
  return {
    vhost: session.vhost,
    name: session.clientId,
    user: session.user,
    connected: node !== null,
    node,
    connection: session.connection ?? null,
    queue: session.queue ?? null,
    expiry: session.expirySeconds ?? null,
    subscriptions: session.subscriptions,
    messages_unacknowledged: session.unacknowledged,
  }
}

function keyOf({ vhost, name }: SessionName): string {
  return `${vhost}\0${name}`
}

function compare(one: SessionName, other: SessionName): number {
  if (one.vhost !== other.vhost) return one.vhost < other.vhost ? -1 : 1
  return one.name === other.name ? 0 : one.name < other.name ? -1 : 1
}
