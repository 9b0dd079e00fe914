/** The commands of rabbitmq-streams. */
import type { Json } from '@warren/rpc/client'
import { isFacts } from '../../output/facts.ts'
import { prettyTable } from '../../output/list-writer.ts'
import { inSection } from '../../spec/command-spec.ts'
import { list, named } from '../../spec/spec-parts.ts'

const STREAM = { name: 'stream', text: 'stream name' } as const
const NODE = { name: 'node', text: 'node of the replica', isNode: true } as const
const ON_STREAM = { usage: '[--vhost <vhost>] <stream>', arguments: [STREAM], check: named('stream name') } as const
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
  {
    ...ON_STREAM,
    name: 'stream_status',
    summary: 'Displays the replicas of a stream and their offsets',
    banner: ({ node, arguments: [stream] }) => `Status of stream ${stream} on node ${node} ...`,
    result: { kind: 'facts', text: table },
  },
  {
    ...ON_STREAM,
    name: 'add_replica',
    summary: 'Adds a stream replica on the given node',
    usage: `${ON_STREAM.usage} <node>`,
    arguments: [STREAM, NODE],
    banner: ({ arguments: [stream, node] }) => `Adding a replica for queue ${stream} on node ${node}...`,
  },
  {
    ...ON_STREAM,
    name: 'delete_replica',
    summary: 'Removes a stream replica on the given node',
    usage: `${ON_STREAM.usage} <node>`,
    arguments: [STREAM, NODE],
    banner: ({ arguments: [stream, node] }) => `Removing a replica of queue ${stream} on node ${node}...`,
  },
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
  {
    ...ON_STREAM,
    name: 'truncate_stream',
    summary: 'Deletes the messages of a stream that precede an offset or a time. purge_queue deletes all',
    usage: `${ON_STREAM.usage} (--offset <offset> | --time <time>)`,
    options: [
      { flags: '--offset <offset>', text: 'the first offset to keep', isNumber: true },
      { flags: '--time <time>', text: 'keep the messages written from this ISO 8601 time on' },
    ],
    banner: ({ vhost, arguments: [stream] }) => `Truncating stream ${stream} in vhost ${vhost} ...`,
    result: {
      kind: 'facts',
      text: (value) =>
        isFacts(value) ? `Messages deleted: ${value['messages']}. First offset: ${value['first_offset']}.\n` : '',
    },
  },
  {
    ...ON_STREAM,
    name: 'compact_stream',
    summary: "Compacts a stream that has a compaction key now, on its leader's node",
    banner: ({ vhost, arguments: [stream] }) => `Compacting stream ${stream} in vhost ${vhost} ...`,
  },
  list({
    ...ON_STREAM,
    name: 'list_stream_tracking',
    summary: 'Lists the stored offsets and publisher sequences of a stream',
    usage: `${ON_STREAM.usage} [--all | --offset | --writer]`,
    options: [
      { flags: '--all', text: 'list both (default)' },
      { flags: '--offset', text: 'list stored offsets' },
      { flags: '--writer', text: 'list the sequences of named publishers' },
    ],
    banner: ({ arguments: [stream] }) => `Listing tracking information for stream ${stream} ...`,
    preset: 'type name tracking_value',
  }),
  {
    ...ON_STREAM,
    name: 'reset_stream_publisher',
    summary: "Deletes a named publisher's stored sequence, so that the stream accepts lower publishing ids again",
    usage: `${ON_STREAM.usage} <publisher>`,
    arguments: [STREAM, { name: 'publisher', text: 'publisher name, as shown by list_stream_tracking --writer' }],
    banner: ({ vhost, arguments: [stream, publisher] }) =>
      `Resetting publisher ${publisher} of stream ${stream} in vhost ${vhost} ...`,
  },
  list({
    name: 'list_stream_connections',
    summary: 'Lists the stream protocol connections of all nodes',
    banner: () => 'Listing stream connections ...',
    preset: 'conn_name',
    columns: CONNECTION_COLUMNS,
    kinds: { connection_state: 'atom', client_properties: 'table' },
  }),
  list({
    name: 'list_stream_publishers',
    summary: 'Lists the stream protocol publishers of a virtual host',
    usage: '[--vhost <vhost>] [<column> ...]',
    banner: () => 'Listing stream publishers ...',
    preset: PUBLISHER_PRESET,
    columns: `${PUBLISHER_PRESET} node connection_name user`,
    kinds: { connection_pid: 'pid' },
  }),
  list({
    name: 'list_stream_consumers',
    summary: 'Lists the stream protocol consumers of a virtual host',
    usage: '[--vhost <vhost>] [<column> ...]',
    banner: () => 'Listing stream consumers ...',
    preset: CONSUMER_PRESET,
    columns: `${CONSUMER_PRESET} node connection_name user`,
    kinds: { connection_pid: 'pid', activity_status: 'atom' },
  }),
])

function table(value: Json): string {
  return prettyTable(Array.isArray(value) ? value.filter(isFacts) : [])
}
