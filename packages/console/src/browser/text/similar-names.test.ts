import { expect, test } from 'vitest'
import { addressOfObject, wordOf } from './similar-names.ts'

test('a search result links to its page', () => {
  expect(addressOfObject({ kind: 'policy', vhost: '/', name: 'short' })).toBe('#/policies/%2F/short')
  expect(addressOfObject({ kind: 'exchange', vhost: '/', name: '' })).toBe('#/exchanges/%2F/amq.default')
  expect(addressOfObject({ kind: 'connection', vhost: '/', name: 'a -> b' })).toBe('#/connections/a%20-%3E%20b')
  expect(addressOfObject({ kind: 'node', vhost: null, name: 'rabbit@a' })).toBe('#/nodes/rabbit%40a')
})

test('a missing name is searched for by its longest word', () => {
  expect(wordOf('orders.paid.v2')).toBe('orders')
  expect(wordOf('...')).toBe('')
})
