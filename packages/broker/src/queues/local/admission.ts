/** Decides whether a queue accepts a message. Every publish comes through here before anything is written. */
import type { MessageRef } from '@warren/kernel'
import { isBelowMinimum, type QueueRecord } from '@warren/model'
import { RefusedSources } from '../../dead-letters/refused-sources.ts'
import {
  type DeduplicatingQueue,
  Deduplication,
  type DeduplicationDependencies,
} from '../deduplication/deduplication.ts'
import type { OpenedState } from '../deduplication/remembered-ids.ts'

/**
 * `refusedAndDeadLettered`: the message is still written, to be dead-lettered. `unsafe`: too few replicas are in sync, so
 * the publisher must retry. `duplicate`: the queue already had the message, which is confirmed.
 */
export type Admittance = 'taken' | 'duplicate' | 'refused' | 'refusedAndDeadLettered' | 'unsafe'

/** Whether the message is written to the queue. Hot. */
export function isWritten(admittance: Admittance): boolean {
  return admittance === 'taken' || admittance === 'refusedAndDeadLettered'
}

/** The `max-length-bytes` limits of vhosts and users. `takes` counts the message if it fits. */
export interface LengthLimiter {
  readonly isOn: boolean
  takes(vhost: string, declaredBy: string | undefined, bodyBytes: number): boolean
}

export interface AdmissionDependencies extends DeduplicationDependencies {
  readonly lengthLimits: LengthLimiter
}

/** The duplicates discarded since the queue was opened here, and the number of ids that it remembers. */
export interface DeduplicationFacts {
  readonly duplicates?: number
  readonly idsRemembered?: number
}

interface AdmittingQueue extends DeduplicatingQueue {
  readonly machine: { isFullFor(bodyBytes: number): boolean }
  /** Makes pending deliveries, after which the queue may no longer be full. */
  deliverNow(): void
}

export class Admission {
  readonly #queue: AdmittingQueue
  readonly #dependencies: AdmissionDependencies
  readonly #lengthLimits: LengthLimiter
  #deduplication: Deduplication | undefined = undefined
  #refusedSources: RefusedSources | undefined = undefined
  #deduplicates = false
  #vhost = ''
  #declaredBy: string | undefined = undefined
  #isBelowMinimum = false
  #isLimited = false
  #deadLettersRefused = false

  constructor(queue: AdmittingQueue, dependencies: AdmissionDependencies) {
    this.#queue = queue
    this.#dependencies = dependencies
    this.#lengthLimits = dependencies.lengthLimits
  }

  /** Restores the deduplication ids when the queue is opened. */
  recall(before: OpenedState): void {
    this.#deduplication = Deduplication.recall(this.#queue, this.#dependencies, before)
  }

  purged(): void {
    this.#deduplication?.purged()
  }

  /** Forgets unused ids after a deduplicating exchange was declared or deleted. */
  prune(): void {
    this.#deduplication?.prune()
  }

  /** The number of deduplication ids that the queue remembers. */
  get idCount(): number {
    return this.#deduplication?.idCount ?? 0
  }

  /** Empty if the queue does not deduplicate. */
  get deduplicationFacts(): DeduplicationFacts {
    const { duplicates = 0 } = this.#deduplication ?? {}
    return this.#deduplicates || this.idCount > 0 ? { duplicates, idsRemembered: this.idCount } : {}
  }

  update(record: QueueRecord): void {
    const { settings, vhost, declaredBy } = record
    this.#vhost = vhost
    this.#declaredBy = declaredBy
    this.#isBelowMinimum = isBelowMinimum(record)
    this.#isLimited = settings.overflow !== 'drop-head'
    if (this.#deduplicates && settings.deduplication === undefined) this.#deduplication?.prune()
    this.#deduplicates = settings.deduplication !== undefined
    this.#deadLettersRefused = settings.overflow === 'reject-publish-dlx' && settings.deadLetterExchange !== undefined
  }

  /** Hot. `isConfirmed`: the publisher waits for a confirm, which needs the replicas that `min-in-sync` requires. */
  ask(message: MessageRef, isConfirmed: boolean): Admittance {
    return message.isDeadLetter ? this.#askInOrder(message, isConfirmed) : this.#ask(message, isConfirmed)
  }

  #askInOrder(message: MessageRef, isConfirmed: boolean): Admittance {
    const { nowMs } = this.#dependencies.time
    if (this.#refusedSources?.isOvertaking(message, nowMs) === true) return 'refused'
    const admittance = this.#ask(message, isConfirmed)
    if (admittance === 'refused' || admittance === 'unsafe') {
      this.#refusedSources ??= new RefusedSources()
      this.#refusedSources.add(message, nowMs)
    }
    return admittance
  }

  #ask(message: MessageRef, isConfirmed: boolean): Admittance {
    if (this.#isBelowMinimum && isConfirmed) return 'unsafe'
    if (!this.#deduplicates && !this.#dependencies.deduplicating.isOn) return this.#checkLengths(message.bodyBytes)
    this.#deduplication ??= new Deduplication(this.#queue, this.#dependencies)
    if (this.#deduplication.isDuplicate(message)) return 'duplicate'
    const admittance = this.#checkLengths(message.bodyBytes)
    if (admittance !== 'taken') this.#deduplication.refused()
    return admittance
  }

  /** Records the deduplication id of the last admitted message. Must precede the write of that message. */
  noteId(): void {
    this.#deduplication?.note()
  }

  #checkLengths(bodyBytes: number): Admittance {
    if (this.#lengthLimits.isOn && !this.#lengthLimits.takes(this.#vhost, this.#declaredBy, bodyBytes)) return 'refused'
    if (!this.#isLimited || !this.#queue.machine.isFullFor(bodyBytes)) return 'taken'
    this.#queue.deliverNow()
    if (!this.#queue.machine.isFullFor(bodyBytes)) return 'taken'
    return this.#deadLettersRefused ? 'refusedAndDeadLettered' : 'refused'
  }
}
