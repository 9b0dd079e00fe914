/** Looks at all connections of a node twice a second, as long as there are any: heartbeats, and clients that are too slow. */
import type { Clock, Timer, Timers } from '@warren/kernel'
import { TIMEOUT_CHECK_MS } from '../channel/delivering/delivery-timeout.ts'
import { closeIfRevoked, REVOCATION_CHECK_MS } from '../channel/delivering/revoked-consumers.ts'
import type { Connection } from './connection.ts'

/** Heartbeats and deadlines are kept to this. */
const ROUND_MS = 500
/** Thousands that came together and never logged in are too slow together as well: others come in between. */
const CLOSED_AT_ONCE = 100

interface Round {
  readonly nowMs: number
  readonly stallMs: number
  readonly isTimeoutCheckDue: boolean
  readonly isRevocationCheckDue: boolean
}

export class ConnectionTimer {
  readonly #connections: ReadonlyMap<unknown, Connection>
  readonly #clock: Clock
  readonly #timers: Timers
  #timer: Timer | undefined = undefined
  #begunAtMs = 0
  #timeoutsCheckedAtMs = 0
  #revocationsCheckedAtMs = 0

  constructor(connections: ReadonlyMap<unknown, Connection>, { clock, timers }: { clock: Clock; timers: Timers }) {
    this.#connections = connections
    this.#clock = clock
    this.#timers = timers
  }

  /** There is a connection; without effect while it goes round already. */
  begin(): void {
    if (this.#timer !== undefined) return
    this.#begunAtMs = this.#clock.nowMs()
    this.#later()
  }

  end(): void {
    this.#timer?.cancel()
  }

  #later(): void {
    this.#timer = this.#timers.after(ROUND_MS, () => this.#beginRound())
  }

  #beginRound(): void {
    const nowMs = this.#clock.nowMs()
    // After a suspend or a long turn the clients' octets may still lie in the sockets: they are not to blame.
    const stallMs = Math.max(0, nowMs - this.#begunAtMs - 2 * ROUND_MS)
    this.#begunAtMs = nowMs
    const isTimeoutCheckDue = nowMs - this.#timeoutsCheckedAtMs >= TIMEOUT_CHECK_MS
    if (isTimeoutCheckDue) this.#timeoutsCheckedAtMs = nowMs
    const isRevocationCheckDue = nowMs - this.#revocationsCheckedAtMs >= REVOCATION_CHECK_MS
    if (isRevocationCheckDue) this.#revocationsCheckedAtMs = nowMs
    this.#goOn(this.#connections.values(), { nowMs, stallMs, isTimeoutCheckDue, isRevocationCheckDue })
  }

  #goOn(connections: Iterator<Connection>, round: Round): void {
    const { nowMs, stallMs, isTimeoutCheckDue, isRevocationCheckDue } = round
    let closed = 0
    for (let next = connections.next(); next.done !== true; next = connections.next()) {
      const connection = next.value
      if (connection.tick(nowMs, stallMs)) closed += 1
      if (isTimeoutCheckDue)
        for (const channel of Array.from(connection.session?.channels.all() ?? [])) channel.checkTimeout(nowMs)
      if (isRevocationCheckDue && connection.session?.principal.rights?.isRevoked !== undefined)
        for (const channel of Array.from(connection.session.channels.all())) closeIfRevoked(channel)
      if (closed < CLOSED_AT_ONCE) continue
      this.#timer = this.#timers.after(0, () => this.#goOn(connections, round))
      return
    }
    this.#timer = undefined
    if (this.#connections.size > 0) this.#later()
  }
}
