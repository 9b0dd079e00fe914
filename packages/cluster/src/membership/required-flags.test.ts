import { FEATURE_FLAG_NAMES, REQUIRED_FLAG_NAMES } from '@warren/model'
import { expect, test } from 'vitest'
import { TestCluster } from '../../test-support/test-cluster.ts'

const OLD_FLAGS = REQUIRED_FLAG_NAMES.slice(0, -1)

/** Three nodes of an old release have lost power, and this release is installed. */
function stoppedCluster() {
  const cluster = new TestCluster({ featureFlags: OLD_FLAGS })
  const nodes = cluster.running('a', 'b', 'c')
  for (const node of nodes) node.crash()
  cluster.featureFlags = FEATURE_FLAG_NAMES
  return { cluster, nodes }
}

const flagsOf = (node) => [...node.service.current.featureFlags]

test('REQUIRED-1, REQUIRED-2: a majority waits for the last member, beyond the timeout of its start', () => {
  const { cluster, nodes } = stoppedCluster()
  const starts = nodes.slice(0, 2).map((node) => node.boot(20_000))
  cluster.run(60_000)
  expect(starts.map((started) => started())).toEqual([undefined, undefined])
  expect(flagsOf(nodes[0])).toEqual(OLD_FLAGS)
  expect(nodes[0].service.requiredFlags.awaited).toContain('Start rabbit@c with this release')

  starts.push(nodes[2].boot())
  cluster.until(() => starts.every((started) => started()?.ok), 'all nodes start')
  for (const node of nodes) expect(flagsOf(node)).toEqual(FEATURE_FLAG_NAMES)
  expect(nodes[0].service.requiredFlags.awaited).toBeUndefined()
})

test('REQUIRED-2: a running member of the previous release keeps the flags disabled', () => {
  const { cluster, nodes } = stoppedCluster()
  const starts = nodes.slice(0, 2).map((node) => node.boot())
  cluster.featureFlags = REQUIRED_FLAG_NAMES
  nodes[2].boot()
  // The real release does not wait, and would not ask the others.
  nodes[2].service.requiredFlags.ensureEnabled = () => true
  cluster.run(20_000)

  expect(starts.map((started) => started())).toEqual([undefined, undefined])
  expect(flagsOf(nodes[0])).toEqual(OLD_FLAGS)
})

test('the waiting nodes can forget a lost member, although none of them counts as running', () => {
  const { cluster, nodes } = stoppedCluster()
  const starts = nodes.slice(0, 2).map((node) => node.boot())
  cluster.run(20_000)

  const outcomes = []
  nodes[1].service.forget(nodes[2].id, (outcome) => outcomes.push(outcome))
  cluster.until(() => starts.every((started) => started()?.ok), 'the remaining nodes start')
  expect(outcomes).toMatchObject([{ ok: true }])
})

/** Installs this release on nodes that have crashed, and starts them one after the other. */
function upgrade(cluster, groups) {
  cluster.featureFlags = FEATURE_FLAG_NAMES
  for (const group of groups) {
    for (const node of group) node.startOver()
    cluster.run(5000)
  }
  const isRunning = ({ service, id, incarnation }) => service.current.member(id)?.incarnation === incarnation
  cluster.until(() => groups.flat().every(isRunning), 'all nodes run')
}

test.each(['survivor', 'other'])(
  'a pair upgrades after one node has continued alone, and the %s starts first',
  (first) => {
    const cluster = new TestCluster({ featureFlags: OLD_FLAGS })
    const [survivor, other] = cluster.running('a', 'b')
    other.crash()
    cluster.run(10_000)
    const { lineage } = survivor.service.status()
    survivor.crash()

    upgrade(cluster, first === 'survivor' ? [[survivor], [other]] : [[other], [survivor]])
    expect(lineage).not.toBe(0)
    for (const node of [survivor, other]) expect(node.service.status().lineage).toBe(lineage)
  },
)

test('a pair that was stopped during a partition upgrades', () => {
  const cluster = new TestCluster({ featureFlags: OLD_FLAGS })
  const [a, b] = cluster.running('a', 'b')
  cluster.network.cut(a.id, b.id)
  cluster.network.cut(b.id, a.id)
  cluster.until(() => a.service.isLeader && b.service.isLeader, 'both lead')
  cluster.run(5000)
  for (const node of [a, b]) node.crash()
  cluster.network.heal()

  upgrade(cluster, [[a, b]])
  expect(a.service.current.hash()).toBe(b.service.current.hash())
})

/** One of three nodes was forced to continue, and then stopped too. Its name would lose a comparison of the sides. */
function forcedCluster() {
  const cluster = new TestCluster({ featureFlags: OLD_FLAGS })
  const [forced, ...others] = cluster.running('c', 'a', 'b')
  for (const node of cluster.nodes) node.crash()
  forced.startOver({ forget: [] })
  cluster.run(10_000)
  const { lineage } = forced.service.status()
  forced.crash()
  return { cluster, forced, others, lineage }
}

const lineagesOf = ({ nodes }) => nodes.map(({ service }) => service.status().lineage)

test('an outdated majority follows a forced node that has started first, and waits for the flags', () => {
  const { cluster, forced, others, lineage } = forcedCluster()
  upgrade(cluster, [[forced], others])
  expect(lineagesOf(cluster)).toEqual([lineage, lineage, lineage])
})

test('a majority that has started first keeps its lineage, as it does without an upgrade', () => {
  const { cluster, forced, others } = forcedCluster()
  upgrade(cluster, [others, [forced]])
  expect(lineagesOf(cluster)).toEqual([0, 0, 0])
})
