/**
 * One attempt to republish a file of salvaged messages. It publishes and awaits confirms until the end or the first
 * refusal.
 */

import { PublishWindow } from '@warren/broker'
import type { Clock, NodeId, Timers } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE, type QueueRecord } from '@warren/model'
import type { Crc32 } from '@warren/storage'
import { NOT_LOCKED, type RepublishLocks } from './copies/republish-locks.ts'
import { toIndexRuns } from './copies/runs.ts'
import { MAY_UNDO_DELETION } from './copies/saved-copy.ts'
import { type SalvagedMessage, SalvageFileReader } from './files/salvage-file.ts'
import type { SalvageEntry, SalvageStore } from './files/salvage-store.ts'
import { NO_ANSWER, needsCapacity, QUEUE_FULL, QueueCapacity } from './queue-capacity.ts'
import type { SalvagePort } from './salvage-port.ts'
import type { SalvageWindow } from './salvage-window.ts'

export interface LeaderClock {
  readonly node: NodeId
  /** How far that node's clock is ahead of this node's. */
  readonly aheadMs: number
}

interface RepublishOptions {
  readonly entry: SalvageEntry
  /** Carried over from the previous attempt, so that messages confirmed after a refused one are not published again. */
  readonly window: SalvageWindow
  /** DECISION-5. The attempt ends at a message that has arrived by this wall time. */
  readonly horizonMs: number
  /** Only for retained MQTT messages, whose arrival times decide which one is newer. */
  readonly leaderClock: LeaderClock | undefined
  readonly store: SalvageStore
  readonly crc32: Crc32
  readonly port: SalvagePort
  readonly locks: RepublishLocks
  readonly clock: Clock
  readonly timers: Timers
  /** Returns the current target queue, or the reason why there is none. */
  readonly target: () => QueueRecord | string
  readonly isStopped: () => boolean
  /** Called when `published` more messages are confirmed or skipped, before that progress is saved. */
  readonly advanced: (entry: SalvageEntry, published: number) => void
}

/** `done`: every message is republished, and the file is removed. */
export type PublishOutcome = { readonly kind: 'done' } | { readonly kind: 'waiting'; readonly reason: string }

const PENDING_MAX = 256
const PENDING_BYTES_MAX = 1_048_576
/** The most messages that may be sent or skipped after an unanswered one. */
const WINDOW_MAX = 16_384
/** Each batch is followed by a pause for the clients' traffic, which limits the rate to 12,800 messages a second. */
const BATCH = 64
const BATCH_BYTES = 262_144
/** The cost of a skipped message, relative to a published one. */
const SKIPPED_SHARE = 1 / 64
const PAUSE_MS = 5
const PROGRESS_MS = 1_000
/** Longer than any leader change takes. */
const ANSWER_TIMEOUT_MS = 60_000
const BLOCKED_POLL_MS = 500
/** Clients fill a queue too, so its length is measured again after this time. */
const CAPACITY_VALID_MS = 100

export async function republishFile(options: RepublishOptions): Promise<PublishOutcome> {
  const { store, entry, crc32 } = options
  const file = await store.open(entry.title)
  try {
    const { offset, formatVersion } = entry.facts
    const reader = new SalvageFileReader(file, crc32, offset, await file.size(), formatVersion)
    const attempt = new Attempt(options, reader)
    const outcome = await attempt.run().finally(() => attempt.end())
    if (options.isStopped() || outcome.kind === 'waiting') return outcome
  } finally {
    await file.close()
  }

  // SALVAGE-1. Every record is confirmed or skipped.
  await store.remove(entry.title)
  return { kind: 'done' }
}

class Attempt {
  readonly #options: RepublishOptions
  readonly #reader: SalvageFileReader
  readonly #window: SalvageWindow
  /** The offsets of the unconfirmed records. */
  readonly #unconfirmed: PublishWindow<number>
  #entry: SalvageEntry
  #wake: () => void = () => {}
  #savedAtMs: number
  #savedPassed = 0
  /** The queue whose lock this attempt has taken (BACKFILL-2). */
  #locked: QueueRecord | undefined = undefined
  #measured: { readonly capacity: QueueCapacity; readonly untilMs: number } | undefined = undefined

