/**
 * Makes the spans of this node. Which messages have any is decided once, when a client publishes: its own decision holds if the message
 * carries one, else the rates of its queues decide, and the message is given a context. From then on everybody goes by the headers: other
 * nodes, whoever leads a queue next, dead letters and consumers.
 */
import type { FieldTable } from '@warren/codec'
import type { Clock, Random } from '@warren/kernel'
import type { Span, SpanSink } from './span.ts'
import { readTraceContext, type TraceContext, withTraceContext } from './trace-context.ts'

/** Messages of which something is remembered until they leave: some 10 MB. */
const REMEMBERED_MAX = 8_192
/** More than a clock that counts whole milliseconds is ever behind. */
const CLOCK_STEP_MS = 2

/** A message that is traced, and where its spans belong. */
export interface SampledMessage {
  readonly context: TraceContext
  /** With a context of the broker's own; undefined: as they are. */
  readonly headers: FieldTable | undefined
}

interface TracerOptions {
  readonly clock: Clock
  readonly random: Random
  readonly sink: SpanSink
}

export class Tracer {
  readonly #clock: Clock
  readonly #random: Random
  readonly #sink: SpanSink
  /** From the clock's time to that since 1970. */
  #offsetMs = Number.NEGATIVE_INFINITY
  #remembered = 0

  constructor({ clock, random, sink }: TracerOptions) {
    this.#clock = clock
    this.#random = random
    this.#sink = sink
  }

  /** Since 1970, finer than the wall clock tells it. */
  nowMs(): number {
    const nowMs = this.#clock.nowMs()
    const offsetMs = this.#clock.wallMs() - nowMs
    // The wall clock tells whole milliseconds, so the largest difference is the truest, until somebody sets it.
    if (offsetMs > this.#offsetMs || offsetMs < this.#offsetMs - CLOCK_STEP_MS) this.#offsetMs = offsetMs
    return nowMs + this.#offsetMs
  }

  /** Of a publish to queues of which the highest rate is `rate`. Undefined: it is not traced. */
  sample(headers: FieldTable, rate: number): SampledMessage | undefined {
    const context = readTraceContext(headers)
    if (context !== undefined) return context.isSampled ? { context, headers: undefined } : undefined
    if (this.#random.next() >= rate) return undefined
    const own = { traceId: this.#id(4), spanId: this.spanId(), isSampled: true, state: '' }
    return { context: own, headers: withTraceContext(headers, own) }
  }

  spanId(): string {
    return this.#id(2)
  }

  /** Takes a span that has ended; it never ends before it began. */
  tell(span: Span): void {
    this.#sink.take(span.endMs < span.startMs ? { ...span, endMs: span.startMs } : span)
  }

  /** Whether one more message may be remembered; then `forget` is owed. */
  remember(): boolean {
    if (this.#remembered >= REMEMBERED_MAX) {
      this.#sink.lost()
      return false
    }
    this.#remembered += 1
    return true
  }

  forget(): void {
    this.#remembered -= 1
  }

  /** Never all zeros: that is no id. */
  #id(words: number): string {
    let id = ''
    for (let i = 0; i < words; i += 1) id += (1 + this.#random.below(0xffff_ffff)).toString(16).padStart(8, '0')
    return id
  }
}
