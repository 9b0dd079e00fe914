/** A plan fixes the targets and the sequences of some decided messages. It is stored as a note of the internal queue. */

import { NOTES } from '@warren/broker'
import type { Note } from '@warren/broker/transactions'
import type { LogIndex, QueueUid } from '@warren/kernel'
import type { DecidedMessage } from './transaction-table.ts'

export interface PlannedMessage extends DecidedMessage {
  readonly plan: ReleasePlan
  readonly sequence: number
  readonly targets: readonly QueueUid[]
  /** The number of targets that have not confirmed the message. */
  unconfirmed: number
}

/** For each message in the order of the sequences: its index, and then the uids of its targets. */
type StoredPlan = readonly (readonly number[])[]

export class ReleasePlan {
  readonly first: number
  /** The lineage of the metadata when the plan was made. */
  readonly lineage: number
  readonly messages: PlannedMessage[] = []
  /** The number of messages that are still in the queue. */
  left = 0

  constructor(first: number, lineage: number) {
    this.first = first
    this.lineage = lineage
  }

  get key(): string {
    return `${NOTES.releasePlan}${this.first} ${this.lineage}`
  }

  /** Only for a plan whose sequences have no gaps. */
  get text(): string {
    return JSON.stringify(this.messages.map(({ index, targets }) => [index, ...targets]) satisfies StoredPlan)
  }

  add({ index, decision }: DecidedMessage, targets: readonly QueueUid[], offset = this.messages.length): void {
    this.messages.push({
      index,
      decision,
      plan: this,
      sequence: this.first + offset,
      targets,
      unconfirmed: targets.length,
    })
    this.left += 1
  }
}

export function readPlan([key, text]: Note): {
  readonly first: number
  readonly lineage: number
  readonly entries: readonly (readonly [LogIndex, ...QueueUid[]])[]
} {
  const [first = 0, lineage = 0] = key.slice(NOTES.releasePlan.length).split(' ').map(Number)
  return { first, lineage, entries: JSON.parse(text) as [LogIndex, ...QueueUid[]][] } // As `ReleasePlan.text` wrote it.
}

/**
 * Restores a plan, and takes its messages out of `decided`. A message that is held but undecided is left out of the
 * returned text: this leader has the plan without the decision, so the plan was never safe and nothing was sent.
 */
export function restorePlan(
  note: Note,
  decided: Map<LogIndex, DecidedMessage>,
  holds: (index: LogIndex) => boolean,
): { readonly plan: ReleasePlan; readonly text: string } {
  const { first, lineage, entries } = readPlan(note)
  const plan = new ReleasePlan(first, lineage)
  const stored = entries.map((entry, offset) => {
    const [index, ...targets] = entry
    const message = decided.get(index)
    if (message === undefined) return holds(index) ? [0] : entry
    decided.delete(index)
    plan.add(message, targets, offset)
    return entry
  })
  return { plan, text: JSON.stringify(stored) }
}
