/** Looks into a queue that lives here: nothing is taken, marked, counted or delayed by it. */
import { type Clock, headArrival, type LogIndex } from '@warren/kernel'
import type { HeldMessage, QueueMachine } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { LocalRequest } from '../../queue-operations.ts'

/** A message where it lies. `source` holds its content (wire form) during the call that it is given to, no longer. */
export interface PeekedMessage extends Omit<HeldMessage, 'position' | 'deadlineMs' | 'restsUntilMs'> {
  readonly index: LogIndex
  /** Milliseconds since 1970; so is `expiresMs`, which is undefined for one that does not expire now. */
  readonly arrivedMs: number
  readonly expiresMs: number | undefined
  /** When one that rests is ready again; undefined for others. */
  readonly dueMs: number | undefined
  /** How often it has come back; undefined where that is not counted. */
  readonly returns: number | undefined
  readonly source: Buffer
  readonly contentStart: number
  readonly contentEnd: number
}

export class MessagePeek {
  readonly #machine: QueueMachine<LocalRequest>
  readonly #messageLog: MessageLog
  readonly #clock: Clock

  constructor(machine: QueueMachine<LocalRequest>, messageLog: MessageLog, clock: Clock) {
    this.#machine = machine
    this.#messageLog = messageLog
    this.#clock = clock
  }

  /** At most `max` of the indexes from `from` on, that one included: upwards, or downwards with `isBackwards`. */
  near(from: number, isBackwards: boolean, max: number): readonly LogIndex[] {
    return this.#machine.held.near(from, isBackwards, max)
  }

  /** The one way to a message's content for who only looks. `take` is called once, perhaps later; with undefined for one that is not here. */
  read(index: LogIndex, take: (message: PeekedMessage | undefined) => void): void {
    const { held, returns } = this.#machine
    const found = held.peek(index)
    if (found === undefined || this.#messageLog.damage.has(found.position)) {
      take(undefined)
      return
    }
    const { position, deadlineMs, restsUntilMs, state, isRedelivered } = found
    if (!this.#messageLog.isHere(position)) {
      this.#messageLog.fetch(position, () => this.read(index, take))
      return
    }
    this.#messageLog.locate(position)
    const { buffer: source, recordStart, contentStart, contentEnd } = this.#messageLog.located
    const aheadMs = this.#clock.wallMs() - this.#clock.nowMs()
    const timeOf = (ms: number): number | undefined =>
      ms === Number.POSITIVE_INFINITY ? undefined : Math.round(aheadMs + ms)
    take({
      index,
      state,
      isRedelivered,
      source,
      contentStart,
      contentEnd,
      arrivedMs: headArrival(source, recordStart),
      expiresMs: timeOf(deadlineMs),
      dueMs: timeOf(restsUntilMs),
      returns: returns.max === undefined ? undefined : returns.of(index),
    })
  }
}
