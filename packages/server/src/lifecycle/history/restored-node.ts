/** Carries out the verdict on a starting node's incarnation: step 2 in the package `recovery` (RESTORED-1). */
import type { LocalMember } from '@warren/cluster'
import { DiskFullError, type Incarnation, type NodeName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { decideIncarnation } from '@warren/recovery'

export interface RestoredNode {
  readonly kind: 'restored'
  /** An incarnation that is later than all that the node has had. */
  readonly unusedIncarnation: Incarnation
}

/** The data directory's part of RESTORED-1. */
export interface StartRecord {
  /** The node has announced neither this incarnation nor a later one. */
  readonly firstUnannounced: Incarnation
  /** Must have resolved before the node announces the current start. */
  storeAnnouncement(): Promise<void>
  /** As in `Identity`. */
  readonly isOutdated: boolean
  storeLossReport(): Promise<void>
  /** As in `Identity`. */
  readonly hasHoles: boolean
  storeHoles(hasHoles: boolean): Promise<void>
}

/** Must be called before the node announces its start. Returns undefined if the start may continue. */
export function checkIncarnation(
  metadata: Metadata,
  self: LocalMember,
  { firstUnannounced }: StartRecord,
): RestoredNode | undefined {
  const verdict = decideIncarnation({ metadata, self, firstUnannounced })
  return verdict.kind === 'restart' ? { kind: 'restored', unusedIncarnation: verdict.incarnation } : undefined
}

interface StandbyStart {
  readonly self: LocalMember
  readonly startRecord: StartRecord
  readonly onFailure: (error: Error) => void
}

/** LEARNER-7. `metadata` must be current. */
export function checkStandbyStart(
  metadata: Metadata,
  { self, startRecord, onFailure }: StandbyStart,
  done: (result: 'passed' | 'restored' | 'failed') => void,
): void {
  if (checkIncarnation(metadata, self, startRecord) !== undefined) {
    done('restored')
    return
  }
  startRecord.storeAnnouncement().then(
    () => done('passed'),
    (error: Error) => (error instanceof DiskFullError ? done('failed') : onFailure(error)),
  )
}

export function divergedText(self: NodeName, leader: NodeName): string {
  return `this node's metadata has diverged from that of ${leader}: one of them was restored from an older copy, and the other has newer data. To keep the data of ${leader}: ${rejoinAdvice(self)} To keep this node's data: stop the other nodes, remove them with forget_cluster_node --offline on this node, and join them again as blank nodes.`
}

function rejoinAdvice(self: NodeName): string {
  return `run forget_cluster_node ${self} on a running node, move this node's data directory aside, and join the cluster again.`
}
