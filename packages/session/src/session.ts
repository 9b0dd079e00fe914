/**
 * One user in one vhost: its channels, exclusive queues, rate limits and the effect of resource alarms.
 *
 * An alarm blocks a connection at the first sign of a publish; one that only consumes is never blocked (RabbitMQ: Blocked
 * Connections). Nothing more is read, and input that was already read waits in order.
 *
 * ALARM-1 A blocked connection that also consumes is still read, up to its allowance of input, because only consumers can
 * end an alarm. Its publishes wait in order, and the protocol lets the frames of consumers pass them.
 * ALARM-2 In AMQP 0-9-1 and STOMP, which define the order of a channel's frames, a settlement passes only publishes that
 * get a confirm. A worker that publishes without confirms and then acknowledges would otherwise lose its result if the
 * connection ended during the alarm.
 */

import type { Principal } from '@warren/auth'
import type { ConnectionFacts, RouteCache } from '@warren/broker'
import { type BasicProperties, tableLookup } from '@warren/codec'
import {
  type Cause,
  type ExchangeName,
  type RefusalOutcome,
  type RefusedClient,
  type RefusedMessage,
  type RefusedQueue,
  type Result,
  type UserName,
  type VhostName,
  WORK,
  type WorkSource,
} from '@warren/kernel'
import { type Actor, actorOf, FORWARDER_PROPERTY, type QueueRecord } from '@warren/model'
import type { Account, FlowGate, Lease, LimitSlot, MemoryRefusal } from '@warren/resources'
import type { ConnectionSink } from './connection-sink.ts'
import type { BrokerContext } from './node/broker-context.ts'
import type { ProtocolCounters } from './node/broker-counters.ts'
import type { SessionError } from './node/session-error.ts'
import { whenAll } from './node/when-all.ts'
import { contentError, fitError, sizeError } from './publishing/message-checks.ts'
import { declaredQueue } from './requests/access.ts'
import { type ChannelHost, ChannelScope, type ChannelSink } from './requests/channel-scope.ts'
import { Grants } from './requests/grants.ts'
import { Holdings } from './requests/holdings.ts'
import { RateThrottle } from './requests/rate-throttle.ts'
import { UsedLanes } from './requests/used-lanes.ts'
import { OpenChannel, type SessionChannel } from './session-channel.ts'
import { INPUT_ALLOWANCE_BYTES } from './transport/memory-guard.ts'
import type { Backpressure } from './transport/outbox.ts'
import type { Reading } from './transport/reading.ts'

/** A connection can always open a few channels and consumers and run a small transaction, whatever others have taken. */
const ALLOWANCE_BYTES = 65_536
/** The heap memory of a channel, in the session and its protocol. */
const CHANNEL_BYTES = 6_144

/** A session as protocols see it. */
export type Session = Pick<
  OpenSession,
  | 'user'
  | 'vhost'
  | 'account'
  | 'isBlocked'
  | 'alarmReason'
  | 'throttle'
  | 'isForwarder'
  | 'admitChannel'
  | 'holdsPublishes'
  | 'whenAlarmsEnd'
  | 'holdInputUntilAlarmsEnd'
  | 'lease'
  | 'holdMessage'
  | 'holdBytes'
  | 'takeSubscription'
  | 'checkContent'
  | 'checkFits'
  | 'hasQueue'
  | 'reachesMoreQueues'
  | 'hasExchange'
  | 'record'
>

/** Creates the admitted channel; the protocol calls it once, immediately. `number` appears in the channel's name. */
export type CreateChannel = (number: number, sink: ChannelSink) => SessionChannel

export interface SessionHost {
  readonly serial: number
  readonly name: string
  readonly sink: ConnectionSink
  readonly reading: Reading
  readonly account: Account
  readonly work: WorkSource
  readonly counters: ProtocolCounters
  readonly hasChannelRules: boolean
  readonly mayExceedNodeChannelLimit: boolean
  readonly countsTowardsLimits: boolean
  readonly identity: RefusedClient
  readonly peerHost: string
  readonly lastNackCause: Cause
  record: ChannelHost['record']
  /** Holds the input until `start` calls back, then runs `action`, unless the connection has closed. */
  wait<Value>(start: (resume: (value: Value) => void) => void, action: (value: Value) => void): void
}

/** The serial of the connection in an `ownerId`. */
export function serialOfOwner(ownerId: string): number {
  return Number(ownerId.slice(ownerId.lastIndexOf(':') + 1))
}

