import type { Json } from '@warren/model'
import { expect, test } from 'vitest'
import { UPSTREAM, upstreamsOf } from './upstream-parameter.ts'

test('a pattern means the upstreams whose names it matches', () => {
  const known = new Map<string, Json>(['eu-1', 'us-1', 'eu-2'].map((name) => [name, { uri: `amqp://${name}` }]))
  const meant = (pattern: string): readonly string[] =>
    upstreamsOf({ 'federation-upstream-pattern': pattern }, (component) =>
      component === UPSTREAM ? known : new Map(),
    ).map(({ name }) => name)
  expect([meant('^eu-'), meant('1'), meant('^asia')]).toEqual([['eu-1', 'eu-2'], ['eu-1', 'us-1'], []])
})
