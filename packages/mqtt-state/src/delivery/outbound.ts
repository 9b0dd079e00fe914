/**
 * The messages on their way to one MQTT client, in order. A message is sent at once if the client can take it, and waits
 * in a backlog otherwise, as a position in the message log. A queue offers messages only while the client has capacity.
 * The node's hub offers them all, so the backlog has a limit: beyond it a QoS 0 delivery is dropped, and any other ends
 * the connection.
 */

import { NO_TTL, type Timer, type Timers, type VhostName } from '@warren/kernel'
import {
  ALREADY_HELD,
  type Backpressure,
  type BrokerCounters,
  type ChannelTotals,
  sizeEstimateOf,
} from '@warren/session'
import type { SessionStore } from '../cluster/session-store.ts'
import type { SessionState } from '../leader/session-notes.ts'
import type { MqttDelivery, MqttEnd, MqttSink, Qos } from '../rules/contract.ts'
import type { HostSession } from '../rules/host-session.ts'
import { Flights, IN_FLIGHT_MAX, type Origin } from './flights.ts'
import type { OfferedMessage, Terms, Waiting } from './offered-message.ts'
import type { RetainedSnapshots } from './retained-snapshots.ts'
import type { NodeWaitingMessages, WaitingMessages } from './waiting-messages.ts'

/** For messages that were published at QoS 0, whose publishers prefer new values to old ones. */
const QOS0_BACKLOG_BYTES_MAX = 4 * 1024 ** 2
/** A client may have this much even while the node's share for backlogs is used up, so that only slow ones are closed. */
const SMALL_BACKLOG_BYTES = 65_536
/** Counts towards a client's limit for each message, so that the limit also bounds the number of small ones. */
const WAITING_OVERHEAD_BYTES = 256
/** Above this, a queue keeps its further messages. */
const QUEUED_BACKLOG_BYTES_MAX = 262_144
/** Limits a persistent session's window for QoS 2, and so the number of ids to release after a split (FLIGHT-3). */
const RECORDED_IN_FLIGHT_MAX = 256
/** Some clients ignore a PUBREL for an id that they do not hold. Their deliveries continue after this time. */
const UNKNOWN_ID_TIMEOUT_MS = 10_000

/** Shared by all clients of a node. */
export class DeliveryTotals {
  /** QoS 0 messages that a slow client missed. */
  dropped = 0
  slowClientsClosed = 0
  readonly delivery: { -readonly [Field in keyof MqttDelivery]: MqttDelivery[Field] } = {
    packetId: 0,
    qos: 0,
    isDuplicate: false,
    retain: false,
    subscriptionIds: [],
    ttlLeftMs: NO_TTL,
  }
  readonly #counters: BrokerCounters
  #counts: ChannelTotals | undefined = undefined

  constructor(counters: BrokerCounters) {
    this.#counters = counters
  }

  /** MQTT deliveries belong to no channel. The protocol appears in the metrics only once it is used. */
  get counts(): ChannelTotals {
    this.#counts ??= this.#counters.of('mqtt').closedChannels
    return this.#counts
  }
}

interface Receiver {
  readonly broker: { readonly timers: Timers }
  readonly sink: MqttSink
  readonly output: Backpressure
  readonly receiveMaximum: number
  readonly backlogBytesMax: number
  readonly qos0BacklogMax: number | undefined
  readonly node: { readonly totals: DeliveryTotals; readonly waiting: NodeWaitingMessages }
  readonly space: { readonly vhost: VhostName }
  readonly isOpen: boolean
  readonly session: Pick<HostSession, 'record'>
  end(reason: MqttEnd): void
  /** Counts the waiting messages that no queue holds against the quotas. `bytes` is negative when one leaves. */
  countBacklog(bytes: number): void
  /** The `max-length-bytes` of the client's user, while it is used up. */
  readonly exhaustedUserLimit?: number | undefined
  /** `hasCapacity` may be true again. */
  capacityReturned(): void
}

