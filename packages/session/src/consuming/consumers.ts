/** The consumers of one channel: subscribing, cancelling, polling and prefetch limits, with RabbitMQ 3.10's checks. */

import type { CancelReason, ConsumeOptions, ConsumerHandle, GotMessage, QueueError, QueueHandle } from '@warren/broker'
import { fieldInteger, tableLookup } from '@warren/codec'
import { type LogIndex, NO_TTL, present, type Result } from '@warren/kernel'
import {
  CONSUMER_TIMEOUT,
  mayMemberReturn,
  QUEUE_TYPES,
  type QueueRecord,
  REPLY_QUEUE,
  roleOf,
  SELECTOR_ARGUMENT,
} from '@warren/model'
import type { MemoryRefusal } from '@warren/resources'
import { heapBytesOf } from '../node/heap-bytes.ts'
import { Refusal, type SessionError } from '../node/session-error.ts'
import { isReplaced, openQueue, queueRefusal } from '../requests/access.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import type { Grant } from '../requests/grants.ts'
import type { Holding } from '../requests/holdings.ts'
import { type BindingSpec, bindingGrants } from '../topology/exchanges.ts'
import { Consumer, type DeliverySink, type DeliverySource, effectivePrefetch } from './consumer.ts'
import { ConsumerDeparture } from './consumer-departure.ts'
import { Deliveries } from './deliveries.ts'
import type { AppliedTimeout } from './delivery-timeout.ts'
import { followQueue, type SuspendedSubscription } from './failover.ts'
import { withSentTime } from './sent-time-sink.ts'
import {
  openConsumedQueue,
  refuseStreamArguments,
  type StreamConsumerSpec,
  streamOptions,
  streamSelectorBytes,
} from './stream-arguments.ts'

export interface ConsumerSpec extends StreamConsumerSpec {
  /** Unique within the channel. */
  readonly consumerTag: string
  readonly noAck: boolean
  readonly exclusive: boolean
  /** `setCredit` takes the place of a prefetch limit. */
  readonly usesCredit?: boolean
  /** Replaces the channel's prefetch limit for this consumer. */
  readonly prefetch?: number | undefined
  /** For a subscription to an exchange or topic: the consumer ends when its user may no longer read that source. */
  readonly binding?: BindingSpec | undefined
}

/** Receives the result of a get: undefined for an empty queue. The message's content is valid only during the call. */
export type Got = (message: GotMessage | undefined, deliveryTag: number) => void

/** The heap memory of a consumer, in its queue, its channel and its protocol. */
const CONSUMER_BYTES = 2_560
/** Direct replies are in no queue. */
const NO_INDEX = 0 as LogIndex

export class Consumers implements Holding {
  readonly deliveries: Deliveries
  readonly byTag = new Map<string, Consumer>()
  /** The consumer of the direct reply-to pseudo-queue. `name` replaces `reply_to` in the channel's requests. */
  replyConsumer: { readonly tag: string; readonly name: string } | undefined = undefined
  /** The prefetch limit of future consumers. */
  prefetch: number
  readonly #scope: ChannelScope
  readonly #abort: (error: SessionError) => void

  /** `abort` ends the channel with an error that no request has caused. */
  constructor(scope: ChannelScope, abort: (error: SessionError) => void) {
    const { config } = scope.broker
    const { host } = scope
    this.#scope = scope
    this.#abort = abort
    this.deliveries = new Deliveries(
      scope.sink.output ?? host.output,
      host.account,
      scope.tap,
      host.counters.ofQuorum,
      scope.scheduler,
    )
    const prefetch = host.hasChannelRules ? config.defaultConsumerPrefetch : 0
    this.prefetch = config.isDefaultPrefetchGlobal ? 0 : prefetch
    if (config.isDefaultPrefetchGlobal) this.deliveries.limit(prefetch)
  }

