/** The commands on MQTT sessions and retained messages. RabbitMQ has no equivalent commands. */
import { inSection } from '../../spec/command-spec.ts'
import { list } from '../../spec/spec-parts.ts'

export const MQTT_SPECS = inSection('MQTT', [
  list({
    name: 'list_mqtt_sessions',
    summary: 'Lists MQTT sessions, including those of disconnected clients',
    usage: '[--vhost <vhost>] [--no-table-headers] [<column>, ...]',
    banner: ({ vhost }) => `Listing MQTT sessions in vhost '${vhost}' ...`,
    preset: 'name user connected expiry subscriptions',
    columns: 'name vhost user connected node connection queue expiry subscriptions messages_unacknowledged',
  }),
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
    name: 'delete_mqtt_retained',
    summary: 'Deletes the retained MQTT messages that match a topic filter',
    usage: '[--vhost <vhost>] <filter>',
    arguments: [{ name: 'filter', text: 'A topic, or a topic filter with + and #' }],
    banner: ({ vhost, arguments: [filter] }) => `Deleting retained MQTT messages '${filter}' in vhost '${vhost}' ...`,
    result: { kind: 'done', text: (count) => `Deleted ${count} retained messages` },
  },
])
