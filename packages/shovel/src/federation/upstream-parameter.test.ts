import type { Json } from '@warren/model'
import { expect, test } from 'vitest'
import { UPSTREAM, UPSTREAM_SET, upstreamSetFaults, upstreamsOf } from './upstream-parameter.ts'

test('a pattern means the upstreams whose names it matches', () => {
  const known = new Map<string, Json>(['eu-1', 'us-1', 'eu-2'].map((name) => [name, { uri: `amqp://${name}` }]))
  const meant = (pattern: string): readonly string[] =>
    upstreamsOf({ 'federation-upstream-pattern': pattern }, (component) =>
      component === UPSTREAM ? known : new Map(),
    ).map(({ name }) => name)
  expect([meant('^eu-'), meant('1'), meant('^asia')]).toEqual([['eu-1', 'eu-2'], ['eu-1', 'us-1'], []])
})

function selected(definition: Record<string, string>, own: object = {}, sets: Record<string, Json> = {}) {
  const upstreams = { a: { uri: 'amqp://a', ...own }, b: { uri: 'amqp://b' } }
  return upstreamsOf(definition, (component) => new Map(Object.entries(component === UPSTREAM ? upstreams : sets)))
}

test.each([
  [{ [UPSTREAM]: 'b' }, {}, ['b']],
  [{ [UPSTREAM]: 'unknown' }, {}, []],
  [{}, {}, []],
  [{ [UPSTREAM_SET]: 'all' }, {}, ['a', 'b']],
  [{ [UPSTREAM_SET]: 'all' }, { all: [{ upstream: 'b' }] }, ['b']],
  [{ [UPSTREAM_SET]: 'unknown' }, {}, []],
])('the policy %j with the sets %j selects %j', (definition, sets, names) => {
  expect(selected(definition, {}, sets).map(({ name }) => name)).toEqual(names)
})

test('a set overrides the settings of its upstreams', () => {
  const upstreams = selected(
    { [UPSTREAM_SET]: 's' },
    { exchange: 'own', 'max-hops': 3 },
    { s: [{ upstream: 'a', exchange: 'of-set' }] },
  )
  expect(upstreams).toMatchObject([{ exchange: 'of-set', maxHops: 3 }])
})

test.each([
  [0, 0],
  [2.5, 2],
  [-1, 1000],
  [100_000, 65_535],
])('the prefetch-count %d is read as %i', (given, prefetch) => {
  expect(selected({ [UPSTREAM]: 'a' }, { 'prefetch-count': given })).toMatchObject([{ prefetch }])
})

test.each<[Json, string[]]>([
  [[{ upstream: 'a' }], []],
  [[{}], ['Key "upstream" not found in s']],
  [{}, ['s must be a list of objects that each name an upstream']],
])('the upstream set %j has the errors %j', (value, errors) => {
  expect(upstreamSetFaults('s', value).map(({ reason }) => reason)).toEqual(errors)
})
