import type { Lineage, NodeId, QueueUid } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { changeQueue, clusterAfter, nodeUnreachable, startLineage, wren } from '../builders.arbitrary.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import {
  allFlagsExcept,
  clusterOf,
  declareExchange,
  declareQueue,
  hare,
  mole,
  nodeDown,
  type Replica,
  vole,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import type { Command } from '../schema/command.ts'

function start(lineage: number, node: NodeId, forgotten: readonly NodeId[] = []): Command {
  return { kind: 'startLineage', lineage: lineage as Lineage, node, forgotten }
}

function forked(replica: Replica): Replica {
  const other = clusterOf()
  other.metadata = Metadata.restore(replica.metadata.snapshot())
  other.index = replica.index
  return other
}

describe('a forced configuration', () => {
  test('begins a lineage, once', () => {
    const replica = clusterOf(hare, mole)
    expect(replica.metadata.lineage).toBe(0)
    expect(replica.do(start(7, hare))).toMatchObject({ changed: true })
    expect(replica.do(start(7, hare))).toMatchObject({ changed: false })
    expect(replica.metadata.lineages).toEqual([{ lineage: 7, since: replica.index - 1, node: hare }])
  })

  test('gives queues of the same index on two sides different uids', () => {
    const left = clusterOf(hare, mole)
    const right = forked(left)
    const before = left.declareQueue('before')
    left.do(start(7, hare))
    const onLeft = left.declareQueue('q')
    right.declareQueue('before')
    right.do(start(9, mole))
    const onRight = right.declareQueue('q')
    expect(left.index).toBe(right.index)
    expect(onLeft.uid).not.toBe(onRight.uid)
    expect(before.uid).toBe(left.index - 2)
  })

  test('knows which queues may still be declared', () => {
    const replica = clusterOf(hare, mole)
    const old = (index: number) => index as QueueUid
    expect(replica.metadata.mayBeDeclaredLater(old(replica.index + 1))).toBe(true)
    expect(replica.metadata.mayBeDeclaredLater(old(replica.index))).toBe(false)
    const ofSeven = forked(replica)
    ofSeven.do(start(7, hare))
    const declared = ofSeven.declareQueue('q').uid
    expect(replica.metadata.mayBeDeclaredLater(declared)).toBe(true)
    replica.do(start(7, hare))
    expect(replica.metadata.mayBeDeclaredLater(declared)).toBe(true)
    expect(replica.metadata.mayBeDeclaredLater(old(replica.index + 1))).toBe(false)
    replica.declareQueue('other')
    expect(replica.metadata.mayBeDeclaredLater(declared)).toBe(false)
  })

  test('takes forgotten members out, the last other disc node too', () => {
    const replica = clusterOf(hare, mole)
    replica.declareQueue('there', { leader: mole })
    replica.declareQueue('here', { leader: hare })
    replica.do(start(7, hare, [mole, hare]))
    expect(Array.from(replica.metadata.members(), ({ id }) => id)).toEqual([hare])
    expect(Array.from(replica.metadata.queues(), ({ name }) => name)).toEqual(['here'])
  })

  test('is not for a node that is no member', () => {
    expect(clusterOf(hare).refuse(start(7, vole))).toMatchObject({ kind: 'noSuchMember' })
  })

  test('outlives a snapshot', () => {
    const replica = clusterOf(hare, mole)
    replica.do(start(7, hare))
    const restored = Metadata.restore(replica.metadata.snapshot())
    expect(restored.lineage).toBe(7)
    expect(restored.hash()).toBe(replica.metadata.hash())
  })
})

describe('a node that continues alone', () => {
  const APART = [mole, vole].map((node) => ({ node, incarnation: 1 }))
  const MIRRORED = [setPolicy('p', '', { 'ha-mode': 'all' }), declareQueue('q')]

  test.each([
    [true, APART, undefined],
    [false, [], undefined],
    [false, APART, allFlagsExcept(oldFlag('warren_0.4.0'))],
  ])('lets the others return only if they are apart and support it (%#)', (mayReturn, apart, flags) => {
    expect(clusterAfter([startLineage(hare, { apart })], flags).metadata.member(mole)?.mayReturn).toBe(mayReturn)
  })

  test('does not revive an incarnation that has ended', () => {
    expect(
      clusterAfter([nodeDown(mole, 1), startLineage(hare, { apart: APART })]).metadata.member(mole)?.mayReturn,
    ).toBe(false)
  })

  test('is no longer apart from a node that has returned', () => {
    const { metadata } = clusterAfter([
      startLineage(hare, { apart: APART }),
      { ...nodeUnreachable(mole), kind: 'nodeReturned' },
    ])

    expect(metadata.apart).toEqual([vole])
    expect(metadata.lineages).toHaveLength(1)
  })

  test('can still change a queue', () => {
    const replica = clusterAfter([startLineage(hare, { apart: APART })])

    expect(replica.do(changeQueue(replica.declareQueue('q'), 'r')).changed).toBe(true)
  })

  test('removes the others from the sync sets', () => {
    expect(clusterAfter([...MIRRORED, startLineage(hare)]).queue('q')?.syncSet).toEqual([hare])
  })

  test('ignores a forgotten node that is not a member', () => {
    expect([...clusterAfter([startLineage(hare, { forgotten: [wren] })]).metadata.members()]).toHaveLength(3)
  })

  test('leads the queues that it has in sync after a forced boot', () => {
    expect(clusterAfter([...MIRRORED, startLineage(mole, { takesOver: true })]).queue('q')?.leader).toBe(mole)
  })

  test('does not lead with an outdated copy unless it is forced to', () => {
    expect(clusterAfter([...MIRRORED, nodeDown(mole, 1), startLineage(mole)]).queue('q')?.leader).toBe(hare)
  })

  test('has no transient exchanges after a forced boot', () => {
    expect(
      clusterAfter([declareExchange('x', { durable: false }), startLineage(hare, { takesOver: true })]).hasExchange(
        'x',
      ),
    ).toBe(false)
  })
})
