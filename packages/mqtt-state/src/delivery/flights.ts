/**
 * The unacknowledged deliveries of one MQTT connection, by packet id.
 *
 * FLIGHT-1 The id of a QoS 1 message from the session's queue is derived from its index, so a redelivery has the same id
 * without anything being stored. If that id is in use, the message gets one from the upper half of the ids.
 * FLIGHT-2 In a persistent session, a QoS 2 id is recorded before its PUBLISH is sent, and its message is removed
 * before its PUBREL is sent. So the client never gets the message under two ids, nor again after PUBREL.
 * FLIGHT-3 Those QoS 2 ids come from a pool of twice the largest window that any configuration allows. If the client
 * may hold ids from the other side of a partition (SESSION-5), each id of the pool is released before it is used. The
 * client then passes on a message that waits for PUBREL, and does not mistake the next one for a duplicate.
 * FLIGHT-4 An unanswered PUBREL may have been ignored, or may not have arrived. After a timeout its exchange no longer
 * counts against the window, but keeps its id and any record until the client acknowledges a later delivery.
 */
import type { QueueHandle } from '@warren/broker'
import type { LogIndex } from '@warren/kernel'
import type { SessionStore } from '../cluster/session-store.ts'
import type { SessionChange, SessionState } from '../leader/session-notes.ts'
import type { MqttSink, Qos } from '../rules/contract.ts'

const DERIVED_IDS = 32_768
const POOL_START = DERIVED_IDS + 1
const PACKET_ID_MAX = 65_535
/** Far fewer than there are ids, so that one is free even while an earlier connection's exchanges are unfinished. */
export const IN_FLIGHT_MAX = 8_192
/** With more ids in use beyond the pool, no exchange becomes overdue, so that one of those ids always stays free. */
const BEYOND_POOL_MAX = IN_FLIGHT_MAX / 2

/** A message's index in a queue. */
export interface Origin {
  readonly queue: QueueHandle
  readonly index: LogIndex
  /** It is the session's queue, not that of a shared subscription. */
  readonly isOwn: boolean
}

interface Flight {
  /** `expected`: an earlier connection sent the PUBLISH, and the queue will deliver the message again. `overdue`: FLIGHT-4. */
  state: 'expected' | 'awaitsPuback' | 'awaitsPubrec' | 'removing' | 'awaitsPubcomp' | 'overdue'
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
  readonly #poolSize: number
  /** The slot in the pool at which the search for a free id continues. */
  #poolOffset = 0
  /** The ids that were in use when exchanges became overdue. Any other id belongs to a later delivery. */
  #idsAtTimeout: ReadonlySet<number> | undefined = undefined
  /** The unanswered ids of `releasePool`. */
  #unknownIds: Set<number> | undefined = undefined
  /** How many ids `releasePool` has released. */
  #releasedCount = 0

  constructor(sink: MqttSink, store: SessionStore | undefined, windowMax: number) {
    this.#sink = sink
    this.#store = store
    this.#poolSize = 2 * windowMax
  }

  /** Continues the QoS 2 exchanges of earlier connections (MQTT-4.4.0-1). */
  resume(outgoing: SessionState['outgoing']): void {
    for (const [packetId, index] of outgoing) this.#resumeExchange(packetId, index)
  }

