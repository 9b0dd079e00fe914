/**
 * Carries out the decisions of one exchange, in rounds: route the messages, store the plan, wait until it is safe, and pass
 * the messages to the feeds of their targets. A message is removed when all its targets have confirmed it.
 *
 * RELEASE-1 Nothing is sent or removed before its decision and its plan are safe, so every later leader has both.
 * RELEASE-2 A later leader repeats the plan and does not route again. A message therefore has one set of targets and
 * one sequence, by which each target recognises a repetition, even if the bindings change or choose at random.
 * RELEASE-3 A plan is deleted only after the removal of its messages is safe. Otherwise they would be planned again.
 * RELEASE-4 Sequences ascend across leaders. The two sides of a partition count independently, so a target compares
 * only the sequences of one lineage.
 */

import { NOTES } from '@warren/broker'
import type { ReleaseDone } from '@warren/broker/transactions'
import type { QueueUid } from '@warren/kernel'
import { baseIndexOf, droppedQueueName, isBelowMinimum } from '@warren/model'
import { type PlannedMessage, ReleasePlan, restorePlan } from './release-plan.ts'
import type { HeldMessage } from './staged-message.ts'
import { ReleaseWriter, TargetFeed } from './target-feed.ts'
import type { TransactionMessages } from './transaction-messages.ts'
import type { DecidedMessage, Decision, TransactionTable } from './transaction-table.ts'

/** A round takes about ten milliseconds, and its plan about 100 KB. */
const ROUND_MESSAGES_MAX = 4_096
const ROUND_TARGETS_MAX = 8_192

export interface TransactionCounts {
  committed: number
  rolledBack: number
  deadLettered: number
  checks: number
  /** Committed messages that no binding matched. */
  unroutable: number
}

export class Releaser {
  readonly #stored: TransactionMessages
  readonly #table: TransactionTable
  readonly #counts: TransactionCounts
  readonly #writer: ReleaseWriter
  readonly #feeds = new Map<QueueUid, TargetFeed>()
  /** The plans that wait until they are safe (RELEASE-1). */
  #unsent: ReleasePlan[] = []
  /** The plans without messages, and the decisions of removed messages, until those removals are safe (RELEASE-3). */
  #finished: ReleasePlan[] = []
  #removed: Decision[] = []
  /** The messages that must be kept, but have no target yet. They are routed again at the next tick. */
  #postponed: DecidedMessage[] = []
  readonly #waiters = new Map<Decision, ReleaseDone[]>()
  /** The index of the earliest decision of which a message has been removed since the last tick. */
  #advancedIndex = Number.POSITIVE_INFINITY
  #planned = 0
  #isBusy = false
  #hasWarned = false

  constructor(stored: TransactionMessages, table: TransactionTable, counts: TransactionCounts) {
    this.#stored = stored
    this.#table = table
    this.#counts = counts
    this.#writer = new ReleaseWriter(stored)
  }

  /** The number of decided messages that are still in the queue. */
  get backlog(): number {
    return this.#table.decided.length + this.#postponed.length + this.#planned
  }

  get isBlocked(): boolean {
    return this.#postponed.length > 0 || this.blockingQueues.length > 0
  }

