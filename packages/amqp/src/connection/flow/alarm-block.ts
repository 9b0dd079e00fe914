/**
 * Blocks a connection that publishes during an alarm; one that only consumes never notices (RabbitMQ: Blocked Connections). From the
 * first sign of a message on nothing more is read, and what was read already waits, in order: nothing is taken in until there is room.
 */
import type { ConnectionFacts } from '@warren/broker'
import type { Method } from '@warren/codec'
import type { Clock } from '@warren/kernel'
import type { Alarms, Reading } from '@warren/session'
import type { FrameIntake } from '../frame-intake.ts'

export interface AlarmBlockOptions {
  readonly alarms: Alarms
  readonly clock: Clock
  readonly reading: Reading
  readonly intake: Pick<FrameIntake, 'hold' | 'resume'>
  /** Tells the client, if it said that it understands. */
  readonly tell: (method: Method) => void
}

export class AlarmBlock {
  readonly #options: AlarmBlockOptions
  /** Messages that were read whole before the connection was blocked, one a channel at most. */
  #waiting: (() => void)[] = []
  #isBlocked = false
  #blockedAtMs = 0

  constructor(options: AlarmBlockOptions) {
    this.#options = options
  }

  get isBlocked(): boolean {
    return this.#isBlocked
  }

  /** For operators; undefined while it is not blocked. */
  get facts(): ConnectionFacts['blocked'] {
    return this.#isBlocked ? { sinceMs: this.#blockedAtMs, reason: this.#options.alarms.reason ?? '' } : undefined
  }

  /** A message comes, or a part of one: whether it has to wait. Hot: does nothing unless there is an alarm. */
  holds(): boolean {
    if (this.#isBlocked) return true
    const { alarms, clock, reading, intake, tell } = this.#options
    const { reason } = alarms
    if (reason === undefined) return false
    this.#isBlocked = true
    this.#blockedAtMs = clock.wallMs()
    reading.hold()
    intake.hold()
    tell({ kind: 'connection.blocked', reason })
    return true
  }

  /** Runs `action` when all alarms have ended; it may be held back by the next one. */
  wait(action: () => void): void {
    this.#waiting.push(action)
  }

  /** All alarms have ended. */
  alarmsEnded(): void {
    if (!this.#isBlocked) return
    this.#isBlocked = false
    const { reading, intake, tell } = this.#options
    tell({ kind: 'connection.unblocked' })
    const waiting = this.#waiting
    this.#waiting = []
    for (const action of waiting) action()
    intake.resume()
    reading.release()
  }

  /** The connection ends: what waited is not taken in any more. */
  end(): void {
    this.#isBlocked = false
    this.#waiting = []
  }
}
