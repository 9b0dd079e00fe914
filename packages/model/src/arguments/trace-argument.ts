/** How many of its messages a queue is traced by: a share from 0 to 1. The names are our own; RabbitMQ has none. */
import { type FieldTable, fieldToPlain, tableLookup } from '@warren/codec'
import type { PolicyDefinition } from '../schema/record.ts'
import type { ArgumentCheck } from './value-types.ts'

export const TRACE_ARGUMENT = 'x-trace-sampling-rate'
export const TRACE_KEY = 'trace-sampling-rate'

/** A re-declare may name another one, or none: it changes nothing of what the queue does. */
export const checkTraceRate: ArgumentCheck = (value) => {
  const plain = fieldToPlain(value)
  return isTraceRate(plain) ? undefined : { kind: 'invalidTraceRate', type: value.type }
}

export function isTraceRate(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value <= 1
}

/** Of argument and policy the smaller one. Undefined: the queue is not traced. */
export function traceSamplingRate(declared: FieldTable, policy: PolicyDefinition): number | undefined {
  const argument = tableLookup(declared, TRACE_ARGUMENT)
  const rates = [argument && fieldToPlain(argument), policy[TRACE_KEY]].filter(isTraceRate)
  return rates.length === 0 ? undefined : Math.min(...rates)
}
