/** Moves the state of a queue between its open form, its dormant form, and the form in which the log has recovered it. */

import { assert, type LogIndex, type Position, present } from '@warren/kernel'
import { admittanceAtLength, QUEUE_TYPES, type QueueRecord } from '@warren/model'
import { DeliveryReach, type MessageFeed, ProducerTable, priorityLevels, readProducerNote, slotOf } from '@warren/queue'
import type { Notes, RecoveredQueue } from '@warren/storage'
import { SEQUENCE_SCOPE } from '../../deduplication/committed-sequences.ts'
import { idOfNote } from '../../deduplication/remembered-ids.ts'
import { FormerMembers } from '../../mirror/former-members.ts'
import type { MirrorLeader } from '../../mirror/mirror-leader.ts'
import { DormantReplica } from '../../mirror/replica/dormant-replica.ts'
import { recoveredFeed } from '../../mirror/replica/recover-messages.ts'
import { NOTES, type Note } from '../../records/notes/note-kinds.ts'
import { idBytesOf } from '../../records/notes/queue-notes.ts'
import { parseProgress } from '../../records/notes/restore-notes.ts'
import { returnsNote } from '../../records/notes/return-notes.ts'
import { DORMANT_MESSAGES_MAX, type DormantDependencies, DormantQueue } from '../dormant-queue.ts'
import { indexAfterTakeover } from '../indexes/index-reservations.ts'
import { adoptWith, mayHavePriorities, recoveredWatermark } from '../inheritance.ts'
import type { LocalQueue } from '../local-queue.ts'
import { ofThisOrder } from '../pump/delivery-notes.ts'
import { orderOf } from '../pump/machine-settings.ts'
import { erasOf } from '../queue-history.ts'

/** Waking reads every note, which must fit into a few slices. */
const NOTES_MAX = 1024

/** A queue with such a note has work to do, memory that is charged, or a finding to report. */
const ACTIVE_NOTES = [NOTES.commitHead, NOTES.commitChunk, NOTES.dead, NOTES.annotations, NOTES.damaged]

function isActive([key]: Note): boolean {
  return ACTIVE_NOTES.some((prefix) => key.startsWith(prefix))
}

/** DORMANT-1. Whether a `DormantQueue` can represent the whole state of the open queue now. */
export function canSleep(queue: LocalQueue): boolean {
  const { machine, notes } = queue
  const isSmall = machine.readyCount <= DORMANT_MESSAGES_MAX && notes.size <= NOTES_MAX
  if (!isSmall || !queue.isAtRest) return false
  // Every member of the sync set must first acknowledge the last index.
  if (queue.mirrors?.isAtRest === false) return false
  return hasPlainBacklog(queue) && !notes.all().some(isActive)
}

/** Whether the indexes, flags, priorities and deadlines of the ready messages determine all that will happen to them. */
function hasPlainBacklog({ machine, notes, record, isAlwaysDurable }: LocalQueue): boolean {
  const { dormancy, traceSamplingRate, hasStrictPriorities } = record.settings
  if (machine.readyCount === 0) return true
  if (dormancy === 'staysOpen') return false

  // A trace has a span for each requeued message, and a quorum queue delivers such a message before all priorities.
  const hasRequeued = machine.freshCount < machine.readyCount
  if (hasRequeued && (isAlwaysDurable || traceSamplingRate !== undefined)) return false
  if (!isAlwaysDurable) return true

  const sharesDeliveries = hasStrictPriorities !== true && notes.get(NOTES.priorities) !== undefined
  const isBeingConverted = machine.stored.inLog().messages < machine.readyCount
  return !sharesDeliveries && !isBeingConverted
}

