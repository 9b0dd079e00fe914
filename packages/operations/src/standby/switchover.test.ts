import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { failure, NO_QUORUM, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { switchOver } from './switchover.ts'

const NONE = { count: 0, examples: [] }
const PLAN = {
  from: 'east',
  to: 'west',
  refusals: [],
  connections: 2,
  exclusiveQueues: NONE,
  nonDurableQueues: { count: 1, examples: [{ vhost: '/', name: 'q' }] },
  nonDurableMessages: 3,
  queuesWithFewerReplicas: NONE,
  durableQueues: NONE,
  exchanges: NONE,
  queuesBelowMinimum: NONE,
  missingProtocols: [],
}

function clusterWith(standby = {}) {
  const cluster = new OperatorCluster('ab')
  cluster.join('x', { site: 'west' })
  for (const id of 'ab') cluster.at(id).app.servingBroker = {}
  cluster.app.standby = {
    switchOver: async () => ok({ to: 'west' }),
    cancelSwitchover: async () => ok(undefined),
    outcome: () => ({ kind: 'finished' }),
    ...standby,
  }
  return cluster
}

/** Resolves to the first progress report or, if there is none, to the outcome. */
function firstReport(cluster: OperatorCluster) {
  const report = (progress: string) => {
    throw new Error(progress)
  }
  return cluster.run(switchOver, {}, { waiter: { timeoutMs: Infinity, report } }).catch(({ message }) => message)
}

test.each(['dry_run', 'force'])('cancel cannot be combined with %s', async (flag) => {
  expect(await clusterWith().run(switchOver, { cancel: true, [flag]: true })).toMatchObject(failure('invalid'))
})

test('a caller that cannot wait learns that the switchover has started', async () => {
  expect(await clusterWith().result(switchOver)).toMatchObject({ outcome: 'started', primary_site: 'west' })
})

test.each([
  [NO_QUORUM, 'unavailable'],
  [{ kind: 'noStandby' }, 'conflict'],
])('the error %j is reported as %s', async (error, kind) => {
  const cluster = clusterWith({ switchOver: async () => fail(error), cancelSwitchover: async () => fail(error) })

  expect(await cluster.run(switchOver)).toMatchObject(failure(kind))
  expect(await cluster.run(switchOver, { cancel: true })).toMatchObject(failure(kind))
})

test('a switchover can be cancelled until the roles have changed', async () => {
  const cluster = clusterWith()
  cluster.apply({ kind: 'beginSwitchover' })
  cluster.app.hasStandbyVoters = true

  expect(await cluster.result(switchOver, { cancel: true })).toMatchObject({ outcome: 'cancelled' })
})

test('a dry run names only the losses that would occur', async () => {
  const { message } = await clusterWith({ planSwitchover: async () => PLAN }).result(switchOver, { dry_run: true })

  expect(message).toContain("1 non-durable queue would be deleted, losing 3 messages:\n  'q' in vhost '/'")
  expect(message).not.toContain('exclusive')
})

test('a forced dry run names the objects that would be deleted or broken, and promises nothing else', async () => {
  const one = (name) => ({ count: 1, examples: [{ vhost: '/', name }] })
  const plan = {
    ...PLAN,
    durableQueues: one('d'),
    exchanges: one('x'),
    queuesBelowMinimum: one('m'),
    missingProtocols: ['mqtt'],
  }
  const { message } = await clusterWith({ planSwitchover: async () => plan }).result(switchOver, {
    dry_run: true,
    force: true,
  })

  expect(message).toMatch(
    /1 durable queue would be deleted.*'d'.*1 exchange.*'x'.*min-in-sync.*'m'.*listener for mqtt/s,
  )
  expect(message).not.toContain('No message')
})

test.each([
  [{ to: undefined }, 'no standby site'],
  [{ refusals: [{ kind: 'noStandbyDisc' }] }, 'no disc node'],
])('the dry run of a plan with %j fails', async (plan, text) => {
  const cluster = clusterWith({ planSwitchover: async () => ({ ...PLAN, ...plan }) })

  expect(await cluster.run(switchOver, { dry_run: true })).toMatchObject(failure('conflict', text))
})

test('the wait ends when every node of the new primary site serves clients', async () => {
  expect(await firstReport(clusterWith())).toMatchObject(ok({ outcome: 'finished' }))
})

test.each([
  [undefined, 'was cancelled. Site'],
  ['operator', 'was cancelled: '],
])('the wait fails after a cancellation with the reason %s', async (reason, text) => {
  expect(await firstReport(clusterWith({ outcome: () => ({ kind: 'cancelled', reason }) }))).toMatchObject(
    failure('conflict', text),
  )
})

test.each([
  [undefined, 'its copies ...'],
  [{ kind: 'changing' }, 'its copies ...'],
  [{ kind: 'queuesDown', queues: 2 }, '(queues are down: 2) ...'],
])('the progress shows the obstacle %j only if it lasts', async (obstacle, text) => {
  const cluster = clusterWith({
    outcome: () => ({ kind: 'inProgress', phase: 'copying' }),
    status: () => ({ lag: { obstacle } }),
  })

  expect(await firstReport(cluster)).toContain(text)
})

test.each([
  [
    'the application restarts',
    ({ node }) => Object.assign(node, { app: () => undefined }),
    'Waiting for the application',
  ],
  ['this node is not up', (cluster) => cluster.stop('a'), 'Waiting for the nodes'],
  ['a node does not respond', (cluster) => cluster.unreachable.add('b'), 'Waiting for the nodes'],
  ['a node serves no clients', ({ app }) => Object.assign(app, { servingBroker: undefined }), 'Waiting for the nodes'],
  ['the votes move', ({ app }) => Object.assign(app, { hasStandbyVoters: true }), 'metadata votes'],
])('the wait continues while %s', async (_, arrange, text) => {
  const cluster = clusterWith()
  arrange(cluster)

  expect(await firstReport(cluster)).toContain(text)
})
