/** How long messages rest that have come back: by the names of RabbitMQ 4.3, where there are any (Quorum Queues: Delayed Retry). */
import type { FieldTable } from '@warren/codec'
import type { PolicyDefinition, RetrySettings, RetryType } from '../schema/record.ts'
import { type ArgumentCheck, checkPositive, checkWord, EXPIRY_MS_MAX } from './value-types.ts'
import { integerOf, stringOf } from './argument-values.ts'

export const RETRY_TYPES: readonly RetryType[] = ['all', 'failed', 'returned', 'disabled']

export const RETRY_ARGUMENTS: readonly (readonly [name: string, check: ArgumentCheck])[] = [
  ['x-delayed-retry-type', checkWord(RETRY_TYPES, (value) => ({ kind: 'unsupportedRetryType', value }))],
  ['x-delayed-retry-min', checkPositive],
  ['x-delayed-retry-max', checkPositive],
  ['x-delayed-retry-multiplier', checkPositive],
]

/** Of argument and policy together: the policy's type, and of numbers the smaller one. Undefined: nothing rests. */
export function retrySettings(declared: FieldTable, policy: PolicyDefinition): RetrySettings | undefined {
  const type =
    policy['delayed-retry-type'] ?? RETRY_TYPES.find((one) => one === stringOf(declared, 'x-delayed-retry-type'))
  if (type === undefined || type === 'disabled') return undefined
  const number = (key: 'min' | 'max' | 'multiplier'): number | undefined => {
    const numbers = [integerOf(declared, `x-delayed-retry-${key}`), policy[`delayed-retry-${key}`]]
    const known = numbers.filter((one) => one !== undefined)
    return known.length === 0 ? undefined : Math.min(...known, EXPIRY_MS_MAX)
  }
  const firstMs = number('min')
  if (firstMs === undefined) return undefined
  const multiplier = number('multiplier')
  // Without any longest one all are equal (RabbitMQ), unless they are told to grow.
  const longestMs = number('max') ?? (multiplier === undefined ? firstMs : EXPIRY_MS_MAX)
  return { type, firstMs, longestMs, multiplier }
}
