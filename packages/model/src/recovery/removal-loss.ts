/**
 * What a queue loses with some members or their data. Whatever removes or replaces a member, or deletes its folder, asks
 * here, and decides only which losses it accepts.
 *
 * REMOVAL-1 The answer agrees with the command `removeMember`, whose dry run also finds the deleted exchanges.
 */
import { assertNever, type NodeId } from '@warren/kernel'
import { followsOldRule } from '../formats/old-rules.ts'
import { completeReplicas } from '../schema/quorum.ts'
import type { QueueRecord } from '../schema/record.ts'
import { settledStandbysOf } from '../standby/standby-replicas.ts'
import { copyRole } from './copy-role.ts'

export type RemovalLoss =
  | { readonly kind: 'nothing' }
  /** The copy of a former mirror. The queue may have to fall back on it while it is down. */
  | { readonly kind: 'partedCopy' }
  /** `isLast`: no other standby replica has a full copy. */
  | { readonly kind: 'standbyReplica'; readonly isLast: boolean }
  /** Another replica has every confirmed message. */
  | { readonly kind: 'replica' }
  /** No other replica is known to have every confirmed message. */
  | {
      readonly kind: 'messages'
      /** The incomplete copy that remains in the primary site. */
      readonly fallback: 'mirror' | 'parted' | 'none'
      /** What becomes of the standby site's copy (RESORT-1). */
      readonly standby: 'restored' | 'discarded' | 'none'
    }

const NOTHING: RemovalLoss = { kind: 'nothing' }
const SEVERITY: Readonly<Record<RemovalLoss['kind'], number>> = {
  nothing: 0,
  partedCopy: 1,
  standbyReplica: 2,
  replica: 3,
  messages: 4,
}

interface Cluster {
  readonly featureFlags: ReadonlySet<string>
}

/** The worst loss if all the `removed` nodes, which are of one site, go at once. */
export function removalLoss(cluster: Cluster, queue: QueueRecord, removed: readonly NodeId[]): RemovalLoss {
  let worst = NOTHING
  for (const node of removed) {
    const loss = lossOfCopy(cluster, queue, node, removed)
    if (SEVERITY[loss.kind] > SEVERITY[worst.kind]) worst = loss
  }
  return worst
}

function lossOfCopy(cluster: Cluster, queue: QueueRecord, node: NodeId, removed: readonly NodeId[]): RemovalLoss {
  const stays = (other: NodeId): boolean => !removed.includes(other)
  const role = copyRole(queue, node)
  switch (role) {
    case 'none':
      return NOTHING
    case 'parted':
      return { kind: 'partedCopy' }
    case 'standby':
    case 'newStandby':
      return { kind: 'standbyReplica', isLast: !settledStandbysOf(queue).some(stays) }
    case 'yielded':
    case 'outdated':
    case 'unsynced':
      return { kind: 'replica' }
    case 'leader':
    case 'inSync':
    case 'complete':
      if (completeReplicas(queue).some(stays)) return { kind: 'replica' }
      return { kind: 'messages', fallback: fallbackOf(queue, stays), standby: standbyFate(cluster, queue) }
    default:
      return assertNever(role)
  }
}

function fallbackOf({ mirrors, parted }: QueueRecord, stays: (node: NodeId) => boolean): 'mirror' | 'parted' | 'none' {
  if (mirrors.some(stays)) return 'mirror'
  return parted.some(stays) ? 'parted' : 'none'
}

function standbyFate({ featureFlags }: Cluster, { standby }: QueueRecord): 'restored' | 'discarded' | 'none' {
  if (standby === undefined) return 'none'
  return followsOldRule(featureFlags, 'standbyCopiesAreDiscarded') ? 'discarded' : 'restored'
}

/** True if no copy remains from which the queue could continue. */
export function losesEveryCopy(loss: RemovalLoss): boolean {
  return loss.kind === 'messages' && loss.fallback === 'none' && loss.standby !== 'restored'
}
