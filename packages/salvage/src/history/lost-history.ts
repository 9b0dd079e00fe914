/**
 * The facts that a node on the losing side of a partition must remember about its metadata history: the queues that it
 * led, mirrored, copied as a standby member or once had in sync. The file is written before the Raft state is discarded, and removed once
 * `saveForSalvage` has saved the messages.
 */

import type { Disk, Lineage, NodeId, QueueUid } from '@warren/kernel'
import {
  completeReplicas,
  hasLeftSyncSet,
  hasOnlyFallenBehind,
  historyPointOf,
  keepsCopy,
  type Metadata,
  primaryCopies,
  type QueueRecord,
} from '@warren/model'
import { lacksClearedTopics } from '../formats/unrecorded-clears.ts'
import { type DropLimits, dropLimitsOf, withSummedLengths } from './drop-limits.ts'
import { type Declaration, declarationOf } from './lost-declaration.ts'
import { parseObject } from './parse-object.ts'

const FILE = 'lost-history.json'
const FORMAT_VERSION = 1

/** The sites in a lost history. Older versions omit both fields. */
export interface LostSites {
  readonly promotions?: number | undefined
  /** The node was a standby member. */
  readonly wasStandby?: boolean | undefined
}

export interface LostHistory extends LostSites {
  readonly lineage: Lineage
  /** The node's last incarnation in that history. With the lineage, it names the saved files. */
  readonly incarnation: number
  /** The last Raft index that the node applied in that history. Older versions omit it. */
  readonly appliedIndex?: number
  /** The first Raft index at which the winning history differs, although it has the same lineage (MAJORITY-3). */
  readonly divergedAt?: number | undefined
  /** The cluster has continued this history while the node served no client, so the node has nothing of its own (PLAN-9). */
  readonly hasNotForked?: true
  /** An empty node has taken this one's place, so the cluster lacks the queues that only this node had (WIPED-5). */
  readonly wasReplaced?: true
  /** False if the history may have had changes that `queues` does not show. */
  readonly isComplete: boolean
  /** The members that were running on the losing side at its end. */
  readonly running: readonly NodeId[]
  readonly queues: readonly LostQueue[]
  /** The durable queues of all nodes, with their own limits. Older versions omit them. */
  readonly allQueues?: readonly (QueueIdentity & { readonly limits: DropLimits })[]
  /**
   * Numbers the sets of saved files from 0. It increases each time the node also leaves the history that it was about
   * to adopt.
   */
  readonly part: number
  /** Set once the files of this part are complete: the log must drop the messages from these indexes on. */
  readonly dropped?: readonly DroppedMessages[]
  /**
   * After the files were complete, the node also left the history that it was adopting. The log must be checked again.
   */
  readonly isLeftAgain?: boolean
}

export interface DroppedMessages {
  readonly uid: QueueUid
  readonly from: number
  /** The uid belongs to another queue now, which must not inherit any note. Older versions omit it. */
  readonly isOtherQueue?: boolean
}

export interface LostQueue extends QueueIdentity, Pick<QueueRecord, 'leader' | 'epoch' | 'epochs' | 'syncSet'> {
  /** As in the record. Older versions omit it. */
  readonly extraRanges?: number | undefined
  /** The mirrors that left this leader's sync set and did not return, with the index that each had reached. */
  readonly parted: readonly PartedMirror[]
  /**
   * The parted replicas whose progress this node does not know. They may have messages that a later leader never had.
   */
  readonly mayHaveMore?: readonly NodeId[]
  /** Older versions omit them. */
  readonly limits?: DropLimits
  /** The node was replaced while another one had a complete replica, so the queue has not forked (WIPED-5). */
  readonly isOutdated?: true | undefined
  /** With `divergedAt`: the queue's last epoch that began before it, or 0 if the queue was declared later. */
  readonly sharedEpoch?: number | undefined
  /** Only for a durable queue. Older versions omit it. */
  readonly declaration?: Declaration | undefined
  /** The queue has retained MQTT messages from a time in which no cleared topics were recorded. */
  readonly lacksClearedTopics?: true | undefined
}

export interface PartedMirror {
  readonly node: NodeId
  readonly index: number
  /** The incarnation of the node that had those messages. */
  readonly incarnation: number
}

interface HistoryToLeave {
  readonly self: NodeId
  readonly lineage: Lineage
  readonly incarnation: number
  /** The final metadata of that history. Undefined if it was never loaded. */
  readonly metadata: Metadata | undefined
  /** The parted mirrors of a queue that the node led until now. */
  readonly partedOf: (uid: QueueUid) => readonly PartedMirror[]
  /** As the node last knew them, for a node that has no metadata left. */
  readonly sites?: LostSites
  readonly divergedAt?: number | undefined
  /** The history has not forked: an empty node has replaced this one. */
  readonly wasReplaced?: boolean
}

