import { expect, test } from 'vitest'
import { TestCluster } from '../test-support/test-cluster.ts'

test.each([
  ['its log', ['raft', 'heartbeat']],
  ['the heartbeats', ['heartbeat']],
])('a node whose own messages are lost learns from %s that it is declared down', (_, received) => {
  const cluster = new TestCluster()
  const [a, b, c] = cluster.running('a', 'b', 'c')
  const { listener } = c.lanes
  const onMessage = (peer, message) => received.includes(message.kind) && listener.onMessage(peer, message)
  c.lanes.listener = { ...listener, onMessage }
  for (const other of [a, b]) cluster.network.cut(c.id, other.id)
  cluster.until(() => !a.service.current.member(c.id).running, 'c is declared down')
  cluster.run(500)

  expect(c.service.current.member(c.id).running).toBe(!received.includes('raft'))
  expect(c.service.status()).toMatchObject({ isDeclaredDown: true, isPaused: false })
  expect(a.service.status().isDeclaredDown).toBe(false)
})

test.each([
  ['an election', (_cluster, [a]) => a.crash()],
  ['the loss of one link', (cluster, [, b, c]) => cluster.network.cut(c.id, b.id)],
])('%s does not make a node count as declared down', (_, fail) => {
  const cluster = new TestCluster()
  const nodes = cluster.running('a', 'b', 'c')
  fail(cluster, nodes)
  for (let elapsedMs = 0; elapsedMs < 10_000; elapsedMs += 50) {
    cluster.run(50)
    expect(nodes[2].service.status().isDeclaredDown).toBe(false)
  }
})
