import { plainToTable } from '@warren/codec'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { OperatorCluster, unwrap } from '../../test-support/operator-cluster.ts'
import { reportEffects } from '../registry/effects-report.ts'
import { effectsOfCommands, effectsOfTrial } from './command-effects.ts'
import { Trial, tryCommands } from './trial.ts'

const NAMES = ['a', 'b', 'c', 'd']
const TABLE = fc.constantFrom(
  {},
  { 'x-dead-letter-exchange': 'dlx' },
  { 'x-dead-letter-exchange': 'before', 'x-max-length': 12 },
  { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'e' },
  { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'd' },
)
const QUEUE = fc.record({
  source: fc.constantFrom(undefined, 'dlx', 'alternate', 'temporary', 'behind'),
  table: TABLE,
})
const POLICY = fc
  .record({
    name: fc.constantFrom('p', 'q'),
    pattern: fc.constantFrom('^a$', '^[ab]$', '^c$', 'dlx', 'behind', '^(a|dlx)$', 'temporary', ''),
    definition: fc.constantFrom(
      { 'max-length': 2 },
      { 'max-length': 3, 'dead-letter-exchange': 'dlx' },
      { 'alternate-exchange': 'alternate' },
      { 'alternate-exchange': 'alternate', 'max-length': 3, 'dead-letter-exchange': 'dlx' },
      { 'federation-upstream-set': 'all' },
    ),
  })
  .map((rule) => ({
    ...rule,
    kind: 'setPolicy',
    applyTo: 'all',
    priority: 0,
    definition: JSON.stringify(rule.definition),
  }))
const COMMAND = fc.oneof(
  POLICY,
  fc.constantFrom('p', 'q').map((name) => ({ kind: 'clearPolicy', name })),
  fc.constantFrom(...NAMES).map((name) => ({ kind: 'deleteQueue', name, force: true })),
  fc
    .record({ of: fc.constantFrom(...NAMES), name: fc.constantFrom('a', 'd', 'e'), table: TABLE })
    .map(({ table, ...rest }) => ({
      ...rest,
      kind: 'changeQueue',
      forgets: true,
      arguments: plainToTable({ ...table, 'x-max-length': 4 }),
    })),
)

function clusterWith(queues, policies) {
  const cluster = new OperatorCluster('a')
  cluster.declareExchange('dlx', 'fanout')
  cluster.declareExchange('alternate', 'fanout')
  cluster.declareExchange('temporary', 'fanout', {}, { autoDelete: true })
  cluster.declareExchange('before', 'fanout')
  cluster.declareExchange('behind', 'fanout')
  cluster.apply({
    kind: 'bind',
    vhost: '/',
    source: 'before',
    destination: { kind: 'exchange', name: 'behind' },
    routingKey: '',
    arguments: [],
  })
  cluster.apply({
    kind: 'setParameter',
    component: 'federation-upstream',
    vhost: '/',
    name: 'u',
    value: '{"uri":"amqp://far"}',
  })
  for (const [at, { source, table }] of queues.entries()) {
    cluster.declare(NAMES[at], table)
    cluster.statistics.set(NAMES[at], { messagesReady: 10, messageBytesReady: 100 })
    if (source !== undefined) cluster.bind(source, NAMES[at])
  }
  for (const policy of policies) cluster.apply({ ...policy, vhost: '/' })
  return cluster
}

test('a command has the same effects as on a copy of the whole vhost', async () => {
  const queues = fc.array(QUEUE, { minLength: NAMES.length, maxLength: NAMES.length })
  await fc.assert(
    fc.property(queues, fc.array(POLICY, { maxLength: 2 }), COMMAND, async (drawn, policies, { of, ...fields }) => {
      const cluster = clusterWith(drawn, policies)
      const command = { ...fields, ...(of ? { uid: cluster.metadata.queue('/', of).uid } : { vhost: '/' }) }
      const whole = await Trial.open(cluster.metadata, ['/'])
      fc.pre((await whole.propose(command)).ok)

      const effects = unwrap(await effectsOfCommands(cluster.at('a'), [command]))
      expect(reportEffects(effects)).toEqual(reportEffects(await effectsOfTrial(cluster.at('a'), whole)))
    }),
    { numRuns: 400 },
  )
})

test('the deletion of a queue copies no other queue', async () => {
  const cluster = clusterWith(
    NAMES.map(() => ({ source: 'alternate', table: { 'x-dead-letter-exchange': 'dlx' } })),
    [],
  )

  const trial = unwrap(
    await tryCommands(cluster.metadata, [{ kind: 'deleteQueue', vhost: '/', name: 'a', force: true }]),
  )
  expect([...trial.metadata.queues('/')]).toEqual([])
  expect(trial.events.map(({ kind }) => kind)).toContain('queueDeleted')
})

test.each([
  ['a length limit', '^a$', { 'max-length': 2 }, ['a']],
  ['a dead-letter exchange', '^a$', { 'dead-letter-exchange': 'dlx' }, ['a']],
  ['an alternate exchange', '^temporary$', { 'alternate-exchange': 'alternate' }, []],
])('a policy with %s copies only its own queues, although all dead-letter', async (_, pattern, definition, copied) => {
  const cluster = clusterWith(
    NAMES.map(() => ({ source: 'dlx', table: { 'x-dead-letter-exchange': 'dlx' } })),
    [],
  )
  const rule = { vhost: '/', name: 'p', pattern, applyTo: 'all', priority: 0, definition: JSON.stringify(definition) }

  const trial = unwrap(await tryCommands(cluster.metadata, [{ kind: 'setPolicy', ...rule }]))
  expect(Array.from(trial.metadata.queues('/'), ({ name }) => name)).toEqual(copied)
})

test('a partial copy puts a new mirror on the node that the real command chooses', async () => {
  const cluster = new OperatorCluster('abc')
  cluster.mirror('^busy', 2)
  for (const name of ['busy', 'q']) cluster.declare(name)
  const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 2 })
  const command = { kind: 'setPolicy', vhost: '/', name: 'p', pattern: '^q$', applyTo: 'all', priority: 0, definition }

  const trial = unwrap(await tryCommands(cluster.metadata, [command]))
  cluster.apply(command)

  expect(trial.isPartial).toBe(true)
  expect(trial.metadata.queue('/', 'q').mirrors).toEqual(cluster.metadata.queue('/', 'q').mirrors)
})
