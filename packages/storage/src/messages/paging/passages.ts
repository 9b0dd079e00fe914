/**
 * Who goes through the log from chunk to chunk, found out by what is asked for: a mirror that is filled, an operator who looks at a queue or
 * carries it elsewhere, dead letters of all that has expired at once. Each will soon want the chunks that come next.
 */

/** Chunks of other queues may lie between. */
const STRIDE_MAX = 64
/** Remembered. */
const PASSAGES_MAX = 32

/** One of them. */
export interface Passage {
  /** Number of the chunk that was asked for last. */
  latest: number
}

export class Passages {
  /** Those that went on last are at the end. */
  readonly #passages: Passage[] = []

  /** The passage that goes on with this chunk; undefined where none does: it may begin here. */
  asked(page: number): Passage | undefined {
    const passages = this.#passages
    const at = passages.findLastIndex(({ latest }) => page >= latest && page - latest <= STRIDE_MAX)
    const [known] = at < 0 ? [] : passages.splice(at, 1)
    const passage = known ?? { latest: page }
    const goesOn = page > passage.latest
    passage.latest = page
    passages.push(passage)
    if (passages.length > PASSAGES_MAX) passages.shift()
    return goesOn ? passage : undefined
  }
}
