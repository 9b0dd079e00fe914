import { FEATURE_FLAG_NAMES } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../test-support/test-cluster.ts'
import { Absences } from './absences.ts'
import { mayFollow } from './follow-lineage.ts'

const TIMEOUT_MS = 20_000

/** Cuts a follower off until the leader has declared it down. */
function withAbsentNode(names: readonly string[], options: ConstructorParameters<typeof TestCluster>[0] = {}) {
  const cluster = new TestCluster({ settings: { unreachableTimeoutMs: TIMEOUT_MS }, ...options })
  const nodes = cluster.running(...names)
  const leader = cluster.leader()?.node as TestNode
  const [absent, witness] = nodes.filter((node) => node !== leader) as [TestNode, TestNode]
  const record = () => witness.service.current.member(absent.id)
  cluster.network.isolate(absent.id)
  cluster.until(() => record()?.running === false, 'it is declared down')
  return { cluster, leader, absent, record }
}

test('an unreachable node returns in the same incarnation, after it has applied its absence (ABSENCE-8)', () => {
  const { cluster, absent, record } = withAbsentNode(['a', 'b', 'c'])
  cluster.run(TIMEOUT_MS - 1000)
  absent.events.length = 0
  cluster.network.heal()
  cluster.until(() => record()?.running === true, 'it has returned')
  cluster.run(1000)
  expect(record()).toMatchObject({ incarnation: 1, returns: 1 })
  expect(absent.events).toEqual(['nodeDown', 'nodeUp'])
  expect(absent.partition).not.toContain('down')
  expect(absent.service.isCurrent(cluster.time.nowMs()), 'it has a lease again').toBe(true)
})

test('a new Raft leader neither shortens nor restarts the second timeout (ABSENCE-7)', () => {
  const { cluster, leader, record } = withAbsentNode(['a', 'b', 'c', 'd', 'e'])
  cluster.run(TIMEOUT_MS / 2)
  leader.crash()
  cluster.run(TIMEOUT_MS / 2 - 500)
  expect(record()?.mayReturn, 'shortly before').toBe(true)
  cluster.run(1000)
  expect(record()?.mayReturn, 'shortly after').toBe(false)
})

test('a net_ticktime above the failover timeout postpones only the second stage', () => {
  const settings = { heartbeatMs: 500, ticktimeMs: 12_000, unreachableTimeoutMs: TIMEOUT_MS }
  const { cluster, record } = withAbsentNode(['a', 'b', 'c'], { settings })
  cluster.run(10_000 + TIMEOUT_MS - 500)
  expect(record()?.mayReturn, 'shortly before').toBe(true)
  cluster.run(1000)
  expect(record()?.mayReturn, 'shortly after').toBe(false)
})

test('a stall of the other nodes does not count towards the second timeout (ABSENCE-7)', () => {
  const { cluster, record } = withAbsentNode(['a', 'b', 'c'])
  cluster.time.skip(2 * TIMEOUT_MS)
  cluster.run(TIMEOUT_MS / 2)
  expect(record()?.mayReturn).toBe(true)
})

test('a long gap between two ticks counts as one second of an absence (ABSENCE-7)', () => {
  const member = { id: 'b', incarnation: 1, returns: 0, mayReturn: true }
  const absences = new Absences(
    { metadata: { member: () => member, members: () => [member] }, vitals() {} },
    () => 2_000,
  )
  absences.tick(0)

  absences.tick(60_000)
  expect(absences.isOverdue(member), 'after the stall').toBe(false)

  absences.tick(61_000)
  expect(absences.isOverdue(member), 'one second later').toBe(true)
})

test('an absence ends as soon as the process is known to have exited', () => {
  const { cluster, absent, record } = withAbsentNode(['a', 'b', 'c'])
  absent.crash()
  cluster.network.heal()
  cluster.run(2000)
  expect(record()?.mayReturn).toBe(false)
})

test('without the feature flag an unreachable node cannot return', () => {
  const featureFlags = FEATURE_FLAG_NAMES.filter((name) => name !== 'warren_0.4.0')
  const { cluster, absent, record } = withAbsentNode(['a', 'b', 'c'], { featureFlags })
  expect(record()?.mayReturn).toBe(false)
  cluster.network.heal()
  cluster.until(() => absent.partition.includes('down'), 'it must restart')
})

/** Node `b` has continued alone, because it no longer receives from `a`. Node `a` has not noticed yet. */
function withLeftBehindNode() {
  const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
  const [a, b] = cluster.running('a', 'b') as readonly [TestNode, TestNode]
  const { lineage, commitIndex, voters } = a.service.status()
  cluster.network.cut(a.id, b.id)
  cluster.until(() => b.service.current.member(a.id)?.running === false, 'b continues alone')
  return { cluster, a, b, lineage, position: { incarnation: 1, commitIndex, voters } }
}

test('one of two disc nodes follows the lineage of the other without a restart (LINEAGE-2)', () => {
  const { cluster, a, b } = withLeftBehindNode()
  expect(b.commit(addVhost('meanwhile')).ok).toBe(true)
  cluster.network.heal()
  cluster.until(
    () => a.service.status().voters.length === 2 && a.service.current.member(a.id)?.returns === 1,
    'a is back',
  )
  cluster.run(3000)
  expect([a.incarnation, b.incarnation]).toEqual([1, 1])
  expect([...a.partition, ...b.partition].filter((event) => event !== 'refusing')).toEqual([])
  expect(a.service.status().lineage).toBe(b.service.status().lineage)
  expect([...a.service.current.vhosts()].map(({ name }) => name)).toContain('meanwhile')
  expect(b.service.current.apart).toEqual([])
})

test('a node whose log may differ from that of a follower does not follow in place (LINEAGE-2)', () => {
  const { a, b, lineage, position } = withLeftBehindNode()
  const metadata = b.service.current
  const since = metadata.lineages.at(-1)?.since ?? 0
  expect(mayFollow(metadata, a.id, lineage, position)).toBe(true)
  expect(mayFollow(metadata, a.id, 77 as never, position), 'a lineage of its own').toBe(false)
  expect(mayFollow(metadata, a.id, lineage, { ...position, commitIndex: since }), 'commits after the fork').toBe(false)
  expect(mayFollow(metadata, a.id, lineage, { ...position, incarnation: 2 }), 'a restart').toBe(false)
  const voters = [a.id, b.id, 'third' as never]
  expect(mayFollow(metadata, a.id, lineage, { ...position, voters }), 'a majority without b').toBe(false)

  const promoted = { durable: true, mirrors: [a.id], epochs: [{ leader: b.id }] }
  const queues = vi.spyOn(metadata, 'queuesNotAlone')
  for (const promoteOnFailure of ['when-synced', 'always']) {
    queues.mockReturnValue([{ ...promoted, settings: { mirroring: { promoteOnFailure } } }] as never)
    expect(mayFollow(metadata, a.id, lineage, position), promoteOnFailure).toBe(promoteOnFailure !== 'always')
  }
})
