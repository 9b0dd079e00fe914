/**
 * Delivers the messages of one vhost to this node's MQTT clients that have no persistent session. Their subscriptions are
 * only in this node's memory. All of them share one exclusive queue, which is bound with the first levels of their
 * filters. So the metadata changes only for the first client and for a new first level, and a message reaches the node
 * once, however many clients it has there.
 */
import type { ConsumerSink } from '@warren/broker'
import type { LogIndex, QueueName, RoutingKey } from '@warren/kernel'
import { type Command, MQTT_QUEUE_PREFIX, TopicTree } from '@warren/model'
import type { BrokerContext } from '../../node/broker-context.ts'
import type { SessionError } from '../../node/session-error.ts'
import type { MqttEnd, MqttSubscription } from '../rules/contract.ts'
import { deduplicationArguments, permissionKey, type TopicSpace } from '../rules/names.ts'
import { propose, retry } from '../rules/retry.ts'
import { OfferedMessage, type Terms, termsOf } from './offered-message.ts'
import type { Outbound } from './outbound.ts'

/** With more different first levels than this, the queue is bound with `#`. */
const KEYS_MAX = 64
const EVERYTHING = '#'
/** The most topics and clients in the cache of matches: a few megabytes. */
const CACHED_MAX = 65_536
const REMEMBERED_IDS = 50_000

interface HubClient {
  readonly clientId: string
  readonly outbound: Outbound
  readonly isOpen: boolean
  end(reason: MqttEnd): void
}

interface Match {
  readonly client: HubClient
  readonly terms: Terms | undefined
  /** For the client's own messages, which its No Local subscriptions do not receive. */
  readonly ownTerms: Terms | undefined
}

type Bound = (error: SessionError | undefined) => void

export class Hub implements ConsumerSink {
  /** False once the queue is gone. A new hub then takes over. */
  isOpen = true
  readonly #broker: BrokerContext
  readonly #space: TopicSpace
  readonly #name: QueueName
  readonly #ownerId: string
  readonly #message: OfferedMessage
  readonly #filters = new TopicTree<Map<HubClient, MqttSubscription>>()
  /** The number of subscriptions by client, and by the binding key that they need. */
  readonly #clients = new Map<HubClient, number>()
  readonly #needed = new Map<string, number>()
  /** The keys that are certainly bound, and those that may be. */
  readonly #bound = new Set<string>()
  readonly #proposed = new Set<string>()
  readonly #matches = new Map<string, readonly Match[]>()
  #cachedCount = 0
  #requests: { readonly keys: readonly string[]; readonly done: Bound }[] = []
  #isChanging = false
  #isConsuming = false
  #isSweepDue = false

  constructor(broker: BrokerContext, space: TopicSpace) {
    const serial = broker.nextSerial()
    this.#broker = broker
    this.#space = space
    this.#name = `${MQTT_QUEUE_PREFIX}node.${broker.nodeId}.${broker.incarnation}.${serial}` as QueueName
    this.#ownerId = `${broker.nodeId}:${broker.incarnation}:${serial}`
    this.#message = new OfferedMessage(space.isSparkplug, broker.directory.messageLog)
  }

