/** Lists the connections, channels, consumers and counters of all nodes, and closes a connection on its node. */

import type { ChannelConsumerFacts, ChannelFacts, ConnectionFacts, ExchangeCount } from '@warren/broker'
import { assertNever, ITEM_US, ok, type QueueName, type VhostName } from '@warren/kernel'
import type { Json } from '@warren/model'
import type { OwnerUsage } from '@warren/resources'
import { z } from 'zod'
import { inSlices } from '../node/activity.ts'
import type { AppControl, Place } from '../node/node-control.ts'
import { defineAction, type Outcome } from '../registry/action.ts'
import { STRINGS } from '../registry/fields.ts'
import { type NodeAnswers, runningNodeNamed, runOnAllNodes, runOnNode } from '../registry/run-action.ts'
import { ABSENT, type Columns, type Row, toRow, typedTable } from './columns.ts'
import { type ProcessId, parseProcessId, showProcessId } from './process-id.ts'

type ConnectionItem = { readonly facts: ConnectionFacts; readonly pid: string }
type ChannelItem = { readonly facts: ChannelFacts; readonly pid: string; readonly connectionPid: string }
type ConsumerItem = { readonly facts: ChannelConsumerFacts; readonly channelPid: string; readonly isActive: boolean }

const AMQP_VERSION = [0, 9, 1]

export const CONNECTION_COLUMNS: Columns<ConnectionItem> = {
  pid: ({ pid }) => pid,
  name: ({ facts }) => facts.name,
  port: ({ facts }) => facts.transport.port,
  host: ({ facts }) => facts.transport.hostName?.name ?? facts.transport.host,
  peer_port: ({ facts }) => facts.transport.peerPort,
  peer_host: ({ facts }) => facts.transport.peerHostName?.name ?? facts.transport.peerHost,
  ssl: ({ facts }) => listedTls(facts) !== undefined,
  ssl_protocol: ({ facts }) => listedTls(facts)?.protocol ?? ABSENT,
  ssl_key_exchange: ({ facts }) => listedTls(facts)?.keyExchange ?? ABSENT,
  ssl_cipher: ({ facts }) => listedTls(facts)?.cipher ?? ABSENT,
  ssl_hash: ({ facts }) => listedTls(facts)?.hash ?? ABSENT,
  peer_cert_subject: ({ facts }) => facts.transport.tls?.peer?.subject ?? ABSENT,
  peer_cert_issuer: ({ facts }) => facts.transport.tls?.peer?.issuer ?? ABSENT,
  peer_cert_validity: ({ facts }) => facts.transport.tls?.peer?.validity ?? ABSENT,
  state: ({ facts }) => facts.state,
  channels: ({ facts }) => facts.channels,
  protocol: ({ facts }) => facts.protocol ?? AMQP_VERSION,
  auth_mechanism: ({ facts }) => facts.authMechanism,
  user: ({ facts }) => facts.user,
  vhost: ({ facts }) => facts.vhost,
  timeout: ({ facts }) => facts.heartbeatSeconds,
  frame_max: ({ facts }) => facts.frameMax,
  channel_max: ({ facts }) => facts.channelMax,
  client_properties: ({ facts }) => typedTable(facts.clientProperties),
  recv_oct: ({ facts }) => facts.receivedBytes,
  recv_cnt: ({ facts }) => facts.receivedCount,
  send_oct: ({ facts }) => facts.sentBytes,
  send_cnt: ({ facts }) => facts.sentCount,
  send_pend: ({ facts }) => facts.sendPending,
  connected_at: ({ facts }) => facts.connectedAtMs,
  // The remaining columns are not in RabbitMQ's list. The HTTP API uses them.
  old_password: ({ facts }) => facts.usesOldPassword,
  user_provided_name: ({ facts }) => textOf(facts, 'connection_name'),
  client: ({ facts }) => [textOf(facts, 'product'), textOf(facts, 'version')].join(' ').trim(),
  protocol_label: ({ facts }) => facts.protocolLabel,
  web_socket: ({ facts }) => facts.transport.isWebSocket === true,
  details: ({ facts }) => facts.details ?? null,
  blocked_since: ({ facts }) => facts.blocked?.sinceMs ?? null,
  blocked_reason: ({ facts }) => facts.blocked?.reason ?? null,
}

