/**
 * An ordered sequence of requests with one space of delivery tags and publish sequence numbers: an AMQP 0-9-1 channel,
 * an AMQP 1.0 session, or a whole STOMP connection.
 *
 * A request ends with its `done` or with `ChannelSink.refused`, possibly before the call returns, and with neither if the
 * channel closes first. While `isBusy`, the protocol must hold further requests, publishes and settlements until
 * `ChannelSink.ready`. A `done` callback may make the next request.
 */

import type {
  BrowsedPage,
  ChannelConsumerFacts,
  ChannelFacts,
  Claim,
  QueueHandle,
  SettleOutcome,
  StreamClientFacts,
  UnackedDelivery,
  UnackedSource,
} from '@warren/broker'
import type { FieldTable } from '@warren/codec'
import { type QueueUid, WORK } from '@warren/kernel'
import type { BindingRecord, QueueRecord } from '@warren/model'
import type { DeliverySink } from './consuming/consumer.ts'
import { type ConsumerSpec, Consumers, type Got } from './consuming/consumers.ts'
import type { Deliveries } from './consuming/deliveries.ts'
import { DeliveryTimeout, type LateDelivery } from './consuming/delivery-timeout.ts'
import { openBrowser, type QueueBrowser } from './consuming/queue-browser.ts'
import { ChannelTotals } from './node/broker-counters.ts'
import type { ReplySink } from './node/direct-replies.ts'
import { randomName } from './node/random-name.ts'
import { Refusal, type SessionError } from './node/session-error.ts'
import type { ConfirmSink } from './publishing/confirm-tracker.ts'
import { ChannelPublisher } from './publishing/publisher.ts'
import type { Publisher } from './publishing/publisher-api.ts'
import { declareSchedule } from './publishing/schedule.ts'
import { Transaction } from './publishing/transaction.ts'
import type { ChannelScope } from './requests/channel-scope.ts'
import { STREAM_NAMES } from './requests/holdings.ts'
import { OpenStreams, type StreamRequests } from './streams/stream-requests.ts'
import {
  type BindingSpec,
  bindingGrants,
  changeBinding,
  declareExchange,
  deleteExchange,
  type ExchangeDeletion,
  type ExchangeSpec,
} from './topology/exchanges.ts'
import { browseQueue, checkTarget, findQueue, hasBindings, listBindings, replicaNames } from './topology/lookups.ts'
import { useSingleActiveConsumer } from './topology/queue-order.ts'
import {
  checkNewQueue,
  type DeclaredQueue,
  declareQueue,
  deleteQueue,
  purgeQueue,
  type QueueDeletion,
  type QueueSpec,
} from './topology/queues.ts'

/** A channel as protocols see it, without the methods that the broker calls. */
export type SessionChannel = Omit<
  OpenChannel,
  | 'claim'
  | 'checkTimeout'
  | 'checkShortTimeout'
  | 'waits'
  | 'dropOutdatedRoute'
  | 'unackedSources'
  | 'groupsLost'
  | 'facts'
  | 'consumerFacts'
  | 'streamFacts'
  | 'listUnacked'
  | 'lateDeliveries'
  | 'addTo'
  | 'countRoute'
>

export type LateChannelDelivery = LateDelivery & { readonly channelName: string; readonly user: string }

export class OpenChannel {
  readonly #scope: ChannelScope
  readonly #consumers: Consumers
  readonly #deliveries: Deliveries
  readonly #publisher: ChannelPublisher
  readonly #timeout: DeliveryTimeout
  #streams: OpenStreams | undefined = undefined
  #released: (() => void) | undefined

  constructor(scope: ChannelScope, released: () => void) {
    const { broker } = scope
    this.#scope = scope
    this.#released = released
    this.#consumers = new Consumers(scope, (error) => this.#abortWith(error))
    this.#deliveries = this.#consumers.deliveries
    this.#publisher = new ChannelPublisher(scope, this.#consumers)
    this.#timeout = new DeliveryTimeout(broker.config.consumerTimeoutMs)
    broker.directory.claims.holders.add(this)
    broker.counters.channelsOpened += 1
    broker.events.channel('created', scope)
  }

