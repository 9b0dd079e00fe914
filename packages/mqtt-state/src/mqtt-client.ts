/** The node's side of one MQTT connection: it joins the session's parts, and takes them through opening and closing. */

import { withMqttOrigin } from '@warren/codec'
import { type NodeId, present } from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import { type Backpressure, type BrokerContext, interceptIncoming, type SessionError, whenAll } from '@warren/session'
import type { ClientContext, MqttNode } from './client-context.ts'
import { changeExpiry } from './cluster/durable-queues.ts'
import { SessionStore } from './cluster/session-store.ts'
import { mqttClientKey } from './cluster/will-fences.ts'
import { type Will, willBytes } from './cluster/wills.ts'
import type { OfferedMessage } from './delivery/offered-message.ts'
import { Outbound } from './delivery/outbound.ts'
import { QueueSource } from './delivery/queue-source.ts'
import type { DisconnectHistory } from './disconnect-history.ts'
import type { Ticket } from './finishing-connections.ts'
import { Inbound, type Unsent } from './inbound.ts'
import {
  type ClaimedSession,
  declarationOf,
  deletionOf,
  openSession,
  permittedSubscriptions,
  sessionQueues,
  sessionRefusal,
} from './open-session.ts'
import { reportRefusedCommand } from './refused-changes.ts'
import type {
  MqttEnd,
  MqttOptions,
  MqttSession,
  MqttSink,
  MqttSubscription,
  MqttWill,
  SubscribeOutcome,
  UnsubscribeOutcome,
} from './rules/contract.ts'
import type { HostSession } from './rules/host-session.ts'
import { sessionQueueName, type TopicSpace } from './rules/names.ts'
import { MqttPermissions } from './rules/permissions.ts'
import { MqttSubscriptions } from './subscriptions.ts'

export interface ClientRegistry extends MqttNode {
  readonly disconnects: DisconnectHistory
  /** Ends every other connection with the client's id in the cluster, and registers this one. */
  takeOver(client: MqttClient, endsSession: boolean, done: () => void): void
  /** The connection processes no further input. `forget` follows when it has returned its messages. */
  closing(client: MqttClient): void
  forget(client: MqttClient): void
}

/** The objects that all clients of one vhost share. */
export interface VhostParts {
  readonly space: TopicSpace
  readonly offered: OfferedMessage
}

export class MqttClient implements MqttSession, ClientContext {
  readonly node: ClientRegistry
  readonly broker: BrokerContext
  readonly session: HostSession
  readonly space: TopicSpace
  readonly offered: OfferedMessage
  readonly sink: MqttSink
  readonly output: Backpressure
  readonly permissions: MqttPermissions
  readonly clientId: string
  readonly key: string
  readonly queueNames: ClientContext['queueNames']
  readonly receiveMaximum: number
  readonly backlogBytesMax: number
  readonly qos0BacklogMax: number | undefined
  readonly sessionQueueType: MqttOptions['sessionQueueType']
  readonly defersQueue: boolean
  expirySeconds: number
  /** False if the user may not declare the session's queue. The client can then publish, but has no stored session. */
  mayStoreSession = true
  lacksQueue = false
  /** As in `MqttOrigin`. The takeover sets it. */
  connectedMs = 0
  /** Until then the messages name their connection, because some node may not know of it (`WillFences`). 0 afterwards. */
  namesOriginUntilMs = 0
  /** Defined during the connection's own takeover. */
  ticket: Ticket | undefined = undefined
  /** The highest `connectedMs` of the fences that arrived during the connection's own takeover, or 0. */
  deferredFenceMs = 0
  /** The other nodes that were asked to raise the connection's fence. Undefined without one, and after CONNACK. */
  fencedNodes: Set<NodeId> | undefined = undefined
  #isAccepted = false
  /** These two exist once the session is open. */
  #outbound: Outbound | undefined = undefined
  #subscriptions: MqttSubscriptions | undefined = undefined
  /** Created by the first PUBLISH or PUBREL, or for the open QoS 2 exchanges of a resumed session. */
  #inbound: Inbound | undefined = undefined
  #store: SessionStore | undefined = undefined
  #queue: QueueRecord | undefined = undefined
  #source: QueueSource | undefined = undefined
  #importedSource: QueueSource | undefined = undefined
  /** WILL-8. The backup may still have the wills of earlier connections when the takeover ends. */
  needsFence = false
  #isCleanStart = false
  #requestedWill: MqttWill | undefined = undefined
  #will: Will | undefined = undefined
  /** `takenOver`: closed because another connection has the client id. */
  #state: 'open' | 'closed' | 'takenOver' = 'open'
  /** The callers that wait for the end of `close`. Undefined before it begins, and `closed` afterwards. */
  #closing: (() => void)[] | 'closed' | undefined = undefined