export class OpenSession implements ChannelHost {
  readonly serial: number
  readonly name: string
  readonly ownerId: string
  readonly user: UserName
  principal: Principal
  readonly grants: Grants
  readonly holdings = new Holdings()
  readonly usedLanes = new UsedLanes()
  readonly vhost: VhostName
  routes: RouteCache
  readonly output: Backpressure
  readonly account: Account
  readonly work: WorkSource
  readonly counters: ProtocolCounters
  readonly hasChannelRules: boolean
  readonly isForwarder: boolean
  readonly channels = new Set<OpenChannel>()
  isClosed = false
  isLost = false
  #actor: Actor | undefined = undefined
  /** The client has closed, and alarms no longer block its remaining input (FINISH-3). */
  isExemptFromAlarms = false
  readonly #broker: BrokerContext
  readonly #host: SessionHost
  /** Those of the channels that count towards the limits. Allocated with the first. */
  #channelSlots: Set<LimitSlot> | undefined = undefined
  #ownsQueues = false
  /** The wall time at which an alarm blocked the connection. */
  #blockedAtMs: number | undefined = undefined
  /** The alarm has also stopped the reading and processing of input. */
  #isInputBlocked = false
  /** Publishes that were read completely, and the size of their copies. */
  #blockedPublishes: (() => void)[] = []
  #blockedBytes = 0
  #throttle: RateThrottle | undefined = undefined

  constructor(broker: BrokerContext, host: SessionHost, principal: Principal, vhost: VhostName) {
    this.#broker = broker
    this.#host = host
    this.serial = host.serial
    this.name = host.name
    this.counters = host.counters
    this.hasChannelRules = host.hasChannelRules
    this.ownerId = `${broker.nodeId}:${broker.incarnation}:${host.serial}`
    this.user = principal.name
    this.principal = principal
    this.vhost = vhost
    this.grants = new Grants(broker.metadata, this)
    this.routes = broker.routesOf(vhost, principal)
    this.account = host.account
    this.work = host.work
    this.output = host.sink.output
    this.isForwarder = tableLookup(host.sink.facts().clientProperties, FORWARDER_PROPERTY) !== undefined
  }

  /** Created on first use, because most brokers have no rate limit. */
  get throttle(): RateThrottle {
    this.#throttle ??= new RateThrottle(this.#broker.meters, this)
    return this.#throttle
  }

  get isBlocked(): boolean {
    return this.#blockedAtMs !== undefined
  }

  get isConsuming(): boolean {
    if (this.#host.sink.isConsuming === true) return true
    for (const channel of this.channels) if (channel.consumerCount > 0) return true
    return false
  }

  /** Other clients may be waiting for the session's subscriptions, unacknowledged messages or exclusive queues. */
  get holdsQueues(): boolean {
    return this.#ownsQueues || this.isConsuming || [...this.channels].some((each) => each.unackedSources().length > 0)
  }

  /** A queue of which the session has an unacknowledged delivery, if any. */
  get unackedQueue(): RefusedQueue | undefined {
    return [...this.channels].flatMap((channel) => channel.unackedSources())[0]?.queue.record
  }

  /** Blocked, and not read any more, unlike a blocked connection that may still acknowledge deliveries. */
  get isInputBlocked(): boolean {
    return this.#isInputBlocked
  }

  get blockedBytes(): number {
    return this.#blockedBytes
  }

  /** A request or publish waits for its turn or for a rate limit. */
  get isPaced(): boolean {
    return this.#throttle?.reason !== undefined || [...this.channels].some(({ waits }) => waits.awaitsTurn)
  }

  /** Hot path. Why an alarm of a node or of the vhost would block a publish; undefined if none would. */
  get alarmReason(): string | undefined {
    return this.isExemptFromAlarms ? undefined : this.#broker.alarms.reasonFor(this.vhost)
  }

  get blockFacts(): ConnectionFacts['blocked'] {
    const sinceMs = this.#blockedAtMs
    return sinceMs === undefined ? undefined : { sinceMs, reason: this.alarmReason ?? '' }
  }

  /** Checks the node's and the user's channel limits. The user's limit is cluster-wide, so the input may be held. */
  admitChannel(done: (create: CreateChannel) => void): void {
    const { config, counters, connectionLimiter, metadata, nodeId } = this.#broker
    const { sink, mayExceedNodeChannelLimit } = this.#host
    const isLimited = this.hasChannelRules && this.#host.countsTowardsLimits
    const max = isLimited && !mayExceedNodeChannelLimit ? config.channelsPerNodeMax : undefined
    this.#broker.turn.scheduler.charge(WORK.request)
    if (max !== undefined && counters.limitedChannels >= max) {
      sink.refused({ kind: 'nodeChannelLimit', node: metadata.current.member(nodeId)?.name ?? nodeId, max })
      return
    }
    const taken = this.takeSubscription(CHANNEL_BYTES)
    if (!taken.ok) {
      sink.refused(taken.error)
      return
    }
    const lease = taken.value
    const slot = connectionLimiter.createSlot(isLimited ? [{ what: 'channels', kind: 'user', name: this.user }] : [])
    const create: CreateChannel = (number, channelSink) => {
      const channel = new OpenChannel(new ChannelScope(this.#broker, this, number, channelSink), () => {
        this.channels.delete(channel)
        lease.release()
        this.#leaveChannelSlot(slot)
      })
      if (isLimited && this.#host.countsTowardsLimits) {
        this.#channelSlots ??= new Set()
        this.#channelSlots.add(slot)
        counters.limitedChannels += 1
      } else slot.leave() // A connection without a transport counts towards no limit.
      this.channels.add(channel)
      return channel
    }
    if (slot.enterIfUnlimited()) {
      done(create)
      return
    }
    this.#host.wait<{ readonly max: number } | undefined>(
      (resume) =>
        slot.enter((full) => {
          if (this.isClosed) slot.leave()
          if (this.isClosed || full !== undefined) lease.release()
          resume(full)
        }),
      (full) =>
        full === undefined ? done(create) : sink.refused({ kind: 'userChannelLimit', user: this.user, max: full.max }),
    )
  }