  /** Aborts the channels of a closing session together. `done` is called when their queues have responded. */
  static abortAll(channels: readonly OpenChannel[], done: () => void): void {
    // Stopping sends the confirms that are due, so it precedes the release, which adds up the counters.
    for (const channel of channels) channel.#stop()
    for (const channel of channels) channel.release()
    const consumers = channels.map((channel) => channel.#consumers)
    Consumers.abortAll(consumers, done)
  }

  get isBusy(): boolean {
    return this.#scope.isBusy
  }

  get waits(): Readonly<Pick<ChannelScope, 'awaitsTurn' | 'finishedWaits'>> {
    return this.#scope
  }

  get serial(): number {
    return this.#scope.serial
  }

  get consumerCount(): number {
    return this.#consumers.byTag.size + (this.#streams?.consumerCount ?? 0)
  }

  hasConsumer(channelName: string, tag: string): boolean {
    return this.#consumers.byTag.has(tag) && this.#scope.name === channelName
  }

  get publisher(): Publisher {
    return this.#publisher
  }

  dropOutdatedRoute(): void {
    // A busy channel may be in the middle of a publish.
    if (!this.isBusy) this.#publisher.dropOutdatedRoute()
  }

  get streams(): StreamRequests {
    if (this.#streams === undefined) this.#scope.host.holdings.take(STREAM_NAMES)
    this.#streams ??= new OpenStreams(this.#scope)
    return this.#streams
  }

  declareQueue(spec: QueueSpec, done: (declared: DeclaredQueue) => void): void {
    const asked = spec.passive === true ? undefined : ({ action: 'create', kind: 'queue', name: spec.queue } as const)
    this.#scope.requestChange(asked, (end) => declareQueue(this.#scope, spec, end), done)
  }

  deleteQueue(deletion: QueueDeletion, done: (messageCount: number) => void): void {
    const asked = { action: 'delete', kind: 'queue', name: deletion.queue } as const
    this.#scope.requestChange(asked, (end) => deleteQueue(this.#scope, deletion, end), done)
  }

  purgeQueue(queue: string, done: (messageCount: number) => void): void {
    const asked = { action: 'purge', kind: 'queue', name: queue } as const
    this.#scope.requestChange(asked, (end) => purgeQueue(this.#scope, queue, end), done)
  }

  declareExchange(spec: ExchangeSpec, done: () => void): void {
    const asked = spec.passive ? undefined : ({ action: 'create', kind: 'exchange', name: spec.exchange } as const)
    this.#scope.requestChange(asked, (end) => declareExchange(this.#scope, spec, end), done)
  }

  deleteExchange(deletion: ExchangeDeletion, done: () => void): void {
    const asked = { action: 'delete', kind: 'exchange', name: deletion.exchange } as const
    this.#scope.requestChange(asked, (end) => deleteExchange(this.#scope, deletion, end), done)
  }

  changeBinding(change: 'bind' | 'unbind', spec: BindingSpec, done: () => void): void {
    const action = change === 'bind' ? 'create' : 'delete'
    const asked = { action, kind: 'binding', name: spec.destination.name, related: spec.source } as const
    this.#scope.requestChange(asked, (end) => changeBinding(this.#scope, change, spec, end), done)
  }

  /** From this node's metadata, without a read barrier. It is no request. */
  findQueue(name: string): QueueRecord | undefined {
    return findQueue(this.#scope, name)
  }

  /** Like `findQueue`. The binding to the default exchange does not count. */
  hasBindings(queue: string): boolean {
    return hasBindings(this.#scope, queue)
  }

  /** Changes the queue in place. Needs the configure permission. */
  useSingleActiveConsumer(queue: string, done: () => void): void {
    this.#scope.request(() => useSingleActiveConsumer(this.#scope, queue, done))
  }

  /** The names of the queue's nodes, its leader first. */
  replicaNames(queue: QueueRecord): readonly string[] {
    return replicaNames(this.#scope, queue)
  }

  listBindings(
    source: string,
    destination: BindingSpec['destination'],
    done: (bindings: readonly BindingRecord[]) => void,
  ): void {
    this.#scope.request(() => listBindings(this.#scope, source, destination, done))
  }

  /** Checks the arguments of a new queue, and the permissions to create it and to read the source of `binding`. */
  checkSubscription(binding: BindingSpec, table: FieldTable, done: () => void): void {
    this.#scope.request(() => {
      checkNewQueue(this.#scope, binding.destination.name, table)
      bindingGrants(this.#scope, binding)
      done()
    })
  }

  /** Checks that the user may publish to the exchange. On the default exchange, the key must name a queue. */
  checkTarget(exchange: string, routingKey: string, done: () => void): void {
    this.#scope.request(() => {
      checkTarget(this.#scope, exchange, routingKey)
      done()
    })
  }

  /** Creates the vhost's `SCHEDULE_QUEUE`, which `PublishMode.isScheduling` needs. */
  declareSchedule(done: () => void): void {
    this.#scope.request(() => declareSchedule(this.#scope, done))
  }

  /** Copies up to `max` ready messages from index `from` on. */
  browse(queue: string, from: number, max: number, done: (page: BrowsedPage) => void): void {
    this.#scope.request(() => browseQueue(this.#scope, queue, from, max, done))
  }

  /** Like `browse`, for a protocol that needs the stored content of the messages that match a selector. */
  openBrowser(queue: string, selector: string | undefined, done: (browser: QueueBrowser) => void): void {
    this.#scope.request(() => openBrowser(this.#scope, queue, selector, done))
  }

  /** A direct reply-to address, for a protocol that shows it to the client. The caller must close it. */
  openReplyAddress(sink: ReplySink): { readonly name: string; close(): void } {
    const { replies } = this.#scope.broker
    const name = replies.open(sink)
    return { name, close: () => replies.close(name) }
  }

  /** A global limit covers the whole channel and applies at once. Any other applies to future consumers and ends it. */
  setPrefetch(count: number, isGlobal: boolean): void {
    this.#consumers.setPrefetch(count, isGlobal && this.#scope.broker.config.allowsGlobalQos)
  }

  newConsumerTag(): string {
    return randomName('amq.ctag-', this.#scope.broker.secrets)
  }

  /** The first delivery follows `done`. The consumer follows its queue to a new leader by itself. */
  subscribe(spec: ConsumerSpec, sink: DeliverySink, done: () => void): void {
    this.#scope.request(() => this.#consumers.subscribe(spec, sink, done))
  }

  /** No delivery follows `done`; unacknowledged ones can still be settled. An unknown tag is no error. */
  cancel(consumerTag: string, done: () => void): void {
    this.#scope.requestNow(() => this.#consumers.cancel(consumerTag, done))
  }

  /**
   * Sets how many further deliveries a consumer with `usesCredit` takes. It is no request, so the channel may be busy.
   * With `drained`, the credit that the available messages do not use is then removed, and `drained` is called, unless
   * the credit is set again or the consumer ends first. Both survive a change of the queue's leader.
   */
  setCredit(consumerTag: string, credit: number, drained?: () => void): void {
    this.#consumers.byTag.get(consumerTag)?.credit?.set(credit, drained)
  }

  get(queue: string, noAck: boolean, done: Got): void {
    this.#scope.request(() => this.#consumers.get(queue, noAck, done))
  }

  /** The most settlements that a protocol should pass to `settle` at once. */
  get runLengthMax(): number {
    return this.#scope.scheduler.runLengthMax
  }

  /**
   * Hot path. `isMultiple` includes all earlier deliveries; with tag 0 it means all. Without it, `count` stands for that
   * many settlements with consecutive tags.
   */
  settle(tag: number, isMultiple: boolean, outcome: SettleOutcome, count = 1): void {
    const { transaction } = this.#publisher
    const { scheduler } = this.#scope
    try {
      for (let done = 0; done < count;) {
        let settled = 1
        scheduler.beginStep()
        if (transaction === undefined) settled = this.#deliveries.settle(tag + done, isMultiple, outcome, count - done)
        else transaction.settle(tag + done, isMultiple, outcome)
        scheduler.charge(settled * WORK.settlement)
        done += settled
      }
    } catch (thrown) {
      this.#scope.failed(thrown)
    }
  }

  /**
   * Adds an encoded AMQP 1.0 map to the annotations of a delivery that is requeued or discarded next. Needs the feature
   * flag `PROTOCOL_EXTENSIONS`.
   */
  annotate(tag: number, annotations: Buffer): void {
    const { transaction } = this.#publisher
    if (transaction === undefined) this.#deliveries.annotate(tag, annotations)
    else transaction.annotate(tag, annotations)
  }

  /** The consumer tag of an unacknowledged delivery. */
  consumerTagOf(tag: number): string | undefined {
    return this.#deliveries.consumerOf(tag)?.options.tag
  }

  /** Requeues all unacknowledged messages at once, except those that the open transaction settles. */
  recover(): void {
    const { transaction } = this.#publisher
    if (transaction === undefined) this.#deliveries.settle(0, true, 'release')
    else transaction.recover()
  }

  /** The connection's output has room again. */
  outputDrained(): void {
    for (const consumer of this.#consumers.byTag.values()) consumer.creditReturned()
  }

  /** Publishes are numbered from 1, beginning with the next one. */
  enableConfirms(sink: ConfirmSink, done: () => void): void {
    this.#scope.requestNow(() => {
      this.#publisher.enableConfirms(sink)
      done()
    })
  }

  /** From now on publishes and settlements take effect at the next commit. */
  enableTransactions(done: () => void): void {
    this.#scope.requestNow(() => {
      this.#publisher.enableTransactions()
      done()
    })
  }

  /**
   * For a protocol that mixes transactions with confirms. It sets `Publisher.transaction` for each publish, settlement and
   * `endTransaction` that belongs to one.
   */
  createTransaction(): Transaction {
    return new Transaction(this.#scope, this.#deliveries, true)
  }

  /** After a commit, `done` means that all its messages and acknowledgements are safe. */
  endTransaction(end: 'commit' | 'rollback', done: () => void): void {
    this.#scope.requestNow(() => {
      const { transaction } = this.#publisher
      if (transaction === undefined) throw new Refusal({ kind: 'notTransactional' })
      if (end === 'commit') {
        transaction.commit(done)
        return
      }
      transaction.rollback()
      done()
    })
  }

  /**
   * Consumers still receive what was published before. At `done` the publishes, settlements and requeues have reached
   * their queues (CLOSE-1), and the channel is released. `done` is not called if the session closes first, because no
   * answer may follow the close of the connection.
   */
  close(done: () => void): void {
    const { usedLanes, broker, host } = this.#scope
    this.#stop()
    this.#consumers.close(() =>
      usedLanes.whenDelivered(broker.directory, () => {
        this.release()
        if (!host.isClosed) done()
      }),
    )
  }

