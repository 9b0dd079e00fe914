import { CONVERT_STRINGS_PREFIX } from '@warren/session'
import { expect, test } from 'vitest'
import { headersOf } from '../../test-support/single-node.ts'
import { consumerArguments, selectorOf, subscriptionQueue } from './queue-headers.ts'

/** The digest is the identity, so that a queue's name shows what was hashed. */
function queueOf(headers, { kind = 'topic', uniqueName = 'unique' } = {}) {
  return subscriptionQueue({ kind, exchange: 'x', routingKey: '' }, headersOf(headers), uniqueName, Buffer.from)
}

test.each([
  ['topic', {}, true],
  ['topic', { 'x-queue-name': '' }, true],
  ['topic', { 'x-queue-name': 'q' }, false],
  ['exchange', { 'x-queue-name': 'q' }, true],
])('the queue of a %s subscription with %j has exclusive=%s', (kind, headers, exclusive) => {
  expect(queueOf(headers, { kind }).exclusive).toBe(exclusive)
})

test('x-queue-name may have 255 bytes', () => {
  const name = 'q'.repeat(255)

  expect(queueOf({ 'x-queue-name': name }).queue).toBe(name)
  expect(() => queueOf({ 'x-queue-name': `${name}q` })).toThrow('at most 255 bytes')
})

test('temporary subscriptions with the same id have different queues', () => {
  expect(queueOf({ id: 1 }).queue).not.toBe(queueOf({ id: 1 }, { uniqueName: 'other' }).queue)
})

test('a durable subscription needs an id', () => {
  expect(() => queueOf({ durable: true })).toThrow("'id' header")
})

test("an empty routing key is Erlang's empty list in the name of a durable queue", () => {
  const term = Buffer.of(131, 104, 2, 106, 107, 0, 1, 97) // term_to_binary({"", "a"})

  expect(queueOf({ durable: true, id: 'a' }).queue).toBe(`stomp-subscription-${term.toString('base64url')}`)
})

test('a selector gets the prefix for string conversion only once', () => {
  const selector = `${CONVERT_STRINGS_PREFIX}a = 1`

  expect(selectorOf(headersOf({ selector }))).toBe(selector)
})

test.each([
  [{ 'activemq.priority': 2 }, 'x-priority', 'long', 2],
  [{ 'activemq.priority': 2, 'x-priority': 3 }, 'x-priority', 'long', 3],
  [{ 'x-stream-offset': 'offset=5' }, 'x-stream-offset', 'long', 5],
  [{ 'x-stream-offset': 'timestamp=5' }, 'x-stream-offset', 'timestamp', 5],
])('%j becomes the consumer argument %s', (headers, name, type, value) => {
  expect(consumerArguments(headersOf(headers))).toEqual([{ name, value: { type, value } }])
})

test('a stream offset must be an integer', () => {
  expect(() => consumerArguments(headersOf({ 'x-stream-offset': 'offset=x' }))).toThrow('followed by an integer')
})
