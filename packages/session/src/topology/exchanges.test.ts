import { describe, expect, test } from 'vitest'
import { openScripted } from '../../test-support/scripted-node.ts'

const declare =
  (exchange: string, type = 'direct') =>
  (channel, done) =>
    channel.declareExchange({ exchange, type, durable: true, autoDelete: false, internal: false, arguments: [] }, done)
const remove = (exchange: string) => (channel, done) => channel.deleteExchange({ exchange, ifUnused: false }, done)
const bind = (source: string, kind: string, name: string) => (channel, done) =>
  channel.changeBinding('bind', { source, destination: { kind, name }, routingKey: '', arguments: [] }, done)

describe("the checks are in RabbitMQ's order", () => {
  test.each([
    ['an unknown type', { configure: '' }, 'unknownExchangeType', declare('x', 'odd')],
    ['a reserved name', { configure: '' }, 'accessRefused', declare('amq.new')],
    ['a reserved name', {}, 'reservedPrefix', declare('amq.new')],
    ['declaring the default exchange', { configure: '' }, 'defaultExchange', declare('')],
    ['deleting a system exchange', { configure: '' }, 'systemExchange', remove('amq.direct')],
    ['a binding from the default exchange', { write: '' }, 'accessRefused', bind('', 'queue', 'q')],
    ['a binding to the default exchange', { read: '' }, 'defaultExchange', bind('amq.direct', 'exchange', '')],
  ])('%s with the permissions %j is refused as %s', (_, permissions, kind, request) => {
    const { node, channel, done } = openScripted()
    node.service.permit('guest', permissions)

    request(channel, done)

    expect(node.run().at(-1)).toMatchObject({ kind })
  })
})

test('the bindings to an exchange exclude those to other exchanges and to a queue of its name', () => {
  const { node, channel, done } = openScripted()
  node.service.addExchange('q', 'direct')
  node.service.bind('amq.direct', 'q', 'to queue')
  node.service.bind('amq.direct', 'q', 'wanted', {}, 'exchange')
  node.service.bind('amq.direct', 'amq.topic', 'to other', {}, 'exchange')

  channel.listBindings('amq.direct', { kind: 'exchange', name: 'q' }, done)

  expect(node.run().at(-1)).toMatchObject({ done: [[{ routingKey: 'wanted' }]] })
})

test('a missing queue has no bindings', () => {
  expect(openScripted().channel.hasBindings('absent')).toBe(false)
})

test('a subscription to an exchange needs the permission to create its queue', () => {
  const { node, channel, done } = openScripted()
  node.service.permit('guest', { configure: '' })

  channel.checkSubscription(
    { source: 'amq.topic', destination: { kind: 'queue', name: 'new' }, routingKey: '' },
    [],
    done,
  )

  expect(node.run().at(-1)).toMatchObject({ kind: 'accessRefused', name: 'new' })
})
