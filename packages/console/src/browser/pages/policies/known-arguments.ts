/** Labels and help for queue arguments, exchange arguments and policy keys. */
import type { KnownArgument } from '../../parts/form/argument-values.ts'
import { OPERATOR_POLICY_KEYS, QUEUE_ARGUMENTS, QUEUE_POLICY_KEYS } from './generated/queue-settings.ts'

export { ARGUMENT_LABELS, QUEUE_ARGUMENTS, STREAM_ARGUMENTS } from './generated/queue-settings.ts'

export const QUEUE_TYPES = [
  ['classic', 'classic: on one node, or mirrored by a policy'],
  ['quorum', 'quorum: replicated on three nodes'],
] as const

const ALTERNATE_EXCHANGE: KnownArgument = {
  name: 'alternate-exchange',
  title: 'Alternate exchange',
  kind: 'text',
  help: 'Receives messages that would otherwise be unroutable.',
}
/** A deduplicating exchange has the same arguments as a deduplicating queue. */
const CACHE = QUEUE_ARGUMENTS.filter(({ name }) => name.startsWith('x-cache-')).map((known) => ({
  ...known,
  types: ['x-message-deduplication'],
}))

export const EXCHANGE_ARGUMENTS: readonly KnownArgument[] = [
  ALTERNATE_EXCHANGE,
  {
    name: 'x-delayed-type',
    title: 'Delayed exchange type',
    kind: 'text',
    choices: ['direct', 'topic', 'fanout', 'headers'],
    types: ['x-delayed-message'],
    help: 'How messages are routed after their delay.',
  },
  {
    name: 'x-transactional-type',
    title: 'Transactional exchange type',
    kind: 'text',
    choices: ['direct', 'topic', 'fanout', 'headers'],
    types: ['x-transactional'],
    help: 'How messages are routed after their commit.',
  },
  {
    name: 'x-check-queue',
    title: 'Check queue',
    kind: 'text',
    types: ['x-transactional'],
    help: 'Required. Receives the checks of undecided transactions.',
  },
  {
    name: 'hash-header',
    title: 'Hash header',
    kind: 'text',
    types: ['x-consistent-hash'],
    help: 'Hashes this header instead of the routing key.',
  },
  ...CACHE,
  {
    name: 'x-recent-history-length',
    title: 'History length',
    kind: 'count',
    types: ['x-recent-history'],
    help: 'The number of messages to replay.',
  },
]

export const POLICY_KEYS: readonly KnownArgument[] = [
  {
    name: 'ha-mode',
    title: 'Mirroring mode',
    kind: 'text',
    choices: ['all', 'exactly', 'nodes'],
    help: 'All nodes, an exact number, or named nodes. Classic queues only.',
  },
  {
    name: 'ha-params',
    title: 'Mirroring parameters',
    kind: 'json',
    help: 'A replica count such as 2, or node names such as ["rabbit@a", "rabbit@b"].',
  },
  {
    name: 'ha-sync-mode',
    title: 'Mirror sync mode',
    kind: 'text',
    choices: ['automatic', 'manual'],
    help: 'Whether new mirrors are synchronised automatically, which is the default, or on request.',
  },
  {
    name: 'min-in-sync',
    title: 'Minimum in-sync replicas',
    kind: 'count',
    help: 'Publishes are rejected while fewer replicas are in sync.',
  },
  ...QUEUE_POLICY_KEYS,
  {
    name: 'federation-upstream-set',
    title: 'Federation upstream set',
    kind: 'text',
    help: 'The name of an upstream set, or all for every upstream in the vhost.',
  },
  { name: 'federation-upstream', title: 'Federation upstream', kind: 'text', help: 'The name of a single upstream.' },
  ALTERNATE_EXCHANGE,
]

export const OPERATOR_KEYS = POLICY_KEYS.filter(({ name }) => OPERATOR_POLICY_KEYS.includes(name))
