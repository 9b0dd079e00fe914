/**
 * What programs are owed that publish and take messages over HTTP.
 *
 * SIM-HTTP-1 What was confirmed comes until somebody has acknowledged or rejected it, in time and with its token.
 * Nothing comes that was not published, or was called unroutable.
 * SIM-HTTP-2 A token answers for the deliveries that it was given for: not for a later one of the same message, whoever
 * leads its queue by then.
 * SIM-HTTP-3 A token is unknown once its time has passed or its node has started anew, and to another user.
 * SIM-HTTP-4 What comes again is marked so.
 * SIM-HTTP-5 In a run without faults, each timely settlement is applied. A message is delivered again only if it was
 * requeued, its token has expired, or its queue's leader has changed since its first delivery, or that leader, a node that
 * has held it or the connection between them has failed.
 */

import { Ledger } from '@warren/fakes/ledger'
import type { NodeId } from '@warren/kernel'
import type { FailureHistory, World } from '@warren/sim'

/** One time that a program got a message. */
export interface Delivery {
  readonly id: string
  readonly queue: string
  /** The node that holds it for the program. */
  readonly node: NodeId
  readonly isRedelivered: boolean
  /** When it was asked for; and the epoch of its queue that the node knew by then. No earlier leader has handed it out. */
  readonly asked: { readonly atMs: number; readonly epoch: number }
  /** When it came; and the epoch that its queue had by then. No later leader has handed it out. */
  readonly came: { readonly atMs: number; readonly epoch: number }
  /** It is the program's until then at least, if nothing fails. */
  heldUntilMs: number
}

interface Facts {
  isUnroutable: boolean
  readonly deliveries: Delivery[]
  /** An acknowledgement or rejection is known to have been applied. */
  isGone: boolean
}

export class HttpLedger {
  readonly counts = { published: 0, confirmed: 0, came: 0, cameAgain: 0, answered: 0, lateAnswers: 0, outdated: 0 }
  readonly #world: World
  readonly #isFaultless: boolean
  readonly #failures: FailureHistory
  /** A message is settled once an acknowledgement or rejection was sent that may have been applied. */
  readonly #messages = new Ledger<Facts>((reason) => this.#world.fail(reason))

  constructor(world: World, isFaultless: boolean, failures: FailureHistory) {
    this.#failures = failures
    this.#world = world
    this.#isFaultless = isFaultless
  }

  /** Returns its id. */
  publishing(): string {
    this.counts.published += 1
    const id = `m${this.counts.published}`
    this.#messages.add(id, { isUnroutable: false, deliveries: [], isGone: false })
    return id
  }

  published(id: string, fate: string): void {
    const entry = this.#messages.get(id)
    entry.isConfirmed = fate === 'confirmed'
    entry.isUnroutable = fate === 'unroutable'
    if (fate === 'confirmed') this.counts.confirmed += 1
    if (fate === 'unroutable' && entry.deliveries.length > 0) this.#world.fail(`${id} has come, and is unroutable`)
  }

  came(delivery: Delivery): void {
    const { id, isRedelivered, came } = delivery
    const entry = this.#messages.get(id)
    const { deliveries, isUnroutable, isGone } = entry
    this.counts[deliveries.length === 0 ? 'came' : 'cameAgain'] += 1
    if (isUnroutable) this.#world.fail(`${id} comes, and was unroutable`) // SIM-HTTP-1
    if (!isRedelivered && deliveries.some((earlier) => isBefore(earlier, delivery)))
      this.#world.fail(`${id} comes again, and is not marked`) // SIM-HTTP-4
    const firstAskedMs = Math.min(...[delivery, ...deliveries].map(({ asked }) => asked.atMs))
    // The responses can overtake each other, so this delivery may be the earlier one.
    const path = { queues: [delivery.queue], nodes: [delivery, ...deliveries].map(({ node }) => node) }
    const isUndisturbed = this.#isFaultless || !this.#failures.mayRepeat(firstAskedMs, path)
    if (isUndisturbed && isGone) this.#world.fail(`${id} comes again, and was answered for`) // SIM-HTTP-5
    const mayExpireEarly = this.#failures.had('clockJump', firstAskedMs)
    if (isUndisturbed && !mayExpireEarly && deliveries.some(({ heldUntilMs }) => came.atMs < heldUntilMs))
      this.#world.fail(`${id} comes again, and somebody has it`) // SIM-HTTP-5
    deliveries.push(delivery)
  }

  /** An answer that ends the message is about to be sent with a token that may still be known. */
  ending(delivery: Delivery): void {
    const entry = this.#messages.get(delivery.id)
    // SIM-HTTP-2: if this ended it, it would be missing in the end.
    if (entry.deliveries.some((later) => isBefore(delivery, later))) this.counts.outdated += 1
    else entry.isSettled = true
  }

  ended({ id }: Delivery): void {
    this.counts.answered += 1
    this.#messages.get(id).isGone = true
  }

  /** The confirmed messages that no client has acknowledged or rejected. */
  owed(): readonly string[] {
    return [...this.#messages.owed().keys()]
  }
}

/** Beyond doubt: a leader that has yet to hear of the next one may hand a message out later, and yet before. */
function isBefore(one: Delivery, other: Delivery): boolean {
  return one.came.atMs < other.asked.atMs && one.came.epoch <= other.asked.epoch
}
