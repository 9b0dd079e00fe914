/**
 * The first step of salvage (decision 0013). It runs after a node from the losing side of a partition has adopted the
 * winning side's metadata, and before its queues open. Messages that only the losing side may have confirmed move from
 * the log to files, from which `Salvager` republishes them.
 *
 * SAVE-1 No message leaves the log until all files, and the record that they are complete, are on disk. After an
 * earlier crash the step starts again.
 * SAVE-2 The lost history is remembered until the messages have durably left the log.
 * SAVE-3 The files of an incomplete attempt are deleted before the next attempt, because the cluster may have changed
 * and need fewer messages. Complete files always stay. If the node then loses another partition, it adds more files.
 * SAVE-4 If the disk has no space for the files, the messages are moved instead, and SAVE-1 holds for each segment of the
 * log (move-messages.ts). Those that the winning side may need from this node's log are still copied.
 * SAVE-5 The old site's saved messages leave its log at once, unless the promoted queue has them. Otherwise a second
 * promotion would find them both in the queue and in a file.
 */

import { NOTES } from '@warren/broker'
import { assert, type Disk, DiskFullError, type Log, type NodeId, type QueueUid } from '@warren/kernel'
import { type Metadata, type QueueRecord, wasInSync } from '@warren/model'
import { IndexRuns } from '@warren/queue'
import type { LogPosition } from '@warren/recovery'
import type { Crc32, MessageLog, RecoveredQueue, RecoveredQueues } from '@warren/storage'
import { type Runs, runsBelow, toRuns } from './copies/runs.ts'
import { dropFromLog, offsetOf } from './drop-from-log.ts'
import { SalvageStore } from './files/salvage-store.ts'
import {
  enqueuedPartsOf,
  type QueueFacts,
  saveDamagedMessages,
  saveMessages,
  savePreparedParts,
} from './files/write-salvage-files.ts'
import { stricterLimit } from './history/drop-limits.ts'
import { endOf, type LostEnd } from './history/lost-end.ts'
import {
  type DroppedMessages,
  forgetHistory,
  isSameQueue,
  type LostHistory,
  type LostQueue,
  promotesAnyMirror,
  promotionRole,
  protectingLimits,
  readLostHistory,
  salvageTarget,
  writeHistory,
} from './history/lost-history.ts'
import { isDeclaredAfterFork, lostNamesOf } from './history/lost-names.ts'
import { isSavedWhole, planAfterPromotion } from './history/promotion-plan.ts'
import { planAfterDivergence, planSalvage, type SalvagePlan, type Sides } from './history/salvage-plan.ts'
import { endAtPromotion, lostQueuesOf } from './history/standby-history.ts'
import { moveMessages, type QueueToMove } from './move-messages.ts'
import { askPromotedIndexes, askStored, type PromotedQueue, type SalvagePeers } from './salvage-question.ts'

interface SaveForSalvageOptions {
  /** The data directory. */
  readonly disk: Disk
  readonly crc32: Crc32
  readonly metadata: Metadata
  readonly self: NodeId
  readonly messageLog: MessageLog
  readonly recovered: RecoveredQueues
  readonly isThere: Sides['isThere']
  readonly peers: SalvagePeers
  /** The positions of the node's logs, as far as it answers. */
  askPositions(node: NodeId, uids: readonly QueueUid[]): Promise<ReadonlyMap<QueueUid, LogPosition>>
  readonly log: Log
}

/** Returns `recovered` without the messages that left the log. Does nothing unless a history was lost. */
export async function saveForSalvage(options: SaveForSalvageOptions): Promise<RecoveredQueues> {
  const { disk, recovered } = options
  let history = await readLostHistory(disk)

  // SAVE-3. The node lost another partition after its files were complete. That part ends first, and a new one begins.
  if (history?.dropped !== undefined && history.isLeftAgain === true) {
    await dropFromLog(options, history.dropped)
    const { dropped, isLeftAgain, ...rest } = history
    history = { ...rest, part: rest.part + 1 }
    await writeHistory(disk, history)
  }
  if (history === undefined) return recovered

  // SAVE-1. `dropped` in the history records that the files are complete.
  const dropped = history.dropped ?? (await saveQueues(options, history))
  if (history.dropped === undefined) await writeHistory(disk, { ...history, dropped })

  // The lost history is remembered until the messages have durably left the log.
  await dropFromLog(options, dropped)
  await forgetHistory(disk)
  return recovered
}

