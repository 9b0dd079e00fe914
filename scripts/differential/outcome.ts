// The outcome of one run of a script: the facts that its clients could see. No fact contains a time.
import type { Client, Contender, Phase, Publisher, Queue, Request, Wait, Worker } from './script.ts'

/** The messages of one step. */
export interface Batch {
  readonly name: string
  readonly publisher: Publisher
  readonly phase: Phase
}

/** A queue, or a worker that reads a stream or has a subscription of its own. */
export interface Destination {
  readonly name: string
  readonly queue: Queue | undefined
  readonly worker: Worker | undefined
}

export type Subject =
  /** `kept`, `closed`, or `open after CODE` if the broker ended only the consumer, link or channel. */
  | { readonly kind: 'connection'; readonly client: Worker | Publisher | Contender }
  /** At the end: `served`, `starved`, `cancelled` or `refused`. */
  | { readonly kind: 'service'; readonly client: Worker }
  /** What it received of the messages after the revocation, once that had to apply: `nothing` or `messages`. */
  | { readonly kind: 'revocation'; readonly client: Worker }
  /** The distinct answers, joined by commas: `confirmed`, `nacked CODE`, `failed` or `unanswered`. */
  | { readonly kind: 'answers'; readonly batch: Batch }
  /** A publisher before and after the disturbance: `connected` or `disconnected`. */
  | { readonly kind: 'publisher'; readonly batch: Batch }
  /** For a job: `completed`, `refused`, `failed` or `waiting`. */
  | { readonly kind: 'job'; readonly batch: Batch }
  /** For the messages that were confirmed or needed no confirm: `missing` if any is, or else `arrived`. */
  | { readonly kind: 'arrival'; readonly batch: Batch; readonly destination: Destination }
  /** For the messages that were confirmed during the disturbance, at its end: `consumed` or `waiting`. */
  | { readonly kind: 'progress'; readonly batch: Batch; readonly destination: Destination }
  /** The number of those messages that are missing, if any is. */
  | { readonly kind: 'loss' }
  /** The number of a batch's messages that were dead-lettered, if none is missing. */
  | { readonly kind: 'deadLettered' }
  /** For deliveries without `redelivered`: `in order`, `reordered` or `repeated`. */
  | { readonly kind: 'order'; readonly destination: Destination }
  | { readonly kind: 'properties'; readonly publisher: Publisher; readonly client: Worker }
  /** The number of contenders that believe at the end that they have the lock. */
  | { readonly kind: 'owners'; readonly contenders: readonly Contender[] }
  | {
      readonly kind: 'response'
      readonly client: Client
      readonly request: Request
      readonly queue: Queue
      readonly phase: Phase
    }
  /** At the end: `exists` or `missing`. */
  | { readonly kind: 'queue'; readonly queue: Queue }
  /** How the wait has ended for its clients. */
  | { readonly kind: 'wait'; readonly wait: Wait }
  /** A declaration has replaced the queue. The fact has only one value, and is evidence for the intended differences. */
  | { readonly kind: 'replaced'; readonly name: string }

export type Fact = Subject & { readonly value: string }

export interface Outcome {
  /** By a title that is the same in every run of the script. A fact that does not apply to this run is absent. */
  readonly facts: ReadonlyMap<string, Fact>
  /** Set if the run did not end, for example because an assertion failed. */
  readonly failure?: string
  readonly trace?: readonly string[]
}
