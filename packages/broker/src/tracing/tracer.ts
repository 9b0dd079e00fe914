/**
 * Creates the spans of this node. Sampling is decided once, when a client publishes. If the message has a trace
 * context, its flag decides. Otherwise the rates of its queues decide, and a sampled message is given a context. From
 * then on the headers decide: on other nodes, at later leaders, and after dead-lettering.
 */
import type { FieldTable } from '@warren/codec'
import type { Clock, Random } from '@warren/kernel'
import type { Span, SpanSink } from './span.ts'
import { readTraceContext, type TraceContext, withTraceContext } from './trace-context.ts'

/** The most messages that are remembered until they leave their queues: about 10 MB. */
const REMEMBERED_MAX = 8_192
/** More than the rounding error of a clock that counts whole milliseconds. */
const CLOCK_STEP_MS = 2

/** A sampled message, and the trace to which its spans belong. */
export interface SampledMessage {
  readonly context: TraceContext
  /** The headers with a context that the broker created. Undefined if the message had its own. */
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
  /** The difference between wall time and monotonic time. */
  #offsetMs = Number.NEGATIVE_INFINITY
  #remembered = 0

  constructor({ clock, random, sink }: TracerOptions) {
    this.#clock = clock
    this.#random = random
    this.#sink = sink
  }

  /** Milliseconds since 1970, with fractions. */
  nowMs(): number {
    const nowMs = this.#clock.nowMs()
    const offsetMs = this.#clock.wallMs() - nowMs
    // The wall clock rounds down, so the largest difference is the most accurate, until the clock is set back.
    if (offsetMs > this.#offsetMs || offsetMs < this.#offsetMs - CLOCK_STEP_MS) this.#offsetMs = offsetMs
    return nowMs + this.#offsetMs
  }

  /**
   * Decides whether to trace a publish. `rate` is the highest sampling rate of its queues. Undefined if it is not
   * traced.
   */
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

  /** Exports a finished span, and corrects an end time that precedes its start. */
  finishSpan(span: Span): void {
    this.#sink.take(span.endMs < span.startMs ? { ...span, endMs: span.startMs } : span)
  }

  /** Reserves space to remember one message. After a true result, the caller must call `forget`. */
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

  /** Never all zeros, which is an invalid id. */
  #id(words: number): string {
    let id = ''
    for (let i = 0; i < words; i += 1) id += (1 + this.#random.below(0xffff_ffff)).toString(16).padStart(8, '0')
    return id
  }
}
