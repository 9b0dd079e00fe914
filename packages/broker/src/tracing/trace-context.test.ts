import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { readTraceContext } from './trace-context.ts'

const TRACE = 'a'.repeat(32)
const SPAN = 'b'.repeat(16)

test.each([
  ['the forbidden version', `ff-${TRACE}-${SPAN}-01`],
  ['a trace id of zeros', `00-${'0'.repeat(32)}-${SPAN}-01`],
  ['a span id of zeros', `00-${TRACE}-${'0'.repeat(16)}-01`],
])('a traceparent with %s is ignored', (_, traceparent) => {
  expect(readTraceContext(plainToTable({ traceparent }))).toBeUndefined()
})

test('a later version of traceparent may have further fields', () => {
  expect(readTraceContext(plainToTable({ traceparent: `01-${TRACE}-${SPAN}-01-x` }))?.traceId).toBe(TRACE)
})

test.each([
  [512, 512],
  [513, 0],
])('of a tracestate of %i characters, %i are propagated', (length, kept) => {
  const headers = plainToTable({ traceparent: `00-${TRACE}-${SPAN}-01`, tracestate: 'k='.padEnd(length, 'v') })

  expect(readTraceContext(headers).state).toHaveLength(kept)
})
