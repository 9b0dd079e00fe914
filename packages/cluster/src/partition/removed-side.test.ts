// Removing a node is final: a side never joins a side that it has removed (decision 0018).

import { describe, expect, test } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../test-support/test-cluster.ts'
import { REJOIN, SIDE } from '../protocol/partition-messages.ts'
import { encodeJson } from '../protocol/request-type.ts'

const MEETING_MS = 25_000 // A leader with the lower lineage compares the sides twice in this time.

const lineageOf = (node: TestNode) => node.service.status().lineage

function cut(cluster: TestCluster, one: TestNode, other: TestNode): void {
  cluster.network.cut(one.id, other.id)
  cluster.network.cut(other.id, one.id)
}

function forget(cluster: TestCluster, by: TestNode, { id }: TestNode): void {
  cluster.until(() => by.service.current.member(id)?.running === false, 'the node is down')
  by.service.forget(id, () => undefined)
  cluster.until(() => by.service.current.member(id) === undefined, 'the node is removed')
}

function addNode(cluster: TestCluster, seed: TestNode, otherSide: TestNode): TestNode {
  const node = cluster.add('new')
  expect(node.join(seed).ok).toBe(true)
  cut(cluster, node, otherSide)
  node.start()
  cluster.run(3000)
  return node
}

function meet(cluster: TestCluster): void {
  cluster.network.heal()
  cluster.run(MEETING_MS)
}

function expectUndisturbed(...nodes: TestNode[]): void {
  for (const node of nodes) {
    for (const event of ['superseded', 'removed', 'inconsistentCluster']) expect(node.partition).not.toContain(event)
    expect(node.commit(addVhost(node.name)).ok).toBe(true)
  }
}

