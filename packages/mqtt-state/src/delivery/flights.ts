/**
 * The unacknowledged deliveries of one MQTT connection, by packet id.
 *
 * FLIGHT-1 The id of a message from the session's queue is derived from its index, so a redelivery has the same id
 * without anything being stored. If that id is in use, the message gets one from the other half of the ids.
 * FLIGHT-2 In a persistent session, a QoS 2 id is recorded before its PUBLISH is sent, and its message is removed
 * before its PUBREL is sent. So the client never gets the message under two ids, nor again after PUBREL.
 */
import type { QueueHandle, SessionState } from '@warren/broker'
import type { LogIndex } from '@warren/kernel'
import type { SessionStore } from '../cluster/session-store.ts'
import type { MqttSink, Qos } from '../rules/contract.ts'

const DERIVED_IDS = 32_768
const PACKET_ID_MAX = 65_535
/** Far fewer than there are ids, so that one is free even while an earlier connection's exchanges are unfinished. */
export const IN_FLIGHT_MAX = 8_192

/** A message's place in a queue. */
export interface Origin {
  readonly queue: QueueHandle
  readonly index: LogIndex
  /** It is the session's queue, not that of a shared subscription. */
  readonly isOwn: boolean
}

interface Flight {
  /** `expected`: an earlier connection sent the PUBLISH, and the queue will deliver the message again. */
  state: 'expected' | 'awaitsPuback' | 'awaitsPubrec' | 'removing' | 'awaitsPubcomp'
  /** The index in the session's queue, or 0. */
  readonly index: number
  origin: Origin | undefined
}

/** Shared by the QoS 1 deliveries that are in no queue, so that they allocate nothing. */
const PLAIN: Flight = Object.freeze({ state: 'awaitsPuback', index: 0, origin: undefined })

/** Shared by all connections until their first delivery. */
const NO_FLIGHTS = new Map<number, Flight>()

export class Flights {
  /** Counts against the client's Receive Maximum. */
  count = 0
  readonly #sink: MqttSink
  readonly #store: SessionStore | undefined
  #flights = NO_FLIGHTS
  /** Only a persistent session has a queue, and so indexes. */
  #idsByIndex: Map<number, number> | undefined = undefined
  #lastId = PACKET_ID_MAX

  constructor(sink: MqttSink, store: SessionStore | undefined) {
    this.#sink = sink
    this.#store = store
  }

  /** Continues the QoS 2 exchanges of earlier connections (MQTT-4.4.0-1). */
  resume(outgoing: SessionState['outgoing']): void {
    for (const [packetId, index] of outgoing) {
      this.#allocate()
      this.#flights.set(packetId, { state: index === 0 ? 'awaitsPubcomp' : 'expected', index, origin: undefined })
      if (index !== 0) this.#idsByIndex?.set(index, packetId)
      else {
        this.count += 1
        this.#sink.release(packetId)
      }
    }
  }

  /** The packet ids in use, with the packet that each waits for. For operators. */
  *awaited(): Iterable<readonly [packetId: number, packet: 'PUBACK' | 'PUBREC' | 'PUBCOMP']> {
    for (const [packetId, { state }] of this.#flights) {
      if (state === 'expected') continue
      yield [packetId, state === 'awaitsPuback' ? 'PUBACK' : state === 'awaitsPubrec' ? 'PUBREC' : 'PUBCOMP']
    }
  }

  isExpected(index: number): boolean {
    return this.#flightOf(index)?.state === 'expected'
  }

  /** True if this connection has already sent the message, which a new leader has now delivered again. */
  adopt(origin: Origin): boolean {
    const flight = this.#flightOf(origin.index)
    if (flight === undefined || flight.state === 'expected') return false
    flight.origin = origin
    return true
  }

  /** Hot path. Returns the packet id. */
  begin(qos: Qos, origin: Origin | undefined): number {
    this.#allocate()
    const index = origin?.isOwn === true ? origin.index : 0
    const packetId = index === 0 ? this.#freeId() : this.#idFor(index)
    const isPlain = qos === 1 && origin === undefined
    this.#flights.set(packetId, isPlain ? PLAIN : { state: qos === 1 ? 'awaitsPuback' : 'awaitsPubrec', index, origin })
    if (index !== 0) this.#idsByIndex?.set(index, packetId)
    this.count += 1
    return packetId
  }

