/**
 * Memory of one use that one holder has taken from an account (decision 0049). The object that the memory pays for owns
 * the lease and releases it when it ends. A holder of many messages has one lease, and resizes it.
 *
 * LEASE-1 A refused growth changes nothing, and shrinking is never refused.
 * LEASE-2 Only the first release has an effect. A released lease stays empty, so a late callback charges nothing.
 */
import { isPaced, type MemoryRefusal, type MemoryUse } from '../memory-uses.ts'

/** The side of an account that only its leases see. */
export interface Lessor {
  check(use: MemoryUse, bytes: number, allowanceBytes: number): MemoryRefusal | undefined
  add(use: MemoryUse, bytes: number): void
}

export class Lease {
  readonly use: MemoryUse
  readonly #lessor: Lessor
  readonly #allowanceBytes: number
  readonly #isPaced: boolean
  #bytes = 0
  #isReleased = false

  constructor(lessor: Lessor, use: MemoryUse, allowanceBytes: number) {
    this.#lessor = lessor
    this.use = use
    this.#allowanceBytes = allowanceBytes
    this.#isPaced = isPaced(use)
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Sets the size, or returns the refusal if the growth does not fit. A paced use is never refused here. */
  resize(bytes: number): MemoryRefusal | undefined {
    if (bytes > this.#bytes && !this.#isPaced) {
      const refusal = this.#lessor.check(this.use, bytes - this.#bytes, this.#allowanceBytes)
      if (refusal !== undefined) return refusal
    }
    this.resizeAdmitted(bytes)
    return undefined
  }

  /** `resize` by a difference. */
  grow(bytes: number): MemoryRefusal | undefined {
    return this.resize(this.#bytes + bytes)
  }

  /**
   * As `grow`, but accepts any size while the share is not used up. For a message that is already in memory, and may be
   * larger than the whole share.
   */
  growUnlessFull(bytes: number): MemoryRefusal | undefined {
    if (this.#isPaced || this.#lessor.check(this.use, 1, 0) !== undefined) return this.grow(bytes)
    this.resizeAdmitted(this.#bytes + bytes)
    return undefined
  }

  shrink(bytes: number): void {
    this.resizeAdmitted(this.#bytes - bytes)
  }

  /**
   * Sets the size even beyond the share. Only for memory whose refusal would lose something that a client was promised:
   * it was admitted earlier, or is recovered or replicated. The caller says which in a comment.
   */
  resizeAdmitted(bytes: number): void {
    if (this.#isReleased || bytes === this.#bytes) return
    this.#lessor.add(this.use, bytes - this.#bytes)
    this.#bytes = bytes
  }

  release(): void {
    this.resizeAdmitted(0)
    this.#isReleased = true
  }
}
