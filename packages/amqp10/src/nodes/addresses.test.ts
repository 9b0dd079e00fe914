import { expect, test } from 'vitest'
import { checkAddressFormat, parseAddress, parseTarget } from './addresses.ts'

const NO_QUEUES = { hasQueue: () => false }

test.each([
  'topic://',
  '/exchange',
  '/exchange/x/k/more',
  '/other/queue/q',
  '/amq/other/q',
  '/queue/a/b',
  '/other/q',
  '/exchanges/x/k/more',
  '/exchanges//k',
])('%s is an invalid address', (text) => {
  expect(() => parseAddress(text, false, NO_QUEUES)).toThrow('invalid address')
})

test.each(['/exchanges/', '/queues/'])('a name after %s may have 255 bytes', (prefix) => {
  expect(() => parseAddress(prefix + 'n'.repeat(255), false, NO_QUEUES)).not.toThrow()
  expect(() => parseAddress(prefix + 'n'.repeat(256), false, NO_QUEUES)).toThrow('longer than 255 bytes')
})

test.each([
  ['/exchange/amq.default/q', { exchange: '', routingKey: 'q' }],
  ['/exchanges/x', { exchange: 'x', routingKey: '' }],
])('the target %s is %j', (text, address) => {
  expect(parseTarget(text, false, NO_QUEUES)).toMatchObject(address)
})

test('the current address of an exchange needs no deprecated feature', () => {
  expect(() => checkAddressFormat('/exchanges/x', { allowsAddressesV1: false })).not.toThrow()
})

test("a JMS topic that is a list is refused, but RabbitMQ's address keeps its comma (ACTIVEMQ-2)", () => {
  expect(() => parseAddress('prices,audit', true, NO_QUEUES)).toThrow('composite')
  expect(parseAddress('/topic/a,b', true, NO_QUEUES).routingKey).toBe('a,b')
})
