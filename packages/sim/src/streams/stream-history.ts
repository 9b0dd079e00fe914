import {
  chunkEndIndex,
  chunkEpoch,
  chunkFirstIndex,
  chunkFirstOffset,
  chunkTimeMs,
  chunkTracking,
  EntryCursor,
} from '@warren/codec'
import type { StreamLog } from '@warren/storage'
import type { World } from '../world/world.ts'

export interface StoredMessage {
  readonly id: string
  readonly offset: number
  /** The whole entry, in Latin-1. */
  readonly bytes: string
  readonly timeMs: number
  /** The bytes that leaders had appended to the stream before its chunk. */
  readonly appendedBefore: number
}

/** A body contains the message's id in this form, so that it can be found without decoding the entry. */
export function markedId(id: string): string {
  return `id=${id};`
}

export function idIn(text: string): string {
  return /id=([\w.:]+);/.exec(text)?.[1] ?? 'unknown'
}

/** The committed history of one stream, assembled from the chunks that its leaders append and its replicas commit. */
export class StreamHistory {
  readonly name: string
  /** By offset. */
  readonly messages: StoredMessage[] = []
  /** The highest committed head truncation that the operator has asked for. The leader's own may remove nothing new. */
  headOffset = 0
  requestedHeadOffset = 0
  appendedBytes = 0
  commitIndex = 0
  readonly #world: World
  /** By epoch and first index. */
  readonly #appended = new Map<string, { readonly chunk: Buffer; readonly appendedBefore: number }>()
  /** The epoch of the committed chunk that ends at each index. */
  readonly #epochAt = new Map<number, number>()

  constructor(world: World, name: string) {
    this.#world = world
    this.name = name
  }

  appended(chunk: Buffer): void {
    const position = `${chunkEpoch(chunk)} ${chunkFirstIndex(chunk)}`
    if (this.#appended.has(position))
      this.#world.fail(`SIM-STREAM-1: ${this.name} has two chunks at epoch and index ${position}`)
    this.#appended.set(position, { chunk, appendedBefore: this.appendedBytes })
    this.appendedBytes += chunk.length
  }

  /** Returns the messages that no replica had committed before. */
  committed(log: StreamLog, index: number): readonly StoredMessage[] {
    const epochOf = (at: number) => log.epochs.findLast(({ firstIndex }) => firstIndex <= at)?.epoch
    const known = Math.min(index, this.commitIndex)
    // A log that was opened with a damaged chunk learns that chunk's epoch only from the repair.
    const isEpochHidden =
      log.isStateIncomplete && log.damaged.some(({ firstIndex, endIndex }) => firstIndex < known && known <= endIndex)
    if (!isEpochHidden && this.#epochAt.has(known) && this.#epochAt.get(known) !== epochOf(known - 1)) {
      this.#world.fail(
        `SIM-STREAM-1: two replicas of ${this.name} have committed different chunks below index ${known}`,
      )
    }
    const count = this.messages.length
    while (this.commitIndex < index) {
      const next = this.#appended.get(`${epochOf(this.commitIndex)} ${this.commitIndex}`)
      if (next === undefined)
        this.#world.fail(`SIM-STREAM-1: no leader of ${this.name} appended index ${this.commitIndex}`)
      this.#add(next.chunk, next.appendedBefore)
    }
    return this.messages.slice(count)
  }

  #add(chunk: Buffer, appendedBefore: number): void {
    if (chunkFirstOffset(chunk) !== this.messages.length) {
      this.#world.fail(
        `SIM-STREAM-2: ${this.name} continues at offset ${chunkFirstOffset(chunk)}, not ${this.messages.length}`,
      )
    }
    for (const entry = new EntryCursor().open(chunk); entry.next();) {
      const bytes = chunk.toString('latin1', entry.start, entry.end)
      this.messages.push({ id: idIn(bytes), offset: entry.offset, bytes, timeMs: chunkTimeMs(chunk), appendedBefore })
    }
    for (const { kind, value } of chunkTracking(chunk)) {
      if (kind === 'head')
        this.headOffset = Math.max(this.headOffset, Math.min(Number(value), this.requestedHeadOffset))
    }
    this.commitIndex = chunkEndIndex(chunk)
    this.#epochAt.set(this.commitIndex, chunkEpoch(chunk))
  }
}