  /** Another node requeues its unacknowledged deliveries. Those of this node count like their consumer. */
  get isReassignable(): boolean {
    const unacked = this.deliveries.unackedSources()
    if (unacked.some(({ queue }) => queue.kind !== 'local')) return true
    return unacked.some(hasSuccessor) || [...this.byTag.values()].some(({ source }) => hasSuccessor(source))
  }

  setPrefetch(count: number, isGlobal: boolean): void {
    for (const consumer of this.byTag.values()) consumer.deliverNow()
    const globalPrefetch = isGlobal ? count : 0
    if (!isGlobal) this.prefetch = count
    this.deliveries.limit(globalPrefetch)
    for (const consumer of this.byTag.values()) consumer.globalPrefetchChanged(globalPrefetch)
  }

  subscribe(spec: ConsumerSpec, sink: DeliverySink, done: () => void): void {
    const scope = this.#scope
    const { consumerTag: tag } = spec
    if (this.byTag.has(tag) || this.replyConsumer?.tag === tag) throw new Refusal({ kind: 'consumerTagInUse', tag })
    const max = scope.host.hasChannelRules ? scope.broker.config.consumersPerChannelMax : undefined
    if (max !== undefined && this.byTag.size + (this.replyConsumer === undefined ? 0 : 1) >= max)
      throw new Refusal({ kind: 'consumerLimit', max })
    if (spec.queue === REPLY_QUEUE) {
      if (tableLookup(spec.arguments, SELECTOR_ARGUMENT) !== undefined) {
        const subject = { name: REPLY_QUEUE, vhost: scope.host.vhost, argument: SELECTOR_ARGUMENT }
        throw new Refusal({ kind: 'invalidConsumerArgument', ...subject, problem: 'direct replies cannot be selected' })
      }
      this.#subscribeToReplies(spec, sink)
      done()
      return
    }
    if (!roleOf(spec.queue).isReadable) throw new Refusal({ kind: 'reservedPrefix', entity: 'queue', name: spec.queue })
    const { queue, grants } = openConsumedQueue(scope, spec)
    if (spec.binding !== undefined) grants.push(...bindingGrants(scope, spec.binding))
    const stream = queue.kind === 'stream' ? this.#streamOptions(spec, queue.record, grants) : undefined
    const consumer = this.#createConsumer(spec, queue, sink)
    const lease = scope.host.takeSubscription(bytesOf(consumer))
    if (!lease.ok) {
      this.deliveries.retireSource(consumer.source)
      throw new Refusal(lease.error)
    }
    consumer.lease = lease.value
    // Registered before the queue responds, because a delivery may follow `done` immediately.
    this.byTag.set(tag, consumer)
    scope.host.holdings.take(this)
    scope.begin()
    const subscribed = (result: Result<ConsumerHandle, QueueError | MemoryRefusal>): void => {
      if (result.ok) consumer.subscribed(result.value)
      else this.deliveries.retireSource(consumer.source)
      scope.finish(
        () => {
          if (!result.ok) {
            if (this.#unregister(consumer)) lease.value.release()
            const { error } = result
            throw error.kind === 'memoryLimit' ? new Refusal(error) : queueRefusal(scope, queue.record, error)
          }
          if (this.byTag.get(tag) === consumer) scope.host.grants.hold(consumer, grants, this.#abort)
          scope.broker.events.consumer('created', scope, consumer.options)
          done()
        },
        () => result.ok && consumer.abandon(result.value),
      )
    }
    if (queue.kind !== 'stream' || stream === undefined) this.#consume(consumer, queue, grants, subscribed)
    else {
      const entrySink = sink.deliverEntry === undefined ? undefined : consumer
      scope.broker.streamConsumers.consume(queue, this.#subscription(consumer), { ...stream, entrySink }, subscribed)
    }
  }

  cancel(tag: string, done: () => void): void {
    const consumer = this.byTag.get(tag)
    if (consumer === undefined) {
      if (this.replyConsumer?.tag === tag) this.closeReplyConsumer()
      done()
      return
    }
    this.#scope.begin()
    consumer.cancel(() => {
      consumer.handOver()
      this.#scope.finish(() => {
        this.#remove(consumer)
        done()
      })
    })
  }

  get(name: string, noAck: boolean, done: Got): void {
    const scope = this.#scope
    const grant = scope.host.grants.authorize('read', 'queue', name)
    if (!roleOf(name).isReadable) throw new Refusal({ kind: 'reservedPrefix', entity: 'queue', name })
    const queue = openQueue(scope, grant)
    if (queue.kind === 'stream') throw new Refusal({ kind: 'streamGetUnsupported', queue: queue.record })
    const { type, singleActiveConsumer } = queue.record.settings
    if (singleActiveConsumer && type === 'quorum') throw new Refusal({ kind: 'singleActiveGet', queue: queue.record })
    if (!noAck) this.deliveries.checkGet()
    scope.host.holdings.take(this)
    scope.usedLanes.add(queue)
    scope.begin()
    // Always taken with acknowledgement, so that it can be requeued if the channel closes before it arrives.
    queue.get(false, (result) => {
      const message = result.ok ? result.value : undefined
      scope.finish(
        () => {
          if (!result.ok) throw queueRefusal(scope, queue.record, result.error)
          done(message, this.deliveries.recordGet(queue, message, noAck))
          if (noAck && message !== undefined) queue.settle(message.index, 'ack')
        },
        () => message !== undefined && queue.settle(message.index, 'return'),
      )
    })
  }

  closeReplyConsumer(): void {
    if (this.replyConsumer !== undefined) this.#scope.broker.replies.close(this.replyConsumer.name)
    this.#scope.host.grants.release(this.replyConsumer)
    this.replyConsumer = undefined
  }

  /** Consumers still receive what was published before. Unacknowledged messages are requeued when all have left. */
  close(done: () => void): void {
    const departure = new ConsumerDeparture(this.#scope.broker.turn, [...this.byTag.values()], done)
    departure.close(() => {
      this.#removeAll()
      return this.deliveries.takeUnacked()
    })
  }

  /** Cancels the consumers, unless the client already has, and requeues all their deliveries (REVOKE-1). */
  timeOut(timeouts: ReadonlyMap<Consumer, AppliedTimeout>): void {
    if (this.deliveries.isCommitting) return // REVOKE-3. The next check finds them again.
    const { broker, host, name } = this.#scope
    const consumers = [...timeouts.keys()]
    const active = consumers.filter((consumer) => this.byTag.get(consumer.options.tag) === consumer)
    for (const consumer of active) {
      consumer.stop()
      this.#remove(consumer)
      const { timeoutMs, setting } = present(timeouts.get(consumer))
      const detail = `no acknowledgement within ${timeoutMs} ms: increase the ${setting}`
      host.record('consumerTimeout', 'cancel', detail, consumer.options.record)
      consumer.sink.cancelled(setting)
    }
    const [first] = timeouts.values()
    broker.log.warn('consumer timeout: consumers cancelled and their deliveries requeued', {
      channel: name,
      vhost: host.vhost,
      consumers: consumers.length,
      queue: consumers[0]?.options.record.name,
      consumerTag: consumers[0]?.options.tag,
      ...first,
    })
    new ConsumerDeparture(broker.turn, active, () => {}).abort(this.deliveries.revoke(new Set(consumers)))
  }

  /** Ends the consumers of channels that close abruptly. They receive nothing more, and their messages are requeued. */
  static abortAll(channels: readonly Consumers[], done: () => void): void {
    const [first] = channels
    if (first === undefined) {
      done()
      return
    }

    const consumers = channels.flatMap(({ byTag }) => [...byTag.values()])
    for (const channel of channels) channel.#removeAll()
    for (const consumer of consumers) consumer.stop()
    const returned = channels.flatMap((channel) => channel.deliveries.takeUnacked(channel.#scope.host.isLost))
    new ConsumerDeparture(first.#scope.broker.turn, consumers, done).abort(returned)
  }

  /** Without link credit, the prefetch limit is a stream consumer's only flow control. */
  #streamOptions(spec: ConsumerSpec, queue: QueueRecord, grants: Grant[]): ReturnType<typeof streamOptions> {
    const options = streamOptions(this.#scope, spec, queue, grants)
    if (spec.usesCredit === true) return options
    if (this.deliveries.globalPrefetch > 0) throw new Refusal({ kind: 'globalPrefetchUnsupported', queue })
    if ((spec.prefetch ?? this.prefetch) === 0) throw new Refusal({ kind: 'streamNeedsPrefetch', queue })
    if (spec.noAck) throw new Refusal({ kind: 'streamNeedsAcks', queue })
    return options
  }

  #createConsumer(spec: ConsumerSpec, queue: QueueHandle, sink: DeliverySink): Consumer {
    const { record } = queue
    const { allows } = QUEUE_TYPES[record.settings.type]
    const priority = checkedPriority(spec, record.vhost)
    const timeoutMs = checkedTimeoutMs(spec, record.vhost)
    if (queue.kind !== 'stream') refuseStreamArguments(spec, record)
    if (!allows.globalPrefetch && this.deliveries.globalPrefetch > 0)
      throw new Refusal({ kind: 'globalPrefetchUnsupported', queue: record })
    const options = {
      tag: spec.consumerTag,
      noAck: spec.noAck,
      exclusive: spec.exclusive && allows.exclusiveConsumers,
      keepsOrder: spec.exclusive || this.#scope.host.isForwarder === true,
      prefetch: spec.usesCredit ? 0 : (spec.prefetch ?? this.prefetch),
      usesCredit: spec.usesCredit === true,
      priority,
      timeoutMs,
      arguments: spec.arguments,
      record,
    }
    const { config, clock } = this.#scope.broker
    const target = config.stampsSentTime === true ? withSentTime(sink, clock) : sink
    return new Consumer(options, queue, this.deliveries, target, (consumer, reason) => this.#dropped(consumer, reason))
  }

  /** Needs no permission: the channel reads only what is addressed to it. */
  #subscribeToReplies({ consumerTag: tag, noAck }: ConsumerSpec, sink: DeliverySink): void {
    if (!noAck) throw new Refusal({ kind: 'replyConsumerAcknowledges' })
    if (this.replyConsumer !== undefined) throw new Refusal({ kind: 'replyConsumerExists' })
    const { broker, host } = this.#scope
    const name = broker.replies.open((source, start, end) => {
      // Replies do not wait for credit, so a client that does not read loses them.
      if (host.output.isFull()) host.record('slowSubscriber', 'drop')
      else sink.deliver(this.deliveries.nextTag(undefined, NO_INDEX), false, source, start, end, NO_TTL)
    })
    this.replyConsumer = { tag, name }
    host.grants.hold(this.replyConsumer, [], this.#abort)
  }

  #subscription(consumer: Consumer): ConsumeOptions {
    const { options } = consumer
    const { host, name } = this.#scope
    return {
      sink: consumer,
      noAck: options.noAck,
      exclusive: options.exclusive,
      priority: options.priority,
      consumerTag: options.tag,
      arguments: options.arguments,
      prefetch: effectivePrefetch(options, this.deliveries.globalPrefetch),
      usesCredit: options.usesCredit,
      connectionId: host.ownerId,
      channelName: name,
      user: host.user,
    }
  }

  /** The grants show that the caller has just checked the permissions (decision 0050). */
  #consume(
    consumer: Consumer,
    queue: QueueHandle,
    _grants: Iterable<Grant>,
    done: Parameters<QueueHandle['consume']>[1],
  ): void {
    consumer.leader = this.#scope.broker.metadata.current.member(queue.record.leader)
    this.#scope.usedLanes.add(queue)
    queue.consume(this.#subscription(consumer), done)
  }

  /** The queue has dropped the consumer, which is suspended unless the queue was deleted on request. */
  #dropped(consumer: Consumer, reason: CancelReason): void {
    const { broker, host } = this.#scope
    const { current: metadata } = broker.metadata
    const subscription: SuspendedSubscription = {
      isSubscribed: () => this.byTag.get(consumer.options.tag) === consumer,
      consume: (queue, done) => {
        // Resuming is a new subscription, whose permissions are checked again.
        const grants = host.grants.renew(consumer)
        if (grants !== undefined) this.#consume(consumer, queue, grants, done)
      },
      cancel: (cause) => {
        host.record(cause, 'cancel', undefined, consumer.options.record)
        this.#remove(consumer)
        consumer.sink.cancelled()
      },
      closeConnection: (text, cause) => host.closeConnection(text, cause),
    }
    if (!subscription.isSubscribed()) return

    const { record } = consumer.source.queue
    const isReplacedInAbsence = mayMemberReturn(metadata.member(record.leader)) && isReplaced(metadata, record)
    if (reason === 'leaderDown' || isReplacedInAbsence) followQueue(broker, consumer, subscription)
    else subscription.cancel('queueDeleted')
  }

  #remove(consumer: Consumer): void {
    const { options, source } = consumer
    this.#scope.host.grants.release(consumer)
    if (this.#unregister(consumer)) {
      this.deliveries.holdCancelled(consumer)
      this.#scope.broker.events.consumer('deleted', this.#scope, options)
    }
    this.deliveries.retireSource(source)
  }

  #removeAll(): void {
    this.#scope.host.holdings.release(this)
    for (const consumer of this.byTag.values()) {
      this.#scope.host.grants.release(consumer)
      this.#unregister(consumer)
      consumer.lease?.release()
      this.#scope.broker.events.consumer('deleted', this.#scope, consumer.options)
    }
  }

  /** Returns false if the consumer was not registered. */
  #unregister(consumer: Consumer): boolean {
    if (this.byTag.get(consumer.options.tag) !== consumer) return false
    return this.byTag.delete(consumer.options.tag)
  }
}

