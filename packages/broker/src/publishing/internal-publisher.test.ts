import { EMPTY_TABLE, plainToTable } from '@warren/codec'
import { type ExchangeName, headHiddenKeys, headRecentDeaths, NO_TTL, type VhostName } from '@warren/kernel'
import { BufferPool } from '@warren/storage'
import { expect, test } from 'vitest'
import { PublishingNode } from '../../test-support/fake-nodes/publishing-node.ts'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { headAndContent } from '../../test-support/wire-records.ts'
import {
  InternalPublisher,
  type OutgoingMessage,
  type Publication,
  type PublishingDependencies,
} from './internal-publisher.ts'

const MIB = 1024 ** 2

test.each([undefined, { kind: 'unavailable' }])(
  'unroutable messages fill the window while they wait for a barrier (outcome %j)',
  (outcome) => {
    const barriers: ((error: unknown) => void)[] = []
    const metadata = {
      current: { router: { routeInternally: () => 'unroutable', takeExaminedCount: () => 0 } },
      barrier: (done: (error: unknown) => void) => barriers.push(done),
    }
    // An unroutable message needs no other dependency.
    const messageLog = { buffers: new BufferPool() }
    const dependencies = {
      metadata,
      messageLog,
      scheduler: { charge() {} },
      clock: { nowMs: () => 0 },
    } as unknown as PublishingDependencies
    let reopened = 0
    const publisher = new InternalPublisher({ ...dependencies, onCapacity: () => reopened++ })
    const ended: boolean[] = []
    const message = {
      vhost: '/' as VhostName,
      exchange: 'missing' as ExchangeName,
      routingKey: '',
      extraKeys: [],
      hiddenKeys: [],
      headers: EMPTY_TABLE,
      isDeadLetter: true,
      ended: (isSafe: boolean) => ended.push(isSafe),
    }
    const content = Buffer.alloc(MIB)
    let published = 0
    for (; published < 20 && publisher.hasCapacity(); published += 1) publisher.publish(message, content, 0, MIB)
    expect(published).toBe(8)
    barriers[0]?.(outcome)
    expect(ended).toEqual(new Array(8).fill(outcome === undefined))
    expect([reopened, publisher.hasCapacity()]).toEqual([1, true])
  },
)

const ADDRESS = { vhost: '/' as VhostName, exchange: 'x' as ExchangeName }

/** The queues `q` and `r` have the uids 2 and 3. */
function publishing() {
  const node = new PublishingNode()
  node.declare('q', 2)
  node.declare('r', 3)
  const publisher = new InternalPublisher(node.dependencies)
  const events: string[] = []
  const publish = (body: string, routingKey: string, fields = {}): OutgoingMessage => {
    const { source } = messageOf(body, { deliveryMode: 1, headers: { 'x-delay': 70 } })
    const ended = (isSafe: boolean) => events.push(`${body} ${isSafe}`)
    const message = { ...ADDRESS, routingKey, refused: () => events.push(`${body} refused`), ended, ...fields }
    publisher.publish(message, source, 0, source.length)
    source.fill(0)
    return message
  }
  return { node, publisher, events, publish }
}

test('each queue gets its own publish, and a retry goes only to the queues that lack the message', () => {
  const { node, publisher, events, publish } = publishing()
  const reached = new Set()
  const message = publish('m', 'q,r', { reached })
  expect(publisher.pending()).toEqual([message])
  node.sent.shift()?.answer(false)
  expect(events).toEqual(['m refused'])
  expect([node.confirm(), [...reached], publisher.pending()]).toEqual([['r:m'], [3], []])
  publish('m', 'q,r', { reached })
  expect(node.confirm()).toEqual(['q:m'])
  publish('m', 'q,r', { reached })
  expect([node.sent, events]).toEqual([[], ['m refused', 'm false', 'm true', 'm true']])
})

test('a message can exclude some of its queues', () => {
  const { node, events, publish } = publishing()
  publish('m', 'q,r', { choose: (queues: { name: string }[]) => queues.filter(({ name }) => name === 'r') })
  expect([node.confirm(), events]).toEqual([['r:m'], ['m true']])
})

test('the router gets extra keys only if there are some', () => {
  const { node, publish } = publishing()
  for (const extraKeys of [[], ['r']]) publish('m', 'q', { extraKeys })
  expect(node.routed.map((given) => given[3])).toEqual([undefined, ['r']])
})

test.each([
  [undefined, 70],
  [plainToTable({ 'x-delay': 5 }), 5],
])('routing and delays use the given headers, or else those of the content: %j', (headers, delayMs) => {
  const { node, publish } = publishing()
  const delaying = node.declare('amq.delayed.x', 4)
  const seen: unknown[] = []
  const routeInternally = (...[, , , headersOf, out]: [0, 0, 0, () => unknown, unknown[]]) => {
    seen.push(headersOf())
    out.push(delaying, node.queues.get('q'))
    return 'routed'
  }
  Object.assign(node.metadata.router, { routeInternally })
  publish('m', '', { headers })
  expect(seen).toEqual([plainToTable({ 'x-delay': delayMs })])
  expect(node.sent.map(({ message }) => message.ttlMs)).toEqual([delayMs, NO_TTL])
})