export const CHANNEL_COLUMNS: Columns<ChannelItem> = {
  pid: ({ pid }) => pid,
  connection: ({ connectionPid }) => connectionPid,
  name: ({ facts }) => facts.name,
  number: ({ facts }) => facts.number,
  user: ({ facts }) => facts.user,
  vhost: ({ facts }) => facts.vhost,
  transactional: ({ facts }) => facts.transactional,
  confirm: ({ facts }) => facts.confirm,
  consumer_count: ({ facts }) => facts.consumerCount,
  messages_unacknowledged: ({ facts }) => facts.messagesUnacknowledged,
  messages_uncommitted: ({ facts }) => facts.messagesUncommitted,
  acks_uncommitted: ({ facts }) => facts.acksUncommitted,
  messages_unconfirmed: ({ facts }) => facts.messagesUnconfirmed,
  prefetch_count: ({ facts }) => facts.prefetchCount,
  global_prefetch_count: ({ facts }) => facts.globalPrefetchCount,
  // The remaining columns are not in RabbitMQ's list. The HTTP API shows them as `message_stats`.
  published: ({ facts }) => facts.published,
  confirmed: ({ facts }) => facts.confirmed,
  nacked: ({ facts }) => facts.nacked,
  delivered: ({ facts }) => facts.delivered,
  delivered_no_ack: ({ facts }) => facts.deliveredNoAck,
  got: ({ facts }) => facts.got,
  got_no_ack: ({ facts }) => facts.gotNoAck,
  acknowledged: ({ facts }) => facts.acknowledged,
  redelivered: ({ facts }) => facts.redelivered,
  gets_empty: ({ facts }) => facts.getsEmpty,
  returned: ({ facts }) => facts.returned,
  dropped: ({ facts }) => facts.dropped,
  last_exchange: ({ facts }) => facts.lastAddress?.exchange ?? null,
  last_routing_key: ({ facts }) => facts.lastAddress?.routingKey ?? null,
}

export const CONSUMER_COLUMNS: Columns<ConsumerItem> = {
  queue_name: ({ facts }) => facts.queue,
  channel_pid: ({ channelPid }) => channelPid,
  consumer_tag: ({ facts }) => facts.consumerTag,
  ack_required: ({ facts }) => facts.ackRequired,
  prefetch_count: ({ facts }) => facts.prefetchCount,
  active: ({ isActive }) => isActive,
  activity_status: ({ isActive }) => (isActive ? 'up' : 'waiting'),
  arguments: ({ facts }) => typedTable(facts.arguments),
  // The remaining columns are not in RabbitMQ's list. Filters, `list_queues` and the HTTP API use them.
  vhost: ({ facts }) => facts.vhost,
  exclusive: ({ facts }) => facts.exclusive,
  messages_unacknowledged: ({ facts }) => facts.messagesUnacknowledged,
  channel_name: ({ facts }) => facts.channelName,
  delivered: ({ facts }) => facts.delivered,
  acknowledged: ({ facts }) => facts.acknowledged,
}

export const EXCHANGE_COLUMNS: Columns<ExchangeCount> = {
  vhost: ({ vhost }) => vhost,
  name: ({ exchange }) => exchange,
  published: ({ published }) => published,
  routed: ({ routed }) => routed,
  confirmed: ({ confirmed }) => confirmed,
  nacked: ({ nacked }) => nacked,
  returned: ({ returned }) => returned,
  dropped: ({ dropped }) => dropped,
}

/** The usage columns are named after their limits. */
export const USAGE_COLUMNS: Columns<OwnerUsage> = {
  kind: ({ kind }) => kind,
  name: ({ name }) => name,
  'max-connections': ({ connections }) => connections,
  'max-channels': ({ channels }) => channels,
  'max-messages-per-second': ({ messagesPerSecond }) => messagesPerSecond ?? ABSENT,
  'max-bytes-per-second': ({ bytesPerSecond }) => bytesPerSecond ?? ABSENT,
  'max-length-bytes': ({ lengthBytes }) => lengthBytes,
}

export const LOGIN_COLUMNS: Columns<readonly [user: string, atMs: number]> = {
  user: ([user]) => user,
  at: ([, atMs]) => atMs,
}

/** As in RabbitMQ, the client's TLS to the load balancer takes precedence over the balancer's TLS to the node. */
function listedTls({ transport }: ConnectionFacts): ConnectionFacts['transport']['proxiedTls'] {
  return transport.proxiedTls ?? transport.tls
}

/** A client property that is a string; empty otherwise. */
function textOf({ clientProperties }: ConnectionFacts, property: string): string {
  const found = clientProperties.find(({ name }) => name === property)?.value
  return found?.type === 'longstr' ? found.value : ''
}

const LIST_QUERY = z.object({
  what: z.enum(['connections', 'channels', 'consumers', 'exchanges', 'logins', 'usage']),
  columns: STRINGS,
  /** Only the rows with these process ids. */
  pids: STRINGS.optional(),
})
export type ListQuery = z.output<typeof LIST_QUERY>

