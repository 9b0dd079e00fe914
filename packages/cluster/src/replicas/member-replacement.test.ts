import { FEATURE_FLAG_NAMES, possibleSplitRecord, wasReplaced } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { ScriptedNode } from '../../test-support/scripted-node.ts'
import { TestCluster } from '../../test-support/test-cluster.ts'
import { joinCluster } from '../membership/membership-client.ts'
import { MemberReplacement, replacementRecord } from './member-replacement.ts'

function three(options) {
  const cluster = new TestCluster(options)
  const [a, b, c] = cluster.running('a', 'b', 'c')
  const declare = (type, size = 3, leader = c.id) => {
    const table = [
      { name: 'x-queue-type', value: { type: 'longstr', value: type } },
      ...(type === 'stream' ? [{ name: 'x-initial-cluster-size', value: { type: 'long', value: size } }] : []),
      ...(type === 'quorum' ? [{ name: 'x-quorum-initial-group-size', value: { type: 'long', value: size } }] : []),
    ]
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
    a.commit({ kind: 'declareQueue', vhost: '/', name: 'q', ...flags, arguments: table, leader, mirrors: [] })
  }
  /** A machine with the name of `c` and an empty disk. */
  const wiped = Object.assign(cluster.add('c'), { id: 'blank' })
  return { cluster, a, b, c, wiped, declare, queue: () => a.service.current.queue('/', 'q') }
}

test.each(['quorum', 'stream'])('WIPED-1: a wiped node gets a new id, and a %s replica that is not in sync', (type) => {
  const { cluster, a, b, c, wiped, declare, queue } = three()
  declare(type)
  c.crash()
  expect(wiped.join(b).ok).toBe(true)
  expect(a.service.status().voters.toSorted()).toEqual([a.id, b.id])

  wiped.start()
  cluster.until(() => queue().mirrors.includes(wiped.id), 'the replica is restored')
  expect(queue().syncSet).not.toContain(wiped.id)
  cluster.until(() => !a.service.current.parameter(replacementRecord(c.name)), 'the replacement has ended')

  c.startOver()
  cluster.until(() => c.partition.includes('replaced'), 'the old disk does not start as a member')
})

test.each(['classic', 'quorum'])('WIPED-1: an unreplicated %s queue continues on another node', (type) => {
  const { cluster, a, c, wiped, declare, queue } = three()
  declare(type, 1)
  const before = queue()
  c.crash()
  expect(wiped.join(a).ok).toBe(true)
  cluster.run(500)
  expect(queue()).toMatchObject({ uid: before.uid, state: 'running', mirrors: [], syncSet: [queue().leader] })
  expect(queue().epoch).toBeGreaterThan(before.epoch)
  expect(wasReplaced(a.service.current, c.id)).toBe(true)

  expect(c.join(a).value.kind, 'join_cluster keeps the old disk').toBe('alreadyMember')
  const lanes = cluster.network.open(c.self, c.port)
  joinCluster({ lanes, self: c.self, formerId: c.id, seed: a.peer }, () => {})
  cluster.until(() => a.service.current.member(c.id) !== undefined, 'the old disk has returned')
  expect(wasReplaced(a.service.current, c.id), 'a later removal is final').toBe(false)
})

test.each([
  ['stream', 'joinRefused', "the only replica of queue 'q'"],
  ['quorum', 'unavailable', 'too few running replicas'],
])('WIPED-2: a member that a %s queue needs is kept, and can return', (type, kind, text) => {
  const { cluster, a, c, wiped, declare, queue } = three()
  declare(type, type === 'stream' ? 1 : 2)
  c.stop()
  const { error } = wiped.join(a)
  expect(error.kind).toBe(kind)
  expect(error.text ?? error.refusal.advice).toContain(text)
  c.start()
  cluster.until(() => queue().state === 'running', 'the queue runs')
})

test('WIPED-6: an old disk waits while its successor has the only replica of a queue', () => {
  const { cluster, a, c, wiped, declare, queue } = three()
  c.crash()
  wiped.join(a)
  wiped.start()
  cluster.run(1000)
  declare('classic', 1, wiped.id)
  wiped.stop()

  let outcome: unknown
  const lanes = cluster.network.open(c.self, c.port)
  joinCluster({ lanes, self: c.self, formerId: c.id, seed: a.peer }, (result) => {
    outcome = result
  })
  cluster.until(() => outcome !== undefined, 'the join has ended')
  expect(outcome.error?.text).toMatch(/only replica of queue 'q'.*move_queue.*empty directory/)
  expect(queue().leader).toBe(wiped.id)

  expect(Object.assign(cluster.add('c'), { id: 'empty' }).join(a).ok).toBe(true)
  joinCluster({ lanes: cluster.network.open(c.self, c.port), self: c.self, formerId: c.id, seed: a.peer }, () => {})
  cluster.until(() => a.service.current.member(c.id) !== undefined, 'the old disk returns after an empty one')
  expect(queue().state).toBe('running')
})

test('a running member is not replaced', () => {
  const { a, wiped } = three()
  expect(wiped.join(a).error.refusal.advice).toContain('another name')
})