  /** FLIGHT-3. The pool's ids are not recorded, because the session reports unknown ids until all are answered. */
  releasePool(): void {
    const pool = Array.from({ length: this.#poolSize }, (_, offset) => POOL_START + offset)
    const unknown = pool.filter((packetId) => !this.#flights.has(packetId))
    this.#unknownIds = new Set(unknown)
    this.#releasedCount = unknown.length
    for (const packetId of unknown) this.#resumeExchange(packetId, 0)
  }

  /** FLIGHT-4. Returns the function to call at the timeout of the PUBREL packets that are unanswered now. */
  watchReleases(): () => void {
    const released = new Set([...this.#flights.values()].filter(({ state }) => state === 'awaitsPubcomp'))
    return () => {
      const ids = [...this.#flights.keys()]
      if (ids.filter((packetId) => packetId >= POOL_START + this.#poolSize).length > BEYOND_POOL_MAX) return
      const overdue = [...this.#flights.values()].filter((flight) => released.has(flight))
      for (const flight of overdue) flight.state = 'overdue'
      this.count -= overdue.length
      if (overdue.length > 0) this.#idsAtTimeout = new Set(ids)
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
    const packetId = this.#idFor(qos, index)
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
    if (flight.state !== 'awaitsPuback') this.#recordCompleted([packetId])
    this.#end(packetId, flight, outcome)
  }

  /** Hot path. Returns false for an id that does not wait for this packet, as do the next two methods. */
  acknowledged(packetId: number, isError: boolean): boolean {
    const flight = this.#flights.get(packetId)
    if (flight?.state !== 'awaitsPuback') return false
    this.#end(packetId, flight, isError ? 'discard' : 'ack')
    if (this.#idsAtTimeout?.has(packetId) === false) this.#endOverdue()
    return true
  }

  received(packetId: number, isError: boolean): boolean {
    const flight = this.#flights.get(packetId)
    if (flight === undefined || flight.state === 'awaitsPuback') return false
    if (flight.state === 'removing') return true
    if (this.#idsAtTimeout?.has(packetId) === false) this.#endOverdue()
    if (flight.state === 'expected' || flight.state === 'overdue') this.count += 1
    const release = (): void => {
      flight.state = 'awaitsPubcomp'
      this.#leaveQueue(flight, 'ack')
      this.#sink.release(packetId)
    }
    if (isError) this.cancel(packetId, 'discard')
    else if (flight.index === 0 || flight.state === 'awaitsPubcomp') release()
    else {
      flight.state = 'removing'
      // The message is removed before PUBREL, so that the client never gets it again.
      this.#store?.write([{ kind: 'received', index: flight.index }], release)
    }
    return true
  }

  completed(packetId: number): boolean {
    const state = this.#flights.get(packetId)?.state
    if (state === 'overdue') this.count += 1
    else if (state !== 'awaitsPubcomp') return false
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
    this.#recordUnknownIds()
  }

  /** FLIGHT-3. Without this record, a client that never answers the whole pool in one connection would get no message. */
  #recordUnknownIds(): void {
    const unanswered = this.#unknownIds
    this.#unknownIds = undefined
    if (unanswered === undefined || unanswered.size === this.#releasedCount) return
    const changes = [...unanswered].map((packetId) => ({ kind: 'sent', packetId, index: 0 }) as const)
    this.#store?.write([...changes, { kind: 'idsKnown' }])
  }

  /** An exchange whose PUBREL has no answer leaves the window after a timeout, but keeps its id. */
  #endOverdue(): void {
    const overdue: number[] = []
    for (const [packetId, { state }] of this.#flights) {
      if (state !== 'overdue') continue
      this.#flights.delete(packetId)
      overdue.push(packetId)
    }
    this.#idsAtTimeout = undefined
    this.#recordCompleted(overdue)
  }

  #recordCompleted(packetIds: readonly number[]): void {
    if (this.#store === undefined) return
    const changes: SessionChange[] = []
    for (const packetId of packetIds)
      if (this.#unknownIds?.delete(packetId) !== true) changes.push({ kind: 'completed', packetId })
    if (this.#unknownIds?.size === 0) {
      this.#unknownIds = undefined
      changes.push({ kind: 'idsKnown' })
    }
    if (changes.length > 0) this.#store.write(changes)
  }

  #resumeExchange(packetId: number, index: number): void {
    this.#allocate()
    this.#flights.set(packetId, { state: index === 0 ? 'awaitsPubcomp' : 'expected', index, origin: undefined })
    if (index !== 0) this.#idsByIndex?.set(index, packetId)
    else {
      this.count += 1
      this.#sink.release(packetId)
    }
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

  #idFor(qos: Qos, index: number): number {
    const recorded = this.#idsByIndex?.get(index)
    if (recorded !== undefined) return recorded
    if (qos === 2 && this.#store !== undefined) return this.#pooledId()
    const derived = 1 + (index % DERIVED_IDS) // A redelivery gets the same id, although nothing is stored.
    return index === 0 || this.#flights.has(derived) ? this.#freeId() : derived
  }

  /** FLIGHT-3. Only exchanges of earlier connections and overdue ones can exhaust the pool. Ids beyond the pool are not released. */
  #pooledId(): number {
    for (let left = this.#poolSize; left > 0; left -= 1) {
      const packetId = POOL_START + this.#poolOffset
      this.#poolOffset = (this.#poolOffset + 1) % this.#poolSize
      if (!this.#flights.has(packetId)) return packetId
    }
    return this.#freeId()
  }

  #freeId(): number {
    const first = this.#store === undefined ? 1 : POOL_START + this.#poolSize
    do this.#lastId = this.#lastId === PACKET_ID_MAX ? first : this.#lastId + 1
    while (this.#flights.has(this.#lastId))
    return this.#lastId
  }
}