test('the head of a message has the marks of its publication, and no others', () => {
  const { node, publish } = publishing()
  publish('m', 'q', { ttlMs: 9, isDeadLetter: true, recentDeaths: 2, isReplacement: true, hiddenKeys: ['k'] })
  publish('m', 'q', { hiddenKeys: [] })
  const [{ message: marked }, { message: plain }] = node.sent
  expect(marked).toMatchObject({ ttlMs: 9, isDeadLetter: true, isReplacement: true, isCommitted: false })
  expect([headRecentDeaths(marked.source, 0), headHiddenKeys(marked.source, 0)]).toEqual([2, ['k']])
  expect(plain.source).toEqual(headAndContent(messageOf('m', { deliveryMode: 1, headers: { 'x-delay': 70 } })))
})

test('a queue gets the number of a message as a header, and a stream as its publishing id', () => {
  const { node, publish } = publishing()
  node.declare('s', 4, { type: 'stream' })
  publish('a', 'q,s', { number: { sender: '1.3', sequence: 7, floor: 6 } })
  publish('b', 's')
  expect(
    node.sent.map(({ text, message, headers, publisher }) => [
      text,
      message.isCommitted,
      headers['x-transaction-sequence'],
      publisher,
    ]),
  ).toEqual([
    ['q:a', true, '1.3 7 6', undefined],
    ['s:a', true, undefined, 'amq.transactions.1.3 7'],
    ['s:b', false, undefined, undefined],
  ])
})

test('a dead-lettered message is pipelined while an earlier publish to its queue is unanswered (DEADLETTER-2)', () => {
  const { node, publish } = publishing()
  const isPipelined = (routingKey: string): boolean | undefined => {
    publish('m', routingKey, { isDeadLetter: true })
    return node.sent.at(-1)?.message.isPipelined
  }
  expect(['q', 'q', 'r'].map(isPipelined)).toEqual([false, true, false])
  node.sent.shift()?.answer(true)
  expect(isPipelined('q')).toBe(true)
  node.confirm()
  expect(isPipelined('q')).toBe(false)
})

test('unroutable messages share a barrier, and are routed again after it', () => {
  const { node, publisher, events, publish } = publishing()
  const messages = [publish('a', 'late'), publish('b', 'nowhere')]
  expect([node.barriers.length, publisher.pending(), events]).toEqual([1, messages, []])
  node.declare('late', 4)
  node.endBarrier()
  expect([node.confirm(), events, publisher.pending()]).toEqual([['late:a'], ['b true', 'a true'], []])
})

test.each([
  [undefined, 1, 0],
  [undefined, 2, 1],
  [{ kind: 'unavailable' }, 0, 1],
])('after a barrier with the error %j and %i ms, an unroutable message needs %i barriers', (error, ms, count) => {
  const { node, publish } = publishing()
  publish('a', 'nowhere')
  node.endBarrier(error)
  node.time.advance(ms)
  publish('b', 'nowhere')
  expect(node.barriers).toHaveLength(count)
})

test('a closed publisher reports no outcome, and publishes nothing after a barrier', () => {
  const { node, publisher, events, publish } = publishing()
  publish('a', 'q')
  publish('b', 'late')
  publisher.close()
  node.declare('late', 4)
  node.endBarrier()
  expect([node.confirm(), events]).toEqual([['q:a'], []])
})

test('an unconfirmed message is written once for all its queues, and dropped at once if it is unroutable', () => {
  const { node, publisher } = publishing()
  for (const routingKey of ['q,r', 'nowhere'])
    publisher.unconfirmedStep({ ...ADDRESS, routingKey }, messageOf('m').source)()
  expect([publisher.pending(), node.barriers, node.confirm()]).toEqual([[], [], ['q,r:m']])
})

test('the window counts only the content, and reopens when a publish is confirmed', () => {
  const node = new PublishingNode()
  const queue = node.declare('q', 2)
  let reopened = 0
  const publisher = new InternalPublisher<Publication>({ ...node.dependencies, onCapacity: () => reopened++ })
  const source = Buffer.concat([Buffer.alloc(MIB), messageOf(Buffer.alloc(3 * MIB)).source])
  while (publisher.hasCapacity() && node.sent.length < 5)
    publisher.publishTo([queue], { ended: () => {} }, source, MIB, source.length)
  expect([node.confirm().length, reopened]).toEqual([3, 1])
})

test.each([
  [{ ttlLeftMs: 40 }, 'ttlMs', 40],
  [{ ttlLeftMs: 400 }, 'ttlMs', 100],
  [{ isPersistent: true }, 'isPersistent', true],
])('with %j, a transient message with an expiration of 100 has %s %s', (publication, field, value) => {
  const node = new PublishingNode()
  const publisher = new InternalPublisher(node.dependencies)
  const { source } = messageOf('m', { deliveryMode: 1, expiration: '100' })

  publisher.publishTo([node.declare('q', 2)], { ...publication, ended() {} }, source, 0, source.length)

  expect(node.sent[0].message[field]).toBe(value)
})
