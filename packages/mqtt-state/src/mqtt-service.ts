/**
 * The MQTT state of one node: its connected clients, and the services that they share.
 *
 * A connecting client asks every reachable node to end its earlier connection, and waits for their answers. A node that
 * does not answer cannot keep a persistent session, because the session's queue accepts only its latest owner.
 */

import { RouteCache } from '@warren/broker'
import { BatchedRequest } from '@warren/cluster'
import { afterOnSharedTick, type ExchangeName, type NodeId, type Timer, type UserName } from '@warren/kernel'
import { type BrokerContext, type BrokerExtension, whenAll } from '@warren/session'
import { ClusterTimeExchange } from './cluster/cluster-time-exchange.ts'
import { NodePublisher } from './cluster/node-publisher.ts'
import { SharedGroups } from './cluster/shared-groups.ts'
import { WILL_FENCE_MS, WillFences } from './cluster/will-fences.ts'
import { Wills } from './cluster/wills.ts'
import { Hub } from './delivery/hub.ts'
import { OfferedMessage } from './delivery/offered-message.ts'
import { DeliveryTotals } from './delivery/outbound.ts'
import { NodeWaitingMessages } from './delivery/waiting-messages.ts'
import { DisconnectHistory } from './disconnect-history.ts'
import { FinishingConnections, type Ticket } from './finishing-connections.ts'
import { RetainedBodies } from './leader/retained-bodies.ts'
import { RetainedLeader } from './leader/retained-leader.ts'
import { type SessionNotes, serveSessionNotes } from './leader/session-notes.ts'
import { type ClientRegistry, MqttClient, type VhostParts } from './mqtt-client.ts'
import { MqttOperations } from './mqtt-operations.ts'
import { sessionQueues } from './open-session.ts'
import type { MqttEnd, MqttOptions, MqttSession, MqttSink } from './rules/contract.ts'
import type { HostSession } from './rules/host-session.ts'
import type { TopicSpace } from './rules/names.ts'
import { SubscriptionMemory } from './subscription-memory.ts'

const TICK_MS = 1_000
/** The unused queues of hubs are removed this often, so that short connections do not recreate them each time. */
const SWEEP_TICKS = 30
/** A will that a full queue keeps rejecting must not keep its client from connecting, and is discarded then. */
const EVICTION_MS_MAX = 2_000
/** A takeover asks a finishing connection's node again after a delay that grows within this range. */
const RETRY_MS_MIN = 2
const RETRY_MS_MAX = 250
/** The last delay adds at most a quarter to the wait. */
const RETRY_GROWTH = 1.25

export interface MqttCounts extends Readonly<Pick<DeliveryTotals, 'dropped' | 'slowClientsClosed'>> {
  readonly backlogBytes: number
  readonly sessions: number
  readonly subscriptions: number
  /** In the vhosts whose retained messages this node leads. */
  readonly retained: number
}

interface Takeover {
  readonly key: string
  readonly endsSession: boolean
  /** An operator deletes the session, and no connection follows. */
  readonly isDeletion?: true
  /** As in `MqttOrigin`. Absent for a deletion, and in a cluster of one node. */
  readonly connectedMs?: number
  /** Orders the connections of one client. Absent for a deletion. */
  readonly ticket?: Ticket
  /** The question is repeated. A connection that has arrived since the first one is the later connection, and stays. */
  readonly isRepeated?: true
}

interface Eviction {
  /** False if a will of the client is still under way. */
  readonly isSettled: boolean
  /** As in `WillFences`. */
  readonly clusterMs: number
}

/**
 * `finishing`: an earlier connection still processes its input (MQTTCONN-6), so the question has to be repeated. A late
 * answer would instead delay the other takeovers of its batch.
 */
type TakeoverAnswer = Eviction | 'finishing'

type FenceRequest = { readonly key: string; readonly connectedMs: number; readonly isWithdrawn?: true }