  /** Calls `done` once every node routes the messages of these filters here. The caller then calls `add` at once. */
  bind(filters: readonly string[], done: Bound): void {
    const keys = [...new Set(filters.map((filter) => this.#keyOf(filter)))]
    this.#forgetLostKeys()
    if (keys.every((key) => this.#covers(key))) done(undefined)
    else {
      this.#requests.push({ keys, done })
      this.#change()
    }
  }

  add(client: HubClient, subscription: MqttSubscription): void {
    const subscribers = this.#filters.get(subscription.filter) ?? new Map()
    if (subscribers.size === 0) this.#filters.set(subscription.filter, subscribers)
    this.#count(client, subscription.filter, subscribers.has(client) ? 0 : 1)
    subscribers.set(client, subscription)
  }

  remove(client: HubClient, filter: string): void {
    const subscribers = this.#filters.get(filter)
    if (subscribers?.delete(client) !== true) return
    if (subscribers.size === 0) this.#filters.delete(filter)
    this.#count(client, filter, -1)
  }

  /** Called periodically: removes the bindings that no subscription needs, or the whole queue. */
  sweep(): void {
    this.#isSweepDue = true
    this.#change()
  }

  /** Deletes the queue, and ends the connections that use it. */
  close(): void {
    this.cancelled()
    this.#broker.releaseOwner(this.#ownerId, () => {})
  }

  hasCredit(): boolean {
    return true
  }

  /** Hot path. */
  deliver(
    _index: LogIndex,
    _redelivered: boolean,
    source: Buffer,
    start: number,
    end: number,
    _isAsStored?: boolean,
    ttlLeftMs?: number,
  ): void {
    const message = this.#message.take(source, start, end, ttlLeftMs)
    const topic = message.content.topicText()
    const matches = this.#matches.get(topic) ?? this.#match(topic)
    for (let i = 0; i < matches.length; i += 1) {
      const { client, terms, ownTerms } = matches[i] as Match // i < length.
      const granted = terms !== ownTerms && message.isFrom(client.clientId) ? ownTerms : terms
      if (granted !== undefined && client.isOpen) client.outbound.offer(message, granted, undefined, false)
    }
  }

  cancelled(): void {
    this.isOpen = false
    for (const client of [...this.#clients.keys()]) client.end({ kind: 'sessionDeleted' })
    for (const { done } of this.#requests.splice(0)) done({ kind: 'timedOut', subject: this.#name })
  }

  #match(topic: string): readonly Match[] {
    const byClient = new Map<HubClient, MqttSubscription[]>()
    for (const subscribers of this.#filters.matchingTopic(topic)) {
      for (const [client, subscription] of subscribers) {
        if (byClient.get(client)?.push(subscription) === undefined) byClient.set(client, [subscription])
      }
    }
    const matches = Array.from(byClient, ([client, subscriptions]) => {
      const terms = termsOf(subscriptions)
      const local = subscriptions.filter(({ noLocal }) => !noLocal)
      return { client, terms, ownTerms: local.length === subscriptions.length ? terms : termsOf(local) }
    })
    if (this.#cachedCount > CACHED_MAX) this.#forgetMatches()
    this.#cachedCount += 1 + matches.length
    this.#matches.set(topic, matches)
    return matches
  }

  #forgetMatches(): void {
    if (this.#cachedCount > 0) this.#matches.clear()
    this.#cachedCount = 0
  }

  #count(client: HubClient, filter: string, change: number): void {
    addTo(this.#clients, client, change)
    addTo(this.#needed, this.#keyOf(filter), change)
    this.#forgetMatches()
  }

  #keyOf(filter: string): string {
    const [word = ''] = permissionKey(filter, this.#space).split('.', 1)
    return word === '*' || word === EVERYTHING || word.length > 64 ? EVERYTHING : `${word}.#`
  }

  /** The deletion of the exchange removes its bindings. */
  #forgetLostKeys(): void {
    const { metadata } = this.#broker.metadata
    const queue = metadata.queue(this.#space.vhost, this.#name)
    const keys = new Set<string>(queue && metadata.bindingsTo(queue).map(({ routingKey }) => routingKey))
    for (const key of this.#bound) if (!keys.has(key)) this.#bound.delete(key)
  }

  #covers(key: string): boolean {
    return this.#bound.has(key) || this.#bound.has(EVERYTHING)
  }

  /** Makes one change of the metadata at a time. */
  #change(): void {
    if (this.#isChanging || !this.isOpen) return
    const requests = this.#requests.splice(0)
    const end: Bound = (error) => {
      for (const { done } of requests) done(error)
      this.#isChanging = false
      if (this.#requests.length > 0) this.#change()
    }
    this.#isChanging = true
    if (requests.length > 0) this.#addKeys([...new Set(requests.flatMap(({ keys }) => keys))], end)
    else if (this.#isSweepDue) this.#removeUnusedKeys(() => end(undefined))
    else end(undefined)
  }

  #addKeys(wanted: readonly string[], done: Bound): void {
    const broker = this.#broker
    const missing = wanted.filter((key) => !this.#covers(key))
    const keys = this.#bound.size + missing.length > KEYS_MAX && missing.length > 0 ? [EVERYTHING] : missing
    for (const key of keys) this.#proposed.add(key)
    retry(broker, { subject: this.#name, isWanted: () => true, failed: done }, (again) => {
      const bind = (): void =>
        propose(broker, this.#bindings('bind', keys), { again, failed: done }, () => {
          for (const key of keys) this.#bound.add(key)
          done(this.isOpen ? undefined : { kind: 'timedOut', subject: this.#name })
        })
      if (!this.isOpen) done({ kind: 'timedOut', subject: this.#name })
      else if (keys.length === 0) done(undefined)
      else if (this.#isConsuming) bind()
      else propose(broker, this.#declaration(), { again, failed: done }, () => this.#consume(again, bind))
    })
  }

  /** A key counts as unbound from the proposal on, so a new subscription binds it again afterwards. */
  #removeUnusedKeys(done: () => void): void {
    this.#isSweepDue = false
    if (this.#clients.size === 0) {
      this.close()
      return
    }
    const needsEverything = [...this.#needed.keys()].some((key) => key === EVERYTHING || !this.#bound.has(key))
    const keys = [...this.#proposed].filter((key) => (key === EVERYTHING ? !needsEverything : !this.#needed.has(key)))
    for (const key of keys) this.#bound.delete(key)
    if (keys.length === 0) done()
    else {
      this.#broker.metadata.propose(this.#bindings('unbind', keys), (outcome) => {
        if (outcome.ok) for (const key of keys) this.#proposed.delete(key)
        done()
      })
    }
  }

  #consume(again: () => void, done: () => void): void {
    const { metadata, directory } = this.#broker
    const record = metadata.metadata.queue(this.#space.vhost, this.#name)
    const identity = { consumerTag: 'mqtt', connectionId: this.#ownerId, channelName: 'MQTT clients', user: '' }
    const options = { sink: this, noAck: true, exclusive: true, priority: 0, arguments: [], prefetch: 0, ...identity }
    if (record === undefined) again()
    else {
      directory.get(record).consume(options, (result) => {
        this.#isConsuming = result.ok
        if (result.ok) done()
        else again()
      })
    }
  }

  #declaration(): Command {
    return {
      kind: 'declareQueue',
      vhost: this.#space.vhost,
      name: this.#name,
      durable: false,
      autoDelete: false,
      exclusive: true,
      connection: this.#ownerId,
      serverNamed: true,
      arguments: deduplicationArguments(REMEMBERED_IDS),
      leader: this.#broker.nodeId,
      mirrors: [],
    }
  }

  #bindings(kind: 'bind' | 'unbind', keys: readonly string[]): Command {
    const { vhost, exchange: source } = this.#space
    const destination = { kind: 'queue', name: this.#name } as const
    const changes = keys.map((key) => ({
      kind,
      vhost,
      source,
      destination,
      routingKey: key as RoutingKey,
      arguments: [],
    }))
    return { kind: 'changeBindings', changes }
  }
}

function addTo<Key>(counts: Map<Key, number>, key: Key, change: number): void {
  const count = (counts.get(key) ?? 0) + change
  if (count === 0) counts.delete(key)
  else counts.set(key, count)
}
