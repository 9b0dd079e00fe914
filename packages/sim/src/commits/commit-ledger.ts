/**
 * Records the transactions of all clients, and checks that each has taken effect as a whole or not at all. A
 * transaction has taken effect if its commit was confirmed, or if any of its messages was delivered.
 *
 * ATOMIC-1 No message of a transaction that was reported as rolled back is delivered.
 * ATOMIC-2 If a transaction has taken effect, all its messages are delivered, and those that it acknowledged are gone.
 * ATOMIC-3 A message leaves its queue only through a transaction that may have taken effect. A commit of one message
 * alone is a plain publish: until it is confirmed, a crash can undo it although it was delivered.
 * ATOMIC-4 Each message exists once: at most one transaction that publishes consumes it, or it is left once at the end.
 */
import type { World } from '../world/world.ts'

export interface SimCommit {
  readonly id: number
  readonly published: SimMessage[]
  readonly acknowledged: SimMessage[]
  outcome: 'committed' | 'rolledBack' | 'unknown'
}

export interface SimMessage {
  readonly id: string
  readonly origin: SimCommit
  /** The transactions that have tried to remove the message. */
  readonly consumers: SimCommit[]
  isDelivered: boolean
  isLeft: boolean
}

export class CommitLedger {
  readonly counts = { commits: 0, committed: 0, rolledBack: 0, left: 0 }
  readonly #world: World
  readonly #messages = new Map<string, SimMessage>()

  constructor(world: World) {
    this.#world = world
  }

  begin(): SimCommit {
    this.counts.commits += 1
    return { id: this.counts.commits, published: [], acknowledged: [], outcome: 'unknown' }
  }

  publish(origin: SimCommit, queue: string): SimMessage {
    const id = `${origin.id}.${origin.published.length}.${queue}`
    const message = { id, origin, consumers: [], isDelivered: false, isLeft: false }
    origin.published.push(message)
    this.#messages.set(id, message)
    return message
  }

  acknowledge(commit: SimCommit, message: SimMessage): void {
    commit.acknowledged.push(message)
    if (!message.consumers.includes(commit)) message.consumers.push(commit)
  }

  ended(commit: SimCommit, outcome: 'committed' | 'rolledBack'): void {
    this.#world.note(outcome, commit.id)
    commit.outcome = outcome
    this.counts[outcome] += 1
  }

  delivered(body: string): SimMessage {
    const message = this.#messages.get(body.trimEnd()) ?? this.#world.fail(`message ${body} was never published`)
    this.#world.note('delivered', message.id)
    message.isDelivered = true
    return message
  }

  /** The message is in its queue at the end. */
  left(body: string): void {
    const message = this.delivered(body)
    if (message.isLeft) this.#world.fail(`ATOMIC-4: message ${message.id} is in its queue twice`)
    message.isLeft = true
    this.counts.left += 1
  }

  /** `mayFillDisks`: on a full disk, a commit that only acknowledges is confirmed before it is stored. */
  checkAll(mayFillDisks: boolean): void {
    for (const { id, origin, consumers, isDelivered, isLeft } of this.#messages.values()) {
      const check = (holds: boolean, problem: string): void => {
        if (!holds) this.#world.fail(`${problem}: message ${id}, acknowledged by [${consumers.map((each) => each.id)}]`)
      }
      const effective = consumers.filter(hasEffect)
      const publishing = effective.filter(({ published }) => published.length > 0)
      const isUndecidable = consumers.some(({ outcome, published }) => outcome === 'unknown' && published.length === 0)
      const isPlain = origin.published.length === 1 && origin.acknowledged.length === 0
      const mayBeGone = effective.length > 0 || isUndecidable || (isPlain && origin.outcome === 'unknown')
      check(!isDelivered || origin.outcome !== 'rolledBack', 'ATOMIC-1: delivered after a rollback')
      check(isDelivered || !hasEffect(origin), 'ATOMIC-2: missing from a commit')
      check(!isLeft || (mayFillDisks ? publishing : effective).length === 0, 'ATOMIC-2: left after its acknowledgement')
      check(!isDelivered || isLeft || mayBeGone, 'ATOMIC-3: removed without a commit')
      check(publishing.length <= 1, 'ATOMIC-4: consumed twice')
    }
  }
}

function hasEffect({ outcome, published }: SimCommit): boolean {
  return outcome === 'committed' || published.some(({ isDelivered }) => isDelivered)
}
