/** Arguments of queues and exchanges, and keys of policies, as people know them. */
import type { KnownArgument } from '../../parts/form/argument-values.ts'

const RETRY_TYPES = ['all', 'failed', 'returned', 'disabled']
const OVERFLOW = ['drop-head', 'reject-publish', 'reject-publish-dlx']

export const QUEUE_TYPES = [
  ['classic', 'classic: on one node, or mirrored by a policy'],
  ['quorum', 'quorum: replicated on three nodes'],
] as const

/** With their names as policy keys; as arguments they begin with `x-`. */
const BOTH: readonly KnownArgument[] = [
  { name: 'message-ttl', title: 'Messages expire after', kind: 'duration', help: 'such as 30 s, 5 min or 2 h' },
  { name: 'max-length', title: 'At most so many messages', kind: 'count', help: 'that wait to be delivered' },
  { name: 'max-length-bytes', title: 'At most so large', kind: 'bytes', help: 'such as 64 MiB; bodies that wait' },
  {
    name: 'overflow',
    title: 'When it is full',
    kind: 'text',
    choices: OVERFLOW,
    help: 'drop-head deletes the oldest; reject-publish refuses new ones',
  },
  {
    name: 'dead-letter-exchange',
    title: 'Dead letters go to exchange',
    kind: 'text',
    help: 'what expires, is rejected or does not fit; empty: the default exchange',
  },
  {
    name: 'dead-letter-routing-key',
    title: 'Dead letters get the key',
    kind: 'text',
    help: 'else they keep their own',
  },
  {
    name: 'delivery-limit',
    title: 'A message may come back',
    kind: 'count',
    help: 'so many times, then it is a dead letter',
  },
  {
    name: 'delayed-retry-type',
    title: 'What comes back rests',
    kind: 'text',
    choices: RETRY_TYPES,
    help: 'all of it; only what was rejected or lost with its consumer; only what was given back by nack',
  },
  {
    name: 'delayed-retry-min',
    title: 'The first pause',
    kind: 'duration',
    help: 'of what comes back; then longer each time',
  },
  { name: 'delayed-retry-max', title: 'The longest pause', kind: 'duration', help: 'else it is as long each time' },
  {
    name: 'delayed-retry-multiplier',
    title: 'Pauses grow by the factor',
    kind: 'count',
    help: 'else each is longer by the first pause',
  },
  {
    name: 'retain-dropped',
    title: 'What it drops is kept for',
    kind: 'duration',
    help: 'to be looked at and brought back; not with a dead letter exchange',
  },
  {
    name: 'retain-dropped-bytes',
    title: 'What it drops is kept up to',
    kind: 'bytes',
    help: 'such as 64 MiB; the oldest go first',
  },
  {
    name: 'expires',
    title: 'The queue is deleted unused after',
    kind: 'duration',
    help: 'without a consumer, a get or a declare',
  },
  {
    name: 'consumer-timeout',
    title: 'Consumers acknowledge within',
    kind: 'duration',
    help: 'else their channel is closed, and the messages come back',
  },
  {
    name: 'trace-sampling-rate',
    title: 'Messages traced by OpenTelemetry',
    kind: 'number',
    help: 'a share from 0 to 1; those too whose clients have decided so',
  },
  {
    name: 'queue-leader-locator',
    title: 'Its leader is',
    kind: 'text',
    choices: ['client-local', 'balanced', 'random'],
    help: 'the node that the client is on, the one with fewest, or any',
  },
]

/** With the same names as arguments and as policy keys. */
const DEDUPLICATION: readonly KnownArgument[] = [
  {
    name: 'x-message-deduplication',
    title: 'Each message once',
    kind: 'yes',
    help: 'told by the header x-deduplication-header',
  },
  { name: 'x-cache-ttl', title: 'Ids are remembered for', kind: 'duration', help: 'else while the message is there' },
  { name: 'x-cache-size', title: 'Ids remembered', kind: 'count', help: 'so many, the last ones' },
]

export const QUEUE_ARGUMENTS: readonly KnownArgument[] = [
  ...BOTH.map((one) => ({ ...one, name: `x-${one.name}` })),
  { name: 'x-max-priority', title: 'Priorities up to', kind: 'count', help: '1 to 255; few are quicker than many' },
  {
    name: 'x-single-active-consumer',
    title: 'One consumer at a time',
    kind: 'yes',
    help: 'the others wait until it goes',
  },
  {
    name: 'x-message-group-key',
    title: 'In order by header',
    kind: 'text',
    help: 'messages with the same value there go to one consumer at a time',
  },
  ...DEDUPLICATION,
]

export const EXCHANGE_ARGUMENTS: readonly KnownArgument[] = [
  {
    name: 'alternate-exchange',
    title: 'What no binding takes goes to exchange',
    kind: 'text',
    help: 'else it is returned, or dropped',
  },
  {
    name: 'x-delayed-type',
    title: 'Then it works as',
    kind: 'text',
    choices: ['direct', 'topic', 'fanout', 'headers'],
    help: 'x-delayed-message: when the time has come',
  },
  { name: 'hash-header', title: 'Spread by header', kind: 'text', help: 'x-consistent-hash: else by the routing key' },
  {
    name: 'x-cache-size',
    title: 'Remembers ids',
    kind: 'count',
    help: 'x-message-deduplication: so many, the last ones',
  },
  { name: 'x-cache-ttl', title: 'Ids are remembered for', kind: 'duration', help: 'x-message-deduplication: at most' },
  { name: 'x-recent-history-length', title: 'Remembers', kind: 'count', help: 'x-recent-history: so many messages' },
]

export const POLICY_KEYS: readonly KnownArgument[] = [
  {
    name: 'ha-mode',
    title: 'Mirrored on',
    kind: 'text',
    choices: ['all', 'exactly', 'nodes'],
    help: 'all nodes, so many, or those that are named; not for quorum queues',
  },
  {
    name: 'ha-params',
    title: 'So many replicas, or these nodes',
    kind: 'json',
    help: '2, or ["rabbit@a", "rabbit@b"]',
  },
  {
    name: 'ha-sync-mode',
    title: 'Late mirrors are filled',
    kind: 'text',
    choices: ['automatic', 'manual'],
    help: 'at once, or when somebody asks',
  },
  {
    name: 'min-in-sync',
    title: 'Confirms need replicas in step',
    kind: 'count',
    help: 'with fewer, publishes are refused',
  },
  ...BOTH,
  {
    name: 'message-group-key',
    title: 'Message group key',
    kind: 'text',
    help: 'messages with the same value in this header go to one consumer at a time',
  },
  {
    name: 'federation-upstream-set',
    title: 'Gets messages from',
    kind: 'text',
    help: 'other clusters: a set of upstreams, or all that the vhost has',
  },
  { name: 'federation-upstream', title: 'Gets messages from upstream', kind: 'text', help: 'of one other cluster' },
  ...DEDUPLICATION,
  {
    name: 'alternate-exchange',
    title: 'What no binding takes goes to exchange',
    kind: 'text',
    help: 'for exchanges',
  },
]
