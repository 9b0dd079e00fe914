import { fail, ok } from '@warren/kernel'
import { EVENT_EXCHANGE } from '@warren/model'
import { expect, test } from 'vitest'
import { OperatorCluster, QUORUM, unwrap } from '../../test-support/operator-cluster.ts'
import { commandsFor } from './commands-for.ts'

const USER = { name: 'amy', tags: [] }
const QUEUE = { vhost: '/', name: 'q' }
const EXCHANGE = { vhost: '/', name: 'x', type: 'direct' }
const POLICY = { vhost: '/', name: 'p', pattern: '', definition: { expires: 1 } }
const BINDING = { vhost: '/', source: 'amq.direct', destination: 'q', destination_type: 'queue' }
const LIMITS = { vhost: '/', component: 'vhost-limits', name: 'limits' }

function read(section: string, item: object, options = {}, cluster = new OperatorCluster('a')) {
  return commandsFor(cluster, section, item, options)
}

function accepted(commands: object[], warning?: string) {
  return ok({ commands, warnings: warning === undefined ? [] : [expect.stringContaining(warning)] })
}

test.each([
  ['users', { name: 'amy', administrator: 'true' }, [{ tags: ['administrator'] }]],
  ['users', { name: 'amy', administrator: false }, [{ tags: [] }]],
  ['users', { ...USER, administrator: true }, [{ tags: [] }]],
  ['vhosts', { name: '/' }, []],
  ['vhosts', { name: '/', tags: 'a,b' }, [{ component: 'vhost-tags', value: '["a","b"]' }]],
  ['vhosts', { name: '/', tracing: true }, [{ kind: 'setParameter', component: 'tracing' }]],
  ['parameters', { ...LIMITS, value: { 'max-queues': 1 } }, [{ ...LIMITS, value: '{"max-queues":1}' }]],
  [
    'parameters',
    { ...QUEUE, component: 'federation-upstream-set', value: [{ upstream: 'u' }] },
    [{ kind: 'setParameter' }],
  ],
  ['global_parameters', { name: 'cluster_name', value: 'c' }, [{ kind: 'setClusterName', name: 'c' }]],
  ['global_parameters', { name: 'g', value: null }, [{ value: 'null' }]],
  ['policies', POLICY, [{ applyTo: 'all' }]],
  ['queues', { ...QUEUE, default_priorities: 3 }, [{ kind: 'declareQueue' }]],
  ['exchanges', { ...EXCHANGE, name: EVENT_EXCHANGE }, [{ component: 'event-exchange' }]],
  ['bindings', BINDING, [{ kind: 'bind' }]],
])('in %s, %j becomes %j', (section, item, commands) => {
  expect(read(section, item)).toMatchObject(accepted(commands))
})

test.each([
  ['users', { ...USER, tags: null }, /"tags" is missing$/],
  ['users', { ...USER, tags: 1 }, /array of strings/],
  ['users', { ...USER, tags: [1] }, /array of strings/],
  ['users', { ...USER, password_hash: 'abcd' }, /not a salted hash/],
  ['policies', { ...POLICY, priority: [1] }, /must be an integer/],
  ['policies', { ...POLICY, priority: 1.5 }, /must be an integer/],
  ['queues', { ...QUEUE, arguments: '' }, /must be an object/],
  ['queues', { ...QUEUE, arguments: [1] }, /must be an object/],
  ['queues', { ...QUEUE, former: { names: 'p' } }, /must be an array/],
  ['queues', { ...QUEUE, arguments: QUORUM, default_priorities: 3 }, /2 or 32/],
  ['queues', { name: 'q', colour: 'red' }, /export of a single vhost/],
  ['queues', { name: 'q', vHost: '/' }, /is "vHost" misspelt/],
])('in %s, %j is refused', (section, item, text) => {
  expect(read(section, item)).toEqual(fail(expect.stringMatching(text)))
})

test('the entry point can forbid only commands that change something', () => {
  const options = { refusalOf: () => 'forbidden' }

  expect(read('global_parameters', { name: 'cluster_name', value: 'other' }, options)).toEqual(fail('forbidden'))
  expect(read('global_parameters', { name: 'cluster_name', value: 'test' }, options).ok).toBe(true)
})

