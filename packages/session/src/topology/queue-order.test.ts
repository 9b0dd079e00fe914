import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { openScripted, QUORUM, ScriptedNode, STREAM } from '../../test-support/scripted-node.ts'

describe('a message with a JMS group (ACTIVEMQ-3)', () => {
  const PROPOSAL = 'propose changeQueue'

  function start(table = {}, declaration = {}, node = new ScriptedNode()) {
    const name = declaration.name ?? 'q'
    const { record } = node.declare(name, table, declaration)
    const client = node.open()
    const publish = (exchange = '') =>
      client.publish({ mode: { isGrouping: true }, exchange, routingKey: name, headers: { JMSXGroupID: 'g' } })
    return { node, publish, record, deletion: { kind: 'deleteQueue', vhost: '/', name, uid: record.uid } }
  }

  test.each([
    ['a stream', STREAM, {}],
    ['a queue with a single active consumer', { 'x-single-active-consumer': true }, {}],
    ['an exclusive queue', {}, { exclusive: true, durable: false, connection: 'a:1:9' }],
    ['a server-named queue', {}, { name: 'amq.gen-1', serverNamed: true }],
  ])('it does not change %s', (_, table, declaration) => {
    const { node, publish, record } = start(table, declaration)

    publish()

    expect(node.run()).toEqual([`published to ${record.name}`])
  })

  test('it does not change a queue that is down', () => {
    const node = new ScriptedNode()
    node.service.addNode('b')
    const { publish } = start({}, { leader: 'b' }, node)
    node.service.commit({ kind: 'nodeDown', node: 'b', incarnation: 1 })

    publish()

    expect(node.run()).not.toContain(PROPOSAL)
  })

  test('it does not change the subscription of a topic', () => {
    const { node, publish } = start()
    node.service.bind('amq.topic', 'q', '#')

    publish('amq.topic')

    expect(node.run()).toEqual(['published to q'])
  })

  test('it is published without a proposal if another node has just added the groups', () => {
    const { node, publish, record } = start()
    const table = plainToTable({ 'x-message-group-key': 'JMSXGroupID' })
    node.service.unapplied.push({ kind: 'changeQueue', uid: record.uid, name: 'q', arguments: table, forgets: false })

    publish()

    expect(node.run()).toEqual(['barrier', 'published to q'])
  })

  test.each([
    ['read barrier', 'barrier'],
    ['proposal', PROPOSAL],
  ])('it is dropped without an error if its queue is deleted during the %s', (_, effect) => {
    const { node, publish, deletion } = start()
    publish()
    while (!node.effects.includes(effect) && node.time.step());

    node.service.unapplied.push(deletion)

    expect(node.run().at(-1)).toBe('barrier')
    expect(node.events).toEqual([])
  })

  test('it is refused by a quorum queue if the configure permission has just ended', () => {
    const { node, publish } = start(QUORUM)
    publish()

    node.service.permit('guest', { configure: '' })

    expect(node.run()).toMatchObject(['barrier', { kind: 'groupsUnsupported' }])
  })

  test('a failed change is logged, and is tried again after 30 seconds', () => {
    const { node, publish } = start()
    node.service.unavailable = 'no quorum'

    publish()
    expect(node.run()).toEqual(['barrier', PROPOSAL, 'published to q'])
    expect(node.events).toMatchObject([{ queue: 'q', reason: 'unavailable' }])

    node.time.advance(30_000)
    publish()
    expect(node.run()).toContain(PROPOSAL)
  })
})

test.each([
  ['absent', 'notFound'],
  ['q', 'accessRefused'],
])('without the configure permission, a single active consumer for %s is refused as %s', (queue, kind) => {
  const { node, channel, done } = openScripted()
  node.service.permit('guest', { configure: '' })

  channel.useSingleActiveConsumer(queue, done)

  expect(node.run().at(-1)).toMatchObject({ kind })
})
