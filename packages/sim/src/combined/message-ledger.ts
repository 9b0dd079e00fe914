/**
 * What clients published and what became of it, as far as clients can see.
 *
 * SIM-MESSAGE-1 Every confirmed message is acknowledged by a consumer in the end, in its queue or further down the
 * dead-letter chain. A transient message is exempt if a classic queue that it can reach has since lost the memory of
 * all its in-sync replicas (`MemoryLosses`).
 * SIM-MESSAGE-2 A message appears only in its queue or down that queue's dead-letter chain. The operator moves a
 * message only back to that queue.
 * SIM-MESSAGE-3 A queue that caches deduplication ids never delivers a publish whose id had been confirmed before. A
 * moved message and one with an `x-death` header are exempt, because the broker never takes them for
 * duplicates. A delayed message reaches the queue after its confirm, so its id counts from its first delivery, and
 * only under the same leader: no client can see when that id is safe.
 * SIM-MESSAGE-4 A message is delayed each time that it passes the delayed exchange, and does not expire before its TTL.
 * A quorum queue does not get it before its `x-opt-delivery-time`.
 * SIM-MESSAGE-5 A message is dead-lettered only for a reason that applies to it.
 */
import { type FieldTable, fieldToPlain, tableLookup } from '@warren/codec'
import { delayQueueName, droppedQueueName } from '@warren/model'
import type { World } from '../world/world.ts'
import type { Disturbances } from './disturbances.ts'
import { DELAYED_EXCHANGE, type QueuePlan } from './queue-plan.ts'

/** What a publisher chooses for a message. A retry repeats all of it. */
export interface Message {
  /** The deduplication id. */
  readonly id: string
  readonly queue: QueuePlan
  readonly bodyBytes: number
  readonly isPersistent: boolean
  readonly priority: number
  readonly group: string | undefined
  readonly expirationMs: number | undefined
  /** The `x-delay` header. */
  readonly delayMs: number | undefined
  /** The message waits for `delayMs` before it reaches its queue. */
  readonly isDelayed: boolean
  /** It waits because of `x-opt-delivery-time`, instead of being published to the delayed exchange. */
  readonly hasDeliveryTime: boolean
  /** The dead-lettering headers of a delivery that a consumer republishes; otherwise empty. */
  readonly inheritedHeaders: FieldTable
}

/** One `basic.publish`. The body carries its name, `publisher:sequence`. */
export interface Publish {
  readonly name: string
  readonly publisher: string
  readonly sequence: number
  readonly message: Message
  readonly atMs: number
  /** The id had been confirmed before this publish. */
  readonly isDuplicate: boolean
  confirmedMs: number | undefined
  isMoved: boolean
  isRejected: boolean
}

export class MessageLedger {
  readonly counts = { published: 0, confirmed: 0, nacked: 0, repeated: 0, delivered: 0, deadLettered: 0, moved: 0 }
  /** Messages to deduplicating queues whose publisher got a nack or no answer. Any publisher may retry them. */
  readonly unconfirmed: Message[] = []
  readonly #world: World
  readonly #disturbances: Disturbances
  readonly #publishes = new Map<string, Publish>()
  readonly #confirmedIds = new Set<string>()
  readonly #acknowledgedIds = new Set<string>()
  readonly #owed = new Map<string, Publish>()
  /** By the id of a delayed message: the publish that its deduplicating queue has stored. */
  readonly #storedDelayed = new Map<string, Publish>()

  constructor(world: World, disturbances: Disturbances) {
    this.#world = world
    this.#disturbances = disturbances
  }

