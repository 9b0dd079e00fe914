import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { OperatorCluster, unwrap } from '../../test-support/operator-cluster.ts'
import { reportEffects } from '../registry/effects-report.ts'
import { effectsOfCommands, effectsOfTrial } from './command-effects.ts'
import { Trial, tryCommands } from './trial.ts'

const NAMES = ['a', 'b', 'c', 'd']
const QUEUE = fc.record({
  source: fc.constantFrom(undefined, 'dlx', 'alternate', 'temporary'),
  table: fc.constantFrom(
    {},
    { 'x-dead-letter-exchange': 'dlx' },
    { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'd' },
  ),
})
const POLICY = fc
  .record({
    name: fc.constantFrom('p', 'q'),
    pattern: fc.constantFrom('^a$', '^[ab]$', '^c$', 'dlx', ''),
    definition: fc.constantFrom(
      { 'max-length': 2 },
      { 'max-length': 3, 'dead-letter-exchange': 'dlx' },
      { 'alternate-exchange': 'alternate' },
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
)

function clusterWith(queues, policies) {
  const cluster = new OperatorCluster('a')
  cluster.declareExchange('dlx', 'fanout')
  cluster.declareExchange('alternate', 'fanout')
  cluster.declareExchange('temporary', 'fanout', {}, { autoDelete: true })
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
    fc.property(queues, fc.array(POLICY, { maxLength: 2 }), COMMAND, async (drawn, policies, fields) => {
      const cluster = clusterWith(drawn, policies)
      const command = { ...fields, vhost: '/' }
      const whole = await Trial.open(cluster.metadata, ['/'])
      fc.pre((await whole.propose(command)).ok)

      const effects = unwrap(await effectsOfCommands(cluster.at('a'), [command]))
      expect(reportEffects(effects)).toEqual(reportEffects(await effectsOfTrial(cluster.at('a'), whole)))
    }),
    { numRuns: 250 },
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
