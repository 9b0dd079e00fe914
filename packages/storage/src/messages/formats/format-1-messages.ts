/**
 * Converts format 1 messages, which have no head, to the current format. The head is derived from the content. The
 * arrival time was not stored, so the time of the first recovery by a newer version is used.
 */
import { assert, MessageRef } from '@warren/kernel'
import type { TakeContent } from '../../message-log-options.ts'
import { KIND_MESSAGE, LAYOUT_1, MESSAGE_TARGETS, TARGET_BYTES, writePrefix } from '../entries/entry.ts'
import type { Page } from '../segments/page.ts'

export class Format1Messages {
  readonly #message = new MessageRef()
  readonly #takeContent: TakeContent | undefined
  readonly #arrivalMs: number

  constructor(takeContent: TakeContent | undefined, arrivalMs: number) {
    this.#takeContent = takeContent
    this.#arrivalMs = arrivalMs
  }

  /** The size of the entry at `offset` after conversion. */
  entryBytes(bytes: Buffer, view: DataView, offset: number): number {
    return this.#take(bytes, view, offset) + this.#message.recordBytes
  }

  /** Writes the converted entry at `page.used`. */
  copy(bytes: Buffer, view: DataView, offset: number, page: Page): void {
    const recordStart = this.#take(bytes, view, offset)
    const targets = view.getUint16(offset + LAYOUT_1.count)
    const start = page.used
    writePrefix(page.view, start, recordStart + this.#message.recordBytes, KIND_MESSAGE, 0, targets)
    const from = offset + LAYOUT_1.targets
    bytes.copy(page.buffer, start + MESSAGE_TARGETS, from, from + targets * TARGET_BYTES)
    this.#message.writeArrived(page.buffer, start + recordStart, this.#arrivalMs)
  }

  /** Parses the message into `#message` and returns the offset of the record in the converted entry. */
  #take(bytes: Buffer, view: DataView, offset: number): number {
    assert(this.#takeContent !== undefined, 'recovering format 1 requires the takeContent option')
    const targetBytes = view.getUint16(offset + LAYOUT_1.count) * TARGET_BYTES
    const content = offset + LAYOUT_1.targets + targetBytes
    this.#takeContent(this.#message, bytes, content, offset + view.getUint32(offset))
    return MESSAGE_TARGETS + targetBytes
  }
}
