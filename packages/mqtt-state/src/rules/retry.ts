/** Repeats an operation of the cluster through a leader change. */

import type { ProposeOutcome } from '@warren/cluster'
import type { QueueUid } from '@warren/kernel'
import { awaitsReturn, type Command, type Initiator } from '@warren/model'
import type { BrokerContext, SessionError } from '@warren/session'

/** Several times as long as failure detection and the promotion of a replica take. */
const DEADLINE_MS = 20_000
const PAUSE_MS_MIN = 20
const PAUSE_MS_MAX = 500
/** Refusals that may only reflect a change that this node has not applied yet, or that was in progress. */
const TEMPORARY: ReadonlySet<string> = new Set([
  'unavailable',
  'outcomeUnknown',
  'homeNodeDown',
  'inequivalentArgument',
])

export interface Attempts {
  /** Names the operation in the error after the deadline. */
  readonly subject: string
  /** While this is true, `attempt` is called until it no longer calls `again`. */
  isWanted(): boolean
  /** While this is true, the deadline starts again: the operation needs a node that may return (RESUME-1). */
  isSuspended?(): boolean
  failed(error: SessionError): void
}

export function retry(
  { clock, timers }: Pick<BrokerContext, 'clock' | 'timers'>,
  { subject, isWanted, isSuspended, failed }: Attempts,
  attempt: (again: () => void) => void,
): void {
  let deadlineMs = clock.nowMs() + DEADLINE_MS
  let pauseMs = PAUSE_MS_MIN
  const run = (): void => {
    if (!isWanted()) return
    if (isSuspended?.() === true) deadlineMs = clock.nowMs() + DEADLINE_MS
    if (clock.nowMs() < deadlineMs) attempt(again)
    else failed({ kind: 'timedOut', subject })
  }
  const again = (): void => {
    timers.after(pauseMs, run)
    pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)
  }
  run()
}

/** For `Attempts.isSuspended`. Without a quorum, no node returns. */
export function awaitsNode(
  { metadata: { current: metadata, servesAlone } }: Pick<BrokerContext, 'metadata'>,
  uid: QueueUid,
): boolean {
  return !servesAlone && awaitsReturn(metadata, metadata.queueByUid(uid))
}

interface ProposalAttempt {
  readonly again: () => void
  readonly failed: (error: SessionError) => void
  readonly initiator?: Initiator | undefined
}

/** One attempt at a metadata change. It ends with `done`, `again` or `failed`. */
export function propose(
  { metadata }: Pick<BrokerContext, 'metadata'>,
  command: Command,
  { again, failed, initiator }: ProposalAttempt,
  done: (isChanged: boolean) => void,
): void {
  const proposed = (outcome: ProposeOutcome): void => {
    if (outcome.ok) done(outcome.value.changed)
    else if (outcome.error.kind === 'unavailable' || TEMPORARY.has(outcome.error.kind)) again()
    else failed(outcome.error)
  }
  metadata.propose(command, proposed, initiator)
}
