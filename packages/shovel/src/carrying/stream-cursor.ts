/**
 * Tracks how far one run has moved a stream, which remembers no consumer's position and requeues nothing.
 *
 * SHOVEL-8 The position never passes a message that is unsettled, or that can never be moved (SHOVEL-6).
 */
import { type Clock, NumberRing } from '@warren/kernel'
import { OpenTags } from './open-tags.ts'
import { bodyStart, fingerprint } from './tally.ts'

/** A delivery is hashed this often, so that retention seldom removes the sample before the next run. */
const SAMPLE_MS = 1_000
/** A start has a margin for smaller errors. */
const CLOCK_STEP_MS = 1_000

/** JSON, because it is stored. */
export interface StreamPosition {
  /** The next message to move. Without it, that is the first message written at `timeMs` or later. */
  readonly offset?: number
  /** With `offset`: the time of the last delivery. All messages before `offset` were written by then. */
  readonly timeMs: number
  /** Without `offset`: the source reported no message at the first start (SHOVEL-9). */
  readonly wasEmpty?: boolean
  /** A recent delivery, by which the next run recognises the stream (SHOVEL-13). A stored position can lack it. */
  readonly sample?: { readonly offset: number; readonly hash: number } | undefined
}

/** `header` and `end` delimit the message's frames. */
export function bodyHash(source: Buffer, header: number, end: number): number {
  return fingerprint(source, bodyStart(source, header), end).hash
}

export class StreamCursor {
  readonly #clock: Clock
  readonly #tags = new OpenTags()
  /** The offsets of the deliveries from the oldest unsettled one on. */
  readonly #offsets = new NumberRing()
  #start: StreamPosition | undefined
  /** The offset after that of the last delivery. */
  #next: number | undefined
  #deliveredAtMs = 0
  /** The wall time minus the monotonic time, by the clock of `#start`. */
  #originMs: number
  #sample: StreamPosition['sample']
  #sampledAtMs = Number.NEGATIVE_INFINITY
  readonly #isRecognised: () => boolean
  #isQueue = false

  /** The sample of `start` stays in the position until `isRecognised`, so that a later run checks it again. */
  constructor(start: StreamPosition | undefined, clock: Clock, isRecognised = (): boolean => true) {
    this.#start = start
    this.#sample = start?.sample
    this.#isRecognised = isRecognised
    this.#clock = clock
    this.#originMs = clock.wallMs() - clock.nowMs()
  }

  /** Whether the first delivery had no offset. */
  get isQueue(): boolean {
    return this.#isQueue
  }

  get position(): StreamPosition | undefined {
    this.#followClock()
    const offset = this.#offsets.size > 0 ? this.#offsets.at(0) : this.#next
    return offset === undefined ? this.#start : { offset, timeMs: this.#deliveredAtMs, sample: this.#sample }
  }

  /** Replaces the start in time with a position that does not depend on the source's clock. */
  startsAt(position: StreamPosition): void {
    if (!this.#isQueue) this.#start = position
  }

  /** Called for each delivery, in the order of the tags. */
  delivered(given: number | undefined, source: Buffer, header: number, end: number): void {
    const offset = given ?? this.#next ?? this.#start?.offset
    if (offset === undefined) {
      this.#isQueue = true
      this.#start = undefined
      return
    }
    this.#tags.open()
    this.#offsets.push(offset)
    this.#next = offset + 1
    this.#deliveredAtMs = this.#clock.wallMs()

    const isDue = Math.abs(this.#deliveredAtMs - this.#sampledAtMs) >= SAMPLE_MS
    if (!isDue || given === undefined || !this.#isRecognised()) return
    this.#sample = { offset, hash: bodyHash(source, header, end) }
    this.#sampledAtMs = this.#deliveredAtMs
  }

  /** A start from a clock that was ahead would make the next run skip all messages up to that time. */
  #followClock(): void {
    const wallMs = this.#clock.wallMs()
    const stepMs = Math.floor(wallMs - this.#clock.nowMs() - this.#originMs)
    const start = this.#start
    if (stepMs > -CLOCK_STEP_MS || start === undefined || start.offset !== undefined || start.timeMs <= wallMs) return
    this.#originMs += stepMs
    this.#start = { ...start, timeMs: Math.max(0, start.timeMs + stepMs) }
  }

  settled(tag: number, multiple: boolean): void {
    const before = this.#tags.low
    this.#tags.settle(tag, multiple)
    for (let low = before; low < this.#tags.low; low += 1) this.#offsets.shift()
  }
}
