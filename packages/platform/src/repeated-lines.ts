/**
 * Rate-limits warnings about unauthenticated peers: each kind is logged at most once a minute, with a count of the
 * repeats.
 */
import type { Log } from '@warren/kernel'

const AGAIN_MS = 60_000
const KINDS_MAX = 1_000

type Kind = { loggedAtMs: number; suppressed: number }

export class RepeatedLines {
  readonly #log: Pick<Log, 'warn'>
  readonly #nowMs: () => number
  readonly #kinds = new Map<string, Kind>()

  constructor(log: Pick<Log, 'warn'>, nowMs: () => number = () => performance.now()) {
    this.#log = log
    this.#nowMs = nowMs
  }

  /** `peer` is an address with its port; lines that differ in the port alone are of one kind. */
  warn(text: string, peer: string, reason: string): void {
    const nowMs = this.#nowMs()
    const key = `${text} ${peer.replace(/:\d+$/, '')} ${reason}`
    const kind = this.#kinds.get(key)
    if (kind !== undefined && nowMs < kind.loggedAtMs + AGAIN_MS) {
      kind.suppressed += 1
      return
    }
    if (kind === undefined && this.#kinds.size >= KINDS_MAX) this.#kinds.clear()
    this.#kinds.set(key, { loggedAtMs: nowMs, suppressed: 0 })
    const times = kind === undefined || kind.suppressed === 0 ? {} : { alsoBefore: kind.suppressed }
    this.#log.warn(text, { peer, reason, ...times })
  }
}
