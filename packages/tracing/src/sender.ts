/** Who sends spans, and the numbers that both encodings of OTLP have for words. */
import type { Attributes, Span } from '@warren/broker'

export interface Sender {
  /** Of the software that made the spans. */
  readonly name: string
  readonly version: string
  /** Of the service (OpenTelemetry: resource). */
  readonly attributes: Attributes
}

export const KINDS: Readonly<Record<Span['kind'], number>> = { internal: 1, producer: 4 }
export const STATUS_ERROR = 2
