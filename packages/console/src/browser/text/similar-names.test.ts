import { expect, test } from 'vitest'
import { placeOf, wordOf } from './similar-names.ts'

test('a search result links to its page', () => {
  expect(placeOf({ kind: 'policy', vhost: '/', name: 'short' })).toBe('#/policies/%2F/short')
  expect(placeOf({ kind: 'exchange', vhost: '/', name: '' })).toBe('#/exchanges/%2F/amq.default')
  expect(placeOf({ kind: 'connection', vhost: '/', name: 'a -> b' })).toBe('#/connections/a%20-%3E%20b')
  expect(placeOf({ kind: 'node', vhost: null, name: 'rabbit@a' })).toBe('#/nodes/rabbit%40a')
})

test('a missing name is searched for by its longest word', () => {
  expect(wordOf('orders.paid.v2')).toBe('orders')
  expect(wordOf('...')).toBe('')
})
