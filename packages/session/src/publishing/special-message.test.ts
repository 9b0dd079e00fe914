import { Tracer } from '@warren/broker'
import { contentBitsOffset } from '@warren/codec'
import { NO_TTL, SeededRandom } from '@warren/kernel'
import { REPLY_QUEUE } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { openScripted, ScriptedNode } from '../../test-support/scripted-node.ts'
import { contentOf } from '../../test-support/scripted-queue.ts'

const TRACED = { 'x-trace-sampling-rate': 1 }
const TRACE_PARENT = { traceparent: `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01` }

const MESSAGE_IDS = [...'abcdefgh']

/** The exchange `hash` spreads messages over the two queues by their message id. */
function addHashExchange({ service }: ScriptedNode, queues: readonly string[]): void {
  service.addExchange('hash', 'x-consistent-hash', { 'hash-property': 'message_id' })
  for (const queue of queues) service.bind('hash', queue, '10')
}

describe('CC and BCC', () => {
  test('both add queues, and only BCC is removed from the headers and stored beside them', () => {
    const { node, client } = openScripted()
    for (const name of ['r', 's']) node.declare(name)
    for (const headers of [undefined, { CC: ['r'] }, { CC: ['r'], BCC: ['s'] }]) client.publish({ headers })
    const [plain, copied, hidden] = node.published
    expect([copied.queues, copied.headers, copied.headBytes]).toEqual([['q', 'r'], { CC: ['r'] }, plain.headBytes])
    expect([hidden.queues, hidden.headers]).toEqual([['q', 'r', 's'], { CC: ['r'] }])
    expect(hidden.headBytes).toBeGreaterThan(plain.headBytes)
  })

  test('a header that is no array is refused', () => {
    const { node, client } = openScripted()
    client.publish({ headers: { CC: 'r' } })
    expect(node.run()).toEqual([{ kind: 'invalidKeyHeader', header: 'CC', type: 'longstr' }])
  })

  test('a headers exchange still routes by the other headers', () => {
    const { node, client } = openScripted()
    node.service.bind('amq.headers', 'q', '', { colour: 'red' })
    client.publish({ exchange: 'amq.headers', headers: { colour: 'red', CC: ['r'] } })
    expect(node.run()).toEqual(['published to q'])
  })

  test('an exchange that hashes a property chooses the same queue as without them', () => {
    const { node, client } = openScripted()
    node.declare('r')
    addHashExchange(node, ['q', 'r'])
    const [without, withCc] = [{}, { CC: ['k'] }].map((headers) => {
      for (const messageId of MESSAGE_IDS) client.publish({ exchange: 'hash', headers, properties: { messageId } })
      return node.run()
    })
    expect([new Set(without).size, withCc]).toEqual([2, without])
  })

  test('each reply address receives the message once, and only through the default exchange', () => {
    const { node, client, channel } = openScripted()
    const [one, two] = ['one', 'two'].map((text) => channel.openReplyAddress(() => node.effects.push(text)).name)
    client.publish({ routingKey: one, headers: { CC: [one, two, two] } })
    client.publish({ routingKey: 'nowhere', mandatory: true, headers: { BCC: [two] } })
    expect(node.run()).toEqual(['one', 'two', 'two'])
    client.publish({ exchange: 'amq.direct', routingKey: one, mandatory: true, headers: { CC: [two] } })
    expect(node.run()).toEqual(['barrier', 'returned 0'])
    client.publish({ routingKey: 'nowhere', mandatory: true, headers: { CC: ['elsewhere'] } })
    expect(node.run()).toEqual(['returned 0'])
  })

  test.each([
    ['backend', 'ann', 'amq.topic', 1_000, true],
    ['backend', 'ann', 'amq.topic', 1_001, false],
    ['backend', 'ann', 'amq.direct', 1_001, true],
    ['backend', '', 'amq.topic', 1_001, true], // The user of the broker's own connections has no name.
    ['internal', 'guest', 'amq.topic', 1_001, true],
  ])("the %s user '%s' may publish to %s with %i keys: %s", (source, user, exchange, count, isAllowed) => {
    const node = new ScriptedNode()
    node.declare()
    node.service.bind(exchange, 'q', 'q')
    if (source === 'backend') node.useBackend()
    node.open(user).publish({ exchange, headers: { CC: Array(count).fill('k') } })
    expect(node.run()).toEqual([isAllowed ? 'published to q' : { kind: 'tooManyRoutingKeys', max: 1_000 }])
  })
})

