/**
 * Commands that concern the standby site, and the change of the primary site (decision 0069).
 *
 * SITE-4 One command changes the primary site. It takes every member down, and so deletes the transient queues. The
 * members of both sites then restart in their new roles.
 * SITE-5 The standby replica of each queue becomes its leader in a new epoch, and the former leader becomes its standby
 * replica. A queue without a standby replica continues empty.
 * SITE-6 A switchover finishes only from the phase `paused` of the same attempt. A new lineage cancels it, and so does
 * the removal of a standby member or a change of its role, because the standby site may then be unable to take over.
 * SITE-8 A change of the primary site deletes no durable queue on its own account. Transient exchanges stay, because some
 * have a durable internal queue. An auto-delete queue stays when a switchover disconnects its consumers.
 */
import { type NodeId, present } from '@warren/kernel'
import { followsOldRule } from '../formats/old-rules.ts'
import { begunAt } from '../history/lineage.ts'
import { isMemberLive, mayMemberReturn } from '../recovery/member-state.ts'
import { nodeGroupCount } from '../schema/groups/node-group.ts'
import { isStream, needsMajority } from '../schema/queue-types.ts'
import { completeReplicas } from '../schema/quorum.ts'
import type { QueueRecord } from '../schema/record.ts'
import { replicaCount, replicasWanted } from '../schema/replica-count.ts'
import type {
  AdvanceSwitchover,
  BeginSwitchover,
  CancelReason,
  FinishRebalance,
  FinishRestore,
  ReportLogLoss,
  RestoreStream,
  SetStandbyVhosts,
  StandbyUp,
  Switchover,
} from '../schema/sites/site.ts'
import { settledStandbysOf } from '../standby/standby-replicas.ts'
import { isCovered, withoutSurplusStandbys, withStandbys } from '../standby/standby-set.ts'
import type { Change } from '../state/change.ts'
import { change, changeInSteps, type Decision, keep, performAll, refuse } from '../state/decision.ts'
import { fillWithAnyMember, nextEpoch, without } from '../state/placement.ts'
import {
  assignStandbys,
  beginStandbyMoves,
  finishStandbyMoves,
  nodeFor,
  reassignStandbys,
} from '../state/sites/standby-placement.ts'
import { afterLogLoss, afterPromotion, rankLast, restoringInPlace } from '../state/sites/standby-restore.ts'
import type { MetadataState } from '../state/state.ts'
import { missingFeatureFlags } from '../upgrades/flag-table.ts'
import { resume, takeAllDown, takeDown } from './node.ts'

/** No exchange was declared before this Raft index. */
const FIRST_INDEX = 1

export function decideStandbyUp(state: MetadataState, command: StandbyUp): Decision {
  const { node, incarnation, host, clusterPort, amqpPort, version, featureFlags } = command
  const member = state.members.get(node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node })
  if (!member.isStandby || incarnation <= member.incarnation) return keep()
  const missing = missingFeatureFlags(state.featureFlags, featureFlags)
  if (missing.length > 0) return refuse({ kind: 'featureFlagsMissing', node: member.name, flags: missing })

  return change((target) => {
    const announced = { incarnation, host, clusterPort, amqpPort, version, featureFlags }
    target.replaceMember('memberChanged', { ...member, ...announced, returns: 0, hasMissedPromotion: undefined })
    state.proposers.forget(member.id, incarnation)
    if (member.hasMissedPromotion === true) target.replaceSites({ ...state.sites, lostStreamsBefore: target.index })
  })
}

export function decideSetStandbyVhosts(state: MetadataState, command: SetStandbyVhosts): Decision {
  const vhosts = command.vhosts === undefined ? undefined : [...new Set(command.vhosts)].sort()
  if (JSON.stringify(vhosts) === JSON.stringify(state.sites.vhosts)) return keep()
  if (state.sites.switchover !== undefined) return refuse({ kind: 'siteConflict', reason: 'switchoverInProgress' })

  const exposed = followsOldRule(state.featureFlags, 'standbyCopiesAreDiscarded')
    ? undefined
    : downQueueOutside(state, vhosts)
  if (exposed !== undefined) return refuse({ kind: 'lastCopy', queue: exposed.name, vhost: exposed.vhost })

  return change((target) => {
    target.replaceSites({ ...state.sites, vhosts })
    reassignStandbys(target, 'select')
  })
}

/** Finds a queue that is down, and whose standby replica this selection would delete. */
function downQueueOutside(state: MetadataState, vhosts: SetStandbyVhosts['vhosts']): QueueRecord | undefined {
  if (vhosts === undefined || state.coveredDownCount === 0) return undefined
  const selected = new Set(vhosts)
  return state
    .queuesNotAlone()
    .find((queue) => queue.state === 'down' && queue.standby !== undefined && !selected.has(queue.vhost))
}

