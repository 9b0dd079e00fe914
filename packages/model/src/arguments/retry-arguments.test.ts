import { type FieldTable, longstr, plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { bootstrapped, declareQueue, hare, mirroredCluster } from '../metadata.arbitrary.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import { parsePolicyDefinition } from '../policies/policy-definition.ts'
import { policyProblemsText } from '../policies/policy-problem.ts'
import type { PolicyDefinition } from '../schema/record.ts'
import { retrySettings } from './queue-settings.ts'

const YEARS_10_MS = 315_360_000_000

test('pauses are told by argument, by policy, or by both', () => {
  const of = (declared: object, policy: PolicyDefinition = {}) => retrySettings(plainToTable({ ...declared }), policy)
  const all = { 'x-delayed-retry-type': 'all' }
  expect(of({})).toBeUndefined()
  expect(of(all)).toBeUndefined()
  expect(of({ 'x-delayed-retry-min': 10 })).toBeUndefined()
  const equal = { type: 'all', firstMs: 10, longestMs: 10, multiplier: undefined }
  expect(of({ ...all, 'x-delayed-retry-min': 10 })).toEqual(equal)
  expect(of(all, { 'delayed-retry-min': 10 })).toEqual(equal)
  const growing = { ...all, 'x-delayed-retry-min': 10, 'x-delayed-retry-multiplier': 2 }
  expect(of(growing)).toEqual({ type: 'all', firstMs: 10, longestMs: YEARS_10_MS, multiplier: 2 })
  expect(of(growing, { 'delayed-retry-min': 20, 'delayed-retry-max': 50, 'delayed-retry-type': 'failed' })).toEqual({
    type: 'failed',
    firstMs: 10,
    longestMs: 50,
    multiplier: 2,
  })
  expect(of(growing, { 'delayed-retry-type': 'disabled' })).toBeUndefined()
})

test.each([
  [
    { 'delayed-retry-type': 'some' },
    '<<"some">> is not a valid delayed retry type. Must be one of: all, failed, returned, disabled',
  ],
  [{ 'delayed-retry-min': 0 }, '0 is not a valid delayed retry minimum delay. Must be a positive integer'],
  [{ 'delayed-retry-type': 'all' }, 'delayed-retry-min is required when delayed-retry-type is all'],
  [
    { 'delayed-retry-min': 5, 'delayed-retry-max': 4 },
    'delayed-retry-max (4) must not be smaller than delayed-retry-min (5)',
  ],
])('a policy with %j is refused', (definition, text) => {
  const parsed = parsePolicyDefinition(JSON.stringify(definition))
  expect(parsed.ok ? 'ok' : policyProblemsText([parsed.error])).toBe(`Validation failed\n\n${text}\n`)
})

test('wrong arguments are refused, and taken where older members take them', () => {
  const wrong: FieldTable = [{ name: 'x-delayed-retry-type', value: longstr('some') }]
  const older = bootstrapped()
  expect(older.declareQueue('q', { arguments: wrong }).settings.retry).toBeUndefined()
  const newer = mirroredCluster(hare)
  expect(newer.refuse(declareQueue('q', { arguments: wrong }))).toMatchObject({
    kind: 'invalidArgument',
    argument: 'x-delayed-retry-type',
    detail: { kind: 'unsupportedRetryType', value: 'some' },
  })
  const policy = setPolicy('p', '', { 'delayed-retry-min': 5 })
  expect(older.refuse(policy)).toEqual({ kind: 'featureFlagDisabled', flag: 'delayed_retry' })
  newer.do(policy)
})
