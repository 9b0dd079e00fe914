/**
 * Finds the messages in the snapshot of a transactional exchange that the snapshots of their targets have too. A target
 * remembers the sequences that it has received, and the exchange's plans give each message its sequence.
 */

import type { DepartureQueue, NotingQueue } from '@warren/broker'
import { idNotes, idOfNote, NOTES, SEQUENCE_SCOPE } from '@warren/broker'
import type { LogIndex, QueueUid } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { readPlan } from '@warren/transactions'

/** By sender: a target has every sequence below `floor`, and those in `above`. */
export type ReceivedSequences = Readonly<Record<string, { readonly floor: number; readonly above: readonly number[] }>>
/** By the uid of the target. */
export type ReceivedByTargets = Readonly<Record<number, ReceivedSequences>>

interface Release {
  readonly sender: string
  readonly sequence: number
  readonly targets: readonly QueueUid[]
}

export function receivedSequences(queue: NotingQueue): ReceivedSequences {
  const floors = queue.notes.startingWith(NOTES.floor)
  const scopes = floors.length === 0 ? undefined : idNotes(queue)
  return Object.fromEntries(
    floors.map(([key, floor]) => {
      const sender = key.slice(NOTES.floor.length)
      const above = (scopes?.get(SEQUENCE_SCOPE + sender) ?? []).map(({ text }) =>
        Number(idOfNote([NOTES.id, text])?.id),
      )
      return [sender, { floor: Number(floor), above }]
    }),
  )
}

export class ReleasedMessages {
  readonly #releases = new Map<number, Release>()
  readonly #plans = new Set<string>()

  /**
   * Remembers the queue's present plans for the messages up to `last`. A plan outlasts its messages (`Releaser`,
   * RELEASE-3).
   */
  readPlans({ uid, notes }: Pick<DepartureQueue, 'uid' | 'notes'>, last: number): void {
    for (const note of notes.startingWith(NOTES.releasePlan)) {
      if (this.#plans.has(note[0])) continue
      this.#plans.add(note[0])
      const { first, lineage, entries } = readPlan(note)
      for (const [ordinal, [index, ...targets]] of entries.entries()) {
        if (index <= last)
          this.#releases.set(index, { sender: `${uid}.${lineage}`, sequence: first + ordinal, targets })
      }
    }
  }

  has(index: LogIndex): boolean {
    return this.#releases.has(index)
  }

  /** The names of the targets that lack the message. Undefined if no target has it. */
  missingTargets(index: LogIndex, received: ReceivedByTargets, metadata: Metadata): string[] | undefined {
    const release = this.#releases.get(index)
    if (release === undefined) return undefined
    const { sender, sequence, targets } = release
    const missing = targets.filter((uid) => {
      const known = received[uid]?.[sender]
      return known === undefined || (sequence >= known.floor && !known.above.includes(sequence))
    })
    return missing.length === targets.length
      ? undefined
      : missing.flatMap((uid) => metadata.queueByUid(uid)?.name ?? [])
  }
}