export async function localRows(place: Place, query: ListQuery): Promise<readonly Row[]> {
  const { node, app } = place
  const pid = (serial: number): string => showProcessId({ node: node.name, incarnation: app.incarnation, serial })
  const { columns } = query
  const serials = query.pids && serialsIn(query.pids, place)
  switch (query.what) {
    case 'connections':
      return inSlices().map(app.clients.eachConnection(serials), ITEM_US.clientRow, (facts) =>
        toRow({ facts, pid: pid(facts.serial) }, CONNECTION_COLUMNS, columns),
      )
    case 'channels':
      return inSlices().map(app.clients.eachChannel(serials), ITEM_US.clientRow, (facts) =>
        toRow({ facts, pid: pid(facts.serial), connectionPid: pid(facts.connectionSerial) }, CHANNEL_COLUMNS, columns),
      )
    case 'consumers': {
      const consumers = app.clients.listConsumers()
      const isWhole = columns.some((column) => column.startsWith('activ'))
      const waiting = isWhole ? await waitingConsumers(app, consumers) : NO_CONSUMERS
      return inSlices().map(consumers, ITEM_US.clientRow, (facts) => {
        const isActive = !waiting.has(consumerKey(facts.channelName, facts.consumerTag))
        return toRow({ facts, channelPid: pid(facts.channelSerial), isActive }, CONSUMER_COLUMNS, columns)
      })
    }
    case 'exchanges':
      return app.clients.listExchangeCounts().map((count) => toRow(count, EXCHANGE_COLUMNS, columns))
    case 'usage':
      return app.clients.listLimitUsage().map((usage) => toRow(usage, USAGE_COLUMNS, columns))
    case 'logins':
      return Array.from(app.lastLogins(), (login) => toRow(login, LOGIN_COLUMNS, columns))
    default:
      return assertNever(query.what)
  }
}

/** The serial numbers of the process ids that belong to this node's current incarnation. */
function serialsIn(pids: readonly string[], { node, app }: Place): ReadonlySet<number> {
  const serials = new Set<number>()
  for (const pid of pids) {
    const parsed = parseProcessId(pid)
    if (parsed?.kind !== 'connection') continue
    const { node: name, incarnation, serial } = parsed.id
    if (name === node.name && incarnation === app.incarnation) serials.add(serial)
  }
  return serials
}

const NO_CONSUMERS: ReadonlySet<string> = new Set()

/** This node's consumers that are on standby at a queue with a single active consumer. Only the leader knows them. */
async function waitingConsumers(
  app: AppControl,
  consumers: readonly ChannelConsumerFacts[],
): Promise<ReadonlySet<string>> {
  const waiting = new Set<string>()
  const asked = new Set<number>()
  for (const facts of consumers) {
    const record = app.metadata.queue(facts.vhost as VhostName, facts.queue as QueueName) // Only looked up.
    if (record === undefined || !record.settings.singleActiveConsumer || asked.has(record.uid)) continue
    asked.add(record.uid)
    const consumers = await app.queueConsumers(record)
    if (!consumers.ok) continue // Without a response from the leader, the consumers are shown as active.
    for (const consumer of consumers.value) {
      if (!consumer.active) waiting.add(consumerKey(consumer.channelName, consumer.consumerTag))
    }
  }
  return waiting
}

function consumerKey(channelName: string, consumerTag: string): string {
  return JSON.stringify([channelName, consumerTag])
}

export interface Gathered {
  readonly rows: readonly Row[]
  /** One for each node that did not respond. */
  readonly warnings: readonly string[]
}

export const listRows = defineAction({
  name: 'list',
  summary: "List a node's connections, channels, consumers or counters",
  input: LIST_QUERY,
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: async (place, query) => ok(await localRows(place, query)),
})

export const closeConnection = defineAction({
  name: 'closeConnection',
  summary: 'Close a connection',
  input: z.object({ incarnation: z.number(), serial: z.number(), reason: z.string() }),
  destroys: 'asStep',
  permission: { tag: 'administrator' },
  runsOn: 'namedNode',
  run: ({ app }, { incarnation, serial, reason }) =>
    ok(incarnation === app.incarnation && app.clients.closeConnection(serial, reason)),
})

/** The result is null unless the connection uses AMQP 1.0. */
export const listSessions = defineAction({
  name: 'listSessions',
  summary: 'List the sessions and links of a connection',
  input: z.object({ incarnation: z.number(), serial: z.number() }),
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'namedNode',
  run: ({ app }, { incarnation, serial }) =>
    ok((incarnation === app.incarnation ? app.clients.listSessions(serial) : undefined) ?? null),
})

export async function sessionsOf(place: Place, id: ProcessId): Promise<Outcome<readonly Json[] | null>> {
  const node = runningNodeNamed(place, id.node)
  return node === undefined ? ok(null) : runOnNode(place, listSessions, node, id)
}

export async function gatherRows(place: Place, query: ListQuery): Promise<Gathered> {
  return gathered(place, await runOnAllNodes(place, listRows, query))
}

/** This node's rows first, then those of the other nodes in the order of the members. */
export function gathered({ node }: Place, { answers, warnings }: NodeAnswers<readonly Row[]>): Gathered {
  const rank = ({ member }: (typeof answers)[number]): number => (member.id === node.id ? 0 : 1)
  return { rows: answers.toSorted((one, other) => rank(one) - rank(other)).flatMap(({ value }) => value), warnings }
}

/** The client gets 320 `CONNECTION_FORCED - <reason>`. A connection that is already gone is no failure. */
export async function closeClientConnection(place: Place, id: ProcessId, reason: string): Promise<Outcome<boolean>> {
  const node = runningNodeNamed(place, id.node)
  return node === undefined ? ok(false) : runOnNode(place, closeConnection, node, { ...id, reason })
}
