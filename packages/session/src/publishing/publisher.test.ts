import { contentBitsOffset } from '@warren/codec'
import { FlowGate } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { openScripted, ScriptedNode } from '../../test-support/scripted-node.ts'
import { contentOf } from '../../test-support/scripted-queue.ts'

const NOWHERE = { routingKey: 'nowhere' }
/** With and without a property that takes the message off the fast path. */
const PATHS = [[{}], [{ headers: { note: 1 } }]]

/** No message can wait on the scripted node, as if its limit were reached. */
const FULL = expect.stringContaining('closed: a message was dropped: its queue is unavailable')
const NO_QUORUM = expect.stringContaining('closed: a message was dropped: this node knows no queue')

describe.each(PATHS)('a publish with %j', (content) => {
  test.each([
    // The queue, mandatory, confirms; the effects; returned, dropped.
    ['up', false, false, ['published to q'], 0, 0],
    ['up', true, true, ['published to q'], 0, 0],
    ['down', false, false, ['published to q', FULL], 0, 1],
    ['down', false, true, ['published to q'], 0, 0],
    ['down', true, false, ['returned 0', 'published to q', FULL], 1, 0],
    ['down', true, true, ['returned 1', 'published to q'], 1, 0],
    ['missing', false, false, ['barrier'], 0, 1],
    ['missing', false, true, ['barrier', 'confirmed 1'], 0, 1],
    ['missing', true, false, ['barrier', 'returned 0'], 1, 0],
    ['missing', true, true, ['barrier', 'returned 1', 'confirmed 1'], 1, 0],
    ['unverified', false, false, ['barrier', NO_QUORUM], 0, 1],
    ['unverified', false, true, ['barrier', 'rejected 1'], 0, 0],
    ['unverified', true, false, ['barrier', 'returned 0'], 1, 0],
    ['unverified', true, true, ['barrier', 'returned 1', 'rejected 1'], 1, 0],
  ])(
    'to a queue that is %s (mandatory: %s, confirms: %s)',
    (state, mandatory, confirms, effects, returned, dropped) => {
      const { node, queue, client, channel } = openScripted()
      queue.takesPublishes = state === 'up'
      if (state === 'unverified') node.service.doubt = 'no quorum'
      if (confirms) client.enableConfirms()
      client.publish({ ...content, mandatory, routingKey: state === 'up' || state === 'down' ? 'q' : 'nowhere' })
      expect([node.run(), node.events]).toEqual([effects, []])
      expect(channel.facts()).toMatchObject({ published: 1, returned, dropped })
      expect(client.connection.counters.messageBytes).toMatchObject({ sum: 1 })
    },
  )

  test('to a reply address needs no read barrier, and is not returned', () => {
    const { node, client, channel } = openScripted()
    const { name } = channel.openReplyAddress(() => node.effects.push('reply'))
    client.publish({ ...content, routingKey: name, mandatory: true })
    expect(node.run()).toEqual(['reply'])
  })

  test('keeps no reference to the input', () => {
    const { node, client, channel } = openScripted()
    client.publish(content)
    const held = () => node.published[0].message.source.length
    const lengths = [held()]
    client.publish({ ...content, ...NOWHERE })
    lengths.push(held())
    node.run()
    lengths.push(held())
    channel.enableTransactions(() => {})
    client.publish(content)
    expect([...lengths, held()]).toEqual([0, 0, 0, 0])
  })
})

test('a read barrier covers the unroutable messages of the next two milliseconds', () => {
  const { node, client } = openScripted()
  const effects = [0, 1, 1].map((ms) => {
    node.time.advance(ms)
    client.publish(NOWHERE)
    return node.run()
  })
  expect(effects).toEqual([['barrier'], [], ['barrier']])
})

test('each publish to a missing exchange is refused only after a read barrier of its own', () => {
  const { node, client } = openScripted()
  const error = { kind: 'notFound', entity: 'exchange', name: 'x', vhost: '/' }
  for (let n = 0; n < 2; n += 1) {
    client.publish({ exchange: 'x' })
    expect(node.run()).toEqual(['barrier', error])
  }
})

test('a message whose properties are truncated is refused', () => {
  const { node, channel } = openScripted()
  const content = contentOf({ properties: { contentType: 'text' } })
  content[content.indexOf('text') - 1] = 200
  channel.publisher.publish(content, 0, contentBitsOffset(content, 0), content.length)
  expect(node.run()).toEqual([{ kind: 'malformedContent', error: { kind: 'truncated' } }])
})

