/**
 * The messages on their way to one MQTT client, in order. A message is sent at once if the client can take it, and waits
 * in a backlog otherwise. A queue offers messages only while the client has capacity. The node's hub offers them all, so
 * the backlog has limits: beyond them QoS 0 messages are dropped, and a QoS 1 or 2 message ends the connection.
 */
import { type Clock, NO_TTL } from '@warren/kernel'
import type { BrokerCounters, ChannelTotals } from '../../node/broker-counters.ts'
import type { Backpressure } from '../../transport/outbox.ts'
import type { SessionStore } from '../cluster/session-store.ts'
import type { MqttDelivery, MqttEnd, MqttSink, Qos } from '../rules/contract.ts'
import { Flights, IN_FLIGHT_MAX, type Origin } from './flights.ts'
import type { OfferedMessage, Terms } from './offered-message.ts'

const BACKLOG_BYTES_MAX = 16 * 1024 ** 2
const QOS0_BACKLOG_BYTES_MAX = 4 * 1024 ** 2
/** Above this total, each client of the node may have only the small backlog. */
const NODE_BACKLOG_BYTES_MAX = 256 * 1024 ** 2
const SMALL_BACKLOG_BYTES = 65_536
/** The memory of a waiting message besides its content. */
const WAITING_OVERHEAD_BYTES = 256
const POOLED_BACKLOG_BYTES_MAX = 262_144

/** Shared by all clients of a node. */
export class DeliveryTotals {
  backlogBytes = 0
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

export interface Waiting {
  readonly content: Buffer
  readonly qos: Qos
  readonly retain: boolean
  readonly subscriptionIds: readonly number[]
  /** By `Clock.nowMs`; Infinity for a message that does not expire. */
  readonly expiresAtMs: number
  readonly origin: Origin | undefined
  readonly isDuplicate: boolean
}

interface Receiver {
  readonly sink: MqttSink
  readonly output: Backpressure
  readonly receiveMaximum: number
  readonly isOpen: boolean
  end(reason: MqttEnd): void
  /** `hasCapacity` may be true again. */
  capacityReturned(): void
}

export class Outbound {
  readonly flights: Flights
  readonly #receiver: Receiver
  readonly #store: SessionStore | undefined
  readonly #totals: DeliveryTotals
  readonly #clock: Clock
  readonly #inFlightMax: number
  #backlog: (Waiting | undefined)[] = []
  #head = 0
  #backlogBytes = 0
  /** Defined while retained messages are replayed: they go first, and the backlog waits. The next one is the last. */
  #retained: Waiting[] | undefined = undefined
  #retainedSent: (() => void) | undefined = undefined
  /** The packet ids of a batch are being recorded, and nothing may overtake it. */
  #isRecording = false

  constructor(receiver: Receiver, store: SessionStore | undefined, totals: DeliveryTotals, clock: Clock) {
    this.flights = new Flights(receiver.sink, store)
    this.#receiver = receiver
    this.#store = store
    this.#totals = totals
    this.#clock = clock
    this.#inFlightMax = Math.min(receiver.receiveMaximum, IN_FLIGHT_MAX)
  }

  get hasCapacity(): boolean {
    const pending = this.flights.count + this.#backlog.length - this.#head
    return (
      pending < this.#inFlightMax &&
      this.#backlogBytes < POOLED_BACKLOG_BYTES_MAX &&
      this.#receiver.output.hasCapacity()
    )
  }

