/**
 * The subscriptions of one MQTT connection. Those of a persistent session are the bindings of its queue, and the others
 * are entries in the node's hub. A shared subscription also consumes the queue of its group.
 */
import type { QueueName } from '@warren/kernel'
import {
  type BindingRecord,
  type Command,
  MQTT_RETAINED_QUEUE,
  NAME_BYTES_MAX,
  type QueueRecord,
  TopicTree,
} from '@warren/model'
import type { SessionError } from '../node/session-error.ts'
import { whenAll } from '../node/when-all.ts'
import type { ClientContext } from './client-context.ts'
import { changeExpiry, declareQuorumQueue, expiryArguments, expirySecondsOf } from './cluster/durable-queues.ts'
import type { Hub } from './delivery/hub.ts'
import { type OfferedMessage, type Terms, termsOf } from './delivery/offered-message.ts'
import { QueueSource } from './delivery/queue-source.ts'
import { RetainedReplay } from './delivery/retained-replay.ts'
import { SharedDeliveries } from './delivery/shared-deliveries.ts'
import { type GrantedSubscription, permittedSubscriptions, sessionBindings } from './open-session.ts'
import type { MqttSubscription, SubscribeOutcome, UnsubscribeOutcome } from './rules/contract.ts'
import {
  bindingFor,
  exactKey,
  isShared,
  sessionQueueName,
  sharedQueueName,
  subscriptionOf,
  topicFilterOf,
} from './rules/names.ts'
import type { Decision } from './rules/permissions.ts'
import { propose, retry } from './rules/retry.ts'

const SUBSCRIPTIONS_MAX = 10_000
/** Keeps the one metadata change of a SUBSCRIBE below the size limit of a command. */
const BINDINGS_PER_CHANGE_MAX = 2_000
/** A group without members keeps its queue for this long, which covers a member's move to a new leader. */
const SHARED_EXPIRY_SECONDS_MIN = 5

type Done = (error: SessionError | undefined) => void

export class Subscriptions {
  readonly #client: ClientContext
  /** The queue of a persistent session. */
  readonly #queue: QueueRecord | undefined
  readonly #byFilter = new Map<string, MqttSubscription>()
  /** Only for a persistent session: its subscriptions that are not shared. */
  readonly #tree: TopicTree<MqttSubscription> | undefined
  #shared: Map<string, QueueSource> | undefined = undefined
  /** Registered until the connection closes, because deliveries stay unacknowledged after an UNSUBSCRIBE. */
  #holder: SharedDeliveries | undefined = undefined
  #hub: Hub | undefined = undefined
  #replay: RetainedReplay | undefined = undefined
  /** MQTT has no packet that ends a single subscription. */
  readonly #revoked = (error: SessionError): void => this.#client.end(error)

  constructor(client: ClientContext, queue: QueueRecord | undefined) {
    this.#client = client
    this.#queue = queue
    this.#tree = queue && new TopicTree()
  }

  get count(): number {
    return this.#byFilter.size
  }

  /**
   * Takes over the subscriptions of a persistent session. Without the read barrier one that was made on another node could
   * be missing, and its messages would be discarded. A failure ends the connection.
   */
  load(done: () => void): void {
    const client = this.#client
    const activate = (subscriptions: readonly GrantedSubscription[]): void => {
      for (const subscription of subscriptions) this.#activate(subscription)
      done()
    }
    const failed = (error: SessionError): void => client.end(error)
    retry(client.broker, { subject: 'MQTT subscriptions', isWanted: () => client.isOpen, failed }, (again) =>
      client.broker.metadata.barrier((error) => (error ? again() : permittedSubscriptions(client, activate))),
    )
  }

  /** Follows `load`, once the client can receive messages. */
  joinGroups(): void {
    for (const filter of this.#byFilter.keys()) {
      if (isShared(filter))
        this.#prepareGroup(filter, (error) => (error ? this.#client.end(error) : this.#join(filter)))
    }
  }