test('each message is routed by its own address, whatever the previous one was', () => {
  const { node, client, channel } = openScripted()
  const names = ['qq', 'qr', 'q', 'qqq', 'qqq', 'qq']
  for (const name of new Set(names)) node.declare(name)
  for (const routingKey of names) client.publish({ routingKey })
  expect(node.run()).toEqual(names.map((name) => `published to ${name}`))
  expect(channel.facts().lastAddress).toMatchObject({ exchange: '', routingKey: 'qq' })
})

test('publishes are counted for their exchange, with the queues that their headers have chosen', () => {
  const { node, client, channel } = openScripted()
  node.declare('r')
  node.service.addExchange('x', 'fanout')
  node.service.bind('x', 'q')
  for (const headers of [{ CC: ['r'] }, {}]) client.publish({ headers })
  client.publish({ exchange: 'x' })
  channel.countRoute()
  expect(node.context.exchangeCounts.list()).toMatchObject([
    { exchange: '', published: 2, routed: 3 },
    { exchange: 'x', published: 1, routed: 1 },
  ])
})

test('publishes get no sequence number while confirms are skipped, and earlier ones are still confirmed', () => {
  const { node, client, channel } = openScripted()
  client.enableConfirms()
  for (const isSkipping of [false, true, true, false]) {
    channel.publisher.skipConfirms(isSkipping)
    expect(channel.facts().confirm).toBe(true)
    client.publish()
  }
  node.take()
  const confirms = node.published.map(({ settle }) => {
    settle()
    return node.run()
  })
  expect(confirms).toEqual([['confirmed 1'], [], [], ['confirmed 2']])
})

test('a message that is returned while confirms are skipped has no sequence number', () => {
  const { node, queue, client, channel } = openScripted()
  queue.takesPublishes = false
  client.enableConfirms()
  client.publish()
  channel.publisher.skipConfirms(true)
  client.publish({ mandatory: true })
  expect(node.run()).toEqual(['published to q', 'returned 0', 'published to q', FULL])
})

test('a closing channel sends the confirms that are due, and no later ones', () => {
  const { node, client, channel, done } = openScripted()
  client.enableConfirms()
  for (let n = 0; n < 2; n += 1) client.publish()
  node.take()
  node.published[0].settle()
  channel.close(done)
  node.published[1].settle()
  expect(node.run()).toEqual(['confirmed 1', 'done'])
})

test('the connection is not read while a queue applies backpressure', () => {
  const { node, client } = openScripted()
  node.gate = new FlowGate()
  node.gate.shut()
  client.publish()
  expect(client.connection.reading.isPaused).toBe(true)
  node.gate.open()
  expect(client.connection.reading.isPaused).toBe(false)
})

test('a publish during an alarm keeps the channel busy until the alarm ends', () => {
  const { node, client, channel } = openScripted()
  node.context.alarms.set('disk', true)
  client.publish()
  expect([node.run(), channel.isBusy]).toEqual([['blocked: low on disk'], true])
  node.context.alarms.set('disk', false)
  client.session.alarmsEnded()
  expect([node.run(), channel.isBusy]).toEqual([['unblocked', 'published to q'], false])
})

test('configured interceptors stamp a message, unless the protocol has run them', () => {
  const { node, client, channel } = openScripted({}, { incomingInterceptors: { routingNode: { overwrites: true } } })
  client.publish()
  channel.publisher.isIntercepting = false
  client.publish()
  expect(node.published.map(({ headers }) => headers)).toEqual([{ 'x-routed-by': 'rabbit@a' }, {}])
})

test('a publish is refused for a permission only after a read barrier, although the backend has answered', () => {
  const node = new ScriptedNode()
  node.useBackend({ mayAccess: () => false })
  node.open().publish()
  expect(node.run()).toMatchObject(['barrier', { kind: 'accessRefused', name: 'amq.default' }])
})

test('a scheduled message that no queue would take is returned at once', () => {
  const { node, client, channel } = openScripted()
  channel.declareSchedule(() => {})
  node.run()
  for (const routingKey of ['q', 'nowhere'])
    client.publish({ mode: { isScheduling: true }, routingKey, mandatory: true, headers: { 'x-deliver-at': 1 } })
  expect(node.run()).toEqual(['published to amq.delayed.warren.scheduled', 'barrier', 'returned 0'])
})