export class Outbound {
  readonly flights: Flights
  /** Undefined until the client has subscribed with retained messages. */
  snapshots: RetainedSnapshots | undefined = undefined
  readonly #receiver: Receiver
  readonly #store: SessionStore | undefined
  readonly #totals: DeliveryTotals
  readonly #waiting: WaitingMessages
  readonly #inFlightMax: number
  #backlog: (Waiting | undefined)[] = []
  #head = 0
  #backlogBytes = 0
  /** Defined while retained messages are replayed: they go first, and the backlog waits. The next one is the last. */
  #retained: Waiting[] | undefined = undefined
  #retainedSent: (() => void) | undefined = undefined
  /** Messages with their packet ids, which go before all others once those ids are recorded. The next one is the last. */
  #numbered: (readonly [Waiting, number])[] | undefined = undefined
  #isRecording = false
  /** The next message is being read from disk. */
  #isFetching = false
  /** The client may hold packet ids from the other side of a partition, and they are not released yet. */
  #hasUnknownIds = false
  #releaseTimer: Timer | undefined = undefined

  constructor(receiver: Receiver, store: SessionStore | undefined) {
    this.#receiver = receiver
    this.#store = store
    this.#totals = receiver.node.totals
    this.#waiting = receiver.node.waiting.of(receiver.space.vhost)
    this.#inFlightMax = Math.min(receiver.receiveMaximum, IN_FLIGHT_MAX)
    this.flights = new Flights(receiver.sink, store, RECORDED_IN_FLIGHT_MAX)
  }

  /** Whether `queue` may offer another message. */
  hasCapacity(queue?: Origin['queue']): boolean {
    const pending = this.flights.count + this.#backlog.length - this.#head
    return (
      pending < this.#inFlightMax &&
      this.#backlogBytes < QUEUED_BACKLOG_BYTES_MAX &&
      this.#numbered === undefined &&
      this.#receiver.output.hasCapacity(isRemote(queue) ? ALREADY_HELD : undefined, pending === 0)
    )
  }

  /** As in `ConsumerSink`. */
  get bodies(): Receiver['output']['bodies'] {
    return this.#receiver.output.bodies
  }

  /** As in `ConsumerSink`. */
  windowBytes(nextBytes: number): number {
    return this.#receiver.output.windowBytes?.(nextBytes, this.flights.count === 0) ?? Number.POSITIVE_INFINITY
  }

  /** Continues a persistent session. A client without QoS 2 may not implement PUBREL, so it gets none until it needs one. */
  resume({ outgoing, hasUnknownIds }: SessionState, subscriptions: Iterable<{ readonly qos: Qos }>): void {
    this.flights.resume(outgoing)
    if (hasUnknownIds !== true) {
      if (outgoing.length > 0) this.#watchReleases()
      return
    }
    this.#hasUnknownIds = true
    if (outgoing.length > 0 || [...subscriptions].some(({ qos }) => qos === 2)) this.#releaseUnknownIds()
  }