export async function rememberHistory(disk: Disk, leaving: HistoryToLeave): Promise<void> {
  const older = await readLostHistory(disk)
  const replaced = leaving.wasReplaced === true ? ({ wasReplaced: true } as const) : undefined
  if (older !== undefined) {
    // Salvage has not finished, so the node has accepted no messages since, and the older record still describes the
    // log.
    if (older.dropped !== undefined) await writeHistory(disk, { ...older, ...replaced, isLeftAgain: true })
    else if (replaced !== undefined) await writeHistory(disk, { ...older, ...replaced })
    return
  }
  const { self, lineage, incarnation, metadata } = leaving
  const queues: LostQueue[] = []
  const allQueues: NonNullable<LostHistory['allQueues']>[number][] = []
  for (const record of metadata?.queues() ?? []) {
    const { uid, vhost, name, leader, epoch, epochs, extraRanges, syncSet } = record
    const identity = { uid, vhost, name, isUnchanged: record.former === undefined }
    const limits = dropLimitsOf(record.settings)
    if (record.durable) allQueues.push({ ...identity, limits })
    if (!keepsCopy(record, self)) continue
    const parted = leaving.partedOf(uid).filter((mirror) => metadata && stillHasMessages(metadata, record, mirror))
    const mayHaveMore = primaryCopies(record).filter(
      (node) => node !== self && hasLeftSyncSet(record, node) && !parted.some((mirror) => mirror.node === node),
    )
    const declaration = metadata && record.durable ? declarationOf(metadata, record) : undefined
    const isOutdated = (leaving.wasReplaced && staysComplete(record, self)) || undefined
    const fork = { isOutdated, sharedEpoch: sharedEpochOf(record, leaving) }
    const replicas = { leader, epoch, epochs, extraRanges, syncSet, parted, mayHaveMore }
    const retained = { lacksClearedTopics: metadata && lacksClearedTopics(metadata, record) }
    queues.push({ ...identity, ...replicas, ...fork, ...retained, limits, declaration })
  }
  // A ram node that was not running has no metadata left.
  const isComplete = metadata?.member(self) !== undefined
  const running = [...(metadata?.members() ?? [])].filter((member) => member.running).map(({ id }) => id)
  const appliedIndex = metadata?.appliedIndex ?? 0
  const recorded = { promotions: metadata?.sites.promotions, wasStandby: metadata?.member(self)?.isStandby }
  const sites = isComplete ? recorded : leaving.sites
  await writeHistory(disk, {
    lineage,
    incarnation,
    appliedIndex,
    divergedAt: leaving.divergedAt,
    isComplete,
    running,
    queues,
    allQueues,
    part: 0,
    ...sites,
    ...replaced,
  })
}

/** WIPED-5. Whether the other replicas keep every message, although an empty node takes this node's place. */
function staysComplete(record: QueueRecord, self: NodeId): boolean {
  const others = completeReplicas(record).filter((node) => node !== self).length
  if (!promotesAnyMirror(record)) return others > 0

  // The policy may promote the empty mirror, unless that takes two failures during its synchronisation.
  return others > 1 && record.settings.mirroring?.syncMode === 'automatic'
}

function sharedEpochOf({ uid, epochs }: QueueRecord, { metadata, divergedAt }: HistoryToLeave): number | undefined {
  if (metadata === undefined || divergedAt === undefined) return undefined
  const isForked = (id: number): boolean => historyPointOf(metadata, id).index >= divergedAt
  if (isForked(uid)) return 0

  // The record lists only the latest epochs.
  const lastShared = epochs.findLast(({ begunAt }) => !isForked(begunAt))
  return lastShared?.epoch ?? 1
}

/**
 * The node's part in the forced promotions that only the winning history has. The saved messages of the `oldSite` may be
 * days old, and wait for an operator. A node of the `newSite` had a longer or other log than the promoted node, and
 * republishes its messages at once, because the promotion promises them.
 *
 * A standby member of the lost history can belong to the old site, if only one side has applied a switchover. So the node
 * must also be in the promoted site. After a further change of the primary site that is unknown, and the operator decides.
 */
export type PromotionRole = 'oldSite' | 'newSite'

export function promotionRole(
  lost: LostSites,
  winner: Pick<Metadata, 'sites' | 'member'>,
  self: NodeId,
): PromotionRole | undefined {
  const missed = winner.sites.promotions - (lost.promotions ?? 0)
  if (missed <= 0) return undefined

  const isInPromotedSite = winner.sites.lastChange?.isPromoted === true && winner.member(self)?.isStandby === false
  return missed === 1 && lost.wasStandby === true && isInPromotedSite ? 'newSite' : 'oldSite'
}

export interface QueueIdentity extends Pick<QueueRecord, 'uid' | 'vhost' | 'name'> {
  /** The queue was never changed in place, so `name` is that of its declaration. Older versions omit it. */
  readonly isUnchanged?: boolean | undefined
}

