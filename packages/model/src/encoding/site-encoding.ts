/** Converts the state of the sites, and their commands, to and from protobuf messages. */
import type { NodeId, VhostName } from '@warren/kernel'
import type { RestoreCause } from '../schema/record.ts'
import {
  type AdvanceSwitchover,
  type BeginSwitchover,
  CANCEL_REASONS,
  type CancelReason,
  type SitesRecord,
  SWITCHOVER_STEPS,
} from '../schema/sites/site.ts'
import { embedded, MalformedError, type Read, type Written, wireInteger } from './wire.ts'

export function writeSites(sites: SitesRecord): Written<'Sites'> {
  const { primary, promotions, vhosts, assignedAt, switchover, cancelled, lastChange } = sites
  return {
    primary,
    promotions,
    vhosts: writeStandbyVhosts(vhosts),
    assignedAt,
    rebalanceBegunAt: sites.rebalanceBegunAt ?? null,
    streamRestores: sites.streamRestores ?? null,
    lostStreamsBefore: sites.lostStreamsBefore ?? null,
    switchoverBegunAt: switchover?.begunAt ?? null,
    isPaused: switchover?.phase === 'paused',
    isForced: switchover?.isForced === true,
    cancelledBegunAt: cancelled?.begunAt ?? null,
    cancelReason: cancelled?.reason ?? '',
    changedAt: lastChange?.begunAt ?? null,
    wasPlanned: lastChange?.isPlanned === true,
    wasPromoted: lastChange?.isPromoted === true,
  }
}

export function readSites(message: Read<'Sites'>): SitesRecord {
  const {
    primary,
    switchoverBegunAt,
    isPaused,
    isForced,
    cancelledBegunAt,
    cancelReason,
    changedAt,
    wasPlanned,
    wasPromoted,
  } = message
  const phase = isPaused ? 'paused' : 'copying'
  const isPromoted = wasPromoted || !wasPlanned // An older snapshot lacks `was_promoted`.
  return {
    primary,
    promotions: wireInteger(message.promotions),
    vhosts: readStandbyVhosts(embedded<'StandbyVhosts'>(message.vhosts)),
    assignedAt: wireInteger(message.assignedAt),
    ...(message.rebalanceBegunAt != null && { rebalanceBegunAt: wireInteger(message.rebalanceBegunAt) }),
    ...(message.streamRestores != null && { streamRestores: wireInteger(message.streamRestores) }),
    ...(message.lostStreamsBefore != null && { lostStreamsBefore: wireInteger(message.lostStreamsBefore) }),
    switchover: switchoverBegunAt == null ? undefined : { begunAt: wireInteger(switchoverBegunAt), phase, isForced },
    cancelled:
      cancelledBegunAt == null
        ? undefined
        : { begunAt: wireInteger(cancelledBegunAt), reason: readCancelReason(cancelReason) },
    lastChange: changedAt == null ? undefined : { begunAt: wireInteger(changedAt), isPlanned: wasPlanned, isPromoted },
  }
}

export function writeStandbyVhosts(vhosts: readonly VhostName[] | undefined): Written<'StandbyVhosts'> {
  return { isSelection: vhosts !== undefined, names: [...(vhosts ?? [])] }
}

export function readStandbyVhosts({ isSelection, names }: Read<'StandbyVhosts'>): readonly VhostName[] | undefined {
  return isSelection ? (names as VhostName[]) : undefined
}

export function writeRestoreCause(cause: RestoreCause): Written<'RestoreCause'> {
  return {
    logLossNode: cause.kind === 'logLoss' ? cause.node : null,
    replicas: cause.kind === 'promotion' ? [...cause.replicas] : [],
    isForcedStart: cause.kind === 'forcedStart' ? true : null,
  }
}

export function readRestoreCause({ logLossNode, replicas, isForcedStart }: Read<'RestoreCause'>): RestoreCause {
  if (isForcedStart === true) return { kind: 'forcedStart' }
  if (logLossNode != null) return { kind: 'logLoss', node: logLossNode as NodeId }
  return { kind: 'promotion', replicas: replicas as NodeId[] }
}

export function readAdvanceSwitchover(message: Read<'AdvanceSwitchover'>): AdvanceSwitchover {
  const step = SWITCHOVER_STEPS.find((known) => known === message.step)
  if (step === undefined) throw new MalformedError('a step of a switchover is unknown')
  const reason = message.reason == null ? {} : { reason: readCancelReason(message.reason) }
  return { kind: 'advanceSwitchover', begunAt: wireInteger(message.begunAt), step, ...reason }
}

export function readBeginSwitchover({ isForced }: Read<'BeginSwitchover'>): BeginSwitchover {
  return isForced == null ? { kind: 'beginSwitchover' } : { kind: 'beginSwitchover', isForced }
}

function readCancelReason(text: string): CancelReason {
  const reason = CANCEL_REASONS.find((known) => known === text)
  if (reason === undefined) throw new MalformedError('the reason for cancelling a switchover is unknown')
  return reason
}
