/** Encodes spans as OTLP JSON: ids in hexadecimal, 64-bit numbers as strings, enumerations as numbers. */
import type { Attributes, AttributeValue, Span } from '@warren/broker'
import { KINDS, type Sender, STATUS_ERROR } from './sender.ts'

const MICROS_PER_MS = 1_000

export function encodeJson(spans: readonly Span[], sender: Sender): Uint8Array {
  const scope = { name: sender.name, version: sender.version }
  const resource = { attributes: pairs(sender.attributes) }
  const request = { resourceSpans: [{ resource, scopeSpans: [{ scope, spans: spans.map(plainSpan) }] }] }
  return Buffer.from(JSON.stringify(request))
}

/** `JSON.stringify` omits the fields that are undefined. */
function plainSpan(span: Span): object {
  const { traceId, spanId, traceState, parentId, name, kind, startMs, endMs, attributes, problem } = span
  return {
    traceId,
    spanId,
    parentSpanId: parentId,
    name,
    kind: KINDS[kind],
    traceState: traceState === '' ? undefined : traceState,
    startTimeUnixNano: nanos(startMs),
    endTimeUnixNano: nanos(endMs),
    attributes: pairs(attributes),
    status: problem === undefined ? undefined : { code: STATUS_ERROR, message: problem },
  }
}

function nanos(ms: number): string {
  return `${Math.round(ms * MICROS_PER_MS)}000`
}

function pairs(attributes: Attributes): readonly object[] {
  return Object.entries(attributes).flatMap(([key, value]) =>
    value === undefined ? [] : [{ key, value: plainValue(value) }],
  )
}

function plainValue(value: AttributeValue): object {
  if (typeof value === 'string') return { stringValue: value }
  if (typeof value === 'boolean') return { boolValue: value }
  if (typeof value === 'number') return { intValue: String(value) }
  return { arrayValue: { values: value.map(plainValue) } }
}