/** Takes the messages out of a queue for which `canSleep` is true, and ends the open queue. */
export function fallAsleep(
  queue: LocalQueue,
  dependencies: DormantDependencies,
  suspend: (mirrors: MirrorLeader) => FormerMembers,
): DormantQueue {
  const { machine, notes, admission } = queue
  assert(machine.consumerCount === 0, 'DORMANT-1: a queue with consumers stays open')
  queue.pump.notes.settleWatermark()

  const dormant = new DormantQueue(queue.record, queue.lastIndex, dependencies, machine.counts)
  dormant.reached = machine.readyCount === 0 ? '' : machine.reach.exactText()
  dormant.hasWatermark = machine.reach.isLimited
  dormant.countsFailures = machine.returns.countsFailures
  dormant.idCount = admission.idCount
  dormant.idBytes = notes.idBytes

  // DORMANT-2: the log has the notes of a durable queue.
  if (!queue.isDurable) dormant.keepNotes(new Map(notes.all()))
  queue.forEachStored(0, (index, position, meta) => {
    dormant.add(index, position, meta, present(machine.stored.peek(index)).deadlineMs)
  })

  // The announcement follows the exact watermark on the lanes.
  if (queue.mirrors !== undefined || notes.producers.size > 0) {
    notes.flush()
    const formerMembers = queue.mirrors === undefined ? new FormerMembers() : suspend(queue.mirrors)
    dormant.replication = { producers: notes.producers.pack(), formerMembers }
  }

  queue.retire()
  return dormant
}

/**
 * DORMANT-6. The dormant form of a queue that the log has recovered, with the flags and deadlines that the open queue
 * would have. Undefined if the recovery must change a note, or if the queue could not fall asleep.
 */
export function dormantAfterRestart(
  record: QueueRecord,
  recovered: RecoveredQueue,
  dependencies: DormantDependencies,
): DormantQueue | undefined {
  const { indexes, notes } = recovered
  const lastIndex = Math.max(recovered.lastIndex, indexes.at(-1) ?? 0) as LogIndex
  const watermark = recoveredWatermark(notes.get(NOTES.delivered), record)
  const feed = (): MessageFeed => recoveredFeed(recovered)
  return dormantFrom(record, { indexes, notes, lastIndex, watermark, feed }, dependencies)
}

/** VISIT-6. As `dormantAfterRestart`, for a promotion. The caller drops the replica if the result is defined. */
export function dormantAfterPromotion(
  record: QueueRecord,
  replica: DormantReplica,
  dependencies: DormantDependencies,
): DormantQueue | undefined {
  const { lastIndex, announcedEpoch } = replica
  const indexes = replica.indexes()
  const hasTransient = indexes.some((index) => replica.transientPositionOf(index as LogIndex) !== undefined)
  const isBeingConverted = hasTransient && QUEUE_TYPES[record.settings.type].isAlwaysDurable
  if (isBeingConverted) return undefined

  const notes = replica.notesIn(dependencies.messageLog)
  const watermark = ofThisOrder(replica.watermark, record)
  const dormant = dormantFrom(
    record,
    { indexes, notes, lastIndex, watermark, feed: () => replica.feed() },
    dependencies,
  )
  if (dormant === undefined) return undefined

  // As `Replica.handOver` and the open queue would leave the table.
  const producers = replica.producers === undefined ? undefined : ProducerTable.unpack(replica.producers)
  if (producers !== undefined) {
    producers.since = Math.min(producers.since, record.epoch)
    producers.promote(announcedEpoch, lastIndex)
  }

  const formerMembers = new FormerMembers()
  if (announcedEpoch > 0) formerMembers.dormantIndex = dormant.lastIndex
  dormant.replication = { producers: producers?.pack(), formerMembers }
  return dormant
}

/** VISIT-6. Passes the messages and notes of a dormant queue to a replica, as `LocalQueue.stepDown` does. */
export function dormantAfterStepDown(record: QueueRecord, queue: DormantQueue): DormantReplica {
  const replica = new DormantReplica(record, record.epoch, queue.lastIndex)
  replica.producers = queue.replication?.producers
  replica.idBytes = queue.idBytes
  queue.forEachMessage((index, position, meta) => replica.add(index, position, meta))

  // REPLICA-4: a replica's notes have no watermark.
  const notes = new Map(queue.notes())
  const hadWatermark = notes.delete(NOTES.delivered)
  if (!queue.isDurable) replica.unloggedNotes = notes
  else if (hadWatermark) queue.note(NOTES.delivered, '')
  return replica
}

/** The messages and notes with which this node begins to lead a queue. */
interface InheritedState {
  readonly indexes: Float64Array
  readonly notes: Notes
  readonly lastIndex: LogIndex
  /** Undefined if every message counts as delivered. */
  readonly watermark: string | undefined
  feed(): MessageFeed
}

/** RATE-3. Only the open queue can take the tokens that another leader may just have used. */
export function mayOweTokens({ mirrors, settings }: QueueRecord): boolean {
  return mirrors.length > 0 && settings.deliveryRate !== undefined
}

