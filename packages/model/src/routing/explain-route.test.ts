import { plainToTable } from '@warren/codec'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { clusterAfter, DELAYED, exchangeWith, TRANSACTIONAL } from '../builders.arbitrary.ts'
import {
  bind,
  bootstrapped,
  declareQueue,
  exchangeName,
  type Replica,
  table,
  toExchange,
  toQueue,
  vhost,
} from '../metadata.arbitrary.ts'
import type { QueueRecord } from '../schema/record.ts'
import { explained, routedQueues } from './routes.arbitrary.ts'

const NO_MORE = { extraKeys: [], headers: [], properties: [] }

function steps(replica: Replica, exchange: string, routingKey: string, headers: Parameters<typeof table>[0] = {}) {
  const route = replica.metadata.router.explain(vhost, exchangeName(exchange), {
    ...NO_MORE,
    routingKey,
    headers: table(headers),
  })
  return route?.steps.map(({ exchange: from, binding, isTaken, why }) => [
    ...[from, binding?.destination.name ?? '', isTaken],
    why,
  ])
}

test('a topic binding that is missed by a word says which one', () => {
  const replica = bootstrapped()
  for (const name of ['eu', 'us', 'long']) replica.declareQueue(name)
  replica.bind('amq.topic', toQueue('eu'), 'order.eu.*')
  replica.bind('amq.topic', toQueue('us'), 'order.us.#')
  replica.bind('amq.topic', toQueue('long'), 'order.eu.*.*')
  expect(steps(replica, 'amq.topic', 'order.eu.paid')).toEqual([
    ['amq.topic', 'eu', true, 'the key matches'],
    ['amq.topic', 'long', false, '"order.eu.*.*" requires 4 words, the key has 3'],
    ['amq.topic', 'us', false, 'word 2 is "eu", "order.us.#" requires "us"'],
  ])
})

test('a headers binding says which header it misses, a direct one its key', () => {
  const replica = bootstrapped()
  for (const name of ['a', 'b']) replica.declareQueue(name)
  const wanted = { kind: { type: 'longstr', value: 'pdf' }, size: { type: 'long', value: 3 } } as const
  replica.bind('amq.headers', toQueue('a'), '', table(wanted))
  replica.bind('amq.direct', toQueue('b'), 'Orders')
  expect(steps(replica, 'amq.headers', '', { kind: wanted.kind })).toEqual([
    ['amq.headers', 'a', false, 'header "size" is missing'],
  ])
  expect(steps(replica, 'amq.direct', 'orders')).toEqual([['amq.direct', 'b', false, 'the binding key is "Orders"']])
})

test('the way leads over exchanges and alternate exchanges', () => {
  const replica = bootstrapped()
  replica.declareQueue('q')
  replica.declareExchange('first', {
    arguments: table({ 'alternate-exchange': { type: 'longstr', value: 'amq.fanout' } }),
  })
  replica.bind('amq.fanout', toExchange('amq.direct'), '')
  replica.bind('amq.direct', toQueue('q'), 'k')
  expect(steps(replica, 'first', 'k')).toEqual([
    ['first', '', true, 'no binding matches: routed to the alternate exchange amq.fanout'],
    ['amq.fanout', 'amq.direct', true, 'matches every message'],
    ['amq.direct', 'q', true, 'the keys are equal'],
  ])
  expect(steps(replica, '', 'q')).toEqual([['', '', true, 'the key is the name of the queue']])
  expect(steps(replica, 'none', 'q')).toBeUndefined()
})

test('what is told is what the router does, binding by binding', async () => {
  const word = fc.constantFrom('a', 'b', '*', '#')
  const pattern = fc.array(word, { maxLength: 4 }).map((words) => words.join('.'))
  const key = fc.array(fc.constantFrom('a', 'b', 'c'), { maxLength: 5 }).map((words) => words.join('.'))
  await fc.assert(
    fc.property(fc.array(pattern, { maxLength: 6 }), key, key, (patterns, routingKey, extraKey) => {
      const replica = bootstrapped()
      patterns.forEach((each, at) => {
        replica.declareQueue(`q${at}`)
        replica.bind('amq.topic', toQueue(`q${at}`), each)
      })
      const message = { ...NO_MORE, routingKey, extraKeys: [extraKey] }
      const told = replica.metadata.router.explain(vhost, exchangeName('amq.topic'), message)
      const routed: QueueRecord[] = []
      replica.metadata.router.route(vhost, exchangeName('amq.topic'), routingKey, () => undefined, routed, [extraKey])
      const names = routed.map(({ name }) => name).sort()
      expect(told?.queues.map(({ name }) => name).sort()).toEqual(names)
      const taken = told?.steps.filter(({ isTaken }) => isTaken).map(({ binding }) => binding?.destination.name)
      expect(taken?.sort()).toEqual(names)
    }),
  )
})

test.each([
  [
    'x-delayed-message',
    DELAYED,
    { 'x-delay': 5 },
    ['the message waits in amq.delayed.x until it is due', 'matches every message'],
  ],
  ['x-delayed-message', DELAYED, {}, ['matches every message']],
  ['fanout', {}, { 'x-delay': 5 }, ['matches every message']],
  [
    'x-transactional',
    TRANSACTIONAL,
    {},
    ['the message waits in amq.transactions.x until its transaction commits', 'matches every message'],
  ],
  ['x-recent-history', {}, {}, ['matches every message', 'a copy is stored in amq.recent-history.x']],
])('the route through %s names an internal queue only if it is used (%#)', (type, fields, headers, reasons) => {
  const replica = clusterAfter([exchangeWith('x', type, fields), declareQueue('q'), bind('x', toQueue('q'))])

  expect(explained(replica, 'x', { headers: plainToTable(headers) }).steps.map(({ why }) => why)).toEqual(reasons)
})

test.each([toQueue('q'), toExchange('amq.topic')])(
  'a matching $kind keeps the alternate exchange out of the route',
  (destination) => {
    const replica = clusterAfter([
      exchangeWith('x', 'fanout', { 'alternate-exchange': 'amq.fanout' }),
      declareQueue('q'),
      bind('x', destination),
    ])

    expect(explained(replica, 'x').steps).toMatchObject([{ binding: { destination } }])
  },
)

test('near misses are listed nearest first, without unrelated bindings', () => {
  const replica = clusterAfter([
    declareQueue('q'),
    ...['abxx', 'other', 'abcx'].map((key) => bind('amq.direct', toQueue('q'), key)),
  ])

  const route = explained(replica, 'amq.direct', { routingKey: 'abcd' })

  expect(route.steps.map(({ binding }) => binding?.routingKey)).toEqual(['abcx', 'abxx'])
})

test.each([{}, { 'hash-property': 'message_id' }])(
  'the explanation for a hash exchange with %j agrees with the router',
  (fields) => {
    const replica = clusterAfter([
      exchangeWith('x', 'x-consistent-hash', fields),
      ...['a', 'b'].flatMap((name) => [declareQueue(name), bind('x', toQueue(name), '1')]),
    ])

    for (const routingKey of ['', ...'abcdefgh']) {
      const headers = routingKey === '' ? {} : { message_id: routingKey }
      const route = explained(replica, 'x', { routingKey, extraKeys: ['cc'], properties: plainToTable(headers) })
      expect(route.queues).toEqual(routedQueues(replica, 'x', routingKey, { headers }))
    }
  },
)
