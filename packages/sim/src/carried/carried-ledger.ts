/**
 * Checks messages that the broker itself forwards: those that an exchange delays, and those that an operator moves.
 *
 * SIM-SHOVEL-1 A delayed message does not arrive early by more than the clock steps in its life, unless an operator released
 * it.
 * SIM-SHOVEL-2 Every confirmed message arrives unless an operator deleted it, and only published messages arrive.
 * SIM-SHOVEL-3 Without faults a message arrives once, on time and without the `redelivered` flag, however often it was
 * inspected. A deleted message does not arrive. With faults, a message arrives again, or after its deletion, only if a
 * failure or a leader change on its path has followed the first attempt to forward or delete it.
 */

import { Ledger } from '@warren/fakes/ledger'
import type { NodeId } from '@warren/kernel'
import type { FailureHistory } from '../checkers/failure-history.ts'
import type { World } from '../world/world.ts'

/** Replicas treat clocks that differ by less than this as equal. */
const HANDOVER_MS = 20
/** Without faults, a few syncs and network hops fit into this time. */
const LATE_MS_MAX = 500

interface Facts {
  /** Undefined for a message that waits for an operator. */
  readonly dueMs: number | undefined
  /** The number of operators that are moving the message or may have moved it. */
  movers: number
  /** When an operator first tried to move or delete the message, or Infinity. */
  handledAtMs: number
  readonly publishedAtMs: number
  /** The queue in which it waits, and the one in which it arrives. */
  readonly queues: readonly string[]
  /** The nodes at which it has arrived. */
  readonly nodes: NodeId[]
}

export class CarriedLedger {
  readonly counts = { published: 0, confirmed: 0, arrived: 0, repeated: 0, moved: 0, refused: 0, deleted: 0 }
  /** The number of leaders that the queue of delayed messages has had. */
  leaders = 1
  readonly #world: World
  readonly #isFaultless: boolean
  readonly #failures: FailureHistory
  /** A message is settled once it has arrived or was deleted. */
  readonly #messages = new Ledger<Facts>((reason) => this.#world.fail(reason))

  constructor(world: World, failures: FailureHistory, options: { readonly isFaultless: boolean }) {
    this.#world = world
    this.#failures = failures
    this.#isFaultless = options.isFaultless
  }

  published(id: string, delayMs: number | undefined, queues: readonly string[]): void {
    this.counts.published += 1
    const dueMs = delayMs === undefined ? undefined : this.#world.nowMs + delayMs
    this.#messages.add(id, {
      publishedAtMs: this.#world.nowMs,
      dueMs,
      movers: 0,
      handledAtMs: Number.POSITIVE_INFINITY,
      queues,
      nodes: [],
    })
  }

  confirmed(id: string): void {
    this.counts.confirmed += 1
    this.#messages.get(id).isConfirmed = true
  }

  /** An operator is about to move or delete the message. */
  handling(id: string): void {
    const entry = this.#messages.get(id)
    entry.handledAtMs = Math.min(entry.handledAtMs, this.#world.nowMs)
  }

  /** The message may arrive from now on, even if the operator never gets a result. */
  moving(id: string): void {
    this.#messages.get(id).movers += 1
  }

  /** The move did not take the message out of its queue. */
  notMoved(id: string): void {
    this.#messages.get(id).movers -= 1
  }

  deleted(id: string): void {
    this.counts.deleted += 1
    this.#messages.get(id).isSettled = true
  }

  arrived(id: string, isRedelivered: boolean, node: NodeId): void {
    const entry = this.#messages.get(id)
    const { dueMs = Number.POSITIVE_INFINITY, handledAtMs, movers, isSettled, nodes } = entry
    const lateMs = this.#world.nowMs - dueMs
    const earlyMsMax = this.#world.clockSteps.since(entry.publishedAtMs) + HANDOVER_MS * this.leaders
    nodes.push(node) // A delivery can be overtaken by its own repetition, so this node counts too.
    entry.isSettled = true
    this.counts[nodes.length > 1 ? 'repeated' : 'arrived'] += 1
    if (movers === 0 && lateMs < -earlyMsMax) this.#world.fail(`SIM-SHOVEL-1: ${id} arrived ${-lateMs} ms early`)
    if (isSettled && !this.#failures.mayRepeat(Math.min(handledAtMs, dueMs - earlyMsMax), entry))
      this.#world.fail(`SIM-SHOVEL-3: ${id} arrived again or after its deletion, and no failure explains that`)
    if (!this.#isFaultless || this.#world.hasWorkloadEnded) return // The probes break lanes in every mode.
    if (isSettled || isRedelivered)
      this.#world.fail(`SIM-SHOVEL-3: ${id} arrived again or after its deletion, without a fault`)
    if (movers === 0 && lateMs > LATE_MS_MAX) this.#world.fail(`SIM-SHOVEL-3: ${id} arrived ${lateMs} ms late`)
  }

  /** The ids of confirmed messages that have yet to arrive (SIM-SHOVEL-2). */
  owed(): readonly string[] {
    return [...this.#messages.owed().keys()]
  }
}
