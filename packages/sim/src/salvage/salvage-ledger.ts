/**
 * Checks the messages of all sides of a partition. Queues are identified by name, because a losing side gives up its
 * metadata but not its messages.
 *
 * 1. A message confirmed on any side is delivered at least once, unless its queue was deleted on that side or before
 *    the partition.
 * 2. A queue delivers only messages that were published to it.
 * 3. The confirmed messages of one publisher on one side stay in order within one leader's epoch. Later publishes, and
 *    messages on a mirror that was synchronising, may precede those that only the losing side had.
 *    A republished message that the queue refused may arrive at any later time. If faults have delayed the
 *    republishing until the next partition, only the order of that partition's messages is checked.
 */

import { Ledger } from '@warren/fakes/ledger'
import type { QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { World } from '../world/world.ts'

/** Names the history that a client is connected to. Each partition starts a new one. */
export type SideName = string

interface Facts {
  readonly queue: string
  readonly id: string
  readonly side: SideName
  readonly uid: QueueUid
  /** A node has tried to republish the message, so it may be in a later queue of the same name. */
  isRepublished: boolean
  /** The queue refused the message at least once when it was republished. */
  isRefused: boolean
}

/** A message that was taken from a queue. */
export interface Given {
  readonly id: string
  /** The epoch of the leader that enqueued it. */
  readonly epoch: number
}

export class SalvageLedger {
  published = 0
  confirmed = 0
  failed = 0
  given = 0
  again = 0
  /** The sides on which a publish was confirmed. */
  readonly confirmingSides = new Set<SideName>()
  readonly #world: World
  /** A message is settled once it was delivered or its queue was deleted. */
  readonly #messages = new Ledger<Facts>((reason) => this.#world.fail(reason))
  /** The uid and side of each deleted queue. */
  readonly #deletions = new Set<string>()

  constructor(world: World) {
    this.#world = world
  }

  publish({ name, uid }: QueueRecord, id: string, side: SideName): void {
    this.#messages.add(keyOf(name, id), { queue: name, id, side, uid, isRepublished: false, isRefused: false })
    this.published += 1
  }

  confirm(queue: string, id: string): void {
    const message = this.#messages.get(keyOf(queue, id))
    message.isConfirmed = true
    this.confirmingSides.add(message.side)
    this.confirmed += 1
  }

  republished(queue: string, id: string): void {
    this.#messages.get(keyOf(queue, id)).isRepublished = true
  }

  refused(queue: string, id: string): void {
    this.#messages.get(keyOf(queue, id)).isRefused = true
  }

  give(queue: string, id: string): void {
    const message = this.#messages.get(keyOf(queue, id))
    if (message.isSettled) this.again += 1
    message.isSettled = true
    this.given += 1
  }

  /** The queue was deleted on one side. Only the messages published on the `other` side are still owed. */
  deleted({ name, uid }: QueueRecord, other?: SideName): void {
    for (const message of this.#messages.values()) {
      const mayBeInQueue = message.queue === name && (message.uid === uid || message.isRepublished)
      if (mayBeInQueue && message.side !== other) message.isSettled = true
    }
  }

  /** Also exempts publishes that reach the queue before its node applies the deletion. As in RabbitMQ, they are confirmed and dropped. */
  deletedOn(side: SideName, { uid }: QueueRecord): void {
    this.#deletions.add(`${uid} ${side}`)
  }

  /** Call this after all queues were drained. */
  checkNothingLost(): void {
    for (const { queue, id, side } of this.lost()) {
      this.#world.fail(`queue ${queue} has lost ${id}, which was confirmed on side ${side}`)
    }
  }

  /** The confirmed messages that were never delivered. */
  lost(): readonly Facts[] {
    return [...this.#messages.owed().values()].filter(({ uid, side }) => !this.#deletions.has(`${uid} ${side}`))
  }

  /** Checks rule 3 for the first occurrence of each message that has not been delivered before. */
  checkOrder(queue: string, messages: Iterable<Given>, isOrdered: (side: SideName) => boolean): void {
    const last = new Map<string, number>()
    const delivered = new Set<string>()
    for (const { id, epoch } of messages) {
      const { isConfirmed, isSettled, isRefused, side } = this.#messages.get(keyOf(queue, id))
      if (delivered.has(id) || isSettled || isRefused || !isConfirmed || !isOrdered(side)) continue
      delivered.add(id)
      const [publisher = '', number] = id.split(':')
      const key = `${publisher} ${side} ${epoch}`
      const before = last.get(key) ?? 0
      if (Number(number) < before) this.#world.fail(`queue ${queue} has ${id} behind ${publisher}:${before}`)
      last.set(key, Number(number))
    }
  }
}

function keyOf(queue: string, id: string): string {
  return `${id} in queue ${queue}`
}
