/**
 * The subscriptions of one MQTT connection. Those of a persistent session are the bindings of its queue, and the others
 * are entries in the node's hub. A shared subscription also consumes the queue of its group.
 */

import type { Claim, DeliveryHolder, QueueHandle, UnackedSource } from '@warren/broker'
import type { RetainedStamp } from '@warren/codec'
import {
  type Command,
  FilterIndex,
  MQTT_RETAINED_QUEUE,
  mqttLevels,
  NAME_BYTES_MAX,
  type QueueRecord,
  subscriptionBindingBytes,
} from '@warren/model'
import { type Lease, memoryRefusalText } from '@warren/resources'
import { type SessionError, whenAll } from '@warren/session'
import type { ClientContext } from './client-context.ts'
import { SessionBindings } from './cluster/session-bindings.ts'
import type { SessionStore } from './cluster/session-store.ts'
import { groupCommand } from './cluster/shared-groups.ts'
import type { Hub } from './delivery/hub.ts'
import { type OfferedMessage, type Terms, termsOf } from './delivery/offered-message.ts'
import { CONSUMER_TAG, QueueSource, type SourceClient } from './delivery/queue-source.ts'
import { RetainedReplay } from './delivery/retained-replay.ts'
import { RetainedSnapshots } from './delivery/retained-snapshots.ts'
import {
  type GrantedSubscription,
  permittedSubscriptions,
  type StoredSubscription,
  withGrants,
} from './open-session.ts'
import type { MqttSubscription, SubscribeOutcome, UnsubscribeOutcome } from './rules/contract.ts'
import { isLongFilter, isShared, sharedQueueName } from './rules/names.ts'
import type { Decision } from './rules/permissions.ts'
import { propose, retry } from './rules/retry.ts'
import { subscriptionBytes } from './subscription-memory.ts'

const SUBSCRIPTIONS_MAX = 10_000
/** Each may need a quorum queue. */
const SHARED_SUBSCRIPTIONS_MAX = 100
/** These keep the one metadata change of a SUBSCRIBE below the size limit of a command. */
const BINDINGS_PER_CHANGE_MAX = 2_000
const LONG_FILTER_BYTES_PER_CHANGE_MAX = 262_144
/** Values of the subscription option Retain Handling. With the value 1, only a new subscription gets the messages. */
const SEND_ALWAYS = 0
const SEND_NEVER = 2
/** For a message that reached the session's queue without a subscription, such as one that was sent to it by name. */
const UNSUBSCRIBED: Terms = { qos: 1, retainAsPublished: false, subscriptionIds: [] }

type Done = (error: SessionError | undefined) => void

interface PersistentSession {
  readonly queue: QueueRecord
  readonly store: SessionStore
  /** The session existed before this connection. */
  readonly isPresent: boolean
}

export class MqttSubscriptions {
  readonly #client: ClientContext
  /** The queue of a persistent session. */
  readonly #queue: QueueRecord | undefined
  readonly #store: SessionStore | undefined
  /** The queue may hold messages of a subscription that has ended (RETAINED-9). */
  #mayHaveFormerFilters: boolean
  readonly #byFilter = new Map<string, MqttSubscription>()
  /** These two exist only for a persistent session. The index has its subscriptions that are not shared. */
  readonly #index: FilterIndex<MqttSubscription> | undefined
  readonly #bindings: SessionBindings | undefined
  readonly #lease: Lease
  /** The part of the lease for the bindings of the SUBSCRIBE in progress, until the metadata has them. */
  #reservedBytes = 0
  #sharedCount = 0
  #shared: Map<string, QueueSource> | undefined = undefined
  /** Registered until the connection closes, because deliveries stay unacknowledged after an UNSUBSCRIBE. */
  #holder: SharedDeliveries | undefined = undefined
  #hub: Hub | undefined = undefined
  #replay: RetainedReplay | undefined = undefined
  /** MQTT has no packet that ends a single subscription. */
  readonly #revoked = (error: SessionError): void => this.#client.end(error)

