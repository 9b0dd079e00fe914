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
  /** One part was refused, or its outcome is unknown. The publish must be nacked. */
  partFailed(seqNo: number): void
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