  constructor(options: RepublishOptions, reader: SalvageFileReader) {
    this.#options = options
    this.#reader = reader
    this.#entry = options.entry
    this.#savedAtMs = options.clock.nowMs()
    this.#window = options.window
    this.#unconfirmed = new PublishWindow({
      publishesMax: PENDING_MAX,
      bytesMax: PENDING_BYTES_MAX,
      onOutcome: (offset, isSafe) => {
        this.#window.answered(offset, isSafe)
        this.#wake()
      },
      onCapacity: () => this.#wake(),
    })
  }

  async run(): Promise<PublishOutcome> {
    const obstacle = await this.#sendAll()
    const isAnswered = await this.#until(() => this.#unconfirmed.size === 0, ANSWER_TIMEOUT_MS)
    await this.#save()

    // SALVAGE-1. An unanswered or refused message keeps the file.
    if (obstacle !== undefined) return { kind: 'waiting', reason: obstacle }
    if (!isAnswered) return { kind: 'waiting', reason: NO_ANSWER }
    return this.#window.failed > 0 ? { kind: 'waiting', reason: 'the queue refuses them' } : { kind: 'done' }
  }

  async end(): Promise<void> {
    this.#unconfirmed.end()
    if (this.#locked !== undefined) await this.#options.locks.release(this.#locked)
  }

  /** Returns undefined at the end of the file, or the reason for stopping earlier. */
  async #sendAll(): Promise<string | undefined> {
    const held = toIndexRuns(this.#entry.facts.held ?? [])
    let offset = this.#entry.facts.offset
    let batch = 0
    let batchBytes = 0
    for (;;) {
      const message = await this.#reader.read(offset)
      if (message === undefined) return undefined
      offset = message.nextOffset
      if (this.#window.isDone(message.offset)) continue

      const isStored = held.has(message.index)
      const obstacle = isStored ? await this.#skip(message) : await this.#send(message)
      if (obstacle !== undefined) return obstacle

      batch += isStored ? SKIPPED_SHARE : 1
      batchBytes += isStored ? 0 : offset - message.offset
      if (batch < BATCH && batchBytes < BATCH_BYTES) continue

      batch = 0
      batchBytes = 0
      if (this.#options.clock.nowMs() - this.#savedAtMs >= PROGRESS_MS) await this.#save()
      await new Promise<void>((resolve) => this.#options.timers.after(PAUSE_MS, resolve))
    }
  }

  async #skip({ offset, nextOffset }: SalvagedMessage): Promise<string | undefined> {
    const hasCapacity = await this.#until(() => this.#window.size < WINDOW_MAX, ANSWER_TIMEOUT_MS)
    if (this.#options.isStopped()) return 'the node is stopping'
    if (!hasCapacity) return NO_ANSWER
    this.#window.skip(offset, nextOffset)
    return undefined
  }

  async #send(message: SalvagedMessage): Promise<string | undefined> {
    const { port, isStopped, target, clock, horizonMs, leaderClock } = this.#options
    const arrivalMs = message.message.arrivalAt(clock.wallMs())
    if (arrivalMs <= horizonMs) return MAY_UNDO_DELETION
    const bytes = message.nextOffset - message.offset
    const hasCapacity = (): boolean => this.#window.size < WINDOW_MAX && this.#unconfirmed.hasCapacity(bytes)
    const isInTime = await this.#until(() => hasCapacity() || this.#window.failed > 0, ANSWER_TIMEOUT_MS)
    while (port.isBlocked(this.#entry.facts.vhost) && !isStopped()) await this.#pause(BLOCKED_POLL_MS)

    if (isStopped()) return 'the node is stopping'
    if (!isInTime) return NO_ANSWER
    if (this.#window.failed > 0) return 'the queue refuses them'
    const queue = target()
    if (typeof queue === 'string') return queue
    if (leaderClock !== undefined && leaderClock.node !== queue.leader) return 'the queue leader has changed'
    const obstacle = needsCapacity(queue) ? await this.#takeCapacity(queue, message.message.bodyBytes) : undefined
    if (obstacle !== undefined) return obstacle

    // The leader compares the arrival time with times of its own clock, which may differ.
    const isRetained = queue.name === MQTT_RETAINED_QUEUE
    if (leaderClock !== undefined) message.message.setArrival(arrivalMs + leaderClock.aheadMs)
    else if (this.#entry.facts.promotion !== undefined) message.message.depart(clock.wallMs())
    if (isRetained) message.message.markAsDeadLetter() // RETAINED-4 in `@warren/mqtt-state`
    this.#window.send(message.offset, message.nextOffset)
    this.#unconfirmed.send(message.offset, bytes, message.message, (stored, tracker, seqNo) =>
      port.publish(queue, stored, tracker, seqNo),
    )
    return undefined
  }

  /** BACKFILL-1. Returns the reason if the message must wait. */
  async #takeCapacity(queue: QueueRecord, bodyBytes: number): Promise<string | undefined> {
    const measured = this.#locked === queue ? this.#measured : undefined
    const isUsable =
      measured !== undefined &&
      measured.untilMs > this.#options.clock.nowMs() &&
      measured.capacity.fits(queue, bodyBytes)
    const capacity = isUsable ? measured.capacity : await this.#measure(queue)
    if (typeof capacity === 'string') return capacity
    if (!capacity.fits(queue, bodyBytes)) return QUEUE_FULL
    capacity.add(bodyBytes)
    return undefined
  }

  /** The earlier messages are confirmed first, so that the length includes them. */
  async #measure(queue: QueueRecord): Promise<QueueCapacity | string> {
    const { port, locks, clock, target, isStopped } = this.#options
    if (!(await this.#until(() => this.#unconfirmed.size === 0, ANSWER_TIMEOUT_MS))) return NO_ANSWER
    if (this.#window.failed > 0) return 'the queue refuses them'
    if (!(await locks.take(queue))) return NOT_LOCKED
    this.#locked = queue

    const backlog = isStopped() ? undefined : await port.backlogOf(queue)
    if (backlog === undefined || isStopped()) return NO_ANSWER
    if (target() !== queue) return 'the queue has just been changed'
    this.#measured = { capacity: new QueueCapacity(backlog), untilMs: clock.nowMs() + CAPACITY_VALID_MS }
    return this.#measured.capacity
  }

  /** Saves the progress in the facts file (`Salvager`, SALVAGE-2). */
  async #save(): Promise<void> {
    const { store, advanced, clock } = this.#options
    this.#savedAtMs = clock.nowMs()
    const passed = this.#window.passed - this.#savedPassed
    if (passed === 0) return

    this.#savedPassed += passed
    const { title, facts } = this.#entry
    this.#entry = { title, facts: { ...facts, messages: facts.messages - passed, offset: this.#window.offset } }
    advanced(this.#entry, passed)
    await store.write(this.#entry)
  }

  /** Waits until `isTrue`. Returns false after the timeout, or if the node stops. */
  async #until(isTrue: () => boolean, timeoutMs: number): Promise<boolean> {
    const { clock, isStopped } = this.#options
    const deadlineMs = clock.nowMs() + timeoutMs
    while (!isTrue()) {
      const leftMs = deadlineMs - clock.nowMs()
      if (leftMs <= 0 || isStopped()) return false
      await this.#pause(Math.min(leftMs, BLOCKED_POLL_MS))
    }
    return true
  }

  /** Waits for `delayMs`, or until an answer arrives or the gate opens. */
  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#options.timers.after(delayMs, resolve)
      this.#wake = () => {
        timer.cancel()
        resolve()
      }
    })
  }
}
