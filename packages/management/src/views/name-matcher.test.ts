import { expect, test } from 'vitest'
import { badRequest } from '../http/http-error.ts'
import { nameMatcher } from './name-matcher.ts'

test('a costly pattern is refused before it has been matched against every name', () => {
  const matches = nameMatcher('(?:[ab]*a?){500}c$', badRequest)
  const names = Array.from({ length: 20_000 }, (_, at) => `c${'ab'.repeat(120)}${at}`)
  expect(() => names.filter(matches)).toThrow(
    expect.objectContaining({ body: { error: 'bad_request', reason: expect.stringContaining('CPU time') } }),
  )
})

test('a usual pattern is matched against a long list', () => {
  const names = Array.from({ length: 20_000 }, (_, at) => `orders.${at}`)
  expect(names.filter(nameMatcher('(?i)^ORDERS\\.1\\d$', badRequest))).toHaveLength(10)
})