  /** Ends all activity at once and requeues unacknowledged messages. The channel stays listed until `release`. */
  abort(): void {
    if (!this.#scope.isOpen) return
    this.#stop()
    Consumers.abortAll([this.#consumers], () => {})
  }

  /** Removes an aborted channel from lists and limits. Idempotent. */
  release(): void {
    const released = this.#released
    if (released === undefined) return
    this.#released = undefined
    const { counters, events } = this.#scope.broker
    this.countRoute()
    this.addTo(this.#scope.host.counters.closedChannels)
    this.#scope.usedLanes.moveTo(this.#scope.host.usedLanes)
    counters.channelsClosed += 1
    events.channel('closed', this.#scope)
    released()
  }

  /** Implements `DeliveryHolder`, as do the next two methods. */
  claim(queue: QueueHandle, claims: Claim[]): void {
    const { host, name: channelName } = this.#scope
    for (const [consumerTag, indexes] of this.#deliveries.claim(queue))
      claims.push({ connectionId: host.ownerId, channelName, consumerTag, indexes })
  }

  unackedSources(): readonly UnackedSource[] {
    return this.#deliveries.unackedSources()
  }

  groupsLost(queue: QueueRecord): void {
    const hasConsumers = this.#scope.isOpen && this.consumerCount > 0
    this.#abortWith({ kind: 'groupsReassigned', queue })
    if (hasConsumers)
      this.#scope.host.closeConnection(`the message groups of queue '${queue.name}' are reassigned`, 'nodeIsolated')
  }

  checkShortTimeout(nowMs: number): void {
    if (this.#scope.host.hasChannelRules && this.#timeout.hasShortTimeout(this.#deliveries)) this.checkTimeout(nowMs)
  }

  checkTimeout(nowMs: number): void {
    this.#deliveries.retryIfBlocked()
    const timedOut = this.#timeout.check(nowMs, this.#deliveries)
    const [first] = timedOut.values()
    // The check also records the ages for `listUnacked`, so it runs for every protocol.
    if (first === undefined || !this.#scope.host.hasChannelRules || !this.#scope.isOpen) return

    // A client cannot be notified about the result of a get.
    const notifiable = new Map(
      [...timedOut].flatMap(([consumer, timeout]) =>
        consumer?.sink.reportsCancel ? [[consumer, timeout] as const] : [],
      ),
    )
    if (this.#scope.broker.config.cancelsTimedOutConsumers && notifiable.size === timedOut.size)
      this.#consumers.timeOut(notifiable)
    else this.#abortWith({ kind: 'deliveryTimedOut', channel: this.#scope.number, ...first })
  }

  lateDeliveries(nowMs: number): readonly LateChannelDelivery[] {
    const { host, name: channelName } = this.#scope
    if (!host.hasChannelRules) return []
    return this.#timeout
      .lateDeliveries(nowMs, this.#deliveries)
      .map((late) => ({ ...late, channelName, user: host.user }))
  }

  countRoute(): void {
    this.#publisher.countRoute()
  }

  addTo(totals: ChannelTotals): ChannelTotals {
    const publisher = this.#publisher
    const deliveries = this.#deliveries
    totals.published += publisher.published
    totals.publishedConfirm += publisher.confirms?.publishedCount ?? 0
    totals.confirmed += publisher.confirms?.confirmedCount ?? 0
    totals.nacked += publisher.confirms?.nackedCount ?? 0
    totals.returned += publisher.returned
    totals.dropped += publisher.dropped
    totals.delivered += deliveries.delivered
    totals.deliveredNoAck += deliveries.deliveredNoAck
    totals.got += deliveries.got
    totals.gotNoAck += deliveries.gotNoAck
    totals.acknowledged += deliveries.acknowledged
    totals.redelivered += deliveries.redelivered
    totals.getsEmpty += deliveries.getsEmpty
    this.#streams?.addTo(totals)
    return totals
  }

  facts(): ChannelFacts {
    const { host, number, name, serial } = this.#scope
    const publisher = this.#publisher
    const deliveries = this.#deliveries
    const { publishedConfirm: _, ...counts } = this.addTo(new ChannelTotals())
    return {
      serial,
      connectionSerial: host.serial,
      name,
      number,
      user: host.user,
      vhost: host.vhost,
      transactional: publisher.transaction !== undefined,
      confirm: publisher.confirms !== undefined,
      consumerCount: this.consumerCount,
      messagesUnacknowledged: deliveries.unackedCount,
      messagesUnconfirmed: publisher.confirms?.unconfirmedCount ?? 0,
      messagesUncommitted: publisher.transaction?.publishCount ?? 0,
      acksUncommitted: publisher.transaction?.settlementCount ?? 0,
      prefetchCount: this.#consumers.prefetch,
      globalPrefetchCount: deliveries.globalPrefetch,
      ...counts,
      lastAddress: publisher.lastAddress,
    }
  }

  /** Undefined unless the channel belongs to a stream protocol connection. */
  streamFacts(): StreamClientFacts | undefined {
    return this.#streams?.facts()
  }

  consumerFacts(): readonly ChannelConsumerFacts[] {
    if (this.#streams !== undefined) return this.#streams.consumerFacts()
    return Array.from(this.#consumers.byTag.values(), ({ options, source, delivered, acknowledged }) => ({
      vhost: options.record.vhost,
      queue: options.record.name,
      channelSerial: this.#scope.serial,
      channelName: this.#scope.name,
      consumerTag: options.tag,
      ackRequired: !options.noAck,
      exclusive: options.exclusive,
      prefetchCount: options.prefetch,
      messagesUnacknowledged: source.unacked,
      delivered,
      acknowledged,
      arguments: options.arguments,
    }))
  }

  /** The unacknowledged deliveries from one queue, oldest first. O(unacknowledged). */
  listUnacked(uid: QueueUid, nowMs: number, take: (delivery: UnackedDelivery) => void): void {
    const { host, name: channelName } = this.#scope
    this.#deliveries.findUnacked((tag, queue, index, consumer) => {
      if (queue.record.uid !== uid) return
      const consumerTag = consumer?.options.tag ?? ''
      take({ index, channelName, consumerTag, user: host.user, unackedMs: this.#timeout.unackedMs(tag, nowMs) })
    })
  }

  #abortWith(error: SessionError): void {
    if (!this.#scope.isOpen) return
    this.abort()
    this.#scope.sink.aborted(error)
  }

  #stop(): void {
    if (this.#deliveries.isCommitting) this.#scope.broker.committer.clientClosing(this.#scope)
    this.#scope.broker.directory.claims.holders.delete(this)
    this.#publisher.close()
    this.#streams?.close()
    this.#consumers.closeReplyConsumer()
    this.#scope.close()
  }
}
