import type { Lineage, NodeId, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { addStandby, clusterAfter, deleteQueue, merged, nodeUnreachable, startLineage } from '../builders.arbitrary.ts'
import { domainErrorText } from '../domain-error-text.ts'
import { readSites, writeSites } from '../encoding/site-encoding.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { settle } from '../merge/partition.arbitrary.ts'
import {
  addMember,
  allFlagsExcept,
  currentCluster,
  currentNodeUp,
  declareQueue,
  hare,
  mole,
  nodeDown,
  type Replica,
  table,
  vole,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import { FEATURE_FLAG_NAMES } from '../upgrades/flag-table.ts'

const [wren, lark] = ['wren-id', 'lark-id'] as [NodeId, NodeId]
const QUORUM = { arguments: table({ 'x-queue-type': { type: 'longstr', value: 'quorum' } }) }
const joins = (id: NodeId, site = 'west') => ({ ...addMember(id), site, featureFlags: FEATURE_FLAG_NAMES }) as Command
const promotes = (node: NodeId): Command => ({
  kind: 'startLineage',
  lineage: 7 as Lineage,
  node,
  forgotten: [],
  promotesSite: true,
})
const selects = (...vhosts: string[]): Command => ({ kind: 'setStandbyVhosts', vhosts: vhosts as VhostName[] })

function withStandby(): Replica {
  const replica = currentCluster([hare, mole, vole])
  replica.do(declareQueue('classic'))
  replica.do(declareQueue('quorum', QUORUM))
  replica.do(declareQueue('transient', { durable: false }))
  replica.do(joins(wren))
  return replica
}

function advance(replica: Replica, ...steps: ('pause' | 'finish' | 'cancel')[]): void {
  const begunAt = replica.metadata.sites.switchover?.begunAt ?? 0
  for (const step of steps) replica.do({ kind: 'advanceSwitchover', begunAt, step })
}

function switchOver(replica: Replica): void {
  replica.do({ kind: 'beginSwitchover' })
  advance(replica, 'pause', 'finish')
}

test('the first node of another site copies every durable queue, and is no mirror (SITE-2)', () => {
  const replica = withStandby()
  replica.do(declareQueue('later', QUORUM))

  const standbys = ['classic', 'quorum', 'later', 'transient'].map((name) => replica.queue(name)?.standby)
  expect(standbys).toEqual([wren, wren, wren, undefined])
  expect(replica.queue('later')?.mirrors).toEqual([mole, vole])
  expect(Array.from(replica.metadata.members(), ({ id }) => id)).toEqual([hare, mole, vole])
})

test('a standby member announces its incarnations, but never runs (SITE-1)', () => {
  const replica = withStandby()
  const { reachableNodes, ...announced } = currentNodeUp(wren, 3)
  replica.do({ ...announced, kind: 'standbyUp', featureFlags: FEATURE_FLAG_NAMES })

  expect(replica.metadata.member(wren)).toMatchObject({ incarnation: 3, running: false })
  expect(replica.metadata.evaluate(currentNodeUp(wren, 4))).toMatchObject({ error: { kind: 'standbyMember' } })
})

test('a third site, and a standby site without the feature flag, are refused', () => {
  expect(withStandby().metadata.evaluate(joins(lark, 'north'))).toMatchObject({ error: { kind: 'unknownSite' } })
  const older = currentCluster([hare], allFlagsExcept(oldFlag('warren_0.4.0')))
  expect(older.metadata.evaluate(joins(wren))).toMatchObject({ error: { kind: 'featureFlagDisabled' } })
})

test('a disc node of the standby site does not replace the last one of the primary site', () => {
  const replica = currentCluster([hare])
  replica.do(joins(wren))
  const removal = replica.metadata.evaluate({ kind: 'removeMember', id: hare })
  expect(removal).toMatchObject({ error: { kind: 'lastDiscMember' } })
})

test('standby replicas move only on request, or when their member is removed (SITE-3)', () => {
  const replica = withStandby()
  for (let i = 0; i < 20; i += 1) replica.do(declareQueue(`q${i}`))
  const holders = () => new Set(Array.from(replica.metadata.queues(), ({ standby }) => standby ?? wren))
  const { assignedAt } = replica.metadata.sites

  replica.do(joins(lark))
  expect(holders()).toEqual(new Set([wren]))
  expect(replica.metadata.sites.assignedAt, 'the lag stays valid').toBe(assignedAt)

  replica.do({ kind: 'rebalanceStandby' })
  replica.do({ kind: 'finishRebalance', begunAt: replica.metadata.appliedIndex })
  expect(holders()).toEqual(new Set([wren, lark]))
  expect(replica.metadata.sites.assignedAt, 'no queue was without a copy').toBe(assignedAt)

  replica.do({ kind: 'removeMember', id: lark })
  expect(holders()).toEqual(new Set([wren]))
})

test('the lag can be invalidated, which changes nothing without a standby site', () => {
  const [replica, plain] = [withStandby(), currentCluster([hare])]
  for (const each of [replica, plain]) each.do({ kind: 'invalidateStandbyLag' })

  expect(replica.metadata.sites.assignedAt).toBe(replica.metadata.appliedIndex)
  expect(plain.metadata.sites.assignedAt).toBe(0)
})

test('a switchover covers the vhosts that are not selected until it is cancelled', () => {
  const replica = withStandby()
  replica.do(selects('other'))
  expect(replica.queue('classic')?.standby).toBeUndefined()
  replica.do({ kind: 'beginSwitchover' })
  expect(replica.queue('classic')?.standby).toBe(wren)
  advance(replica, 'cancel')
  expect(replica.queue('classic')?.standby).toBeUndefined()
})

test('a switchover swaps the leader and the standby replica, and deletes transient queues (SITE-4, SITE-5)', () => {
  const replica = withStandby()
  switchOver(replica)

  expect(replica.metadata.sites).toMatchObject({ primary: 'west', promotions: 0, lastChange: { isPlanned: true } })
  expect(replica.queue('classic')).toMatchObject({ leader: wren, standby: hare, epoch: 2, state: 'down' })
  expect(replica.queue('transient')).toBeUndefined()
  expect(replica.metadata.member(hare)).toMatchObject({ isStandby: true, running: false })

  replica.do(currentNodeUp(wren, 1))
  expect(replica.queue('quorum')).toMatchObject({ state: 'running', mirrors: [], syncSet: [wren], quorum: [wren] })
})

test('a group regains its size when the larger site is the primary again', () => {
  const replica = withStandby()
  switchOver(replica)
  replica.do(currentNodeUp(wren, 1))
  switchOver(replica)
  expect(replica.queue('quorum')).toMatchObject({ leader: hare, mirrors: [mole, vole], syncSet: [hare], parted: [] })
})

test('a switchover does not finish before its pause, or after the removal of a standby member (SITE-6)', () => {
  const replica = withStandby()
  replica.do(joins(lark))
  replica.do({ kind: 'beginSwitchover' })
  advance(replica, 'finish', 'pause')
  expect(replica.metadata.sites).toMatchObject({ primary: 'default', switchover: { phase: 'paused' } })

  const begunAt = replica.metadata.sites.switchover?.begunAt ?? 0
  replica.do({ kind: 'removeMember', id: lark })
  replica.do({ kind: 'advanceSwitchover', begunAt, step: 'finish' })
  expect(replica.metadata.sites).toMatchObject({ primary: 'default', switchover: undefined })
})

test('a promotion is counted, and a queue without a standby replica continues in the new site (SITE-5)', () => {
  const replica = withStandby()
  replica.do(selects('other'))
  replica.do(nodeDown(hare, 1))
  replica.do(promotes(wren))
  replica.do(currentNodeUp(wren, 1))

  expect(replica.metadata.sites).toMatchObject({ primary: 'west', promotions: 1, lastChange: { isPlanned: false } })
  expect(replica.queue('classic')).toMatchObject({ leader: wren, standby: undefined, state: 'running' })
})

test('the lineage of a standby member changes no site unless it is a promotion', () => {
  const replica = withStandby()
  replica.do({ kind: 'startLineage', lineage: 7, node: wren, forgotten: [] })

  expect(replica.metadata.lineage).toBe(7)
  expect(replica.metadata.member(wren).isStandby).toBe(true)
  expect(replica.metadata.sites).toMatchObject({ promotions: 0, lastChange: undefined })
})

test('a promotion that follows a switchover at once is recorded with that change, and moves no queue', () => {
  const replica = withStandby()
  switchOver(replica)
  const begunAt = replica.metadata.sites.lastChange?.begunAt
  replica.do(promotes(wren))

  expect(replica.metadata.sites).toMatchObject({
    promotions: 1,
    lastChange: { begunAt, isPlanned: true, isPromoted: true },
  })
  expect(replica.queue('classic')).toMatchObject({ leader: wren, standby: hare })
})

test('a record has the same epochs after a completing promotion, however late a replica updates it', () => {
  const restart = (replica: Replica, node: NodeId, incarnation: number) => {
    if (replica.metadata.member(node).running) replica.do(nodeDown(node, incarnation - 1))
    replica.do(currentNodeUp(node, incarnation))
  }
  const [eager, lazy] = [withStandby(), withStandby()]
  for (const replica of [eager, lazy]) {
    replica.do(selects('other'))
    restart(replica, hare, 2)
    switchOver(replica)
    restart(replica, wren, 1)
    restart(replica, wren, 2)
    if (replica === eager) replica.queue('classic')
    replica.do(promotes(wren))
    restart(replica, wren, 3)
  }

  const { begunAt } = eager.metadata.sites.lastChange
  expect(eager.queue('classic').epochs).toContainEqual(expect.objectContaining({ begunAt }))
  expect(lazy.metadata.hash()).toBe(eager.metadata.hash())
})

test('a forced change counts as a promotion in a snapshot that lacks `was_promoted`', () => {
  const replica = withStandby()
  replica.do(promotes(wren))
  const older = { ...writeSites(replica.metadata.sites), wasPromoted: false }
  expect(readSites(older).lastChange).toMatchObject({ isPlanned: false, isPromoted: true })
})

test('a snapshot keeps the sites', () => {
  const replica = withStandby()
  replica.do(selects('/'))
  replica.do(promotes(wren))
  replica.do({ kind: 'beginSwitchover' })

  const restored = Metadata.restore(replica.metadata.snapshot())
  expect(restored.sites).toEqual(replica.metadata.sites)
  expect(restored.hash()).toBe(replica.metadata.hash())
})

const BEGIN: Command = { kind: 'beginSwitchover' }
const REBALANCE: Command = { kind: 'rebalanceStandby' }
const standbyStarts = (node: NodeId, incarnation = 1): Command => ({
  ...currentNodeUp(node, incarnation),
  kind: 'standbyUp',
})

test.each([
  [BEGIN, [], 'has no standby site'],
  [REBALANCE, [], 'has no standby site'],
  [BEGIN, [addStandby(wren, 'ram')], 'has no disc node'],
  [REBALANCE, [joins(wren), BEGIN], 'a switchover is in progress'],
  [selects(), [joins(wren), BEGIN], 'a switchover is in progress'],
  [standbyStarts(wren), [], 'is not in the cluster'],
  [{ ...standbyStarts(wren), featureFlags: [] }, [joins(wren)], 'does not support feature flags'],
  [currentNodeUp(wren, 1), [joins(wren)], 'belongs to the standby site'],
])('a command that conflicts with the sites is refused with the reason (%#)', (command, before, text) => {
  expect(domainErrorText(clusterAfter(before).refuse(command)).text).toContain(text)
})

test.each([BEGIN, selects('a'), standbyStarts(wren)])('repeating $kind has no effect', (command) => {
  expect(clusterAfter([joins(wren), command]).do(command).changed).toBe(false)
})

test('standbyUp is ignored for a member of the primary site', () => {
  expect(withStandby().do(standbyStarts(hare, 2)).changed).toBe(false)
})

test('a switchover pauses only once', () => {
  const replica = clusterAfter([joins(wren), BEGIN])
  const pause: Command = { kind: 'advanceSwitchover', begunAt: replica.index, step: 'pause' }
  replica.do(pause)

  expect(replica.do(pause).changed).toBe(false)
})

test.each([
  ['a new lineage', 'membership', startLineage(hare)],
  ['a new role of a standby member', 'membership', { kind: 'setMemberRole', id: wren, role: 'ram' }],
  ['a new role of a primary member', undefined, { kind: 'setMemberRole', id: mole, role: 'ram' }],
  ['the removal of a primary member', undefined, { kind: 'removeMember', id: mole }],
])('after %s, the reason for cancelling the switchover is %s (SITE-6)', (_, reason, command) => {
  expect(clusterAfter([joins(wren), BEGIN, command]).metadata.sites.cancelled?.reason).toBe(reason)
})

test.each([
  [{}, false],
  [{ promotesSite: true }, true],
  [{ promotesSite: true, knownPromotions: 3 }, false],
])('a lineage with %j completes a switchover as a promotion: %s', (facts, isPromoted) => {
  const replica = withStandby()
  switchOver(replica)

  replica.do(startLineage(wren, facts))

  expect(replica.metadata.sites.lastChange?.isPromoted).toBe(isPromoted)
})

test('promoting the first primary site records no change of site', () => {
  expect(clusterAfter([promotes(hare)]).metadata.sites.lastChange).toBeUndefined()
})

test('a promotion deletes the transient queues of an unreachable node (SITE-4)', () => {
  const replica = withStandby()
  replica.do(nodeUnreachable(hare))

  replica.do(promotes(wren))

  expect(replica.queue('transient')).toBeUndefined()
})

test.each([
  [1, 0, 3],
  [4, 2, undefined],
])(
  'in a site of %i nodes, a group of three has %i mirrors and the former size %s',
  (size, mirrors, formerGroupSize) => {
    const replica = withStandby()
    for (let i = 1; i < size; i += 1) replica.do(joins(`standby-${i}` as NodeId))

    switchOver(replica)

    expect(replica.queue('quorum')).toMatchObject({ quorum: [wren], formerGroupSize })
    expect(replica.queue('quorum')?.mirrors).toHaveLength(mirrors)
  },
)

test('a mirrored classic queue has no other replica until its new leader runs (SITE-5)', () => {
  const replica = clusterAfter([
    setPolicy('p', '', { 'ha-mode': 'all' }),
    declareQueue('q'),
    joins(wren),
    joins(lark),
    promotes(wren),
  ])

  expect(replica.queue('q')).toMatchObject({ mirrors: [], quorum: [] })
})

test('the measured lag is invalidated by the first standby member, but not by a rebalance without moves', () => {
  const replica = withStandby()
  const joinedAt = replica.index

  replica.do(REBALANCE)

  expect(replica.metadata.sites.assignedAt).toBe(joinedAt)
})

test('a new transient queue has no standby replica (SITE-2)', () => {
  expect(withStandby().declareQueue('new', { durable: false }).standby).toBeUndefined()
})

test('a standby member is neither the leader nor a mirror of a merged queue (SITE-1)', () => {
  const replica = clusterAfter([joins(wren), merged(declareQueue('q', { leader: wren, mirrors: [wren, mole] }))])

  expect(replica.queue('q')).toMatchObject({ leader: hare, mirrors: [mole] })
})

test('only a join to a cluster with a standby site is remembered permanently', () => {
  const replica = clusterAfter([joins(wren), joins(lark)])
  const { index } = replica

  settle(replica)

  expect(replica.metadata.joinOf(lark)).toEqual({ lineage: 0, index })
  expect(replica.metadata.joinOf(vole)).toBeUndefined()
})

test('the covered queues that are down are counted', () => {
  const replica = withStandby()

  replica.do(nodeDown(hare, 1))
  expect(replica.metadata.coveredDownCount).toBe(1)
  expect(Metadata.restore(replica.metadata.snapshot()).coveredDownCount).toBe(1)

  replica.do(deleteQueue('classic'))
  expect(replica.metadata.coveredDownCount).toBe(0)
})
