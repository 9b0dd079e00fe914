/**
 * Fills the replica from which a restoring queue will open (RESORT-2). Every step can be repeated after a failure.
 *
 * RESORT-3 The queue gets every message that this node or a standby replica has, under its old index, and so in its old
 * order. It gets the notes of the replica that has followed it furthest, but never of one that a rebalance still fills.
 * A publish that a former leader and its successor have stored under different indexes can be restored twice.
 * RESORT-13 It gets no message that a former mirror without holes has settled, even if this node still has the message.
 * RESORT-4 Every message counts as delivered. Only a promoted queue claims a promoted index: the highest of its replicas.
 */

import type { MetadataAccess } from '@warren/cluster'
import type { Clock, Log, NodeId, Timers } from '@warren/kernel'
import { baseIndexOf, partedSourcesOf, type QueueRecord } from '@warren/model'
import { IndexRuns, readProducerNote } from '@warren/queue'
import { provesSettlements } from '@warren/recovery'
import type { MessageLog } from '@warren/storage'
import type { Turn } from '../../../turn.ts'
import { isWholeLog } from '../../mirror/replica/log-position.ts'
import type { Replica } from '../../mirror/replica/replica.ts'
import { NOTES, type Note } from '../../records/notes/note-kinds.ts'
import { inMirrorTime, requeueNotesPerSlice } from '../../records/notes/return-notes.ts'
import {
  hasLengthLimit,
  readReceived,
  receivedAtSiteChange,
  siteChangeText,
} from '../../records/notes/standby-notes.ts'
import { clockLeadMs } from '../../records/wire/standby-codec.ts'
import type { FetchAnswer, FetchClient } from './fetch-client.ts'

/** About the time of one sync. */
const SYNC_POLL_MS = 5

export interface ReplicaRestoreDependencies {
  readonly metadata: MetadataAccess
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly client: FetchClient
  readonly roles: () => { openReplica(record: QueueRecord): Replica }
  hasDiskAlarm(): boolean
  isStopped(): boolean
}

interface ListedCopy extends FetchAnswer {
  readonly source: NodeId
  /** How far this node's clock is ahead of the source's. */
  readonly aheadMs: number
}

export class ReplicaRestore {
  readonly #dependencies: ReplicaRestoreDependencies
  readonly #record: QueueRecord

  constructor(dependencies: ReplicaRestoreDependencies, record: QueueRecord) {
    this.#dependencies = dependencies
    this.#record = record
  }

