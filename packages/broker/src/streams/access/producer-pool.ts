import { ContentToMessage } from '@warren/amqp10-codec'

/** A full batch and its trailer fit. */
const BUFFER_BYTES = 262_144
/** As much as one stream may have unanswered. */
const SPARES_MAX = 64
/** An idle node returns its spare buffers within a few seconds. */
const SPARES_FREED_PER_TICK = 8

/**
 * The state that a node's producers share. Busy streams reuse the buffers of their batches, because V8 starts a full
 * collection for every few dozen megabytes of new buffers.
 */
export class ProducerPool {
  unansweredBytes = 0
  readonly converter = new ContentToMessage()
  readonly #spares: Buffer[] = []

  take(): Buffer {
    return this.#spares.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES)
  }

  give(buffer: Buffer): void {
    if (this.#spares.length < SPARES_MAX) this.#spares.push(buffer)
  }

  tick(): void {
    this.#spares.splice(-SPARES_FREED_PER_TICK)
  }
}
