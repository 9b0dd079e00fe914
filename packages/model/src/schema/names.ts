/** Rules for the names of queues and exchanges, and the names of internal queues, which serve an exchange or a queue. */
import type { ExchangeName, QueueName } from '@warren/kernel'
import type { ExchangeRecord, ExchangeType } from './record.ts'

/** A short string's length is one byte (AMQP 0-9-1 §4.2.5.3). */
export const NAME_BYTES_MAX = 255
const RESERVED_PREFIX = 'amq.'
export const DEFAULT_EXCHANGE = '' as ExchangeName
/** RabbitMQ's name for the default exchange in permissions, URLs and traces. */
export const DEFAULT_EXCHANGE_RESOURCE = 'amq.default'

/** RabbitMQ drops carriage returns and line feeds from names on declare, delete and bind. */
export function stripLineBreaks(name: string): string {
  return name.includes('\n') || name.includes('\r') ? name.replace(/[\r\n]/g, '') : name
}

/** The rules for the queues whose names have one prefix. */
export interface NameRole {
  readonly prefix: string
  /** The broker declares the queue. It is not exported or migrated, and drops no messages into a queue of its own. */
  readonly isInternal: boolean
  /** The kind of resource that the rest of the name names, and whose permissions the queue takes. */
  readonly serves: 'queue' | 'exchange' | undefined
  /** False if no user has any permission on the queue. */
  readonly isAccessible: boolean
  /** Clients and operators may consume, move and purge its messages. */
  readonly isReadable: boolean
  /** False if the queue is deleted only with its exchange. */
  readonly isDeletable: boolean
  /** The default exchange routes to the queue. */
  readonly isRoutable: boolean
  readonly hasPolicy: boolean
}

const ORDINARY: NameRole = {
  prefix: '',
  isInternal: false,
  serves: undefined,
  isAccessible: true,
  isReadable: true,
  isDeletable: true,
  isRoutable: true,
  hasPolicy: true,
}
const OF_EXCHANGE = { ...ORDINARY, isInternal: true, serves: 'exchange', isRoutable: false } as const
const HOLDS_BACK = { ...OF_EXCHANGE, isDeletable: false, hasPolicy: false } as const

const ROLES = {
  /** Holds the staged messages of a vhost's commits, for all users. Its name is that of no exchange's queue. */
  commits: {
    ...HOLDS_BACK,
    prefix: 'amq.transactions.amq.commits',
    serves: undefined,
    isAccessible: false,
    isReadable: false,
  },
  /** An `x-recent-history` exchange keeps messages for future bindings. */
  history: { ...OF_EXCHANGE, prefix: 'amq.recent-history.' },
  /** An `x-delayed-message` exchange keeps messages until they are due. */
  delayed: { ...HOLDS_BACK, prefix: 'amq.delayed.' },
  /** An `x-transactional` exchange keeps messages and decisions. */
  transactions: { ...HOLDS_BACK, prefix: 'amq.transactions.', isReadable: false },
  /** Stores another queue's dropped messages (dropped-queue.ts). */
  dropped: { ...ORDINARY, prefix: 'amq.dropped.', isInternal: true, serves: 'queue' },
  /**
   * A vhost's retained MQTT messages, and the messages for a node's MQTT clients. Access would bypass topic permissions,
   * and a policy with a TTL or a length limit would drop retained messages.
   */
  mqtt: {
    ...ORDINARY,
    prefix: 'amq.mqtt.',
    isInternal: true,
    isAccessible: false,
    isRoutable: false,
    hasPolicy: false,
  },
} as const satisfies Record<string, NameRole>
const INTERNAL_ROLES: readonly NameRole[] = Object.values(ROLES)
const ROLES_OF_EXCHANGES: { readonly [type in ExchangeType]?: NameRole } = {
  'x-recent-history': ROLES.history,
  'x-delayed-message': ROLES.delayed,
  'x-transactional': ROLES.transactions,
}

/** The names, or their prefixes, under which the broker itself publishes to streams, with deduplication. */
export const INTERNAL_PUBLISHERS = {
  /** Releases the messages of committed transactions. */
  transactions: `${RESERVED_PREFIX}transactions.`,
  /** Republishes messages after a partition. */
  salvage: `${RESERVED_PREFIX}salvage.`,
  /** Followed by a publisher's name: republishes messages under the ids that this publisher gave them. */
  salvageAs: `${RESERVED_PREFIX}salvage.as.`,
  /** Followed by one of the two names above: the leader skips the messages whose compaction key has a newer value. */
  salvageWatched: `${RESERVED_PREFIX}salvage.watched.`,
  /** Copies a stream from RabbitMQ. */
  migration: 'warren-migration',
} as const

/** The names, or their prefixes, of the states that the broker itself stores in a stream. */
export const INTERNAL_STREAM_STATES = {
  restoreProgress: `${RESERVED_PREFIX}restore.`,
  nameAllowance: `${RESERVED_PREFIX}names.`,
  forgottenNames: `${RESERVED_PREFIX}forgotten.`,
  producer: `${RESERVED_PREFIX}producer.`,
  preparedCommit: `${RESERVED_PREFIX}commit.`,
  publisherClaim: `${RESERVED_PREFIX}claim.`,
  publisherIds: `${RESERVED_PREFIX}publisher-ids`,
  promotion: `${RESERVED_PREFIX}promotion`,
  offsetFloor: `${RESERVED_PREFIX}offset-floor`,
  offsetGaps: `${RESERVED_PREFIX}offset-gaps`,
  republishedRuns: `${RESERVED_PREFIX}republished.`,
  salvagedRange: `${RESERVED_PREFIX}salvaged.`,
  salvagedChecksums: `${RESERVED_PREFIX}checksums.`,
} as const

