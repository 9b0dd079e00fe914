import { metaBytes } from '../messages/message-meta.ts'

/** QUEUE-14. Counts the messages up to `lastIndex` from their adoption until they end. */
export class ExemptMessages {
  count = 0
  bytes = 0
  readonly #lastIndex: number

  constructor(lastIndex: number) {
    this.#lastIndex = lastIndex
  }

  add(index: number, meta: number): void {
    if (index > this.#lastIndex) return
    this.count += 1
    this.bytes += metaBytes(meta)
  }

  remove(index: number, meta: number): void {
    if (index > this.#lastIndex) return
    this.count -= 1
    this.bytes -= metaBytes(meta)
  }
}
