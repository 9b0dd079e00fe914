import type { Epoch, Incarnation, NodeId, NodeName, QueueUid } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import { balancingMoves, type LedQueue } from '@warren/operations'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { IDLE, IDS, NAMES } from '../../../test-support/fake-app.ts'
import { declared, declareQueue, foundCluster, mirrorAll, synchronise } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

/** Two nodes; this one leads all queues, each with a synchronised mirror on the other but those named `p`. */
function mirroredNode(...queues: readonly string[]): FakeNode {
  const node = new FakeNode('a')
  foundCluster(node)
  mirrorAll(node, '^h')
  for (const name of queues) declareQueue(node, name)
  return node
}

function addThirdNode({ running }: FakeNode): void {
  const address = { host: 'c', clusterPort: 1 }
  running.do({ kind: 'addMember', id: 'id-c', name: 'rabbit@c', role: 'disc', ...address })
  const { featureFlags } = running.metadata.member(IDS.a)
  const software = { amqpPort: 2, version: '1', featureFlags }
  running.do({ kind: 'nodeUp', node: 'id-c', incarnation: 1, reachableNodes: [], ...address, ...software })
}

function synchroniseFormerLeaders(node: FakeNode): void {
  for (const { name, leader } of [...node.running.metadata.queues()]) if (leader === IDS.b) synchronise(node, name, 'a')
}

const rebalance = (node: FakeNode, type: string, options = {}) => run(node, 'rebalance', [type], { options })
const row = (which: 'a' | 'b', classic: number) => ({ node: NAMES[which], quorum: 0, classic })

describe('rebalance', () => {
  test.each(['all', 'classic'])('%s spreads the leaders of mirrored queues, and of no others', async (type) => {
    const node = mirroredNode('h1', 'h2', 'h3', 'h4', 'p1', 'p2')
    expect((await rebalance(node, type)).reply).toEqual({ kind: 'ok', value: [row('a', 2), row('b', 2)] })
    const led = [...node.running.metadata.queues()].filter(({ leader }) => leader === IDS.a).map(({ name }) => name)
    expect(led).toEqual(expect.arrayContaining(['p1', 'p2']))
    synchroniseFormerLeaders(node)
    expect((await rebalance(node, type)).reply).toEqual({ kind: 'ok', value: [row('a', 2), row('b', 2)] })
  })

  test('counts and moves only what the patterns name', async () => {
    const node = mirroredNode('h1', 'h2', 'h3', 'h4')
    const options = { 'queue-pattern': '[12]' }
    expect((await rebalance(node, 'all', options)).reply).toEqual({ kind: 'ok', value: [row('a', 1), row('b', 1)] })
    expect((await rebalance(node, 'all', { 'vhost-pattern': 'x' })).reply).toEqual({ kind: 'ok', value: [] })
    expect((await rebalance(node, 'quorum')).reply).toEqual({ kind: 'ok', value: [] })
  })

  test('of another type, and with a broken pattern', async () => {
    const node = mirroredNode()
    expect((await rebalance(node, 'log')).reply).toEqual({
      kind: 'error',
      exitCode: 69,
      text: 'Error:\ntype log is not supported. Try one of all, classic, quorum, stream.',
    })
    expect((await rebalance(node, 'all', { 'vhost-pattern': '(' })).reply).toMatchObject({
      exitCode: 69,
      text: expect.stringContaining(':invalid_regexp'),
    })
  })

  test('fails with the name of a queue whose move was paused by cancel_sync_queue', async () => {
    const node = mirroredNode()
    const { running } = node
    mirrorAll(node, '^h', { 'ha-mode': 'exactly', 'ha-params': 2 })
    declareQueue(node, 'h1')
    addThirdNode(node)
    for (const id of [IDS.a, IDS.b]) running.do({ kind: 'setFailureDomain', node: id, zone: 'x' })
    running.statistics.set(declared(running, 'h1').uid, { ...IDLE, isMovePaused: true })
    expect((await rebalance(node, 'all')).reply).toEqual({
      kind: 'error',
      exitCode: 69,
      text: "Error:\nsynchronisation of the new replica of queue 'h1' in vhost '/' was cancelled; run sync_queue, then rebalance again",
    })
    expect(declared(running, 'h1').move).toEqual({ from: IDS.b, to: 'id-c' })
  })

  test('warns of the queues whose replica is down, as post_upgrade does, and fails only with --repair', async () => {
    const node = mirroredNode('h1')
    node.running.do({ kind: 'nodeDown', node: IDS.b, incarnation: node.running.metadata.member(IDS.b).incarnation })
    const problem = `queue 'h1' in vhost '/' has 1 of 2 replicas in sync: node ${NAMES.b} is down`
    for (const { reply, rows } of [await rebalance(node, 'all'), await run(node, 'post_upgrade', [])]) {
      expect(reply.kind).toBe('ok')
      expect(rows).toContainEqual({ warning: expect.stringContaining(problem) })
    }

    const { reply } = await rebalance(node, 'all', { repair: true })
    expect(reply).toMatchObject({ exitCode: 69, text: expect.stringContaining(problem) })
  })

  test('warns if the cluster has too few nodes for the replicas of a policy', async () => {
    const node = mirroredNode()
    mirrorAll(node, '^h', { 'ha-mode': 'exactly', 'ha-params': 3 })
    declareQueue(node, 'h1')
    const { reply, rows } = await rebalance(node, 'all')
    expect(reply).toEqual({ kind: 'ok', value: [row('a', 1)] })
    expect(rows).toContainEqual({ warning: expect.stringContaining('the cluster has only 2 of the 3 nodes') })
  })

  test('--repair copies a queue to a node without replicas only if that crowds no zone', async () => {
    const node = mirroredNode()
    const { running } = node
    mirrorAll(node, '^h', { 'ha-mode': 'exactly', 'ha-params': 2 })
    for (const name of ['h1', 'h2']) declareQueue(node, name)
    addThirdNode(node)
    const { incarnation } = running.metadata.member(IDS.b)
    running.do({ kind: 'setDraining', node: IDS.b, incarnation, isDraining: true }) // Only node c can take a leader.
    const setZone = (id: string, zone: string) => running.do({ kind: 'setFailureDomain', node: id, zone })
    setZone(IDS.a, 'x')
    setZone(IDS.b, 'y')
    setZone('id-c', 'y')
    const repair = () => rebalance(node, 'all', { repair: true })
    expect((await repair()).reply).toEqual({ kind: 'ok', value: [row('a', 2)] })

    setZone('id-c', 'z')
    running.statistics.set(declared(running, 'h1').uid, { ...IDLE, isMovePaused: true }) // This ends the command.
    await repair()
    expect(declared(running, 'h1').move).toEqual({ from: IDS.a, to: 'id-c', isRequested: true })
  })

  test('says so when nothing can be decided', async () => {
    const node = mirroredNode('h1', 'h2')
    node.running.unavailable = { kind: 'unavailable', text: 'no leader' }
    expect((await rebalance(node, 'all')).reply).toMatchObject({ exitCode: 69, text: 'Error:\nno leader' })
  })
})

