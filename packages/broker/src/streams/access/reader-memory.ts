/**
 * Bounds the chunks that a node's readers hold while their clients have no credit or do not read. A reader that has to
 * give up its chunks keeps only its offset, and reads them again later.
 */
import type { Timers } from '@warren/kernel'

/** Enough for dozens of replays at full speed. With more, the slowest ones read some chunks twice. */
const BUFFERED_BYTES_MAX = 32 * 1024 * 1024
/** The most recent readers keep their chunks whatever their size, so that huge messages make progress. */
const READERS_MIN = 4
/** A reader that has not read for this many ticks gives up its chunks, also those that it shares with the log's tail. */
const IDLE_TICKS_MAX = 5

export interface HoldingReader {
  /** Calls `forget`. */
  releaseChunks(): void
}

export class ReaderMemory {
  readonly #timers: Timers
  /** In the order of their last reads, oldest first. */
  readonly #readers = new Map<HoldingReader, { readonly bytes: number; readonly tick: number }>()
  #bufferedBytes = 0
  #tick = 0
  #isTrimDue = false

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** The reader has just read, and now holds `bytes` of its own. */
  record(reader: HoldingReader, bytes: number): void {
    this.forget(reader)
    this.#readers.set(reader, { bytes, tick: this.#tick })
    this.#bufferedBytes += bytes
    if (this.#bufferedBytes <= BUFFERED_BYTES_MAX || this.#isTrimDue) return
    this.#isTrimDue = true
    this.#timers.soon(() => this.#trim())
  }

  forget(reader: HoldingReader): void {
    this.#bufferedBytes -= this.#readers.get(reader)?.bytes ?? 0
    this.#readers.delete(reader)
  }

  tick(): void {
    this.#tick += 1
    for (const [reader, { tick }] of this.#readers) {
      if (this.#tick - tick <= IDLE_TICKS_MAX) return
      reader.releaseChunks()
    }
  }

  #trim(): void {
    this.#isTrimDue = false
    const holders = [...this.#readers].filter(([, { bytes }]) => bytes > 0)
    for (const [reader] of holders.slice(0, -READERS_MIN)) {
      if (this.#bufferedBytes > BUFFERED_BYTES_MAX) reader.releaseChunks()
    }
  }
}
