/**
 * The meaning that ActiveMQ Classic gives to the names of queues and topics, for AMQP 1.0 and STOMP.
 *
 * ACTIVEMQ-1 A queue that exists under the literal name is used as it is, so that its clients and messages stay together.
 * ACTIVEMQ-2 A name that asks for a feature of ActiveMQ that Warren lacks is refused, and creates nothing.
 * ACTIVEMQ-4 A STOMP topic that ActiveMQ would split or shorten is one routing key in RabbitMQ. A message to it is refused
 * if that key misses a queue that ActiveMQ's topics reach. So is a subscription to a list, also if its client uses
 * ActiveMQ's headers or wildcard.
 */
import type { BindingSpec } from './exchanges.ts'

export interface PrefixedName {
  readonly kind: 'queue' | 'topic'
  readonly name: string
}

const PREFIX = /^(queue|topic):\/\//
/** ActiveMQ's default pattern for the queue of a virtual topic's consumer. */
const CONSUMER_QUEUE = /^Consumer\.[^.]+\.(VirtualTopic\..+)$/s
/** Matches any number of further words, including none, like `#`. */
const TRAILING_WILDCARD = /(^|\.)>(?:\.>)*$/

/** A name of 255 bytes has no more parts. A longer one is refused anyway. */
const LIST_MAX = 128

interface Unsupported {
  readonly pattern: RegExp
  readonly only?: PrefixedName['kind']
  /** Without a prefix, RabbitMQ's meaning applies, in which such a name is an ordinary one. */
  readonly needsPrefix?: true
  readonly reason: string
}

const COMPOSITE = 'composite destinations are not supported: use one destination at a time, or an exchange'
const OPTIONS = 'destination options (?NAME=VALUE) are not supported: set the option on the consumer or producer'
const QUEUE_WILDCARD = 'wildcards are not supported in the name of a queue'
const UNSUPPORTED: readonly Unsupported[] = [
  { pattern: /[?&](?:consumer|producer)\.\w+=/, reason: OPTIONS },
  { pattern: /\?[\w.]+=/, needsPrefix: true, reason: OPTIONS },
  {
    pattern: /^temp-(?:queue|topic):\/\//,
    reason: 'the prefixes temp-queue:// and temp-topic:// are not supported: use the address that the broker assigns',
  },
  { pattern: /, *(?:\/(?:temp-)?(?:queue|topic)\/|(?:queue|topic):\/\/)/, reason: COMPOSITE },
  { pattern: /,/, needsPrefix: true, reason: COMPOSITE },
  { pattern: TRAILING_WILDCARD, only: 'queue', reason: QUEUE_WILDCARD },
  { pattern: /(?:^|\.)\*(?:\.|$)/, only: 'queue', needsPrefix: true, reason: QUEUE_WILDCARD },
  {
    pattern: /(?:^|\.)#(?:\.|$)/,
    only: 'topic',
    needsPrefix: true,
    reason: "'#' cannot be a word of a topic: use '>' as the wildcard",
  },
  {
    pattern: /^ActiveMQ\.(?:Advisory|Scheduler|Statistics)\./,
    reason: "ActiveMQ's advisory, scheduler and statistics destinations are not supported",
  },
  {
    pattern: /^ActiveMQ\.DLQ$/,
    only: 'queue',
    reason: 'there is no default dead-letter queue: declare the queue ActiveMQ.DLQ and name it in a policy',
  },
]

/** Splits `queue://NAME` or `topic://NAME`. Undefined for any other text. */
export function splitPrefix(text: string): PrefixedName | undefined {
  const [prefix, kind] = PREFIX.exec(text) ?? []
  if (prefix === undefined) return undefined
  return { kind: kind === 'queue' ? 'queue' : 'topic', name: text.slice(prefix.length) }
}

/** ACTIVEMQ-1, ACTIVEMQ-2. The reason why a topic or queue is refused. Undefined if it is accepted. */
export function unsupportedName(
  { kind, name }: PrefixedName,
  isPrefixed: boolean,
  known: { hasQueue(name: string): boolean },
): string | undefined {
  if (kind === 'queue' && known.hasQueue(name)) return undefined
  // A list that names an existing queue is meant as a list, even without a prefix.
  if (kind === 'queue' && name.includes(',') && name.split(',', LIST_MAX).some((part) => known.hasQueue(part.trim())))
    return COMPOSITE

  // The queue of a virtual topic may have the wildcards of its topic.
  const topic = kind === 'queue' ? virtualTopicOf(name) : undefined
  if (topic !== undefined && name.includes(',')) return COMPOSITE
  if (topic !== undefined) return unsupportedName({ kind: 'topic', name: topic }, isPrefixed, known)
  return UNSUPPORTED.find(
    ({ pattern, only = kind, needsPrefix }) => only === kind && (isPrefixed || !needsPrefix) && pattern.test(name),
  )?.reason
}

/** The meaning that a topic has in ActiveMQ, where it differs from one routing key. */
export interface TopicAmbiguity {
  readonly topics: readonly string[]
  readonly isList: boolean
  readonly reason: string
}

/** ACTIVEMQ-4. ActiveMQ removes the options, splits the rest at commas, and trims each part. */
export function topicAmbiguity(name: string): TopicAmbiguity | undefined {
  if (!/[,?]|^ | $/.test(name)) return undefined
  const [list = ''] = name.split('?', 1)
  const topics = list.split(',').flatMap((part) => part.trim() || [])
  if (list.includes(',')) return { topics, isList: true, reason: COMPOSITE }
  return { topics, isList: false, reason: list === name ? 'white space around a topic is not removed' : OPTIONS }
}

/** The binding key of a subscription to a topic. */
export function topicBindingKey(topic: string): string {
  return topic.replace(TRAILING_WILDCARD, '$1#')
}

/** The topic whose messages the queue `Consumer.NAME.VirtualTopic.TOPIC` receives. Undefined for any other queue. */
export function virtualTopicOf(queue: string): string | undefined {
  return CONSUMER_QUEUE.exec(queue)?.[1]
}

/** The binding that makes `queue` a consumer of its virtual topic. Undefined for any other queue. */
export function virtualTopicBinding(queue: string, exchange: string): BindingSpec | undefined {
  const topic = virtualTopicOf(queue)
  if (topic === undefined) return undefined
  const destination = { kind: 'queue', name: queue } as const
  return { source: exchange, destination, routingKey: topicBindingKey(topic), arguments: [] }
}

/** The queue of a durable or shared JMS subscription. A global subscription has no `clientId`. */
export function subscriptionQueueName(
  kind: 'subscription' | 'shared',
  clientId: string | undefined,
  name: string,
): string {
  const escaped = (part: string): string => part.replace(/[%.\r\n]/g, (char) => `%${char.charCodeAt(0).toString(16)}`)
  const owner = clientId === undefined ? `global-${kind}` : `${kind}.${escaped(clientId)}`
  return `jms.${owner}.${escaped(name)}`
}
