/** Three nodes with so many queues that a command about a node takes longer than every timeout. */
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { addVhost, TestCluster } from '../../test-support/test-cluster.ts'
import { DEFAULT_CLUSTER_SETTINGS } from '../interfaces/metadata-access.ts'
import { endOfHistory } from './recovered-node.ts'

const QUEUE_COUNT = 60
const SLICE_QUEUES = 2
const TURN_MS = 200
const LEASE_MS = 2 * DEFAULT_CLUSTER_SETTINGS.heartbeatMs
const QUORUM = { vhost: '/', durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum' }), mirrors: [] }

/** The first node has crashed, and `follower` has applied the first slice of that. */
function failing(turnMs = TURN_MS) {
  const cluster = new TestCluster({ settings: { sliceQueues: SLICE_QUEUES } })
  const [victim, ...survivors] = cluster.running('a', 'b', 'c')
  const plain = { kind: 'declareQueue', autoDelete: false, exclusive: false, serverNamed: false }
  for (let i = 0; i < QUEUE_COUNT; i += 1) victim.commit({ ...plain, ...QUORUM, name: `q${i}`, leader: victim.id })

  const { time } = cluster
  const isUnfinished = ({ service }) => service.current.unfinished !== undefined
  time.soon = (callback) => void time.after(survivors.some(isUnfinished) ? turnMs : 0, callback)
  for (const node of survivors) node.events.length = 0
  victim.crash()
  cluster.until(() => survivors.every(isUnfinished), 'the failover begins')
  return { cluster, victim, survivors, follower: survivors.find(({ service }) => !service.isLeader) }
}

test('DRIVER-11: a turn applies one slice, and no other node is declared down', () => {
  const { cluster, victim, survivors, follower } = failing()
  const changesByTurn = new Map()
  follower.service.onEvents(({ length }) => {
    const nowMs = cluster.time.nowMs()
    changesByTurn.set(nowMs, (changesByTurn.get(nowMs) ?? 0) + length)
  })
  cluster.run(30_000)

  expect(Math.max(...changesByTurn.values())).toBe(SLICE_QUEUES)
  for (const { service, events } of survivors) {
    expect(service.current.leaderCount(victim.id)).toBe(0)
    expect(events.filter((kind) => kind === 'nodeDown')).toHaveLength(1)
  }
})

test('DRIVER-11: the Raft leader keeps its followers during the slices', () => {
  const { cluster, survivors } = failing(TURN_MS / 4)
  const leader = survivors.find(({ service }) => service.isLeader)
  const { term } = leader.service.status()
  cluster.run(30_000)
  expect(leader.service.status().term).toBe(term)
})

test('VISIBLE-6: the nodes keep serving their clients during the slices', () => {
  const { cluster, survivors } = failing(TURN_MS / 4)
  const isUnfinished = ({ service }) => service.current.unfinished !== undefined
  const isCurrent = ({ service }) => service.isCurrent(cluster.time.nowMs())
  const beganMs = cluster.time.nowMs()
  cluster.until(() => !survivors.some(isUnfinished) || !survivors.every(isCurrent), 'the last slice')

  expect(survivors.map(isUnfinished)).toEqual([false, false])
  expect(cluster.time.nowMs() - beganMs, 'longer than two leases').toBeGreaterThan(2 * LEASE_MS)
})

test('VISIBLE-6: a follower whose lease has ended gets a new one before the last slice', () => {
  const { cluster, follower } = failing(TURN_MS / 2)
  const isCurrent = () => follower.service.isCurrent(cluster.time.nowMs())
  cluster.network.loses = (_from, _to, message) => message.kind === 'applied'
  cluster.run(2 * LEASE_MS)
  expect(isCurrent()).toBe(false)

  cluster.network.loses = () => false
  cluster.until(isCurrent, 'the follower has a lease')
  expect(follower.service.current.unfinished).toBeDefined()
})

test('VISIBLE-6: a leader that is cut off during the slices loses its lease, and so does its follower', () => {
  const { cluster, survivors, follower } = failing(TURN_MS / 4)
  cluster.run(LEASE_MS)
  cluster.network.isolate(follower.id)
  cluster.run(LEASE_MS)

  expect(follower.service.current.unfinished).toBeDefined()
  expect(survivors.map(({ service }) => service.isCurrent(cluster.time.nowMs()))).toEqual([false, false])
})

test('SLICED-3: a barrier and a proposal wait for the last slice, beyond their usual deadline', () => {
  const { cluster, victim, follower } = failing()
  const metadata = follower.service.current
  expect(follower.service.status().appliedIndex).toBe(metadata.unfinished.index - 1)
  const [beganMs, barrier, outcome] = [cluster.time.nowMs(), follower.barrier(), follower.propose(addVhost('late'))]
  cluster.until(() => barrier() !== undefined || outcome() !== undefined, 'a response')

  expect(cluster.time.nowMs() - beganMs).toBeGreaterThan(DEFAULT_CLUSTER_SETTINGS.deadlineMs)
  expect(metadata.leaderCount(victim.id)).toBe(0)
  cluster.run(5_000)
  expect(barrier()).toEqual({ error: undefined })
  expect(outcome()).toMatchObject({ ok: true })
})

test('the metadata of a node that stops between two slices has the whole command', () => {
  const { victim, follower } = failing()
  follower.stop()
  expect(follower.service.current.leaderCount(victim.id)).toBe(0)
})

test('the end of a losing history has the whole command', () => {
  const { victim, follower } = failing()
  const { service, disk } = follower
  expect(endOfHistory(service.current, service.status().appliedIndex, disk.recover()).leaderCount(victim.id)).toBe(0)
})