describe('properties', () => {
  test('an invalid expiration is refused', () => {
    const { node, client } = openScripted()
    client.publish({ properties: { expiration: 'soon' } })
    expect(node.run()).toEqual([{ kind: 'invalidExpiration', expiration: 'soon', problem: 'no_integer' }])
  })

  test('a reply_to that only has the length of the pseudo-queue is kept', () => {
    const { node, client } = openScripted()
    const replyTo = 'x'.repeat(REPLY_QUEUE.length)
    client.publish({ properties: { replyTo } })
    expect(node.published).toMatchObject([{ properties: { replyTo } }])
  })

  test("a backend's impersonator tag allows another user_id", () => {
    const node = new ScriptedNode()
    node.declare()
    node.useBackend({}, ['impersonator'])
    node.open('ann').publish({ properties: { userId: 'bob' } })
    expect(node.run()).toEqual(['published to q'])
  })

  test("a container id is stored only if it is the publisher's own", () => {
    const { node, client, channel } = openScripted()
    channel.publisher.containerId = 'own'
    for (const id of ['own', 'other']) client.publish({ headers: { 'x-opt-container-id': id } })
    expect(node.published.map(({ headers }) => headers)).toEqual([{ 'x-opt-container-id': 'own' }, {}])
  })

  test('a header of an unknown type is refused with that reason', () => {
    const { node, channel } = openScripted()
    const content = contentOf({ headers: { name: true } })
    content.write('?', content.indexOf('name') + 4)
    channel.publisher.publish(content, 0, contentBitsOffset(content, 0), content.length)
    expect(node.run()).toMatchObject([{ kind: 'malformedContent', error: { kind: expect.stringMatching(/^unknown/) } }])
  })
})

describe('transactional exchanges', () => {
  test.each(['t', 'amq.headers'])('a message that reaches one through %s needs a transaction id', (exchange) => {
    const { node, client } = openScripted()
    node.service.addExchange('t', 'x-transactional', { 'x-transactional-type': 'direct', 'x-check-queue': 'q' })
    node.service.bind('amq.headers', 't', '', { colour: 'red' }, 'exchange')
    client.publish({ exchange, headers: { colour: 'red' } })
    expect(node.run()).toMatchObject([{ kind: 'invalidTransactionHeader' }])
  })
})

describe('delays', () => {
  test('an exchange that is not delayed ignores x-delay', () => {
    const { node, client } = openScripted()
    client.publish({ headers: { 'x-delay': 500, CC: ['q'] } })
    expect(node.published).toMatchObject([{ queues: ['q'], ttlMs: NO_TTL }])
  })
})

describe('tracing', () => {
  /** The queue `q` is traced, and `plain` is not. Both are bound by their names, also to the delayed exchange `later`. */
  function start() {
    const opened = openScripted(TRACED)
    const { node } = opened
    const spans: { name: string; attributes: object }[] = []
    const sink = { take: (span) => spans.push(span) }
    node.context.tracer = new Tracer({ clock: node.time, random: new SeededRandom(1), sink })
    node.declare('plain')
    node.service.addExchange('later', 'x-delayed-message', { 'x-delayed-type': 'headers' })
    for (const exchange of ['later', 'amq.headers'])
      for (const to of ['q', 'plain']) node.service.bind(exchange, to, '', { to })
    return { ...opened, tracedQueues: () => spans.splice(0).map(({ attributes }) => attributes['warren.queues']) }
  }

  test.each([
    ['its key', (to: string) => ({ routingKey: to, headers: {} })],
    ['its headers', (to: string) => ({ exchange: 'amq.headers', headers: { to } })],
    ['a delay', (to: string) => ({ exchange: 'later', headers: { to, 'x-delay': 500 } })],
  ])('a message that %s leads to a traced queue gets a span and a trace context', (_, contentFor) => {
    const { node, client, tracedQueues } = start()
    client.publish(contentFor('q'))
    expect([tracedQueues(), 'traceparent' in node.published[0].headers]).toEqual([[['q']], true])
    const { headers, ...address } = contentFor('plain')
    client.publish({ ...address, headers: { ...headers, ...TRACE_PARENT } })
    expect(tracedQueues()).toEqual([])
  })

  test('a delayed message is traced if its properties will lead it to a traced queue', () => {
    const { node, client, tracedQueues } = start()
    addHashExchange(node, ['q', 'plain'])
    node.service.bind('later', 'hash', '', { to: 'hash' }, 'exchange')
    const [immediate, delayed] = [{}, { 'x-delay': 500 }].map((delay) =>
      MESSAGE_IDS.map((messageId) => {
        client.publish({ exchange: 'later', headers: { to: 'hash', ...delay }, properties: { messageId } })
        return tracedQueues().length
      }),
    )
    expect([new Set(immediate).size, delayed]).toEqual([2, immediate])
  })

  test('with confirms, the span lasts until the confirm', () => {
    const { node, client, tracedQueues } = start()
    client.enableConfirms()
    client.publish()
    expect(tracedQueues()).toEqual([])
    node.published[0].settle()
    expect([tracedQueues(), node.run()]).toEqual([[['q']], ['published to q', 'confirmed 1']])
  })

  test('a node without a tracer ignores the sampling rate', () => {
    const { node, client } = start()
    node.context.tracer = undefined
    client.publish()
    expect(node.published.map(({ queues, headers }) => [queues, headers])).toEqual([[['q'], {}]])
  })
})
