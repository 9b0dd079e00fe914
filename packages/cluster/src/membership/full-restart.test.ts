import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { TestCluster } from '../../test-support/test-cluster.ts'

const QUORUM = { vhost: '/', durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum' }), mirrors: [] }
const DECLARE = { kind: 'declareQueue', autoDelete: false, exclusive: false, serverNamed: false, ...QUORUM }
const POLICY = { kind: 'setPolicy', vhost: '/', name: 'ha', pattern: '', applyTo: 'queues', priority: 0 }
const MIRRORING = { 'ha-mode': 'exactly', 'ha-params': 2, 'ha-promote-on-failure': 'always' }

/** Each of three nodes leads two replicated queues. The chosen nodes have crashed, and are recovering their messages. */
function restarting({ isChosen = (_node) => true, isClassic = false } = {}) {
  const cluster = new TestCluster({ settings: { sliceQueues: 2 } })
  const nodes = cluster.running('a', 'b', 'c')
  if (isClassic) nodes[0].commit({ ...POLICY, definition: JSON.stringify(MIRRORING) })
  const declare = isClassic ? { ...DECLARE, arguments: [] } : DECLARE
  for (const [i, node] of [...nodes, ...nodes].entries()) node.commit({ ...declare, name: `q${i}`, leader: node.id })
  const chosen = nodes.filter(isChosen)
  for (const node of chosen) node.crash()
  const starts = chosen.map((node) => node.boot())
  cluster.until(() => starts.every((started) => started()?.ok), 'the nodes have caught up')

  const leader = cluster.leader().node
  const announce = (node) => {
    node.service.announce(() => {})
    cluster.run(4_000)
  }
  const followers = nodes.filter((node) => node !== leader)
  return { cluster, nodes, leader, followers, announce, metadata: leader.service.metadata }
}

test('RESTART-1, RESTART-2: nodes that start together keep their queues', () => {
  const { cluster, nodes, announce, metadata } = restarting()
  cluster.run(20_000)
  announce(nodes[0])
  expect(metadata.queue('/', 'q0').syncSet, 'the other replicas must compare first').toEqual([nodes[0].id])
  for (const node of nodes.slice(1)) announce(node)

  expect(nodes.map(({ id }) => metadata.leaderCount(id))).toEqual([2, 2, 2])
  for (const queue of metadata.queues())
    expect(queue).toMatchObject({ state: 'running', epoch: 2, syncSet: [queue.leader] })
})

test('RESTART-2: the queues of a node that starts late fail over', () => {
  const { cluster, leader, followers, announce, metadata } = restarting()
  announce(leader)
  announce(followers[0])
  cluster.run(2_000)

  expect(metadata.member(followers[1].id).running).toBe(false)
  expect(metadata.leaderCount(followers[1].id)).toBe(0)
})

test('RESTART-2: restarted nodes are declared down at once while another node serves', () => {
  const { cluster, followers, metadata } = restarting({ isChosen: ({ service }) => !service.isLeader })
  cluster.run(500)
  expect(followers.map(({ id }) => metadata.member(id).running)).toEqual([false, false])
})

test('RESTART-3: clients wait until the last previous incarnation has ended', () => {
  const { nodes, announce } = restarting()
  const waits = nodes.map((node) => {
    announce(node)
    return nodes[0].service.awaitsRestartedMembers
  })
  expect(waits).toEqual([true, true, false])
})

test.each(['012', '021', '102', '120', '201', '210'])(
  'RESTART-1: starts in the order %s promote no empty mirror, although the policy allows that',
  (order) => {
    const { nodes, announce, metadata } = restarting({ isClassic: true })
    for (const position of order) announce(nodes[position])
    expect(Array.from(metadata.queues(), ({ leader }) => leader)).toEqual([...nodes, ...nodes].map(({ id }) => id))
  },
)
