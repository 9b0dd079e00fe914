/**
 * Slows down who guesses passwords. A login that is right is never held up: behind one address there may be many clients, of which one has
 * an old password. Pure.
 */
import { LRUCache } from 'lru-cache'

/** Of one address within a minute; each further refusal takes its time. */
const FAILURES_MAX = 30
const WINDOW_MS = 60_000
const ADDRESSES_MAX = 10_000

type Window = { readonly endsAtMs: number; failures: number }

export class FailedLogins {
  readonly #windows = new LRUCache<string, Window>({ maxSize: ADDRESSES_MAX, sizeCalculation: () => 1 })

  /** A login from there has failed; whether there were too many of late. */
  note(address: string, nowMs: number): boolean {
    const known = this.#windows.get(address)
    const window = known !== undefined && nowMs < known.endsAtMs ? known : { endsAtMs: nowMs + WINDOW_MS, failures: 0 }
    if (window !== known) this.#windows.set(address, window)
    window.failures += 1
    return window.failures > FAILURES_MAX
  }
}
