/** The JSON of connections, channels and consumers, built from the rows that the nodes report. */
import type { QueueConsumerFacts } from '@warren/broker'
import { exactInteger, tableToPlain } from '@warren/codec'
import type { Json, QueueRecord } from '@warren/model'
import {
  isJsonObject,
  type Members,
  nodeFields,
  type Place,
  parseProcessId,
  type Row,
  shownNode,
} from '@warren/operations'
import type { Consumer } from '@warren/operations/types'
import type { JsonObject } from '../http/request-body.ts'
import { hasActivity } from './queue-json.ts'
import type { Counters, GrowthOf } from './rates.ts'

type RowContext = Pick<Place, 'app'> & { readonly growthOf: GrowthOf }

/** Converts a row's field table `[["x","longstr","y"]]` to `{"x":"y"}`. */
function plainTable(typed: Json | undefined): JsonObject {
  const plain = new Map<string, Json>()
  for (const entry of listOf(typed)) {
    const [name, type, value] = listOf(entry)
    plain.set(String(name), plainValue(type, value))
  }
  return Object.fromEntries(plain) // Defines own properties, also one called __proto__.
}

function plainValue(type: Json | undefined, value: Json | undefined): Json {
  if (type === 'table') return plainTable(value)
  if (type !== 'array') return value ?? null
  return listOf(value).map((member) => {
    const [memberType, inner] = listOf(member)
    return plainValue(memberType, inner)
  })
}

function listOf(value: Json | undefined): readonly Json[] {
  return Array.isArray(value) ? (value as readonly Json[]) : []
}

/** The node of the connection or channel with this pid. */
export function nodeFieldsOf({ app }: Pick<Place, 'app'>, pid: Json | undefined): ReturnType<typeof nodeFields> {
  const parsed = parseProcessId(String(pid))
  const node = parsed?.kind === 'connection' ? parsed.id.node : ''
  for (const member of app.metadata.allMembers()) if (member.name === node) return nodeFields(member)
  return { node }
}

export function connectionJson(row: Row, { app, growthOf }: RowContext): JsonObject {
  const properties = plainTable(row['client_properties'])
  const bytes = { recv_oct: Number(row['recv_oct']), send_oct: Number(row['send_oct']) }
  const ownName = properties['connection_name']
  return {
    ...pick(row, 'auth_mechanism channel_max channels connected_at frame_max host name peer_host peer_port port'),
    ...pick(row, 'recv_cnt send_cnt send_pend ssl state timeout user vhost'),
    ...nullable(row, 'peer_cert_issuer peer_cert_subject peer_cert_validity ssl_cipher ssl_hash ssl_key_exchange'),
    ...nullable(row, 'ssl_protocol'),
    client_properties: properties,
    ...nodeFieldsOf({ app }, row['pid']),
    protocol: typeof row['protocol'] === 'string' ? row['protocol'] : 'AMQP 0-9-1',
    ...(isJsonObject(row['details']) ? { protocol_details: row['details'] } : {}),
    ...(row['protocol_label'] === 'amqp10' && isJsonObject(row['details']) ? pick(row['details'], 'container_id') : {}),
    type: 'network',
    user_who_performed_action: row['user'] ?? '',
    ...(ownName === undefined ? {} : { user_provided_name: ownName }),
    ...(row['old_password'] === true ? { old_password: true } : {}),
    ...(row['state'] === 'blocked' ? pick(row, 'blocked_since blocked_reason') : {}),
    ...growthOf(`connection ${String(row['pid'])}`, bytes).details(bytes, 'data_rates'),
  }
}

/** Parses a channel name such as `127.0.0.1:53072 -> 127.0.0.1:5672 (1)`. A connection name has no number. */
export function channelEnds(name: string): {
  peer_host: string
  peer_port: number
  connection_name: string
  number: number
} {
  // A connection without a TCP port has a name such as `<rabbit@host.1.7.0>`.
  const [, connection = name, host = '', port, number] = /^((.*):(\d+) -> .*?|<.*>)(?: \((\d+)\))?$/.exec(name) ?? []
  return { peer_host: host, peer_port: Number(port ?? 0), connection_name: connection, number: Number(number ?? 0) }
}

