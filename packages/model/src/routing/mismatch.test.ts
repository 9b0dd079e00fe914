import { type PlainTable, plainToTable } from '@warren/codec'
import { present } from '@warren/kernel'
import { expect, test } from 'vitest'
import { clusterAfter } from '../builders.arbitrary.ts'
import { bind, declareQueue, toQueue, vhost } from '../metadata.arbitrary.ts'
import { type ExplainedMessage, mismatchOf } from './mismatch.ts'
import { messageWith } from './routes.arbitrary.ts'

function mismatch(exchange: string, bindingKey: string, message: Partial<ExplainedMessage>, fields: PlainTable = {}) {
  const { state } = clusterAfter([declareQueue('q'), bind(exchange, toQueue('q'), bindingKey, plainToTable(fields))])
  return mismatchOf(present(state.vhosts.get(vhost)?.bindings()[0]), messageWith(message))
}

test.each([
  ['a', 'a.b', '"a" requires 1 word, the key has 2', 1 / 2],
  ['a.b.c', 'a.x', '"a.b.c" requires 3 words, the key has 2', 2 / 3],
  ['*.b.c', 'a.b.x', 'word 3 is "x", "*.b.c" requires "c"', 1 / 3],
  ['a.b.c', 'x.y.c', 'word 1 is "x", "a.b.c" requires "a"', 2 / 3],
  ['#.y.z', 'a.b.y.x', 'word 4 is "x", "#.y.z" requires "z"', 1 / 2],
  ['a.#.z', 'a.x', 'word 2 is "x", "a.#.z" requires "z"', 1 / 2],
  ['a.*.#', 'a', 'word 2 is missing, "a.*.#" requires "*"', 1 / 2],
  ['#.m.#', 'a', 'the key does not match "#.m.#"', 1],
])(
  'the topic binding %s explains why it misses %s, and by which share of its words',
  (pattern, routingKey, why, distance) => {
    expect(mismatch('amq.topic', pattern, { routingKey })).toEqual({ why, distance })
  },
)

test.each([
  ['a.x', 'x.y'],
  ['x.y', 'a.x'],
])('of the keys %s and %s, the nearer one is explained', (routingKey, other) => {
  expect(mismatch('amq.topic', 'a.b', { routingKey, extraKeys: [other] })?.why).toContain('word 2 is "x"')
})

test('the routing key is explained if a CC key is no nearer', () => {
  expect(mismatch('amq.topic', 'a.b', { routingKey: 'a.x', extraKeys: ['a.y'] })?.why).toContain('is "x"')
})

test.each([
  ['abxd', 0.25],
  ['ab', 0.5],
  ['abcdefgh', 0.5],
  ['wxyz', 1],
])('the distance from the direct key abcd to %s is the share that differs', (routingKey, distance) => {
  expect(mismatch('amq.direct', 'abcd', { routingKey })?.distance).toBe(distance)
})

test('a key that differs only in case and spaces nearly matches', () => {
  expect(mismatch('amq.direct', 'abcd', { routingKey: ' ABCD' })?.distance).toBeLessThan(0.25)
})

test.each([
  [{ a: 'x' }, { a: 'x' }, undefined],
  [{ a: 'x' }, { a: 'y' }, 'header "a" is "y", not "x"'],
  [{ 'x-match': 'any' }, {}, 'the binding requires any of its headers, but has none'],
])('a headers binding with %j names the header that differs (%#)', (fields, headers, why) => {
  expect(mismatch('amq.headers', '', { headers: plainToTable(headers) }, fields)?.why).toBe(why)
})

test('two missing headers are further from a binding that needs all than from one that needs any', () => {
  const distance = (mode: string) => present(mismatch('amq.headers', '', {}, { 'x-match': mode, a: 1, b: 1 })).distance

  expect(distance('all')).toBeGreaterThan(distance('any'))
})

test('a 64-bit header is shown exactly', () => {
  const headers = plainToTable({ a: 2n ** 60n })
  expect(mismatch('amq.headers', '', { headers }, { a: 1 })?.why).toBe('header "a" is 1152921504606846976, not 1')
})
