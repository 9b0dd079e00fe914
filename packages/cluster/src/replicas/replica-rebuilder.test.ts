import { expect, test, vi } from 'vitest'
import { TestCluster } from '../../test-support/test-cluster.ts'

const SLOW_TICKS = { tickMs: 200, heartbeatMs: 1000 }

function withQueue(rebuild, size = 3) {
  const cluster = new TestCluster({ settings: SLOW_TICKS })
  cluster.rebuild = rebuild
  const nodes = cluster.running('a', 'b', 'c', 'd')
  const table = [
    { name: 'x-queue-type', value: { type: 'longstr', value: 'quorum' } },
    { name: 'x-quorum-initial-group-size', value: { type: 'long', value: size } },
  ]
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  const [first] = nodes
  first.commit({
    kind: 'declareQueue',
    vhost: '/',
    name: 'q',
    ...flags,
    arguments: table,
    leader: first.id,
    mirrors: [],
  })
  return { cluster, nodes, queue: () => first.service.current.queue('/', 'q') }
}

test('a replica is rebuilt only after its node has been down for the whole time', () => {
  const { cluster, nodes, queue } = withQueue({ afterMs: 8000 })
  const [, , c, d] = nodes
  c.stop()
  cluster.run(5000)
  c.start()
  c.stop()
  cluster.run(5000)
  expect(queue().move).toBeUndefined()
  cluster.run(5000)
  expect(queue().move).toEqual({ from: c.id, to: d.id })
})

test('no repair is evaluated for a queue that has a replica on every running node', () => {
  const { cluster, nodes } = withQueue({ afterMs: 1000, targetGroupSize: 5 }, 4)
  nodes[3].stop()
  const evaluate = vi.spyOn(cluster.leader().node.service.current, 'evaluate')
  cluster.run(3000)
  expect(evaluate.mock.calls.filter(([{ kind }]) => /Replica/.test(kind))).toEqual([])
})

test('a quorum queue grows to the configured target group size', () => {
  const { cluster, queue } = withQueue({ targetGroupSize: 3 }, 1)
  cluster.run(3000)
  expect(queue().mirrors).toHaveLength(2)
})

test('a restart changes or removes the labels', () => {
  const cluster = new TestCluster({ settings: SLOW_TICKS })
  const [node] = cluster.running('a')
  const restartWith = (labels) => {
    node.stop()
    node.labels = labels
    node.start()
  }
  const member = () => node.service.current.member(node.id)
  restartWith({ zone: 'x', machine: 'm' })
  expect(member()).toMatchObject({ zone: 'x', machine: 'm' })
  restartWith({ zone: 'y' })
  expect(member()).toMatchObject({ zone: 'y', machine: undefined })
})

test('the voters are all disc nodes and no ram node, as the reports on zones assume', () => {
  const cluster = new TestCluster({ settings: SLOW_TICKS })
  const disc = cluster.running('a', 'b', 'c', 'd', 'e', 'f')
  const ram = cluster.add('g')
  ram.join(disc[0], 'ram')
  ram.start()
  cluster.run(2000)
  expect(cluster.leader().voters().toSorted()).toEqual(disc.map(({ id }) => id))
})

test.each([
  ['gets its replica back', { willRejoin: true }, 3, 3],
  ['gets its replica back, and adds none that an operator has removed', { willRejoin: true }, 2, 2],
  ['gets no replica after a reset', {}, 3, 2],
])('a node that leaves and joins again %s (WIPED-4)', (_, intent, sizeBefore, sizeAfter) => {
  const { cluster, nodes, queue } = withQueue({})
  const [a, b, c] = nodes
  if (sizeBefore === 2) a.commit({ kind: 'removeReplica', uid: queue().uid, node: c.id })
  b.contacts = nodes.map(({ peer }) => peer)
  b.stop()

  expect(b.leave(intent).ok).toBe(true)
  cluster.run(3000)
  expect(1 + queue().mirrors.length, 'no other node takes the replica').toBe(sizeBefore - 1)
  b.join(a, 'ram')
  b.start()
  cluster.run(5000)

  expect(1 + queue().mirrors.length).toBe(sizeAfter)
})
