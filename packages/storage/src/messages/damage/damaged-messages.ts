/**
 * Tracks messages that failed their checksum when they were read from disk.
 *
 * DAMAGE-1 A damaged message is never in memory, so it is never delivered. The rest of its page is read back without
 * it.
 * DAMAGE-2 A damaged message stays live until its queue releases it. It is reported when it is found, when it is
 * requested, and about once a second until it is released.
 * DAMAGE-3 An intact copy from another node can take a damaged message's position. The copy is later in the log, so
 * recovery uses it too.
 */
import type { Position } from '@warren/kernel'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { DamagedTarget } from './damaged-target.ts'

export interface DamagedMessage {
  readonly position: Position
  readonly file: string
  readonly offset: number
  /** Read from the damaged entry, so the list may be wrong or incomplete. */
  readonly targets: readonly DamagedTarget[]
}

/** The reason for a report: the message was just found, a reader is waiting for it, or it is still not released. */
export type DamageOccasion = 'found' | 'wanted' | 'still'

/** Keyed by the message's offset in its page. */
export type DamagedOffsets = ReadonlyMap<number, readonly DamagedTarget[]>

export class DamagedMessages {
  /** Set by the user of the log. */
  onFound: (messages: readonly DamagedMessage[], occasion: DamageOccasion) => void = () => {}
  readonly #memory: MessageMemory
  readonly #pages: Map<EvictedPage, DamagedOffsets>
  #waiting: (() => void)[] = []

  /** `pages` contains the damage found during recovery. */
  constructor(memory: MessageMemory, pages: ReadonlyMap<EvictedPage, DamagedOffsets>) {
    this.#memory = memory
    this.#pages = new Map(pages)
  }

  get hasAny(): boolean {
    return this.#pages.size > 0
  }

  /** Hot while there is no damage. The message must be live. */
  has(position: Position): boolean {
    return this.#pages.size > 0 && this.#memory.evictedPageOf(position)?.isDamaged === true
  }

  /** Moves the damaged messages to a page of their own, which is never read back, and returns that page. */
  quarantine(evicted: EvictedPage, damaged: DamagedOffsets): EvictedPage {
    const quarantined = this.#memory.quarantine(evicted, [...damaged.keys()])
    this.#pages.set(quarantined, damaged)
    return quarantined
  }

  /**
   * Reports that a damaged message is needed. Calls `act` asynchronously: once the message is released, or otherwise at
   * the next periodic report, because the queue may be able to get another copy.
   */
  await(position: Position, act: () => void): void {
    void Promise.resolve().then(() => {
      const evicted = this.has(position) ? this.#memory.evictedPageOf(position) : undefined
      if (evicted !== undefined) this.report(evicted, 'wanted')
      if (this.has(position)) this.#waiting.push(act)
      else act()
    })
  }

  /** Call about once a second. */
  reportAll(occasion: DamageOccasion = 'still'): void {
    if (this.#pages.size === 0 && this.#waiting.length === 0) return
    for (const evicted of [...this.#pages.keys()]) this.report(evicted, occasion)
    this.wakeReaders()
  }

  /** Calls the readers that wait for damaged messages. Those whose messages are still damaged will ask again. */
  wakeReaders(): void {
    for (const act of this.#waiting.splice(0)) act()
  }

  report(evicted: EvictedPage, occasion: DamageOccasion): void {
    const { file } = evicted.spill ?? evicted.segment ?? {}
    const targets = this.#pages.get(evicted)
    const found: DamagedMessage[] = []
    evicted.forEachLive((offset) => {
      found.push({
        position: this.#memory.firstPositionOf(evicted, offset),
        file: file?.name ?? '',
        offset: evicted.location.offsetOf(offset),
        targets: targets?.get(offset) ?? [],
      })
    })
    if (found.length > 0) this.onFound(found, occasion)
    if (evicted.liveMessages === 0) this.#pages.delete(evicted)
  }
}
