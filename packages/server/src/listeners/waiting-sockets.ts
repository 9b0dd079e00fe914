/**
 * The accepted sockets that wait for an I/O thread. Without threads, handshakes slow the accepting, so a crowd waits in
 * the system's backlog. This list takes that part, or the limits on unauthenticated connections would refuse the crowd.
 */
import { descriptorLimit } from '@warren/platform'

/** Four times Linux's default backlog, because a client beyond this is closed, whereas the system lets it retry. */
const COUNT_MAX = 16_384
/** The waiting sockets must leave the descriptors that the node's files and established clients need. */
const DESCRIPTOR_PART = 1 / 8
/** As in TLSQUEUE-2: after this wait the oldest clients may have given up, so the newest are served. */
const OVERLOAD_WAIT_MS = 100

export class WaitingSockets<Entry> {
  readonly #countMax = Math.min(COUNT_MAX, Math.floor(descriptorLimit() * DESCRIPTOR_PART) || COUNT_MAX)
  readonly #entries: { readonly entry: Entry; readonly sinceMs: number }[] = []

  get isEmpty(): boolean {
    return this.#entries.length === 0
  }

  /** At the limit, removes and returns the oldest entry. */
  add(entry: Entry, nowMs: number): Entry | undefined {
    return this.#entries.push({ entry, sinceMs: nowMs }) > this.#countMax ? this.#entries.shift()?.entry : undefined
  }

  takeNext(nowMs: number): Entry | undefined {
    const isOverloaded = nowMs - (this.#entries[0]?.sinceMs ?? nowMs) > OVERLOAD_WAIT_MS
    return (isOverloaded ? this.#entries.pop() : this.#entries.shift())?.entry
  }

  takeAll(): readonly Entry[] {
    return this.#entries.splice(0).map(({ entry }) => entry)
  }
}
