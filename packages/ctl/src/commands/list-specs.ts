/** The list_* commands, with RabbitMQ's columns. */

import type { OptionSpec } from '../spec/command-spec.ts'
import { inSection, MONITORING } from '../spec/command-spec.ts'
import { LIST_TIMEOUT_SECONDS, listCommand } from '../spec/spec-parts.ts'
import { QUEUE_COLUMNS } from './generated/queue-columns.ts'

const LOCAL: OptionSpec = { flags: '--local', text: 'lists only objects on the target node' }
const HEADERS = '[--no-table-headers]'
const TIMEOUT = '[--timeout <timeout>]'

const CONNECTION_COLUMNS =
  'pid name port host peer_port peer_host ssl ssl_protocol ssl_key_exchange ssl_cipher ssl_hash peer_cert_subject peer_cert_issuer peer_cert_validity state channels protocol auth_mechanism user vhost timeout frame_max channel_max client_properties recv_oct recv_cnt send_oct send_cnt send_pend connected_at old_password'
const CHANNEL_COLUMNS =
  'pid connection name number user vhost transactional confirm consumer_count messages_unacknowledged messages_uncommitted acks_uncommitted messages_unconfirmed prefetch_count global_prefetch_count'
const CONSUMER_PRESET = 'queue_name channel_pid consumer_tag ack_required prefetch_count active arguments'
const BINDING_COLUMNS = 'source_name source_kind destination_name destination_kind routing_key arguments'

const MQTT_COLUMNS = 'client_id clean_sess will_msg exchange prefetch subscriptions messages_unacknowledged'
const STOMP_COLUMNS = 'session_id version implicit_connect'

function protocolList(protocol: string, title: string, preset: string, columns: string) {
  return listCommand({
    name: `list_${protocol}_connections`,
    summary: `Lists the ${title} connections of all nodes`,
    usage: `${HEADERS} [<column> ...] ${TIMEOUT}`,
    banner: () => `Listing ${title} connections ...`,
    preset,
    columns: `${CONNECTION_COLUMNS} conn_name connection connection_state auth_login ${columns}`,
    kinds: { pid: 'pid', connection: 'pid', state: 'atom', connection_state: 'atom', client_properties: 'table' },
  })
}

export const LIST_SPECS = inSection(MONITORING, [
  listCommand({
    name: 'list_queues',
    summary: 'Lists queues and their properties',
    usage: `[--vhost <vhost>] [--online] [--offline] [--local] ${HEADERS} [<column>, ...] ${TIMEOUT}`,
    banner: ({ vhost, timeoutSeconds }) => [
      `Timeout: ${(timeoutSeconds ?? LIST_TIMEOUT_SECONDS).toFixed(1)} seconds ...`,
      `Listing queues for vhost ${vhost} ...`,
    ],
    preset: 'name messages',
    columns: QUEUE_COLUMNS.join(' '),
    kinds: {
      arguments: 'table',
      pid: 'pid',
      owner_pid: 'pid',
      exclusive_consumer_pid: 'pid',
      slave_pids: 'pids',
      synchronised_slave_pids: 'pids',
      mirror_pids: 'pids',
      synchronised_mirror_pids: 'pids',
      leader: 'atom',
      process: 'atom',
      mirrors: 'words',
      synchronised_mirrors: 'words',
      sync_set: 'words',
      state: 'state',
      type: 'atom',
    },
    options: [
      { flags: '--online', text: 'lists only queues on online (reachable) nodes' },
      { flags: '--offline', text: 'lists only queues on offline (unreachable) nodes' },
      LOCAL,
    ],
  }),
  listCommand({
    name: 'list_unresponsive_queues',
    summary: 'Lists queues whose leader does not respond',
    usage: `[--vhost <vhost>] [--local] [--queue-timeout <queue-timeout>] ${HEADERS} [<column>, ...] ${TIMEOUT}`,
    banner: ({ vhost }) => `Listing unresponsive queues for vhost ${vhost} ...`,
    preset: 'name',
    columns: 'name durable auto_delete arguments pid recoverable_slaves',
    kinds: { arguments: 'table', pid: 'pid', recoverable_slaves: 'pids' },
    options: [
      LOCAL,
      { flags: '--queue-timeout <queue-timeout>', text: 'accepted for compatibility; has no effect', isNumber: true },
    ],
  }),
  listCommand({
    name: 'list_exchanges',
    summary: 'Lists exchanges',
    usage: `[--vhost <vhost>] ${HEADERS} [<column> ...] ${TIMEOUT}`,
    banner: ({ vhost }) => `Listing exchanges for vhost ${vhost} ...`,
    preset: 'name type',
    columns: 'name type durable auto_delete internal arguments policy',
    kinds: { type: 'atom', arguments: 'table' },
  }),
  listCommand({
    name: 'list_bindings',
    summary: 'Lists all bindings on a vhost',
    usage: `[--vhost <vhost>] ${HEADERS} [<column> ...] ${TIMEOUT}`,
    banner: ({ vhost }) => `Listing bindings for vhost ${vhost}...`,
    preset: BINDING_COLUMNS,
    columns: BINDING_COLUMNS,
    kinds: { source_kind: 'atom', destination_kind: 'atom', arguments: 'table' },
  }),
  listCommand({
    name: 'list_connections',
    summary: 'Lists the connections of all nodes and protocols',
    usage: `[--local] ${HEADERS} [<column> ...] ${TIMEOUT}`,
    banner: () => 'Listing connections ...',
    preset: 'user peer_host peer_port state',
    columns: CONNECTION_COLUMNS,
    kinds: { pid: 'pid', state: 'atom', protocol: 'version', client_properties: 'table' },
    options: [LOCAL],
  }),
  protocolList('amqp10', 'AMQP 1.0', 'pid', 'container_id'),
  protocolList('mqtt', 'MQTT', 'client_id conn_name', MQTT_COLUMNS),
  protocolList('web_mqtt', 'Web MQTT', 'client_id conn_name', MQTT_COLUMNS),
  protocolList('stomp', 'STOMP', 'session_id conn_name', STOMP_COLUMNS),
  protocolList('web_stomp', 'Web STOMP', 'session_id conn_name', STOMP_COLUMNS),
  listCommand({
    name: 'list_channels',
    summary: 'Lists all channels of all nodes',
    usage: `[--local] ${HEADERS} [<column> ...] ${TIMEOUT}`,
    banner: () => 'Listing channels ...',
    preset: 'pid user consumer_count messages_unacknowledged',
    columns: CHANNEL_COLUMNS,
    kinds: { pid: 'pid', connection: 'pid' },
    options: [LOCAL],
  }),
  listCommand({
    name: 'list_consumers',
    summary: 'Lists all consumers for a vhost',
    usage: `[--vhost <vhost>] ${HEADERS} [<column> ...] ${TIMEOUT}`,
    banner: ({ vhost }) => `Listing consumers in vhost ${vhost} ...`,
    preset: CONSUMER_PRESET,
    columns: `${CONSUMER_PRESET} activity_status messages_unacknowledged delivered acknowledged`,
    kinds: { channel_pid: 'pid', activity_status: 'atom', arguments: 'table' },
  }),
  listCommand({
    name: 'list_vhosts',
    section: 'Access Control',
    summary: 'Lists virtual hosts',
    usage: `${HEADERS} [<column> ...] ${TIMEOUT}`,
    banner: () => 'Listing vhosts ...',
    preset: 'name',
    columns: 'name description tags default_queue_type protected_from_deletion tracing cluster_state',
    kinds: { tags: 'words', cluster_state: 'states' },
  }),
])