  /** The length of the backlog and its first messages. For operators. */
  peek(limit: number): { readonly count: number; readonly first: readonly Waiting[] } {
    const first = this.#backlog.slice(this.#head, this.#head + limit).filter((message) => message !== undefined)
    return { count: this.#backlog.length - this.#head, first }
  }

  /** Hot path. */
  offer(message: OfferedMessage, terms: Terms, origin: Origin | undefined, isRedelivered: boolean): void {
    const { content, ttlLeftMs } = message
    const snapshots = content.retain && !isRedelivered ? this.snapshots : undefined
    if (snapshots?.skips(message, terms, origin) === true) {
      this.#receiver.session.record('superseded', 'drop')
      origin?.queue.settle(origin.index, 'ack')
      return
    }

    const qos = Math.min(content.qos, terms.qos) as Qos
    const retain = content.retain && terms.retainAsPublished
    const isDuplicate = isRedelivered && qos > 0
    const isClear = this.#head === this.#backlog.length && this.#retained === undefined && this.#numbered === undefined
    if (isClear && this.#canSend(qos, message.end - message.start, origin) && !this.#needsRecord(qos)) {
      const { delivery } = this.#totals
      delivery.packetId = qos === 0 ? 0 : this.flights.begin(qos, origin)
      delivery.qos = qos
      delivery.isDuplicate = isDuplicate
      delivery.retain = retain
      delivery.subscriptionIds = terms.subscriptionIds
      delivery.ttlLeftMs = ttlLeftMs
      this.#deliver(message.source, message.start, message.end, origin)
    } else if (origin !== undefined || this.#admits(qos, content.qos)) {
      const waiting = this.#waiting.holdOffered(message, qos, retain, terms.subscriptionIds, origin, isDuplicate)
      this.#backlog.push(waiting)
      snapshots?.held(waiting, message, terms, origin)
      this.#countBacklog(waiting, 1)
      if (isClear && this.#needsRecord(qos)) this.#sendWaiting()
    }
  }

  /** Holds the backlog until `endRetained`, and sends these messages meanwhile. */
  sendRetained(messages: readonly Waiting[], sent: () => void): void {
    this.#retained = messages.map((message) => this.#waiting.hold(message)).reverse()
    this.#retainedSent = sent
    this.drain()
  }

  endRetained(): void {
    this.#retained = undefined
    this.drain()
  }

  /** Hot path. Call it whenever the client may be able to take more. */
  drain(): void {
    if (this.#head < this.#backlog.length || this.#retained !== undefined || this.#numbered !== undefined)
      this.#sendWaiting()
    this.#receiver.capacityReturned()
  }

  /** Forgets the waiting messages of a consumer that has ended. Their queue delivers them again. */
  withdraw(isWithdrawn: (origin: Origin | undefined) => boolean): void {
    this.#removeFromBacklog(({ origin }) => isWithdrawn(origin), 'return')
  }

  /** Drops the live copies of messages that a retained snapshot already covers. */
  skip(messages: ReadonlySet<Waiting>): void {
    if (messages.size > 0) this.#removeFromBacklog((message) => messages.has(message), 'ack')
  }

  #removeFromBacklog(isRemoved: (message: Waiting) => boolean, outcome: 'ack' | 'return'): void {
    const waiting = this.#backlog.slice(this.#head)
    this.#backlog = []
    this.#head = 0
    for (const message of waiting) {
      if (message === undefined) continue
      if (!isRemoved(message)) this.#backlog.push(message)
      else {
        this.#countBacklog(message, -1)
        this.#waiting.release(message)
        if (outcome === 'ack') this.#receiver.session.record('superseded', 'drop')
        message.origin?.queue.settle(message.origin.index, outcome)
      }
    }
  }

  close(): void {
    this.#releaseTimer?.cancel()
    this.flights.close()
    this.withdraw(() => true)
    for (const message of this.#retained?.splice(0) ?? []) this.#waiting.release(message)
    for (const [message] of this.#numbered?.splice(0) ?? []) this.#waiting.release(message)
  }

  /** FLIGHT-3 in flights.ts. */
  #releaseUnknownIds(): void {
    if (!this.#hasUnknownIds) return
    this.#hasUnknownIds = false
    this.flights.releasePool()
    this.#watchReleases()
  }

  /** FLIGHT-4 in flights.ts. Called at most once. */
  #watchReleases(): void {
    const timedOut = this.flights.watchReleases()
    this.#releaseTimer = this.#receiver.broker.timers.after(UNKNOWN_ID_TIMEOUT_MS, () => {
      if (!this.#receiver.isOpen) return
      timedOut()
      this.drain()
    })
  }

  #countBacklog({ bytes, origin }: Waiting, sign: 1 | -1): void {
    this.#backlogBytes += sign * (bytes + WAITING_OVERHEAD_BYTES)
    if (origin === undefined) this.#receiver.countBacklog(sign * bytes)
  }

  #canSend(qos: Qos, bytes: number, origin: Origin | undefined): boolean {
    const max = this.#needsRecord(qos) ? Math.min(this.#inFlightMax, RECORDED_IN_FLIGHT_MAX) : this.#inFlightMax
    const isIdle = qos > 0 && this.flights.count === 0
    const next = isRemote(origin?.queue) ? ALREADY_HELD : sizeEstimateOf(bytes)
    return (qos === 0 || this.flights.count < max) && this.#receiver.output.hasCapacity(next, isIdle)
  }

