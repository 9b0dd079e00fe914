/** The commands on MQTT sessions and retained messages. RabbitMQ has no equivalent commands. */
import { inSection } from '../../spec/command-spec.ts'
import { indented, list } from '../../spec/spec-parts.ts'
import { PAYLOAD_OPTIONS } from './message-specs.ts'

export const MQTT_SPECS = inSection('MQTT', [
  list({
    name: 'list_mqtt_sessions',
    summary: 'Lists MQTT sessions, including those of disconnected clients',
    usage: '[--vhost <vhost>] [--contains <text>] [--ended] [--no-table-headers] [<column>, ...]',
    banner: ({ vhost }) => `Listing MQTT sessions in vhost '${vhost}' ...`,
    preset: 'name user connected expiry subscriptions',
    columns: 'name vhost user connected node connection queue expiry subscriptions messages_unacknowledged',
    options: [
      { flags: '--contains <text>', text: 'lists only the client ids that contain this text, in any case' },
      { flags: '--ended', text: 'also lists the sessions that have ended, while a node remembers their disconnect' },
    ],
  }),
  {
    name: 'show_mqtt_session',
    summary: "Shows an MQTT client's subscriptions, waiting and in-flight messages, and last disconnect",
    usage: '[--vhost <vhost>] <client_id>',
    arguments: [{ name: 'client_id', text: 'Client id of the session' }],
    banner: ({ vhost, arguments: [clientId] }) => `Showing MQTT session '${clientId}' in vhost '${vhost}' ...`,
    result: { kind: 'facts', text: indented },
  },
  {
    name: 'delete_mqtt_session',
    summary: 'Disconnects an MQTT client and deletes its session with its messages',
    usage: '[--vhost <vhost>] <client_id>',
    arguments: [{ name: 'client_id', text: 'Client id of the session' }],
    banner: ({ vhost, arguments: [clientId] }) => `Deleting MQTT session '${clientId}' in vhost '${vhost}' ...`,
    result: { kind: 'done' },
  },
  list({
    name: 'list_mqtt_retained',
    summary: 'Lists retained MQTT messages',
    usage: '[--vhost <vhost>] [--filter <filter>] [--no-table-headers] [<column>, ...]',
    banner: ({ vhost }) => `Listing retained MQTT messages in vhost '${vhost}' ...`,
    preset: 'name qos payload_bytes',
    columns: 'name vhost qos payload_bytes arrived expires',
    kinds: { arrived: 'time', expires: 'time' },
    options: [{ flags: '--filter <filter>', text: 'lists only the topics that match this MQTT topic filter' }],
  }),
  {
    name: 'show_mqtt_retained',
    summary: 'Shows the retained MQTT message of a topic with its payload',
    usage: '[--vhost <vhost>] [--truncate <bytes>] [--base64] <topic>',
    arguments: [{ name: 'topic', text: 'A topic without wildcards' }],
    options: PAYLOAD_OPTIONS,
    banner: ({ vhost, arguments: [topic] }) => `Showing retained MQTT message '${topic}' in vhost '${vhost}' ...`,
    result: { kind: 'facts', text: indented },
  },
  {
    name: 'delete_mqtt_retained',
    summary: 'Deletes the retained MQTT messages that match a topic filter',
    usage: '[--vhost <vhost>] <filter>',
    arguments: [{ name: 'filter', text: 'A topic, or a topic filter with + and #' }],
    banner: ({ vhost, arguments: [filter] }) => `Deleting retained MQTT messages '${filter}' in vhost '${vhost}' ...`,
    result: { kind: 'done', text: (count) => `Deleted ${count} retained messages` },
  },
])
