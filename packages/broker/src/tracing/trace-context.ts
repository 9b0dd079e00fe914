/** The context that a message carries in its headers (W3C Trace Context, level 1: `traceparent` and `tracestate`). */
import { type FieldTable, longstr, tableLookup } from '@warren/codec'

export interface TraceContext {
  readonly traceId: string
  readonly spanId: string
  readonly isSampled: boolean
  readonly state: string
}

const PARENT = 'traceparent'
const STATE = 'tracestate'
const SAMPLED = 1
/** Version, trace id, span id and flags. A later version may append fields after a dash. */
const FORM = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/
const ZEROS = /^0+$/
/** The length that the specification requires to be propagated. A longer state is dropped. */
const STATE_CHARACTERS_MAX = 512

/** Undefined if the headers have no well-formed context. */
export function readTraceContext(headers: FieldTable): TraceContext | undefined {
  const parent = tableLookup(headers, PARENT)
  const found = parent?.type === 'longstr' ? FORM.exec(parent.value) : null
  if (found === null) return undefined
  const [, version = '', traceId = '', spanId = '', flags = '', more] = found
  if (version === 'ff' || (version === '00' && more !== undefined)) return undefined
  if (ZEROS.test(traceId) || ZEROS.test(spanId)) return undefined
  const state = tableLookup(headers, STATE)
  const isPropagated = state?.type === 'longstr' && state.value.length <= STATE_CHARACTERS_MAX
  const isSampled = (Number.parseInt(flags, 16) & SAMPLED) !== 0
  return { traceId, spanId, isSampled, state: isPropagated ? state.value : '' }
}

/**
 * Returns the headers with a new context. An existing `tracestate` is removed, because it belongs to no valid trace.
 */
export function withTraceContext(headers: FieldTable, { traceId, spanId }: TraceContext): FieldTable {
  const others = headers.filter(({ name }) => name !== PARENT && name !== STATE)
  return [...others, { name: PARENT, value: longstr(`00-${traceId}-${spanId}-01`) }]
}
