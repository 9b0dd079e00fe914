/** The commands for super streams, consumer groups and their lag. */
import { inSection } from '../../spec/command-spec.ts'
import { list, named } from '../../spec/spec-parts.ts'

const SUPER_STREAM = { name: 'super-stream', text: 'super stream name' } as const
const STREAM = { name: 'stream', text: 'name of a stream or a super stream' } as const
const GROUP = { name: 'group', text: 'name of a consumer group or a stored offset' } as const
const ON_GROUP = {
  usage: '--stream <stream> --reference <reference> [--vhost <vhost>]',
  options: [
    { flags: '--stream <stream>', text: 'stream name' },
    { flags: '--reference <reference>', text: GROUP.text },
  ],
} as const

export const GROUP_SPECS = inSection('Streams', [
  {
    name: 'add_super_stream',
    summary: 'Creates a super stream: an exchange, its partitions and their bindings',
    usage: '<super-stream> [--vhost <vhost>] [--partitions <partitions> | --binding-keys <keys>] [<option> ...]',
    arguments: [SUPER_STREAM],
    options: [
      { flags: '--partitions <partitions>', text: 'number of partitions (default 3)', isNumber: true },
      { flags: '--binding-keys <keys>', text: 'comma-separated binding keys, one for each partition' },
      { flags: '--max-length-bytes <size>', text: 'maximum size of each partition, such as 20gb' },
      { flags: '--max-age <age>', text: 'maximum age of messages, such as PT10M30S, P5DT8H or 7D' },
      { flags: '--stream-max-segment-size-bytes <size>', text: 'size of the segment files, such as 500mb' },
      { flags: '--leader-locator <locator>', text: 'balanced (default) or client-local' },
      { flags: '--initial-cluster-size <size>', text: 'number of replicas of each partition', isNumber: true },
      { flags: '--compaction-key <header>', text: 'keep only the latest message for each value of this header' },
    ],
    check: named('super stream name'),
    banner: () => 'Adding a super stream ...',
    result: { kind: 'done', text: (_, { invocation }) => `Super stream ${invocation.arguments[0]} has been created\n` },
  },
  {
    name: 'delete_super_stream',
    summary: 'Deletes a super stream with its partitions and their messages',
    usage: '<super-stream> [--vhost <vhost>]',
    arguments: [SUPER_STREAM],
    check: named('super stream name'),
    banner: () => 'Deleting a super stream ...',
    result: { kind: 'done', text: (_, { invocation }) => `Super stream ${invocation.arguments[0]} has been deleted\n` },
  },
  {
    name: 'grow_super_stream',
    summary: 'Adds partitions to a super stream while its clients run',
    usage: '<super-stream> <partitions> [--vhost <vhost>]',
    arguments: [SUPER_STREAM, { name: 'partitions', text: 'the new total, a multiple of the current one' }],
    check: named('super stream name'),
    banner: ({ arguments: [name, count] }) => `Growing super stream ${name} to ${count} partitions ...`,
  },
  list({
    name: 'list_stream_lag',
    summary: 'Lists the offset and lag of each consumer group and stored offset, for each partition',
    usage: '[<stream>] [--group <group>] [--vhost <vhost>]',
    arguments: [{ ...STREAM, isOptional: true }],
    options: [{ flags: '--group <group>', text: 'only this group' }],
    banner: ({ vhost }) => `Listing the lag of stream consumers in vhost ${vhost} ...`,
    preset: 'stream group offset lag lag_seconds missed members',
  }),
  list({
    name: 'rewind_stream_group',
    summary: 'Sets where a consumer group continues, and lists the next offset in each partition',
    usage: '<stream> <group> <position> [--vhost <vhost>]',
    arguments: [
      STREAM,
      GROUP,
      { name: 'position', text: 'first, next, the next offset to deliver, or an ISO 8601 time' },
    ],
    banner: ({ arguments: [stream, group, to] }) => `Rewinding group ${group} of ${stream} to ${to} ...`,
    preset: 'stream offset',
  }),
  {
    name: 'delete_stream_group',
    summary: 'Deletes the stored offsets of a consumer group that has no members',
    usage: '<stream> <group> [--vhost <vhost>]',
    arguments: [STREAM, GROUP],
    banner: ({ arguments: [stream, group] }) => `Deleting group ${group} of ${stream} ...`,
  },
  list({
    name: 'list_stream_consumer_groups',
    summary: 'Lists the groups that have consumers in a virtual host',
    usage: '[--vhost <vhost>] [<column> ...]',
    banner: () => 'Listing stream consumer groups ...',
    preset: 'stream reference partition_index consumers',
    columns: 'stream reference partition_index consumers',
  }),
  list({
    ...ON_GROUP,
    name: 'list_stream_group_consumers',
    summary: 'Lists the consumers of a group',
    banner: () => 'Listing group consumers ...',
    preset: 'subscription_id connection_name state',
    columns: 'subscription_id connection_name state',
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
