/**
 * Messages whose octets on disk are not those that were written: a checksum tells when they are read.
 *
 * D1 One of them is never here (`MessageLog.isHere`), so nobody is handed it. The others of its chunk come back without it.
 * D2 It lives until its owner lets go of it. He is told when it is found, when somebody wants it, and each second or so for as long as it is
 *    held.
 */
import type { Position } from '@warren/kernel'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { DamagedTarget } from './damaged-target.ts'

export interface DamagedMessage {
  readonly position: Position
  readonly file: string
  readonly offset: number
  /** Whose it is, as far as that can be read: it may be wrong, or not all. */
  readonly targets: readonly DamagedTarget[]
}

/** Why it is told: it has just been found, somebody waits for it, or it is still there. */
export type DamageOccasion = 'found' | 'wanted' | 'still'

/** By the offset in their chunk. */
export type DamagedOffsets = ReadonlyMap<number, readonly DamagedTarget[]>

export class DamagedMessages {
  /** Set by the owner. */
  onFound: (messages: readonly DamagedMessage[], occasion: DamageOccasion) => void = () => {}
  readonly #memory: MessageMemory
  readonly #pages: Map<EvictedPage, DamagedOffsets>
  #waiting: (() => void)[] = []

  /** `pages`: what a start has found, as `setApart` returns it. */
  constructor(memory: MessageMemory, pages: ReadonlyMap<EvictedPage, DamagedOffsets>) {
    this.#memory = memory
    this.#pages = new Map(pages)
  }

  get hasAny(): boolean {
    return this.#pages.size > 0
  }

  /** Hot where it is false for all. Of a message that has a reference. */
  has(position: Position): boolean {
    return this.#pages.size > 0 && this.#memory.evictedPageOf(position)?.isDamaged === true
  }

  /** They stay away when the others of the chunk come back. Returns where they are now. */
  setApart(away: EvictedPage, damaged: DamagedOffsets): EvictedPage {
    const apart = this.#memory.setApart(away, [...damaged.keys()])
    this.#pages.set(apart, damaged)
    return apart
  }

  /** Somebody wants one of them. `act` when its owner has let go of it, or later: he may have other ways to get it. Not at once. */
  await(position: Position, act: () => void): void {
    void Promise.resolve().then(() => {
      const away = this.has(position) ? this.#memory.evictedPageOf(position) : undefined
      if (away !== undefined) this.tell(away, 'wanted')
      if (this.has(position)) this.#waiting.push(act)
      else act()
    })
  }

  /** To be called each second or so. */
  tellAll(occasion: DamageOccasion = 'still'): void {
    if (this.#pages.size === 0 && this.#waiting.length === 0) return
    for (const away of [...this.#pages.keys()]) this.tell(away, occasion)
    for (const act of this.#waiting.splice(0)) act()
  }

  tell(away: EvictedPage, occasion: DamageOccasion): void {
    const { file } = away.passing ?? away.segment ?? {}
    const targets = this.#pages.get(away)
    const found: DamagedMessage[] = []
    away.forEachLive((offset) => {
      found.push({
        position: this.#memory.firstPositionOf(away, offset),
        file: file?.name ?? '',
        offset: away.place.offsetOf(offset),
        targets: targets?.get(offset) ?? [],
      })
    })
    if (found.length > 0) this.onFound(found, occasion)
    if (away.liveMessages === 0) this.#pages.delete(away)
  }
}