  /** As `StandbyStore.restore`. */
  async run(sources: readonly NodeId[]): Promise<void> {
    const listed: ListedCopy[] = []
    for (const source of sources) listed.push(await this.#list(source))

    // RESORT-9. A former mirror that is not ahead of the standby site would only bring back acknowledged messages.
    const standbyIndex = Math.max(
      -1,
      ...listed
        .filter((copy) => !this.#isParted(copy))
        .map(({ notes, index }) => readReceived(new Map(notes), index).index),
    )
    const copies = listed
      .filter((copy) => !this.#isParted(copy) || copy.index > standbyIndex)
      .map((copy) => ({ ...copy, runs: this.#unsettled(copy.runs, listed) }))
    const stored = this.#replica().storedRuns()
    this.#replica().settle(stored.without(this.#unsettled(stored, listed)))

    if (this.#record.restoreCause?.kind === 'promotion') await this.#mergePromoted(copies)
    else await this.#restore(copies)
    this.#logMissing(copies)

    const { notes, lastIndex } = this.#replica()
    // Messages that were settled within the lag would push the unsettled ones out.
    if (hasLengthLimit(this.#record.settings)) notes.set(NOTES.exempt, String(lastIndex))
    await this.#sync()
  }

  /** The messages that no parted replica proves to be settled (RESORT-13). */
  #unsettled(runs: IndexRuns, listed: readonly ListedCopy[]): IndexRuns {
    return listed
      .filter((copy) => this.#isParted(copy) && copy.index > 0 && isWholeLog(new Map(copy.notes)))
      .filter(({ source }) => provesSettlements(this.#record, source))
      .filter((copy) => copy.index <= baseIndexOf(this.#record)) // A higher index is from a lost history.
      .map((copy) => new IndexRuns(Float64Array.of(1), Float64Array.of(copy.index)).without(copy.runs))
      .reduce((left, settled) => left.without(settled), runs)
  }

  #isParted({ source }: ListedCopy): boolean {
    return partedSourcesOf(this.#record).includes(source)
  }

  async #restore(copies: readonly ListedCopy[]): Promise<void> {
    // RESORT-3. The notes come first, because the fetched messages raise the last index by which they are chosen.
    const settled = copies.filter(({ source }) => source !== this.#record.extraStandbys?.movingTo)
    const [furthest] = settled.sort((one, other) => other.index - one.index)
    if (furthest !== undefined) await this.#takeNotes(furthest)
    for (const copy of copies) await this.#copyMessages(copy)
    this.#noteSiteChange(0, 0) // Every restored message counts as delivered.
  }

  /** RESORT-10. The notes stay, because all standby replicas have been released alike. */
  async #mergePromoted(copies: readonly ListedCopy[]): Promise<void> {
    // RECEIVED-1. The own index is fixed first, because each fetched message would raise it, even beyond a hole.
    const begunAt = this.#dependencies.metadata.current.sites.lastChange?.begunAt ?? 0
    const { notes, lastIndex } = this.#replica()
    let receivedIndex = Math.max(readReceived(notes, lastIndex).index, receivedAtSiteChange(notes, begunAt))
    this.#noteSiteChange(begunAt, receivedIndex)

    for (const copy of copies) await this.#copyMessages(copy)
    const stored = this.#replica().storedRuns()
    for (const copy of copies.filter(({ runs }) => runs.without(stored).size === 0)) {
      receivedIndex = Math.max(receivedIndex, readReceived(new Map(copy.notes), copy.index).index)
    }
    this.#noteSiteChange(begunAt, receivedIndex)
  }

  /** RECEIVED-2. The note also has new mirrors synchronised without an operator's command. */
  #noteSiteChange(begunAt: number, receivedIndex: number): void {
    const { notes } = this.#replica()
    notes.set(NOTES.siteChange, siteChangeText(begunAt, receivedIndex, this.#record.epoch + 1))
    notes.set(NOTES.standbyReceived, '')
  }

  async #list(source: NodeId): Promise<ListedCopy> {
    const { client, clock } = this.#dependencies
    const listed = await client.list(source, this.#record)
    if (listed === undefined) throw this.#unreachable(source)
    return { ...listed, source, aheadMs: clockLeadMs(clock.wallMs() - listed.wallMs) }
  }

  #unreachable(source: NodeId): Error {
    return new Error(`node ${this.#dependencies.metadata.current.member(source)?.name ?? source} is unreachable`)
  }

  #logMissing(copies: readonly ListedCopy[]): void {
    const { vhost, name: queue } = this.#record
    const stored = this.#replica().storedRuns()
    const count = Math.max(0, ...copies.map(({ runs }) => runs.without(stored).total))
    if (count > 0)
      this.#dependencies.log.error('messages are damaged on the other replicas: not restored', { vhost, queue, count })
  }

  async #copyMessages({ source, runs, aheadMs }: ListedCopy): Promise<void> {
    const { client, hasDiskAlarm } = this.#dependencies
    for (let wanted = runs.without(this.#replica().undamagedRuns()); wanted.size > 0;) {
      if (hasDiskAlarm()) throw new Error('this node has a disk alarm')
      const replica = this.#replica()
      const rest = await client.fetch(source, this.#record, wanted, (index, record) => {
        if (this.#isWanted) replica.storeForStandby(index, aheadMs, record, 0, record.length)
      })
      if (rest === undefined) throw this.#unreachable(source)

      wanted = rest
      await this.#sync()
    }
  }

  /** The queue gets the notes of the replica that has followed it furthest. */
  #noteChanges(copy: ListedCopy): readonly Note[] {
    const { notes, index } = copy
    const { notes: own, lastIndex } = this.#replica()
    if (this.#isParted(copy) && index < lastIndex) return [] // Its notes may have been deleted days ago.
    const copied = notes.filter(isRestoredNote)

    // RESORT-9. The log may have lost any note, but those that remain are the newest unless it has lost its end.
    // A forced start may since have given the queue another leader, whose notes are outdated.
    const { restoreCause, leader } = this.#record
    if (restoreCause?.kind === 'logLoss' && restoreCause.node === leader) {
      return index > lastIndex ? copied : copied.filter(([key]) => own.get(key) === undefined)
    }
    if (index < lastIndex) return []
    const removals = own
      .all()
      .filter(isRestoredNote)
      .map(([key]): Note => [key, ''])
    return [...removals, ...copied]
  }

  async #takeNotes(copy: ListedCopy): Promise<void> {
    const { turn } = this.#dependencies
    const { index, aheadMs } = copy
    const changes = this.#noteChanges(copy)
    const sliceNotes = requeueNotesPerSlice(turn)
    for (let from = 0; from < changes.length; from += sliceNotes) {
      await turn.scheduler.nextSlice(turn.scheduler.broker)
      const own = this.#replica().notes
      for (const note of changes.slice(from, from + sliceNotes)) own.set(...inMirrorTime(note, aheadMs))
    }

    // The log of a former leader may have indexes of a lost history, which no epoch of this one has assigned.
    this.#replica().skipTo(Math.min(index, baseIndexOf(this.#record)))
  }

  /** DRIVER-8: a restart would discard the messages of a queue whose record is not on this node's disk. */
  async #sync(): Promise<void> {
    const { messageLog, metadata, turn, timers } = this.#dependencies
    const { appendedSequence } = messageLog
    turn.logDirty()
    while (this.#isWanted && (messageLog.durableSequence < appendedSequence || !metadata.isStored(this.#record.uid))) {
      await new Promise<void>((resolve) => timers.after(SYNC_POLL_MS, resolve))
    }
    if (!this.#isWanted) throw new Error('the restore has ended')
  }

  /** Whatever ends a restore also ends its epoch. */
  get #isWanted(): boolean {
    const { metadata, isStopped } = this.#dependencies
    return !isStopped() && metadata.current.queueByUid(this.#record.uid)?.epoch === this.#record.epoch
  }

  #replica(): Replica {
    if (!this.#isWanted) throw new Error('the restore has ended')
    const replica = this.#dependencies.roles().openReplica(this.#record)
    replica.markPossiblyOutOfSync()
    return replica
  }
}

/** The notes of producers describe the publishes that one replica has had. */
function isRestoredNote(note: Note): boolean {
  return note[0] !== NOTES.delivered && note[0] !== NOTES.partial && readProducerNote(...note) === undefined
}
