import type { Incarnation, Lineage, NodeId, QueueUid } from '@warren/kernel'
import * as fc from 'fast-check'
import { beforeEach, describe, expect, test } from 'vitest'
import { addMember, hare, mirroredCluster, mole, nodeDown, nodeUp, type Replica, vole } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { clearPolicy, setPolicy } from '../policies/policy.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import type { QueueRecord } from '../schema/record.ts'
import { FEATURE_FLAG_NAMES } from '../upgrades/flag-table.ts'

const ALL = { 'ha-mode': 'all' }
let replica: Replica

/** On mole, with a mirror in sync on hare; vole is yet to come. */
beforeEach(() => {
  replica = mirroredCluster(hare, mole)
  replica.do(setPolicy('ha', '', ALL))
  replica.declareQueue('q', { leader: mole })
})

function queue(name = 'q'): QueueRecord {
  const record = replica.queue(name)
  if (record === undefined) throw new Error('there is no queue')
  return record
}
function joins(id: NodeId): void {
  replica.do(addMember(id))
  replica.do(nodeUp(id, 1))
}
function letGo(name: string, node: NodeId): void {
  const { uid, epoch } = queue(name)
  replica.do({ kind: 'shrinkSyncSet', uid, epoch, node })
}
const forget = (id: NodeId): Command => ({ kind: 'removeMember', id })
function force(node: NodeId, forgotten: readonly NodeId[] = []): Command {
  return { kind: 'startLineage', lineage: 5 as Lineage, node, forgotten, takesOver: true }
}

describe('when a leader is taken out of the cluster', () => {
  test('the queue waits for the mirror that was in sync last, not for a new one that runs', () => {
    replica.do(nodeDown(hare, 1))
    joins(vole)
    replica.do(nodeDown(mole, 1))
    replica.do(forget(mole))
    expect(queue()).toMatchObject({ leader: hare, state: 'down', mirrors: [vole], syncSet: [hare] })
    replica.do(nodeUp(hare, 2))
    expect(queue()).toMatchObject({ leader: hare, state: 'running', mirrors: [vole], syncSet: [hare] })
  })

  test('and is led by who runs once that one is taken out as well', () => {
    replica.do(nodeDown(hare, 1))
    joins(vole)
    replica.do(nodeDown(mole, 1))
    replica.do(forget(mole))
    replica.do(forget(hare))
    expect(queue()).toMatchObject({ leader: vole, state: 'running', mirrors: [], syncSet: [vole], parted: [] })
  })

  test('of several that were in sync the last to leave is waited for, however early another one comes', () => {
    joins(vole)
    const { uid, epoch, mirrorsChangedAt } = queue()
    replica.do({ kind: 'growSyncSet', uid, epoch, node: vole, mirrorsChangedAt })
    replica.do(nodeDown(hare, 1))
    replica.do(nodeDown(vole, 1))
    expect(queue().parted).toEqual([hare, vole])
    replica.do(nodeDown(mole, 1))
    replica.do(nodeUp(hare, 2))
    replica.do(forget(mole))
    expect(queue()).toMatchObject({ leader: vole, state: 'down', parted: [hare] })
    replica.do(nodeUp(vole, 2))
    expect(queue()).toMatchObject({ leader: vole, state: 'running', parted: [hare] })
  })

  test.each([
    ['no mirror is wanted any more', () => replica.do(clearPolicy('ha'))],
    [
      'another one has taken its place',
      () => replica.do(setPolicy('ha', '', { 'ha-mode': 'exactly', 'ha-params': 2 })),
    ],
  ])('who was in sync when it went down is not forgotten where %s', (_, change) => {
    joins(vole)
    replica.do(nodeDown(hare, 1))
    change()
    replica.do(nodeDown(mole, 1))
    replica.do(forget(mole))
    expect(queue()).toMatchObject({ leader: hare, state: 'down' })
  })

  test('a mirror that was in sync, and is wanted no more, leads unless it has said that it lets go', () => {
    replica.declareQueue('q2', { leader: mole })
    replica.do(clearPolicy('ha'))
    expect([queue(), queue('q2')]).toMatchObject([{ parted: [hare] }, { parted: [hare] }])
    letGo('q2', hare)
    expect(queue('q2')).toMatchObject({ parted: [], mirrors: [], syncSet: [mole] })
    replica.do(nodeDown(mole, 1))
    replica.do(forget(mole))
    expect(queue()).toMatchObject({ leader: hare, state: 'running' })
    expect(replica.queue('q2')).toBeUndefined()
  })

  test('nor does a former mirror need to be there when it is told that nobody wants it', () => {
    replica.do(nodeDown(hare, 1))
    replica.do(clearPolicy('ha'))
    replica.do(nodeUp(hare, 2, [mole]))
    expect(queue().parted).toEqual([hare])
    replica.do(nodeDown(mole, 1))
    expect(() => letGo('q', hare)).toThrow()
    replica.do(forget(mole))
    expect(queue()).toMatchObject({ leader: hare, state: 'running' })
  })

  test('a mirror that lets go after it was wanted again stays one that may have messages', () => {
    const { uid, epoch } = queue()
    replica.do(clearPolicy('ha'))
    replica.do(setPolicy('ha', '', ALL))
    replica.do({ kind: 'shrinkSyncSet', uid, epoch, node: hare })
    expect(queue()).toMatchObject({ mirrors: [hare], syncSet: [mole], parted: [hare] })
  })

  test('a replica that runs leads at once where the policy says always, rather one that was in sync', () => {
    joins(vole)
    replica.do(setPolicy('ha', '', { ...ALL, 'ha-promote-on-failure': 'always' }))
    replica.do(nodeDown(hare, 1))
    replica.do(nodeDown(vole, 1))
    replica.do(nodeDown(mole, 1))
    replica.do(nodeUp(vole, 2))
    replica.do(nodeUp(hare, 2))
    replica.do(forget(mole))
    expect(queue()).toMatchObject({ leader: hare, state: 'running' })
  })

  test('a transient queue without a mirror that runs is gone', () => {
    replica.declareQueue('t', { leader: mole, durable: false })
    replica.do(nodeDown(hare, 1))
    replica.do(forget(mole))
    expect(replica.queue('t')).toBeUndefined()
  })
})

