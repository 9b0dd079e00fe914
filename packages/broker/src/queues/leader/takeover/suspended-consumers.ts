/**
 * The consumers that a queue has lost with a lane or with the absence of their node. Their clients have not left, so
 * the leader waits for them to subscribe again (decision 0071).
 *
 * SUSPENDED-1 A suspended consumer counts as a consumer for auto-delete, `x-expires` and `if-unused`.
 * SUSPENDED-2 An exclusive consumer keeps other connections out until its node is declared unreachable, which closes its
 * connection (ABSENCE-6).
 * SUSPENDED-3 The wait ends when the consumer's node is gone, has been connected for `RETURN_MS`, or has given up.
 * A mirrored auto-delete queue waits for at least `RETURN_MS`, in which the client can recover through another node.
 * SUSPENDED-4 A client that leaves during the wait cannot cancel at the leader. So the leader asks the consumer's node
 * before it refuses a request because of a suspended consumer.
 */

import { askPeer, jsonObject, jsonPayload, type MetadataAccess, type RequestType } from '@warren/cluster'
import { type Clock, type NodeId, type Timers, WORK } from '@warren/kernel'
import { hasEnded, type MemberRecord, mayMemberReturn, type QueueRecord, servesPersistentSession } from '@warren/model'
import type { ConsumeOptions, ConsumerIdentity } from '../../../queue-operations.ts'
import type { Turn } from '../../../turn.ts'
import { DISCONNECTED_MS_MAX, type NodeWaitEnd, outageOfMember, Wait, type WaitEndings } from '../../../wait.ts'

/** Enough for a client whose connection was closed to recover: the Java and .NET clients wait for 5 seconds. */
const RETURN_MS = 10_000
const CHECK_MS = 250
/** SUSPENDED-4. Well below the time for which another node waits for the answer to the delayed request. */
const VERIFY_MS_MAX = 2_000

/** A consumer's place in its queue. */
interface Place {
  readonly queue: AwaitingQueue
  /** The consumer's node when the suspension began. */
  readonly member: MemberRecord
  readonly consumer: ConsumerIdentity
  readonly isExclusive: boolean
  /** A sum of check intervals, as in WAIT-2. */
  connectedMs: number
  /** The remaining time for which the suspension lasts even if the node is gone. */
  graceMs: number
}

type SuspensionEnd = NodeWaitEnd | 'clientLeft' | 'superseded'
type Suspension = Wait<Place, SuspensionEnd>