  /** Ends a flight whose PUBLISH was not sent. */
  cancel(packetId: number, outcome: 'ack' | 'discard'): void {
    const flight = this.#flights.get(packetId)
    if (flight === undefined) return
    if (flight.state !== 'awaitsPuback') this.#store?.write([{ kind: 'completed', packetId }])
    this.#end(packetId, flight, outcome)
  }

  /** Hot path. Returns false for an id that does not wait for this packet, as do the next two methods. */
  acknowledged(packetId: number, isError: boolean): boolean {
    const flight = this.#flights.get(packetId)
    if (flight?.state !== 'awaitsPuback') return false
    this.#end(packetId, flight, isError ? 'discard' : 'ack')
    return true
  }

  received(packetId: number, isError: boolean): boolean {
    const flight = this.#flights.get(packetId)
    if (flight === undefined || flight.state === 'awaitsPuback') return false
    if (flight.state === 'removing') return true
    if (flight.state === 'expected') this.count += 1
    const release = (): void => {
      flight.state = 'awaitsPubcomp'
      this.#leaveQueue(flight, 'ack')
      this.#sink.release(packetId)
    }
    if (isError) this.cancel(packetId, 'discard')
    else if (flight.index === 0 || flight.state === 'awaitsPubcomp') release()
    else {
      flight.state = 'removing'
      this.#store?.write([{ kind: 'received', index: flight.index }], release) // FLIGHT-2
    }
    return true
  }

  completed(packetId: number): boolean {
    if (this.#flights.get(packetId)?.state !== 'awaitsPubcomp') return false
    this.cancel(packetId, 'ack')
    return true
  }

  /** The handles through which the deliveries of shared subscriptions are settled. O(unacknowledged). */
  sharedQueues(): ReadonlySet<QueueHandle> {
    const queues = new Set<QueueHandle>()
    for (const { origin } of this.#flights.values()) if (origin?.isOwn === false) queues.add(origin.queue)
    return queues
  }

  /** The unacknowledged indexes of a shared subscription's queue. They are settled through `queue` from now on. */
  claimShared(queue: QueueHandle): readonly LogIndex[] {
    const indexes: LogIndex[] = []
    for (const flight of this.#flights.values()) {
      const { origin } = flight
      if (origin?.isOwn !== false || origin.queue.record.uid !== queue.record.uid) continue
      flight.origin = { queue, index: origin.index, isOwn: false }
      indexes.push(origin.index)
    }
    return indexes
  }

  /** Returns the messages to their queues. */
  close(): void {
    for (const flight of this.#flights.values()) this.#leaveQueue(flight, 'return')
    this.#flights.clear()
  }

  #allocate(): void {
    if (this.#flights !== NO_FLIGHTS) return
    this.#flights = new Map()
    this.#idsByIndex = this.#store && new Map()
  }

  #end(packetId: number, flight: Flight, outcome: 'ack' | 'discard'): void {
    this.#flights.delete(packetId)
    this.count -= 1
    this.#leaveQueue(flight, outcome)
  }

  #leaveQueue(flight: Flight, outcome: 'ack' | 'discard' | 'return'): void {
    const { origin, index } = flight
    if (index !== 0) this.#idsByIndex?.delete(index)
    if (origin === undefined) return
    flight.origin = undefined
    origin.queue.settle(origin.index, outcome)
  }

  #flightOf(index: number): Flight | undefined {
    return this.#flights.get(this.#idsByIndex?.get(index) ?? 0)
  }

  /** FLIGHT-1 */
  #idFor(index: number): number {
    const derived = 1 + (index % DERIVED_IDS)
    return this.#idsByIndex?.get(index) ?? (this.#flights.has(derived) ? this.#freeId() : derived)
  }

  #freeId(): number {
    const first = this.#store === undefined ? 1 : DERIVED_IDS + 1
    do this.#lastId = this.#lastId === PACKET_ID_MAX ? first : this.#lastId + 1
    while (this.#flights.has(this.#lastId))
    return this.#lastId
  }
}
