import { expect, test } from 'vitest'
import { endOf, endTable } from './shovel-ends.ts'

test.each([
  { 'dest-uri': ['amqp://a', 'amqp://b'], 'dest-queue': 'q' },
  { 'dest-uri': 'amqp://', 'dest-exchange': '', 'dest-protocol': 'local' },
  { 'dest-uri': 'amqp://a', 'dest-address': '/queues/q', 'dest-protocol': 'amqp10' },
  { 'dest-uri': 'amqp://a' },
])('the destination %j is saved as it was', (value) => {
  expect(endTable('dest', endOf(value, 'dest'), 'shop')).toEqual(value)
})

test('a new shovel uses its own vhost', () => {
  expect(endTable('src', endOf(undefined, 'src'), 'a/b')['src-uri']).toBe('amqp:///a%2Fb')
})

test('a space in a stored URI does not split it', () => {
  expect(endTable('src', endOf({ 'src-uri': 'amqp:///a b' }, 'src'), '/')['src-uri']).toBe('amqp:///a%20b')
})