interface SuspensionsOptions {
  readonly metadata: Pick<MetadataAccess, 'current' | 'request'>
  readonly clock: Clock
  readonly timers: Timers
  readonly nodeId: NodeId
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
  readonly #endings: WaitEndings<Place, SuspensionEnd> = {
    fulfilled: (place) => this.#free(place),
    superseded: (place) => this.#free(place),
    stopped: (place) => this.#free(place),
    clientLeft: (place) => this.#free(place), // `verify` notifies the queue, after the request that has waited.
    nodeGone: (place) => this.#abandon(place),
    timedOut: (place) => this.#abandon(place),
  }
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
    const member = metadata.current.member(consumer.sink.node ?? nodeId)
    if (this.#isStopped || member === undefined) return
    const { autoDelete, mirrors } = queue.record
    const graceMs = cause === 'lost' && autoDelete && mirrors.length > 0 ? RETURN_MS : 0
    if (graceMs === 0 && !(mayMemberReturn(member) || (cause === 'lost' && member.running))) return

    const { connectionId, channelName, consumerTag, exclusive: isExclusive } = consumer
    const identity = { connectionId, channelName, consumerTag }
    const place = { queue, member, consumer: identity, isExclusive, connectedMs: 0, graceMs }
    const suspensions = this.#byQueue.get(queue) ?? new Map<string, Suspension>()
    suspensions.set(keyOf(consumer), new Wait(place, this.#endings))
    this.#byQueue.set(queue, suspensions)
    this.#checkLater()
  }

  /** SUSPENDED-2. A new MQTT connection takes its session over, and the session fences the earlier one. */
  excludes(queue: AwaitingQueue, { connectionId }: ConsumerIdentity): boolean {
    const holder = this.#exclusiveOf(queue)
    if (holder === undefined || holder.consumer.connectionId === connectionId || servesPersistentSession(queue.record))
      return false
    return !this.#hasLeft(holder)
  }

  /** The queue has accepted a consumer. An exclusive consumer and any other cannot both continue. */
  added(queue: AwaitingQueue, consumer: ConsumeOptions): void {
    const suspensions = this.#byQueue.get(queue)
    if (suspensions === undefined) return
    suspensions.get(keyOf(consumer))?.end('fulfilled')
    if (consumer.exclusive || this.#exclusiveOf(queue) !== undefined) this.#endAll(queue, 'superseded')
  }

  /**
   * SUSPENDED-4. Ends the suspensions of clients that have left, up to the first that has not, and then calls `proceed`.
   * A successor that subscribes in `proceed` keeps an auto-delete queue.
   */
  verify(queue: AwaitingQueue, proceed: () => void): void {
    const untilMs = this.#options.clock.nowMs() + VERIFY_MS_MAX
    const unasked = [...(this.#byQueue.get(queue)?.values() ?? [])]
    const departed: Suspension[] = []
    const finish = (): void => {
      const wasAwaiting = this.#byQueue.has(queue)
      for (const suspension of departed) suspension.end('clientLeft')
      proceed()
      if (wasAwaiting && !this.#byQueue.has(queue)) queue.suspensionsEnded()
    }
    const askNext = (): void => {
      const next = unasked.pop()
      if (next === undefined) {
        finish()
        return
      }
      askIfSubscribed(this.#options, next.held.member.id, next.held.consumer, untilMs, (isSubscribed) => {
        if (this.#isStopped) return
        if (isSubscribed) unasked.length = 0
        else departed.push(next)
        askNext()
      })
    }
    askNext()
  }

  /** The queue has closed. */
  forget(queue: AwaitingQueue): void {
    this.#endAll(queue, 'stopped')
  }

  /** The application stops. */
  stop(): void {
    this.#isStopped = true
    this.#byQueue.clear()
  }

  #endAll(queue: AwaitingQueue, how: SuspensionEnd): void {
    for (const suspension of this.#byQueue.get(queue)?.values() ?? []) suspension.end(how)
  }

  #free({ queue, consumer }: Place): void {
    const suspensions = this.#byQueue.get(queue)
    suspensions?.delete(keyOf(consumer))
    if (suspensions?.size === 0) this.#byQueue.delete(queue)
  }

  #abandon(place: Place): void {
    this.#free(place)
    if (!this.#byQueue.has(place.queue)) place.queue.suspensionsEnded()
  }

  /** An exclusive consumer is the only suspended one of its queue. */
  #exclusiveOf(queue: AwaitingQueue): Place | undefined {
    const [first] = this.#byQueue.get(queue)?.values() ?? []
    return first?.held.isExclusive === true ? first.held : undefined
  }

  /** Whether the consumer's node has been declared unreachable or down. */
  #hasLeft({ member: { id, incarnation, returns } }: Place): boolean {
    const member = this.#options.metadata.current.member(id)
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

    const [, suspensions] = entry
    for (const suspension of suspensions.values()) this.#check(suspension)
    return this.#options.turn.costOf(suspensions.size === 0 ? WORK.request : suspensions.size * WORK.record)
  }

  /** Ends the wait once the consumer's node is gone, has had time to return, or has given up. */
  #check(suspension: Suspension): void {
    const {
      metadata: { current: metadata },
      nodeId,
      isConnected,
    } = this.#options
    const place = suspension.held
    const { id, incarnation } = place.member
    const member = metadata.member(id)
    const outage = member?.incarnation === incarnation ? outageOfMember(member) : 'gone'
    // The consumer may need a later slice to resume (SLICED-5).
    const intervalMs = metadata.unfinished === undefined ? CHECK_MS : 0
    place.graceMs -= intervalMs

    // An MQTT session's expiry interval begins when the cluster ends its connection.
    if (servesPersistentSession(place.queue.record) && this.#hasLeft(place)) suspension.end('nodeGone')
    else if (outage === 'gone') {
      if (place.graceMs <= 0) suspension.end('nodeGone')
    } else if (outage === 'absent' || mayMemberReturn(metadata.member(nodeId))) {
      place.connectedMs = 0
      suspension.count('absent', intervalMs)
    } else if (id === nodeId || isConnected(id)) {
      place.connectedMs += intervalMs
      if (place.connectedMs >= RETURN_MS) suspension.end('timedOut')
    } else suspension.count('disconnected', intervalMs, DISCONNECTED_MS_MAX + RETURN_MS)
  }
}

function keyOf({ connectionId, channelName, consumerTag }: ConsumerIdentity): string {
  return `${connectionId}\n${channelName}\n${consumerTag}`
}

/** Just after a stall, the control lane to the node may still be connecting. */
const RETRY_MS = 100

/** SUSPENDED-4. Asks the node of a suspended consumer whether the consumer's client is still subscribed. */
export const SUBSCRIPTION_REQUEST: RequestType<ConsumerIdentity, boolean> = {
  name: 'consumers.subscribed',
  question: jsonObject(({ connectionId, channelName, consumerTag }) =>
    [connectionId, channelName, consumerTag].every((field) => typeof field === 'string'),
  ),
  answer: jsonPayload((answer) => typeof answer === 'boolean'),
  timeoutMs: 1_000,
}

/** Without an answer by `untilMs`, the client counts as subscribed. */
function askIfSubscribed(
  { metadata, clock, timers }: SuspensionsOptions,
  node: NodeId,
  consumer: ConsumerIdentity,
  untilMs: number,
  done: (isSubscribed: boolean) => void,
): void {
  const ask = (): void => {
    if (clock.nowMs() >= untilMs || metadata.current.member(node)?.running !== true) {
      done(true)
      return
    }
    askPeer(metadata, node, SUBSCRIPTION_REQUEST, consumer, (answer) => {
      if (answer.ok) done(answer.value)
      else if (answer.error.kind === 'refused') done(true)
      else timers.after(RETRY_MS, ask)
    })
  }
  ask()
}