  /** Confirmed publishes that no consumer has acknowledged yet (SIM-MESSAGE-1). */
  get owed(): readonly Publish[] {
    return [...this.#owed.values()].filter((publish) => !this.#mayBeLost(publish))
  }

  published(publisher: string, sequence: number, message: Message): Publish {
    const name = `${publisher}:${sequence}`
    const publish: Publish = {
      name,
      publisher,
      sequence,
      message,
      atMs: this.#world.nowMs,
      isDuplicate: this.#confirmedIds.has(message.id),
      confirmedMs: undefined,
      isMoved: false,
      isRejected: false,
    }
    this.#publishes.set(name, publish)
    this.counts.published += 1
    if (message.id !== name) this.counts.repeated += 1
    return publish
  }

  confirmed(publish: Publish): void {
    const { id } = publish.message
    this.counts.confirmed += 1
    publish.confirmedMs = this.#world.nowMs
    this.#confirmedIds.add(id)
    if (!this.#acknowledgedIds.has(id)) this.#owed.set(id, publish)
  }

  /** The broker nacked the publish, or the connection ended without an answer. */
  failed({ message }: Publish): void {
    this.counts.nacked += 1
    if (message.queue.deduplication !== undefined) this.unconfirmed.push(message)
  }

  acknowledged({ message }: Publish): void {
    this.#acknowledgedIds.add(message.id)
    this.#owed.delete(message.id)
  }

  find(name: string): Publish {
    return this.#publishes.get(name) ?? this.#world.fail(`nobody published ${name}`)
  }

  delivered(publish: Publish, queue: string, headers: FieldTable): void {
    const { name, message } = publish
    this.counts.delivered += 1
    const isDeadLettered = queue !== message.queue.name
    const reason = isDeadLettered ? deathReason(headers, message.queue.name) : undefined
    const isAlwaysStored = publish.isMoved || message.inheritedHeaders.length > 0
    if (message.queue.deduplication === 'cached' && !isAlwaysStored) this.#checkId(publish, queue, reason)

    let earliestMs = publish.atMs + this.#delayCount(publish, queue) * (message.delayMs ?? 0)
    if (isDeadLettered) {
      this.counts.deadLettered += 1
      if (!isPossibleDeath(publish, reason)) {
        this.#world.fail(
          `SIM-MESSAGE-5: ${message.queue.name} dead-lettered ${name} as ${reason}, which does not apply to it`,
        )
      }
      if (reason === 'expired') earliestMs += ttlMsOf(message)
    }
    if (this.#world.nowMs + this.#disturbances.clockErrorMs(publish.atMs) < earliestMs) {
      this.#world.fail(`SIM-MESSAGE-4: ${queue} delivered ${name}, which is not due before ${earliestMs.toFixed(1)} ms`)
    }
  }

  #checkId(publish: Publish, queue: string, reason: string | undefined): void {
    const { name, message } = publish
    const problem = `SIM-MESSAGE-3: ${queue} delivered ${name}, although its id ${message.id} had been`
    if (!message.isDelayed) {
      if (publish.isDuplicate) this.#world.fail(`${problem} confirmed before`)
      return
    }
    // A full queue dead-letters a refused message without storing its id.
    if (reason === 'maxlen' && message.queue.limits['x-overflow'] === 'reject-publish-dlx') return

    const stored = this.#storedDelayed.get(message.id) ?? publish
    this.#storedDelayed.set(message.id, publish)
    // A restart or failover can undo a message that was delivered before it was safe, together with its id.
    const hasKeptLeader = this.#disturbances.hasKeptLeader(message.queue.name, Math.min(stored.atMs, publish.atMs))
    if (stored !== publish && hasKeptLeader) this.#world.fail(`${problem} delivered as ${stored.name}`)
  }

  #mayBeLost({ message, atMs }: Publish): boolean {
    if (message.isPersistent) return false
    const { memoryLosses } = this.#disturbances
    return reachableQueues(message).some((queue) => memoryLosses.hasLostSince(queue, atMs))
  }

  /** How often the message has been delayed on its way to `queue`. A classic queue ignores a delivery time. */
  #delayCount({ name, message }: Publish, queue: string): number {
    const mayBeClassic = message.hasDeliveryTime && this.#disturbances.converted.has(message.queue.name)
    let count = message.isDelayed && !mayBeClassic ? 1 : 0
    let plan = message.queue
    while (plan.name !== queue && droppedQueueName(plan.name) !== queue) {
      const route =
        plan.deadLetter ?? this.#world.fail(`SIM-MESSAGE-2: ${queue} delivered ${name} of ${message.queue.name}`)
      if (route.isDelayed) count += 1
      plan = route.target
    }
    return count
  }
}

/** The reason of the most recent `x-death` entry for that queue. */
export function deathReason(headers: FieldTable, queue: string): string | undefined {
  const deaths = tableLookup(headers, 'x-death')
  for (const death of deaths?.type === 'array' ? deaths.value : []) {
    if (death.type !== 'table') continue
    const [where, reason] = [tableLookup(death.value, 'queue'), tableLookup(death.value, 'reason')]
    if (where !== undefined && reason !== undefined && fieldToPlain(where) === queue)
      return String(fieldToPlain(reason))
  }
  return undefined
}

/** The queues in which the message can be, including those that the broker declares. */
function reachableQueues({ queue, isDelayed }: Message): readonly string[] {
  const delayQueue = delayQueueName(DELAYED_EXCHANGE)
  const names: string[] = isDelayed ? [delayQueue] : []
  for (let plan: QueuePlan | undefined = queue; plan !== undefined; plan = plan.deadLetter?.target) {
    names.push(plan.name)
    if (plan.retainsDropped) names.push(droppedQueueName(plan.name))
    if (plan.deadLetter?.isDelayed === true) names.push(delayQueue)
  }
  return names
}

function ttlMsOf({ expirationMs, queue }: Message): number {
  return Math.min(expirationMs ?? Number.POSITIVE_INFINITY, queue.ttlMs ?? Number.POSITIVE_INFINITY)
}

function isPossibleDeath({ message, isRejected }: Publish, reason: string | undefined): boolean {
  const { limits, deliveryLimit } = message.queue
  if (reason === 'rejected') return isRejected
  if (reason === 'expired') return Number.isFinite(ttlMsOf(message))
  if (reason === 'maxlen') return limits['x-overflow'] !== undefined && limits['x-overflow'] !== 'reject-publish'
  return reason === 'delivery_limit' && deliveryLimit !== undefined
}
