/** A large message as a list of parts, so that its body is sent from memory that all its subscribers share. */
import type { BodySink } from '@warren/amqp10-codec'
import type { ByteWriter } from '@warren/codec'
import type { BodyCopies } from '@warren/session'

export class SplitMessage implements BodySink {
  /** None of them changes while it is held. */
  readonly parts: Buffer[] = []
  length = 0
  readonly #writer: ByteWriter
  readonly #copies: BodyCopies
  readonly #stable: Buffer | undefined

  /** `writer` receives the rest of the message. Ranges of `stable` need no copy. */
  constructor(writer: ByteWriter, copies: BodyCopies, stable: Buffer | undefined) {
    this.#writer = writer
    this.#copies = copies
    this.#stable = stable
  }

  range(source: Buffer, start: number, end: number): void {
    const view = source.subarray(start, end)
    this.end()
    this.#add(source === this.#stable ? view : this.#copies.of(view))
  }

  /** Takes what the writer has received since the last range. */
  end(): this {
    if (this.#writer.length > 0) this.#add(this.#writer.toBuffer())
    this.#writer.reset()
    return this
  }

  #add(part: Buffer): void {
    this.parts.push(part)
    this.length += part.length
  }
}
