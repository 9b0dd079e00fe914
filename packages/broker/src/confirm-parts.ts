/**
 * What the queues need of a channel's confirm tracker. A publish is confirmed in *parts*: one for all queues that this
 * node leads, one for each other node that leads some of the targets.
 */
export interface ConfirmParts {
  /**
   * Called once per publish by `MessageDispatcher.publish`, before any part of it settles. `parts` 0: confirmed already.
   * `seqNo` is the caller's own number (the publish sequence number of the channel, the place in a transaction).
   */
  expect(seqNo: number, parts: number): void
  /** One part is where it must be: synced if persistent on a durable queue, enqueued otherwise. */
  partDone(seqNo: number): void
  /** One part was refused or is unknown (its leader went away): the publish is to be nacked. */
  partFailed(seqNo: number): void
}

/**
 * Whoever published what the queue has had already, and waits until all that the queue has is safe. If another node leads first, it is told no:
 * the message that it repeats may yet be refused there.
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