describe('a node that starts without the others', () => {
  test('leads what it led and what it mirrored in sync; the others are down', () => {
    replica.declareQueue('own', { leader: hare })
    replica.do(force(hare))
    expect([...replica.metadata.members()].some(({ running }) => running)).toBe(false)
    replica.do(nodeUp(hare, 2))
    for (const name of ['q', 'own'])
      expect(queue(name)).toMatchObject({ leader: hare, state: 'running', syncSet: [hare] })
  })

  test('leads what it once had in sync, and not what it never had', () => {
    replica.do(nodeDown(hare, 1))
    joins(vole)
    const { uid, epoch, mirrorsChangedAt } = queue()
    replica.do(force(hare))
    replica.do(nodeUp(hare, 2))
    expect(queue()).toMatchObject({ leader: hare, state: 'running', syncSet: [hare] })
    expect(queue().mirrors).toEqual(expect.arrayContaining([vole, mole]))
    expect({ uid, epoch, mirrorsChangedAt }).not.toMatchObject({ epoch: queue().epoch })
  })

  test('leaves a queue that it only began to mirror to those who have it', () => {
    joins(vole)
    replica.do(force(vole))
    replica.do(nodeUp(vole, 2))
    expect(queue()).toMatchObject({ leader: mole, state: 'down', syncSet: [mole, hare] })
  })

  test('is no heir of those that it takes out with it unless it has the queue', () => {
    replica.declareQueue('alone', { leader: mole })
    replica.do(nodeDown(hare, 1))
    replica.do(force(hare, [mole]))
    replica.do(nodeUp(hare, 2))
    expect(queue()).toMatchObject({ leader: hare, state: 'running', mirrors: [] })
  })

  test('by a policy of partitions, goes on with what it has in sync', () => {
    joins(vole)
    replica.do({ kind: 'startLineage', lineage: 5 as Lineage, node: hare, forgotten: [] })
    expect(queue()).toMatchObject({ leader: hare, state: 'running', syncSet: [hare], parted: [mole] })
    expect(Array.from(replica.metadata.members(), ({ running }) => running)).toEqual([true, false, false])
  })
})