/** The messages of one queue that are saved. */
interface QueueSave extends QueueToMove, Pick<SalvagePlan, 'keepFrom'> {
  /** The messages that the new site has lost to disk damage, although its promoted index covers them. */
  readonly damaged: Runs
  /** Undefined unless the prepared parts of commits are saved too. */
  readonly isUndecided: ((id: string, coordinator: QueueUid) => boolean) | undefined
}

async function saveQueues(
  options: SaveForSalvageOptions,
  history: LostHistory,
): Promise<NonNullable<LostHistory['dropped']>> {
  const { disk, self, log } = options
  const store = await SalvageStore.open(disk)
  assert(history.dropped === undefined, 'SAVE-3: complete files are never deleted')
  await store.clear(prefixOf(history))
  const { saves, dropped } = await planQueues(options, history)
  const dependencies = { ...options, store }

  // SALVAGE-3. The former mirrors ask this node about the queues that it led.
  const led = new Map<QueueUid, readonly NodeId[]>()
  for (const { uid, leader, mayHaveMore = [] } of history.queues) if (leader === self) led.set(uid, mayHaveMore)

  const prefix = prefixOf(history)
  const copy = async (): Promise<void> => {
    for (const save of saves) await copyQueue(dependencies, prefix, save)
    await store.addLed(history.lineage, led, lostNamesOf(history, options.metadata))
  }
  const tryWriting = async (write: () => Promise<void>): Promise<boolean> => {
    try {
      await write()
      return true
    } catch (error) {
      if (!(error instanceof DiskFullError)) throw error
      await store.clear(prefix)
      await store.sweep()
      return false
    }
  }
  const isMoving = (await store.titles(prefixOf(history, '.'))).size > 0 // Copies would precede the moved messages.
  if (!isMoving && (await tryWriting(copy))) return dropped

  log.warn('salvage: no disk space for a copy of the messages: moving them out of the log in steps')
  if (await tryWriting(() => moveMessages(dependencies, prefixOf(history, '.'), saves).then(copy))) return dropped
  throw new DiskFullError(
    'no disk space to save the messages that only this node has. None is lost. Add space, and start the node again',
  )
}

async function copyQueue(
  dependencies: SaveForSalvageOptions & { readonly store: SalvageStore },
  prefix: string,
  { facts, queue, keepFrom, comparedBelow, damaged, isUndecided }: QueueSave,
): Promise<void> {
  const unmoved = dependencies.recovered.get(facts.uid) ?? queue
  const toSave = { title: `${prefix}${facts.uid}`, facts, queue: unmoved }
  await saveMessages(dependencies, toSave, offsetOf(keepFrom, unmoved.indexes), comparedBelow)
  await saveDamagedMessages(dependencies, toSave, damaged)
  if (isUndecided !== undefined) await savePreparedParts(dependencies, { ...toSave, queue }, isUndecided)
}