/** Whether another consumer takes over the source's partitions, messages, groups or turn when this node is unreachable. */
function hasSuccessor({ queue: { kind, record }, consumer }: DeliverySource): boolean {
  if (kind === 'stream') return true
  if (kind === 'local') return record.mirrors.length > 0
  const { singleActiveConsumer, groupKey } = record.settings
  return consumer?.options.exclusive === true || singleActiveConsumer || groupKey !== undefined
}

function bytesOf({ options }: Consumer): number {
  return CONSUMER_BYTES + heapBytesOf(options.tag) + heapBytesOf(options.arguments) + streamSelectorBytes(options)
}

/** Validates the consumer arguments and returns `x-priority`. */
function checkedPriority(spec: ConsumerSpec, vhost: string): number {
  const queue = { entity: 'queue', name: spec.queue, vhost } as const
  const priority = tableLookup(spec.arguments, 'x-priority')
  if (priority !== undefined && fieldInteger(priority) === undefined) {
    const detail = { kind: 'expectedInteger', type: priority.type } as const
    throw new Refusal({ kind: 'invalidArgument', ...queue, argument: 'x-priority', detail })
  }
  const failover = tableLookup(spec.arguments, 'x-cancel-on-ha-failover')
  if (failover !== undefined && failover.type !== 'bool') {
    const detail = { kind: 'unacceptableType', type: failover.type } as const
    throw new Refusal({ kind: 'invalidArgument', ...queue, argument: 'x-cancel-on-ha-failover', detail })
  }
  return priority === undefined ? 0 : Number(fieldInteger(priority) ?? 0)
}

/** Validates and returns the consumer's `x-consumer-timeout`. */
function checkedTimeoutMs(spec: ConsumerSpec, vhost: string): number | undefined {
  const { argument, type } = CONSUMER_TIMEOUT
  const field = tableLookup(spec.arguments, argument)
  if (field === undefined) return undefined
  const detail = type.checkArgument(field, spec.arguments)
  if (detail !== undefined)
    throw new Refusal({ kind: 'invalidArgument', entity: 'queue', name: spec.queue, vhost, argument, detail })
  return type.readArgument(field)
}
