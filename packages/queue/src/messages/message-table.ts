import { type Position, type PositionBatch, PositionTable } from '@warren/kernel'
import { MESSAGE_LOGGED, metaBytes } from './message-meta.ts'

/**
 * Messages by index, with their total size. Used for unacked and requeued messages, and for all messages of a mirror.
 */
export class MessageTable extends PositionTable {
  #bytes = 0
  #loggedCount = 0

  /** The total body bytes. */
  get bytes(): number {
    return this.#bytes
  }

  get isAllLogged(): boolean {
    return this.#loggedCount === this.size
  }

  override set(index: number, position: number, meta: number): void {
    super.set(index, position, meta)
    this.#bytes += metaBytes(meta)
    this.#loggedCount += meta & MESSAGE_LOGGED
  }

  override setAll(batch: PositionBatch): void {
    super.setAll(batch)
    const { metas } = batch
    let bytes = 0
    for (let i = 0; i < metas.length; i += 1) {
      const meta = metas[i] as number // i < length.
      bytes += metaBytes(meta)
      this.#loggedCount += meta & MESSAGE_LOGGED
    }
    this.#bytes += bytes
  }

  override take(index: number): boolean {
    if (!super.take(index)) return false
    this.#bytes -= metaBytes(this.takenMeta)
    this.#loggedCount -= this.takenMeta & MESSAGE_LOGGED
    return true
  }

  override swapWith(other: this): void {
    super.swapWith(other)
    ;[this.#bytes, other.#bytes] = [other.#bytes, this.#bytes]
    ;[this.#loggedCount, other.#loggedCount] = [other.#loggedCount, this.#loggedCount]
  }

  override takeAll(): Generator<PositionBatch, void> {
    this.#bytes = 0
    this.#loggedCount = 0
    return super.takeAll()
  }
}

/** Reports which message contents are in memory. A paged-out message is not delivered until the host has loaded it. */
export interface MessageContents {
  readonly hasPagedOut: boolean
  isInMemory(position: Position): boolean
}

export const ALL_HERE: MessageContents = { hasPagedOut: false, isInMemory: () => true }
