import type { ChunkReader, Stream } from '@warren/broker'
import { chunkBytes, EntryCursor } from '@warren/codec'
import type { Timers } from '@warren/kernel'
import type { StreamContext } from './stream-context.ts'
import type { StreamHistory } from './stream-history.ts'

interface ReaderOptions {
  readonly name: string
  readonly stream: Stream
  readonly offset: number
  readonly timers: Timers
  /** A slow reader is overtaken by retention and compaction. */
  readonly pauseMsMax: number
}

/** Reads one stream's chunks as the stream protocol does, and checks every message. */
export class OffsetReader {
  readonly #options: ReaderOptions
  readonly #context: StreamContext
  readonly #history: StreamHistory
  readonly #reader: ChunkReader
  #nextOffset: number

  constructor(options: ReaderOptions, context: StreamContext) {
    const { name, stream, offset } = options
    this.#options = options
    this.#context = context
    this.#history = context.ledger.history(stream.record.name)
    this.#nextOffset = offset
    context.world.note('read from', name, stream.record.name, offset)
    const deleted = (): never => context.world.fail(`${name}: the stream was deleted`)
    this.#reader = stream.openReader(offset, { readable: () => options.timers.soon(() => this.#read()), deleted })
    this.#read()
  }

  /** The first message that the reader still has to get. */
  outstanding(): string | undefined {
    const history = this.#history
    const message = history.messages
      .slice(this.#nextOffset)
      .find(({ offset }) => !this.#context.ledger.mayBeRemoved(history, offset))
    return message && `${this.#options.name} waits for ${history.name}:${message.offset}`
  }

  close(): void {
    this.#reader.close()
  }

  #read(): void {
    const { world, ledger } = this.#context
    const { name, timers, pauseMsMax } = this.#options
    const batch = this.#reader.read(2_000)
    if (batch === undefined) return
    const chunks = batch.bytes
    for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
      for (const entry = new EntryCursor().open(chunks, at); entry.next();) {
        const { offset } = entry
        if (offset < this.#nextOffset && offset >= this.#options.offset)
          world.fail(`SIM-STREAM-1: ${name} got offset ${offset} again`)
        ledger.read(name, this.#history, this.#nextOffset, {
          offset,
          bytes: chunks.toString('latin1', entry.start, entry.end),
        })
        this.#nextOffset = Math.max(this.#nextOffset, offset + 1)
      }
    }
    batch.release()
    timers.after(world.between(0, pauseMsMax), () => this.#read())
  }
}
