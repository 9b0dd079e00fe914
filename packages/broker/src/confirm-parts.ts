import type { Cause, Refusals, RefusedClient, RefusedMessage, RefusedQueue } from '@warren/kernel'

/** Why a part of a publish has failed. */
export interface PartFailure {
  readonly cause: Cause
  readonly queue?: RefusedQueue | undefined
  /** The text of the limit that has caused the refusal, which the client is sent. */
  readonly limit?: string | undefined
}

/**
 * The part of a channel's confirm tracker that queues use. A publish is confirmed in parts: one for the local log, one
 * for each local mirrored queue, one for each remote mirrored queue, and one for each other node that leads targets.
 */
export interface ConfirmParts {
  /**
   * Called once per publish by `MessageDispatcher.publish`, before any part settles. With no parts, the publish is
   * already confirmed. `seqNo` is the caller's own number, such as the channel's publish sequence number.
   */
  expect(seqNo: number, parts: number): void
  /** One part is safe: synced if the message is persistent and the queue durable, and enqueued otherwise. */
  partDone(seqNo: number): void
  /**
   * One part was refused, or its outcome is unknown. A client's tracker nacks the publish, and records the nack, with the
   * `message` if the caller still has it.
   */
  partFailed(seqNo: number, failure: PartFailure, message?: RefusedMessage): void
  /** Defined if the client may ask later for the outcome of its publishes that `mayWait`. See `deferPart`. */
  readonly deferred?: DeferredParts | undefined
  /** Whether the client has asked for no outcome of this unsettled publish, as `MessageRef.mayWait`. */
  mayWait?(seqNo: number): boolean
}

/** Fails one part of a publish. Without a tracker no client is told, so the message is recorded as dropped. */
export function failPart(
  refusals: Refusals,
  tracker: ConfirmParts | undefined,
  seqNo: number,
  failure: PartFailure,
  message?: RefusedMessage,
): void {
  if (tracker !== undefined) tracker.partFailed(seqNo, failure, message)
  else refusals.record({ cause: failure.cause, outcome: 'drop', queue: failure.queue, detail: failure.limit }, message)
}

/**
 * Settles a part that begins to wait for a node, so that it delays no later confirm. The part fails only if its client
 * expects the outcome now. The caller must pass the real outcome once to the returned tracker, or record a drop without one.
 */
export function deferPart(tracker: ConfirmParts | undefined, seqNo: number): DeferredParts | undefined {
  const deferred = tracker?.deferred
  deferred?.expect(seqNo, 1)
  if (deferred !== undefined || tracker?.mayWait?.(seqNo) === true) tracker?.partDone(seqNo)
  else tracker?.partFailed(seqNo, { cause: 'leaderUnreachable' })
  return deferred
}

/** Chooses the failure to report for a publish with several: the first, unless only the later one names a limit. */
export function moreSpecific(first: PartFailure | undefined, later: PartFailure): PartFailure {
  return first === undefined || (first.limit === undefined && later.limit !== undefined) ? later : first
}

/** The combined outcome of one client's deferred parts. It may outlast the client's connection. */
export class DeferredParts implements ConfirmParts {
  /** The first failure that names a limit, or else the first of all. */
  failure: PartFailure | undefined = undefined
  /** Called whenever no part is left. A connection clears it when it closes. */
  onSettled: (() => void) | undefined = undefined
  #left = 0
  #refusals: Refusals | undefined = undefined
  #client: RefusedClient | undefined = undefined

  /** The client may never ask for the outcome, so each failure is recorded as a drop. */
  recordIn(refusals: Refusals, client?: RefusedClient): void {
    this.#refusals = refusals
    this.#client = client
  }

  /** A part can be deferred again. */
  get deferred(): DeferredParts {
    return this
  }

  mayWait(): boolean {
    return true
  }

  get isSettled(): boolean {
    return this.#left === 0
  }

  expect(_seqNo: number, parts: number): void {
    this.#left += parts
  }

