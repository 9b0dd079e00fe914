import { expect, test } from 'vitest'
import { failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { rebalanceStandby, setStandbyVhosts } from './standby-replicas.ts'

/** Only the vhost `/` is covered. */
function twoSites(coveredCount = 2) {
  const cluster = new OperatorCluster('a')
  cluster.join('x', { site: 'west' })
  cluster.addVhost('v')
  cluster.apply({ kind: 'setStandbyVhosts', vhosts: ['/'] })
  for (let at = 0; at < coveredCount; at += 1) cluster.declare(`q${at}`)
  cluster.declare('uncovered', {}, { vhost: 'v' })
  cluster.declare('transient', {}, { durable: false })
  return cluster
}

test.each([
  ['nothing', {}],
  ['all and some vhosts', { all: true, covered_vhosts: ['v'] }],
  ['too many vhosts', { covered_vhosts: Array(10_001).fill('v') }],
])('selecting %s is invalid', async (_, input) => {
  expect(await twoSites().run(setStandbyVhosts, input)).toMatchObject(failure('invalid'))
})

test('covering all vhosts copies the durable queues that have no standby replica', async () => {
  const cluster = twoSites()

  const change = await cluster.result(setStandbyVhosts, { all: true })

  expect(change).toMatchObject({ outcome: 'changed', queues_copied: 1, queues_uncovered: 0 })
  expect(change.message).toContain('will copy all virtual hosts\n1 queue will get a first copy')
  expect(change.message).not.toMatch(/dry run|lose the standby replica/)
  expect(cluster.queue('uncovered', 'v').standby).toBe('x')
})

test('a dry run counts the queues that would lose their standby replica', async () => {
  const cluster = twoSites()

  const change = await cluster.result(setStandbyVhosts, { covered_vhosts: ['new'], dry_run: true })

  expect(change).toMatchObject({ outcome: 'dry_run', queues_copied: 0, queues_uncovered: 2 })
  expect(change.message).toMatch(
    /these virtual hosts: new\n.*does not exist yet.\n2 queues would lose.*\n.*'q0'.*\n.*'q1'.*\n.*dry run/,
  )
  expect(cluster.queue('q0').standby).toBe('x')
})

test('without a standby site nothing is copied or rebalanced', async () => {
  const cluster = new OperatorCluster('a')
  cluster.declare('q')

  expect(await cluster.result(setStandbyVhosts, { all: true })).toMatchObject({ queues_copied: 0 })
  expect(await cluster.run(rebalanceStandby, { dry_run: true })).toMatchObject(failure('siteConflict'))
})

test.each([setStandbyVhosts, rebalanceStandby])('$name is refused during a switchover', async (action) => {
  const cluster = twoSites()
  cluster.apply({ kind: 'beginSwitchover' })

  expect(await cluster.run(action, { all: true })).toMatchObject(failure('siteConflict'))
})

test('a single standby node is already balanced', async () => {
  expect(await twoSites().result(rebalanceStandby)).toEqual({
    outcome: 'changed',
    queues_moved: 0,
    message: 'The standby replicas are already balanced.',
  })
})

test('a rebalance moves as many replicas to a new standby node as its dry run has announced', async () => {
  const cluster = twoSites(16)
  cluster.join('y', { site: 'west' })

  const dryRun = await cluster.result(rebalanceStandby, { dry_run: true })
  const change = await cluster.result(rebalanceStandby)

  const moved = [...cluster.metadata.queues()].filter(({ extraStandbys }) => extraStandbys?.movingTo === 'y').length
  expect(dryRun).toMatchObject({ outcome: 'dry_run', queues_moved: moved })
  expect(dryRun.message).toMatch(/would move.*dry run/s)
  expect(change.message).toContain(`${moved} standby replicas will move`)
})

test('10,000 vhosts can be selected', async () => {
  expect((await twoSites().run(setStandbyVhosts, { covered_vhosts: Array(10_000).fill('v'), dry_run: true })).ok).toBe(
    true,
  )
})
