/**
 * Applies the configured limits to the retained messages of one vhost. A message is indexed only once it is safe, so the
 * admitted ones that the index may lack are counted here. A limit never removes a stored message.
 */
import type { RetainedIndex } from './retained-index.ts'

export interface RetainedLimits {
  readonly messages: number
  readonly bytes: number
}

type Index = Pick<RetainedIndex, 'size' | 'bytes' | 'bytesOf' | 'changes'>

export class RetainedQuota {
  readonly #index: Index
  readonly #limits: RetainedLimits
  /** The size of the last admitted message of each topic, or 0 if that clears the topic. */
  readonly #admitted = new Map<string, { readonly bytes: number; readonly number: number }>()
  #admittedCount = 0
  /** The totals with the admitted messages, as of `#countedChanges`. */
  #messages = 0
  #bytes = 0
  #countedChanges = -1
  /** The messages that the queue had before this leader began. Until they are indexed, each counts as a topic. */
  #inherited: number

  constructor(index: Index, limits: RetainedLimits, inherited: number) {
    this.#index = index
    this.#limits = limits
    this.#inherited = inherited
  }

  /** `bytes` is 0 for a message that clears the topic. Whatever does not raise a total is admitted. */
  admit(topic: string, bytes: number): boolean {
    if (this.#countedChanges !== this.#index.changes) this.#recount()
    const before = this.#admitted.get(topic)?.bytes ?? this.#index.bytesOf(topic)
    const addedMessages = Math.sign(bytes) - Math.sign(before)
    if (addedMessages > 0 && this.#messages >= this.#limits.messages) return false
    if (bytes > before && this.#bytes + bytes - before > this.#limits.bytes) return false

    this.#messages += addedMessages
    this.#bytes += bytes - before
    this.#admittedCount += 1
    this.#admitted.set(topic, { bytes, number: this.#admittedCount })
    return true
  }

  /** Returns the function to call once the index has all messages that the queue has now. */
  beginCatchUp(): () => void {
    const lastNumber = this.#admittedCount
    return () => {
      for (const [topic, { number }] of this.#admitted) if (number <= lastNumber) this.#admitted.delete(topic)
      this.#inherited = 0
      this.#countedChanges = -1
    }
  }

  /** O(admitted topics). The index changes in slices, so this is rare. */
  #recount(): void {
    const index = this.#index
    this.#countedChanges = index.changes
    this.#messages = Math.max(index.size, this.#inherited)
    this.#bytes = index.bytes
    for (const [topic, { bytes }] of this.#admitted) {
      const indexed = index.bytesOf(topic)
      this.#messages += Math.sign(bytes) - Math.sign(indexed)
      this.#bytes += bytes - indexed
    }
  }
}