const NODES = ['a', 'b', 'c', 'd'] as NodeId[]

function member(id: NodeId, isDraining: boolean): MemberRecord {
  return {
    id,
    isDraining,
    name: `rabbit@${id}` as NodeName,
    role: 'disc',
    host: 'h',
    clusterPort: 1,
    amqpPort: 2,
    version: '1',
    running: true,
    incarnation: 1 as Incarnation,
    upSince: 1,
    featureFlags: [],
  }
}

test('the moves go to synchronised mirrors on nodes that are not drained, and nothing more even can be had by another', async () => {
  const placed = fc.uniqueArray(fc.constantFrom(...NODES), { minLength: 1 })
  await fc.assert(
    fc.property(fc.array(placed, { maxLength: 30 }), fc.subarray(NODES), (syncSets, drained) => {
      const queues = syncSets.map((syncSet, i): LedQueue => {
        const [leader = '' as NodeId] = syncSet
        return { uid: i as QueueUid, epoch: 1 as Epoch, leader, syncSet, settings: { type: 'classic' } }
      })
      const members = NODES.map((id) => member(id, drained.includes(id)))
      const moves = new Map(balancingMoves(queues, members).map(({ uid, to }) => [uid, to]))
      const leaders = queues.map(({ leader, uid }) => moves.get(uid) ?? leader)
      const count = (node: NodeId) => leaders.filter((leader) => leader === node).length
      for (const { leader, syncSet, uid } of queues) {
        const to = moves.get(uid)
        if (to !== undefined) {
          expect(syncSet).toContain(to)
          expect(drained).not.toContain(to)
          expect(to).not.toBe(leader)
        }
        for (const node of syncSet) {
          if (!drained.includes(node)) expect(count(to ?? leader) - count(node)).toBeLessThan(2)
        }
      }
    }),
  )
})

/** `count` queues whose first replica leads. */
function ledQueues(firstUid: number, count: number, type: string, ...syncSet: string[]): LedQueue[] {
  return Array.from({ length: count }, (_, i) => ({
    uid: firstUid + i,
    epoch: 1,
    leader: syncSet[0],
    syncSet,
    settings: { type },
  }))
}

describe('the leaders on three nodes', () => {
  const members = NODES.slice(0, 3).map((id) => member(id, false))
  const shares = (queues: readonly LedQueue[], moves: ReturnType<typeof balancingMoves>, type: string): number[] => {
    const leaderOf = (queue: LedQueue) => moves.find(({ uid }) => uid === queue.uid)?.to ?? queue.leader
    const leaders = queues.filter(({ settings }) => settings.type === type).map(leaderOf)
    return members.map(({ id }) => leaders.filter((leader) => leader === id).length)
  }
  // Node c has replaced a lost node, whose mirrors had moved to the other two nodes.
  const replaced = [...ledQueues(0, 30, 'classic', 'a', 'b'), ...ledQueues(30, 27, 'quorum', 'a', 'b', 'c')]

  test('are balanced for each queue type', () => {
    const moves = balancingMoves(replaced, members)
    expect(shares(replaced, moves, 'classic')).toEqual([15, 15, 0])
    expect(shares(replaced, moves, 'quorum')).toEqual([9, 9, 9])
  })

  test('include a node without replicas if queues may be copied, and no more are copied than it needs', () => {
    const moves = balancingMoves(replaced, members, () => true)
    expect(shares(replaced, moves, 'classic')).toEqual([10, 10, 10])
    expect(shares(replaced, moves, 'quorum')).toEqual([9, 9, 9])
    expect(moves.filter(({ copies }) => copies)).toHaveLength(10)
  })

  test('are balanced in total if each type has only one queue', () => {
    const queues = ['classic', 'quorum', 'stream'].flatMap((type, uid) => ledQueues(uid, 1, type, 'a', 'b', 'c'))
    expect(balancingMoves(queues, members).map(({ to }) => to)).toEqual(['b', 'c'])
  })
})
