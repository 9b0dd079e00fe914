/** A connection's subscriptions and temporary reply queues, and the acknowledgement of their messages. */
import { bool, type FieldTable } from '@warren/codec'
import { NumberRing } from '@warren/kernel'
import {
  type BindingSpec,
  type DeliverySink,
  PREFERRED_ARGUMENT,
  type SessionChannel,
  type SettleOutcome,
  topicBindingKey,
  virtualTopicBinding,
  virtualTopicOf,
} from '@warren/session'
import {
  type Frame,
  type Headers,
  headerLine,
  integerHeader,
  invalidHeader,
  quoted,
  requiredHeader,
  StompError,
} from '../frames/frame.ts'
import type { StompFrameWriter } from '../frames/frame-writer.ts'
import {
  ambiguousTopic,
  type Destination,
  type KnownNames,
  NAME_BYTES_MAX,
  parseDestination,
} from '../messages/destination.ts'
import { ID_SEPARATOR, MessageWriter } from '../messages/message-writer.ts'
import {
  type ActiveMqSubscription,
  activeMqSubscription,
  type ClientIdentity,
  deleteDurable,
  durableQueueOf,
  makeExclusive,
  openDurable,
  PREFETCH_MAX,
} from './activemq-subscription.ts'
import { BROWSER_TAG, Browsers } from './browsers.ts'
import {
  consumerArguments,
  durableHeader,
  selectorArgument,
  selectorOf,
  sharedQueue,
  subscriptionQueue,
} from './queue-headers.ts'
import type { Steps } from './steps.ts'
import type { Md5, StompConfig } from './stomp-config.ts'

/** In one binding key, this `*` would be part of a word, and match nothing. */
const WILDCARD_AT_COMMA = /(?:^|\.)\* *,|, *\*(?:\.|$)/
const ACK_MODES = ['auto', 'client', 'client-individual']

interface SubscriptionDependencies {
  readonly known: KnownNames
  readonly channel: SessionChannel
  readonly steps: Steps
  readonly frames: StompFrameWriter
  readonly sessionId: string
  readonly config: StompConfig
  readonly md5: Md5
  readonly identity: ClientIdentity
}

interface SubscribeRequest {
  readonly headers: Headers
  readonly destination: Destination
  readonly consumerTag: string
  readonly mode: string
  readonly activeMq: ActiveMqSubscription
}

interface ConsumedQueue {
  readonly queue: string
  /** Set if the queue is the subscription's own. */
  readonly binding?: BindingSpec
  readonly selector: FieldTable
  /** The `destination` header of every message. */
  readonly shownAs?: string | undefined
}

/** A delivery, as an ACK or NACK frame names it. */
export interface MessageId {
  readonly consumerTag: string
  readonly tag: number
}

export class StompSubscriptions {
  readonly browsers = new Browsers()
  /** The connection has had a subscription with `activemq.noLocal`. */
  hasNoLocal = false
  readonly #dependencies: SubscriptionDependencies
  /** By consumer tag: the queue that was declared for the subscription alone, if any. */
  readonly #active = new Map<string, string | undefined>()
  /** By consumer tag: the unacknowledged delivery tags in the mode `client`. They outlive an UNSUBSCRIBE. */
  readonly #cumulative = new Map<string, NumberRing>()
  /** The names of the temporary queues, by their destinations. */
  readonly #tempQueues = new Map<string, string>()
  readonly #idInfix: string
  #serial = 0

  constructor(dependencies: SubscriptionDependencies) {
    this.#dependencies = dependencies
    this.#idInfix = ID_SEPARATOR + dependencies.sessionId + ID_SEPARATOR
  }