function dormantFrom(
  record: QueueRecord,
  inherited: InheritedState,
  dependencies: DormantDependencies,
): DormantQueue | undefined {
  const { indexes, notes, lastIndex } = inherited
  if (indexes.length > DORMANT_MESSAGES_MAX || notes.size > NOTES_MAX) return undefined
  if (indexes.length > 0 && record.settings.dormancy === 'staysOpen') return undefined

  const dormant = new DormantQueue(record, indexAfterTakeover(record, lastIndex), dependencies)
  if (!dormant.isDurable) dormant.keepNotes(notes)
  for (const note of notes) {
    if (isActive(note) || needsRecovery(note, record, { indexes, lastIndex, wallMs: dependencies.time.wallMs }))
      return undefined
    if (!note[0].startsWith(NOTES.id)) continue
    dormant.idBytes += idBytesOf(note[1])
    if (!note[0].includes(SEQUENCE_SCOPE)) dormant.idCount += 1
  }

  const hasWatermark = indexes.length > 0 && addInherited(dormant, inherited, dependencies)
  if (admittanceAtLength(record.settings, dormant.size, dormant.storedBytes) !== 'taken') return undefined

  if (hasWatermark)
    dormant.writeWatermark() // For the new epoch.
  else if (notes.has(NOTES.delivered)) dormant.note(NOTES.delivered, '')
  if (dormant.size > 0) dormant.beginEra()
  return dormant
}

/** Adds the messages as `Inheritance.adopt` does. Returns false if there is no valid delivery watermark. */
function addInherited(
  dormant: DormantQueue,
  inherited: InheritedState,
  { messageLog, time }: DormantDependencies,
): boolean {
  const { record } = dormant
  const { notes, watermark, lastIndex } = inherited
  const reach = new DeliveryReach(priorityLevels(orderOf(record, messageLog)))
  if (watermark === undefined) reach.coverAll(lastIndex)
  else reach.read(watermark)
  dormant.reached = reach.exactText()

  const adopt = (
    index: LogIndex,
    position: Position,
    meta: number,
    _priority = 0,
    deadlineMs = Number.POSITIVE_INFINITY,
  ) => dormant.add(index, position, meta, deadlineMs)
  const take = adoptWith({
    machine: { reach, adopt },
    eras: erasOf(record, notes.get(NOTES.ttl)),
    hasPriorities: mayHavePriorities(record, notes),
    isStrict: record.settings.hasStrictPriorities === true,
    expires: true,
    messageLog,
    time,
    delivered: watermark === undefined ? undefined : (index) => notes.has(returnsNote(index)),
  })
  inherited.feed().pass(DORMANT_MESSAGES_MAX, take)
  return watermark !== undefined
}

interface RecoveredBacklog {
  readonly indexes: Float64Array
  readonly lastIndex: LogIndex
  readonly wallMs: number
}

/** Whether opening the queue after a restart would change the note, or act on it. */
function needsRecovery(
  note: Note,
  { settings, mirrors }: QueueRecord,
  { indexes, lastIndex, wallMs }: RecoveredBacklog,
): boolean {
  const [key, text] = note
  const id = idOfNote(note)
  if (id !== undefined) {
    const scope = key.split(' ')[2] ?? ''
    const isKnownScope = scope === '' ? settings.deduplication !== undefined : scope.startsWith(SEQUENCE_SCOPE)
    // An id is void if its message was transient, or was lost with the end of the log.
    return !isKnownScope || id.isTransient || id.index > lastIndex
  }

  if (key.startsWith(NOTES.returns)) {
    const [returns = 0, untilMs = 0] = text.split(' ').map(Number)
    const isStale = slotOf(indexes, Number(key.slice(NOTES.returns.length))) < 0
    return isStale || untilMs > wallMs || returns > (settings.deliveryLimit ?? returns)
  }

  if (key.startsWith(NOTES.restoreProgress)) return parseProgress(text).count > 0 // A restore has an unfinished batch.

  // Only a queue that wakes for every publish can leave the notes of its producers unread.
  const hasUnreadProducer = mirrors.length === 0 && readProducerNote(key, text) !== undefined
  return key === NOTES.idsVoid || hasUnreadProducer
}