describe('before all members know the rule', () => {
  beforeEach(() => {
    const old = FEATURE_FLAG_NAMES.filter((name) => name !== 'replica_succession')
    replica.metadata = new Metadata()
    replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'x', featureFlags: old })
    for (const id of [hare, mole, vole]) {
      replica.do({ ...addMember(id), featureFlags: FEATURE_FLAG_NAMES } as Command)
      replica.do({ ...nodeUp(id, 1), featureFlags: FEATURE_FLAG_NAMES } as Command)
    }
    replica.do(setPolicy('ha', '', ALL))
    replica.declareQueue('q', { leader: mole })
    replica.do(nodeDown(hare, 1))
    const { uid, epoch } = queue()
    replica.do({ kind: 'shrinkSyncSet', uid, epoch, node: vole })
  })

  test('they decide as they did', () => {
    expect(queue().parted).toEqual([])
    replica.do(nodeDown(mole, 1))
    replica.do(forget(mole))
    expect(queue()).toMatchObject({ leader: vole, state: 'running' })
  })

  test('and from then on a mirror that was down then may have been in sync', () => {
    replica.do({ kind: 'enableFeatureFlag', name: 'replica_succession' })
    expect(queue().parted).toEqual([hare])
    replica.do(nodeDown(mole, 1))
    replica.do(forget(mole))
    expect(queue()).toMatchObject({ leader: hare, state: 'down' })
  })
})

/**
 * What each replica holds, by the rules of the queues: a leader gives what it takes in to every mirror that runs, a mirror lets go what
 * its leader has not, and who mirrors the queue no more lets go all, but not before it has said so if it was in sync.
 */
class Contents {
  readonly #held = new Map<string, Set<number>>()
  /** Of each message, who was in sync while it was there. */
  readonly #inSync = new Map<number, Set<NodeId>>()
  #messages = 0

  of(uid: QueueUid, node: NodeId): Set<number> {
    const key = `${uid} ${node}`
    const held = this.#held.get(key) ?? new Set()
    this.#held.set(key, held)
    return held
  }

  publish({ uid, leader, mirrors, syncSet }: QueueRecord, runs: (node: NodeId) => boolean): void {
    this.#messages += 1
    this.#inSync.set(this.#messages, new Set(syncSet))
    for (const node of [leader, ...mirrors]) if (runs(node)) this.of(uid, node).add(this.#messages)
  }

  fill({ uid, leader }: QueueRecord, node: NodeId): void {
    for (const message of this.of(uid, leader)) this.of(uid, node).add(message)
  }

  /** After a command. Returns what a member that had it in sync had to let go although the leader has not got it. */
  follow({ metadata }: Replica, nodes: readonly NodeId[], before: readonly QueueRecord[]): string[] {
    const lost: string[] = []
    for (const old of before) {
      const queue = metadata.queueByUid(old.uid)
      const led = queue?.state === 'running' ? this.of(old.uid, queue.leader) : new Set<number>()
      for (const node of nodes) {
        const member = metadata.member(node)
        const held = this.of(old.uid, node)
        if (member === undefined)
          held.clear() // Given up by the operator.
        else if (queue?.syncSet.includes(node) === true && queue.state === 'running') this.#isInSync(led, node)
        if (member === undefined || (queue !== undefined && (queue.state === 'down' || !member.running))) continue
        const isMirror = queue?.leader === node || queue?.mirrors.includes(node) === true
        if (!isMirror && queue?.parted.includes(node) === true) continue
        for (const message of held) {
          if (!led.has(message) && this.#inSync.get(message)?.has(node) === true) lost.push(`${message} of ${node}`)
          if (!led.has(message) || !isMirror) held.delete(message)
        }
      }
    }
    return lost
  }

  #isInSync(messages: ReadonlySet<number>, node: NodeId): void {
    for (const message of messages) this.#inSync.get(message)?.add(node)
  }
}

type Step =
  | { readonly kind: 'publish' }
  | { readonly kind: 'toggle' | 'grow' | 'shrink' | 'forget' | 'join' | 'transfer'; readonly node: NodeId }
  | { readonly kind: 'policy'; readonly definition: Readonly<Record<string, unknown>> | undefined }

const MEMBERS = [hare, mole, vole, 'newt-id' as NodeId]
const node = fc.constantFrom(...MEMBERS)
const steps: fc.Arbitrary<Step> = fc.oneof(
  { weight: 6, arbitrary: fc.constant<Step>({ kind: 'publish' }) },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('toggle' as const), node }) },
  { weight: 6, arbitrary: fc.record({ kind: fc.constantFrom('grow', 'forget', 'join'), node }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('shrink', 'transfer'), node }) },
  {
    weight: 1,
    arbitrary: fc
      .constantFrom(undefined, ALL, { 'ha-mode': 'exactly', 'ha-params': 2 }, { 'ha-mode': 'exactly', 'ha-params': 3 })
      .map((definition): Step => ({ kind: 'policy', definition })),
  },
)