export function decideRebalanceStandby(state: MetadataState): Decision {
  if (state.memberIds('standby').length === 0) return refuse({ kind: 'siteConflict', reason: 'noStandby' })
  if (state.sites.switchover !== undefined) return refuse({ kind: 'siteConflict', reason: 'switchoverInProgress' })
  if (!followsOldRule(state.featureFlags, 'standbysMoveAtOnce')) return change(beginStandbyMoves)
  return change((target) => reassignStandbys(target, 'rebalance'))
}

/** SITE-9. The old replica of a queue that has gone down meanwhile may have the most messages. */
export function decideFinishRebalance(state: MetadataState, { begunAt }: FinishRebalance): Decision {
  return state.sites.rebalanceBegunAt === begunAt && state.coveredDownCount === 0 ? change(finishStandbyMoves) : keep()
}

/** RESORT-2. A leader that has stopped since repeats the command after its start. */
export function decideFinishRestore(state: MetadataState, { uid, epoch }: FinishRestore): Decision {
  const queue = state.queueByUid(uid)
  if (queue?.isRestoring !== true || queue.epoch !== epoch || !state.isRunning(queue.leader)) return keep()

  const keepsStandby = isCovered(state, queue) || (queue.extraStandbys?.diskCount ?? 0) > 0
  const restored = {
    ...(keepsStandby ? queue : withStandbys(queue, [])),
    isRestoring: undefined,
    restoreCause: undefined,
  }
  return change((target) => target.replaceQueue(resume(state, restored, target.index)))
}

/** A replica whose log has lost data is no longer complete. Its queue waits for another replica, or is restored. */
export function decideReportLogLoss(state: MetadataState, { node, incarnation, lacksFiles }: ReportLogLoss): Decision {
  const member = state.members.get(node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node })
  if (member.isStandby || incarnation <= member.incarnation) return keep()

  return changeInSteps(function* (target) {
    if (isMemberLive(member)) yield* takeDown(target, member, 'failed')
    yield* state.visitNotAlone((queue) => {
      const changed = afterLogLoss(state, queue, node, target.index)
      if (changed !== queue) target.replaceQueue(changed)
      if (lacksFiles === true && !isStream(queue)) rankLast(target, queue.uid, node)
    })
  })
}

/** A stream is restored if all its complete replicas have lost files. */
export function decideRestoreStream(state: MetadataState, { uid, epoch, earlierRestores }: RestoreStream): Decision {
  const queue = state.queueByUid(uid)
  if (queue?.epoch !== epoch || queue.state !== 'running' || !isStream(queue)) return keep()

  return change((target) => {
    // Each floor of the offsets must exceed those of all earlier restores.
    const streamRestores = Math.max(state.sites.streamRestores ?? 0, earlierRestores + 1)
    target.replaceSites({ ...state.sites, streamRestores })
    target.replaceQueue(restoringInPlace(state, queue, target.index))
  })
}

export function decideInvalidateStandbyLag(state: MetadataState): Decision {
  if (state.standbySite === undefined) return keep()
  return change((target) => target.replaceSites({ ...state.sites, assignedAt: target.index }))
}

export function decideBeginSwitchover(state: MetadataState, command: BeginSwitchover): Decision {
  if (state.sites.switchover !== undefined) return keep()
  const standbys = [...state.members.values()].filter(({ isStandby }) => isStandby)
  if (standbys.length === 0) return refuse({ kind: 'siteConflict', reason: 'noStandby' })
  if (!standbys.some(({ role }) => role === 'disc')) return refuse({ kind: 'siteConflict', reason: 'noStandbyDisc' })

  return change((target) => {
    const switchover: Switchover = { begunAt: target.index, phase: 'copying', isForced: command.isForced === true }
    target.replaceSites({ ...state.sites, switchover, cancelled: undefined })
    assignStandbys(target, 'keep') // The lag of the vhosts that were covered before stays valid.
  })
}

/** A switchover finishes only from the phase `paused` of the same attempt. */
export function decideAdvanceSwitchover(state: MetadataState, command: AdvanceSwitchover): Decision {
  const { switchover } = state.sites
  if (switchover?.begunAt !== command.begunAt) return keep()
  if (command.step === 'cancel') return change((target) => cancelSwitchover(target, command.reason ?? 'operator'))

  if (command.step === 'pause') {
    if (switchover.phase !== 'copying') return keep()
    return change((target) => target.replaceSites({ ...state.sites, switchover: { ...switchover, phase: 'paused' } }))
  }

  if (switchover.phase !== 'paused') return keep()
  const standby = present(state.standbySite, 'SITE-6: a switchover ends when a standby member is removed')
  return change((target) => changePrimarySite(target, standby, 'planned'))
}

