/**
 * Keeps the contents in memory within a budget: chunks that are on disk as they are leave it, those first that nobody has looked at for the
 * longest time. So what consumers are at stays, and what nobody wants for hours takes some octets a message.
 *
 * The hand of a clock goes around all chunks: one that was looked at since it came by last is spared once.
 */

import { ENTRY_LAYOUT } from '../entries/entry.ts'
import type { Chunk } from '../memory/chunk.ts'
import type { ChunkStore } from '../memory/chunk-store.ts'
import type { PassingFiles } from './passing-files.ts'

/** In one step: some 50 µs each. A block that is written has no more. */
const LEAVING_MAX = 16
/** The same once a second, where there is no hurry: so of small messages, each of which is looked at, no more than of large ones. */
const RESTING = { chunks: 64, messages: 65_536 }
const LOOKS_MAX = 1024
/** Whoever waits for a chunk looks at it in the turn in which it has come, if at all. */
export const AWAITED_CALLS = 2
/** Of the budget: what is left to those that nobody looks at. */
const REST_SHARE = 1 / 8
/** Written to a passing file in one go. */
const PASSING_MAX = 8

export class MemoryBudget {
  readonly #chunks: ChunkStore
  readonly #passing: PassingFiles
  readonly #bytes: number
  #hand: MapIterator<Chunk> | undefined = undefined

  constructor(chunks: ChunkStore, passing: PassingFiles, bytes: number) {
    this.#chunks = chunks
    this.#passing = passing
    this.#bytes = bytes
  }

  get bytes(): number {
    return this.#bytes
  }

  /** To be called each second or so. What nobody looks at leaves little by little, so that a node at rest is small. */
  rest(): void {
    for (const chunk of this.#chunks.all()) if (chunk.awaited > 0) chunk.awaited -= 1
    // What is left of a backlog lies all over the slabs that it took, and would keep them all.
    const restBytes = this.#bytes * REST_SHARE
    const isScattered = this.#chunks.bytes > restBytes + this.#chunks.slabBytes
    this.step(isScattered ? 0 : restBytes, RESTING.chunks, RESTING.messages)
  }

  /** Cheap while there is enough. */
  step(bytes = this.#bytes, leavingMax = LEAVING_MAX, messagesMax = Number.POSITIVE_INFINITY): void {
    const chunks = this.#chunks
    const passing: Chunk[] = []
    let left = leavingMax
    let messages = 0
    for (let looks = Math.min(LOOKS_MAX, 2 * chunks.size); looks > 0 && left > 0; looks -= 1) {
      if (messages >= messagesMax) break
      if (chunks.usedBytes - passing.length * chunks.chunkBytes <= bytes) break
      const chunk = this.#next()
      if (chunk === undefined || !mayLeave(chunk)) continue
      if (chunk.isTouched) {
        chunk.isTouched = false
        continue
      }
      messages += isOnDisk(chunk) ? chunk.liveMessages : 0
      if (isOnDisk(chunk)) chunks.leave(chunk)
      else if (!this.#passing.isBusy && passing.length < PASSING_MAX && !passing.includes(chunk)) passing.push(chunk)
      else continue
      left -= 1
    }
    if (passing.length > 0) this.#passing.write(passing)
  }

  /** Undefined where the hand begins anew. */
  #next(): Chunk | undefined {
    this.#hand ??= this.#chunks.all()
    const next = this.#hand.next()
    if (next.done !== true) return next.value
    this.#hand = undefined
    return undefined
  }
}

function mayLeave(chunk: Chunk): boolean {
  return chunk.sealed && chunk.unsyncedExtents === 0 && chunk.liveMessages > 0 && chunk.awaited === 0
}

/** All of it, as it is in memory. */
function isOnDisk(chunk: Chunk): boolean {
  return chunk.passing !== undefined || (chunk.segment?.layout === ENTRY_LAYOUT && !chunk.place.isEmpty)
}
