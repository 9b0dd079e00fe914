/**
 * Appends the saved chunks of a lost history to their stream, entry by entry and unchanged (D3 in diverged-streams.ts).
 * Several replicas may have saved the same chunks, and a node may restart in the middle. The entries therefore have a
 * publisher that is named after their epoch, and their former offsets as ids, so the leader stores each of them once.
 */

import { type ChunkCrc32, checkChunk, chunkBytes, chunkEpoch, EntryCursor, writeU64 } from '@warren/codec'
import { errorMessage, type Log } from '@warren/kernel'
import { INTERNAL_PUBLISHERS } from '@warren/model'
import type { Stream } from '../../stream-operations.ts'
import type { DivergedStreams, StreamName } from './diverged-streams.ts'

interface RepublisherOptions {
  readonly diverged: DivergedStreams
  readonly crc32: ChunkCrc32
  readonly log: Log
  /** The stream with this uid, or else with this name. */
  find(stream: StreamName): Stream | undefined
}

export class StreamRepublisher {
  readonly #options: RepublisherOptions
  /** The streams whose files wait until the stream exists and has a leader, by the uid that starts the file names. */
  readonly #waiting = new Map<string, StreamName>()
  readonly #unreadable = new Set<string>()
  #isBusy = false

  constructor(options: RepublisherOptions) {
    this.#options = options
  }

  tick(): void {
    if (this.#isBusy || this.#options.diverged.files().length === 0) return
    this.#isBusy = true
    void this.#republishAll().finally(() => {
      this.#isBusy = false
    })
  }

  async #republishAll(): Promise<void> {
    const { diverged, log } = this.#options
    const skipped = new Set<string>() // A later file must not overtake an earlier one, whose ids are lower.
    for (const file of diverged.files()) {
      const uid = file.slice(0, file.indexOf('-'))
      const waiting = this.#waiting.get(uid)
      if (skipped.has(uid) || this.#unreadable.has(file)) continue
      try {
        const isAbsent = waiting !== undefined && this.#options.find(waiting)?.takesPublishes !== true
        if (isAbsent || !(await this.#republish(file, uid))) skipped.add(uid)
      } catch (error) {
        this.#unreadable.add(file)
        log.error('salvage: cannot republish saved stream messages', { file, reason: errorMessage(error) })
      }
    }
  }

  async #republish(file: string, uid: string): Promise<boolean> {
    const { diverged, log } = this.#options
    const { stream: saved, chunks } = await diverged.read(file)
    const fields = { vhost: saved.vhost, stream: saved.name, file }
    const stream = this.#options.find(saved)
    if (stream?.takesPublishes !== true) {
      if (!this.#waiting.has(uid)) log.warn('salvage: saved messages wait for their stream to be available', fields)
      this.#waiting.set(uid, saved)
      return false
    }
    const messages = this.#append(stream, chunks)
    const isCommitted = await new Promise<boolean>((resolve) => {
      stream.confirm({ expect() {}, partDone: () => resolve(true), partFailed: () => resolve(false) }, 0)
    })
    if (!isCommitted || stream.isDeleted) return false
    await diverged.remove(file)
    log.warn('salvage: republished stream messages from the losing side of a partition', { ...fields, messages })
    return true
  }

  #append(stream: Stream, chunks: Buffer): number {
    // `append` reads the id from the buffer of the entry.
    const source = Buffer.concat([chunks, Buffer.alloc(8)])
    const entry = new EntryCursor()
    let messages = 0
    for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
      if (checkChunk(chunks, at, chunks.length, this.#options.crc32) !== 'valid') throw new Error('a chunk is damaged')
      const publisher = `${INTERNAL_PUBLISHERS.salvage}${chunkEpoch(chunks, at)}`
      entry.open(source, at)
      while (entry.next()) {
        writeU64(source, chunks.length, entry.offset)
        stream.append(publisher, source, entry.entryStart, entry.end, chunks.length, entry.filterStart, entry.filterEnd)
        messages += entry.records
      }
    }
    return messages
  }
}
