/**
 * A listener's accepted sockets that wait for an I/O thread. Without threads, handshakes slow the accepting, so a crowd
 * waits in the system's backlog. This list takes that part, or the limits on unauthenticated connections would refuse
 * the crowd. As in the backlog, the sockets are not read: `HandshakeQueue` later skips those whose clients have gone.
 */
import { descriptorLimit } from '@warren/platform'
import { WaitingList } from '@warren/platform/client-sockets'

/** Four times Linux's default backlog, because a client beyond this is closed, whereas the system lets it retry. */
const COUNT_MAX = 16_384
/** The waiting sockets count towards the descriptors of all clients, and must leave most of those to other listeners. */
const DESCRIPTOR_PART = 1 / 8
/** A listener may always have this many, so that the crowd of another listener does not lock its clients out. */
const RESERVED_COUNT = 8

/** The limit that the lists of all listeners share. */
export interface WaitingBudget {
  readonly max: number
  count: number
}

export function createWaitingBudget(): WaitingBudget {
  return { max: Math.min(COUNT_MAX, Math.floor(descriptorLimit() * DESCRIPTOR_PART) || COUNT_MAX), count: 0 }
}

export type DropReason = 'full' | 'timedOut' | 'closed'

export class WaitingSockets<Entry> {
  readonly #list = new WaitingList<Entry>()
  readonly #budget: WaitingBudget
  readonly #timeoutMs: number
  readonly #dropped: (entry: Entry, reason: DropReason) => void
  #timer: NodeJS.Timeout | undefined = undefined

  constructor(budget: WaitingBudget, timeoutMs: number, dropped: (entry: Entry, reason: DropReason) => void) {
    this.#budget = budget
    this.#timeoutMs = timeoutMs
    this.#dropped = dropped
  }

  get isEmpty(): boolean {
    return this.#list.size === 0
  }

  /** At the limit, drops the oldest entry. */
  add(entry: Entry): void {
    this.#list.add(entry, performance.now())
    this.#budget.count += 1
    if (this.#budget.count > this.#budget.max && this.#list.size > RESERVED_COUNT) this.#dropOldest('full')
    this.#timer ??= setTimeout(this.#expire, this.#timeoutMs).unref()
  }

  takeNext(): Entry | undefined {
    const entry = this.#list.takeNext(performance.now())
    if (entry !== undefined) this.#budget.count -= 1
    return entry
  }

  close(): void {
    clearTimeout(this.#timer)
    while (!this.isEmpty) this.#dropOldest('closed')
  }

  #dropOldest(reason: DropReason): void {
    const { oldest } = this.#list
    if (oldest === undefined) return
    this.#list.remove(oldest.entry)
    this.#budget.count -= 1
    this.#dropped(oldest.entry, reason)
  }

  readonly #expire = (): void => {
    this.#timer = undefined
    for (let oldest = this.#list.oldest; oldest !== undefined; oldest = this.#list.oldest) {
      const leftMs = oldest.sinceMs + this.#timeoutMs - performance.now()
      if (leftMs > 0) {
        this.#timer = setTimeout(this.#expire, leftMs).unref()
        return
      }
      this.#dropOldest('timedOut')
    }
  }
}
