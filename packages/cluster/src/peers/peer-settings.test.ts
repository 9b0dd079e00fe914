import { possibleSplits } from '@warren/model'
import { expect, test } from 'vitest'
import { addVhost, TestCluster } from '../../test-support/test-cluster.ts'

const SHORT = { settings: { heartbeatMs: 500 } }
const LONG = { settings: { heartbeatMs: 4_000 } }

function restart(node, overrides) {
  node.stop()
  node.overrides = overrides
  node.start()
}

/** Fails if a change succeeds while the cut-off node still serves without it. */
function expectFenced(cluster, proposer, cutOff) {
  expect(proposer.commit(addVhost('changed')).ok).toBe(true)
  expect(cutOff.service.isCurrent(cluster.time.nowMs()), 'the lease of the cut-off node').toBe(false)
}

test.each([
  ['raised', SHORT, LONG],
  ['lowered', LONG, SHORT],
])('MIXED-1: no healthy node is suspected while net_ticktime is %s node by node', (_, before, after) => {
  const cluster = new TestCluster(before)
  const nodes = cluster.running('a', 'b', 'c')
  for (const node of nodes) {
    restart(node, after)
    for (const { loggedWarnings } of nodes) loggedWarnings.length = 0
    cluster.run(9_000)
    expect(nodes.flatMap(({ loggedWarnings }) => loggedWarnings)).toEqual([])
  }
  for (const { service } of nodes) expect(service.timing.settings.shortestMs).toBe(after.settings.heartbeatMs)
})

test('MIXED-2: a cut-off node with a longer net_ticktime has no longer lease', () => {
  const cluster = new TestCluster(SHORT)
  const [a, , c] = cluster.running('a', 'b', 'c')
  restart(c, LONG)
  cluster.run(2_000)
  cluster.network.isolate(c.id)
  cluster.run(1_000)
  expect(c.service.isCurrent(cluster.time.nowMs())).toBe(false)
  expectFenced(cluster, a, c)
})

test.each([
  ['one node restarts', 1, SHORT],
  ['the majority restarts', 2, { ...SHORT, formerHeartbeatMs: 4_000 }],
])('MIXED-3: a long lease is awaited after %s with a lower net_ticktime', (_, count, overrides) => {
  const cluster = new TestCluster(LONG)
  const [a, b, c] = cluster.running('a', 'b', 'c')
  cluster.run(2_000)
  cluster.network.isolate(c.id)
  for (const node of [a, b].slice(0, count)) node.crash()
  for (const node of [a, b].slice(0, count)) {
    node.overrides = overrides
    node.startOver()
  }
  cluster.run(3_000)
  expectFenced(cluster, a, c)
})

test('MIXED-1: no healthy node is suspected while the running nodes change their timeout', () => {
  const cluster = new TestCluster(LONG)
  const nodes = cluster.running('a', 'b', 'c')
  for (const { loggedWarnings } of nodes) loggedWarnings.length = 0
  for (const { settings } of [SHORT, LONG]) {
    for (const { service } of nodes) {
      service.timing.setHeartbeatMs(settings.heartbeatMs)
      cluster.run(9_000)
    }
    for (const { service } of nodes) expect(service.timing.settings.shortestMs).toBe(settings.heartbeatMs)
  }
  expect(nodes.flatMap(({ loggedWarnings }) => loggedWarnings)).toEqual([])
})

test('MIXED-3: a long lease is awaited after the running nodes have lowered their timeout', () => {
  const cluster = new TestCluster(LONG)
  const nodes = cluster.running('a', 'b', 'c')
  cluster.run(2_000)
  const cutOff = cluster.leader().node
  const others = nodes.filter((node) => node !== cutOff)
  cluster.network.isolate(cutOff.id)
  for (const { service } of others) service.timing.setHeartbeatMs(SHORT.settings.heartbeatMs)
  cluster.run(3_000)
  expectFenced(cluster, others[0], cutOff)
})

test('MIXED-4: a majority with pause_minority allows for a node that continues alone', () => {
  const cluster = new TestCluster({ handling: { kind: 'pauseMinority' } })
  const [a, , c] = cluster.running('a', 'b', 'c')
  restart(c, { partitionHandling: { kind: 'autoheal' } })
  cluster.until(() => a.service.current.member(c.id).running, 'c is up')
  expect(a.service.timing.settings.mayPeerStartLineage).toBe(true)
  cluster.network.isolate(c.id)
  cluster.until(() => !a.service.current.member(c.id).running, 'c is down')
  expect(possibleSplits(a.service.current).isOngoing).toBe(true)
})

test('only the node with the wrong clock reports an offset, until the clock is corrected', () => {
  const cluster = new TestCluster()
  const nodes = cluster.running('a', 'b', 'c')
  const seconds = () => nodes.map(({ service }) => Math.round(service.timing.clockAheadMs / 1000))
  let errorMs = -7_200_000
  restart(nodes[2], { clock: { nowMs: () => cluster.time.nowMs(), wallMs: () => cluster.time.wallMs() + errorMs } })
  cluster.run(1_000)
  expect(seconds()).toEqual([0, 0, -7_200])
  errorMs = 0
  cluster.run(1_000)
  expect(seconds()).toEqual([0, 0, 0])
})
