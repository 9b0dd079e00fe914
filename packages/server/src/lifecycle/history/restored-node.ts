/**
 * Recognises a data directory that was restored from an older copy while the cluster kept its newer data (decision 0077).
 *
 * RESTORED-1 Before a node announces a start, it records that in its data directory. So if the metadata has a later
 * incarnation, the directory is older than the node's last start. Interrupted and refused starts do not change that.
 * RESTORED-2 Such a node reports that its logs have lost data, so its queues wait for their other replicas (RESORT-9).
 * Until the cluster has `comparesLogs`, it does not start while it would lead a queue that has another replica.
 */
import type { LocalMember } from '@warren/cluster'
import { DiskFullError, type Incarnation, type NodeName } from '@warren/kernel'
import { completeReplicas, hasCapability, type Metadata } from '@warren/model'

/** Peers ignore an incarnation below one that they have seen, and the metadata omits the starts that have failed. */
const FAILED_STARTS_MAX = 1000

export interface RestoredNode {
  readonly kind: 'restored'
  /** An incarnation that is later than all that the node has had. */
  readonly unusedIncarnation: Incarnation
  /** Set if the node must not start (RESTORED-2). */
  readonly refusalText: string | undefined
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

/** Must be called before the node announces its start. */
export function findRestoredNode(
  metadata: Metadata,
  { id, name, incarnation }: LocalMember,
  { firstUnannounced }: StartRecord,
): RestoredNode | undefined {
  const recorded = metadata.member(id)?.incarnation ?? 0
  if (recorded < firstUnannounced) return undefined // RESTORED-1

  const unusedIncarnation = (Math.max(recorded, incarnation) + FAILED_STARTS_MAX) as Incarnation
  if (hasCapability(metadata.featureFlags, 'comparesLogs'))
    return { kind: 'restored', unusedIncarnation, refusalText: undefined }

  const endangered = [...metadata.queues()].filter((queue) => {
    const wouldLead = queue.leader === id || (queue.state === 'down' && completeReplicas(queue).includes(id))
    return queue.durable && wouldLead && (queue.mirrors.length > 0 || queue.standby !== undefined)
  })
  const [first] = endangered
  const refusalText =
    first &&
    `this node's data directory was restored from an older copy. Starting it would replace the newer replicas that other nodes have of ${endangered.length} of its queues, such as '${first.name}' in vhost '${first.vhost}'. Start all other nodes first. If this error remains: ${rejoinAdvice(name)}`
  return { kind: 'restored', unusedIncarnation, refusalText }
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
  if (findRestoredNode(metadata, self, startRecord) !== undefined) {
    done('restored')
    return
  }
  startRecord.storeAnnouncement().then(
    () => done('passed'),
    (error: Error) => (error instanceof DiskFullError ? done('failed') : onFailure(error)),
  )
}

/** DIVERGENCE-4 */
export function divergedText(self: NodeName, leader: NodeName): string {
  return `this node's metadata has diverged from that of ${leader}: one of them was restored from an older copy, and the other has newer data. To keep the data of ${leader}: ${rejoinAdvice(self)} To keep this node's data: stop the other nodes, remove them with forget_cluster_node --offline on this node, and join them again as blank nodes.`
}

function rejoinAdvice(self: NodeName): string {
  return `run forget_cluster_node ${self} on a running node, move this node's data directory aside, and join the cluster again.`
}
