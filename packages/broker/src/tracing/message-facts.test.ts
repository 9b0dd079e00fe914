import { expect, test } from 'vitest'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { messageAttributes, publishName } from './message-facts.ts'

const QUEUE = { vhost: '/', name: 'q' }

test.each([
  ['x', [QUEUE], 'publish x'],
  ['', [], 'publish'],
  ['', [{ name: 'amq.gen-1' }], 'publish'],
  ['', [{ name: 'q', exclusiveOwner: {} }], 'publish'],
])('a publish through "%s" to %j is named "%s"', (exchange, targets, name) => {
  expect(publishName(messageOf('', { exchange }).source, 0, targets)).toBe(name)
})

test('a publish without exchange and routing key is a send to amq.default', () => {
  const { source } = messageOf('', { messageId: 'm' })

  expect(messageAttributes(source, 0, 'publish', undefined)).toMatchObject({
    'messaging.operation.type': 'send',
    'messaging.destination.name': 'amq.default',
    'messaging.rabbitmq.destination.routing_key': undefined,
    'messaging.message.id': 'm',
  })
})

test.each([
  ['k', 'x:k:q'],
  ['q', 'x:q'],
])('a delivery with routing key %s has the destination %s', (routingKey, name) => {
  const { source } = messageOf('', { exchange: 'x', routingKey })

  expect(messageAttributes(source, 0, 'deliver', QUEUE)).toMatchObject({
    'messaging.operation.type': undefined,
    'messaging.destination.name': name,
    'messaging.rabbitmq.destination.routing_key': routingKey,
    'warren.queue': 'q',
  })
})
