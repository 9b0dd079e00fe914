import { chunkBytes, chunkEndOffset, chunkRecords } from '@warren/codec'
import type { ChunkBatch, StreamReader } from '@warren/storage'
import type { LocalReplica } from './local-replica.ts'

/** Reads the committed messages of a local replica, and keeps its offset when the replica's log is replaced. */
export class LogCursor {
  readonly replica: LocalReplica
  readonly #wake: () => void
  readonly #mayLoad: ((bytes: number) => boolean) | undefined
  #nextOffset: number
  #reader: StreamReader | undefined = undefined
  #generation = 0

  /** `wake` is called when a `read` that returned undefined is worth repeating. `mayLoad` is as in `StreamLog.reader`. */
  constructor(replica: LocalReplica, offset: number, wake: () => void, mayLoad?: (bytes: number) => boolean) {
    this.replica = replica
    this.#nextOffset = offset
    this.#wake = wake
    this.#mayLoad = mayLoad
  }

  get nextOffset(): number {
    return this.#nextOffset
  }

  get isLoading(): boolean {
    return this.#reader?.isLoading === true
  }

  get bufferedBytes(): number {
    return this.#reader?.bufferedBytes ?? 0
  }

  /** As in `StreamReader`, for committed chunks. */
  get nextLargeBytes(): number {
    const { log, generation } = this.replica
    if (log === undefined || generation !== this.#generation) return 0
    return this.#reader?.nextLargeBytes(log.commitIndex) ?? 0
  }

  loadAhead(): void {
    this.#reader?.loadAhead()
  }

  /** A batch has at least one message. */
  read(bytesMax?: number): ChunkBatch | undefined {
    const { replica } = this
    const { log } = replica
    if (log === undefined) return undefined
    if (this.#generation !== replica.generation) this.close()
    this.#generation = replica.generation
    this.#reader ??= log.reader({ offset: this.#nextOffset }, this.#wake, this.#mayLoad)
    for (;;) {
      const batch = replica.read(this.#reader, log.commitIndex, bytesMax, this.#wake)
      if (batch === undefined) return undefined
      const endOffset = endOfMessages(batch.bytes)
      if (endOffset > this.#nextOffset) {
        this.#nextOffset = endOffset
        return batch
      }
      batch.release()
    }
  }

  close(): void {
    this.#reader?.close()
    this.#reader = undefined
    this.replica.forget(this.#wake)
  }
}

/** The offset after the last message of the chunks, or 0 if they have none. */
export function endOfMessages(chunks: Buffer): number {
  let endOffset = 0
  for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
    if (chunkRecords(chunks, at) > 0) endOffset = chunkEndOffset(chunks, at)
  }
  return endOffset
}
