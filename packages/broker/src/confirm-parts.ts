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
   * One part was refused, or its outcome is unknown. The publish must be nacked. `limit` is the text of the limit that
   * has caused the refusal, if that is known.
   */
  partFailed(seqNo: number, limit?: string): void
  /** Defined if the client may ask later for the outcome of its publishes that `mayWait`. See `deferPart`. */
  readonly deferred?: DeferredParts | undefined
}

/**
 * Settles a part that begins to wait for a node, so that it delays no later confirm. The part fails, unless the tracker
 * takes late outcomes. The caller must then report the outcome once to the returned tracker.
 */
export function deferPart(tracker: ConfirmParts | undefined, seqNo: number): DeferredParts | undefined {
  const deferred = tracker?.deferred
  deferred?.expect(seqNo, 1)
  if (deferred === undefined) tracker?.partFailed(seqNo)
  else tracker?.partDone(seqNo)
  return deferred
}

/** The combined outcome of one client's deferred parts. It may outlast the client's connection. */
export class DeferredParts implements ConfirmParts {
  hasFailed = false
  /** As in `partFailed`. */
  limit: string | undefined = undefined
  /** Called whenever no part is left. A connection clears it when it closes. */
  onSettled: (() => void) | undefined = undefined
  #left = 0

  /** A part can be deferred again. */
  get deferred(): DeferredParts {
    return this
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

  partFailed(_seqNo?: number, limit?: string): void {
    this.hasFailed = true
    this.limit ??= limit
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

  partFailed(seqNo: number): void {
    this.#tracker.partFailed(seqNo)
  }
}

/** Tracks a publish that is dispatched in several pieces, numbered from 0, and reports each piece as one part. */
export class SplitPublish implements ConfirmParts {
  readonly #tracker: ConfirmParts
  readonly #seqNo: number
  readonly #left: number[] = []
  readonly #hasFailed: boolean[] = []
  #limit: string | undefined = undefined

  constructor(tracker: ConfirmParts, seqNo: number, pieces: number) {
    this.#tracker = tracker
    this.#seqNo = seqNo
    tracker.expect(seqNo, pieces)
  }

  get deferred(): DeferredParts | undefined {
    return this.#tracker.deferred
  }

  expect(piece: number, parts: number): void {
    this.#left[piece] = Math.max(parts, 1)
    if (parts === 0) this.partDone(piece)
  }

  partDone(piece: number): void {
    const left = (this.#left[piece] as number) - 1 // `expect` has set it.
    this.#left[piece] = left
    if (left > 0) return
    if (this.#hasFailed[piece] === true) this.#tracker.partFailed(this.#seqNo, this.#limit)
    else this.#tracker.partDone(this.#seqNo)
  }

  partFailed(piece: number, limit?: string): void {
    this.#limit ??= limit
    this.#hasFailed[piece] = true
    this.partDone(piece)
  }
}

/** Tracks a single publish, and calls `done` once, when all its parts have settled. */
export class SinglePublish implements ConfirmParts {
  readonly #done: (isSafe: boolean) => void
  #left = 0
  #isSafe = true

  constructor(done: (isSafe: boolean) => void) {
    this.#done = done
  }

  expect(_seqNo: number, parts: number): void {
    this.#left = parts
    if (parts === 0) this.#done(true)
  }

  partDone(): void {
    this.#left -= 1
    if (this.#left === 0) this.#done(this.#isSafe)
  }

  partFailed(): void {
    this.#isSafe = false
    this.partDone()
  }
}
