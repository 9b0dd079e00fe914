import { type PlainTable, plainToTable } from '@warren/codec'
import { present } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import {
  changeQueue,
  clusterAfter,
  DELAYED,
  deleteExchange,
  deleteQueue,
  exchangeWith,
  queueWith,
  TRANSACTIONAL,
  unbind,
} from '../builders.arbitrary.ts'
import {
  bind,
  currentCluster,
  declareQueue,
  exchangeName,
  hare,
  mole,
  nodeDown,
  queueName,
  type Replica,
  toExchange,
  toQueue,
  vhost,
  vole,
} from '../metadata.arbitrary.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import type { QueueRecord } from '../schema/record.ts'
import { bindingIdentity } from './graph/binding-identity.ts'
import { routingProperties } from './graph/node.ts'
import { routedNames, routedQueues } from './routes.arbitrary.ts'

const KEYS = [...'abcdefghijkl']

/** The exchange x, with each queue bound by the key 1. */
function withBound(type: string, names: string, fields: PlainTable = {}): Replica {
  return clusterAfter([
    exchangeWith('x', type, fields),
    ...[...names].flatMap((name) => [declareQueue(name), bind('x', toQueue(name), '1')]),
  ])
}

describe('a route that was used before', () => {
  test.each([
    ['a new binding', bind('x', toQueue('other'), '#'), ['a', 'b', 'other']],
    ['a removed binding', unbind('x', toQueue('a'), '1'), ['b']],
    ['a deleted queue', deleteQueue('a'), ['b']],
  ])('follows %s', (_, command, names) => {
    const replica = withBound('topic', 'ab')
    replica.declareQueue('other')
    routedNames(replica, 'x', '1')

    replica.do(command)

    expect(routedNames(replica, 'x', '1')).toEqual(names)
  })

  test.each([nodeDown(hare, 1), setPolicy('p', '^a$', { 'max-length': 1 })])(
    'has the current queue records after $kind',
    (command) => {
      const replica = withBound('topic', 'a')
      routedNames(replica, 'x', '1')

      replica.do(command)

      expect(routedQueues(replica, 'x', '1')).toEqual([replica.queue('a')])
      expect(replica.metadata.routingGeneration).toBe(replica.index)
    },
  )

  test('follows a new alternate exchange', () => {
    const replica = withBound('fanout', 'a')
    routedNames(replica, 'amq.topic')

    replica.do(setPolicy('p', 'topic', { 'alternate-exchange': 'x' }))

    expect(routedNames(replica, 'amq.topic')).toEqual(['a'])
  })

  test('is not used for another key', () => {
    const replica = clusterAfter([declareQueue('q'), bind('amq.topic', toQueue('q'), 'a')])
    routedNames(replica, 'amq.topic', 'a')

    expect(routedNames(replica, 'amq.topic', 'b')).toEqual([])
  })

  test.each([
    [{ 'hash-header': 'message_id' }, Number],
    [{ 'hash-property': 'message_id' }, String],
  ])('is not reused if it passes a hash exchange with %j', (fields, convert) => {
    const replica = withBound('x-consistent-hash', 'ab', fields)
    replica.bind('amq.topic', toExchange('x'), '#')

    const reached = KEYS.flatMap((_, i) =>
      routedNames(replica, 'amq.topic', 'k', { headers: { message_id: convert(i) } }),
    )

    expect(new Set(reached)).toEqual(new Set('ab'))
  })

  test.each([
    ['x', 'topic'],
    ['amq.fanout', 'x-consistent-hash'],
  ])('takes less work from %s with a %s exchange', (start, type) => {
    const replica = withBound(type, 'a')
    const { router } = replica.metadata
    replica.bind('amq.fanout', toExchange('x'))
    routedNames(replica, 'amq.headers')
    router.takeExaminedCount()

    const [first, second] = [1, 2].map(() => {
      routedNames(replica, start, '1')
      return router.takeExaminedCount()
    })

    expect(second).toBeLessThan(first)
    expect(second).toBeGreaterThan(0)
  })
})

describe('the reported work', () => {
  function workOf(replica: Replica, key = '1', extraKeys: readonly string[] = []): number {
    routedNames(replica, 'x', key, { extraKeys })
    return replica.metadata.router.takeExaminedCount()
  }

  test.each(['fanout', 'headers', 'x-consistent-hash'])('grows with the bindings of a %s exchange', (type) => {
    expect(workOf(withBound(type, 'abcdefghijklmnopqrstuvwxyz'))).toBeGreaterThan(workOf(withBound(type, 'a')))
  })

  test('grows with the CC keys', () => {
    expect(workOf(withBound('direct', ''), '1', KEYS)).toBeGreaterThan(KEYS.length)
  })

  test.each(['#', '*', 'a'])('includes the topic binding %s only until it is removed', (key) => {
    const replica = withBound('topic', 'q')
    const before = workOf(replica, 'a.b')

    replica.bind('x', toQueue('q'), key)
    expect(workOf(replica, 'a.b')).toBeGreaterThan(before)

    replica.do(unbind('x', toQueue('q'), key))
    expect(workOf(replica, 'a.b')).toBe(before)
  })
})

