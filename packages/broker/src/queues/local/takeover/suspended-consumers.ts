/**
 * The consumers that a queue has lost with a lane or with the absence of their node. Their clients have not left, so
 * the leader waits for them to subscribe again (decision 0071).
 *
 * SUSPENDED-1 A suspended consumer counts as a consumer for auto-delete, `x-expires` and `if-unused`.
 * SUSPENDED-2 An exclusive consumer keeps other connections out until its node is declared unreachable, which closes its
 * connection (ABSENCE-6).
 * SUSPENDED-3 The wait ends when the consumer's node is gone, has been connected for `RETURN_MS`, or has given up.
 * A mirrored auto-delete queue waits for at least `RETURN_MS`, in which the client can recover through another node.
 */
import type { MetadataAccess } from '@warren/cluster'
import { type NodeId, type Timers, WORK } from '@warren/kernel'
import { hasEnded, type MemberRecord, type QueueRecord, servesPersistentSession } from '@warren/model'
import type { ConsumeOptions, ConsumerIdentity } from '../../../queue-operations.ts'
import type { Turn } from '../../../turn.ts'

/** How long a node waits for a running peer that it cannot reach. It is RabbitMQ's default `net_ticktime`. */
export const SUSPENDED_MS_MAX = 60_000
/** Enough for a client whose connection was closed to recover: the Java and .NET clients wait for 5 seconds. */
const RETURN_MS = 10_000
const CHECK_MS = 250

interface Suspension {
  /** The consumer's node when the suspension began. */
  readonly member: MemberRecord
  readonly connectionId: string
  readonly isExclusive: boolean
  /** Sums of check intervals, which unlike the clock do not include a stall of this node. */
  connectedMs: number
  disconnectedMs: number
  /** The remaining time for which the suspension lasts even if the node is gone. */
  graceMs: number
}

interface SuspensionsOptions {
  readonly nodeId: NodeId
  readonly metadata: Pick<MetadataAccess, 'metadata'>
  readonly timers: Timers
  readonly turn: Turn
  readonly isConnected: (node: NodeId) => boolean
}

/** A queue of this node. */
export interface AwaitingQueue {
  readonly record: QueueRecord
  /** The last suspended consumer will not return. */
  suspensionsEnded(): void
}

/** One object serves all queues of the node. */
export class SuspendedConsumers {
  readonly #options: SuspensionsOptions
  readonly #byQueue = new Map<AwaitingQueue, Map<string, Suspension>>()
  #isCheckDue = false
  #isStopped = false

  constructor(options: SuspensionsOptions) {
    this.#options = options
  }

  countOf(queue: AwaitingQueue): number {
    return this.#byQueue.get(queue)?.size ?? 0
  }