  /** The client that needs these places may be the one that ends an alarm. */
  leaveChannelLimits(): void {
    for (const slot of this.#channelSlots ?? []) this.#leaveChannelSlot(slot)
  }

  #leaveChannelSlot(slot: LimitSlot): void {
    const wasCounted = this.#channelSlots?.delete(slot) === true
    if (wasCounted) this.#broker.counters.limitedChannels -= 1
    slot.leave()
  }

  /** According to this node's metadata, which may be slightly behind. */
  hasQueue(name: string): boolean {
    return declaredQueue(this.#broker.metadata.current, this.vhost, name) !== undefined
  }

  /** Like `hasQueue`. */
  hasExchange(name: string): boolean {
    return this.#broker.metadata.current.exchange(this.vhost, name as ExchangeName) !== undefined
  }

  /** Whether any of `otherKeys` is routed to a queue to which `routingKey` is not. Like `hasQueue`. */
  reachesMoreQueues(exchange: string, routingKey: string, otherKeys: readonly string[]): boolean {
    const { router } = this.#broker.metadata.current
    const route = (extraKeys?: readonly string[]): readonly QueueRecord[] => {
      const queues: QueueRecord[] = []
      router.route(this.vhost, exchange as ExchangeName, routingKey, () => undefined, queues, extraKeys)
      return queues
    }
    const reached = new Set(route().map(({ uid }) => uid))
    return route(otherKeys).some(({ uid }) => !reached.has(uid))
  }

  /** The error if a message of this size can never fit the node's memory. A protocol asks before it reads the message. */
  checkFits(bytes: number): SessionError | undefined {
    return fitError(this.account, bytes)
  }

  /** The error with which a publish of this content would be refused, so that a batch can be checked beforehand. */
  checkContent(properties: BasicProperties, bodyBytes: number): SessionError | undefined {
    return sizeError(this.#broker, bodyBytes) ?? contentError(this.principal, properties)
  }

  /**
   * Hot path. Returns true, and blocks the connection, during an alarm. Publishing calls it; a protocol calls it too for
   * each part of an incomplete message, so that the rest is not read.
   */
  holdsPublishes(): boolean {
    if (this.#isInputBlocked) return true
    const reason = this.alarmReason
    if (reason === undefined) return false

    const wasBlocked = this.isBlocked
    this.#blockedAtMs ??= this.#broker.clock.wallMs()
    if (!this.#staysReadable()) this.holdInputUntilAlarmsEnd()
    if (!wasBlocked) this.#host.sink.blocked(reason)
    return true
  }

  /** The connection must be blocked. `bytes` is the size of the input that the action retains. */
  whenAlarmsEnd(action: () => void, bytes = 0): void {
    this.#blockedPublishes.push(action)
    this.#blockedBytes += bytes
  }

  /** Stops the input of a blocked connection, even if it consumes. */
  holdInputUntilAlarmsEnd(): void {
    if (this.#isInputBlocked) return
    this.#isInputBlocked = true
    this.#host.reading.setWaiting('alarm', true)
    this.#host.sink.holdInput()
  }

  /** A blocked connection that also consumes is still read, because only consumers can end an alarm. */
  #staysReadable(): boolean {
    const { account } = this
    const bytes = this.#blockedBytes + account.bytesOf('input')
    if (bytes > INPUT_ALLOWANCE_BYTES || account.isFull('input')) return false
    return this.isConsuming
  }

  alarmsEnded(): void {
    if (this.#blockedAtMs === undefined) return
    const { reading, sink } = this.#host
    const wasInputBlocked = this.#isInputBlocked
    this.#blockedAtMs = undefined
    this.#isInputBlocked = false
    this.#blockedBytes = 0
    sink.blocked(undefined)
    for (const publish of this.#blockedPublishes.splice(0)) publish()
    if (!wasInputBlocked) return
    sink.resumeInput()
    reading.setWaiting('alarm', this.#isInputBlocked) // The resumed input may have met a new alarm.
  }

  /** An empty lease for unfinished work, which `holdBytes` enlarges. */
  lease(use: 'input' | 'transaction'): Lease {
    return this.account.lease(use, ALLOWANCE_BYTES)
  }

  /** `holdBytes` for a message or a part of one. During an alarm it also blocks the connection, so no more follows. */
  holdMessage(lease: Lease, bytes: number): SessionError | undefined {
    if (this.holdsPublishes() && lease.use === 'transaction') this.#blockedBytes += bytes
    return this.holdBytes(lease, bytes)
  }

  /**
   * Enlarges a lease for unfinished work, or leaves it unchanged and returns the refusal. Input is never refused for the
   * node's share, because `MemoryGuard` stops reading instead. A transaction's message of any size is accepted while
   * the share has room.
   */
  holdBytes(lease: Lease, bytes: number): SessionError | undefined {
    const { account } = this
    const max = this.#broker.config.unfinishedBytesMax
    // Frames that wait behind a commit must not count against it.
    const heldBytes = account.bytesOf('transaction') + (lease.use === 'input' ? account.bytesOf('input') : 0)
    return heldBytes + bytes > max ? { kind: 'bufferLimit', max } : lease.growUnlessFull(bytes)
  }

  /** The lease for a channel, consumer, link or subscription. */
  takeSubscription(bytes: number): Result<Lease, MemoryRefusal> {
    return this.account.take('subscription', bytes, ALLOWANCE_BYTES)
  }

  waitAtGate(gate: FlowGate): void {
    this.#host.reading.waitAtGate(gate)
  }

  /** Holds the connection's input until `start` calls back. */
  holdInput(start: (resume: () => void) => void): void {
    this.#host.wait<void>(start, () => {})
  }

  /** The metadata may now hold an exclusive queue that has to be deleted with this session. */
  ownsQueue(): void {
    this.#ownsQueues = true
  }

  closeConnection(reason: string, cause: Cause): void {
    if (!this.isClosed) this.#host.sink.forceClose(reason, cause)
  }

  get lastNackCause(): Cause {
    return this.#host.lastNackCause
  }

  get actor(): Actor {
    if (this.#actor === undefined) {
      const { protocol, connection, name: client } = this.identity
      this.#actor = actorOf({ user: this.user, protocol, address: this.#host.peerHost, connection, client })
    }
    return this.#actor
  }

  get identity(): RefusedClient {
    return this.#host.identity
  }

  record(
    cause: Cause,
    outcome: Exclude<RefusalOutcome, 'close'>,
    detail?: string,
    queue?: RefusedQueue,
    message?: RefusedMessage,
  ): void {
    this.#host.record(cause, outcome, detail, queue, message)
  }

  /**
   * Aborts all channels. `done` is called when their queues have responded, their records are delivered (CLOSE-1), and
   * the exclusive queues are deleted. `isLost`: the transport has closed without the protocol's close.
   */
  close(done?: () => void, isLost = false): void {
    this.isClosed = true
    this.isLost = isLost
    this.#blockedAtMs = undefined
    this.#isInputBlocked = false
    this.#blockedPublishes = []
    this.#throttle?.close()
    this.routes.connectionClosed()
    const abortChannels = (ended: () => void): void =>
      OpenChannel.abortAll([...this.channels], () => {
        if (done !== undefined) this.usedLanes.whenDelivered(this.#broker.directory, ended)
      })
    const deleteQueues = (ended: () => void): void => this.#broker.releaseOwner(this.ownerId, ended, this.actor)
    const steps = this.#ownsQueues ? [abortChannels, deleteQueues] : [abortChannels]
    this.#ownsQueues = false
    whenAll(steps, (step, ended) => step(ended), done ?? (() => {}))
  }
}