  /** Hot path. */
  offer(message: OfferedMessage, terms: Terms, origin: Origin | undefined, isRedelivered: boolean): void {
    const { content, ttlLeftMs } = message
    const qos = Math.min(content.qos, terms.qos) as Qos
    const retain = content.retain && terms.retainAsPublished
    const isDuplicate = isRedelivered && qos > 0
    const isClear = this.#head === this.#backlog.length && this.#retained === undefined && !this.#isRecording
    if (isClear && this.#canSend(qos) && !this.#needsRecord(qos)) {
      const { delivery } = this.#totals
      delivery.packetId = qos === 0 ? 0 : this.flights.begin(qos, origin)
      delivery.qos = qos
      delivery.isDuplicate = isDuplicate
      delivery.retain = retain
      delivery.subscriptionIds = terms.subscriptionIds
      delivery.ttlLeftMs = ttlLeftMs
      this.#deliver(message.source, message.start, message.end, origin)
    } else if (origin !== undefined || this.#admits(qos)) {
      const copy = message.copy(this.#backlogBytes < POOLED_BACKLOG_BYTES_MAX)
      const expiresAtMs = ttlLeftMs === NO_TTL ? Number.POSITIVE_INFINITY : this.#clock.nowMs() + ttlLeftMs
      const { subscriptionIds } = terms
      this.#backlog.push({ content: copy, qos, retain, subscriptionIds, expiresAtMs, origin, isDuplicate })
      this.#count(copy.length + WAITING_OVERHEAD_BYTES)
      if (isClear && this.#needsRecord(qos)) this.#sendWaiting()
    }
  }

  /** Holds the backlog until `endRetained`, and sends these messages meanwhile. */
  sendRetained(messages: readonly Waiting[], sent: () => void): void {
    this.#retained = messages.toReversed()
    this.#retainedSent = sent
    this.drain()
  }

  endRetained(): void {
    this.#retained = undefined
    this.drain()
  }

  /** Hot path. Call it whenever the client may be able to take more. */
  drain(): void {
    if (this.#head < this.#backlog.length || this.#retained !== undefined) this.#sendWaiting()
    this.#receiver.capacityReturned()
  }

  /** Forgets the waiting messages of a consumer that has ended. Their queue delivers them again. */
  withdraw(isWithdrawn: (origin: Origin | undefined) => boolean): void {
    const waiting = this.#backlog.slice(this.#head)
    this.#backlog = []
    this.#head = 0
    for (const message of waiting) {
      if (message === undefined) continue
      if (!isWithdrawn(message.origin)) this.#backlog.push(message)
      else {
        this.#count(-message.content.length - WAITING_OVERHEAD_BYTES)
        message.origin?.queue.settle(message.origin.index, 'return')
      }
    }
  }

  close(): void {
    this.flights.close()
    this.withdraw(() => true)
  }

  #canSend(qos: Qos): boolean {
    return (qos === 0 || this.flights.count < this.#inFlightMax) && this.#receiver.output.hasCapacity()
  }

  #needsRecord(qos: Qos): boolean {
    return qos === 2 && this.#store !== undefined
  }

  #admits(qos: Qos): boolean {
    const totals = this.#totals
    const ownMax = qos === 0 ? QOS0_BACKLOG_BYTES_MAX : BACKLOG_BYTES_MAX
    if (this.#backlogBytes < (totals.backlogBytes < NODE_BACKLOG_BYTES_MAX ? ownMax : SMALL_BACKLOG_BYTES)) return true
    if (qos === 0) totals.dropped += 1
    else {
      totals.slowClientsClosed += 1
      this.#receiver.end({ kind: 'backlogLimit' })
    }
    return false
  }

  #count(bytes: number): void {
    this.#backlogBytes += bytes
    this.#totals.backlogBytes += bytes
  }

  #sendWaiting(): void {
    let batch: (readonly [Waiting, number])[] | undefined
    for (let message = this.#takeNext(); message !== undefined; message = this.#takeNext()) {
      const { qos, origin } = message
      const packetId = qos === 0 ? 0 : this.flights.begin(qos, origin)
      if (this.#needsRecord(qos)) batch ??= []
      if (batch === undefined) this.#send(message, packetId)
      else batch.push([message, packetId])
    }
    if (batch !== undefined) this.#recordAndSend(batch)
    const sent = this.#retainedSent
    if (sent === undefined || this.#retained?.length !== 0) return
    this.#retainedSent = undefined
    sent()
  }

  /** Undefined unless the next message can be sent now. */
  #takeNext(): Waiting | undefined {
    const message = this.#retained === undefined ? this.#backlog[this.#head] : this.#retained.at(-1)
    if (message === undefined || this.#isRecording || !this.#receiver.isOpen || !this.#canSend(message.qos))
      return undefined
    if (this.#retained !== undefined) return this.#retained.pop()
    this.#backlog[this.#head] = undefined
    this.#head += 1
    if (this.#head * 2 >= this.#backlog.length) {
      this.#backlog = this.#backlog.slice(this.#head)
      this.#head = 0
    }
    this.#count(-message.content.length - WAITING_OVERHEAD_BYTES)
    return message
  }

  /** F2 in flights.ts. */
  #recordAndSend(batch: readonly (readonly [Waiting, number])[]): void {
    const changes = batch
      .filter(([{ qos }]) => qos === 2)
      .map(([{ origin }, packetId]) => ({ kind: 'sent', packetId, index: origin?.index ?? 0 }) as const)
    this.#isRecording = true
    this.#store?.write(changes, (missing) => {
      const gone = new Set(missing)
      this.#isRecording = false
      for (const [message, packetId] of batch) {
        if (message.qos < 2 || !gone.has(message.origin?.index ?? 0)) this.#send(message, packetId)
        else if (message.isDuplicate)
          this.flights.received(packetId, false) // The client may still hold the id.
        else this.flights.cancel(packetId, 'ack')
      }
      this.drain()
    })
  }

  #send(message: Waiting, packetId: number): void {
    const { content, expiresAtMs } = message
    const { delivery } = this.#totals
    delivery.packetId = packetId
    delivery.qos = message.qos
    delivery.isDuplicate = message.isDuplicate
    delivery.retain = message.retain
    delivery.subscriptionIds = message.subscriptionIds
    delivery.ttlLeftMs =
      expiresAtMs === Number.POSITIVE_INFINITY ? NO_TTL : Math.max(0, expiresAtMs - this.#clock.nowMs())
    this.#deliver(content, 0, content.length, message.origin, delivery.ttlLeftMs === 0)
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
    }
    if (qos === 0) origin?.queue.settle(origin.index, isSent ? 'ack' : 'discard')
    else if (isSent) return
    else if (qos === 2 && isDuplicate)
      this.flights.received(packetId, false) // The client may still hold the id.
    else this.flights.cancel(packetId, 'discard')
  }
}