export class MqttService implements BrokerExtension, ClientRegistry {
  readonly broker: BrokerContext
  readonly notes: SessionNotes
  readonly retained: RetainedLeader
  readonly bodies: RetainedBodies
  readonly waiting: NodeWaitingMessages
  readonly subscriptionMemory: SubscriptionMemory
  readonly publisher: NodePublisher
  readonly wills: Wills
  readonly willFences: WillFences
  readonly totals: DeliveryTotals
  readonly disconnects: DisconnectHistory
  readonly operations: MqttOperations
  readonly #groups: SharedGroups
  readonly #takeovers: BatchedRequest<Takeover, TakeoverAnswer>
  readonly #fences: BatchedRequest<FenceRequest, true>
  readonly #clients = new Map<string, MqttClient>()
  /** The connections for which takeovers wait. A later connection may have replaced them in `#clients`. */
  readonly #timeExchange: ClusterTimeExchange
  readonly #finishing = new FinishingConnections<MqttClient>()
  readonly #vhosts = new Map<string, VhostParts>()
  readonly #hubs = new Map<TopicSpace, Hub>()
  #timer: Timer | undefined = undefined
  #ticks = 0

  constructor(broker: BrokerContext) {
    this.broker = broker
    this.totals = new DeliveryTotals(broker.counters)
    this.notes = serveSessionNotes(broker, broker.directory)
    this.retained = new RetainedLeader(broker, broker.directory)
    this.bodies = new RetainedBodies(this.retained, broker.directory.messageLog, broker.account)
    this.waiting = new NodeWaitingMessages(broker.directory.messageLog, broker.clock, broker.account)
    this.subscriptionMemory = new SubscriptionMemory(broker)
    // Every persistent session has a queue.
    this.disconnects = new DisconnectHistory(
      broker.account,
      () => this.#clients.size + broker.metadata.current.queueCount,
    )
    this.#groups = new SharedGroups(broker)
    this.publisher = new NodePublisher(broker, () => this.#timer !== undefined)
    this.willFences = new WillFences(broker.account, broker.clock)
    this.#timeExchange = new ClusterTimeExchange(broker, this.willFences)
    broker.directory.extensionHook.listener = this.willFences
    this.wills = new Wills(broker, this.publisher, this.willFences, (key) => this.#holdsClientId(key))
    this.#takeovers = new BatchedRequest(broker, { name: 'mqtt.takeover', batchMax: 256 }, (takeover, done) =>
      this.#answerTakeover(takeover, takeover.isRepeated ? undefined : this.#clients.get(takeover.key), done),
    )
    this.#fences = new BatchedRequest(broker, { name: 'mqtt.fence', batchMax: 256 }, (request, done) => {
      const { key, connectedMs, isWithdrawn = false } = request
      if (isWithdrawn) this.willFences.withdraw(key, connectedMs)
      else this.willFences.raise(key, connectedMs)
      done(true)
      if (!isWithdrawn) this.#endReplaced(key, connectedMs)
    })
    this.operations = new MqttOperations(this, this.#clients, (key, done) =>
      this.#evictEverywhere({ key, endsSession: true, isDeletion: true }, { earlier: this.#clients.get(key) }, () =>
        done(),
      ),
    )
    this.#tickLater()
  }

  /** Opens the MQTT session of a connection. The outcome is `MqttSink.opened` or `MqttSink.ended`. */
  open(given: Pick<HostSession, 'user' | 'vhost'>, options: MqttOptions, sink: MqttSink): MqttSession {
    const session = given as HostSession // Protocols see only a part of the session.
    const parts = this.#partsOf({
      vhost: session.vhost,
      exchange: options.exchange as ExchangeName,
      isSparkplug: options.isSparkplug,
      discardsRetained: options.discardsRetained,
    })
    const { principal, user, vhost } = session
    if (principal.permissions === undefined) {
      session.principal = { ...principal, clientId: options.clientId }
      if (this.broker.metadata.current.access.dependsOnClientId(user, vhost, parts.space.exchange))
        session.routes = new RouteCache(this.broker, vhost, session.principal)
    }
    const client = new MqttClient(this, session, parts, options, sink)
    client.open(options)
    return client
  }

  /** For metrics. */
  get counts(): MqttCounts {
    const { dropped, slowClientsClosed } = this.totals
    let subscriptions = 0
    for (const client of this.#clients.values()) subscriptions += client.subscriptionCount
    return {
      sessions: this.#clients.size,
      subscriptions,
      retained: this.retained.count,
      backlogBytes: this.waiting.bytes,
      dropped,
      slowClientsClosed,
    }
  }

  hubOf(space: TopicSpace): Hub {
    const known = this.#hubs.get(space)
    const hub = known?.isOpen === true ? known : new Hub(this.broker, space)
    this.#hubs.set(space, hub)
    return hub
  }

  takeOver(client: MqttClient, endsSession: boolean, done: () => void): void {
    const { key } = client
    const earlier = this.#clients.get(key)
    this.#clients.set(key, client)
    const { metadata, clock, nodeId } = this.broker
    const startMs = clock.nowMs()
    const connectedMs = Math.max(this.willFences.clusterMs(startMs), this.willFences.latestMs(key) + 1)
    const [, second] = metadata.current.members()
    const ticket = this.#finishing.nextTicket(nodeId, this.willFences.clusterMs(startMs))
    client.ticket = ticket
    client.connectedMs = connectedMs // For the will of an early CONNACK.
    const takeover: Takeover = { key, endsSession, ticket, ...(second && { connectedMs }) }
    this.#evictEverywhere(takeover, { earlier, successor: client }, (answered, isSettled) => {
      const isConfirmed = isSettled && !client.needsFence
      client.ticket = undefined
      // The answers may have advanced the cluster time, for example after this node has restarted.
      client.connectedMs = Math.max(connectedMs, this.willFences.clusterMs(startMs))
      if (client.connectedMs < client.deferredFenceMs) this.#finishOrEnd(client)
      if (isConfirmed) done()
      else this.#raiseFence(client, answered, done)
    })
  }

  forget(client: MqttClient): void {
    if (this.#clients.get(client.key) === client) this.#clients.delete(client.key)
    this.#finishing.remove(client)
    this.#withdrawFence(client)
  }

  closing(client: MqttClient): void {
    this.#finishing.closing(client)
  }

  /** A hub that remained would make publishes wait while this node stops. */
  closingAllConnections(): void {
    for (const hub of this.#hubs.values()) if (hub.isOpen) hub.close()
  }

  declaredUnreachable(): void {
    this.wills.abandon()
  }

  userDeleted(name: UserName): void {
    this.wills.userDeleted(name)
  }

  drain(done: () => void): void {
    this.wills.afterPublishing(done)
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.wills.stop()
  }

  #holdsClientId(key: string): boolean {
    const client = this.#clients.get(key)
    return client?.isConnected === true && !this.#finishing.has(client)
  }

  /** `done` receives the other nodes that have answered, and whether all confirm that no will of the client is under way. */
  #evictEverywhere(
    takeover: Takeover,
    { earlier, successor }: { readonly earlier: MqttClient | undefined; readonly successor?: MqttClient },
    done: (answered: readonly NodeId[], isConfirmed: boolean) => void,
  ): void {
    const { metadata, nodeId } = this.broker
    const members = [...metadata.current.members()]
    const nodes = members.filter(({ id, running }) => running && id !== nodeId && metadata.reachable(id))
    const answered: NodeId[] = []
    let confirmed = 0
    const evict = (node: NodeId, ended: () => void, retryMs = RETRY_MS_MIN): void => {
      const evicted = (answer: TakeoverAnswer | undefined): void => {
        if (answer === 'finishing') {
          if (successor !== undefined)
            this.#repeatLater(takeover, successor, retryMs, (nextMs) => evict(node, ended, nextMs))
          return
        }

        if (answer !== undefined && node !== nodeId) answered.push(node)
        if (answer !== undefined) this.willFences.advanceTo(answer.clusterMs)
        if (answer?.isSettled === true) confirmed += 1
        ended()
      }
      if (node === nodeId) this.#answerTakeover(takeover, earlier, evicted)
      else this.#takeovers.ask(node, retryMs > RETRY_MS_MIN ? { ...takeover, isRepeated: true } : takeover, evicted)
    }
    whenAll([nodeId, ...nodes.map(({ id }) => id)], evict, () => done(answered, confirmed >= members.length))
  }

  /** Of a client's waiting connections only this node's first one polls, so a long line advances without delays. */
  #repeatLater(takeover: Takeover, successor: MqttClient, retryMs: number, ask: (nextMs: number) => void): void {
    const { key, ticket, endsSession } = takeover
    successor.sink.openingDelayed(() => !endsSession && sessionQueues(successor).length > 0)

    const repeat = (): void => {
      if (successor.isOpen) ask(Math.min(Math.ceil(RETRY_GROWTH * retryMs), RETRY_MS_MAX))
    }
    const predecessor = ticket && this.#finishing.predecessor(key, ticket)
    if (predecessor === undefined) this.broker.timers.after(retryMs, repeat)
    else this.#finishing.afterClose(predecessor, successor, repeat)
  }

  /** Keeps an earlier will of the client from reaching a queue after `done`. */
  #raiseFence(client: MqttClient, nodes: readonly NodeId[], done: () => void): void {
    const { metadata, clock, nodeId } = this.broker
    const { key, connectedMs } = client
    if (!client.isOpen) {
      done() // The connection will never be accepted.
      return
    }

    client.fencedNodes = new Set(nodes)
    const unaware = new Set(Array.from(metadata.current.members(), ({ id, running }) => (running ? id : nodeId)))
    unaware.delete(nodeId)
    this.willFences.raise(key, connectedMs)
    const ask = (node: NodeId, ended: () => void): void =>
      this.#fences.ask(node, { key, connectedMs }, (answer) => {
        if (answer === true) unaware.delete(node)
        ended()
      })
    whenAll(nodes, ask, () => {
      if (unaware.size > 0) client.namesOriginUntilMs = clock.nowMs() + WILL_FENCE_MS
      for (const node of unaware) this.#repeatFence(client, node)
      done()
    })
  }

  /** A connection that was never accepted must not keep the will of an earlier one from being published. */
  #withdrawFence({ key, connectedMs, fencedNodes }: MqttClient): void {
    if (fencedNodes === undefined) return
    this.willFences.withdraw(key, connectedMs)
    for (const node of fencedNodes) this.#fences.ask(node, { key, connectedMs, isWithdrawn: true }, () => {})
  }

  /** A node that returns before it is declared down keeps its connections, so it must still learn of the takeover. */
  #repeatFence(client: MqttClient, node: NodeId): void {
    const { metadata, timers } = this.broker
    const { key, connectedMs } = client
    const answered = (answer: true | undefined): void => {
      if (answer === undefined) this.#repeatFence(client, node)
    }
    timers.after(TICK_MS, () => {
      if (!client.isOpen || this.#timer === undefined || metadata.current.member(node)?.running !== true) return
      if (!metadata.reachable(node)) return answered(undefined)
      client.fencedNodes?.add(node)
      this.#fences.ask(node, { key, connectedMs }, answered)
    })
  }

  /**
   * Ends a connection that was replaced by a takeover that did not reach this node. A connection's `connectedMs` is
   * provisional during its own takeover, so `takeOver` makes the comparison afterwards. The fence is not sent again.
   */
  #endReplaced(key: string, connectedMs: number): void {
    const client = this.#clients.get(key)
    if (client === undefined) return
    if (client.ticket !== undefined) client.deferredFenceMs = Math.max(client.deferredFenceMs, connectedMs)
    else if (client.connectedMs < connectedMs) this.#finishOrEnd(client)
  }

  #finishOrEnd(client: MqttClient): void {
    if (!client.isOpen || this.#finishing.has(client)) return
    const isFinishing = client.sink.finishBeforeTakeover(() => client.end({ kind: 'takenOver' }))
    if (isFinishing) this.#finishing.add(client)
    else client.end({ kind: 'takenOver' })
  }

  #answerTakeover(takeover: Takeover, client: MqttClient | undefined, done: (answer: TakeoverAnswer) => void): void {
    const { key, ticket } = takeover
    const finishing = this.#finishing
    if (ticket !== undefined) finishing.observe(ticket)
    if (ticket !== undefined && client !== undefined) this.#finishOrEnd(client)
    if (ticket !== undefined && finishing.predecessor(key, ticket) !== undefined) {
      done('finishing')
      return
    }

    // The connections that are still open have later tickets, and follow the asking one.
    const all = client === undefined || finishing.has(client) ? finishing.of(key) : [...finishing.of(key), client]
    const evicted = all.filter(({ isOpen }) => ticket === undefined || !isOpen)
    this.#evict(takeover, evicted, (isSettled) => done({ isSettled, clusterMs: this.willFences.clusterMs() }))
  }

  #evict(takeover: Takeover, clients: readonly MqttClient[], done: (isSettled: boolean) => void): void {
    const { key, endsSession, isDeletion, connectedMs } = takeover
    if (connectedMs !== undefined) this.willFences.connecting(key, connectedMs)
    let timer: Timer | undefined
    let isDone = false
    const finish = (): void => {
      timer?.cancel()
      if (isDone) return
      isDone = true
      done(!this.wills.isUnderWay(key))
    }
    const closed = (): void => {
      const last = this.disconnects.of(key)
      if (last !== undefined && isDeletion !== true) last.hasReconnected = true
      this.wills.reconnected(key, endsSession, finish)
    }
    for (const client of clients) client.end(endOf(takeover))
    whenAll(clients, (client, ended) => client.whenClosed(ended), closed)
    const will = this.wills.of(key)
    const giveUp = (): void => {
      if (will !== undefined && this.wills.of(key) === will) this.wills.discard(key)
      finish()
    }
    if (!isDone) timer = this.broker.timers.after(EVICTION_MS_MAX, giveUp)
  }

  #partsOf(space: TopicSpace): VhostParts {
    const key = JSON.stringify(space)
    const parts = this.#vhosts.get(key) ?? {
      space,
      offered: new OfferedMessage(space.isSparkplug, this.broker.directory.messageLog),
    }
    this.#vhosts.set(key, parts)
    return parts
  }

  #tickLater(): void {
    this.#timer = afterOnSharedTick(this.broker.timers, TICK_MS, () => {
      this.#ticks += 1
      this.retained.tick()
      this.wills.tick()
      this.willFences.tick()
      this.#timeExchange.tick()
      this.#groups.tick()
      if (this.#ticks % SWEEP_TICKS === 0) this.#sweep()
      this.#tickLater()
    })
  }

  #sweep(): void {
    this.bodies.sweep()
    for (const [space, hub] of this.#hubs) {
      hub.sweep()
      if (!hub.isOpen) this.#hubs.delete(space)
    }
    for (const [key, { space }] of this.#vhosts) {
      if (this.broker.metadata.current.vhost(space.vhost) === undefined) this.#vhosts.delete(key)
    }
  }
}

function endOf({ isDeletion }: Takeover): MqttEnd {
  return { kind: isDeletion === true ? 'sessionDeleted' : 'takenOver' }
}
