/**
 * What is owed of messages that the broker carries by itself: those that an exchange delays, and those that an operator moves.
 *
 * K1 A delayed message does not come before its time, by more than clocks have jumped, unless an operator has sent it.
 * K2 What was confirmed comes, unless an operator has deleted it; nothing comes that was not published.
 * K3 Where nothing fails, it comes once, on time, not as redelivered however often it was looked at, and not at all if it was deleted.
 */
import type { World } from '../world/world.ts'

/** Replicas take clocks for equal that differ by less. */
const HANDOVER_MS = 20
/** Where nothing fails: some syncs and ways between nodes. */
const LATE_MS_MAX = 500

interface Entry {
  /** Undefined for one that waits for an operator. */
  readonly dueMs: number | undefined
  isConfirmed: boolean
  /** Operators who have it under way, or may have moved it. */
  movers: number
  isDeleted: boolean
  arrivals: number
}

export class CarriedLedger {
  readonly counts = { published: 0, confirmed: 0, arrived: 0, repeated: 0, moved: 0, refused: 0, deleted: 0 }
  /** Leaders that the queue of delayed messages has had. */
  leaders = 1
  readonly #world: World
  readonly #isFaultless: boolean
  readonly #jumpedMs: () => number
  readonly #entries = new Map<string, Entry>()

  constructor(world: World, options: { readonly isFaultless: boolean; readonly jumpedMs: () => number }) {
    this.#world = world
    this.#isFaultless = options.isFaultless
    this.#jumpedMs = options.jumpedMs
  }

  published(id: string, delayMs: number | undefined): void {
    this.counts.published += 1
    const dueMs = delayMs === undefined ? undefined : this.#world.nowMs + delayMs
    this.#entries.set(id, { dueMs, isConfirmed: false, movers: 0, isDeleted: false, arrivals: 0 })
  }

  confirmed(id: string): void {
    this.counts.confirmed += 1
    this.#entry(id).isConfirmed = true
  }

  /** Whatever becomes of the operator, it may come from now on. */
  moving(id: string): void {
    this.#entry(id).movers += 1
  }

  /** It was not taken out of its queue. */
  stays(id: string): void {
    this.#entry(id).movers -= 1
  }

  deleted(id: string): void {
    this.counts.deleted += 1
    this.#entry(id).isDeleted = true
  }

  arrived(id: string, isRedelivered: boolean): void {
    const entry = this.#entry(id)
    const { dueMs, movers, isDeleted, arrivals } = entry
    const lateMs = this.#world.nowMs - (dueMs ?? Number.POSITIVE_INFINITY)
    entry.arrivals += 1
    this.counts[arrivals === 0 ? 'arrived' : 'repeated'] += 1
    if (movers === 0 && lateMs < -(this.#jumpedMs() + HANDOVER_MS * this.leaders))
      this.#world.fail(`${id} comes ${-lateMs} ms before its time`) // K1
    if (!this.#isFaultless) return
    if (arrivals > 0 || isRedelivered || isDeleted)
      this.#world.fail(`${id} comes again, or although it was deleted, and nothing has failed`) // K3
    if (movers === 0 && lateMs > LATE_MS_MAX) this.#world.fail(`${id} comes ${lateMs} ms late`)
  }

  /** K2 */
  owed(): readonly string[] {
    const owed = [...this.#entries].filter(([, entry]) => entry.isConfirmed && !entry.isDeleted && entry.arrivals === 0)
    return owed.map(([id]) => id)
  }

  #entry(id: string): Entry {
    return this.#entries.get(id) ?? this.#world.fail(`${id} was never published`)
  }
}