test('the credential validator applies only to plain passwords', () => {
  const cluster = new OperatorCluster('a')
  cluster.node.settings.passwordProblem = () => 'too short'

  expect(read('users', { ...USER, password: 'x' }, {}, cluster)).toEqual(fail('too short'))
  expect(read('users', USER, {}, cluster).ok).toBe(true)
})

test('an unchanged password keeps its salt', () => {
  const cluster = new OperatorCluster('a')
  const change = { kind: 'changePassword', name: 'guest', passwordHash: 'salted hash of x' }
  cluster.apply(change)

  expect(unwrap(read('users', { name: 'guest', tags: [], password: 'x' }, {}, cluster)).commands).toContainEqual(change)
})

test('a password hash from RabbitMQ must at least be base64', () => {
  expect(read('users', { ...USER, password_hash: 'my secret' }, { isFromRabbitmq: true }).ok).toBe(false)
})

test('the field "type" of a queue is ignored with a warning', () => {
  expect(read('queues', { ...QUEUE, type: 'quorum' })).toMatchObject(accepted([{ arguments: [] }], 'x-queue-type'))
})

test.each([
  [{}, false, undefined],
  [{}, true, 2],
  [{ default_priorities: 2 }, false, 2],
  [{ default_priorities: 32 }, true, 32],
])(
  'a quorum queue with %j, from an old release: %s, gets the priorities %s',
  (fields, predatesStrictPriorities, priorities) => {
    const { commands } = unwrap(
      read('queues', { ...QUEUE, arguments: QUORUM, ...fields }, { predatesStrictPriorities }),
    )

    expect(commands[0].quorumDefaults?.priorities).toBe(priorities)
  },
)

test.each([
  ['queues', { auto_delete: true }, QUEUE],
  ['queues', { arguments: QUORUM }, QUEUE],
  ['exchanges', { type: 'topic' }, EXCHANGE],
  ['exchanges', { internal: true }, EXCHANGE],
  ['exchanges', { durable: false }, EXCHANGE],
])('existing %s are kept, with a warning if they differ in %j', (section, difference, item) => {
  const cluster = new OperatorCluster('a')
  cluster.declare('q')
  cluster.declareExchange('x', 'direct')

  expect(read(section, item, {}, cluster)).toEqual(accepted([]))
  expect(read(section, { ...item, ...difference }, {}, cluster)).toEqual(accepted([], 'not changed'))
})

test.each([{ routing_key: 'other' }, { routing_key: 'q', destination_type: 'exchange' }])(
  'a binding of the default exchange with %j is skipped',
  (fields) => {
    expect(read('bindings', { ...BINDING, source: '', ...fields })).toEqual(accepted([], 'default exchange'))
  },
)

test('a server-named queue is bound if it is copied or exists', () => {
  const binding = { ...BINDING, destination: 'amq.gen-1' }
  const cluster = new OperatorCluster('a')
  cluster.declare('amq.gen-1')

  expect(read('bindings', binding, { isCopy: true })).toMatchObject(accepted([{ kind: 'bind' }]))
  expect(read('bindings', binding, {}, cluster)).toMatchObject(accepted([{ kind: 'bind' }]))
})

test.each([
  ['amq.delayed.warren.scheduled', 'warren.scheduled', 'x-delayed-message', { 'x-delayed-type': 'direct' }],
  ['amq.transactions.x', 'x', 'x-transactional', { 'x-transactional-type': 'direct', 'x-check-queue': 'checks' }],
])('the private queue %s is never bound', (destination, exchange, type, table) => {
  const cluster = new OperatorCluster('a')
  cluster.declareExchange(exchange, type, table)

  expect(read('bindings', { ...BINDING, destination }, {}, cluster)).toEqual(accepted([], 'reserved'))
})

test('a new binding to a queue that is down is not dropped silently', () => {
  const cluster = new OperatorCluster('ab')
  cluster.declare('q', {}, { leader: 'b' })
  cluster.stop('b')

  expect(read('bindings', BINDING, {}, cluster)).toMatchObject(accepted([{ kind: 'bind' }]))
})
