/**
 * Delivers the messages of one vhost to this node's MQTT clients that have no persistent session. All of them share one
 * exclusive queue (`HubBindings`), so a message reaches the node once, however many clients it has there. The hub then
 * finds the clients as the router has found the queue.
 */

import type { ConsumerSink } from '@warren/broker'
import { type Clock, copyUnits, type LogIndex, type Scheduler, WORK } from '@warren/kernel'
import { FilterIndex, mqttLevels } from '@warren/model'
import type { BrokerContext } from '@warren/session'
import type { MqttEnd, MqttSubscription } from '../rules/contract.ts'
import type { TopicSpace } from '../rules/names.ts'
import { HubBindings } from './hub-bindings.ts'
import { OfferedMessage, type Terms, termsOf } from './offered-message.ts'
import type { Outbound } from './outbound.ts'

/** The most topics and clients in the cache of matches: a few megabytes. */
const CACHED_MAX = 65_536
/** A cache of this age is emptied when it would grow, so that unique topics do not fill it slowly. */
const CACHED_MS_MAX = 60_000
/** A topic counts once more for each part of this length. */
const CACHED_CHARACTERS = 128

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

export class Hub implements ConsumerSink {
  readonly bindings: HubBindings
  readonly #clock: Clock
  readonly #scheduler: Scheduler
  readonly #space: TopicSpace
  readonly #message: OfferedMessage
  readonly #filters = new FilterIndex<Map<HubClient, MqttSubscription>>()
  /** By topic for messages from MQTT, and by routing key for the others. */
  readonly #byTopic = new Map<string, readonly Match[]>()
  readonly #byKey = new Map<string, readonly Match[]>()
  #cachedCount = 0
  #cachedSinceMs = 0

  constructor(broker: BrokerContext, space: TopicSpace) {
    this.bindings = new HubBindings(broker, space, this)
    this.#clock = broker.clock
    this.#scheduler = broker.turn.scheduler
    this.#space = space
    this.#message = new OfferedMessage(space.isSparkplug, broker.directory.messageLog)
  }

  /** False once the queue is gone. A new hub then takes over. */
  get isOpen(): boolean {
    return this.bindings.isOpen
  }

  /** Messages arrive from `HubBindings.whenBound` on, or earlier. */
  add(client: HubClient, subscription: MqttSubscription): void {
    const filter = mqttLevels(subscription.filter, this.#space.isSparkplug)
    const subscribers = this.#filters.get(filter) ?? new Map()
    if (subscribers.size === 0) this.#filters.set(filter, subscribers)
    if (!subscribers.has(client)) this.bindings.acquire(filter)
    subscribers.set(client, subscription)
    this.#forgetMatches()
  }

  remove(client: HubClient, text: string): void {
    const filter = mqttLevels(text, this.#space.isSparkplug)
    const subscribers = this.#filters.get(filter)
    if (subscribers?.delete(client) !== true) return
    if (subscribers.size === 0) this.#filters.delete(filter)
    this.bindings.release(filter)
    this.#forgetMatches()
  }

  /** Called periodically, so that short connections do not declare the queue each time. */
  sweep(): void {
    if (this.bindings.isUnused) this.close()
    else this.bindings.repair()
  }

  /** Deletes the queue, and ends the connections that use it. */
  close(): void {
    for (const subscribers of this.#filters.values())
      for (const client of subscribers.keys()) client.end({ kind: 'sessionDeleted' })
    this.bindings.close()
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
    const matches = message.hasExtraKeys ? this.#match(message) : this.#cachedMatches(message)
    this.#scheduler.charge(matches.length * (WORK.delivery + copyUnits(end - start)))
    for (let i = 0; i < matches.length; i += 1) {
      const { client, terms, ownTerms } = matches[i] as Match // i < length.
      const granted = terms !== ownTerms && message.isFrom(client.clientId) ? ownTerms : terms
      if (granted !== undefined && client.isOpen) client.outbound.offer(message, granted, undefined, false)
    }
  }

  cancelled(): void {
    this.close()
  }

  /** The topics and clients in the cache of matches. */
  get cachedCount(): number {
    return this.#cachedCount
  }

  #cachedMatches(message: OfferedMessage): readonly Match[] {
    const isFromMqtt = message.exactTopic !== undefined
    const cache = isFromMqtt ? this.#byTopic : this.#byKey
    const key = isFromMqtt ? message.content.topicText() : message.routingKey
    const known = cache.get(key)
    if (known !== undefined) return known
    const matches = this.#match(message)
    const nowMs = this.#clock.nowMs()
    if (this.#cachedCount > CACHED_MAX || nowMs - this.#cachedSinceMs > CACHED_MS_MAX) this.#forgetMatches()
    if (this.#cachedCount === 0) this.#cachedSinceMs = nowMs
    this.#cachedCount += 1 + matches.length + Math.floor(key.length / CACHED_CHARACTERS)
    cache.set(key, matches)
    return matches
  }

  #match(message: OfferedMessage): readonly Match[] {
    const byClient = new Map<HubClient, MqttSubscription[]>()
    for (const subscribers of message.matchesIn(this.#filters)) {
      for (const [client, subscription] of subscribers) {
        if (byClient.get(client)?.push(subscription) === undefined) byClient.set(client, [subscription])
      }
    }
    return Array.from(byClient, ([client, subscriptions]) => {
      const terms = termsOf(subscriptions)
      const local = subscriptions.filter(({ noLocal }) => !noLocal)
      return { client, terms, ownTerms: local.length === subscriptions.length ? terms : termsOf(local) }
    })
  }

  #forgetMatches(): void {
    if (this.#cachedCount === 0) return
    this.#byTopic.clear()
    this.#byKey.clear()
    this.#cachedCount = 0
  }
}
