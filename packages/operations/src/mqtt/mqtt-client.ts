/** Describes the session of one MQTT client id, from the knowledge of all nodes. */

import { type NodeId, ok } from '@warren/kernel'
import { type MqttClientFacts, MqttService } from '@warren/mqtt-state'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { queueNumbers } from '../queues/queue-view.ts'
import { defineAction, refusal, unavailable } from '../registry/action.ts'
import { VHOST } from '../registry/fields.ts'
import { type NodeAnswers, runOnAllNodes } from '../registry/run-action.ts'
import { mqttOf } from './mqtt-request.ts'
import { type MqttSessionRow, mqttSessionRow } from './mqtt-sessions.ts'

const CLIENT = z.object({ vhost: VHOST, clientId: z.string() })

export type MqttDisconnect = {
  /** In milliseconds since 1970; null if the record was lost with its node. */
  readonly at: number | null
  readonly reason: string
  readonly node: string
  readonly connection: string | null
}

export type MqttSessionDetails = MqttSessionRow & {
  readonly filters: readonly {
    readonly filter: string
    readonly qos: number
    readonly no_local: boolean
    readonly retain_as_published: boolean
    readonly subscription_id: number | null
  }[]
  /** The most messages that may be in flight; null without a connection. */
  readonly receive_maximum: number | null
  /** The messages that are not sent yet, in the queue and at the connection; null if the queue is unavailable. */
  readonly messages_waiting: number | null
  /** The first 100 messages that wait at the connection. The topic is null while a message is paged out. */
  readonly waiting: readonly { readonly topic: string | null; readonly qos: number; readonly bytes: number }[]
  /** The first 100 unacknowledged messages, with the packet that the client has to send for each. */
  readonly in_flight: readonly { readonly packet_id: number; readonly awaits: 'PUBACK' | 'PUBREC' | 'PUBCOMP' }[]
  /** Null if no node remembers a disconnect. */
  readonly last_disconnect: MqttDisconnect | null
}

export const mqttClientOnNode = defineAction({
  name: 'mqttClientOnNode',
  summary: "Get a node's knowledge of an MQTT client",
  input: CLIENT,
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }, { vhost, clientId }) =>
    ok<MqttClientFacts>(app.servingBroker?.extension(MqttService).operations.client(vhost, clientId) ?? {}),
})

/** Also finds a session that has ended. A user without the `monitoring` tag sees only their own sessions. */
export const showMqttSession = defineAction({
  name: 'showMqttSession',
  summary: "Get an MQTT client's subscriptions, undelivered messages and last disconnect",
  input: CLIENT,
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { vhost, clientId }) {
    const mqtt = mqttOf(context.app, vhost)
    if (!mqtt.ok) return mqtt
    const all = await runOnAllNodes(context, mqttClientOnNode, { vhost, clientId })
    const warnings = [...all.warnings]
    const isVisible = (user: string): boolean =>
      context.user?.isMonitor !== false || user === context.user.principal.name
    const online = all.answers.find(({ value }) => value.connected !== undefined)
    const connected = online?.value.connected
    const stored = mqtt.value.stored(vhost, clientId)
    const last = all.answers
      .flatMap(({ member, value }) => (value.lastDisconnect ? [{ ...value.lastDisconnect, node: member.name }] : []))
      .sort((one, other) => other.atMs - one.atMs)[0]
    const session = connected ?? stored ?? (last && endedSession(last))
    if (session === undefined || !isVisible(session.user)) {
      const text = `No MQTT session or recent disconnect with client id '${clientId}'`
      return warnings.length === 0 ? refusal('missing', text) : unavailable(`${text}, but ${warnings.join('; ')}`)
    }
    const numbers = stored && (await queueNumbers(context, [stored.record], { contents: false, warnings }))
    const queued = stored === undefined ? 0 : numbers?.get(stored.record.uid)?.messagesReady
    // An offline client that has reconnected since its recorded disconnect has had a later one, whose record is lost.
    const isCurrent = last !== undefined && (connected !== undefined || !last.hasReconnected) && isVisible(last.user)
    const details: MqttSessionDetails = {
      ...mqttSessionRow(session, online?.member.name ?? null),
      filters: ((connected ?? stored)?.filters ?? []).map((each) => ({
        filter: each.filter,
        qos: each.qos,
        no_local: each.noLocal,
        retain_as_published: each.retainAsPublished,
        subscription_id: each.id === 0 ? null : each.id,
      })),
      receive_maximum: connected?.receiveMaximum ?? null,
      messages_waiting: queued === undefined ? null : queued + (connected?.waitingCount ?? 0),
      waiting: (connected?.waiting ?? []).map(({ topic, qos, bytes }) => ({ topic, qos, bytes })),
      in_flight: (connected?.inFlight ?? []).map(([packetId, awaits]) => ({ packet_id: packetId, awaits })),
      last_disconnect: isCurrent
        ? { at: last.atMs, reason: last.reason, node: last.node, connection: last.connection }
        : lostDisconnect(context, all),
    }
    return ok({ details, warnings })
  },
  route: {
    at: 'GET /mqtt/sessions/:vhost/:name',
    section: 'MQTT',
    parameters: { name: 'clientId' },
    responds: 'json',
    field: 'details',
    warns: true,
  },
  commands: [
    {
      name: 'show_mqtt_session',
      section: 'MQTT',
      summary: "Shows an MQTT client's subscriptions, waiting and in-flight messages, and last disconnect",
      arguments: [{ name: 'client_id', text: 'Client id of the session', field: 'clientId' }],
      banner: "Showing MQTT session '<client_id>' in vhost '{vhost}' ...",
      output: { kind: 'json', field: 'details' },
    },
  ],
})

function endedSession({ vhost, clientId, user }: NonNullable<MqttClientFacts['lastDisconnect']>) {
  const nothing = { connection: undefined, queue: undefined, subscriptions: 0, unacknowledged: 0 }
  return { vhost, clientId, user, expirySeconds: 0, ...nothing }
}

/** A persistent session stores the id of its latest connection, as `node id:incarnation:serial`. */
function lostDisconnect({ app }: Place, { answers }: NodeAnswers<MqttClientFacts>): MqttDisconnect | null {
  const owner = answers.find(({ value }) => value.owner !== undefined)?.value.owner
  const [, id, incarnation] = /^(.+):(\d+):\d+$/.exec(owner ?? '') ?? []
  const member = id === undefined ? undefined : app.metadata.member(id as NodeId) // Only looked up.
  if (member === undefined || (member.running && member.incarnation === Number(incarnation))) return null
  const reason = 'the node of the last connection has stopped or failed, during that connection or after it'
  return { at: null, reason, node: member.name, connection: null }
}
