/**
 * Checks all connections of a node twice a second: heartbeats, deadlines, delivery timeouts and revoked permissions. It
 * also paces the slow reading of waiting connections.
 */
import { afterOnSharedTick, type Clock, type Timer, type Timers } from '@warren/kernel'
import type { OpenConnection } from './client-connection.ts'
import { TIMEOUT_CHECK_MS } from './consuming/delivery-timeout.ts'
import { Reading } from './transport/reading.ts'

/** Each connection's permissions are rechecked in one of this many rounds: every five seconds. */
const RECHECK_ROUNDS = 10
/** The resolution of heartbeats and deadlines. */
const ROUND_MS = 500
/** Thousands of handshakes can time out in the same round; other work runs between batches of this size. */
const CLOSED_AT_ONCE = 100

interface Round {
  readonly nowMs: number
  readonly stallMs: number
  readonly isTimeoutCheckDue: boolean
  /** Selects the connections whose permissions are rechecked, so that no round has all of them. */
  readonly recheckSlot: number
  /** The connections to read slowly at the end of the round (READ-2). */
  readonly waiting: Reading[]
}

export class ConnectionTimer {
  readonly #connections: ReadonlyMap<unknown, OpenConnection>
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #checksShortTimeouts: boolean
  #timer: Timer | undefined = undefined
  #begunAtMs = 0
  #timeoutsCheckedAtMs = 0
  #recheckSlot = 0

  /** With `checksShortTimeouts`, those delivery timeouts are checked as often as the permissions. */
  constructor(
    connections: ReadonlyMap<unknown, OpenConnection>,
    { clock, timers }: { clock: Clock; timers: Timers },
    checksShortTimeouts = false,
  ) {
    this.#checksShortTimeouts = checksShortTimeouts
    this.#connections = connections
    this.#clock = clock
    this.#timers = timers
  }

  /** Starts the timer unless it is running. It stops by itself when there are no connections. */
  begin(): void {
    if (this.#timer !== undefined) return
    this.#begunAtMs = this.#clock.nowMs()
    this.#later()
  }

  end(): void {
    this.#timer?.cancel()
  }

  #later(): void {
    this.#timer = afterOnSharedTick(this.#timers, ROUND_MS, () => this.#beginRound())
  }

  #beginRound(): void {
    const nowMs = this.#clock.nowMs()
    // After a suspend or a long turn heartbeats may still be unread in the sockets, so that time does not count.
    const stallMs = Math.max(0, nowMs - this.#begunAtMs - 2 * ROUND_MS)
    this.#begunAtMs = nowMs
    const isTimeoutCheckDue = nowMs - this.#timeoutsCheckedAtMs >= TIMEOUT_CHECK_MS
    if (isTimeoutCheckDue) this.#timeoutsCheckedAtMs = nowMs
    const recheckSlot = (this.#recheckSlot + 1) % RECHECK_ROUNDS
    this.#recheckSlot = recheckSlot
    this.#continue(this.#connections.values(), { nowMs, stallMs, isTimeoutCheckDue, recheckSlot, waiting: [] })
  }

  #continue(connections: Iterator<OpenConnection>, round: Round): void {
    const { nowMs, stallMs, isTimeoutCheckDue, recheckSlot } = round
    let closed = 0
    for (let next = connections.next(); next.done !== true; next = connections.next()) {
      const connection = next.value
      if (connection.sink.tick(nowMs, stallMs)) closed += 1
      const { reading, session } = connection
      // An alarm must stop publishers, and a client that has not logged in gets no memory.
      const mayRead = session !== undefined && session.alarmReason === undefined && !session.isExemptFromAlarms
      if (reading.endRound() && mayRead) round.waiting.push(reading)
      if (isTimeoutCheckDue) for (const channel of connection.session?.channels ?? []) channel.checkTimeout(nowMs)
      if (connection.serial % RECHECK_ROUNDS === recheckSlot) {
        connection.recheckPermissions()
        if (this.#checksShortTimeouts && !isTimeoutCheckDue)
          for (const channel of connection.session?.channels ?? []) channel.checkShortTimeout(nowMs)
      }
      if (closed < CLOSED_AT_ONCE) continue
      this.#timer = this.#timers.after(0, () => this.#continue(connections, round))
      return
    }
    Reading.readSlowly(round.waiting)
    this.#timer = undefined
    if (this.#connections.size > 0) this.#later()
  }
}
