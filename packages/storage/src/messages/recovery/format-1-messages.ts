/**
 * Messages of segments of format 1 in today's form: they had no head. What it says of the content is read from there; that they arrived
 * when this version came upon them first is the best that can be said.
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

  /** Of the entry at `offset`, once it is copied. */
  entryBytes(bytes: Buffer, view: DataView, offset: number): number {
    return this.#take(bytes, view, offset) + this.#message.recordBytes
  }

  /** Writes the entry at `offset` to `page`, behind what is there. */
  copy(bytes: Buffer, view: DataView, offset: number, page: Page): void {
    const recordStart = this.#take(bytes, view, offset)
    const targets = view.getUint16(offset + LAYOUT_1.count)
    const start = page.used
    writePrefix(page.view, start, recordStart + this.#message.recordBytes, KIND_MESSAGE, 0, targets)
    const from = offset + LAYOUT_1.targets
    bytes.copy(page.buffer, start + MESSAGE_TARGETS, from, from + targets * TARGET_BYTES)
    this.#message.writeArrived(page.buffer, start + recordStart, this.#arrivalMs)
  }

  /** Takes the message in hand; where its record begins in an entry. */
  #take(bytes: Buffer, view: DataView, offset: number): number {
    assert(this.#takeContent !== undefined, 'who opens a log of an old format says how contents are read')
    const targetBytes = view.getUint16(offset + LAYOUT_1.count) * TARGET_BYTES
    const content = offset + LAYOUT_1.targets + targetBytes
    this.#takeContent(this.#message, bytes, content, offset + view.getUint32(offset))
    return MESSAGE_TARGETS + targetBytes
  }
}