/** The prefix `amq.` is reserved for predeclared exchanges, server-generated names, and the names above. */
export function isReservedName(name: string): boolean {
  return name.startsWith(RESERVED_PREFIX)
}

/** A client that published under such a name would make the broker's own messages pass for duplicates. */
export function isReservedPublisher(name: string): boolean {
  return isReservedName(name) || name === INTERNAL_PUBLISHERS.migration
}

export function roleOf(queue: string): NameRole {
  if (isReservedName(queue)) for (const role of INTERNAL_ROLES) if (queue.startsWith(role.prefix)) return role
  return ORDINARY
}

/** The prefix of server-named queues. */
export const SERVER_NAMED_PREFIX = 'amq.gen-'
/** The pseudo-queue of direct reply-to. A client consumes from it, and names it as the reply address of its requests. */
export const REPLY_QUEUE = 'amq.rabbitmq.reply-to'
/**
 * The client property with which a shovel or federation link marks its connections. Such a client cannot see whether its
 * source has synced a message, so the broker syncs each one that it confirms (PRESERVE-1).
 */
export const FORWARDER_PROPERTY = 'warren:forwarder'
/** Receives the messages of the firehose tracer. */
export const TRACE_EXCHANGE = 'amq.rabbitmq.trace' as ExchangeName
/** Receives broker events while it is enabled. */
export const EVENT_EXCHANGE = 'amq.rabbitmq.event' as ExchangeName
/** The component and the name of the parameter that enables the event exchange in a vhost. */
export const EVENT_EXCHANGE_PARAMETER = 'event-exchange'
/** Receives the log of the nodes that have `log.exchange`. */
export const LOG_EXCHANGE = 'amq.rabbitmq.log' as ExchangeName
/** The component and the name of the parameter that creates the log exchange in a vhost. */
export const LOG_EXCHANGE_PARAMETER = 'log-exchange'

export const MQTT_QUEUE_PREFIX = ROLES.mqtt.prefix
export const MQTT_RETAINED_QUEUE = `${MQTT_QUEUE_PREFIX}retained` as QueueName

export function historyQueueName(exchange: ExchangeName): QueueName {
  return `${ROLES.history.prefix}${exchange}` as QueueName
}

export function delayQueueName(exchange: ExchangeName): QueueName {
  return `${ROLES.delayed.prefix}${exchange}` as QueueName
}

/**
 * The delayed-message exchange that holds messages with a delivery time for any other exchange. A due message is routed
 * by the exchange to which it was published.
 */
export const SCHEDULE_EXCHANGE = 'warren.scheduled' as ExchangeName
export const SCHEDULE_QUEUE: QueueName = delayQueueName(SCHEDULE_EXCHANGE)

/**
 * Whether a name is that of `SCHEDULE_EXCHANGE` or of one of its queues. They hold the messages of all users, so only an
 * administrator may use them.
 */
export function isScheduleName(name: string): boolean {
  return name === SCHEDULE_EXCHANGE || (retainedFrom(name) ?? name) === SCHEDULE_QUEUE
}

export function isHistoryQueue(name: string): boolean {
  return name.startsWith(ROLES.history.prefix)
}

export function isDelayQueue(name: string): boolean {
  return name.startsWith(ROLES.delayed.prefix)
}

export function transactionQueueName(exchange: ExchangeName): QueueName {
  return `${ROLES.transactions.prefix}${exchange}` as QueueName
}

/** The transaction queue through which a commit publishes to streams, or more than its notes can hold (decision 0053). */
export const COMMIT_QUEUE = ROLES.commits.prefix as QueueName

export function isTransactionQueue(name: string): boolean {
  return name.startsWith(ROLES.transactions.prefix)
}

export function isMqttQueue(name: string): boolean {
  return name.startsWith(MQTT_QUEUE_PREFIX)
}

/** The exchange or queue that an internal queue serves, and whose permissions it takes. Undefined for other queues. */
export function servedResource(
  name: string,
): { readonly kind: 'queue' | 'exchange'; readonly name: string } | undefined {
  const { serves, prefix } = roleOf(name)
  return serves && { kind: serves, name: name.slice(prefix.length) }
}

/** Returns the name of the exchange's internal queue, or undefined if its type has none. */
export function internalQueueName({ type, name }: Pick<ExchangeRecord, 'type' | 'name'>): QueueName | undefined {
  const prefix = ROLES_OF_EXCHANGES[type]?.prefix
  return prefix === undefined ? undefined : (`${prefix}${name}` as QueueName)
}

export function droppedQueueName(queue: QueueName): QueueName {
  return `${ROLES.dropped.prefix}${queue}` as QueueName
}

/** Returns the source queue of a queue of dropped messages, and undefined for any other queue. */
export function retainedFrom(name: string): QueueName | undefined {
  return name.startsWith(ROLES.dropped.prefix) ? (name.slice(ROLES.dropped.prefix.length) as QueueName) : undefined
}
