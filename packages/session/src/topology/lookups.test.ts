import { REPLY_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { openScripted, STREAM } from '../../test-support/scripted-node.ts'

test('only the bindings between the source and the destination are listed', () => {
  const { node, channel, done } = openScripted()
  const { service } = node
  node.declare('other')
  service.addExchange('q', 'fanout')
  service.bind('amq.direct', 'q', 'wanted')
  service.bind('amq.topic', 'q', 'other source')
  service.bind('amq.direct', 'other', 'other queue')
  service.bind('amq.direct', 'q', 'other kind', {}, 'exchange')
  channel.listBindings('amq.direct', { kind: 'queue', name: 'q' }, done)
  expect(node.run()).toMatchObject(['barrier', { done: [[{ routingKey: 'wanted' }]] }])
})

test.each([
  ['q', 'done'],
  [`${REPLY_QUEUE}.node.secret`, 'done'],
  ['missing', { kind: 'notFound', entity: 'queue', name: 'missing', vhost: '/' }],
])('the target %s on the default exchange is checked', (routingKey, outcome) => {
  const { node, channel, done } = openScripted()
  channel.checkTarget('', routingKey, done)
  expect(node.run().at(-1)).toEqual(outcome)
})

test("the channel is busy while it browses, and reports the queue's page or its error", () => {
  const { node, queue, channel, done } = openScripted()
  queue.value = 'page'
  channel.browse('q', 1, 10, done)
  expect([channel.isBusy, node.run()]).toEqual([true, ['q: browse 1 10', { done: ['page'] }]])
  queue.error = { kind: 'inUse' }
  channel.browse('q', 1, 10, done)
  expect(node.run().at(-1)).toMatchObject({ kind: 'inUse' })
})

test('a stream cannot be browsed', () => {
  const { node, channel, done } = openScripted(STREAM)
  channel.browse('q', 1, 10, done)
  expect(node.run()).toMatchObject(['barrier', { kind: 'notFound' }])
})
