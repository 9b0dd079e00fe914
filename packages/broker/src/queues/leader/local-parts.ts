/** What a publish to the queues of this node waits for: the log, unstored definitions, and the mirrors of each queue. */
import type { LogIndex } from '@warren/kernel'
import { type ConfirmParts, RepeatedPublish, RunParts } from '../../confirm-parts.ts'
import { type LogWaits, NO_QUEUE } from './takeover/log-waits.ts'

interface AwaitedQueue {
  readonly lastIndex: LogIndex
  readonly mirrors: { await(index: LogIndex, tracker: ConfirmParts, seqNo: number): void } | undefined
}

/** The parts of a publish. They are valid until the next publish, which reuses the object so that it allocates nothing. */
export interface LocalParts {
  /** For each message of the run. */
  readonly count: number
  /** Hot. Reports each part to `tracker` once that part is safe. `seqNo` is that of the run's first message. */
  reportTo(tracker: ConfirmParts, seqNo: number): void
}

export function asRepeated(tracker: ConfirmParts): ConfirmParts {
  return new RepeatedPublish(tracker)
}

export class ReusedParts implements LocalParts {
  runLength = 1
  /** The log sequence that the publish waits for, or 0. */
  logSequence = 0
  loggedFor = NO_QUEUE
  /** The checkpoint of the metadata store that the publish waits for, because it has a queue's definition, or 0. */
  checkpoint = 0
  /** The first `mirroredCount` are the queues whose mirrors the publish waits for. */
  readonly mirrored: AwaitedQueue[] = []
  mirroredCount = 0
  /** The queues from this position in `mirrored` on already had the message. */
  joinedFrom = Number.POSITIVE_INFINITY
  /** Wraps the tracker that waits for the mirrors of such a queue. */
  asDuplicate = asRepeated
  readonly #pending: LogWaits
  readonly #unstored: LogWaits

  constructor(pending: LogWaits, unstored: LogWaits) {
    this.#pending = pending
    this.#unstored = unstored
  }

  /** Hot. */
  clear(): void {
    this.runLength = 1
    this.logSequence = 0
    this.loggedFor = NO_QUEUE
    this.checkpoint = 0
    this.mirroredCount = 0
  }

  get count(): number {
    return this.mirroredCount + (this.logSequence > 0 ? 1 : 0) + (this.checkpoint > 0 ? 1 : 0)
  }

  reportTo(tracker: ConfirmParts, seqNo: number): void {
    const { runLength } = this
    const ofRun = runLength === 1 ? tracker : new RunParts(tracker, runLength)
    if (this.checkpoint > 0) this.#unstored.add(this.checkpoint, ofRun, seqNo, this.loggedFor)
    if (this.logSequence > 0) this.#pending.add(this.logSequence, ofRun, seqNo, this.loggedFor)

    // Each message waits for the mirrors by itself, because a new leader may have only the beginning of the run.
    for (let i = 0; i < this.mirroredCount; i += 1) {
      const queue = this.mirrored[i] as AwaitedQueue // i < mirroredCount.
      const waiter = i < this.joinedFrom ? tracker : this.asDuplicate(tracker)
      const firstIndex = queue.lastIndex - runLength + 1
      for (let position = 0; position < runLength; position += 1)
        queue.mirrors?.await((firstIndex + position) as LogIndex, waiter, seqNo + position)
    }
  }
}
