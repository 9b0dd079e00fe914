import { FEATURE_FLAG_NAMES } from '@warren/model'
import { expect, onTestFinished, test, vi } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../../test-support/test-cluster.ts'
import type { ControlMessage } from '../../interfaces/control.ts'
import { LeaseBook } from './lease-book.ts'

/** Of these tests: two heartbeats. */
const LEASE_MS = 1000
type Three = readonly [TestNode, TestNode, TestNode]

/** The leader, and two who follow it. */
function threeNodes(options: ConstructorParameters<typeof TestCluster>[0] = {}): {
  readonly cluster: TestCluster
  readonly nodes: Three
} {
  const cluster = new TestCluster(options)
  const nodes = cluster
    .running('a', 'b', 'c')
    .toSorted((x, y) => Number(y.service.isLeader) - Number(x.service.isLeader))
  return { cluster, nodes: nodes as unknown as Three }
}

function shows(node: TestNode, vhost: string): boolean {
  return node.service.current.vhost(vhost as never) !== undefined
}

function mayServe({ cluster }: { readonly cluster: TestCluster }, node: TestNode): boolean {
  return node.service.mayServe(cluster.time.nowMs())
}

function isAppend(message: ControlMessage): boolean {
  return message.kind === 'raft' && message.message.kind === 'appendEntries'
}

test('whoever is told of a change is told when every node shows it (VISIBLE-1)', () => {
  const { cluster, nodes } = threeNodes()
  for (const [i, proposer] of nodes.entries()) {
    const name = `v${i}`
    const outcome = proposer.propose(addVhost(name))
    cluster.until(() => outcome() !== undefined, 'an outcome')
    expect(outcome()?.ok).toBe(true)
    expect(nodes.map((node) => shows(node, name))).toEqual([true, true, true])
  }
})

test('a node that gets nothing holds answers up until it may not serve any more (VISIBLE-2)', () => {
  const test = threeNodes()
  const { cluster, nodes } = test
  const [leader, proposer, deaf] = nodes
  cluster.network.loses = (_from, to, message) => to === deaf.id && isAppend(message)
  const startMs = cluster.time.nowMs()
  const outcome = proposer.propose(addVhost('late'))
  cluster.until(() => outcome() !== undefined || !mayServe(test, deaf), 'it may not serve')
  expect([outcome(), shows(deaf, 'late')]).toEqual([undefined, false])
  cluster.until(() => outcome() !== undefined, 'an outcome')
  expect(outcome()?.ok).toBe(true)
  expect(cluster.time.nowMs() - startMs).toBeLessThan(2 * LEASE_MS)
  expect([leader, proposer].every((node) => mayServe(test, node))).toBe(true)
  cluster.network.loses = () => false
  cluster.until(() => mayServe(test, deaf), 'it serves again')
  expect(shows(deaf, 'late')).toBe(true)
})

test('a node that is killed holds answers up for no longer than it takes to notice that', () => {
  const { cluster, nodes } = threeNodes()
  nodes[2].crash()
  const startMs = cluster.time.nowMs()
  expect(nodes[1].commit(addVhost('soon')).ok).toBe(true)
  expect(cluster.time.nowMs() - startMs).toBeLessThan(300)
})

test('a change outlives its leader, and is answered when the next one knows that all show it', () => {
  const { cluster, nodes } = threeNodes()
  const [leader, proposer, other] = nodes
  cluster.network.loses = (_from, _to, message) => message.kind === 'seen'
  const outcome = proposer.propose(addVhost('left'))
  cluster.until(() => shows(proposer, 'left'), 'it is applied')
  leader.crash()
  cluster.network.loses = () => false
  cluster.until(() => outcome() !== undefined, 'an outcome')
  expect(outcome()?.ok).toBe(true)
  expect(shows(other, 'left')).toBe(true)
})

test('a new leader answers nothing while a node that it cannot reach may serve by word of the one before', () => {
  const test = threeNodes()
  const { cluster, nodes } = test
  const [leader, next, cutOff] = nodes
  cluster.network.cut(next.id, cutOff.id)
  cluster.network.cut(cutOff.id, next.id)
  leader.crash()
  const outcome = next.propose(addVhost('new'))
  cluster.until(() => outcome() !== undefined || !mayServe(test, cutOff), 'its lease ends')
  expect(outcome()).toBeUndefined()
})

test('of two disc nodes each may serve when the link between them is cut: nothing is decided without either', () => {
  const cluster = new TestCluster({ handling: { kind: 'ignore' } })
  const nodes = cluster.running('a', 'b')
  cluster.network.isolate((nodes[0] as TestNode).id)
  for (let ms = 0; ms < 4 * LEASE_MS; ms += 50) {
    cluster.run(50)
    expect(nodes.map((node) => mayServe({ cluster }, node))).toEqual([true, true])
  }
})

test('who has not been heard of for the length of a lease does not serve before it has paused (VISIBLE-2)', () => {
  const test = threeNodes({ handling: { kind: 'pauseMinority' } })
  const { cluster, nodes } = test
  const [, , cutOff] = nodes
  cluster.network.isolate(cutOff.id)
  cluster.run(LEASE_MS + 50)
  expect(mayServe(test, cutOff)).toBe(false)
  expect(cutOff.partition).toEqual([])
  cluster.until(() => cutOff.partition.includes('paused'), 'it pauses')
  expect(mayServe(test, cutOff)).toBe(true) // Its clients' farewells.
})

test('an answer that rests on what is there already waits until everybody shows it', () => {
  const { cluster, nodes } = threeNodes()
  const [, proposer, deaf] = nodes
  cluster.network.loses = (_from, to, message) => to === deaf.id && isAppend(message)
  proposer.propose(addVhost('there'))
  cluster.until(() => shows(proposer, 'there'), 'it is applied')
  const seen: unknown[] = []
  proposer.service.whenVisible((error) => seen.push(error))
  cluster.run(100)
  expect(seen).toEqual([])
  cluster.network.loses = () => false
  cluster.until(() => seen.length > 0, 'it is seen')
  expect([seen, shows(deaf, 'there')]).toEqual([[undefined], true])
})

test('while a member may be of older software nobody is waited for', () => {
  const { cluster, nodes } = threeNodes({
    featureFlags: FEATURE_FLAG_NAMES.filter((name) => name !== 'seen_changes'),
  })
  const [leader, , deaf] = nodes
  cluster.network.loses = (_from, to, message) => to === deaf.id && isAppend(message)
  const outcome = leader.propose(addVhost('at once'))
  cluster.run(50)
  expect(outcome()?.ok).toBe(true)
  expect([shows(deaf, 'at once'), mayServe({ cluster }, deaf)]).toEqual([false, true])
})

test('an unreachable member is declared down only when its lease has ended (VISIBLE-5)', () => {
  const { cluster, nodes } = threeNodes()
  const [leader, , cutOff] = nodes
  const isRunning = () => leader.service.current.member(cutOff.id)?.running
  // A lease is normally shorter than the time until a node counts as unreachable.
  const isLeased = vi.spyOn(LeaseBook.prototype, 'isLeased').mockReturnValue(true)
  onTestFinished(() => isLeased.mockRestore())
  cluster.network.isolate(cutOff.id)
  cluster.run(10_000)
  expect(isRunning()).toBe(true)
  isLeased.mockRestore()
  cluster.run(2_000)
  expect(isRunning()).toBe(false)
})