  subscribe(frame: Frame): void {
    const { config, known, identity } = this.#dependencies
    const { headers } = frame
    const text = requiredHeader(frame, 'destination', 'Missing destination')
    const destination = parseDestination(text, config.topicExchange, known)
    this.#refuseTopicList(text, destination, headers)
    const consumerTag = consumerTagOf(frame)
    const mode = headers.get('ack') ?? 'auto'
    if (!ACK_MODES.includes(mode)) throw invalidHeader('ack', mode, ACK_MODES.join(' or '))
    if (this.#active.has(consumerTag))
      throw new StompError(
        'Duplicated subscription identifier',
        `${quoted(consumerTag)} is already in use`,
        'invalidRequest',
      )

    const activeMq = activeMqSubscription(headers, destination, identity)
    const request = { headers, destination, consumerTag, mode, activeMq }
    if (destination.kind === 'topic' || destination.kind === 'exchange') this.#subscribeToExchange(request)
    else if (activeMq.isBrowser) this.#browse(request, text)
    else this.#subscribeToQueue(request, text)
  }

  /**
   * Delivered messages can still be acknowledged. With `durable:true` the subscription's own queue is deleted. With
   * `activemq.subscriptionName` the frame deletes that durable subscription instead.
   */
  unsubscribe(frame: Frame): void {
    const { channel, steps, identity } = this.#dependencies
    const consumerTag = consumerTagOf(frame)
    const durableQueue = durableQueueOf(frame.headers, identity.clientId)
    // A subscription that was made with RabbitMQ's headers, or to a queue, has another queue.
    if (
      durableQueue !== undefined &&
      (!this.#active.has(consumerTag) || this.#active.get(consumerTag) === durableQueue)
    ) {
      deleteDurable(this.#dependencies, durableQueue)
      return
    }
    if (!this.#active.has(consumerTag))
      throw new StompError('No subscription found', `UNSUBSCRIBE must refer to an existing subscription`)
    const queue = durableHeader(frame.headers) === true ? this.#active.get(consumerTag) : undefined
    steps.add(() => channel.cancel(consumerTag, () => this.#remove(consumerTag)))
    if (queue !== undefined) steps.add(() => channel.deleteQueue({ queue, ifUnused: false, ifEmpty: false }, ignore))
  }

  /** ActiveMQ would split such a topic, but in RabbitMQ it is one routing key. */
  #refuseTopicList(text: string, { exchange, routingKey, ambiguity }: Destination, headers: Headers): void {
    if (ambiguity?.isList !== true) return
    const { known, identity } = this.#dependencies
    const { topics } = ambiguity
    const isFromActiveMq =
      identity.clientId !== undefined ||
      [...headers.keys()].some((name) => name.startsWith('activemq.') || name === 'selector') ||
      topics.some((topic) => topicBindingKey(topic) !== topic) ||
      WILDCARD_AT_COMMA.test(routingKey)
    if (isFromActiveMq || known.reachesMoreQueues(exchange, routingKey, topics)) throw ambiguousTopic(text, ambiguity)
  }

  #subscribeToExchange(request: SubscribeRequest): void {
    const { channel, steps, sessionId, md5 } = this.#dependencies
    const { headers, destination, activeMq } = request
    const { kind, exchange: source, routingKey: key } = destination
    this.#serial += 1
    const own = subscriptionQueue(destination, headers, sessionId + this.#serial, md5)
    const queue = activeMq.durableQueue ?? own.queue
    const routingKey = kind === 'topic' ? topicBindingKey(key) : key
    const binding = { source, destination: { kind: 'queue', name: queue }, routingKey, arguments: [] } as const

    // The queue of a topic subscription does not store what its selector excludes. A stream stores everything.
    const selector = selectorArgument(headers)
    const [ofQueue, ofConsumer] = headers.get('x-queue-type')?.trim() === 'stream' ? [[], selector] : [selector, []]
    const table = [...own.arguments, ...ofQueue, ...activeMq.queueArguments]
    const consume = this.#consumeStep(request, { queue, binding, selector: ofConsumer })
    if (activeMq.durableQueue !== undefined) openDurable(this.#dependencies, binding, table)
    else steps.add(() => channel.declareQueue({ ...own, arguments: table }, ignore))
    // Binding first means that a refused binding delivers nothing from an existing queue.
    steps.add(() => channel.changeBinding('bind', binding, ignore))
    steps.add(consume)
  }

  #subscribeToQueue(request: SubscribeRequest, text: string): void {
    const { headers, destination, activeMq } = request
    const queue = destination.routingKey
    // ActiveMQ names the consumer's queue in the messages of a virtual topic.
    const shownAs = destination.kind === 'queue' && virtualTopicOf(queue) !== undefined ? text : undefined
    const consume = this.#consumeStep(request, { queue, selector: selectorArgument(headers), shownAs })
    this.#declareShared(request)
    if (activeMq.isExclusive) makeExclusive(this.#dependencies, queue)
    this.#dependencies.steps.add(consume)
  }

  #browse(request: SubscribeRequest, text: string): void {
    const { channel, steps } = this.#dependencies
    const { headers, destination, consumerTag, mode } = request
    const writer = this.#writer(headers.get('id'), BROWSER_TAG, mode, text)
    // A browser takes an existing queue as it is.
    if (!this.#dependencies.known.hasQueue(destination.routingKey)) this.#declareShared(request)
    steps.add(() =>
      channel.openBrowser(destination.routingKey, selectorOf(headers), (browser) => {
        this.#active.set(consumerTag, undefined)
        this.browsers.add(consumerTag, browser, writer)
      }),
    )
  }

  #declareShared({ headers, destination }: SubscribeRequest): void {
    const { channel, steps, config } = this.#dependencies
    if (destination.kind !== 'queue') return
    const spec = sharedQueue(destination.routingKey, headers)
    const binding = virtualTopicBinding(spec.queue, config.topicExchange)
    steps.add(() => channel.declareQueue(spec, ignore))
    if (binding === undefined) return
    steps.add(() => {
      if (!channel.hasBindings(spec.queue)) channel.changeBinding('bind', binding, ignore)
    })
  }

  /** Reads the consumer's headers at once, so that an invalid one leaves no queue behind. */
  #consumeStep(request: SubscribeRequest, { queue, binding, selector, shownAs }: ConsumedQueue): () => void {
    const { channel } = this.#dependencies
    const { headers, consumerTag, mode, activeMq } = request
    const channelPrefetch = integerHeader(headers, 'prefetch-count', 0, PREFETCH_MAX)
    const table = [...consumerArguments(headers), ...selector]
    if (activeMq.isExclusive) table.push({ name: PREFERRED_ARGUMENT, value: bool(true) })
    const { prefetch, durableQueue } = activeMq
    return () => {
      if (channelPrefetch !== undefined) channel.setPrefetch(channelPrefetch, false)
      this.#active.set(consumerTag, binding === undefined ? undefined : queue)
      this.hasNoLocal ||= activeMq.isNoLocal
      // Two connections may both have found the durable subscription unused.
      const exclusive = durableQueue !== undefined && channel.findQueue(queue)?.settings.singleActiveConsumer !== true
      const spec = { queue, consumerTag, noAck: mode === 'auto', exclusive, arguments: table, prefetch, binding }
      channel.subscribe(spec, this.#sink(headers.get('id'), consumerTag, mode, shownAs), ignore)
    }
  }

  /** The name of the queue behind a `/temp-queue/` destination; undefined before `openTempQueue`. */
  tempQueue(destination: string): string | undefined {
    return this.#tempQueues.get(destination)
  }

  /** Replies arrive with the destination as their `subscription` header. */
  openTempQueue(destination: string): void {
    const { channel, steps } = this.#dependencies
    if (Buffer.byteLength(destination) > NAME_BYTES_MAX)
      throw invalidHeader('reply-to', destination, `at most ${NAME_BYTES_MAX} bytes long`)
    const spec = { queue: '', durable: false, exclusive: true, autoDelete: true, arguments: [] }
    steps.add(() => channel.declareQueue(spec, ({ queue }) => this.#tempQueues.set(destination, queue)))
    steps.add(() => {
      const queue = this.#tempQueues.get(destination) ?? ''
      const consumer = { queue, consumerTag: destination, noAck: true, exclusive: false, arguments: [] }
      channel.subscribe(consumer, this.#sink(destination, destination, 'auto'), ignore)
    })
  }

  /** Hot path. */
  messageIdOf(frame: Frame): MessageId {
    const name = this.#dependencies.frames.version === '1.2' ? 'id' : 'message-id'
    const id = requiredHeader(frame, name, 'Missing header')
    const at = id.lastIndexOf(this.#idInfix)
    const tag = at < 0 ? 0 : Number(id.slice(at + this.#idInfix.length))
    if (Number.isSafeInteger(tag) && tag > 0) return { consumerTag: id.slice(0, at), tag }
    throw invalidHeader(name, id, 'the id of a message that this connection has received')
  }

  /** Hot path. In the mode `client` this includes the earlier messages of the same subscription, and no others. */
  settle({ consumerTag: named, tag }: MessageId, outcome: SettleOutcome): void {
    const { channel } = this.#dependencies
    if (named === BROWSER_TAG) return // A browsed message stays in its queue.
    // An id that names another subscription would leave the tag in the ring of its own.
    const consumerTag = this.#cumulative.size === 0 ? named : (channel.consumerTagOf(tag) ?? named)
    const tags = this.#cumulative.size === 0 ? undefined : this.#cumulative.get(consumerTag)
    if (tags !== undefined && contains(tags, tag)) {
      for (let earlier = tags.shift(); earlier !== tag; earlier = tags.shift()) channel.settle(earlier, false, outcome)
      if (tags.size === 0 && !this.#active.has(consumerTag)) this.#cumulative.delete(consumerTag)
    }
    channel.settle(tag, false, outcome)
  }

  #writer(id: string | undefined, consumerTag: string, mode: string, destination: string | undefined): MessageWriter {
    const { frames, sessionId, config } = this.#dependencies
    const { topicExchange } = config
    return new MessageWriter(frames, {
      id,
      consumerTag,
      sessionId,
      needsAck: mode !== 'auto',
      topicExchange,
      destination,
    })
  }

  #sink(id: string | undefined, consumerTag: string, mode: string, destination?: string): DeliverySink {
    const { frames } = this.#dependencies
    const writer = this.#writer(id, consumerTag, mode, destination)
    const tags = mode === 'client' ? (this.#cumulative.get(consumerTag) ?? new NumberRing()) : undefined
    if (tags !== undefined) this.#cumulative.set(consumerTag, tags)
    return new Subscription(writer, tags, (timedOutBy) => {
      this.#remove(consumerTag)
      if (timedOutBy !== undefined) this.#cumulative.delete(consumerTag)
      const reason =
        timedOutBy === undefined
          ? 'the queue was deleted or has no leader'
          : `a message was not acknowledged in time: increase the ${timedOutBy}`
      const error = new StompError('Server cancelled subscription', reason)
      frames.error(error, undefined, headerLine('subscription', id, frames.version))
    })
  }

  #remove(consumerTag: string): void {
    this.#active.delete(consumerTag)
    this.browsers.remove(consumerTag)
    this.#tempQueues.delete(consumerTag)
    if (this.#cumulative.get(consumerTag)?.size === 0) this.#cumulative.delete(consumerTag)
  }
}

class Subscription implements DeliverySink {
  readonly cancelled: DeliverySink['cancelled']
  readonly reportsCancel = true
  readonly #writer: MessageWriter
  readonly #tags: NumberRing | undefined

  constructor(writer: MessageWriter, tags: NumberRing | undefined, cancelled: DeliverySink['cancelled']) {
    this.#writer = writer
    this.#tags = tags
    this.cancelled = cancelled
  }

  deliver(tag: number, redelivered: boolean, source: Buffer, start: number): void {
    this.#tags?.push(tag)
    this.#writer.write(tag, redelivered, source, start)
  }
}

/** RabbitMQ's consumer tags, which operators see in lists. */
function consumerTagOf(frame: Frame): string {
  const id = frame.headers.get('id')
  const tag = id === undefined ? `Q_${requiredHeader(frame, 'destination', 'Missing destination or id')}` : `T_${id}`
  if (Buffer.byteLength(tag) <= NAME_BYTES_MAX) return tag
  throw invalidHeader('id', tag.slice(2), `at most ${NAME_BYTES_MAX - 2} bytes long`)
}

/** A binary search: the tags are ascending. */
function contains(tags: NumberRing, tag: number): boolean {
  let [low, high] = [0, tags.size]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (tags.at(middle) < tag) low = middle + 1
    else high = middle
  }
  return low < tags.size && tags.at(low) === tag
}

function ignore(): void {}
