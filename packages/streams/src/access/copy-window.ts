/**
 * Paces the fan-out of messages that this node holds once for several streams. Each leader and each replica makes a copy
 * of its own, and keeps it until it is synced. So the copies are sent only as earlier ones are committed.
 *
 * COPIES-1 The uncommitted copies of shared messages, beyond the first of each message, fit the window.
 * COPIES-2 One copy of each message may always be under way. So a message that is larger than the window reaches all its
 * streams, and slow streams that fill the window stop no other message.
 */
import type { StreamNetwork } from '../protocol/stream-network.ts'
import type { StreamNode } from '../replica/stream-node.ts'

export interface CopiedMessage {
  readonly chunk: Buffer
  /** The copies that were sent and are not answered. Only `CopyWindow` changes it. */
  sentCopies: number
}

export interface CopySender {
  /** A copy that `take` has refused may fit now. */
  sendWaiting(): void
}

export class CopyWindow {
  /** When a copy was last sent. */
  progressAtMs = 0
  readonly #clock: StreamNode['clock']
  readonly #network: Pick<StreamNetwork, 'later'>
  readonly #sizeBytes: () => number
  readonly #waiting = new Set<CopySender>()
  #usedBytes = 0
  #isWakeDue = false

  constructor({ clock, network }: Pick<StreamNode, 'clock' | 'network'>, sizeBytes: () => number) {
    this.#clock = clock
    this.#network = network
    this.#sizeBytes = sizeBytes
  }

  /** Returns whether one more copy may be sent. If not, the sender is called after the next `release`. */
  take(message: CopiedMessage, sender: CopySender): boolean {
    // One copy of each message may always be under way.
    const bytes = message.sentCopies === 0 ? 0 : message.chunk.length
    if (bytes > 0 && this.#usedBytes + bytes > this.#sizeBytes()) {
      this.#waiting.add(sender)
      return false
    }
    message.sentCopies += 1
    this.#usedBytes += bytes
    this.progressAtMs = this.#clock.nowMs()
    return true
  }

  release(message: CopiedMessage): void {
    message.sentCopies -= 1
    if (message.sentCopies > 0) this.#usedBytes -= message.chunk.length
    if (this.#isWakeDue || this.#waiting.size === 0) return

    this.#isWakeDue = true
    this.#network.later(() => {
      this.#isWakeDue = false
      const waiting = [...this.#waiting]
      this.#waiting.clear() // Those that are refused again keep their order.
      for (const sender of waiting) sender.sendWaiting()
    })
  }
}
