/** The commands that show, move or delete messages. RabbitMQ has no equivalent commands. */

import { isFacts } from '../../output/facts.ts'
import { type CommandSpec, type Invocation, inSection, type OptionSpec } from '../../spec/command-spec.ts'
import { EXIT_UNAVAILABLE } from '../../spec/exit-code.ts'
import { indented, list, named, ON_QUEUE } from '../../spec/spec-parts.ts'

const QUEUE = { name: 'queue', text: 'Name of the queue' } as const
export const PAYLOAD_OPTIONS = [
  { flags: '--truncate <bytes>', text: 'maximum number of payload bytes to show', isNumber: true },
  { flags: '--base64', text: 'always shows payloads in base64' },
] as const
const FILTER_OPTIONS: readonly OptionSpec[] = [
  { flags: '--contains <text>', text: 'only messages with this text in the body, routing key, headers or properties' },
  { flags: '--routing-key <key>', text: 'only messages with this routing key' },
  { flags: '--header <name=value>', text: 'only messages with this header value; <name> alone matches any value' },
]
const LIST_OPTIONS: readonly OptionSpec[] = [
  { flags: '--from <index or time>', text: 'starts at this message index or arrival time' },
  { flags: '--newest-first', text: 'lists from the tail of the queue towards its head' },
  { flags: '--count <count>', text: 'maximum number of messages (default: 50, at most 500)', isNumber: true },
  ...FILTER_OPTIONS,
  ...PAYLOAD_OPTIONS,
]
const LIST_USAGE =
  '[--from <index or time>] [--newest-first] [--count <count>] [--contains <text>] [--routing-key <key>] [--header <name=value>] [<column> ...]'
const COLUMNS =
  'index state arrived redelivered delivery_count expires due held_by exchange routing_key properties payload_bytes payload payload_encoding'

const JOB_OPTIONS: readonly OptionSpec[] = [
  { flags: '--all', text: 'all messages' },
  { flags: '--first <count>', text: 'only the oldest <count> messages that match the filters', isNumber: true },
  { flags: '--indexes <indexes>', text: 'only these messages: comma-separated indexes, as list_messages shows them' },
  ...FILTER_OPTIONS,
  { flags: '--rate <rate>', text: 'maximum number of messages per second', isNumber: true },
  { flags: '--dry-run', text: 'counts the messages by destination and changes nothing' },
  { flags: '--wait', text: 'shows progress until the job ends; exits with 69 if a selected message remains' },
]
const JOB_USAGE =
  '[--all] [--first <count>] [--indexes <indexes>] [--contains <text>] [--routing-key <key>] [--header <name=value>] [--rate <rate>] [--dry-run] [--wait]'
const COPY: OptionSpec = { flags: '--copy', text: 'keeps the messages in the source queue as well' }
/** A rate-limited job can take days. */
const WAIT_SECONDS = 7 * 24 * 3600

const JOB = {
  timeoutSeconds: WAIT_SECONDS,
  check: named('queue name'),
  result: { kind: 'facts', text: indented },
  // An older node ignores --wait and returns a running job, which must not look like success.
  exitCodeOf: (value, { options }) =>
    options['wait'] === true && isFacts(value) && 'state' in value && value['complete'] !== true ? EXIT_UNAVAILABLE : 0,
} as const satisfies Partial<CommandSpec>

/**
 * An older node obeys only one kind of selection and ignores empty values, so it would move or delete other messages than
 * those selected. Such options are sent under a command name that it refuses.
 */
function strictName({ spec, options }: Invocation): string {
  const has = (name: string): boolean => options[name] !== undefined
  const kinds = [has('all'), has('first'), has('indexes'), ['contains', 'routing-key', 'header'].some(has)]
  const isMisread =
    kinds.filter(Boolean).length > 1 ||
    options['contains'] === '' ||
    (has('indexes') && !/^\d+(?:,\d+)*$/.test(String(options['indexes']))) ||
    (has('header') && /^(?:=|[^=]*=$|$)/.test(String(options['header']))) ||
    (has('to-key') && !has('to-exchange'))
  return isMisread ? `${spec.name}_strict` : spec.name
}