describe.each(['higher', 'lower'])('the side with more clients has the %s lineage', (order) => {
  function twoSides() {
    const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
    const [a, b] = cluster.running('a', 'b')
    return split(cluster, a, b)
  }

  function twoSidesAndStoppedNode() {
    const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
    const [a, b] = cluster.running('a', 'b')
    const stopped = cluster.add('stopped')
    expect(stopped.join(a, 'ram').ok).toBe(true)
    stopped.start()
    stopped.stop()
    cluster.run(1000)
    return { ...split(cluster, a, b), stopped }
  }

  function split(cluster: TestCluster, a: TestNode, b: TestNode) {
    cut(cluster, a, b)
    cluster.until(() => lineageOf(a) !== 0 && lineageOf(b) !== 0, 'both continue alone')
    const isFirstHigher = lineageOf(a) > lineageOf(b)
    const [busy, idle] = isFirstHigher === (order === 'higher') ? [a, b] : [b, a]
    busy.connections = 9
    return { cluster, busy, idle }
  }

  function separated() {
    const sides = twoSides()
    forget(sides.cluster, sides.idle, sides.busy)
    meet(sides.cluster)
    return sides
  }

  test('a removed side that wins logs once and keeps serving, also when it has fewer clients later', () => {
    const { cluster, busy, idle } = separated()
    idle.connections = 20
    meet(cluster)
    expectUndisturbed(busy, idle)
    expect(busy.loggedErrors).toEqual([expect.stringContaining('continuing as a separate cluster')])
  })

  test('a removed side that loses stops', () => {
    const { cluster, busy, idle } = twoSides()
    forget(cluster, busy, idle)
    meet(cluster)
    expect(idle.partition).toContain('removed')
    expect(idle.partition).not.toContain('superseded')
    expectUndisturbed(busy)
  })

  test('a removed node is refused when it restarts, and joins again after a reset', () => {
    const { cluster, busy, idle } = separated()
    busy.crash()
    busy.startOver()
    cluster.until(() => busy.partition.includes('inconsistentCluster'), 'the start is refused')
    busy.stop()
    busy.disk.wipe()
    expect(busy.join(idle).ok).toBe(true)
    busy.start()
    expect(lineageOf(busy)).toBe(lineageOf(idle))
    expectUndisturbed(idle)
  })

  test('sides that have removed each other both restart', () => {
    const { cluster, busy, idle } = separated()
    forget(cluster, busy, idle)
    for (const node of [busy, idle]) {
      node.crash()
      node.startOver()
      meet(cluster)
    }
    expectUndisturbed(busy, idle)
  })

  test.each([false, true])('a node that restarts without a quorum waits for its own side (mutual: %s)', (isMutual) => {
    const { cluster, busy, idle } = separated()
    const added = addNode(cluster, idle, busy)
    if (isMutual) forget(cluster, busy, idle)
    for (const node of [added, idle]) node.crash()
    for (const node of [idle, added]) {
      node.startOver()
      meet(cluster)
    }
    expectUndisturbed(busy, idle, added)
  })

  test('a node that joined the removed side does not undo the removal', () => {
    const { cluster, busy, idle } = twoSides()
    const added = addNode(cluster, busy, idle)
    forget(cluster, idle, busy)
    meet(cluster)
    expectUndisturbed(busy, idle, added)
  })

  test('a side on which only an unknown node runs is joined', () => {
    const { cluster, busy, idle } = twoSides()
    const added = addNode(cluster, busy, idle)
    added.connections = 9
    busy.stop()
    meet(cluster)
    expect(lineageOf(idle)).toBe(lineageOf(added))
  })

  test('the sides are compared again when a member of the other side follows the removed side', () => {
    const { cluster, busy, idle, stopped } = twoSidesAndStoppedNode()
    forget(cluster, idle, busy)
    meet(cluster)
    busy.connections = 0
    idle.connections = 20
    cut(cluster, stopped, idle)
    stopped.startOver()
    cluster.until(() => lineageOf(stopped) === lineageOf(busy), 'the node follows the removed side')
    meet(cluster)
    expectUndisturbed(idle)
    expect(lineageOf(stopped)).toBe(lineageOf(idle))
  })

  /** Both sides list the ram node, which follows `busy`. `idle` has one disc node left, so it records no change. */
  function sharedNodeAndForgottenChange() {
    const { cluster, busy, idle, stopped } = twoSidesAndStoppedNode()
    cut(cluster, stopped, idle)
    stopped.startOver()
    cluster.until(() => lineageOf(stopped) === lineageOf(busy), 'the node follows the removed side')
    forget(cluster, idle, busy)
    expect(idle.commit({ kind: 'deleteUser', name: 'guest' }).ok).toBe(true)
    return { cluster, busy, idle, shared: stopped }
  }

  test('a side that has forgotten a change stays separate although the sides share a node (MERGE-1)', () => {
    const { cluster, busy, idle } = sharedNodeAndForgottenChange()
    meet(cluster)
    idle.connections = 20
    meet(cluster)
    expect(idle.loggedErrors).toEqual([expect.stringContaining('cannot be merged without losing changes')])
    idle.connections = 0
    idle.crash()
    idle.startOver()
    meet(cluster)
    expectUndisturbed(busy, idle)
    expect(idle.service.current.user('guest')).toBeUndefined()
  })

  test('a side that has forgotten a change does not join an older version, which sends no lineages', () => {
    const { cluster, busy, idle, shared } = sharedNodeAndForgottenChange()
    const value = encodeJson({ kind: 'come', lineage: lineageOf(busy), members: [busy.peer, idle.peer, shared.peer] })
    for (const { service } of [busy, shared])
      service.handle(REJOIN.name, (_from, _body, answer) => answer({ ok: true, value }))
    meet(cluster)
    expectUndisturbed(busy, idle)
  })

  test('removing a stopped node does not prevent joining a side on which only an unknown node runs', () => {
    const { cluster, busy, idle, stopped } = twoSidesAndStoppedNode()
    const added = addNode(cluster, busy, idle)
    added.connections = 9
    forget(cluster, idle, stopped)
    busy.stop()
    const winner = lineageOf(added)
    meet(cluster)
    expect([lineageOf(idle), lineageOf(added)]).toEqual([winner, winner])
  })

  test('a removed side is not joined while its removed node is stopped', () => {
    const { cluster, busy, idle } = twoSides()
    const added = addNode(cluster, busy, idle)
    added.connections = 9
    forget(cluster, idle, busy)
    busy.stop()
    meet(cluster)
    expectUndisturbed(idle, added)
  })

  test('a side that refuses to rejoin logs once', () => {
    const { idle } = separated()
    expect(idle.loggedWarnings.filter((text) => text.includes('refusing to rejoin'))).toHaveLength(1)
  })

  test('after a mutual removal, a follower ignores a denial that arrives before any heartbeat', () => {
    const { cluster, busy, idle, stopped: follower } = twoSidesAndStoppedNode()
    cut(cluster, follower, busy)
    follower.startOver()
    cluster.run(5000)
    forget(cluster, idle, busy)
    meet(cluster)
    for (const node of [idle, follower]) forget(cluster, busy, node)
    expect(idle.service.current.member(follower.id)?.running).toBe(true)
    cluster.network.loses = (from) => from === busy.id
    cut(cluster, follower, idle)
    cluster.run(10_000)
    expect(follower.partition).not.toContain('removed')
  })

  test.each([false, true])('a node starts although it replays a removal late (mutual: %s)', (isMutual) => {
    const { cluster, busy, idle } = twoSides()
    forget(cluster, idle, busy)
    if (isMutual) forget(cluster, busy, idle)
    idle.crash()
    idle.contacts = [busy.peer]
    idle.disk.syncMs = 800
    idle.startOver()
    meet(cluster)
    expectUndisturbed(idle)
  })

  test('a removed side of an older version, which sends no member list, is not joined', () => {
    const { cluster, busy, idle } = twoSides()
    const side = { lineage: lineageOf(busy), leader: busy.id, connections: 9, nodes: 1, firstName: busy.name }
    busy.service.handle(SIDE.name, (_from, _payload, answer) => answer({ ok: true, value: encodeJson(side) }))
    forget(cluster, idle, busy)
    meet(cluster)
    expectUndisturbed(idle)
  })
})

function forceMinority(removedCount: number) {
  const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
  const [forced, ...majority] = cluster.running('a', 'b', 'c', 'd', 'e')
  for (const node of majority) cut(cluster, forced, node)
  forced.crash()
  forced.startOver({ forget: majority.slice(0, removedCount).map(({ id }) => id) })
  cluster.run(15_000)
  meet(cluster)
  return { cluster, forced, majority }
}

test('a majority that a forced node has removed keeps serving, also after its leader crashes', () => {
  const { cluster, forced, majority } = forceMinority(4)
  const followers = majority.filter(({ service }) => !service.isLeader)
  majority.find(({ service }) => service.isLeader)?.crash()
  meet(cluster)
  expectUndisturbed(forced, ...followers)
})

test('a side that has removed only some nodes of the winning side joins it', () => {
  const { forced, majority } = forceMinority(3)
  expect(lineageOf(forced)).toBe(lineageOf(majority[0]))
  expectUndisturbed(...majority)
})

test('a removed node is refused by a contact that joined a later lineage after the node stopped', () => {
  const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
  const [a, removed] = cluster.running('a', 'b')
  removed.crash()
  forget(cluster, a, removed)
  const added = addNode(cluster, a, removed)
  a.stop()
  cluster.network.heal()
  removed.contacts = [added.peer]
  removed.startOver()
  cluster.run(MEETING_MS)
  expect(removed.partition).toContain('inconsistentCluster')
})