test('whatever members go, none that comes back has to let go what it had in sync', async () => {
  await fc.assert(
    fc.property(fc.array(steps, { minLength: 40, maxLength: 60 }), (history) => {
      const cluster = mirroredCluster(...MEMBERS.slice(0, 3))
      cluster.do(setPolicy('ha', '', ALL))
      cluster.declareQueue('q', { leader: mole })
      const contents = new Contents()
      for (const step of history) {
        const before = [...cluster.metadata.queues()]
        perform(cluster, contents, step)
        expect(contents.follow(cluster, MEMBERS, before)).toEqual([])
      }
    }),
    { numRuns: 2000 },
  )
})

function perform(cluster: Replica, contents: Contents, step: Step): void {
  const { metadata } = cluster
  const runs = (id: NodeId): boolean => metadata.member(id)?.running === true
  const home = MEMBERS.find(runs)
  if (cluster.queue('q') === undefined && home !== undefined) cluster.declareQueue('q', { leader: home })
  const record = cluster.queue('q')
  if (step.kind === 'policy') {
    if (step.definition !== undefined) cluster.do(setPolicy('ha', '', step.definition))
    else if ([...metadata.policies()].length > 0) cluster.do(clearPolicy('ha'))
    return
  }
  if (step.kind === 'publish') {
    if (record?.state === 'running') contents.publish(record, runs)
    return
  }
  const member = metadata.member(step.node)
  if (step.kind === 'join') {
    if (member === undefined) cluster.do(addMember(step.node))
  } else if (step.kind === 'forget') {
    if (member?.running === false) cluster.apply(forget(step.node))
  } else if (step.kind === 'toggle') {
    if (member?.running === true) cluster.do(nodeDown(step.node, member.incarnation))
    else if (member !== undefined) cluster.do(nodeUp(step.node, (member.incarnation + 1) as Incarnation))
  } else if (record?.state === 'running' && runs(step.node) && isReplica(record, step.node)) {
    const { uid, epoch, mirrorsChangedAt } = record
    if (!record.mirrors.includes(step.node)) {
      cluster.do({ kind: 'shrinkSyncSet', uid, epoch, node: step.node }) // It lets go.
      return
    }
    if (step.kind === 'grow') contents.fill(record, step.node)
    if (step.kind === 'grow') cluster.do({ kind: 'growSyncSet', uid, epoch, node: step.node, mirrorsChangedAt })
    else if (step.kind === 'shrink') cluster.do({ kind: 'shrinkSyncSet', uid, epoch, node: step.node })
    else cluster.apply({ kind: 'transferLeader', uid, to: step.node })
  }
}

/** Or one that is counted on. */
function isReplica({ leader, mirrors, parted }: QueueRecord, node: NodeId): boolean {
  return leader !== node && (mirrors.includes(node) || parted.includes(node))
}