  /** The targets that have refused a message. */
  get blockingQueues(): readonly QueueUid[] {
    return [...this.#feeds].filter(([, { hasFailed }]) => hasFailed).map(([uid]) => uid)
  }

  /** The lowest index of the messages that wait for this target, or have yet to reach any feed. O(those messages). */
  firstIndexFor(target: QueueUid): number {
    const unsent = this.#unsent.map(({ messages }) => messages)
    let first = Number.POSITIVE_INFINITY
    for (const messages of [this.#table.decided, this.#postponed, ...unsent, this.#feeds.get(target)?.waiting ?? []]) {
      for (const { index } of messages) first = Math.min(first, index)
    }
    return first
  }

  /** Continues the plans of earlier leaders (RELEASE-2). The table must be complete. */
  resume(): void {
    const { queue } = this.#stored
    const decided = new Map(this.#table.decided.map((message) => [message.index, message]))
    for (const note of queue.notes.startingWith(NOTES.releasePlan)) {
      const { plan, text } = restorePlan(note, decided, (index) => queue.holds(index))
      if (text !== note[1]) queue.note(plan.key, text)
      this.#planned += plan.left
      if (plan.left === 0) this.#finished.push(plan)
      else this.#unsent.push(plan)
    }
    this.#unsent.sort((one, other) => one.first - other.first)
    this.#table.decided = [...decided.values()]
    this.#beginRound()
  }

  /** Calls `done` once every target has confirmed the decision's messages, after progress, or if this leader closes. */
  whenReleased(decision: Decision, done: ReleaseDone): void {
    if (decision.unreleased === 0) done(true)
    else this.#waiters.set(decision, [...(this.#waiters.get(decision) ?? []), done])
  }

  close(): void {
    for (const done of [...this.#waiters.values()].flat()) done(false)
    this.#waiters.clear()
  }

  /** The table has new decided messages. */
  wake(): void {
    if (!this.#isBusy) this.#beginRound()
  }

  tick(): void {
    this.#reportProgress()
    for (const [uid, feed] of this.#feeds) {
      if (feed.isEmpty) this.#feeds.delete(uid)
      else feed.retry()
    }
    if (this.#postponed.length > 0) this.#table.decided = this.#table.decided.concat(this.#postponed.splice(0))
    if (this.#table.decided.length + this.#unsent.length + this.#removed.length + this.#finished.length > 0) this.wake()
    this.#forgetDecisions()
  }

  /** Later decisions do not count, because they could keep a blocked one waiting forever. */
  #reportProgress(): void {
    const advancing = [...this.#waiters].filter(([{ index }]) => index >= this.#advancedIndex)
    this.#advancedIndex = Number.POSITIVE_INFINITY
    for (const [decision, waiters] of advancing) {
      this.#waiters.delete(decision)
      for (const done of waiters) done(false, true)
    }
  }

  #beginRound(): void {
    this.#isBusy = true
    this.#stored.later(() => {
      if (isBelowMinimum(this.#stored.queue.record)) this.#isBusy = false
      else this.#route(this.#table.decided.slice(0, ROUND_MESSAGES_MAX), false)
    })
  }

  /** The metadata may be behind, so a message is unroutable only after a barrier that followed its decision (`isFresh`). */
  #route(messages: readonly DecidedMessage[], isFresh: boolean): void {
    const stored = this.#stored
    const routes: (readonly QueueUid[] | undefined)[] = []
    let targetCount = 0
    const routeOne = ({ decision: { outcome } }: DecidedMessage, read: HeldMessage | undefined): boolean => {
      const isDropped = read === undefined || outcome === 'rollback'
      const targets = isDropped ? undefined : stored.route(read, outcome, isFresh).map(({ uid }) => uid)
      routes.push(targets)
      targetCount += targets?.length ?? 0
      return targetCount < ROUND_TARGETS_MAX
    }
    const routed = (): void => {
      if (isFresh || routes.every((targets) => targets?.length !== 0)) this.#plan(messages, routes)
      else stored.dependencies.metadata.barrier((error) => stored.later(() => afterBarrier(error === undefined)))
    }
    const afterBarrier = (isCurrent: boolean): void => {
      if (isCurrent) this.#route(messages, true)
      else this.#isBusy = false
    }
    stored.readEach(messages, ({ index }) => index, routeOne, routed)
  }

  /** `routes` has the targets of the first messages; undefined for one that is to be discarded. */
  #plan(messages: readonly DecidedMessage[], routes: readonly (readonly QueueUid[] | undefined)[]): void {
    const { queue, dependencies } = this.#stored
    // Sequences ascend across leaders.
    const first = Math.max(Number(queue.notes.get(NOTES.releaseSequence) ?? 1), baseIndexOf(queue.record))
    const plan = new ReleasePlan(first, dependencies.metadata.current.lineage)
    this.#table.decided.splice(0, routes.length)
    for (const [at, targets] of routes.entries()) {
      const message = messages[at] as DecidedMessage // There are no more routes than messages.
      const planned = targets?.length === 0 ? this.#targetsOfUnroutable(message) : (targets ?? [])
      if (planned === undefined) this.#postponed.push(message)
      else plan.add(message, planned)
    }
    if (plan.left > 0) {
      queue.note(plan.key, plan.text)
      this.#unsent.push(plan)
      this.#planned += plan.left
    }
    const [finished, removed] = [this.#finished.splice(0), this.#removed.splice(0)]
    dependencies.directory.noteSafely(queue, [NOTES.releaseSequence, String(first + plan.left)], (isSafe) =>
      this.#stored.later(() => this.#endRound(isSafe, finished, removed)),
    )
  }

  #endRound(isSafe: boolean, finished: ReleasePlan[], removed: Decision[]): void {
    this.#isBusy = false
    if (!isSafe) {
      this.#finished = finished.concat(this.#finished)
      this.#removed = removed.concat(this.#removed)
      return
    }
    // An earlier deletion would have the messages planned again.
    for (const { key } of finished) this.#stored.queue.note(key, '')
    for (const decision of removed) decision.open -= 1
    for (const { messages } of this.#unsent.splice(0)) for (const message of messages) this.#dispatch(message)
    for (const feed of this.#feeds.values()) feed.send()
    this.#forgetDecisions()
    if (this.#table.decided.length > 0) this.#beginRound()
  }

  #dispatch(message: PlannedMessage): void {
    if (message.targets.length === 0) this.#remove(message)
    for (const uid of message.targets) {
      let feed = this.#feeds.get(uid)
      if (feed === undefined) {
        feed = new TargetFeed(uid, this.#stored, this.#writer, (delivered) => {
          delivered.unconfirmed -= 1
          if (delivered.unconfirmed === 0) this.#remove(delivered)
        })
        this.#feeds.set(uid, feed)
      }
      feed.add(message)
    }
  }

  #remove({ index, decision, plan }: PlannedMessage): void {
    this.#stored.remove(index)
    this.#removed.push(decision)
    this.#planned -= 1
    plan.left -= 1
    if (plan.left === 0) this.#finished.push(plan)
    decision.unreleased -= 1
    this.#advancedIndex = Math.min(this.#advancedIndex, decision.index)
    if (decision.unreleased > 0) return
    for (const done of this.#waiters.get(decision) ?? []) done(true)
    this.#waiters.delete(decision)
  }

  #forgetDecisions(): void {
    const { queue, dependencies } = this.#stored
    this.#table.forget(dependencies.clock.wallMs(), (index) => queue.remove(index))
  }

  /** A committed message goes to the retention queue, unless the node drops it. Undefined if the message must wait. */
  #targetsOfUnroutable({ decision: { outcome } }: DecidedMessage): readonly QueueUid[] | undefined {
    const { queue, dropped, dependencies } = this.#stored
    const isDropped = outcome === 'commit' && dropped.unroutableSettings === undefined
    if (!this.#hasWarned)
      this.#stored.warn('transactional message is unroutable', { outcome, action: isDropped ? 'drop' : 'keep' })
    this.#hasWarned = true
    if (outcome !== 'commit' || !dropped.isReady(true)) return undefined
    this.#counts.unroutable += 1
    const kept = dependencies.metadata.current.queue(queue.record.vhost, droppedQueueName(queue.record.name))
    return isDropped || kept === undefined ? [] : [kept.uid]
  }
}