  #needsRecord(qos: Qos): boolean {
    return qos === 2 && this.#store !== undefined
  }

  #admits(qos: Qos, publishedQos: Qos): boolean {
    const { backlogBytesMax, qos0BacklogMax, output } = this.#receiver
    const isCounted = publishedQos === 0 && qos0BacklogMax !== undefined
    const hasTooMany = isCounted && this.#backlog.length - this.#head >= qos0BacklogMax && !output.hasCapacity()
    const max = publishedQos === 0 && !isCounted ? Math.min(QOS0_BACKLOG_BYTES_MAX, backlogBytesMax) : backlogBytesMax
    const isNodeFull = this.#backlogBytes >= SMALL_BACKLOG_BYTES && this.#waiting.refusal !== undefined
    const userMax = this.#backlogBytes >= SMALL_BACKLOG_BYTES ? this.#receiver.exhaustedUserLimit : undefined
    if (this.#backlogBytes < max && !isNodeFull && !hasTooMany && userMax === undefined) return true

    if (qos === 0) {
      this.#totals.dropped += 1
      this.#receiver.session.record('slowSubscriber', 'drop')
    } else {
      this.#totals.slowClientsClosed += 1
      this.#receiver.end(
        (isNodeFull ? this.#waiting.refusal : undefined) ?? { kind: 'backlogLimit', max: userMax ?? max },
      )
    }
    return false
  }

  #sendWaiting(): void {
    if (!this.#sendNumbered()) return
    let batch: (readonly [Waiting, number])[] | undefined
    for (let message = this.#takeNext(); message !== undefined; message = this.#takeNext()) {
      const { qos, origin } = message
      const packetId = qos === 0 ? 0 : this.flights.begin(qos, origin)
      if (this.#needsRecord(qos)) batch ??= []
      if (batch === undefined) this.#send(message, packetId)
      else batch.push([message, packetId])
    }
    if (batch !== undefined) this.#record(batch)
    const sent = this.#retainedSent
    if (sent === undefined || this.#retained?.length !== 0) return
    this.#retainedSent = undefined
    sent()
  }

  /** Returns true if none is left. */
  #sendNumbered(): boolean {
    for (let next = this.#numbered?.at(-1); next !== undefined; next = this.#numbered?.at(-1)) {
      if (this.#isRecording || !this.#canSend(0, next[0].bytes, next[0].origin) || !this.#isReadable(next[0]))
        return false
      this.#numbered?.pop()
      this.#send(...next)
    }
    this.#numbered = undefined
    return true
  }

  /** Undefined unless the next message can be sent now. */
  #takeNext(): Waiting | undefined {
    const message = this.#retained === undefined ? this.#backlog[this.#head] : this.#retained.at(-1)
    if (message?.qos === 2) this.#releaseUnknownIds()
    if (
      message === undefined ||
      !this.#canSend(message.qos, message.bytes, message.origin) ||
      !this.#isReadable(message)
    )
      return undefined
    if (this.#retained !== undefined) return this.#retained.pop()
    this.#backlog[this.#head] = undefined
    this.#head += 1
    if (this.#head * 2 >= this.#backlog.length) {
      this.#backlog = this.#backlog.slice(this.#head)
      this.#head = 0
    }
    this.#countBacklog(message, -1)
    return message
  }

  /** Starts to read a message that is paged out. A damaged one ends the connection, so that the client notices the gap. */
  #isReadable({ position }: Waiting): boolean {
    const { messageLog } = this.#waiting
    if (!this.#receiver.isOpen) return false
    if (messageLog.isInMemory(position)) return true
    if (messageLog.damage.has(position)) this.#receiver.end({ kind: 'damagedMessage' })
    else if (!this.#isFetching) this.#fetch(position)
    return false
  }

  #fetch(position: Waiting['position']): void {
    this.#isFetching = true
    this.#waiting.messageLog.fetch(position, () => {
      this.#isFetching = false
      if (this.#receiver.isOpen) this.drain()
    })
  }

  /** FLIGHT-2 in flights.ts. */
  #record(batch: readonly (readonly [Waiting, number])[]): void {
    const changes = batch
      .filter(([{ qos }]) => qos === 2)
      .map(([{ origin }, packetId]) => ({ kind: 'sent', packetId, index: origin?.index ?? 0 }) as const)
    this.#numbered = batch.toReversed()
    this.#isRecording = true
    this.#store?.write(changes, (missing) => {
      const gone = new Set(missing)
      const isGone = ([{ qos, origin }]: readonly [Waiting, number]): boolean =>
        qos === 2 && gone.has(origin?.index ?? 0)
      this.#isRecording = false
      this.#numbered = this.#numbered?.filter((each) => !isGone(each))
      for (const [message, packetId] of batch.filter(isGone)) {
        this.#waiting.release(message)
        if (message.isDuplicate)
          this.flights.received(packetId, false) // The client may still hold the id.
        else this.flights.cancel(packetId, 'ack')
      }
      this.drain()
    })
  }

  #send(message: Waiting, packetId: number): void {
    const { messageLog, clock } = this.#waiting
    const { expiresAtMs } = message
    const { delivery } = this.#totals
    delivery.packetId = packetId
    delivery.qos = message.qos
    delivery.isDuplicate = message.isDuplicate
    delivery.retain = message.retain
    delivery.subscriptionIds = message.subscriptionIds
    delivery.ttlLeftMs = expiresAtMs === Number.POSITIVE_INFINITY ? NO_TTL : Math.max(0, expiresAtMs - clock.nowMs())
    messageLog.locate(message.position)
    const { buffer, contentStart, contentEnd } = messageLog.located
    this.#deliver(buffer, contentStart, contentEnd, message.origin, delivery.ttlLeftMs === 0)
    this.#waiting.release(message)
  }

  #deliver(source: Buffer, start: number, end: number, origin: Origin | undefined, isExpired = false): void {
    const { delivery } = this.#totals
    const { packetId, qos, isDuplicate } = delivery
    const isSent = !isExpired && this.#receiver.sink.deliver(delivery, source, start, end)
    if (isSent) {
      const { counts } = this.#totals
      if (qos === 0) counts.deliveredNoAck += 1
      else counts.delivered += 1
      if (isDuplicate) counts.redelivered += 1
    } else if (origin === undefined) {
      // A queue records the messages that are discarded to it.
      this.#receiver.session.record(isExpired ? 'messageExpired' : 'messageTooLarge', 'drop')
    }
    if (qos === 0) origin?.queue.settle(origin.index, isSent ? 'ack' : 'discard')
    else if (isSent) return
    else if (qos === 2 && isDuplicate)
      this.flights.received(packetId, false) // The client may still hold the id.
    else this.flights.cancel(packetId, 'discard')
  }
}

/** The deliveries of such a queue are charged as output when they arrive, so they must not wait for that share. */
function isRemote(queue: Origin['queue'] | undefined): boolean {
  return queue !== undefined && queue.kind !== 'local'
}