const TRANSACTIONAL_EXCHANGE = { name: 'exchange', text: 'Name of the transactional exchange' }

export const MESSAGE_SPECS = inSection('Queues', [
  list({
    name: 'list_messages',
    summary: 'Lists the messages of a queue without consuming them',
    usage: `[--vhost <vhost>] <queue> ${LIST_USAGE}`,
    banner: ({ vhost, arguments: [queue] }) => `Listing messages of queue '${queue}' in vhost '${vhost}' ...`,
    preset: 'index state arrived exchange routing_key payload_bytes payload',
    columns: COLUMNS,
    arguments: [QUEUE],
    options: LIST_OPTIONS,
    check: named('queue name'),
  }),
  list({
    name: 'list_scheduled_messages',
    summary: 'Lists the scheduled messages of a delayed-message exchange with their due times',
    usage: `[--vhost <vhost>] <exchange> ${LIST_USAGE}`,
    banner: ({ vhost, arguments: [exchange] }) =>
      `Listing scheduled messages of exchange '${exchange}' in vhost '${vhost}' ...`,
    preset: 'index state due routing_key payload_bytes payload',
    columns: COLUMNS,
    kinds: { due: 'time', arrived: 'time', expires: 'time' },
    arguments: [{ name: 'exchange', text: 'Name of the delayed-message exchange' }],
    options: LIST_OPTIONS,
    check: named('exchange name'),
  }),
  {
    name: 'show_message',
    summary: 'Shows one message of a queue without consuming it',
    usage: '[--vhost <vhost>] <queue> <index>',
    arguments: [QUEUE, { name: 'index', text: 'Message index, as list_messages shows it' }],
    options: PAYLOAD_OPTIONS,
    banner: ({ vhost, arguments: [queue, index] }) =>
      `Showing message ${index} of queue '${queue}' in vhost '${vhost}' ...`,
    check: named('queue name'),
    result: { kind: 'facts', text: indented },
  },
  list({
    name: 'list_transactions',
    summary: 'Lists the pending transactions of a transactional exchange, oldest first',
    usage: '[--vhost <vhost>] <exchange> [--count <count>] [--no-table-headers] [<column>, ...]',
    banner: ({ vhost, arguments: [exchange] }) =>
      `Listing transactions of exchange '${exchange}' in vhost '${vhost}' ...`,
    preset: 'id since messages checks',
    columns: 'id since messages checks',
    kinds: { since: 'time' },
    arguments: [TRANSACTIONAL_EXCHANGE],
    options: [
      { flags: '--count <count>', text: 'the most transactions to list, up to 10000 (default: 1000)', isNumber: true },
    ],
    check: named('exchange name'),
  }),
  {
    ...onTransaction('show_transaction', 'Showing', 'Shows the messages of a pending transaction, or its decision'),
    result: { kind: 'facts', text: indented },
  },
  onTransaction('commit_transaction', 'Committing', 'Commits a pending transaction, which routes its messages'),
  onTransaction(
    'rollback_transaction',
    'Rolling back',
    'Rolls back a pending transaction, which discards its messages',
  ),
  list({
    name: 'list_damaged_messages',
    summary: 'Lists messages that are unreadable on disk and have no intact replica',
    banner: () => 'Listing damaged messages ...',
    preset: 'vhost queue index messages node file offset found',
  }),
  {
    name: 'forget_damaged_messages',
    summary: 'Discards the damaged messages of a queue',
    ...ON_QUEUE,
    banner: ({ vhost, arguments: [queue] }) =>
      `Forgetting damaged messages of queue '${queue}' in vhost '${vhost}' ...`,
    result: { kind: 'done', text: (count) => `Cleared the records of ${count} damaged messages` },
  },
  {
    ...JOB,
    name: 'move_messages',
    requestName: strictName,
    summary: 'Moves messages to a queue, an exchange or their original queue, or deletes them',
    usage: `[--vhost <vhost>] <queue> --to-queue <queue> | --to-exchange <exchange> [--to-key <key>] | --to-origin | --delete [--copy] ${JOB_USAGE}`,
    arguments: [{ name: 'queue', text: 'Name of the source queue' }],
    options: [
      { flags: '--to-queue <queue>', text: 'destination queue, which must exist' },
      { flags: '--to-exchange <exchange>', text: 'republishes each message to this exchange with its own routing key' },
      { flags: '--to-key <key>', text: 'with --to-exchange: the routing key to use for all messages' },
      { flags: '--to-origin', text: 'returns each message to the queue that last dead-lettered it' },
      { flags: '--delete', text: 'deletes the messages' },
      COPY,
      ...JOB_OPTIONS,
    ],
    banner: ({ vhost, arguments: [queue] }) => `Moving messages of queue '${queue}' in vhost '${vhost}' ...`,
  },
  {
    ...JOB,
    name: 'redrive',
    summary: 'Returns dead-lettered messages to their original queues',
    usage: `[--vhost <vhost>] <queue> [--copy] ${JOB_USAGE}`,
    arguments: [{ name: 'queue', text: 'Name of the dead-letter queue' }],
    options: [COPY, ...JOB_OPTIONS],
    banner: ({ vhost, arguments: [queue] }) => `Redriving messages of queue '${queue}' in vhost '${vhost}' ...`,
  },
  list({
    name: 'list_dropped',
    summary: 'Lists queues that retain dropped messages (retain-dropped), with message counts',
    usage: '[--vhost <vhost>]',
    banner: ({ vhost }) => `Listing retained dropped messages in vhost '${vhost}' ...`,
    preset: 'queue messages message_bytes kept_in',
  }),
  {
    ...JOB,
    name: 'restore_dropped',
    requestName: strictName,
    summary: 'Returns retained dropped messages to their queue',
    usage: `[--vhost <vhost>] <queue> ${JOB_USAGE}`,
    arguments: [{ name: 'queue', text: 'Name of the queue that dropped the messages' }],
    options: JOB_OPTIONS,
    banner: ({ vhost, arguments: [queue] }) => `Restoring dropped messages of queue '${queue}' in vhost '${vhost}' ...`,
  },
  {
    ...JOB,
    name: 'cancel_scheduled_messages',
    summary: 'Deletes scheduled messages of a delayed-message exchange; requires --all or another selection',
    usage: `[--vhost <vhost>] <exchange> ${JOB_USAGE}`,
    arguments: [{ name: 'exchange', text: 'Name of the delayed-message exchange' }],
    options: JOB_OPTIONS,
    check: named('exchange name'),
    banner: ({ vhost, arguments: [exchange] }) =>
      `Cancelling scheduled messages of exchange '${exchange}' in vhost '${vhost}' ...`,
  },
  {
    name: 'end_retry_delays',
    aliases: ['end_pauses'],
    requestName: () => 'end_pauses',
    summary: 'Ends the retry delay of all delayed messages in a queue (delayed-retry)',
    ...ON_QUEUE,
    banner: ({ vhost, arguments: [queue] }) => `Ending retry delays in queue '${queue}' in vhost '${vhost}' ...`,
    result: { kind: 'done', text: (count) => `${count} messages are ready` },
  },
  list({
    name: 'list_jobs',
    section: 'Operations',
    summary: 'Lists running and recently finished jobs of all nodes',
    usage: '[<column> ...]',
    banner: () => 'Listing jobs ...',
    preset: 'id state vhost queue to done failed skipped total rate user reason skipped_reasons',
    columns: 'id state vhost queue to copy done failed skipped total rate user reason skipped_reasons started ended',
  }),
  {
    name: 'stop_job',
    section: 'Operations',
    summary: 'Stops a job; messages in flight still reach their destination',
    arguments: [{ name: 'id', text: 'Job id, as list_jobs shows it' }],
    banner: ({ arguments: [id] }) => `Stopping job ${id} ...`,
  },
])

function onTransaction(name: string, verb: string, summary: string): Parameters<typeof inSection>[1][number] {
  return {
    name,
    summary,
    usage: '[--vhost <vhost>] <exchange> <id>',
    arguments: [TRANSACTIONAL_EXCHANGE, { name: 'id', text: 'Transaction id' }],
    banner: ({ vhost, arguments: [exchange, id] }) =>
      `${verb} transaction '${id}' of exchange '${exchange}' in vhost '${vhost}' ...`,
    check: named('exchange name'),
    result: { kind: 'done' },
  }
}
