/** Builds one frame at a time and appends it to the connection's output. Confirms and deliveries bypass it. */
import type { ByteWriter } from '@warren/codec'
import type { Outbox } from '@warren/session'
import { SIZE_BYTES } from './commands.ts'

export class FrameWriter {
  readonly #writer: ByteWriter
  readonly #outbox: Outbox

  /** `writer` is shared scratch space, so a frame has to be sent before any other code runs. */
  constructor(writer: ByteWriter, outbox: Outbox) {
    this.#writer = writer
    this.#outbox = outbox
  }

  /** Begins a frame in version 1. */
  command(key: number): this {
    this.#writer.reset()
    this.#writer.reserve(SIZE_BYTES)
    return this.u16(key).u16(1)
  }

  u8(value: number): this {
    this.#writer.u8(value)
    return this
  }

  u16(value: number): this {
    this.#writer.u16(value)
    return this
  }

  u32(value: number): this {
    this.#writer.u32(value)
    return this
  }

  i64(value: number | bigint): this {
    this.#writer.exactI64(value)
    return this
  }

  string(text: string): this {
    const bytes = Buffer.from(text)
    this.#writer.u16(bytes.length)
    this.#writer.bytes(bytes)
    return this
  }

  list<Item>(items: readonly Item[], writeItem: (item: Item, index: number) => void): this {
    this.u32(items.length)
    items.forEach(writeItem)
    return this
  }

  strings(texts: readonly string[]): this {
    return this.list(texts, (text) => this.string(text))
  }

  properties(properties: Readonly<Record<string, string>>): this {
    return this.list(Object.entries(properties), ([name, value]) => this.string(name).string(value))
  }

  send(): void {
    this.#writer.patchU32(0, this.#writer.length - SIZE_BYTES)
    this.#outbox.append(this.#writer.view())
  }
}
