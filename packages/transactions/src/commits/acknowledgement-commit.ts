/**
 * A commit that only acknowledges messages of one queue, on the client's node. The queue's leader writes one settle record
 * and answers when that is safe. Repeating the request changes nothing, so no decision is stored.
 *
 * ACKS-1 Once a request may have reached a leader, the commit is not reported as rolled back. A later leader cannot tell
 * whether that request has removed the messages.
 */
import type { LogIndex, QueueUid, Timer } from '@warren/kernel'
import { COMMITTED, type CommitDone, type CommitOutcome, type Obstacle, rolledBack, UNANSWERED } from './commit.ts'
import { type Answer, type Ask, type CommitDependencies, DEADLINE_MS, RETRY_MS } from './commit-protocol.ts'

interface Acknowledgements {
  readonly id: string
  readonly uid: QueueUid
  readonly indexes: readonly LogIndex[]
}

export class AcknowledgementCommit {
  readonly #dependencies: CommitDependencies
  readonly #ask: Ask
  readonly #acknowledgements: Acknowledgements
  readonly #deadline: Timer
  #done: CommitDone | undefined
  /** The requests that are unanswered, or whose effect is unknown (ACKS-1). */
  #doubtfulCount = 0
  /** Why the last request has not succeeded. */
  #obstacle: Obstacle = 'unavailable'

  constructor(dependencies: CommitDependencies, ask: Ask, acknowledgements: Acknowledgements, done: CommitDone) {
    this.#dependencies = dependencies
    this.#ask = ask
    this.#acknowledgements = acknowledgements
    this.#done = done
    this.#deadline = dependencies.timers.after(DEADLINE_MS, () => this.#giveUp())
  }

  send(): void {
    if (this.#done === undefined) return
    const { id, uid, indexes } = this.#acknowledgements
    this.#doubtfulCount += 1
    this.#ask(uid, { kind: 'acknowledge', id, attempt: 0, indexes }, (answer) => this.#answered(answer))
  }

  #answered(answer: Answer): void {
    const { metadata, timers } = this.#dependencies
    if (answer.kind !== 'unknown') this.#doubtfulCount -= 1
    this.#obstacle = answer.kind === 'refused' ? answer.obstacle : 'unavailable'

    // Only consuming frees a full disk, so the caller then settles the messages without waiting for the disk.
    const isCommitted = answer.kind === 'done' || answer.kind === 'deleted' || this.#obstacle === 'diskFull'
    const isDown = metadata.current.queueByUid(this.#acknowledgements.uid)?.state === 'down'
    if (isCommitted) this.#end(COMMITTED)
    else if (isDown) this.#giveUp()
    else timers.after(RETRY_MS, () => this.send())
  }

  #giveUp(): void {
    const record = this.#dependencies.metadata.current.queueByUid(this.#acknowledgements.uid)
    if (record === undefined)
      this.#end(COMMITTED) // The messages were deleted with their queue.
    else this.#end(this.#doubtfulCount > 0 ? UNANSWERED : rolledBack(record, this.#obstacle))
  }

  #end(outcome: CommitOutcome): void {
    const done = this.#done
    this.#done = undefined
    this.#deadline.cancel()
    done?.(outcome)
  }
}
