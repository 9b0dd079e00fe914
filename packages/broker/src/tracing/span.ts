/** An OpenTelemetry span as the broker creates it. The node's `SpanSink` exports it. */

export type AttributeValue = string | number | boolean | readonly string[]
/** Undefined attributes are omitted. */
export type Attributes = Readonly<Record<string, AttributeValue | undefined>>

export interface Span {
  /** 32 hexadecimal digits. */
  readonly traceId: string
  /** 16 hexadecimal digits. */
  readonly spanId: string
  /** Undefined for the first span of a trace. */
  readonly parentId: string | undefined
  /** The header `tracestate`; empty when there is none. */
  readonly traceState: string
  readonly kind: 'internal' | 'producer'
  readonly name: string
  /** Milliseconds since 1970, with fractions. */
  readonly startMs: number
  readonly endMs: number
  readonly attributes: Attributes
  /** The reason for a failure. Undefined after a success. */
  readonly problem: string | undefined
}

/** Receives spans. It never blocks or fails, and drops the spans that exceed its buffer. */
export interface SpanSink {
  take(span: Span): void
  /** Counts a span that was not created because a limit was reached. */
  lost(): void
}