  /** The queue has removed the consumer. An absent node cancels the consumers of the connections that it closes. */
  removed(queue: AwaitingQueue, consumer: ConsumeOptions, cause: 'cancelled' | 'lost'): void {
    const { metadata, nodeId } = this.#options
    const member = metadata.metadata.member(consumer.sink.node ?? nodeId)
    if (this.#isStopped || member === undefined) return
    const { autoDelete, mirrors } = queue.record
    const graceMs = cause === 'lost' && autoDelete && mirrors.length > 0 ? RETURN_MS : 0
    if (graceMs === 0 && !(member.mayReturn || (cause === 'lost' && member.running))) return

    const { connectionId, exclusive: isExclusive } = consumer
    const suspensions = this.#byQueue.get(queue) ?? new Map<string, Suspension>()
    suspensions.set(keyOf(consumer), { member, connectionId, isExclusive, connectedMs: 0, disconnectedMs: 0, graceMs })
    this.#byQueue.set(queue, suspensions)
    this.#checkLater()
  }

  /** SUSPENDED-2. A new MQTT connection takes its session over, and the session fences the earlier one. */
  excludes(queue: AwaitingQueue, { connectionId }: ConsumerIdentity): boolean {
    const holder = this.#exclusiveOf(queue)
    if (holder === undefined || holder.connectionId === connectionId || servesPersistentSession(queue.record))
      return false
    return !this.#hasLeft(holder)
  }

  /** The queue has accepted a consumer. An exclusive consumer and any other cannot both continue. */
  added(queue: AwaitingQueue, consumer: ConsumeOptions): void {
    const suspensions = this.#byQueue.get(queue)
    if (suspensions === undefined) return
    suspensions.delete(keyOf(consumer))
    if (suspensions.size === 0 || consumer.exclusive || this.#exclusiveOf(queue) !== undefined) this.forget(queue)
  }

  forget(queue: AwaitingQueue): void {
    this.#byQueue.delete(queue)
  }

  /** The application stops. */
  stop(): void {
    this.#isStopped = true
    this.#byQueue.clear()
  }

  /** An exclusive consumer is the only suspended one of its queue. */
  #exclusiveOf(queue: AwaitingQueue): Suspension | undefined {
    const [first] = this.#byQueue.get(queue)?.values() ?? []
    return first?.isExclusive === true ? first : undefined
  }

  /** Whether the consumer's node has been declared unreachable or down. */
  #hasLeft({ member: { id, incarnation, returns } }: Suspension): boolean {
    const member = this.#options.metadata.metadata.member(id)
    return member === undefined || hasEnded(member, incarnation, returns)
  }

  #checkLater(): void {
    if (this.#isCheckDue || this.#byQueue.size === 0) return
    this.#isCheckDue = true
    this.#options.timers.after(CHECK_MS, () => {
      const entries = this.#byQueue.entries()
      this.#options.turn.inSlices(() => this.#checkNext(entries))
    })
  }

  /** A failed node may have had the consumers of 100,000 queues. Returns the cost of the check. */
  #checkNext(entries: Iterator<[AwaitingQueue, Map<string, Suspension>], undefined>): number | undefined {
    const entry = entries.next().value
    if (entry === undefined) {
      this.#isCheckDue = false
      this.#checkLater()
      return undefined
    }

    const [queue, suspensions] = entry
    this.#check(queue, suspensions)
    return this.#options.turn.costOf(suspensions.size === 0 ? WORK.request : suspensions.size * WORK.record)
  }

  #check(queue: AwaitingQueue, suspensions: Map<string, Suspension>): void {
    for (const [key, suspension] of suspensions) {
      this.#countInterval(suspension)
      // An MQTT session's expiry interval begins when the cluster ends its connection.
      if (this.#isOver(suspension) || (servesPersistentSession(queue.record) && this.#hasLeft(suspension)))
        suspensions.delete(key)
    }
    if (suspensions.size > 0) return

    this.forget(queue)
    queue.suspensionsEnded()
  }

  #countInterval(suspension: Suspension): void {
    const { metadata, nodeId, isConnected } = this.#options
    if (metadata.metadata.unfinished !== undefined) return // The consumer may need a later slice to resume (SLICED-5).

    const { id } = suspension.member
    suspension.graceMs -= CHECK_MS
    if (metadata.metadata.member(id)?.mayReturn === true || metadata.metadata.member(nodeId)?.mayReturn === true) {
      suspension.connectedMs = 0
      suspension.disconnectedMs = 0
    } else if (id === nodeId || isConnected(id)) suspension.connectedMs += CHECK_MS
    else suspension.disconnectedMs += CHECK_MS
  }

  /** SUSPENDED-3 */
  #isOver({ member: { id, incarnation }, connectedMs, disconnectedMs, graceMs }: Suspension): boolean {
    if (graceMs > 0) return false
    const member = this.#options.metadata.metadata.member(id)
    const isGone = member?.incarnation !== incarnation || !(member.running || member.mayReturn)
    return isGone || connectedMs >= RETURN_MS || disconnectedMs >= SUSPENDED_MS_MAX + RETURN_MS
  }
}

function keyOf({ connectionId, channelName, consumerTag }: ConsumerIdentity): string {
  return `${connectionId}\n${channelName}\n${consumerTag}`
}