test('no member is replaced before the feature flag is enabled', () => {
  const { a, c, wiped } = three({ featureFlags: FEATURE_FLAG_NAMES.filter((name) => name !== 'warren_0.5.0') })
  c.stop()
  expect(wiped.join(a).error.refusal.advice).toContain('upgrade of the cluster is unfinished')
})

test('WIPED-3: a member that has been down since a forced start is kept', () => {
  const { cluster, a, b, c, wiped } = three()
  for (const node of [a, b, c]) node.stop()
  a.startOver({ forget: [] })
  cluster.run(5000)
  expect(wiped.join(a).error.refusal.advice).toContain('forced start')
})

const MEMBER = { id: 'c', site: 'default', incarnation: 1, returns: 0 }

test.each([
  ['is only down', {}, {}, undefined],
  ['is a standby member', { isStandby: true }, {}, 'refuse'],
  ['is in another site', { site: 'east' }, {}, 'refuse'],
  ['is down during a switchover', {}, { sites: { switchover: {} } }, 'wait'],
  ['was cut off when this lineage began', {}, { apart: ['c'] }, 'refuse'],
  ['may have started a lineage', {}, { parameter: () => possibleSplitRecord(MEMBER) }, 'refuse'],
  ['has returned from a partition', { incarnation: 2 }, { parameter: () => possibleSplitRecord(MEMBER) }, undefined],
  ['has followed a promotion', {}, { sites: { promotions: 1 } }, undefined],
  ['has missed a promotion', { hasMissedPromotion: true }, {}, 'refuse'],
  ['is down while another member is cut off', {}, { apart: ['b'] }, 'wait'],
])('WIPED-3: the member %s', (_, member, changes, kind) => {
  const metadata = { sites: {}, apart: [], lineages: [], queues: () => [], ...changes }
  const replacement = new MemberReplacement(new ScriptedNode({ metadata }).host)
  expect(replacement.obstacle({ ...MEMBER, ...member }, {})?.kind).toBe(kind)
})

test('WIPED-3: no member is replaced while another lineage is running', () => {
  const node = new ScriptedNode({ metadata: { sites: {}, apart: [], lineages: [] } })
  node.facts.isPartitioned = true
  expect(new MemberReplacement(node.host).obstacle(MEMBER, {}).kind).toBe('wait')
})

test('WIPED-2: a replacement waits for an unsynchronised mirror, and scans the queues only once meanwhile', () => {
  const replicas = { leader: 'a', mirrors: ['b', 'c'], syncSet: ['a'], parted: [], quorum: [] }
  const queue = { uid: 1, durable: true, state: 'running', settings: { type: 'classic' }, ...replicas }
  const metadata = { sites: {}, apart: [], lineages: [], queues: vi.fn(() => [queue]), queueByUid: () => queue }
  const replacement = new MemberReplacement(new ScriptedNode({ metadata, members: { c: { running: false } } }).host)
  expect(replacement.obstacle(MEMBER, {}).kind).toBe('wait')
  replacement.tick()
  expect(replacement.obstacle(MEMBER, {}).reason).toContain('sync_queue')
  expect(metadata.queues).toHaveBeenCalledOnce()

  queue.syncSet.push('b')
  expect(replacement.obstacle(MEMBER, {})).toBeUndefined()
})

test('a node that replaced a member on the losing side stops, and can be started in isolation', () => {
  const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
  const [a, b, c, d, e] = cluster.running('a', 'b', 'c', 'd', 'e')
  cluster.restarts = true
  const wiped = Object.assign(cluster.add('c'), { id: 'blank' })
  c.stop()
  cluster.run(1000)
  const cutOff = ({ id }) => {
    cluster.network.cut(a.id, id)
    cluster.network.cut(id, a.id)
  }
  for (const node of [b, d, e]) cutOff(node)
  a.connections = 100
  cluster.run(15_000)
  expect(wiped.join(b).ok).toBe(true)
  cutOff(wiped)
  wiped.start()
  cluster.run(3000)
  cluster.network.heal()
  cluster.until(() => wiped.partition.includes('nameTaken'), 'the node is refused')
  wiped.crash()

  const { incarnation } = wiped
  cluster.network.isolate(wiped.id)
  wiped.startOver({ forget: [] })
  cluster.until(() => wiped.service.current.member(wiped.id)?.incarnation > incarnation, 'the node runs alone')
})

test('WIPED-2: many queues are scanned in slices, and again if another member fails meanwhile', () => {
  const queues = vi.fn(() => Array(25_000).fill({ durable: false }))
  const { host } = new ScriptedNode({ metadata: { sites: {}, apart: [], lineages: [], queues } })
  const runs = vi.fn(() => true)
  const replacement = new MemberReplacement({ ...host, runs })
  const attempt = () => replacement.obstacle(MEMBER, {})?.kind
  expect(attempt()).toBe('scanning')
  runs.mockImplementation((id) => id !== 'b')
  expect(Array.from({ length: 3 }, attempt)).toEqual(['scanning', 'scanning', undefined])
  expect(queues).toHaveBeenCalledTimes(2)
})
