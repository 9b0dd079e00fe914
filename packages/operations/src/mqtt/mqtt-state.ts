/** Lists and deletes MQTT sessions and retained messages. */
import type { RetainedList } from '@warren/broker'
import { ok, type Result, type VhostName } from '@warren/kernel'
import type { MqttSessionFacts, SessionError } from '@warren/session'
import { z } from 'zod'
import type { AppControl } from '../node/node-control.ts'
import { defineAction, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { VHOST } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'

/** The most retained messages that are listed for one vhost. */
const RETAINED_LISTED_MAX = 10_000
const VHOSTS = z.array(VHOST).readonly()
const FILTER = z
  .string()
  .max(255)
  .regex(/^(?=.)(?:(?:\+|[^/+#]*)\/)*(?:[+#]|[^/+#]*)$/s, 'expected an MQTT topic or topic filter')

export type MqttSessionRow = {
  readonly vhost: string
  /** The client id. */
  readonly name: string
  readonly user: string
  readonly connected: boolean
  /** The node and the name of the client's connection. */
  readonly node: string | null
  readonly connection: string | null
  /** Null for a session that ends with its connection. */
  readonly queue: string | null
  /** In seconds; null for a session that never expires. */
  readonly expiry: number | null
  readonly subscriptions: number
  readonly messages_unacknowledged: number
}

export type MqttRetainedRow = {
  readonly vhost: string
  /** The topic. */
  readonly name: string
  readonly qos: number
  readonly payload_bytes: number
  /** In milliseconds since 1970. */
  readonly arrived: number
  readonly expires: number | null
}

type Operations = NonNullable<AppControl['servingBroker']>['mqtt']['operations']

export const mqttSessionsOnNode = defineAction({
  name: 'mqttSessionsOnNode',
  summary: 'List the MQTT sessions whose clients are connected to a node',
  input: z.object({ vhosts: VHOSTS }),
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app, node }, { vhosts }) =>
    ok(sessionRows(app.servingBroker?.mqtt.operations.connected(), vhosts, node.name)),
})

/** A user without the `monitoring` tag sees only their own sessions. */
export const listMqttSessions = defineAction({
  name: 'listMqttSessions',
  summary: 'List MQTT sessions',
  input: z.object({ vhosts: VHOSTS }),
  permission: { tag: 'management' },
  runsOn: 'thisNode',
  async run(context, { vhosts }) {
    const { app, user } = context
    const { answers, warnings } = await runOnAllNodes(context, mqttSessionsOnNode, { vhosts })
    const stored = sessionRows(app.servingBroker?.mqtt.operations.persistent(), vhosts, null)
    const all = [...stored, ...answers.flatMap(({ value }) => value)]
    const byKey = new Map(all.map((row) => [`${row.vhost}\0${row.name}`, row]))
    const rows = [...byKey].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, row]) => row)
    return ok({ rows: rows.filter((row) => user?.isMonitor !== false || row.user === user.principal.name), warnings })
  },
})

export const deleteMqttSession = defineAction({
  name: 'deleteMqttSession',
  summary: 'Disconnect an MQTT client and delete its session',
  input: z.object({ vhost: VHOST, clientId: z.string() }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run: ({ app }, { vhost, clientId }) =>
    ask<void>(app, vhost, (mqtt, done) => mqtt.deleteSession(vhost, clientId, done)),
})

/** For administrators only, because the list ignores topic permissions. */
export const listMqttRetained = defineAction({
  name: 'listMqttRetained',
  summary: 'List retained MQTT messages',
  input: z.object({ vhosts: VHOSTS, filter: FILTER.optional() }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  async run({ app }, { vhosts, filter }) {
    const rows: MqttRetainedRow[] = []
    const warnings: string[] = []
    for (const vhost of vhosts) {
      const listed = await askRetained(app, vhost, filter, false)
      if (!listed.ok) return listed
      const { total, messages } = listed.value
      if (total > messages.length)
        warnings.push(
          `only ${messages.length} of ${total} retained messages in vhost '${vhost}' are listed: use a filter`,
        )
      for (const { topic: name, qos, bytes, arrivedMs, expiresMs } of messages)
        rows.push({ vhost, name, qos, payload_bytes: bytes, arrived: arrivedMs, expires: expiresMs ?? null })
    }
    return ok({ rows, warnings })
  },
})

/** The result is the number of deleted messages. */
export const deleteMqttRetained = defineAction({
  name: 'deleteMqttRetained',
  summary: 'Delete the retained MQTT messages that match a topic filter',
  input: z.object({ vhost: VHOST, filter: FILTER }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  async run({ app }, { vhost, filter }) {
    const deleted = await askRetained(app, vhost, filter, true)
    return deleted.ok ? ok(deleted.value.total) : deleted
  },
})

function sessionRows(
  sessions: Iterable<MqttSessionFacts> | undefined,
  vhosts: readonly string[],
  node: string | null,
): MqttSessionRow[] {
  const wanted = new Set(vhosts)
  return [...(sessions ?? [])]
    .filter(({ vhost }) => wanted.has(vhost))
    .map((session) => ({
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
    }))
}

function askRetained(
  app: AppControl,
  vhost: VhostName,
  filter: string | undefined,
  deletes: boolean,
): Promise<Outcome<RetainedList>> {
  return ask(app, vhost, (mqtt, done) => mqtt.retained(vhost, { filter, limit: RETAINED_LISTED_MAX, deletes }, done))
}

async function ask<Value>(
  app: AppControl,
  vhost: VhostName,
  start: (mqtt: Operations, done: (result: Result<Value, SessionError>) => void) => void,
): Promise<Outcome<Value>> {
  const mqtt = app.servingBroker?.mqtt.operations
  if (app.metadata.vhost(vhost) === undefined) return refusal('missing', `Virtual host '${vhost}' does not exist`)
  if (mqtt === undefined) return unavailable('this node is paused by partition handling')
  const result = await new Promise<Result<Value, SessionError>>((resolve) => start(mqtt, resolve))
  return result.ok ? result : unavailable(`the MQTT state of vhost '${vhost}' is unavailable (${result.error.kind})`)
}
