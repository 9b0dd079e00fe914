import type { Queue } from '@warren/operations/types'
import { expect, test } from 'vitest'
import { deadLetterText } from './dead-letter-label.ts'

const textOf = (fields: Partial<Queue>): string | undefined => deadLetterText({ vhost: '/', name: 'q', ...fields })
const POLICY = { effective_policy_definition: { 'dead-letter-exchange': 'parked' } }

test('a policy sets the dead letter exchange', () => {
  expect(textOf(POLICY)).toBe('Dead letter exchange: parked, set by a policy')
})

test('an argument takes precedence over a policy, also if it names the default exchange', () => {
  expect(textOf({ ...POLICY, arguments: { 'x-dead-letter-exchange': '' } })).toBe(
    'Dead letter exchange: (default), set by x-dead-letter-exchange',
  )
})

test('a queue without a dead letter exchange has no label', () => {
  expect(textOf({ arguments: {}, effective_policy_definition: { 'max-length': 5 } })).toBeUndefined()
})

test('a stream has no label, even if a policy with a dead letter exchange matches it', () => {
  expect(textOf({ ...POLICY, type: 'stream' })).toBeUndefined()
})