  constructor(client: ClientContext, persistent: PersistentSession | undefined) {
    const queue = persistent?.queue
    this.#client = client
    this.#store = persistent?.store
    this.#mayHaveFormerFilters = persistent?.isPresent === true
    this.#lease = client.session.account.lease('subscription')
    this.#queue = queue
    this.#index = queue && new FilterIndex()
    this.#bindings = queue && new SessionBindings(client.broker, client.space, queue)
  }

  get count(): number {
    return this.#byFilter.size
  }

  get all(): Iterable<MqttSubscription> {
    return this.#byFilter.values()
  }

  /**
   * Takes over the subscriptions of a persistent session. Without the read barrier one that was made on another node could
   * be missing, and its permissions unchecked. A failure ends the connection.
   */
  load(done: () => void): void {
    const client = this.#client
    const activate = (stored: readonly StoredSubscription[]): void => {
      for (const { binding, subscription } of stored) {
        this.#activate(subscription)
        this.#bindings?.load(subscription.filter, binding)
      }
      this.#holdQueue(done)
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

  /** For a message from the session's queue. Undefined if the client is not to receive it. */
  termsFor(message: OfferedMessage): Terms | undefined {
    const index = this.#index
    if (index === undefined) return undefined
    const exact = message.matchesIn(index)
    const isImported = ({ filter }: MqttSubscription): boolean => this.#bindings?.matchesByKey(filter) === true
    const matching = exact.length > 0 ? exact : index.matching(message.routingKey, undefined).filter(isImported)
    if (matching.length === 0) return UNSUBSCRIBED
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
        return typeof qos === 'number' && decision?.ok ? [withGrants(each, decision.value, qos)] : []
      })
      const replayed = granted.filter((subscription) => this.#receivesRetained(subscription))
      // A message may be routed as soon as one node has applied its binding.
      const added = granted.filter(({ filter }) => !this.#byFilter.has(filter))
      const addedWithRetained = added.filter((subscription) => this.#receivesRetained(subscription))
      this.#beginSnapshot(addedWithRetained)
      for (const subscription of added) this.#activate(subscription)
      this.#reserve(added.reduce((sum, { filter }) => sum + subscriptionBindingBytes(filter), 0))
      const routed: Done = (error) => {
        this.#reserve(0)
        if (!this.#client.isOpen) return
        if (error === undefined) this.#subscribed(granted, replayed, () => done(outcomes))
        else {
          this.#client.outbound.snapshots?.finish([])
          for (const { filter } of added) this.#deactivate(filter, () => {})
          const failure = this.#failure(error)
          done(outcomes.map((outcome) => (typeof outcome === 'number' ? failure : outcome)))
        }
      }
      if (addedWithRetained.length === 0) this.#route(granted, routed)
      else this.#findBacklogEnd(() => this.#route(granted, routed))
    })
  }

  /** Whether a SUBSCRIBE is followed by the retained messages. Call it before the subscription is activated. */
  #receivesRetained({ filter, retainHandling }: MqttSubscription): boolean {
    if (isShared(filter) || retainHandling === SEND_NEVER || this.#client.space.discardsRetained) return false
    return retainHandling === SEND_ALWAYS || !this.#byFilter.has(filter) // MQTT-3.3.1-9 to MQTT-3.3.1-11
  }

  #beginSnapshot(added: readonly MqttSubscription[]): void {
    const { outbound, broker } = this.#client
    if (added.length === 0) return
    outbound.snapshots ??= new RetainedSnapshots(broker.clock)
    outbound.snapshots.begin(added.map(({ filter }) => filter))
  }

  /** RETAINED-9. Call it before the new filters are bound. `done` is not called if the connection ends. */
  #findBacklogEnd(done: () => void): void {
    const found = (lastIndex: number): void => {
      this.#client.outbound.snapshots?.backlogEndsAt(lastIndex)
      done()
    }
    // Otherwise every queued message matches a current subscription, so RETAINED-7 and RETAINED-10 protect it.
    if (this.#store !== undefined && this.#mayHaveFormerFilters) this.#store.write([], (_missing, last) => found(last))
    else found(0)
  }

  unsubscribe(requested: readonly string[], done: (outcomes: readonly UnsubscribeOutcome[]) => void): void {
    // The binding of an imported subscription does not show which separators were dots.
    const named = requested.map((filter) => {
      const imported = filter.replaceAll('.', '/')
      return this.#bindings?.matchesByKey(imported) === true ? [filter, imported] : [filter]
    })
    const known = named.map((filters) => filters.some((filter) => this.#byFilter.has(filter)))
    const filters = named.flat()
    for (const filter of filters) if (this.#byFilter.has(filter) && !isShared(filter)) this.#keepMessagesOf(filter)
    this.#changeBindings(filters, [], (error) => {
      const answer = (): void =>
        done(known.map((isKnown) => (isKnown ? (error === undefined ? 'removed' : 'failed') : 'notSubscribed')))
      if (error === undefined) for (const filter of filters) this.#deactivate(filter, () => {})
      if (this.#hub === undefined) answer()
      else this.#hub.bindings.whenUnbound(answer)
    })
  }

  /** RETAINED-9, RETAINED-10. The subscription is about to end. */
  #keepMessagesOf(filter: string): void {
    this.#mayHaveFormerFilters = true
    // An imported subscription matches by routing key, and so more topics than its filter names.
    this.#client.outbound.snapshots?.endOverlapping(this.#bindings?.matchesByKey(filter) === true ? '#' : filter)
  }

  capacityReturned(): void {
    if (this.#shared !== undefined) for (const source of this.#shared.values()) source.capacityReturned()
  }

  close(done: () => void): void {
    this.#reserve(0)
    if (this.#holder !== undefined) this.#client.broker.directory.claims.holders.delete(this.#holder)
    whenAll([...this.#byFilter.keys()], (filter, ended) => this.#deactivate(filter, ended), done)
  }

  /** The session receives whatever is in its queue, so it needs the permission to read that even without subscriptions. */
  #holdQueue(done: () => void): void {
    const { permissions, session, queueNames } = this.#client
    const check = (): Decision => session.grants.check([{ access: 'read', kind: 'queue', name: queueNames[1] }])
    permissions.decide(check, (decision) => {
      if (!decision.ok) this.#client.end(decision.error)
      if (!decision.ok || !this.#client.isOpen) return
      session.grants.hold(this, decision.value, this.#revoked)
      done()
    })
  }

  #authorize({ filter, qos }: MqttSubscription): Decision {
    const { permissions, queueNames, mayStoreSession } = this.#client
    return permissions.toSubscribe(this.#queue?.name ?? queueNames[qos === 0 && mayStoreSession ? 0 : 1], filter)
  }

  /** A group's queue passes an unacknowledged message on to another member, which QoS 2 forbids. So it grants QoS 1. */
  #decide(requested: readonly MqttSubscription[], decisions: readonly Decision[]): SubscribeOutcome[] {
    const { space, node, session } = this.#client
    const heldBytes = this.#queue === undefined ? session.account.bytesOf('subscription') : undefined
    const added = new Set<string>()
    let sharedCount = this.#sharedCount
    let bytes = 0
    let longBytes = 0
    let memoryOutcome: SubscribeOutcome | undefined
    return requested.map(({ filter, qos }, i) => {
      const granted = qos === 2 && isShared(filter) ? 1 : qos
      if (decisions[i]?.ok !== true) return 'notAuthorized'
      if (!this.#hasValidLength(filter)) return 'failed'
      if (isLongFilter(filter, space)) longBytes += Buffer.byteLength(filter)
      const isChangeFull = i >= BINDINGS_PER_CHANGE_MAX || longBytes > LONG_FILTER_BYTES_PER_CHANGE_MAX
      if (this.#queue !== undefined && isChangeFull) return 'quotaExceeded'
      if (this.#byFilter.has(filter) || added.has(filter)) return granted
      if (this.#byFilter.size + added.size >= SUBSCRIPTIONS_MAX) return 'quotaExceeded'
      if (isShared(filter) && sharedCount >= SHARED_SUBSCRIPTIONS_MAX) return 'quotaExceeded'
      bytes += subscriptionBytes(filter) + subscriptionBindingBytes(filter)
      const refusal = node.subscriptionMemory.check(space.vhost, bytes, heldBytes)
      if (refusal !== undefined) {
        memoryOutcome ??= this.#failure(refusal)
        return memoryOutcome
      }
      added.add(filter)
      if (isShared(filter)) sharedCount += 1
      return granted
    })
  }

  /** A shared subscription is part of a queue name. */
  #hasValidLength(filter: string): boolean {
    return !isShared(filter) || Buffer.byteLength(sharedQueueName(filter)) <= NAME_BYTES_MAX
  }

  #failure(error: SessionError): SubscribeOutcome {
    const { broker, session } = this.#client
    const kindOrText = error.kind === 'refusedByConfiguration' ? error.text : error.kind
    const reason = error.kind === 'memoryLimit' ? memoryRefusalText(error) : kindOrText
    broker.log.warn('MQTT subscription failed', { connection: session.name, reason })
    const isLimit = ['queueLimitReached', 'memoryLimit', 'refusedByConfiguration'].includes(error.kind)
    return isLimit ? 'quotaExceeded' : 'failed'
  }

  #reserve(bytes: number): void {
    this.#addAdmitted(bytes - this.#reservedBytes)
    this.#reservedBytes = bytes
  }

  /** `#decide` has admitted each subscription, for this connection or for an earlier one of the session. */
  #addAdmitted(bytes: number): void {
    this.#lease.resizeAdmitted(this.#lease.bytes + bytes)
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
    whenAll([...new Set(filters.filter(isShared))], prepare, () => {
      const own = filters.filter((filter) => !isShared(filter)).map((filter) => this.#levelsOf(filter))
      if (failure !== undefined) done(failure)
      else if (this.#hub !== undefined && own.length > 0) this.#hub.bindings.whenBound(own, done)
      else this.#changeBindings(filters, subscriptions, done)
    })
  }

  #subscribed(
    subscriptions: readonly GrantedSubscription[],
    replayed: readonly MqttSubscription[],
    acknowledge: () => void,
  ): void {
    const client = this.#client
    for (const subscription of subscriptions) this.#activate(subscription)
    const retained = client.broker.metadata.current.queue(client.space.vhost, MQTT_RETAINED_QUEUE)
    const { snapshots } = client.outbound
    const finish = (stamps: readonly RetainedStamp[]): void => {
      if (snapshots !== undefined) client.outbound.skip(snapshots.finish(stamps))
      acknowledge()
      for (const { filter } of subscriptions) if (isShared(filter)) this.#join(filter)
    }
    if (retained === undefined || replayed.length === 0) {
      finish([])
      return
    }

    if (this.#replay?.isDone !== false)
      this.#replay = new RetainedReplay(client, client.node, retained.uid, (filter) => this.#byFilter.has(filter))
    snapshots?.lookupBegun()
    this.#replay.add(replayed, finish) // SUBACK follows the lookup, so that later messages arrive only as live ones.
  }

  #activate(subscription: GrantedSubscription): void {
    const { session, node, space } = this.#client
    const { filter } = subscription
    session.grants.hold(filter, subscription.grants, this.#revoked)
    if (!this.#byFilter.has(filter)) this.#count(filter, 1)
    this.#byFilter.set(filter, subscription)
    if (isShared(filter)) return
    if (this.#index !== undefined) this.#index.set(this.#levelsOf(filter), subscription)
    else {
      // A hub that closes ends its clients, so this one has no subscription in an earlier hub.
      this.#hub = node.hubOf(space)
      this.#hub.add(this.#client, subscription)
    }
  }

  #deactivate(filter: string, done: () => void): void {
    const source = this.#shared?.get(filter)
    this.#client.session.grants.release(filter)
    if (this.#byFilter.delete(filter)) this.#count(filter, -1)
    this.#index?.delete(this.#levelsOf(filter))
    this.#hub?.remove(this.#client, filter)
    this.#client.outbound.snapshots?.unsubscribed(filter)
    this.#shared?.delete(filter)
    if (source === undefined) done()
    else source.stop(done)
  }

  #count(filter: string, change: 1 | -1): void {
    this.#addAdmitted(change * subscriptionBytes(filter))
    if (isShared(filter)) this.#sharedCount += change
  }

  #levelsOf(filter: string): string {
    return mqttLevels(filter, this.#client.space.isSparkplug)
  }

  /** Replaces the bindings of `filters` by those of `subscriptions`, in one change, or in none if they are the same. */
  #changeBindings(filters: readonly string[], subscriptions: readonly MqttSubscription[], done: Done): void {
    const change = this.#bindings?.replace(filters, subscriptions)
    const changed: Done = (error) => {
      if (error === undefined) change?.applied()
      done(error)
    }
    if (change === undefined) done(undefined)
    else this.#change(changed, change.next)
  }

  #prepareGroup(filter: string, done: Done): void {
    this.#change(done, () => groupCommand(this.#client, filter))
  }

  #join(filter: string): void {
    const client = this.#client
    const queue = client.broker.metadata.current.queue(client.space.vhost, sharedQueueName(filter))
    this.#shared ??= new Map()
    if (queue === undefined) client.end({ kind: 'sessionDeleted' })
    if (queue === undefined || this.#shared.has(filter) || !this.#byFilter.has(filter)) return
    const source = new QueueSource(client, queue.uid, {
      termsFor: () => {
        const subscription = this.#byFilter.get(filter)
        return subscription === undefined ? undefined : termsOf([subscription])
      },
    })
    this.#shared.set(filter, source)
    this.#holder ??= new SharedDeliveries(client)
    client.broker.directory.claims.holders.add(this.#holder)
    source.start(() => {})
  }

  /** Proposes the commands of `next` until it has none, and then waits until every node has applied them. */
  #change(done: Done, next: () => Command | undefined): void {
    const { broker, session } = this.#client
    const initiator = { actor: session.actor }
    const isWanted = (): boolean => this.#client.isOpen
    retry(broker, { subject: 'MQTT subscription', isWanted, failed: done }, (again) => {
      const step = (isVisible: boolean): void => {
        const command = next()
        if (command !== undefined)
          propose(broker, command, { again, failed: done, initiator }, (isChanged) =>
            isChanged ? step(true) : again(),
          )
        else if (isVisible) done(undefined)
        else broker.metadata.whenVisible((error) => (error === undefined ? done(undefined) : again()))
      }
      step(false)
    })
  }
}

/**
 * The unacknowledged deliveries of one MQTT connection from shared subscriptions, whose queues can have message groups
 * through a policy. A session's own queue needs no claims, because it has only one consumer.
 */
class SharedDeliveries implements DeliveryHolder {
  readonly #client: SourceClient

  constructor(client: SourceClient) {
    this.#client = client
  }

  claim(queue: QueueHandle, claims: Claim[]): void {
    if (queue.record.settings.groupKey === undefined) return
    const { session, outbound } = this.#client
    const indexes = outbound.flights.claimShared(queue)
    if (indexes.length === 0) return
    claims.push({ connectionId: session.ownerId, channelName: session.name, consumerTag: CONSUMER_TAG, indexes })
  }

  unackedSources(): readonly UnackedSource[] {
    return Array.from(this.#client.outbound.flights.sharedQueues(), (queue) => ({ queue, isMoved: false }))
  }

  groupsLost(queue: QueueRecord): void {
    this.#client.end({ kind: 'groupsReassigned', queue })
  }
}
