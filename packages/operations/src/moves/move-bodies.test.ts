import { expect, test } from 'vitest'
import { failure } from '../../test-support/defined-node.ts'
import { MOVE_FORM } from './move-bodies.ts'

const convert = (body) => MOVE_FORM.toInput(MOVE_FORM.schema.parse({ select: 'all', to: 'origin', ...body }), 'ann')

test.each([
  ['origin', { kind: 'origin' }],
  [{ nowhere: true }, { kind: 'nowhere' }],
  [{ queue: 'q' }, { kind: 'queue', name: 'q' }],
  [{ exchange: 'amq.default' }, { kind: 'exchange', name: '' }],
  [
    { exchange: 'x', routing_key: '' },
    { kind: 'exchange', name: 'x', routingKey: '' },
  ],
])('the destination %j is accepted', (to, expected) => {
  expect(convert({ to }).value.to).toStrictEqual(expected)
})

test.each([
  ['all', { kind: 'all' }],
  [{ first: 2 }, { kind: 'first', count: 2 }],
  [{ indexes: [0, 4] }, { kind: 'indexes', indexes: [0, 4] }],
  [{ found: { routing_key: 'k' } }, { kind: 'found', filter: { routingKey: 'k' } }],
  [{ found: { headers: { tries: 3 } } }, { kind: 'found', filter: { headers: { tries: '3' } } }],
])('the selection %j is accepted', (select, expected) => {
  expect(convert({ select }).value.select).toEqual(expected)
})

test('10,000 indexes are accepted', () => {
  expect(convert({ select: { indexes: Array.from({ length: 10_000 }, (_, index) => index) } }).ok).toBe(true)
})

test.each([
  [{ to: {} }, 'exactly one of'],
  [{ to: { queue: 'q', routing_key: 'k' } }, 'requires "to.exchange"'],
  [{ select: { first: 1.5 } }, 'positive integer'],
  [{ select: { indexes: [-1] } }, 'non-negative'],
  [{ select: { found: { headers: { a: {} } } } }, 'select.found.headers'],
])('the body %j is invalid', (body, text) => {
  expect(convert(body)).toEqual(failure('invalid', text))
})
