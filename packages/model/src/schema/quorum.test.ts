import { longstr } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  addMember,
  bootstrapped,
  declareQueue,
  hare,
  mirroredCluster,
  mole,
  nodeDown,
  nodeUp,
  type Replica,
  table,
  vole,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import { isBelowMinimum, replicasMin } from './quorum.ts'
import type { QueueRecord } from './record.ts'

const NODES = [hare, mole, vole] as const
const QUORUM = table({ 'x-queue-type': longstr('quorum') })

function withQueue(...nodes: readonly NodeId[]): Replica {
  const replica = mirroredCluster(...nodes)
  replica.declareQueue('q', { arguments: QUORUM })
  return replica
}

function queue(replica: Replica): QueueRecord {
  const record = replica.queue('q')
  if (record === undefined) throw new Error('there is no queue')
  return record
}

function grow(replica: Replica, node: NodeId): void {
  const { uid, epoch, mirrorsChangedAt } = queue(replica)
  replica.apply({ kind: 'growSyncSet', uid, epoch, node, mirrorsChangedAt })
}

function shrink(replica: Replica, node: NodeId): void {
  const { uid, epoch } = queue(replica)
  replica.apply({ kind: 'shrinkSyncSet', uid, epoch, node })
}

describe('a quorum queue', () => {
  test('has three replicas, all of them in sync', () => {
    const replica = withQueue(...NODES)
    expect(queue(replica)).toMatchObject({ leader: hare, mirrors: [mole, vole], syncSet: NODES, quorum: NODES })
    expect(replicasMin(queue(replica))).toBe(2)
  })

  test('lives on one node too', () => {
    const replica = withQueue(hare)
    expect(queue(replica)).toMatchObject({ leader: hare, mirrors: [], syncSet: [hare], quorum: [hare] })
    expect(isBelowMinimum(queue(replica))).toBe(false)
  })

  test('keeps a place for a node that is down when it is declared, which counts once it has been in sync (QUORUM-1, PLACE-8)', () => {
    const replica = mirroredCluster(...NODES)
    replica.do(nodeDown(vole, 1))
    replica.declareQueue('q', { arguments: QUORUM })
    expect(queue(replica)).toMatchObject({ mirrors: [mole, vole], syncSet: [hare, mole] })
    replica.do(nodeUp(vole, 2))
    grow(replica, vole)
    replica.do(nodeDown(vole, 2))
    expect(queue(replica).syncSet).toEqual([hare, mole])
    expect(replicasMin(queue(replica))).toBe(2)
  })

  test('confirms nothing once a majority is gone, and is led on by whoever had all before', () => {
    const replica = withQueue(...NODES)
    replica.do(nodeDown(vole, 1))
    expect(isBelowMinimum(queue(replica))).toBe(false)
    replica.do(nodeDown(mole, 1))
    expect(queue(replica)).toMatchObject({ syncSet: [hare], quorum: [hare, mole] })
    expect(isBelowMinimum(queue(replica))).toBe(true)
    replica.do(nodeDown(hare, 1))
    replica.do(nodeUp(vole, 2))
    expect(queue(replica).state).toBe('down')
    replica.do(nodeUp(mole, 2))
    expect(queue(replica)).toMatchObject({ state: 'running', leader: mole, syncSet: [mole] })
  })

  test('does without a slow mirror as long as a majority is left', () => {
    const replica = withQueue(...NODES)
    shrink(replica, mole)
    expect(queue(replica).syncSet).toEqual([hare, vole])
    shrink(replica, vole)
    expect(queue(replica).syncSet).toEqual([hare, vole])
  })

  test('has no mirrors by policy', () => {
    const replica = withQueue(...NODES)
    replica.do(setPolicy('ha', '', { 'ha-mode': 'exactly', 'ha-params': 1 }))
    expect(queue(replica)).toMatchObject({ policy: undefined, mirrors: [mole, vole] })
  })

  test('grows by itself when it is to have more replicas', () => {
    const replica = mirroredCluster(hare)
    const target = { name: 'x-quorum-target-group-size', value: { type: 'byte', value: 2 } } as const
    replica.declareQueue('q', { arguments: [...QUORUM, target] })
    replica.do(addMember(mole))
    replica.do(nodeUp(mole, 1))
    expect(queue(replica)).toMatchObject({ mirrors: [mole], syncSet: [hare] })
    expect(isBelowMinimum(queue(replica))).toBe(false)
  })

  test('gets another replica from an operator, and loses one, be it the leader', () => {
    const replica = mirroredCluster(hare, mole)
    const { uid } = replica.declareQueue('q', { arguments: QUORUM })
    replica.do(addMember(vole))
    expect(replica.refuse({ kind: 'addReplica', uid, node: vole })).toMatchObject({ kind: 'nodeNotRunning' })
    replica.do(nodeUp(vole, 1))
    replica.do({ kind: 'addReplica', uid, node: vole })
    expect(queue(replica)).toMatchObject({ mirrors: [mole, vole], syncSet: [hare, mole] })
    expect(replicasMin(queue(replica))).toBe(2)
    grow(replica, vole)
    replica.do({ kind: 'removeReplica', uid, node: hare })
    expect(queue(replica)).toMatchObject({ leader: mole, mirrors: [vole], syncSet: [mole, vole], quorum: [mole, vole] })
    replica.do({ kind: 'removeReplica', uid, node: vole })
    expect(queue(replica)).toMatchObject({ leader: mole, mirrors: [], syncSet: [mole], quorum: [mole] })
    expect(replica.refuse({ kind: 'removeReplica', uid, node: mole })).toMatchObject({ kind: 'lastReplica' })
  })

  test('needs its feature flag', () => {
    const error = bootstrapped().refuse(declareQueue('q', { arguments: QUORUM }))
    expect(error).toEqual({ kind: 'featureFlagDisabled', flag: 'quorum_queue' })
  })
})

