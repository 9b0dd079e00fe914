import { expect, test } from 'vitest'
import { namesOf, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { lastCopyRefusal, offlineRemoval, removalLosses, standbyWarnings } from './member-removal.ts'

/** The queue `q` is on the stopped node `b`, and has its standby replica on `x`. */
function withStandby() {
  const cluster = new OperatorCluster('ab')
  cluster.join('x', { site: 'west' })
  cluster.declare('q', {}, { leader: 'b' })
  cluster.stop('b')
  return cluster
}

const refusalOf = async ({ metadata }, id) => lastCopyRefusal(metadata, await removalLosses(metadata, id))

test("a node's removal reports the queues that it deletes, and those that continue on a lagging replica", async () => {
  const cluster = new OperatorCluster('ab')
  cluster.mirror('lagging|safe', 2, { 'ha-promote-on-shutdown': 'always' })
  for (const name of ['single', 'lagging', 'safe']) cluster.declare(name, {}, { leader: 'b' })
  cluster.fallBehind('lagging', 'a')
  cluster.declare('exclusive', {}, { leader: 'b', connection: 'b:1:1' })
  cluster.declare('unrelated')

  const { deleted, incomplete } = await removalLosses(cluster.metadata, 'b')
  expect(namesOf(deleted)).toEqual(['single'])
  expect(namesOf(incomplete)).toEqual(['lagging'])
  expect((await offlineRemoval(cluster.metadata, cluster.metadata.member('b'))).warnings).toEqual([
    expect.stringMatching(/^queue 'single' in vhost '.' exists only on node .*, and is deleted/),
    expect.stringMatching(/'lagging'.*not in sync/),
  ])
})

test('wiping the only disc node deletes its durable queues that the standby site lacks', async () => {
  const cluster = new OperatorCluster('a')
  cluster.declare('q')
  cluster.declare('transient', {}, { durable: false })
  expect(namesOf((await removalLosses(cluster.metadata, 'a')).deleted)).toEqual(['q'])

  cluster.join('x', { site: 'west' })
  expect((await removalLosses(cluster.metadata, 'a')).deleted).toEqual([])
})

test.each([
  [0, 'confirmed before 1970-01-01T00:00:00.000Z'],
  [undefined, 'is unknown'],
])('a restore is announced with the cost of the lag: %s', async (confirmedBeforeMs, text) => {
  const { metadata } = withStandby()

  expect(standbyWarnings(metadata, await removalLosses(metadata, 'b'), confirmedBeforeMs)).toEqual([
    expect.stringMatching(/'q'.*is restored from standby node/),
    expect.stringContaining(text),
  ])
})

test('the standby node of a queue that is down or restoring is removed only by force (RESORT-7)', async () => {
  const cluster = withStandby()
  const { metadata } = cluster
  expect(await refusalOf(cluster, 'x')).toContain('use --force')
  expect(standbyWarnings(metadata, await removalLosses(metadata, 'x')).join()).toContain('may be its last copy')

  cluster.apply({ kind: 'removeMember', id: 'b' })
  expect(await refusalOf(cluster, 'x')).toContain("have the last copy of queue 'q'")
})

test('a removal is refused while the disabled feature flag prevents a restore (RESORT-7)', async () => {
  const cluster = withStandby()
  expect(await refusalOf(cluster, 'b')).toBeUndefined()

  cluster.metadata.featureFlags.delete('warren_0.5.0')
  expect(await refusalOf(cluster, 'b')).toContain('when that node has started with this release')
})