export function channelJson(row: Row, { app, growthOf }: RowContext): JsonObject {
  const name = String(row['name'])
  const { connection_name, peer_host, peer_port } = channelEnds(name)
  const counters = channelCounters(row)
  const isActive = hasActivity(counters)
  const growth = growthOf(`channel ${String(row['pid'])}`, counters)
  return {
    ...pick(row, 'acks_uncommitted confirm consumer_count global_prefetch_count messages_unacknowledged'),
    ...pick(row, 'messages_uncommitted messages_unconfirmed number prefetch_count transactional user vhost'),
    connection_details: { name: connection_name, peer_host, peer_port },
    name,
    ...nodeFieldsOf({ app }, row['pid']),
    cached_segments: 0,
    pending_raft_commands: 0,
    state: 'running',
    user_who_performed_action: row['user'] ?? '',
    ...(isActive ? { message_stats: growth.details(counters, 'msg_rates') } : {}),
  }
}

function channelCounters(row: Row): Counters {
  const [delivered, get, getNoAck] = [Number(row['delivered']), Number(row['got']), Number(row['got_no_ack'])]
  const noAck = Number(row['delivered_no_ack']) - getNoAck
  return {
    ack: Number(row['acknowledged']),
    confirm: Number(row['confirmed']),
    deliver: delivered - noAck - get - getNoAck,
    deliver_get: delivered,
    deliver_no_ack: noAck,
    get,
    get_no_ack: getNoAck,
    nack: Number(row['nacked']),
    publish: Number(row['published']),
    redeliver: Number(row['redelivered']),
    get_empty: Number(row['gets_empty']),
    return_unroutable: Number(row['returned']),
    drop_unroutable: Number(row['dropped']),
  }
}

/** `users` maps channel names to usernames. */
export function consumerJson(row: Row, users: ReadonlyMap<string, Json>, { app, growthOf }: RowContext): JsonObject {
  const channel = String(row['channel_name'])
  return {
    ...pick(row, 'ack_required active activity_status consumer_tag exclusive prefetch_count'),
    ...nullable(row, 'messages_unacknowledged'),
    arguments: plainTable(row['arguments']),
    channel_details: channelDetails(channel, nodeFieldsOf({ app }, row['channel_pid']).node, users.get(channel) ?? ''),
    queue: { name: row['queue_name'] ?? '', vhost: row['vhost'] ?? '' },
    ...consumerStatistics(row, growthOf),
  }
}

/** Specific to Warren. */
function consumerStatistics(row: Row, growthOf: GrowthOf): JsonObject {
  const { delivered: deliver, acknowledged: ack } = row
  if (typeof deliver !== 'number' || typeof ack !== 'number') return {}
  const counters = { ack, deliver }
  const growth = growthOf(`consumer ${String(row['channel_pid'])} ${String(row['consumer_tag'])}`, counters)
  return { message_stats: growth.details(counters, 'msg_rates') }
}

/** A consumer as the queue's leader reports it. */
export function queueConsumerJson(
  consumer: QueueConsumerFacts,
  queue: QueueRecord,
  members: Members,
): Consumer & JsonObject {
  const nodeId = consumer.connectionId.split(':')[0]
  const member = [...members.values()].find(({ id }) => id === nodeId)
  const node = member === undefined ? '' : shownNode(members, member.id)
  return {
    ack_required: !consumer.noAck,
    active: consumer.active,
    activity_status: consumer.active ? 'up' : 'waiting',
    arguments: tableToPlain(consumer.arguments, exactInteger) as JsonObject,
    channel_details: channelDetails(consumer.channelName, node, consumer.user),
    consumer_tag: consumer.consumerTag,
    exclusive: consumer.exclusive,
    prefetch_count: consumer.prefetch,
    queue: { name: queue.name, vhost: queue.vhost },
  }
}

function channelDetails<User extends Json>(name: string, node: string, user: User) {
  return { ...channelEnds(name), name, node, user }
}

function pick(row: Row, names: string): Record<string, Json> {
  return Object.fromEntries(names.split(' ').map((name) => [name, row[name] ?? '']))
}

/** An empty column becomes null. */
function nullable(row: Row, names: string): Record<string, Json> {
  return Object.fromEntries(names.split(' ').map((name) => [name, row[name] === '' ? null : (row[name] ?? null)]))
}
