/** The requests of a two-phase commit. Each goes to the leader of one queue, as JSON if that is another node. */

import type { QueueDirectory } from '@warren/broker'
import type { Demand, StagedRange } from '@warren/broker/transactions'
import type { MetadataAccess } from '@warren/cluster'
import type { Cause, LogIndex, QueueUid, Timers } from '@warren/kernel'
import type { Obstacle, Removals } from './commit.ts'

/** The client's node repeats a commit for this long, which covers the failure detection and a failover. */
export const DEADLINE_MS = 30_000
export const RETRY_MS = 100

export interface CommitDependencies {
  readonly directory: QueueDirectory
  readonly metadata: MetadataAccess
  readonly timers: Timers
}

/** The work of a commit in one queue. */
export interface Part extends Removals {
  /** The messages with their heads, in base64. */
  readonly records: string[]
  /** The commit publishes, so the messages that it removes must still exist (COMMIT-4). */
  readonly isStrict: boolean
  /** See `Commit.staged`. */
  readonly staged?: Demand
}

/** A `Part` as JSON, which only its own queue parses. */
export type QueuePart = readonly [uid: QueueUid, text: string]

/** All attempts of a commit have the same `id`. At most one of them is decided. */
export interface Attempt {
  readonly id: string
  readonly attempt: number
}

/** From the client's node to the coordinator. `isRepeated`: the outcome of an earlier attempt is unknown. */
export interface CommitRequest extends Attempt {
  readonly kind: 'commit'
  readonly epoch: number
  readonly isRepeated: boolean
  readonly own: string
  readonly others: readonly QueuePart[]
  /** EXPIRY-3. The commit fails if one of these queues has been deleted. */
  readonly required?: readonly QueueUid[]
  /** The client's node has prepared all other parts, whose texts are empty (SERVE-5). */
  readonly isPrepared?: true
}

/** For a part that was prepared before the coordinator had the commit: the epoch that the commit's request names. */
interface Ahead {
  readonly epoch?: number | undefined
}

export type Request =
  | CommitRequest
  /** From the client's node to the only queue of a commit. */
  | ({ readonly kind: 'acknowledge'; readonly indexes: readonly LogIndex[] } & Attempt)
  /** From the client's node to the coordinator: the outcome has arrived. */
  | ({ readonly kind: 'forget' } & Attempt)
  /** From the client's node to the commit queue. `done` means that all targets have the staged messages. */
  | ({ readonly kind: 'awaitRelease' } & Attempt)
  /** EXPIRY-7. From an expiring queue to the commit queue. */
  | ({ readonly kind: 'stagedFor'; readonly target: QueueUid } & Attempt)
  /** From the coordinator to the other queues. With the coordinator's `epoch`, from the client's node (SERVE-5). */
  | ({ readonly kind: 'prepare'; readonly coordinator: QueueUid; readonly text: string } & Attempt & Ahead)
  /** `ABSENT` or `refused` means that the queue has no part. It is `refused` if the coordinator's queue was deleted. */
  | ({ readonly kind: 'apply'; readonly coordinator: QueueUid } & Attempt)
  | ({ readonly kind: 'abort' } & Attempt)
  /** From a prepared queue to the coordinator. `refused` means that no `apply` of the attempt will follow. */
  | ({ readonly kind: 'inquire' } & Attempt & Ahead)

export interface Refused {
  readonly kind: 'refused'
  readonly uid: QueueUid
  readonly obstacle: Obstacle
  /** More exact than the obstacle. */
  readonly cause?: Cause | undefined
}

/** `unsent`: the request has had no effect. `unknown`: it may have had one. `deleted`: the queue no longer exists. */
export type Answer =
  | { readonly kind: 'done' | 'unsent' | 'unknown' | 'deleted' }
  | Refused
  | { readonly kind: 'done'; readonly staged: StagedRange }
  | typeof ADVANCING
  | typeof ABSENT
  | typeof INCOMPLETE

export type Answered = (answer: Answer) => void

export const DONE: Answer = { kind: 'done' }
export const UNSENT: Answer = { kind: 'unsent' }
export const UNKNOWN: Answer = { kind: 'unknown' }
export const DELETED: Answer = { kind: 'deleted' }
/** The answer to `awaitRelease` while the release makes progress. */
export const ADVANCING = { kind: 'unknown', isAdvancing: true } as const
/** The answer to `apply` of a queue that has applied or discarded its part earlier. */
export const ABSENT = { kind: 'done', isAbsent: true } as const
/** The commit is decided, but a queue may have discarded its part. */
export const INCOMPLETE = { kind: 'unknown', isIncomplete: true } as const

/** Calls `done` once, unless the application stops first, and never during this call. */
export type Ask = (uid: QueueUid, request: Request, done: Answered) => void

/** Sends one request to each queue, and passes the answers to `done` in the same order. */
export function askAll(
  ask: Ask,
  requests: readonly (readonly [QueueUid, Request])[],
  done: (answers: readonly Answer[]) => void,
): void {
  const answers: Answer[] = []
  let left = requests.length
  if (left === 0) done(answers)
  for (const [at, [uid, request]] of requests.entries()) {
    ask(uid, request, (answer) => {
      answers[at] = answer
      left -= 1
      if (left === 0) done(answers)
    })
  }
}

/** A deleted queue takes any part, as if the deletion had come a moment later. */
export function isTaken({ kind }: Answer): boolean {
  return kind === 'done' || kind === 'deleted'
}

/** Sorts the answers of these queues to `prepare`. `refusal` is undefined if all have taken their parts. */
export function tallyPrepares(
  parts: readonly QueuePart[],
  answers: readonly Answer[],
  required?: readonly QueueUid[],
): { readonly prepared: readonly QueueUid[]; readonly refusal: Refused | undefined } {
  const prepared: QueueUid[] = []
  const refusals: Refused[] = []
  for (const [at, [uid]] of parts.entries()) {
    const answer = answers[at] ?? UNKNOWN
    if (answer.kind === 'done') prepared.push(uid)
    else if (answer.kind === 'refused') refusals.push(answer)
    else if (!isTaken(answer) || required?.includes(uid) === true)
      refusals.push({ kind: 'refused', uid, obstacle: 'unavailable' })
  }

  // The client's node repeats a commit whose queue is unavailable, so any other obstacle is reported first.
  return { prepared, refusal: refusals.find(({ obstacle }) => obstacle !== 'unavailable') ?? refusals[0] }
}
