import { plainToTable } from '@warren/codec'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import {
  allFlagsExcept,
  currentCluster,
  mirroredCluster,
  nodeDown,
  nodeUp,
  setDraining,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { clearPolicy, setPolicy } from '../policies/policy.arbitrary.ts'

const SIX = ['a1', 'a2', 'b1', 'b2', 'c1', 'c2']
const quorum = (size = 3) => plainToTable({ 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': size })
const stream = (size) => plainToTable({ 'x-queue-type': 'stream', 'x-initial-cluster-size': size })
const exactly = (count) => setPolicy('ha', '^m', { 'ha-mode': 'exactly', 'ha-params': count })
const label = (node, zone, machine) => ({ kind: 'setFailureDomain', node, zone, machine })
const replicasOf = ({ leader, mirrors }) => [leader, ...mirrors]

/** The first letter of a node is its zone. */
function labelled(replica) {
  for (const { id } of [...replica.metadata.members()]) replica.do(label(id, id[0]))
  return replica
}

function synchronise(replica, name, node) {
  const { uid, epoch, mirrorsChangedAt } = replica.queue(name)
  replica.do({ kind: 'growSyncSet', uid, epoch, node, mirrorsChangedAt })
}

/** The pairs of replicas that share a zone, and that share a machine, computed independently of the product. */
function sharedPairs(nodes, labels) {
  const machineOf = (node) => (labels[node].machine ? `${labels[node].zone} ${labels[node].machine}` : node)
  const zoneOf = (node) => labels[node].zone ?? machineOf(node)
  const pairs = (keyOf) => nodes.flatMap((one, i) => nodes.slice(i + 1).filter((other) => keyOf(one) === keyOf(other)))
  return pairs(zoneOf).length * 1000 + pairs(machineOf).length
}

function subsets(nodes, size) {
  if (size === 0) return [[]]
  return nodes.flatMap((node, i) => subsets(nodes.slice(i + 1), size - 1).map((rest) => [node, ...rest]))
}

/** Tries every way to add `count` of the candidates to the fixed replicas. */
function bestSpread(fixed, candidates, count, labels) {
  return Math.min(...subsets(candidates, count).map((added) => sharedPairs([...fixed, ...added], labels)))
}

const anyLabels = fc.record({
  zone: fc.constantFrom('x', 'x', 'y', 'y', 'z', undefined),
  machine: fc.constantFrom('m1', 'm1', 'm2', undefined),
})
const anyCluster = fc
  .record({
    labels: fc.array(anyLabels, { minLength: 2, maxLength: 7, size: 'max' }),
    type: fc.constantFrom('mirrored', 'quorum', 'stream'),
    size: fc.integer({ min: 1, max: 5 }),
    picks: fc.tuple(fc.nat(100), fc.nat(100)),
  })
  .map(({ labels, size, picks, type }) => {
    const nodes = labels.map((_, i) => `n${i}`)
    const byNode = Object.fromEntries(nodes.map((node, i) => [node, labels[i]]))
    const leader = nodes[picks[0] % nodes.length]
    const others = nodes.filter((node) => node !== leader)
    const other = others[picks[1] % others.length]
    return { nodes, labels: byNode, type, size: Math.min(size, nodes.length), leader, others, other }
  })
const RUNS = { numRuns: 40 }

function setLabels(replica, { labels }) {
  for (const [node, { zone, machine }] of Object.entries(labels)) replica.do(label(node, zone, machine))
}

function declare(replica, { type, size, leader }, name = 'm') {
  if (type === 'mirrored') replica.do(exactly(size))
  const declared = { mirrored: [], quorum: quorum(size), stream: stream(size) }[type]
  return replica.declareQueue(name, { leader, arguments: declared })
}

describe('for any labels, including missing ones', () => {
  test('no placement is spread better than that of a new queue, and a drained node gets no replica', async () => {
    const property = fc.property(anyCluster, fc.boolean(), (plan, isDrained) => {
      const replica = mirroredCluster(...plan.nodes)
      setLabels(replica, plan)
      const open = plan.others.filter((node) => !isDrained || node !== plan.other || plan.size === plan.nodes.length)
      if (open.length < plan.others.length) replica.do(setDraining(plan.other, 1))
      for (const name of ['m1', 'm2']) {
        const queue = declare(replica, plan, name)
        expect(queue.mirrors.filter((node) => open.includes(node))).toHaveLength(plan.size - 1)
        expect(sharedPairs(replicasOf(queue), plan.labels)).toBe(
          bestSpread([plan.leader], open, plan.size - 1, plan.labels),
        )
      }
    })
    await fc.assert(property, RUNS)
  })

  test('a mirrored queue grows, shrinks and replaces a failed node with the best spread', async () => {
    const property = fc.property(anyCluster, (plan) => {
      const { labels, leader, others, size } = plan
      const replica = mirroredCluster(...plan.nodes)
      setLabels(replica, plan)
      const spread = () => sharedPairs(replicasOf(replica.queue('m')), labels)
      const best = bestSpread([leader], others, size - 1, labels)
      declare(replica, { ...plan, type: 'mirrored', size: plan.nodes.length })
      replica.do(exactly(size))
      expect(spread()).toBe(best)
      replica.do(exactly(1))
      replica.do(exactly(size))
      expect(spread()).toBe(best)
      const [lost, ...kept] = replica.queue('m').mirrors
      if (lost === undefined || size === plan.nodes.length) return
      replica.do(nodeDown(lost, 1))
      const free = others.filter((node) => node !== lost && !kept.includes(node))
      expect(spread()).toBe(bestSpread([leader, ...kept], free, 1, labels))
    })
    await fc.assert(property, RUNS)
  })

  test('moves repair any placement, and never leave fewer replicas in sync', async () => {
    const property = fc.property(anyCluster, (plan) => {
      const replica = mirroredCluster(...plan.nodes)
      const { uid } = declare(replica, plan)
      setLabels(replica, plan)
      for (let moves = 1; replica.do({ kind: 'spreadReplicas', uid }).changed; moves += 1) {
        expect(moves).toBeLessThan(plan.size)
        const { move, syncSet, mirrors } = replica.queue('m')
        expect([syncSet.length, mirrors.length]).toEqual([plan.size, plan.size])
        synchronise(replica, 'm', move.to)
        expect(replica.queue('m').syncSet).toHaveLength(plan.size)
      }
      const replicas = replicasOf(replica.queue('m'))
      expect(replicas).toHaveLength(plan.size)
      expect(sharedPairs(replicas, plan.labels)).toBe(bestSpread([], plan.nodes, plan.size, plan.labels))
    })
    await fc.assert(property, RUNS)
  })
})

test('without labels, replicas go to the nodes with the fewest replicas, then by name, and never move', async () => {
  const property = fc.property(fc.array(anyCluster, { minLength: 1, maxLength: 4 }), (plans) => {
    const nodes = ['n6', 'n0', 'n5', 'n1', 'n4', 'n2', 'n3']
    const replica = mirroredCluster(...nodes)
    for (const [i, plan] of plans.entries()) {
      if (plan.type === 'mirrored') replica.do(exactly(plan.size))
      const held = [...replica.metadata.queues()].flatMap(replicasOf)
      const load = (node) => held.filter((each) => each === node).length
      const expected = nodes.toSorted().sort((one, other) => load(one) - load(other))
      const { mirrors, uid } = declare(replica, plan, `m${i}`)
      expect(mirrors).toEqual(expected.filter((node) => node !== plan.leader).slice(0, plan.size - 1))
      expect(replica.do({ kind: 'spreadReplicas', uid }).changed).toBe(false)
    }
  })
  await fc.assert(property, RUNS)
})

test('internal queues and groups that grow are spread', () => {
  const replica = labelled(mirroredCluster(...SIX))
  const zonesOf = (name) => replicasOf(replica.queue(name)).map(([zone]) => zone)
  replica.declareExchange('x', { type: 'x-delayed-message', arguments: plainToTable({ 'x-delayed-type': 'direct' }) })
  const { uid } = replica.declareQueue('q', { leader: 'a2', arguments: quorum(1) })
  replica.do({ kind: 'growReplicas', uid, size: 3 })
  replica.declareQueue('converted', { leader: 'b2' })
  const change = { kind: 'changeQueue', name: 'converted', arguments: quorum(), forgets: false }
  replica.do({ ...change, uid: replica.queue('converted').uid })
  for (const name of ['amq.delayed.x', 'q', 'converted']) expect(zonesOf(name).sort()).toEqual(['a', 'b', 'c'])
})

test('a mirrored queue moves back to a zone that was down (PLACE-11)', () => {
  const replica = labelled(mirroredCluster('a1', 'a2', 'b1'))
  replica.do(exactly(2))
  replica.declareQueue('m', { leader: 'a1' })
  replica.do(nodeDown('b1', 1))
  synchronise(replica, 'm', 'a2')
  replica.do(nodeUp('b1', 2))
  expect(replica.queue('m')).toMatchObject({ syncSet: ['a1', 'a2'], move: { from: 'a2', to: 'b1' } })
  synchronise(replica, 'm', 'b1')
  expect(replica.queue('m')).toMatchObject({ mirrors: ['b1'], syncSet: ['a1', 'b1'], move: undefined })
})

describe.each(['mirrored', 'quorum'])('a move of a %s queue from a2 to c1', (type) => {
  function moving() {
    const replica = mirroredCluster(...SIX)
    const { uid } = declare(replica, { type, size: 3, leader: 'a1' })
    labelled(replica).do({ kind: 'spreadReplicas', uid })
    expect(replica.queue('m')).toMatchObject({ mirrors: ['a2', 'b1', 'c1'], move: { from: 'a2', to: 'c1' } })
    return replica
  }

  test('survives a snapshot, and is not started twice', () => {
    const replica = moving()
    const hash = replica.metadata.hash()
    replica.metadata = Metadata.restore(replica.metadata.snapshot())
    expect(replica.metadata.hash()).toBe(hash)
    expect(replica.do({ kind: 'spreadReplicas', uid: replica.queue('m').uid }).changed).toBe(false)
    synchronise(replica, 'm', 'c1')
    expect(replica.queue('m')).toMatchObject({ mirrors: ['b1', 'c1'], parted: ['a2'], move: undefined })
  })

  test('is cancelled when the new node fails', () => {
    const replica = moving()
    replica.do(nodeDown('c1', 1))
    expect(replica.queue('m')).toMatchObject({ mirrors: ['a2', 'b1'], syncSet: ['a1', 'a2', 'b1'], move: undefined })
  })

  test('ends with three replicas when the old node fails', () => {
    const replica = moving()
    replica.do(nodeDown('a2', 1))
    synchronise(replica, 'm', 'c1')
    expect(replica.queue('m')).toMatchObject({ mirrors: ['b1', 'c1'], syncSet: ['a1', 'b1', 'c1'], move: undefined })
  })

  test('hands the leadership over if the old replica has become the leader', () => {
    const replica = moving()
    replica.do({ kind: 'transferLeader', uid: replica.queue('m').uid, to: 'a2' })
    synchronise(replica, 'm', 'c1')
    expect(replica.queue('m')).toMatchObject({ leader: 'c1', mirrors: ['b1', 'a1'], syncSet: ['c1', 'b1'] })
  })

  if (type !== 'mirrored') return
  test('ends when the policy asks for fewer replicas, or none', () => {
    const replica = moving()
    replica.do(exactly(2))
    expect(replica.queue('m')).toMatchObject({ mirrors: ['b1'], move: undefined })
    const cleared = moving()
    cleared.do(clearPolicy('ha'))
    expect(cleared.queue('m')).toMatchObject({ mirrors: [], move: undefined })
  })
})

test('a move that ends while a quorum queue has no majority leaves any majority of the new group able to lead', () => {
  const replica = mirroredCluster(...SIX)
  const { uid } = declare(replica, { type: 'quorum', size: 3, leader: 'a1' })
  labelled(replica).do({ kind: 'spreadReplicas', uid })
  replica.do(nodeDown('b1', 1))
  replica.do(nodeDown('a1', 1))
  synchronise(replica, 'm', 'c1')
  expect(replica.queue('m')).toMatchObject({ leader: 'c1', mirrors: ['b1', 'a1'], syncSet: ['c1'] })
  replica.do(nodeDown('c1', 1))
  replica.do(nodeUp('a1', 2))
  replica.do(nodeDown('a1', 2))
  replica.do(nodeUp('b1', 2))
  replica.do(nodeUp('c1', 2))
  expect(replica.queue('m')).toMatchObject({ leader: 'c1', state: 'running' })
})

describe('rebuilding the replica of c1', () => {
  function withoutC1() {
    const replica = labelled(mirroredCluster(...SIX))
    const { uid } = replica.declareQueue('q', { leader: 'a1', arguments: quorum() })
    replica.do(nodeDown('c1', 1))
    return { replica, rebuild: { kind: 'rebuildReplica', uid, node: 'c1' } }
  }

  test('uses the same zone, and keeps the old replica until the new one is in sync', () => {
    const { replica, rebuild } = withoutC1()
    replica.do(rebuild)
    expect(replica.queue('q')).toMatchObject({ mirrors: ['b1', 'c1', 'c2'], syncSet: ['a1', 'b1'] })
    synchronise(replica, 'q', 'c2')
    replica.do(nodeUp('c1', 2))
    expect(replica.queue('q')).toMatchObject({ mirrors: ['b1', 'c2'], quorum: ['a1', 'b1', 'c2'] })
  })

  test('is cancelled if c1 is in sync first, and does not start once c1 is back', () => {
    const { replica, rebuild } = withoutC1()
    replica.do(rebuild)
    replica.do(nodeUp('c1', 2))
    synchronise(replica, 'q', 'c1')
    expect(replica.queue('q')).toMatchObject({ mirrors: ['b1', 'c1'], move: undefined })
    expect(replica.do(rebuild).changed).toBe(false)
  })

  test('does not start from a minority of the group', () => {
    const { replica, rebuild } = withoutC1()
    replica.do(nodeDown('b1', 1))
    expect(replica.do(rebuild).changed).toBe(false)
  })

  test('is refused on a side of a partition that continues without a majority', () => {
    const { replica, rebuild } = withoutC1()
    const apart = [{ node: 'c1', incarnation: 1 }]
    expect(replica.metadata.partitionRefusal(rebuild)).toBeUndefined()
    replica.do({ kind: 'startLineage', lineage: 7, node: 'a1', forgotten: [], apart })
    expect(replica.metadata.partitionRefusal(rebuild)).toMatchObject({ kind: 'partitioned' })
  })
})

describe('member-placement-tag', () => {
  const BY_RACK = setPolicy('racks', '', { 'member-placement-tag': 'rack' })
  const tagged = (tag) => plainToTable({ 'x-queue-type': 'quorum', 'x-member-placement-tag': tag })
  const inRack = (node, value, zone) => ({ ...label(node, zone), tags: [{ name: 'rack', value }] })
  const placed = (replica, declared) => replicasOf(replica.declareQueue('m', { leader: 'a1', arguments: declared }))

  /** The first letter of a node is its rack. */
  function racked(zoneOf = (_node) => undefined) {
    const replica = currentCluster(SIX)
    for (const node of SIX) replica.do(inRack(node, node[0], zoneOf(node)))
    return replica
  }

  test('the argument spreads a quorum queue over the values of the tag, also after a snapshot', () => {
    const replica = racked()
    const hash = replica.metadata.hash()
    replica.metadata = Metadata.restore(replica.metadata.snapshot())
    expect(replica.metadata.hash()).toBe(hash)
    expect(placed(replica, tagged('rack'))).toEqual(['a1', 'b1', 'c1'])
  })

  test('the policy wins over the argument', () => {
    const replica = racked()
    replica.do(BY_RACK)
    expect(placed(replica, tagged('other'))).toEqual(['a1', 'b1', 'c1'])
  })

  test('the tag counts before zones, which decide among equals', () => {
    const zones = { a1: 'x', a2: 'y', b1: 'x', b2: 'z', c1: 'x', c2: 'x' }
    expect(
      placed(
        racked((node) => zones[node]),
        tagged('rack'),
      ),
    ).toEqual(['a1', 'b2', 'c1'])
  })

  test('the nodes without the tag share one value', () => {
    const replica = currentCluster(SIX)
    replica.do(inRack('c2', 'c'))
    expect(placed(replica, tagged('rack'))).toContain('c2')
  })

  test.each([
    ['no tag', quorum()],
    ['a tag that no node has', tagged('other')],
  ])('a queue with %s is placed as before', (_, declared) => {
    expect(placed(racked(), declared)).toEqual(['a1', 'a2', 'b1'])
  })

  test('a rebalance moves a replica of a queue that is older than the policy', () => {
    const replica = racked()
    placed(replica, quorum())
    replica.do(BY_RACK)
    replica.do({ kind: 'spreadReplicas', uid: replica.queue('m').uid })
    synchronise(replica, 'm', 'c1')
    expect(replicasOf(replica.queue('m'))).toEqual(['a1', 'b1', 'c1'])
  })

  test('a label without tags removes those of the member', () => {
    const replica = racked()
    replica.do(label('a1'))
    expect(replica.metadata.member('a1')).not.toHaveProperty('tags')
  })

  test('in a replay before the feature flag, the policy key is refused, and the argument is accepted', () => {
    const replica = currentCluster(SIX, allFlagsExcept(oldFlag('warren_0.7.0')))
    expect(JSON.stringify(replica.metadata.evaluate(BY_RACK))).toContain('warren_0.7.0')
    expect(placed(replica, tagged(7))).toEqual(['a1', 'a2', 'b1'])
  })
})
