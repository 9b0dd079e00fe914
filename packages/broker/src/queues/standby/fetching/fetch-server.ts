/**
 * A standby member's answers to the fetches of a queue's leader (decision 0074). An answer changes no replica, and has a
 * limited size, so the leader sets the pace and may repeat any fetch.
 */

import type { MetadataAccess } from '@warren/cluster'
import { readU32, readU64 } from '@warren/codec'
import { type Clock, copyUnits, type Epoch, type LogIndex, type NodeId, type QueueUid, WORK } from '@warren/kernel'
import { IndexRuns } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { Turn, TurnMember } from '../../../turn.ts'
import type { MirrorLane } from '../../mirror/mirrored-queue.ts'
import type { Replica } from '../../mirror/replica/replica.ts'
import { requeueNotesPerSlice } from '../../records/notes/return-notes.ts'
import {
  MIRROR_FILL,
  MIRROR_HEADER_BYTES,
  type MirrorHeader,
  readMirrorRuns,
  writeMirrorMessage,
  writeMirrorRequeues,
  writeMirrorRuns,
} from '../../records/wire/mirror-codec.ts'
import { KIND_STANDBY_FETCHED } from '../../records/wire/standby-codec.ts'

/** One queue gets 40 MB/s if a round trip and the leader's sync take 50 ms. */
const ANSWER_BYTES = 2_097_152
/** A wanted message that the replica lacks counts as this many bytes, so that every answer ends. */
const ABSENT_BYTES = 32
const NO_RUNS = IndexRuns.of([])

export interface FetchServerDependencies {
  readonly metadata: MetadataAccess
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly openLane: (node: NodeId) => MirrorLane | undefined
}

/** An answer pauses for the next slice of the scheduler, or for a disk read. */
type Steps = Generator<'slice' | 'read', void>

interface Answer extends TurnMember, MirrorHeader {
  readonly to: NodeId
  readonly lane: MirrorLane
}

export class FetchServer {
  readonly #dependencies: FetchServerDependencies
  readonly #replicaOf: (uid: QueueUid) => Replica | undefined
  readonly #answers = new Map<Answer, Steps>()

  constructor(dependencies: FetchServerDependencies, replicaOf: (uid: QueueUid) => Replica | undefined) {
    this.#dependencies = dependencies
    this.#replicaOf = replicaOf
  }

  /** Handles a `fetch` record. Returns false if it must wait for the metadata. */
  receive(from: NodeId, buffer: Buffer, start: number): boolean {
    const { metadata, openLane, turn } = this.#dependencies
    const body = start + MIRROR_HEADER_BYTES
    if (metadata.current.appliedIndex < readU64(buffer, body)) return false
    const lane = openLane(from)
    if (lane === undefined) return true

    const header = { uid: readU64(buffer, start) as QueueUid, epoch: readU32(buffer, start + 8) as Epoch }
    const wanted = readMirrorRuns(buffer, body + 8)
    const answer: Answer = { ...header, to: from, lane, isFlushScheduled: false, flush: () => this.#continue(answer) }
    this.#answers.set(answer, wanted.size === 0 ? this.#list(answer) : this.#send(answer, wanted))
    turn.deliveriesDue(answer)
    return true
  }

  /** Called every second, because a read is not answered if its message is damaged. */
  tick(): void {
    for (const answer of this.#answers.keys()) this.#dependencies.turn.deliveriesDue(answer)
  }

  closed(node: NodeId): void {
    for (const answer of this.#answers.keys()) if (answer.to === node) this.#answers.delete(answer)
  }

  stop(): void {
    this.#answers.clear()
  }

  #continue(answer: Answer): void {
    const step = this.#answers.get(answer)?.next()
    if (step === undefined) return

    answer.lane.scheduleFlush()
    if (step.done === true) this.#answers.delete(answer)
    else if (step.value === 'slice') this.#dependencies.turn.deliveriesDue(answer)
  }

  *#list(answer: Answer): Steps {
    const { turn, clock } = this.#dependencies
    const notes = this.#replicaOf(answer.uid)?.notes.all() ?? []
    const sliceNotes = requeueNotesPerSlice(turn)
    for (let from = 0; from < notes.length; from += sliceNotes) {
      const slice = notes.slice(from, from + sliceNotes)
      writeMirrorRequeues(
        answer.lane.writer,
        answer,
        { mirrorsChangedAt: 0, session: 0, wallMs: clock.wallMs() },
        slice,
      )
      turn.scheduler.charge(slice.length * WORK.note)
      yield 'slice'
    }

    const replica = this.#replicaOf(answer.uid)
    this.#end(answer, replica?.lastIndex ?? 0, replica?.storedRuns() ?? NO_RUNS)
  }

  *#send(answer: Answer, wanted: IndexRuns): Steps {
    const { scheduler } = this.#dependencies.turn
    let sliceEnd = scheduler.units + scheduler.sliceUnits
    let bytes = 0
    let lastIndex = 0
    for (const index of indexesOf(wanted)) {
      const sentBytes = yield* this.#sendMessage(answer, index)
      scheduler.charge(WORK.replication + copyUnits(sentBytes))
      bytes += sentBytes
      lastIndex = index
      if (bytes >= ANSWER_BYTES) break
      if (scheduler.units < sliceEnd) continue

      yield 'slice'
      sliceEnd = scheduler.units + scheduler.sliceUnits
    }
    this.#end(answer, lastIndex, NO_RUNS)
  }

  /** Returns the bytes that the message counts for. The replica may have changed after each read. */
  *#sendMessage(answer: Answer, index: LogIndex): Generator<'read', number> {
    const { messageLog } = this.#dependencies
    for (;;) {
      const position = this.#replicaOf(answer.uid)?.positionOf(index)
      if (position === undefined || messageLog.damage.has(position)) return ABSENT_BYTES
      if (messageLog.isInMemory(position)) {
        messageLog.locate(position)
        const { buffer, recordStart, contentEnd } = messageLog.located
        writeMirrorMessage(answer.lane.writer, answer, index, MIRROR_FILL, buffer, recordStart, contentEnd)
        return contentEnd - recordStart
      }

      messageLog.fetch(position, () => answer.flush())
      yield 'read'
    }
  }

  #end(answer: Answer, index: number, runs: IndexRuns): void {
    const wallMs = Math.floor(this.#dependencies.clock.wallMs())
    writeMirrorRuns(answer.lane.writer, KIND_STANDBY_FETCHED, answer, runs, index, wallMs)
  }
}

function* indexesOf({ firsts, counts }: IndexRuns): Iterable<LogIndex> {
  for (const [run, first] of firsts.entries()) {
    const end = first + (counts[run] as number) // Both arrays have the same length.
    for (let index = first; index < end; index += 1) yield index as LogIndex
  }
}
