/** A cursor over the rings of an `ArrivalOrder`. It skips a ring of consecutive indexes in one step. */
import { addIfLogged, type LoggedSums, type MessageCursor } from './message-cursor.ts'
import type { CountedRing, MessageRing } from './message-ring.ts'
import type { PackedRing } from './packed-ring.ts'

export type Ring = MessageRing | PackedRing

export class RingsCursor implements MessageCursor {
  index = Number.POSITIVE_INFINITY
  position = 0
  meta = 0
  readonly #rings: readonly Ring[]
  #ring = 0
  #slot: number

  constructor(rings: readonly Ring[]) {
    this.#rings = rings
    this.#slot = (rings[0] as Ring).firstSlot // An order has at least one ring.
    this.advance()
  }

  advance(): void {
    for (let ring = this.#rings[this.#ring]; ring !== undefined; ring = this.#nextRing()) {
      this.#slot = ring.read(this.#slot)
      if (this.#slot >= 0) {
        this.index = ring.takenIndex
        this.position = ring.takenPosition
        this.meta = ring.takenMeta
        return
      }
    }
    this.index = Number.POSITIVE_INFINITY
  }

  advanceRun(): number {
    const ring = this.#rings[this.#ring] as Ring // The cursor is not at its end.
    const count = ring.isOneRun ? ring.firstIndex + ring.size - this.index : 1
    if (ring.isOneRun) this.#nextRing()
    this.advance()
    return count
  }

  countLogged(sums: LoggedSums): void {
    for (const [at, ring] of this.#rings.entries()) {
      const isBetween = at > 0 && at < this.#rings.length - 1
      const { messages, bytes } = isBetween && ring.counted?.size === ring.size ? ring.counted : countIn(ring)
      ring.counted = isBetween ? { size: ring.size, messages, bytes } : undefined
      sums.messages += messages
      sums.bytes += bytes
    }
  }

  #nextRing(): Ring | undefined {
    this.#ring += 1
    const ring = this.#rings[this.#ring]
    this.#slot = ring?.firstSlot ?? 0
    return ring
  }
}

/** Counts a ring when it is filled, so that the first `countLogged` of a backlog need not visit millions of messages. */
export function countFullRing(ring: MessageRing): CountedRing {
  const { metas } = ring.inOrder()
  const counted = { size: metas.length, messages: 0, bytes: 0 }
  for (let i = 0; i < metas.length; i += 1) addIfLogged(counted, metas[i] as number) // i < length.
  return counted
}

function countIn(ring: Ring): LoggedSums {
  const sums = { messages: 0, bytes: 0 }
  for (let slot = ring.read(ring.firstSlot); slot >= 0; slot = ring.read(slot)) addIfLogged(sums, ring.takenMeta)
  return sums
}
