/**
 * Tracks how far one run has moved a stream, which remembers no consumer's position and requeues nothing.
 *
 * SHOVEL-8 The position never passes a message that is unsettled, or that can never be moved (SHOVEL-6).
 */
import { type Clock, NumberRing } from '@warren/kernel'
import { OpenTags } from './open-tags.ts'

/** JSON, because it is stored. */
export interface StreamPosition {
  /** The next message to move. Without it, that is the first message written at `timeMs` or later. */
  readonly offset?: number
  /** With `offset`: the time of the last delivery. All messages before `offset` were written by then. */
  readonly timeMs: number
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
  #isQueue = false

  constructor(start: StreamPosition | undefined, clock: Clock) {
    this.#start = start
    this.#clock = clock
  }

  /** Whether the first delivery had no offset. */
  get isQueue(): boolean {
    return this.#isQueue
  }

  get position(): StreamPosition | undefined {
    const offset = this.#offsets.size > 0 ? this.#offsets.at(0) : this.#next
    return offset === undefined ? this.#start : { offset, timeMs: this.#deliveredAtMs }
  }

  /** Called for each delivery, in the order of the tags. */
  delivered(given: number | undefined): void {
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
  }

  settled(tag: number, multiple: boolean): void {
    const before = this.#tags.low
    this.#tags.settle(tag, multiple)
    for (let low = before; low < this.#tags.low; low += 1) this.#offsets.shift()
  }
}