async function planQueues(
  options: SaveForSalvageOptions,
  history: LostHistory,
): Promise<{ readonly saves: readonly QueueSave[]; readonly dropped: readonly DroppedMessages[] }> {
  const { metadata, self, recovered } = options
  const known = new Map(lostQueuesOf(history, metadata, self).map((queue) => [queue.uid, queue]))
  const role = promotionRole(history, metadata, self)
  const promotedQueues = role === undefined ? undefined : await promotedQueuesOf(options, history)
  const positions = history.divergedAt === undefined ? undefined : await leaderPositionsOf(options)

  // DECIDE-3. The leader of a commit's coordinator has the decision until every part is applied.
  const isUndecided = (id: string, coordinator: QueueUid): boolean =>
    known.get(coordinator)?.leader === self && recovered.get(coordinator)?.notes.has(NOTES.commitHead + id) !== true

  const saves: QueueSave[] = []
  const dropped: DroppedMessages[] = []
  const unresponsive = new Set<NodeId>()
  for (const [uid, queue] of recovered) {
    // The two sides can have given one uid to different queues.
    const lost = known.get(uid)
    const sameUid = metadata.queueByUid(uid)
    if (lost?.isOutdated === true && role === undefined) continue
    // PLAN-9. The cluster has every confirmed message, unless it has promoted a mirror that was not in sync.
    if (history.hasNotForked === true && !(sameUid !== undefined && promotesAnyMirror(sameUid))) continue
    const isOtherQueue =
      lost?.sharedEpoch === 0 || (lost !== undefined && sameUid !== undefined && !isSameQueue(lost, sameUid))
    const found = isOtherQueue ? undefined : sameUid

    // Messages of a queue that neither side has are the remains of a deletion, unless an incomplete history omits it.
    const isUnknown = lost === undefined && found === undefined
    if (isUnknown && history.isComplete) {
      dropped.push({ uid, from: 0 })
      continue
    }
    const mayBeLastCopy = isUnknown && queue.indexes.length > 0 && isDeclaredAfterFork(metadata, uid)
    if (isUnknown && !mayBeLastCopy && !metadata.mayBeDeclaredLater(uid)) continue

    const end = endOf(history, lost) ?? (role && found && endAtPromotion(history, metadata, found, self))
    const promoted = promotedQueues?.get(uid)
    const plan =
      positions !== undefined && lost !== undefined && found !== undefined
        ? planAfterDivergence(history, lost, found, self, positions.get(uid))
        : planOf(options, history, { uid, lost, end, found, queue }, promoted?.index)
    const isReported = promoted !== undefined && found !== undefined && !isSavedWhole(found)
    const isCountedOn = found !== undefined && wasInSync(found, self)
    const hasAny = offsetOf(plan.keepFrom, queue.indexes) < queue.indexes.length || role !== undefined
    if (hasAny)
      saves.push({
        ...plan,
        facts: factsOf(options, history, { uid, lost, end, found, queue }),
        queue,
        moveFrom: isCountedOn ? Math.max(plan.keepFrom, plan.dropFrom) : plan.keepFrom,
        damaged: isReported ? runsBelow(promoted.damaged, plan.keepFrom) : [],
        isUndecided: role === 'oldSite' && lost !== undefined ? isUndecided : undefined,
      })

    // A second promotion would otherwise find the messages both in the queue and in a file.
    const dropsSaved = role === 'oldSite' && isReported && !isCountedOn
    const from = dropsSaved ? await firstAbsentFrom(options, found, queue, plan, unresponsive) : plan.dropFrom
    if (Number.isFinite(from)) dropped.push({ uid, from, isOtherQueue })
  }
  return { saves, dropped }
}

/** SAVE-5. The index from which the queue has no saved message. A leader that does not answer is added to `unresponsive`. */
async function firstAbsentFrom(
  { peers, metadata: { lineage } }: SaveForSalvageOptions,
  { uid, leader }: QueueRecord,
  { indexes }: RecoveredQueue,
  { keepFrom, dropFrom }: SalvagePlan,
  unresponsive: Set<NodeId>,
): Promise<number> {
  const runs = toRuns(IndexRuns.of(indexes.subarray(offsetOf(keepFrom, indexes), offsetOf(dropFrom, indexes))))
  if (runs.length === 0 || unresponsive.has(leader)) return dropFrom

  const stored = await askStored(peers, leader, { lineage, uid, runs })
  if (stored === undefined) {
    unresponsive.add(leader)
    return dropFrom
  }
  const [first, count] = stored.at(-1) ?? [keepFrom, 0]
  return first + count
}

/** PLAN-4. Asks the new site's leaders before anything is copied. A leader that does not answer is asked again later. */
async function promotedQueuesOf(
  options: SaveForSalvageOptions,
  { promotions = 0 }: LostHistory,
): Promise<ReadonlyMap<QueueUid, PromotedQueue>> {
  const { metadata, peers } = options
  const answers = otherLeadersOf(options).map(([leader, uids]) => {
    return askPromotedIndexes(peers, leader, { lineage: metadata.lineage, promotions, uids })
  })
  return new Map((await Promise.all(answers)).flatMap((indexes) => [...indexes]))
}

