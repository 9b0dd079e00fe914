import { expect, test } from 'vitest'
import { TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

/** `phaseMs` moves the fault relative to the heartbeats. */
function start(phaseMs: number) {
  const cluster = new TestCluster({ seed: phaseMs })
  const nodes = cluster.running('a', 'b', 'c')
  cluster.run(phaseMs)
  const isolated: TestNode[] = []
  for (const node of nodes) node.service.onIsolated(() => isolated.push(node))
  const inRole = (isLeader: boolean) => nodes.find(({ service }) => service.isLeader === isLeader) as TestNode // Three voters have both.
  return { cluster, nodes, isolated, inRole }
}

const PHASES_MS = [0, 70, 140, 210, 280, 350, 420, 490]

test.each(PHASES_MS.flatMap((phaseMs) => [true, false].map((isLeader) => ({ phaseMs, isLeader }))))(
  'a cut-off node notices it before it is declared down (leader: $isLeader, phase $phaseMs)',
  ({ phaseMs, isLeader }) => {
    const { cluster, nodes, isolated, inRole } = start(phaseMs)
    const cutOff = inRole(isLeader)
    cluster.network.isolate(cutOff.id)
    const isDown = () => nodes.some(({ service }) => service.current.member(cutOff.id)?.running === false)
    cluster.until(() => isolated.length > 0, 'the node is isolated')
    cluster.run(100)
    expect(isDown()).toBe(false)
    cluster.until(isDown, 'the node is down')
    cluster.run(5_000)
    expect(isolated.map(({ name }) => name)).toEqual([cutOff.name])
  },
)

test('a broken link between two nodes isolates neither', () => {
  const { cluster, isolated, inRole } = start(0)
  const [leader, follower] = [inRole(true), inRole(false)]
  cluster.network.cut(leader.id, follower.id)
  cluster.network.cut(follower.id, leader.id)
  cluster.run(10_000)
  expect(isolated).toHaveLength(0)
})

test.each([0, 1].flatMap((at) => ['stop', 'crash', 'cut'].map((fault) => ({ at, fault }))))(
  'of two nodes, only one that has lost the tie-breaker is isolated ($fault of node $at)',
  ({ at, fault }) => {
    const cluster = new TestCluster()
    const nodes = cluster.running('a', 'b')
    const [lost, survivor] = [nodes[at], nodes[1 - at]] as [TestNode, TestNode] // Both exist.
    let isIsolated = false
    survivor.service.onIsolated(() => {
      isIsolated = true
    })
    if (fault === 'stop') lost.stop()
    else if (fault === 'crash') lost.crash()
    else cluster.network.isolate(lost.id)
    cluster.run(10_000)
    expect(isIsolated).toBe(fault === 'cut' && at === 0)
  },
)

test.each(PHASES_MS)(
  'a survivor that stalls for 1 s after the leader crashed isolates no node (phase %d)',
  (phaseMs) => {
    const { cluster, isolated, inRole } = start(phaseMs)
    const [leader, slow] = [inRole(true), inRole(false)]
    leader.crash()
    cluster.network.isolate(slow.id)
    cluster.run(1_000)
    cluster.network.heal()
    cluster.run(10_000)
    expect(isolated.filter((node) => node !== leader).map(({ name }) => name)).toEqual([])
  },
)

test('a node that is cut off from the only other survivor is isolated, because the crashed node may return', () => {
  const { cluster, isolated, inRole } = start(0)
  const [leader, cutOff] = [inRole(true), inRole(false)]
  leader.crash()
  cluster.network.isolate(cutOff.id)
  cluster.run(3_000)
  expect(isolated.includes(cutOff)).toBe(true)
})
