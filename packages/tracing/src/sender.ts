/** The description of the span source, and the enumeration values that both OTLP encodings share. */
import type { Attributes, Span } from '@warren/broker'

export interface Sender {
  /** The name of the instrumentation scope. */
  readonly name: string
  readonly version: string
  /** The resource attributes, which describe the service. */
  readonly attributes: Attributes
}

export const KINDS: Readonly<Record<Span['kind'], number>> = { internal: 1, producer: 4 }
export const STATUS_ERROR = 2