test.each(['direct', 'fanout', 'topic', 'headers', 'x-delayed-message'])(
  'a %s exchange loses exactly the removed bindings',
  (type) => {
    const replica = withBound(type, 'abcde', DELAYED)

    for (const name of 'be') replica.do(unbind('x', toQueue(name), '1'))
    expect(routedNames(replica, 'x', '1')).toEqual(['a', 'c', 'd'])

    replica.do(deleteExchange('x'))
    expect(replica.bindings()).toEqual([])
  },
)

test('an exchange routes nothing after its only queue is deleted', () => {
  const replica = withBound('fanout', 'a')

  replica.do(deleteQueue('a'))

  expect(routedNames(replica, 'x')).toEqual([])
})

test('the binding of a renamed queue keeps its exchange in use until it is removed', () => {
  const replica = withBound('fanout', 'a')
  const deletion = { ...deleteExchange('x'), ifUnused: true }

  replica.do(changeQueue(present(replica.queue('a')), 'b'))
  expect(replica.bindings()).toEqual(['x -1-> b'])
  expect(replica.refuse(deletion).kind).toBe('inUse')

  replica.do(unbind('x', toQueue('b'), '1'))
  expect(routedNames(replica, 'x')).toEqual([])
  expect(replica.do(deletion).changed).toBe(true)
})

test('the former name of a deleted queue is free', () => {
  const replica = clusterAfter()
  replica.do(changeQueue(replica.declareQueue('a'), 'b'))

  replica.do(deleteQueue('b'))

  expect(replica.queue('a')).toBeUndefined()
})

test('the count of client queues ignores the deletion of an internal queue', () => {
  const replica = withBound('x-recent-history', 'ab')

  replica.do(deleteExchange('x'))
  replica.do(deleteQueue('a'))

  expect(replica.metadata.clientQueueCountIn(vhost)).toBe(1)
})

test('dead letter targets are counted as queues are declared, changed and deleted', () => {
  const { metadata } = clusterAfter([
    queueWith('a', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'parked' }),
    queueWith('b', { 'x-dead-letter-exchange': '' }),
    declareQueue('c'),
    declareQueue('d'),
    setPolicy('p', '^[cd]', { 'dead-letter-exchange': 'old' }),
    setPolicy('p', '^[cd]', { 'dead-letter-exchange': 'new' }),
    deleteQueue('d'),
  ])

  expect(metadata.deadLetterTargets(vhost)?.exchanges).toEqual(new Map([['new', 1]]))
  expect(metadata.deadLetterTargets(vhost)?.queues).toEqual(new Map([['parked', 1]]))
})

test('the sources of a queue are found through alternate exchanges and cycles', () => {
  const replica = withBound('fanout', 'q')
  replica.do(exchangeWith('first', 'direct', { 'alternate-exchange': 'x' }))
  replica.do(exchangeWith('unrelated', 'direct', { 'alternate-exchange': 'q' }))
  replica.bind('x', toExchange('first'))

  expect(replica.metadata.router.sourcesOf(vhost, queueName('q'))).toEqual(new Set(['x', 'first']))
  expect(replica.metadata.router.sourcesOf(vhost, queueName('missing')).size).toBe(0)
})

test.each(['route', 'routeInternally'] as const)('%s replaces the result of the previous message', (method) => {
  const replica = clusterAfter()
  const queues = [replica.declareQueue('q')]

  replica.metadata.router[method](vhost, exchangeName('amq.direct'), '', () => undefined, queues)

  expect(queues).toEqual([])
})

test.each(['x-random', 'x-local-random'])(
  '%s reads the headers, so that the caller does not cache the route',
  (type) => {
    const headers = vi.fn()

    withBound(type, '').metadata.router.route(vhost, exchangeName('x'), '', headers, [])

    expect(headers).toHaveBeenCalled()
  },
)

test('a committed message without a matching binding reaches the alternate exchange', () => {
  const { metadata } = clusterAfter([
    exchangeWith('x', 'x-transactional', { ...TRANSACTIONAL, 'alternate-exchange': 'amq.fanout' }),
    declareQueue('q'),
    bind('amq.fanout', toQueue('q')),
  ])
  const queues: QueueRecord[] = []

  metadata.router.routeCommitted(vhost, exchangeName('x'), '', () => undefined, queues, [])

  expect(queues).toMatchObject([{ name: 'q' }])
})

