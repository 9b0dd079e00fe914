/**
 * Which time to live a queue gave to its messages, and from which index on: it is fixed when a message comes, so that a policy that changes
 * later, perhaps while the queue's node was down, does not touch what waits. Before the first era the queue's own argument counts.
 */
import type { LogIndex } from '@warren/kernel'

/** The key of the queue's note that tells of them. */
export const TTL_NOTE = 'ttl'
const NO_TTL_TEXT = '-'
/** Older ones are as good as forgotten: their messages count as those of the oldest that is known. */
const ERAS_MAX = 32

interface Era {
  readonly first: number
  readonly ttlMs: number
}

export class TtlEras {
  #eras: readonly Era[]

  /** `declaredMs`: of the queue's arguments, Infinity for none. `text`: of the note, if there is one. */
  constructor(declaredMs: number, text: string | undefined) {
    const read = (text ?? '').split(' ').filter((word) => word !== '')
    const known = read.map((word): Era => {
      const [first, ttl] = word.split(':')
      return { first: Number(first), ttlMs: ttl === NO_TTL_TEXT ? Number.POSITIVE_INFINITY : Number(ttl) }
    })
    this.#eras = known.length === 0 ? [{ first: 0, ttlMs: declaredMs }] : known
  }

  /** Whether it has given any. */
  get hasAny(): boolean {
    return this.#eras.some(({ ttlMs }) => ttlMs !== Number.POSITIVE_INFINITY)
  }

  /** Infinity for none. Asked for each message that a queue is opened with. */
  ttlOf(index: LogIndex): number {
    const eras = this.#eras
    let at = eras.length - 1
    while (at > 0 && (eras[at] as Era).first > index) at -= 1 // Within bounds, as below: there is always one.
    return (eras[at] as Era).ttlMs
  }

  /** From `first` on messages have this time to live. The text of the note, if that is news. */
  begin(first: LogIndex, ttlMs: number): string | undefined {
    if (this.#eras.at(-1)?.ttlMs === ttlMs) return undefined
    this.#eras = [...this.#eras, { first, ttlMs }].slice(-ERAS_MAX)
    return this.#eras
      .map((era) => `${era.first}:${era.ttlMs === Number.POSITIVE_INFINITY ? NO_TTL_TEXT : era.ttlMs}`)
      .join(' ')
  }
}