  /** For a message from the session's queue. */
  termsFor(message: OfferedMessage): Terms | undefined {
    const matching = this.#tree?.matchingTopic(message.content.topicText()) ?? []
    return termsOf(matching.filter(({ noLocal }) => !noLocal || !message.isFrom(this.#client.clientId)))
  }

  subscribe(requested: readonly MqttSubscription[], done: (outcomes: readonly SubscribeOutcome[]) => void): void {
    const { permissions } = this.#client
    const check = (subscription: MqttSubscription): Decision => this.#authorize(subscription)
    permissions.decideEach(requested, check, (decisions) => {
      if (!this.#client.isOpen) return
      const outcomes = this.#decide(requested, decisions)
      const granted = requested.flatMap((each, i) => {
        const [qos, decision] = [outcomes[i], decisions[i]]
        return typeof qos === 'number' && decision?.ok ? [{ ...each, qos, grants: decision.value }] : []
      })
      this.#route(granted, (error) => {
        if (!this.#client.isOpen) return
        if (error === undefined) this.#subscribed(granted, () => done(outcomes))
        else done(outcomes.map((outcome) => (typeof outcome === 'number' ? this.#failure(error) : outcome)))
      })
    })
  }

  unsubscribe(filters: readonly string[], done: (outcomes: readonly UnsubscribeOutcome[]) => void): void {
    const known = filters.map((filter) => this.#byFilter.has(filter))
    this.#changeBindings(new Set(filters), [], (error) => {
      if (error === undefined) for (const filter of filters) this.#deactivate(filter, () => {})
      done(known.map((isKnown) => (isKnown ? (error === undefined ? 'removed' : 'failed') : 'notSubscribed')))
    })
  }

  capacityReturned(): void {
    if (this.#shared !== undefined) for (const source of this.#shared.values()) source.capacityReturned()
  }

  close(done: () => void): void {
    if (this.#holder !== undefined) this.#client.broker.directory.claims.holders.delete(this.#holder)
    whenAll([...this.#byFilter.keys()], (filter, ended) => this.#deactivate(filter, ended), done)
  }

  #authorize({ filter, qos }: MqttSubscription): Decision {
    const { permissions, clientId } = this.#client
    return permissions.toSubscribe(this.#queue?.name ?? sessionQueueName(clientId, qos === 0 ? 0 : 1), filter)
  }

  /** A group's queue passes an unacknowledged message on to another member, which QoS 2 forbids. So it grants QoS 1. */
  #decide(requested: readonly MqttSubscription[], decisions: readonly Decision[]): SubscribeOutcome[] {
    const added = new Set<string>()
    return requested.map(({ filter, qos }, i) => {
      const names = [exactKey(filter, this.#client.space), isShared(filter) ? sharedQueueName(filter) : '']
      if (decisions[i]?.ok !== true) return 'notAuthorized'
      if (names.some((name) => Buffer.byteLength(name) > NAME_BYTES_MAX)) return 'failed'
      if (this.#queue !== undefined && i >= BINDINGS_PER_CHANGE_MAX) return 'quotaExceeded'
      if (!this.#byFilter.has(filter) && this.#byFilter.size + added.add(filter).size > SUBSCRIPTIONS_MAX)
        return 'quotaExceeded'
      return qos === 2 && isShared(filter) ? 1 : qos
    })
  }

  #failure(error: SessionError): SubscribeOutcome {
    const { broker, session } = this.#client
    broker.log.warn('MQTT subscription failed', { connection: session.name, reason: error.kind })
    return error.kind === 'queueLimitReached' ? 'quotaExceeded' : 'failed'
  }

  /** Makes every node route the messages of these subscriptions. */
  #route(subscriptions: readonly MqttSubscription[], done: Done): void {
    const filters = subscriptions.map(({ filter }) => filter)
    let failure: SessionError | undefined
    const prepare = (filter: string, ended: () => void): void =>
      this.#prepareGroup(filter, (error) => {
        failure ??= error
        ended()
      })
    whenAll(filters.filter(isShared), prepare, () => {
      const own = filters.filter((filter) => !isShared(filter))
      if (failure !== undefined || (this.#queue === undefined && own.length === 0)) done(failure)
      else if (this.#queue === undefined) {
        this.#hub = this.#client.node.hubOf(this.#client.space)
        this.#hub.bind(own, done)
      } else {
        // The queue may deliver as soon as this node has applied the bindings, before the other nodes have.
        const added = subscriptions.filter(({ filter }) => !isShared(filter) && !this.#byFilter.has(filter))
        for (const subscription of added) this.#tree?.set(subscription.filter, subscription)
        this.#changeBindings(new Set(filters), subscriptions, (error) => {
          if (error !== undefined) for (const { filter } of added) this.#tree?.delete(filter)
          done(error)
        })
      }
    })
  }

  #subscribed(subscriptions: readonly GrantedSubscription[], acknowledge: () => void): void {
    const client = this.#client
    const replayed = subscriptions.filter(({ filter, retainHandling }) => {
      return !isShared(filter) && retainHandling < (this.#byFilter.has(filter) ? 1 : 2)
    })
    for (const subscription of subscriptions) this.#activate(subscription)
    const retained = client.broker.metadata.metadata.queue(client.space.vhost, MQTT_RETAINED_QUEUE)
    if (retained !== undefined && replayed.length > 0) {
      if (this.#replay?.isDone !== false) this.#replay = new RetainedReplay(client, client.node, retained.uid)
      this.#replay.add(replayed)
    }
    acknowledge()
    for (const { filter } of subscriptions) if (isShared(filter)) this.#join(filter)
  }

  #activate(subscription: GrantedSubscription): void {
    this.#client.session.grants.hold(subscription.filter, subscription.grants, this.#revoked)
    this.#byFilter.set(subscription.filter, subscription)
    if (isShared(subscription.filter)) return
    this.#tree?.set(subscription.filter, subscription)
    this.#hub?.add(this.#client, subscription)
  }

  #deactivate(filter: string, done: () => void): void {
    const source = this.#shared?.get(filter)
    this.#client.session.grants.release(filter)
    this.#byFilter.delete(filter)
    this.#tree?.delete(filter)
    this.#hub?.remove(this.#client, filter)
    this.#shared?.delete(filter)
    if (source === undefined) done()
    else source.stop(done)
  }

  /** Replaces the bindings of `filters` by those of `subscriptions`, in one change, or in none if they are the same. */
  #changeBindings(filters: ReadonlySet<string>, subscriptions: readonly MqttSubscription[], done: Done): void {
    const { space } = this.#client
    const name = this.#queue?.name
    if (name === undefined) {
      done(undefined)
      return
    }
    const textOf = (binding: BindingRecord): string =>
      JSON.stringify([binding.destination.name, binding.routingKey, binding.arguments])
    const wanted = new Map(subscriptions.map((each) => [each.filter, bindingFor(space, name, each)]))
    const wantedTexts = new Set(Array.from(wanted.values(), textOf))
    this.#change(done, () => {
      const before = sessionBindings(this.#client).filter((each) => filters.has(subscriptionOf(each, space).filter))
      const beforeTexts = new Set(before.map(textOf))
      const changes = [
        ...before
          .filter((each) => !wantedTexts.has(textOf(each)))
          .map((each) => ({ kind: 'unbind', ...each }) as const),
        ...[...wanted.values()]
          .filter((each) => !beforeTexts.has(textOf(each)))
          .map((each) => ({ kind: 'bind', ...each }) as const),
      ]
      return changes.length === 0 ? undefined : { kind: 'changeBindings', changes }
    })
  }

  /** Declares and binds the queue of a group, which lasts as long as the longest session among its members. */
  #prepareGroup(filter: string, done: Done): void {
    const { broker, space, session } = this.#client
    const { vhost, exchange: source } = space
    const name: QueueName = sharedQueueName(filter)
    const seconds = Math.max(SHARED_EXPIRY_SECONDS_MIN, this.#client.expirySeconds)
    const routingKey = exactKey(topicFilterOf(filter), space)
    this.#change(done, () => {
      const { metadata } = broker.metadata
      const queue = metadata.queue(vhost, name)
      if (queue === undefined)
        return declareQuorumQueue(broker, { vhost, name, user: session.user }, expiryArguments(seconds))
      if (!metadata.bindingsTo(queue).some((each) => each.source === source && each.routingKey === routingKey))
        return { kind: 'bind', vhost, source, destination: { kind: 'queue', name }, routingKey, arguments: [] }
      return changeExpiry(queue, Math.max(seconds, expirySecondsOf(queue)))
    })
  }

  #join(filter: string): void {
    const client = this.#client
    const queue = client.broker.metadata.metadata.queue(client.space.vhost, sharedQueueName(filter))
    this.#shared ??= new Map()
    if (queue === undefined) client.end({ kind: 'sessionDeleted' })
    if (queue === undefined || this.#shared.has(filter) || !this.#byFilter.has(filter)) return
    const tree = new TopicTree<string>()
    tree.set(topicFilterOf(filter), filter)
    const source = new QueueSource(client, queue.uid, {
      termsFor: ({ content }) =>
        termsOf(tree.matchingTopic(content.topicText()).flatMap((each) => this.#byFilter.get(each) ?? [])),
    })
    this.#shared.set(filter, source)
    this.#holder ??= new SharedDeliveries(client)
    client.broker.directory.claims.holders.add(this.#holder)
    source.start(() => {})
  }

  /** Proposes the commands of `next` until it has none, and then waits until every node has applied them. */
  #change(done: Done, next: () => Command | undefined): void {
    const { broker } = this.#client
    const isWanted = (): boolean => this.#client.isOpen
    retry(broker, { subject: 'MQTT subscription', isWanted, failed: done }, (again) => {
      const step = (isVisible: boolean): void => {
        const command = next()
        if (command !== undefined)
          propose(broker, command, { again, failed: done }, (isChanged) => (isChanged ? step(true) : again()))
        else if (isVisible) done(undefined)
        else broker.metadata.whenVisible((error) => (error === undefined ? done(undefined) : again()))
      }
      step(false)
    })
  }
}
