/**
 * Maintains a replica's producer table, with which the next leader discards the publishes that other nodes resend.
 *
 * REPLICA-3 The table in the replica's notes lists a publish as accepted only if the replica has its message, or the
 * message was settled. A publish that the leader accepted, and that the replica may lack, is unknown until the replica
 * is synchronised.
 */

import type { Epoch } from '@warren/kernel'
import { ProducerTable } from '@warren/queue'
import { NOTES, type Note } from '../../records/notes/note-kinds.ts'
import { type QueueNotes, takeProducer } from '../../records/notes/queue-notes.ts'
import type { MirrorOpen } from '../../records/wire/mirror-codec.ts'

const NO_PRODUCER = 0
const NO_EPOCH = 0
const FIRST_EPOCH = 1

export class ReplicaProducers {
  readonly #notes: QueueNotes
  /** The leader's table, while the replica may lack messages. */
  #leaderTable: ProducerTable | undefined = undefined
  /** The epoch in which the table was received. Its sequences refer to the messages of that epoch's leader. */
  #epoch: number
  #nextProducer = NO_PRODUCER
  #nextSequence = 0

  /** `epoch` is given if the table in `notes` is the complete table of that epoch's leader. */
  constructor(notes: QueueNotes, epoch = NO_EPOCH) {
    this.#notes = notes
    this.#epoch = epoch
  }

  /** DEFERRED-4. The replica has accepted no publish since the queue's declaration, so every publish is new to it. */
  followFromDeclaration(): void {
    this.#notes.producers.since = FIRST_EPOCH
    this.#epoch = FIRST_EPOCH
  }

  /** A replication session starts. Call this before the session's first settlement is logged. */
  sessionStarted(epoch: Epoch, opened: Pick<MirrorOpen, 'producersSince' | 'notes'>): void {
    const leaderTable = new ProducerTable(opened.producersSince)
    for (const note of opened.notes) takeProducer(note, leaderTable)
    leaderTable.inheritedText = opened.notes.findLast(([key]) => key === NOTES.inherited)?.[1] ?? ''

    // A new leader may lack a publish that an earlier one accepted, or have it under another index. The log must forget
    // the producers before their messages, because a leader that recovers from the log trusts them (SEQUENCE-1).
    const isNewLeader = epoch !== this.#epoch
    if (isNewLeader) this.#notes.forgetProducers(() => true)

    // The replica lists a publish as accepted only if it has the message.
    this.#notes.producers = leaderTable.sharedWith(this.#notes.producers)
    this.#leaderTable = leaderTable
    this.#epoch = epoch
  }

  /** Applies a note of the leader. Returns false, and changes nothing, if the note is not a producer's. */
  apply(note: Note): boolean {
    const isOfProducer = takeProducer(note, this.#leaderTable ?? this.#notes.producers)

    // REPLICA-3: the replica may lack the messages that the leader has of this producer from before a restart.
    if (isOfProducer && this.#leaderTable !== undefined) {
      this.#notes.producers = this.#leaderTable.sharedWith(this.#notes.producers)
    }
    return isOfProducer
  }

  /** Hot. Sets the producer and the sequence of the next message. */
  numberNext(producer: number, sequence: number): void {
    this.#nextProducer = producer
    this.#nextSequence = sequence
  }

  /** Hot. A message has arrived. Records its publish, and returns whether `numberNext` had announced one. */
  acceptNext(isLogged: boolean): boolean {
    const producer = this.#nextProducer
    if (producer === NO_PRODUCER) return false

    this.#nextProducer = NO_PRODUCER
    this.#notes.producers.withNumber(producer)?.take(this.#nextSequence, isLogged)
    this.#leaderTable?.withNumber(producer)?.take(this.#nextSequence, isLogged)
    this.#notes.scheduleFlush()
    return true
  }

  /** The replica has every message of the leader, so the leader's table is true of the replica too. */
  synchronised(): void {
    if (this.#leaderTable !== undefined) this.#notes.producers = this.#leaderTable
    this.#leaderTable = undefined
  }

  /** The epoch of the leader whose publishes the table lists without gaps, as far as they have arrived. Otherwise 0. */
  get completeEpoch(): number {
    return this.#leaderTable === undefined ? this.#epoch : NO_EPOCH
  }

  forget(isOver: (node: string, incarnation: number) => boolean): void {
    this.#notes.forgetProducers(isOver)
    this.#leaderTable?.prune(isOver, () => {})
  }
}
