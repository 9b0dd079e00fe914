/** RabbitMQ's and ActiveMQ's destinations, and the exchanges and routing keys that they stand for. */
import {
  type PrefixedName,
  type Session,
  splitPrefix,
  type TopicAmbiguity,
  topicAmbiguity,
  unsupportedName,
} from '@warren/session'
import { quoted, StompError } from '../frames/frame.ts'

export interface Destination {
  /** `queue` is declared on use. `existingQueue` is `/amq/queue/` and `/reply-queue/`. */
  readonly kind: 'queue' | 'existingQueue' | 'topic' | 'exchange'
  readonly exchange: string
  /** For the kinds of queues, the queue's name. */
  readonly routingKey: string
  readonly ambiguity?: TopicAmbiguity | undefined
}

export type KnownNames = Pick<Session, 'hasQueue' | 'hasExchange' | 'reachesMoreQueues'>

export const TEMP_QUEUE = '/temp-queue/'
const REPLY_QUEUE = '/reply-queue/'
const RABBITMQ_TOPIC_EXCHANGE = 'amq.topic'
/** Names and routing keys are short strings in AMQP 0-9-1. */
export const NAME_BYTES_MAX = 255
const FORMS = '/queue/NAME, /amq/queue/NAME, /topic/KEY, /exchange/NAME[/KEY] or /reply-queue/NAME'

/** Unlike RabbitMQ, a name or key may contain a `/` that is not percent-encoded. */
export function parseDestination(text: string, topicExchange: string, known: KnownNames): Destination {
  const queueIn = (encoded: string): string => existingName(text, encoded, (name) => known.hasQueue(name))
  const checked = (kind: PrefixedName['kind'], encoded: string, isPrefixed: boolean): Destination => {
    const name = kind === 'queue' ? queueIn(encoded) : nameIn(text, encoded)
    const reason = unsupportedName({ kind, name }, isPrefixed, known)
    if (reason !== undefined) throw invalid(text, reason)
    if (kind === 'queue') return { kind, exchange: '', routingKey: name }
    // A percent-encoded character has no special meaning in ActiveMQ.
    return { kind, exchange: topicExchange, routingKey: name, ambiguity: topicAmbiguity(encoded) }
  }
  if (!text.startsWith('/')) {
    // An existing queue keeps its literal name, so that its clients and messages stay together.
    const prefixed = known.hasQueue(text) ? undefined : splitPrefix(text)
    return prefixed === undefined ? checked('queue', text, false) : checked(prefixed.kind, prefixed.name, true)
  }
  const [, prefix, rest = ''] =
    /^\/(queue|amq\/queue|reply-queue|topic|exchange|temp-queue)(?:\/(.*))?$/s.exec(text) ?? []
  switch (prefix) {
    case 'queue':
      return checked('queue', rest, false)
    case 'amq/queue':
    case 'reply-queue':
      return { kind: 'existingQueue', exchange: '', routingKey: queueIn(rest) }
    case 'topic':
      return checked('topic', rest, false)
    case 'exchange': {
      const [name = '', ...key] = rest.split('/')
      const exchange = existingName(text, name, (each) => known.hasExchange(each))
      const routingKey = key.join('/') === '' ? '' : nameIn(text, key.join('/'))
      return { kind: 'exchange', exchange: exchange === RABBITMQ_TOPIC_EXCHANGE ? topicExchange : exchange, routingKey }
    }
    case 'temp-queue':
      throw invalid(text, 'a temporary queue can be named only in a reply-to header')
    default:
      throw new StompError('Unknown destination', `${quoted(text)} is not a valid destination. Use ${FORMS}`)
  }
}

export function ambiguousTopic(destination: string, { reason }: TopicAmbiguity): StompError {
  return invalid(destination, `${reason}. If this is one routing key, percent-encode it, with %2C for a comma`)
}

/** The `destination` header of a delivered message. */
export function destinationOf(exchange: string, routingKey: string, topicExchange: string): string {
  if (exchange === '') return `/queue/${percentEncoded(routingKey)}`
  if (exchange === topicExchange) return `/topic/${percentEncoded(routingKey)}`
  return `/exchange/${percentEncoded(exchange)}${routingKey === '' ? '' : `/${percentEncoded(routingKey)}`}`
}

/** The `reply-to` header of a delivered message. A destination, also one with ActiveMQ's prefix, stays as it is. */
export function replyDestinationOf(replyTo: string): string {
  return replyTo.startsWith('/') || splitPrefix(replyTo) !== undefined
    ? replyTo
    : REPLY_QUEUE + replyTo.replaceAll('%', '%25')
}

/** RabbitMQ decodes only `%2F`. Its reading applies if that name exists and the fully decoded one does not. */
function existingName(destination: string, encoded: string, exists: (name: string) => boolean): string {
  const [decoded, literal] = [nameIn(destination, encoded), encoded.replaceAll('%2F', '/')]
  return literal !== decoded && exists(literal) && !exists(decoded) ? literal : decoded
}

function nameIn(destination: string, encoded: string): string {
  const name = encoded.replace(/(?:%[0-9a-f]{2})+/gi, (run) => {
    const text = Buffer.from(run.replaceAll('%', ''), 'hex').toString()
    return text.includes('\uFFFD') ? run : text
  })
  if (name === '') throw invalid(destination, 'the name is empty')
  if (Buffer.byteLength(name) > NAME_BYTES_MAX) throw invalid(destination, `a name exceeds ${NAME_BYTES_MAX} bytes`)
  return name
}

function percentEncoded(name: string): string {
  return name.replace(/[^ -$&-.0-\x7f]+/g, (run) =>
    Buffer.from(run).toString('hex').toUpperCase().replace(/../g, '%$&'),
  )
}

function invalid(destination: string, reason: string): StompError {
  return new StompError('Invalid destination', `${quoted(destination)} is not a valid destination: ${reason}`)
}
