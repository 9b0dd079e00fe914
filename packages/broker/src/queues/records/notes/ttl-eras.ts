/**
 * The history of a queue's message TTL: each era is a TTL and the first index to which it applies. A message's TTL is
 * fixed when it is enqueued, so a later policy change does not affect it, even across a restart. Without a note, the
 * queue's own argument applies.
 */
import type { LogIndex } from '@warren/kernel'

const NO_TTL_TEXT = '-'
/** Older eras are forgotten, and their messages get the TTL of the oldest remaining era. */
const ERAS_MAX = 32

interface Era {
  readonly first: number
  readonly ttlMs: number
}

export class TtlEras {
  #eras: readonly Era[]

  /** `declaredMs` is the TTL in the queue's arguments, or Infinity. `text` is the note, if there is one. */
  constructor(declaredMs: number, text: string | undefined) {
    const read = (text ?? '').split(' ').filter((word) => word !== '')
    const known = read.map((word): Era => {
      const [first, ttl] = word.split(':')
      return { first: Number(first), ttlMs: ttl === NO_TTL_TEXT ? Number.POSITIVE_INFINITY : Number(ttl) }
    })
    this.#eras = known.length === 0 ? [{ first: 0, ttlMs: declaredMs }] : known
  }

  /** Whether any era has a TTL. */
  get hasAny(): boolean {
    return this.#eras.some(({ ttlMs }) => ttlMs !== Number.POSITIVE_INFINITY)
  }

  /** Infinity for no TTL. Called for each message when a queue is opened. */
  ttlOf(index: LogIndex): number {
    const eras = this.#eras
    let at = eras.length - 1
    while (at > 0 && (eras[at] as Era).first > index) at -= 1 // There is always at least one era.
    return (eras[at] as Era).ttlMs
  }

  /** Starts an era at `first`, and returns the new text of the note. Returns undefined if the TTL is unchanged. */
  begin(first: LogIndex, ttlMs: number): string | undefined {
    if (this.#eras.at(-1)?.ttlMs === ttlMs) return undefined
    this.#eras = [...this.#eras, { first, ttlMs }].slice(-ERAS_MAX)
    return this.#eras
      .map((era) => `${era.first}:${era.ttlMs === Number.POSITIVE_INFINITY ? NO_TTL_TEXT : era.ttlMs}`)
      .join(' ')
  }
}
