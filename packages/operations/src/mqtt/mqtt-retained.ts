/** Lists, reads and deletes retained MQTT messages. */

import { ok, type VhostName } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import type { RetainedList } from '@warren/mqtt-state'
import { z } from 'zod'
import { showMessage } from '../messages/browse-messages.ts'
import { PAYLOAD_OPTIONS } from '../messages/message-options.ts'
import type { MessageView } from '../messages/message-view.ts'
import { currentActor } from '../node/current-actor.ts'
import type { AppControl } from '../node/node-control.ts'
import { defineAction, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { queueObject } from '../registry/effects.ts'
import { VHOST, VHOSTS } from '../registry/fields.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { askMqtt } from './mqtt-request.ts'

/** The most retained messages that are listed for one vhost. */
const RETAINED_LISTED_MAX = 10_000
const TOPIC_LENGTH_MAX = 65_535
const TOPIC = z
  .string()
  .max(TOPIC_LENGTH_MAX)
  .regex(/^[^+#]+$/, 'expected an MQTT topic without wildcards')
const FILTER = z
  .string()
  .max(TOPIC_LENGTH_MAX)
  .regex(/^(?=.)(?:(?:\+|[^/+#]*)\/)*(?:[+#]|[^/+#]*)$/s, 'expected an MQTT topic or topic filter')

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

export type MqttRetainedMessage = MqttRetainedRow & Pick<MessageView, 'payload' | 'payload_encoding' | 'properties'>

/** For administrators only, because the list ignores topic permissions. */
export const listMqttRetained = defineAction({
  name: 'listMqttRetained',
  summary: 'List retained MQTT messages',
  input: z.object({ vhosts: VHOSTS, filter: FILTER.optional().describe('An MQTT topic filter') }),
  destroys: false,
  permission: { tag: 'administrator' },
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
      for (const facts of messages) rows.push(retainedRow(vhost, facts))
    }
    return ok({ rows, warnings })
  },
  route: {
    at: 'GET /mqtt/retained /mqtt/retained/:vhost',
    section: 'MQTT',
    responds: 'paged',
    field: 'rows',
    warns: true,
  },
  commands: [
    {
      name: 'list_mqtt_retained',
      section: 'MQTT',
      summary: 'Lists retained MQTT messages',
      usage: '[--vhost <vhost>] [--filter <filter>] [--no-table-headers] [<column>, ...]',
      options: [{ flags: '--filter <filter>', text: 'lists only the topics that match this MQTT topic filter' }],
      banner: "Listing retained MQTT messages in vhost '{vhost}' ...",
      output: {
        kind: 'list',
        preset: 'name qos payload_bytes',
        columns: 'name vhost qos payload_bytes arrived expires',
        kinds: { arrived: 'time', expires: 'time' },
        field: 'rows',
      },
    },
  ],
})

/** `queue` and `index` locate the message, for a download of a payload above the limit of `showMessage`. */
export const showMqttRetained = defineAction({
  name: 'showMqttRetained',
  summary: 'Get the retained MQTT message of a topic',
  input: showMessage.input.omit({ index: true }).extend({ vhost: VHOST, topic: TOPIC }),
  destroys: false,
  permission: { tag: 'administrator' },
  async run(context, { vhost, topic, ...form }) {
    const listed = await askRetained(context.app, vhost, topic, false)
    if (!listed.ok) return listed
    const [facts] = listed.value.messages
    const queue = context.app.metadata.queue(vhost, MQTT_RETAINED_QUEUE)
    if (facts === undefined || queue === undefined)
      return refusal('missing', `Topic '${topic}' has no retained message`)
    const shown = await runOnQueue(context, showMessage, queue, { ...form, index: facts.index })
    if (!shown.ok && shown.error.kind !== 'missing') return shown
    if (!shown.ok) return unavailable(`the retained message of topic '${topic}' was replaced during the request`)
    const { payload, payload_encoding, properties } = shown.value
    const message: MqttRetainedMessage = { ...retainedRow(vhost, facts), properties, payload, payload_encoding }
    return ok({ message, queue, index: facts.index })
  },
  commands: [
    {
      name: 'show_mqtt_retained',
      section: 'MQTT',
      summary: 'Shows the retained MQTT message of a topic with its payload',
      usage: '[--vhost <vhost>] [--truncate <bytes>] [--base64] <topic>',
      arguments: [{ name: 'topic', text: 'A topic without wildcards' }],
      options: PAYLOAD_OPTIONS,
      banner: "Showing retained MQTT message '<topic>' in vhost '{vhost}' ...",
      output: { kind: 'json', field: 'message' },
    },
  ],
})

/** The result is the number of deleted messages. */
export const deleteMqttRetained = defineAction({
  name: 'deleteMqttRetained',
  summary: 'Delete the retained MQTT messages that match a topic filter',
  input: z.object({ vhost: VHOST, filter: FILTER }),
  changesMessages: true,
  destroys: true,
  permission: { tag: 'administrator' },
  async run({ app }, { vhost, filter }) {
    const deleted = await askRetained(app, vhost, filter, true)
    if (!deleted.ok) return deleted
    const { total: messages } = deleted.value
    const subject = { action: 'purge', kind: 'queue', vhost, name: MQTT_RETAINED_QUEUE } as const
    app.changes.report({ ...subject, detail: 'retained MQTT messages' }, { actor: currentActor(), messages })
    return ok(messages)
  },
  async dryRun({ app }, { vhost, filter }) {
    const found = await askRetained(app, vhost, filter, false)
    if (!found.ok) return found
    const object = queueObject({ vhost, name: MQTT_RETAINED_QUEUE })
    const reason = `the retained MQTT messages that match '${filter}' are deleted`
    return ok({ messages: [{ object, fate: 'lost', count: found.value.total, unacknowledged: 0, reason }] })
  },
  route: {
    at: 'DELETE /mqtt/retained/:vhost/:name',
    section: 'MQTT',
    parameters: { name: 'filter' },
    responds: 'json',
    wrapIn: 'messages',
  },
  commands: [
    {
      name: 'delete_mqtt_retained',
      section: 'MQTT',
      summary: 'Deletes the retained MQTT messages that match a topic filter',
      arguments: [{ name: 'filter', text: 'A topic, or a topic filter with + and #' }],
      banner: "Deleting retained MQTT messages '<filter>' in vhost '{vhost}' ...",
      output: { kind: 'text', text: 'Deleted {value} retained messages' },
    },
  ],
})

function retainedRow(vhost: string, facts: RetainedList['messages'][number]): MqttRetainedRow {
  const { topic: name, qos, bytes, arrivedMs, expiresMs } = facts
  return { vhost, name, qos, payload_bytes: bytes, arrived: arrivedMs, expires: expiresMs ?? null }
}

function askRetained(
  app: AppControl,
  vhost: VhostName,
  filter: string | undefined,
  deletes: boolean,
): Promise<Outcome<RetainedList>> {
  return askMqtt(app, vhost, (mqtt, done) =>
    mqtt.retained(vhost, { filter, limit: RETAINED_LISTED_MAX, deletes }, done),
  )
}