  partDone(): void {
    this.#left -= 1
    if (this.#left === 0) this.onSettled?.()
  }

  partFailed(_seqNo: number, failure: PartFailure, message?: RefusedMessage): void {
    const { cause, queue, limit } = failure
    this.#refusals?.record({ cause, outcome: 'drop', queue, client: this.#client, detail: limit }, message)
    this.failure = moreSpecific(this.failure, failure)
    this.partDone()
  }
}

/**
 * Wraps the tracker of a duplicate publish, which waits until all messages of the queue are safe. The wrapper makes
 * `handOn` nack it on a leader change, because the next leader may still refuse the original message.
 */
export class RepeatedPublish implements ConfirmParts {
  readonly #tracker: ConfirmParts

  constructor(tracker: ConfirmParts) {
    this.#tracker = tracker
  }

  expect(): void {}

  partDone(seqNo: number): void {
    this.#tracker.partDone(seqNo)
  }

  partFailed(seqNo: number, failure: PartFailure): void {
    this.#tracker.partFailed(seqNo, failure)
  }
}

/** Lets one wait settle a part of each publish of a run. It is reported with the number of the first publish. */
export class RunParts implements ConfirmParts {
  readonly #tracker: ConfirmParts
  readonly #length: number

  constructor(tracker: ConfirmParts, length: number) {
    this.#tracker = tracker
    this.#length = length
  }

  expect(): void {}

  partDone(firstSeqNo: number): void {
    for (let i = 0; i < this.#length; i += 1) this.#tracker.partDone(firstSeqNo + i)
  }

  partFailed(firstSeqNo: number, failure: PartFailure): void {
    for (let i = 0; i < this.#length; i += 1) this.#tracker.partFailed(firstSeqNo + i, failure)
  }
}

/** Tracks a publish that is dispatched in several pieces, numbered from 0, and reports each piece as one part. */
export class SplitPublish implements ConfirmParts {
  readonly #tracker: ConfirmParts
  readonly #seqNo: number
  readonly #left: number[] = []
  readonly #failures: (PartFailure | undefined)[] = []

  constructor(tracker: ConfirmParts, seqNo: number, pieces: number) {
    this.#tracker = tracker
    this.#seqNo = seqNo
    tracker.expect(seqNo, pieces)
  }

  get deferred(): DeferredParts | undefined {
    return this.#tracker.deferred
  }

  mayWait(): boolean {
    return this.#tracker.mayWait?.(this.#seqNo) === true
  }

  expect(piece: number, parts: number): void {
    this.#left[piece] = Math.max(parts, 1)
    if (parts === 0) this.partDone(piece)
  }

  partDone(piece: number): void {
    this.#settle(piece, undefined)
  }

  #settle(piece: number, message: RefusedMessage | undefined): void {
    const left = (this.#left[piece] as number) - 1 // `expect` has set it.
    this.#left[piece] = left
    if (left > 0) return
    const failure = this.#failures[piece]
    if (failure !== undefined) this.#tracker.partFailed(this.#seqNo, failure, message)
    else this.#tracker.partDone(this.#seqNo)
  }

  partFailed(piece: number, failure: PartFailure, message?: RefusedMessage): void {
    this.#failures[piece] = moreSpecific(this.#failures[piece], failure)
    this.#settle(piece, message)
  }
}

/** Tracks a single publish, and calls `done` once, when all its parts have settled. */
export class SinglePublish implements ConfirmParts {
  readonly #done: (isSafe: boolean, failure?: PartFailure) => void
  #left = 0
  #failure: PartFailure | undefined = undefined

  constructor(done: (isSafe: boolean, failure?: PartFailure) => void) {
    this.#done = done
  }

  expect(_seqNo: number, parts: number): void {
    this.#left = parts
    if (parts === 0) this.#done(true)
  }

  partDone(): void {
    this.#left -= 1
    if (this.#left === 0) this.#done(this.#failure === undefined, this.#failure)
  }

  partFailed(_seqNo: number, failure: PartFailure): void {
    this.#failure ??= failure
    this.partDone()
  }
}