type Step = readonly ['confirm' | 'turn' | 'grow' | 'shrink', NodeId]

/** Who has what was confirmed, beside the metadata that says who leads. */
class Disks {
  readonly replica = withQueue(...NODES)
  readonly #starts = new Map<NodeId, number>(NODES.map((node) => [node, 1]))
  readonly #held = new Map<NodeId, number>(NODES.map((node) => [node, 0]))
  #confirmed = 0

  isUp(node: NodeId): boolean {
    return this.replica.metadata.member(node)?.running === true
  }

  turn(node: NodeId): void {
    const start = this.#starts.get(node) ?? 0
    if (this.isUp(node)) this.replica.do(nodeDown(node, start))
    else {
      this.#starts.set(node, start + 1)
      this.replica.do(nodeUp(node, start + 1))
    }
  }

  take([kind, node]: Step): void {
    const { leader, state, syncSet } = queue(this.replica)
    if (kind === 'turn') this.turn(node)
    else if (kind === 'shrink') shrink(this.replica, node)
    else if (kind === 'grow' && state === 'running' && this.isUp(node)) {
      this.#held.set(node, this.#held.get(leader) ?? 0)
      grow(this.replica, node)
    } else if (kind === 'confirm' && state === 'running' && !isBelowMinimum(queue(this.replica))) {
      this.#confirmed += 1
      for (const member of syncSet) this.#held.set(member, this.#confirmed)
    }
  }

  check(): void {
    const { leader, state } = queue(this.replica)
    if (state === 'running') expect(this.#held.get(leader)).toBe(this.#confirmed)
  }
}

test('whoever leads a quorum queue has all that was confirmed, and any majority of the disks is enough (QUORUM-3)', async () => {
  const node = fc.constantFrom(...NODES)
  const step: fc.Arbitrary<Step> = fc.tuple(fc.constantFrom('confirm', 'turn', 'turn', 'grow', 'shrink'), node)
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), node, (steps, lost) => {
      const disks = new Disks()
      for (const one of steps) {
        disks.take(one)
        disks.check()
      }
      if (disks.isUp(lost)) disks.turn(lost)
      for (const other of NODES) if (other !== lost && !disks.isUp(other)) disks.turn(other)
      expect(queue(disks.replica).state).toBe('running')
      disks.check()
    }),
    { numRuns: 500 },
  )
})

test('a converted queue is forming until a majority is in sync; a snapshot records that, and the hash does not', () => {
  const replica = mirroredCluster(...NODES)
  replica.declareQueue('q')
  replica.apply({ kind: 'changeQueue', uid: queue(replica).uid, name: 'q', arguments: QUORUM, forgets: true })
  const restored = Metadata.restore(replica.metadata.snapshot())
  expect(restored.queue('/', 'q')).toMatchObject({ isForming: true, syncSet: [hare] })
  const asOlderNode = Metadata.restore(replica.metadata.snapshot())
  Object.assign(asOlderNode.queue('/', 'q'), { isForming: false })
  expect(asOlderNode.hash()).toBe(restored.hash())
  grow(replica, mole)
  expect(queue(replica).isForming).toBe(false)
})