test('a delayed hash exchange ignores CC keys', () => {
  const replica = withBound('x-delayed-message', 'ab', { 'x-delayed-type': 'x-modulus-hash' })

  expect(routedNames(replica, 'x', 'k', { extraKeys: KEYS })).toHaveLength(1)
})

test('a hash exchange routes a message whose hashed header is void like one without it', () => {
  const replica = withBound('x-consistent-hash', KEYS.join(''), { 'hash-header': 'h' })

  expect(routedNames(replica, 'x', '', { headers: { h: null } })).toEqual(routedNames(replica, 'x'))
})

test.each([
  ['x-delayed-message', DELAYED, ['q']],
  ['x-transactional', TRANSACTIONAL, []],
  ['x-recent-history', {}, ['q']],
])(
  'without its internal queue, %s never releases an uncommitted message and routes any other',
  (type, fields, names) => {
    const replica = currentCluster([])
    for (const command of [exchangeWith('x', type, fields), declareQueue('q'), bind('x', toQueue('q'))])
      replica.do(command)

    expect(routedNames(replica, 'x', '', { headers: { 'x-delay': 5 } })).toEqual(names)
  },
)

describe('the history queue', () => {
  const HISTORY = 'amq.recent-history.x'

  test('stores a message whose no-store header is false', () => {
    const headers = { 'x-recent-history-no-store': false }

    expect(routedNames(withBound('x-recent-history', ''), 'x', '', { headers })).toEqual([HISTORY])
  })

  test('is skipped without a majority', () => {
    const replica = withBound('x-recent-history', 'a')
    for (const node of [mole, vole]) replica.do(nodeDown(node, 1))

    expect(routedNames(replica, 'x')).toEqual(['a'])
  })

  test.each(['x', 'amq.fanout'])('gets one copy if it is also bound to %s', (source) => {
    const replica = withBound('x-recent-history', '')
    replica.bind('x', toExchange('amq.fanout'))
    replica.bind(source, toQueue(HISTORY))

    expect(routedNames(replica, 'x')).toEqual([HISTORY])
  })
})

test.each([
  [['a.#', 'a.#.b'], 'a.x.b', ['a.#', 'a.#.b']],
  [['a.*b', 'c.*'], 'a.x', []],
  [['a.*b.c'], 'a.*b.c', ['a.*b.c']],
  [['#.a.b', '#.a.#'], 'a.x.b', ['#.a.#']],
  [['b', 'b.a.b', 'b.a.c'], 'b.a.c', ['b.a.c']],
  [['a.b'], 'a.x..a.b', []],
])('of the topic bindings %j, the key %s matches %j', (patterns, key, matching) => {
  const replica = clusterAfter(patterns.flatMap((name) => [declareQueue(name), bind('amq.topic', toQueue(name), name)]))

  expect(routedNames(replica, 'amq.topic', key)).toEqual(matching)
  expect(routedNames(replica, 'amq.topic', ''), 'the next message starts afresh').toEqual([])
})

test('the order of nested arguments does not distinguish bindings', () => {
  const identity = (inner: PlainTable) => bindingIdentity(bind('x', toQueue('q'), '', plainToTable({ list: [inner] })))

  expect(identity({ a: 1, b: 2 })).toBe(identity({ b: 2, a: 1 }))
})

test('absent properties are not offered for routing', () => {
  expect(routingProperties({ messageId: 'm' })).toEqual(plainToTable({ message_id: 'm' }))
})

test('the headers are decoded once for a route through two headers exchanges', () => {
  const replica = withBound('headers', 'a')
  replica.bind('amq.headers', toExchange('x'))
  const headers = vi.fn()

  replica.metadata.router.route(vhost, exchangeName('amq.headers'), '', headers, [])

  expect(headers).toHaveBeenCalledTimes(1)
})

test('a binding that is removed before the first message never receives one', () => {
  const replica = withBound('x-modulus-hash', 'ab')

  replica.do(unbind('x', toQueue('a'), '1'))

  expect(new Set(KEYS.flatMap((key) => routedNames(replica, 'x', key)))).toEqual(new Set('b'))
})

test('an empty word does not revive a topic binding that has failed to match', () => {
  const replica = clusterAfter([declareQueue('q'), bind('amq.topic', toQueue('q'), '.b')])

  expect(routedNames(replica, 'amq.topic', '.x...b')).toEqual([])
})