/**
 * `found` has the uid of `lost`. A forced start can give one uid to two queues (decision 0010), which shows if their
 * vhosts differ, or their names although neither can have been renamed.
 */
export function isSameQueue(lost: QueueIdentity, found: QueueRecord): boolean {
  const mayBeRenamed = lost.isUnchanged !== true || found.former !== undefined
  return found.vhost === lost.vhost && (found.name === lost.name || mayBeRenamed)
}

/** The queue that receives a lost queue's messages. The uid comes first, because either side may have renamed it. */
export function salvageTarget(
  winner: Pick<Metadata, 'queue' | 'queueByUid'>,
  lost: QueueIdentity,
): QueueRecord | undefined {
  const queue = winner.queueByUid(lost.uid)
  return queue !== undefined && isSameQueue(lost, queue) ? queue : winner.queue(lost.vhost, lost.name)
}

/** PLAN-9. Call this once the metadata has caught up, and before messages are saved. */
export async function noteUnforkedHistory(disk: Disk, { lineages }: Pick<Metadata, 'lineages'>): Promise<void> {
  const history = await readLostHistory(disk)
  if (history === undefined) return
  const { hasNotForked: noted, ...rest } = history
  // A node that has left its cluster again may have to rejoin a history that has forked after all.
  const mayHaveMore = history.divergedAt !== undefined || history.wasReplaced === true
  const hasNotForked = !mayHaveMore && hasOnlyFallenBehind(history.lineage, lineages)
  if (hasNotForked !== (noted === true)) await writeHistory(disk, { ...rest, ...(hasNotForked && { hasNotForked }) })
}

/**
 * After a rename on either side, salvage can find one queue for several lost queues: by uid, by name or by a former name.
 * The messages that it receives by name then need the sum of those queues' length limits. Call this once the definitions
 * are merged, and before messages are saved. A repeated call has the same result.
 */
export async function sumSharedLimits(disk: Disk, winner: Pick<Metadata, 'queue' | 'queueByUid'>): Promise<void> {
  const history = await readLostHistory(disk)
  if (history?.allQueues === undefined) return
  const targetOf = (lost: QueueIdentity): QueueUid => salvageTarget(winner, lost)?.uid ?? lost.uid
  const byTarget = Map.groupBy(history.allQueues, targetOf)
  const queues = history.queues.map((queue) => {
    const target = targetOf(queue)
    const sharing = byTarget.get(target)?.map(({ limits }) => limits) ?? []
    return target === queue.uid || sharing.length < 2
      ? queue
      : { ...queue, limits: withSummedLengths(queue.limits, sharing) }
  })
  await writeHistory(disk, { ...history, queues })
}

/**
 * The limits that protect the messages of a lost queue. A node that was only down has none: the limits that were set
 * meanwhile are the newer ones, and apply as after any restart.
 */
export function protectingLimits(
  { lineage, appliedIndex = 0 }: LostHistory,
  lost: LostQueue | undefined,
  winner: Pick<Metadata, 'includes'>,
): DropLimits | undefined {
  return winner.includes({ lineage, index: appliedIndex }) ? undefined : lost?.limits
}

/**
 * A former mirror may have deleted its messages, following the losing side's metadata, if it has restarted or if the
 * record no longer lists it. The old replica of a finished move is an example.
 */
function stillHasMessages(metadata: Metadata, record: QueueRecord, { node, incarnation }: PartedMirror): boolean {
  const member = metadata.member(node)
  return member?.running === false && member.incarnation === incarnation && hasLeftSyncSet(record, node)
}

export async function writeHistory(disk: Disk, history: LostHistory): Promise<void> {
  await disk.replaceFile(FILE, Buffer.from(JSON.stringify({ formatVersion: FORMAT_VERSION, ...history })))
}

/**
 * Rejects with a text for the operator if the file is unreadable, because the log's indexes could then be
 * misinterpreted.
 */
export async function readLostHistory(disk: Disk): Promise<LostHistory | undefined> {
  const bytes = await disk.readFile(FILE)
  if (bytes === undefined) return undefined
  const json = parseObject(bytes)
  if (json === undefined) throw new Error(`${FILE} cannot be read; restore it from a backup, or reset the node`)
  const { formatVersion, ...history } = json
  if (formatVersion === FORMAT_VERSION) return history as unknown as LostHistory // Written by `writeHistory`.
  throw new Error(
    `${FILE} has format ${formatVersion}; this version reads ${FORMAT_VERSION}. Start the version that wrote it.`,
  )
}

export async function forgetHistory(disk: Disk): Promise<void> {
  await disk.remove(FILE)
  await disk.syncDirectory()
}

/** The policy also promotes a mirror that is not in sync. */
export function promotesAnyMirror({ settings }: QueueRecord): boolean {
  const { promoteOnFailure, promoteOnShutdown } = settings.mirroring ?? {}
  return promoteOnFailure === 'always' || promoteOnShutdown === 'always'
}
