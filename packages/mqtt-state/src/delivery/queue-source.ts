/** Consumes a durable queue for one MQTT connection, and follows it to each new leader. */

import type { CancelReason, ConsumerHandle, ConsumerSink, QueueHandle } from '@warren/broker'
import type { LogIndex, QueueUid } from '@warren/kernel'
import type { BrokerContext } from '@warren/session'
import type { MqttEnd } from '../rules/contract.ts'
import type { HostSession } from '../rules/host-session.ts'
import { awaitsNode, retry } from '../rules/retry.ts'
import { IN_FLIGHT_MAX } from './flights.ts'
import type { OfferedMessage, Terms } from './offered-message.ts'
import type { Outbound } from './outbound.ts'

export const CONSUMER_TAG = 'mqtt'
/** An earlier connection has sent the message at QoS 2, whatever the subscriptions are now. */
const RESUMED: Terms = { qos: 2, retainAsPublished: false, subscriptionIds: [] }

export interface SourceClient {
  readonly broker: BrokerContext
  readonly session: Pick<HostSession, 'ownerId' | 'name' | 'user' | 'grants'>
  readonly outbound: Outbound
  readonly offered: OfferedMessage
  readonly receiveMaximum: number
  readonly isOpen: boolean
  end(reason: MqttEnd): void
}

interface SourceRules {
  /** Undefined for a message that the client is not to receive, such as its own with No Local. */
  termsFor(message: OfferedMessage): Terms | undefined
  /** Only for the session's own queue: calls `done` if the connection still owns the session. */
  readonly confirmOwner?: (done: () => void) => void
}

export class QueueSource implements ConsumerSink {
  readonly #client: SourceClient
  readonly #uid: QueueUid
  readonly #rules: SourceRules
  #consumer: { readonly queue: QueueHandle; readonly handle: ConsumerHandle } | undefined = undefined
  #isStarved = false
  #isStopped = false

  constructor(client: SourceClient, uid: QueueUid, rules: SourceRules) {
    this.#client = client
    this.#uid = uid
    this.#rules = rules
  }

  /** The first delivery follows `done`. A failure ends the connection. */
  start(done: () => void, isResuming = false): void {
    const client = this.#client
    const isWanted = (): boolean => client.isOpen && !this.#isStopped
    let isConfirmed = !isResuming
    const attempts = {
      subject: 'MQTT session queue',
      isWanted,
      isSuspended: () => awaitsNode(client.broker, this.#uid),
      failed: (error: MqttEnd) => client.end(error),
    }
    retry(client.broker, attempts, (again) => {
      const consume = (): void => {
        if (isResuming) client.session.grants.recheck()
        if (isWanted()) this.#consume(isWanted, again, done)
      }
      if (isConfirmed || this.#rules.confirmOwner === undefined) consume()
      else this.#rules.confirmOwner(consume)
      isConfirmed = false
    })
  }

  /** Messages that the client has received can still be acknowledged. */
  stop(done: () => void): void {
    const consumer = this.#consumer
    this.#isStopped = true
    this.#consumer = undefined
    this.#client.outbound.withdraw((origin) => origin !== undefined && origin.queue === consumer?.queue)
    if (consumer === undefined) done()
    else leave(consumer.handle, done)
  }

  capacityReturned(): void {
    if (!this.#isStarved) return
    this.#isStarved = false
    this.#consumer?.handle.creditAvailable()
  }

  hasCredit(): boolean {
    const queue = this.#consumer?.queue
    const hasCredit = queue !== undefined && this.#client.isOpen && this.#client.outbound.hasCapacity(queue)
    if (!hasCredit) this.#isStarved = true
    return hasCredit
  }

  get bodies(): ConsumerSink['bodies'] {
    return this.#client.outbound.bodies
  }

  windowBytes(nextBytes: number): number {
    const bytes = this.#client.outbound.windowBytes(nextBytes)
    if (bytes === 0) this.#isStarved = true
    return bytes
  }

  deliver(
    index: LogIndex,
    redelivered: boolean,
    source: Buffer,
    start: number,
    end: number,
    _isAsStored?: boolean,
    ttlLeftMs?: number,
  ): void {
    const queue = this.#consumer?.queue
    if (queue === undefined) return // `hasCredit` has refused it.
    const { outbound, offered } = this.#client
    const origin = { queue, index, isOwn: this.#rules.confirmOwner !== undefined }
    if (origin.isOwn && outbound.flights.adopt(origin)) return
    const terms = this.#rules.termsFor(offered.take(source, start, end, ttlLeftMs))
    if (origin.isOwn && outbound.flights.isExpected(index))
      outbound.offer(offered, { ...(terms ?? RESUMED), qos: 2 }, origin, true)
    else if (terms === undefined) queue.settle(index, 'ack')
    else outbound.offer(offered, terms, origin, redelivered && origin.isOwn)
  }

  cancelled(reason: CancelReason): void {
    const queue = this.#consumer?.queue
    if (queue === undefined) return
    this.#consumer = undefined
    this.#client.broker.timers.soon(() => {
      this.#client.outbound.withdraw((origin) => origin?.queue === queue)
      if (reason === 'queueDeleted') this.#client.end({ kind: 'sessionDeleted' })
      else this.start(() => {}, true)
    })
  }

  #consume(isWanted: () => boolean, again: () => void, done: () => void): void {
    const { broker, session, receiveMaximum } = this.#client
    const record = broker.metadata.current.queueByUid(this.#uid)
    if (record === undefined) {
      this.#client.end({ kind: 'sessionDeleted' })
      return
    }
    const queue = broker.directory.get(record)
    const options = {
      sink: this,
      noAck: false,
      exclusive: this.#rules.confirmOwner !== undefined,
      priority: 0,
      consumerTag: CONSUMER_TAG,
      arguments: [],
      prefetch: Math.min(receiveMaximum, IN_FLIGHT_MAX),
      connectionId: session.ownerId,
      channelName: session.name,
      user: session.user,
    }
    queue.consume(options, (result) => {
      if (!result.ok) again()
      else if (!isWanted()) leave(result.value, () => {})
      else {
        this.#consumer = { queue, handle: result.value }
        done()
        this.capacityReturned()
      }
    })
  }
}

/** Deliveries that are in transit to this node return first, so that the session's next connection gets them in order. */
function leave(handle: ConsumerHandle, done: () => void): void {
  const left = (): void => {
    handle.handOver()
    done()
  }
  handle.cancel(left, true)
}