/** After a divergence, only a leader's log shows which messages its queue has never had. */
async function leaderPositionsOf(options: SaveForSalvageOptions): Promise<ReadonlyMap<QueueUid, LogPosition>> {
  const answers = await Promise.all(otherLeadersOf(options).map(([leader, uids]) => options.askPositions(leader, uids)))
  return new Map(answers.flatMap((positions) => [...positions]))
}

/** The other nodes that lead queues of which this node has messages, each with those queues. */
function otherLeadersOf({
  metadata,
  recovered,
  self,
}: SaveForSalvageOptions): readonly [NodeId, readonly QueueUid[]][] {
  const queues = [...recovered].flatMap(([uid, { indexes }]) => (indexes.length > 0 && metadata.queueByUid(uid)) || [])
  const byLeader = Map.groupBy(queues, ({ leader }) => leader)
  byLeader.delete(self)
  return Array.from(byLeader, ([leader, led]) => [leader, led.map(({ uid }) => uid)])
}

/** A queue that has messages or notes in the log, as the two histories know it. */
interface KnownQueue {
  readonly uid: QueueUid
  readonly lost: LostQueue | undefined
  readonly end: LostEnd | undefined
  readonly found: QueueRecord | undefined
  readonly queue: RecoveredQueue
}

function planOf(
  { metadata, self, isThere }: SaveForSalvageOptions,
  history: LostHistory,
  { lost, end, found, queue }: KnownQueue,
  promotedIndex: number | undefined,
): SalvagePlan {
  const isDeleted = lost === undefined && history.isComplete
  const isPromoted = found !== undefined && !isDeleted && promotionRole(history, metadata, self) !== undefined
  let plan = isPromoted
    ? planAfterPromotion(end, found, promotedIndex, self, metadata)
    : planSalvage({ ...history, isThere }, lost, found, self)
  if (found === undefined) return plan

  const savesAny = offsetOf(plan.keepFrom, queue.indexes) < queue.indexes.length
  if (isPromoted && savesAny && isSavedWhole(found)) return { ...plan, keepFrom: 0, comparedBelow: 0 }

  // A stricter limit may drop the messages that stay in the log as soon as the queue opens, so they are saved too. That is
  // not needed for the messages that a promoted site has had under its own limits.
  const isExposed = !isPromoted || found.leader === self
  const hasStricterLimit = stricterLimit(protectingLimits(history, lost, metadata), found.settings) !== undefined
  if (isExposed && hasStricterLimit) plan = { keepFrom: 0, dropFrom: plan.dropFrom, comparedBelow: plan.dropFrom }
  return plan
}

function factsOf(
  { metadata, self }: SaveForSalvageOptions,
  history: LostHistory,
  { uid, lost, end, found, queue }: KnownQueue,
): QueueFacts {
  const promotion = promotionRole(history, metadata, self)
  return {
    vhost: (lost ?? found)?.vhost ?? '',
    queue: (lost ?? found)?.name ?? '',
    isUnchanged: lost?.isUnchanged,
    lineage: history.lineage,
    uid,
    leader: history.divergedAt === undefined ? (lost?.leader ?? self) : self, // That leader may have forgotten them.
    comparedIn: metadata.lineage,
    limits: protectingLimits(history, lost, metadata),
    lost: end,
    declaration: lost?.declaration,
    hadTarget: lost?.declaration && salvageTarget(metadata, lost) !== undefined,
    lacksClearedTopics: lost?.lacksClearedTopics,
    promotion,
    promotions: history.promotions,
    enqueuedParts: promotion === 'oldSite' ? enqueuedPartsOf(queue) : undefined,
  }
}

/** The common prefix of the files that are saved from this history. That of moved messages ends with a dot. */
function prefixOf({ incarnation, lineage, part }: LostHistory, end: '-' | '.' = '-'): string {
  return `${String(incarnation).padStart(10, '0')}-${lineage}-${part}${end}`
}