/** Does nothing unless a switchover is in progress. */
export function cancelSwitchover(target: Change, reason: CancelReason = 'membership'): void {
  const { sites } = target.state
  if (sites.switchover === undefined) return
  target.replaceSites({ ...sites, switchover: undefined, cancelled: { begunAt: sites.switchover.begunAt, reason } })
  assignStandbys(target, 'keep')
}

/**
 * For a promotion after a switchover whose votes have not moved yet. The old site loses its history as in any promotion,
 * and its salvage must know that the switchover is the change that has ended that history.
 */
export function completeSwitchover(target: Change): void {
  const { sites } = target.state
  if (sites.lastChange === undefined) return
  target.replaceSites({ ...sites, lastChange: { ...sites.lastChange, isPromoted: true } })
}

/** SITE-4. `site` must be the standby site. */
export function changePrimarySite(
  target: Change,
  site: string,
  mode: 'planned' | 'forced',
  unreachable: readonly NodeId[] = [],
): void {
  const { state, index } = target
  const keepsCopies = !followsOldRule(state.featureFlags, 'switchoverDeletesQueues')
  for (const member of keepsCopies ? [...state.members.values()] : []) {
    // A change of the primary site deletes no durable queue.
    if (member.site === site) target.replaceMember('memberChanged', { ...member, upSince: FIRST_INDEX })
  }
  performAll(takeAllDown(target, [], 'failed'))
  for (const member of [...state.members.values()])
    if (mayMemberReturn(member)) performAll(takeDown(target, member, 'failed'))

  for (const member of [...state.members.values()]) {
    const isStandby = member.site !== site
    const hasMissedPromotion = keepsCopies && isStandby && mode === 'forced' ? true : undefined
    const upSince = isStandby ? 0 : member.upSince
    target.replaceMember('memberChanged', { ...member, isStandby, hasMissedPromotion, upSince })
  }
  const lastChange = {
    begunAt: begunAt(state, index),
    isPlanned: mode === 'planned',
    isPromoted: mode === 'forced',
  }
  target.replaceSites({
    ...state.sites,
    primary: site,
    assignedAt: index,
    switchover: undefined,
    rebalanceBegunAt: undefined,
    lastChange,
    ...(keepsCopies && mode === 'forced' && { lostStreamsBefore: Number.MAX_SAFE_INTEGER }),
  })

  const primaries = state.memberIds('primary')
  for (const queue of state.queuesWhere(() => true)) {
    let moved = inNewSite(state, queue, primaries, index)
    if (keepsCopies && mode === 'planned') moved = withFormerReplicas(state, queue, moved)
    if (keepsCopies && mode === 'forced') moved = afterPromotion(queue, moved, unreachable)
    target.putQueue(state.shared.record(moved))
  }
}

/** SITE-7. In a vhost that is not covered, the copy that the switchover has made does not count. */
function withFormerReplicas(state: MetadataState, before: QueueRecord, moved: QueueRecord): QueueRecord {
  const replicas = [before.leader, ...without(completeReplicas(before), before.leader)]
  const hadStandby = isCovered(state, before) || (before.extraStandbys?.diskCount ?? 0) > 0
  const diskCount = replicas.length + (hadStandby ? settledStandbysOf(before).length : 0)
  // A policy can replace a mirror whose node starts late. As a parted replica, it then keeps its copy.
  const parted = needsMajority(moved) ? moved.parted : moved.mirrors
  return withoutSurplusStandbys(state, withStandbys({ ...moved, parted }, replicas, { diskCount }))
}

/** SITE-5. The queue runs after its new leader's `nodeUp`, which also places the mirrors that its policy asks for. */
function inNewSite(state: MetadataState, queue: QueueRecord, primaries: readonly NodeId[], index: number): QueueRecord {
  const leader = queue.standby ?? present(nodeFor(queue, primaries), 'the new primary site has a member')
  const alone: QueueRecord = {
    ...queue,
    ...nextEpoch(state, queue, { successor: leader, index }),
    leader,
    standby: isCovered(state, queue) ? queue.leader : undefined,
    extraStandbys: undefined,
    isRestoring: undefined,
    restoreCause: undefined,
    mirrors: settledStandbysOf(queue).slice(1), // SITE-7: these replicas keep their messages.
    mirrorsChangedAt: index,
    syncSet: [leader],
    parted: [],
    quorum: needsMajority(queue) ? [leader] : [],
    state: 'down',
    move: undefined,
    isForming: false,
  }
  if (!needsMajority(queue)) return alone

  // A group that does not fit a smaller site regains its size in the next site that has enough members.
  const size = replicasWanted(queue, nodeGroupCount(primaries.flatMap((node) => state.members.get(node) ?? [])))
  const formerSize = Math.max(replicaCount(queue), queue.formerGroupSize ?? 0)
  const formerGroupSize = formerSize > size ? formerSize : undefined
  return { ...alone, mirrors: fillWithAnyMember(state, alone, alone.mirrors, size - 1), formerGroupSize }
}
