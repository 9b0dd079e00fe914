/** The commands of rabbitmq-streams. */

import type { Json } from '@warren/rpc/client'
import { isFacts } from '../../output/facts.ts'
import { prettyTable } from '../../output/list-writer.ts'
import { inSection } from '../../spec/command-spec.ts'
import { listCommand, named } from '../../spec/spec-parts.ts'
import { adapted } from '../actions/action-specs.ts'

const STREAM = { name: 'stream', text: 'stream name' } as const
const ON_STREAM = { usage: '[--vhost <vhost>] <stream>', arguments: [STREAM], check: named('stream name') } as const
const ON_GROUP = {
  usage: '--stream <stream> --reference <reference> [--vhost <vhost>]',
  options: [
    { flags: '--stream <stream>', text: 'stream name' },
    { flags: '--reference <reference>', text: 'name of a consumer group or a stored offset' },
  ],
} as const
const PUBLISHER_PRESET =
  'connection_pid publisher_id stream reference messages_published messages_confirmed messages_errored'
const CONSUMER_PRESET =
  'connection_pid subscription_id stream messages_consumed offset offset_lag credits active activity_status properties'
const CONNECTION_COLUMNS = [
  'conn_name node user vhost host port peer_host peer_port subscriptions connection_state auth_mechanism heartbeat',
  'frame_max client_properties connected_at ssl ssl_protocol ssl_key_exchange ssl_cipher ssl_hash peer_cert_subject',
  'peer_cert_issuer peer_cert_validity',
].join(' ')

export const STREAM_SPECS = inSection('Streams', [
  adapted('stream_status', { result: { kind: 'facts', text: table } }),
  {
    ...ON_STREAM,
    name: 'restart_stream',
    summary: 'Moves the leader of a stream to another in-sync replica, if there is one',
    usage: `${ON_STREAM.usage} [--preferred-leader-node <node>]`,
    options: [{ flags: '--preferred-leader-node <node>', text: 'full name of the node that takes over' }],
    banner: ({ vhost, arguments: [stream] }) => `Restarting stream ${stream} in vhost ${vhost}`,
  },
  {
    name: 'coordinator_status',
    summary: "Displays the members of the cluster's metadata, which also coordinates streams",
    banner: ({ node }) => `Status of stream coordinator on node ${node} ...`,
    result: { kind: 'facts', text: table },
  },
  listCommand({
    name: 'list_stream_connections',
    summary: 'Lists the stream protocol connections of all nodes',
    banner: () => 'Listing stream connections ...',
    preset: 'conn_name',
    columns: CONNECTION_COLUMNS,
    kinds: { connection_state: 'atom', client_properties: 'table' },
  }),
  listCommand({
    name: 'list_stream_publishers',
    summary: 'Lists the stream protocol publishers of a virtual host',
    usage: '[--vhost <vhost>] [<column> ...]',
    banner: () => 'Listing stream publishers ...',
    preset: PUBLISHER_PRESET,
    columns: `${PUBLISHER_PRESET} node connection_name user`,
    kinds: { connection_pid: 'pid' },
  }),
  listCommand({
    name: 'list_stream_consumers',
    summary: 'Lists the stream protocol consumers of a virtual host',
    usage: '[--vhost <vhost>] [<column> ...]',
    banner: () => 'Listing stream consumers ...',
    preset: CONSUMER_PRESET,
    columns: `${CONSUMER_PRESET} node connection_name user`,
    kinds: { connection_pid: 'pid', activity_status: 'atom' },
  }),
  {
    ...ON_GROUP,
    name: 'activate_stream_consumer',
    summary: "Deactivates a group's active consumer, and activates one again",
    banner: () => 'Activating a consumer in the group ...',
  },
  {
    ...ON_GROUP,
    name: 'reset_offset',
    summary: 'Sets a stored offset to 0. See also rewind_stream_group',
    banner: () => 'Resetting stored offset ...',
  },
])

function table(value: Json): string {
  return prettyTable(Array.isArray(value) ? value.filter(isFacts) : [])
}