  constructor(node: ClientRegistry, session: HostSession, vhost: VhostParts, options: MqttOptions, sink: MqttSink) {
    this.node = node
    this.broker = node.broker
    this.session = session
    this.space = vhost.space
    this.offered = vhost.offered
    this.sink = sink
    this.output = session.output
    this.permissions = new MqttPermissions(node.broker, vhost.space, session)
    this.clientId = options.clientId
    this.key = mqttClientKey(vhost.space.vhost, options.clientId)
    this.queueNames = [sessionQueueName(options.clientId, 0), sessionQueueName(options.clientId, 1)]
    this.receiveMaximum = options.receiveMaximum
    this.backlogBytesMax = options.backlogBytesMax
    this.qos0BacklogMax = options.qos0BacklogMax
    this.sessionQueueType = options.sessionQueueType
    this.defersQueue = options.defersQueue
    this.expirySeconds = options.expirySeconds
  }

  get ownerId(): string {
    return this.session.ownerId
  }

  get outbound(): Outbound {
    return present(this.#outbound, 'the session is open')
  }

  get exhaustedUserLimit(): number | undefined {
    const { lengthLimits } = this.broker.directory
    return lengthLimits.isOn ? lengthLimits.exhaustedLimitOf(this.session.user) : undefined
  }

  countBacklog(bytes: number): void {
    this.broker.directory.stored.addOutsideQueues(this.space.vhost, this.session.user, bytes)
  }

  get subscriptionCount(): number {
    return this.#subscriptions?.count ?? 0
  }

  get subscriptions(): Iterable<MqttSubscription> {
    return this.#subscriptions?.all ?? []
  }

  get unacknowledgedCount(): number {
    return this.#outbound?.flights.count ?? 0
  }

  get isOpen(): boolean {
    return this.#state === 'open'
  }

  /** From CONNACK until the connection ends. */
  get isConnected(): boolean {
    return this.#isAccepted && this.isOpen
  }

  get isPersistent(): boolean {
    return this.#queue !== undefined
  }

  /** Permissions are checked first, so that a refused client cannot end another connection. */
  open({ cleanStart, will }: MqttOptions): void {
    const check = () => {
      const refusal = sessionRefusal(this)
      const mayStore = this.expirySeconds === 0 || this.permissions.toUseQueue(this.queueNames[1]).ok
      return { ok: refusal === undefined && mayStore, refusal, mayStore }
    }
    this.#requestedWill = will
    this.#isCleanStart = cleanStart
    this.session.grants.hold(this, [], (error) => this.end(error))
    this.session.holdInput((resume) => {
      const takeOver = (): void =>
        this.node.takeOver(this, cleanStart, () =>
          openSession(this, cleanStart ? 'discard' : 'resume', (claimed) => this.#begin(claimed, resume)),
        )
      const decided = ({ refusal, mayStore }: ReturnType<typeof check>): void => {
        const error = refusal ?? (will && this.#willRefusal(will))
        this.mayStoreSession = mayStore
        if (refusal !== undefined && cleanStart)
          reportRefusedCommand(this, sessionQueues(this).map(deletionOf).at(-1), refusal)
        if (error !== undefined) this.end(error)
        if (!this.isOpen) return
        if (cleanStart) takeOver()
        else permittedSubscriptions(this, takeOver)
      }
      this.broker.timers.soon(() => this.permissions.decide(check, decided))
    })
  }

  publish(source: Buffer, start: number, end: number, packetId: number): void {
    if (!this.isOpen) return
    this.#inbound ??= this.#createInbound()
    const stamped = this.#stamp(source, start, end)
    if (stamped === undefined) this.#inbound.publish(source, start, end, packetId)
    else this.#inbound.publish(stamped, 0, stamped.length, packetId)
  }

  release(packetId: number, done: (wasKnown: boolean) => void): void {
    if (!this.isOpen) return
    this.#inbound ??= this.#createInbound()
    this.#inbound.release(packetId, done)
  }

  acknowledged(packetId: number, isError: boolean): void {
    if (this.#outbound?.flights.acknowledged(packetId, isError) === true) this.node.totals.counts.acknowledged += 1
    this.outputDrained()
  }

  received(packetId: number, isError: boolean): boolean {
    if (!this.isOpen) return true // Without an answer, the client keeps the id for its next connection.
    const isKnown = this.outbound.flights.received(packetId, isError)
    if (isError) this.outputDrained()
    return isKnown
  }

  completed(packetId: number): void {
    if (this.#outbound?.flights.completed(packetId) === true) this.node.totals.counts.acknowledged += 1
    this.outputDrained()
  }

  subscribe(subscriptions: readonly MqttSubscription[], done: (outcomes: readonly SubscribeOutcome[]) => void): void {
    this.#request(done, (answer) => this.withQueue(() => this.#subscriptions?.subscribe(subscriptions, answer)))
  }

  unsubscribe(filters: readonly string[], done: (outcomes: readonly UnsubscribeOutcome[]) => void): void {
    this.#request(done, (answer) => this.#subscriptions?.unsubscribe(filters, answer))
  }

  withQueue(done: () => void): void {
    if (!this.lacksQueue) {
      done()
      return
    }
    this.lacksQueue = false
    const created = (claimed: ClaimedSession | undefined): void =>
      this.#createParts(claimed, () => {
        this.#resume(claimed)
        done()
      })
    const refused = (error: SessionError): void => {
      reportRefusedCommand(this, declarationOf(this), error)
      this.end(error)
    }
    this.permissions.decide(
      () => this.permissions.toUseQueue(this.queueNames[1]),
      (decision) => (decision.ok ? openSession(this, 'create', created) : refused(decision.error)),
    )
  }

  outputDrained(): void {
    if (this.isOpen) this.#outbound?.drain()
  }

  capacityReturned(): void {
    this.#source?.capacityReturned()
    this.#importedSource?.capacityReturned()
    this.#subscriptions?.capacityReturned()
  }

  /** The protocol learns of it later, because a queue may be in the middle of a delivery. */
  end(reason: MqttEnd): void {
    if (!this.isOpen) return
    this.#state = reason.kind === 'takenOver' ? 'takenOver' : 'closed'
    this.broker.timers.soon(() => {
      this.sink.ended(reason)
      this.close(true)
    })
  }

  /** A refused connection is not recorded, so that it cannot hide the disconnect of the client whose id it used. */
  disconnected(reason: string): void {
    if (!this.#isAccepted) return
    const { vhost, user, name: connection } = this.session
    const atMs = this.broker.clock.wallMs()
    const entry = { vhost, clientId: this.clientId, user, connection, atMs, reason, hasReconnected: false }
    this.node.disconnects.record(this.key, entry)
  }

  get mayAcceptEarly(): boolean {
    return this.isOpen && (this.#requestedWill === undefined || this.node.wills.mayDisplace(this.key))
  }

  acceptedEarly(): void {
    const successor = { connectedMs: this.connectedMs, endsSession: this.#isCleanStart }
    if (this.ticket !== undefined) this.needsFence = this.node.wills.copyEarlier(this.key, successor)
    this.#registerWill()
  }

  discardWill(): void {
    if (this.#will !== undefined) this.node.wills.withdraw(this.key, this.#will)
    this.#will = undefined
  }

  close(publishesWill: boolean, expirySeconds: number = this.expirySeconds): void {
    if (this.#closing !== undefined) return
    const waiting: (() => void)[] = []
    const isChanged = expirySeconds !== this.expirySeconds
    this.#closing = waiting
    if (this.isOpen) this.#state = 'closed'
    this.expirySeconds = expirySeconds
    const steps: ((done: () => void) => void)[] = [
      (done) => {
        const publishLast = (unsent: readonly Unsent[]): void => this.#publishLast(unsent, publishesWill, done)
        if (this.#inbound === undefined) publishLast([])
        else this.#inbound.takeUnsent(publishLast)
      },
      (done) => this.#stopDeliveries(() => this.#settleExpiry(isChanged, done)),
    ]
    const closed = (): void => {
      this.#closing = 'closed'
      this.node.forget(this)
      for (const done of waiting) done()
    }
    // The protocol may close the connection during a delivery or a confirm.
    this.broker.timers.soon(() => {
      whenAll(steps, (step, done) => step(done), closed)
      this.node.closing(this)
    })
  }

  /** Calls `done` once the connection has returned its messages and published its will. */
  whenClosed(done: () => void): void {
    if (this.#closing === 'closed') done()
    else if (this.#closing === undefined) this.broker.timers.soon(() => this.whenClosed(done))
    else this.#closing.push(done)
  }

  /** A will is never dropped later, so its limits apply to the CONNECT. */
  #willRefusal({ content }: MqttWill): MqttEnd | undefined {
    const { vhost, user } = this.session
    const { meters } = this.broker
    const limit = meters.isOn ? meters.checkForced(vhost, user) : undefined
    if (limit !== undefined) return { kind: 'willRateLimit', limit }
    return this.node.subscriptionMemory.check(vhost, willBytes(content), 0)
  }

  /** Hot path. Undefined if the content does not change. */
  #stamp(source: Buffer, start: number, end: number): Buffer | undefined {
    const { broker, clientId, connectedMs } = this
    if (this.namesOriginUntilMs > 0 && broker.clock.nowMs() > this.namesOriginUntilMs) this.namesOriginUntilMs = 0
    if (this.namesOriginUntilMs === 0) return interceptIncoming(broker, this, source, start, end)
    const content = withMqttOrigin(source, start, end, { clientId, connectedMs, isWill: false })
    return interceptIncoming(broker, this, content, 0, content.length) ?? content
  }

  #createInbound(): Inbound {
    const inbound = new Inbound(this)
    if (this.#store !== undefined) inbound.useStore(this.#store, [])
    return inbound
  }

  #registerWill(): void {
    if (this.#requestedWill === undefined) return
    this.discardWill() // The will of an early CONNACK has a provisional `connectedMs`.
    const { content, delaySeconds } = this.#requestedWill
    const { space, session, connectedMs } = this
    const delayMs = 1000 * Math.min(delaySeconds, this.expirySeconds)
    this.#will = { space, content, delayMs, principal: session.principal, connectedMs }
    this.node.wills.connected(this.key, this.#will, session.grants)
  }

  #begin(claimed: ClaimedSession | undefined, resume: () => void): void {
    this.lacksQueue = claimed === undefined && this.expirySeconds > 0 && this.mayStoreSession
    this.#createParts(claimed, () => {
      this.#registerWill()
      this.#isAccepted = true
      this.fencedNodes = undefined
      this.sink.opened(claimed?.isPresent === true)
      this.#resume(claimed)
      resume()
    })
  }

  /** Replaces the parts of a session that lacked its queue, which are still unused. */
  #createParts(claimed: ClaimedSession | undefined, done: () => void): void {
    const store = claimed && new SessionStore(this.broker, this.node.notes, claimed.queue.uid, this)
    const subscriptions = new MqttSubscriptions(this, claimed && store && { ...claimed, store })
    this.#outbound = new Outbound(this, store)
    this.#subscriptions = subscriptions
    this.#queue = claimed?.queue
    if (claimed === undefined || store === undefined) {
      done()
      return
    }
    this.#store = store
    if (claimed.state.incoming.length > 0) this.#inbound ??= new Inbound(this)
    this.#inbound?.useStore(store, claimed.state.incoming)
    this.#source = new QueueSource(this, claimed.queue.uid, {
      termsFor: (message) => subscriptions.termsFor(message),
      confirmOwner: (done) => store.write([], done),
    })
    subscriptions.load(() => this.#source?.start(done))
  }

  #resume(claimed: ClaimedSession | undefined): void {
    const subscriptions = this.#subscriptions
    if (claimed === undefined || subscriptions === undefined) return
    const { queue, state } = claimed
    this.outbound.resume(state, subscriptions.all)
    subscriptions.joinGroups()
    const imported = sessionQueues(this).find(({ uid }) => uid !== queue.uid)
    if (imported === undefined) return
    this.#importedSource = new QueueSource(this, imported.uid, {
      termsFor: (message) => {
        const terms = subscriptions.termsFor(message)
        return terms && { ...terms, qos: 0 }
      },
    })
    this.#importedSource.start(() => {})
  }

  /** Runs a request after the earlier publishes, and holds later packets until it is answered. */
  #request<Outcome>(done: (outcome: Outcome) => void, run: (answer: (outcome: Outcome) => void) => void): void {
    if (!this.isOpen) return
    this.session.holdInput((resume) => {
      const start = (): void =>
        run((outcome) => {
          if (this.isOpen) done(outcome)
          resume()
        })
      if (this.#inbound === undefined) start()
      else this.#inbound.whenIdle(start)
    })
  }

  #publishLast(unsent: readonly Unsent[], publishesWill: boolean, done: () => void): void {
    const { publisher, wills } = this.node
    const [first, ...rest] = unsent
    const will = this.#will
    if (first !== undefined) {
      const next = (): void => this.#publishLast(rest, publishesWill, done)
      this.permissions.checkPublish(first.content, (decision) =>
        decision.ok ? publisher.publish(this.space, decision.value.content, next, first) : next(),
      )
      return
    }

    if (will === undefined || !publishesWill) {
      this.discardWill()
      done()
      return
    }

    wills.restore(this.key, will, () => {
      if (wills.of(this.key) === will) wills.disconnected(this.key, 1000 * this.expirySeconds, done)
      else done()
    })
  }

  #stopDeliveries(done: () => void): void {
    this.#outbound?.close()
    const parts = [this.#source, this.#importedSource].filter((source) => source !== undefined)
    whenAll(
      parts,
      (source, stopped) => source.stop(stopped),
      () => {
        if (this.#subscriptions === undefined) done()
        else this.#subscriptions.close(done)
      },
    )
  }

  /** Deletes a session that ends now, or stores the expiry interval of the DISCONNECT. */
  #settleExpiry(isChanged: boolean, done: () => void): void {
    const { metadata } = this.broker
    const queue = this.#queue && metadata.current.queueByUid(this.#queue.uid)
    const changes = queue !== undefined && isChanged ? [changeExpiry(queue, this.expirySeconds) ?? []].flat() : []
    const commands = queue !== undefined && this.expirySeconds === 0 ? sessionQueues(this).map(deletionOf) : changes
    const cause = this.expirySeconds === 0 ? 'session_ended' : undefined
    const propose = (command: Command, ended: () => void): void =>
      metadata.propose(command, ended, { actor: this.session.actor, cause })
    whenAll(this.#state === 'takenOver' ? [] : commands, propose, done)
  }
}
