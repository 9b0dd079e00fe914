/**
 * Dead-letters the messages of one queue, on its leader. `DeadLetterBuilder` builds their content and route.
 *
 * DEADLETTER-1 A message stays in its queue until every target queue has confirmed it. It is published again, to the
 * targets that lack it, for as long as that takes. So a target may get it twice, but not one that dead-letters it on
 * overflow.
 * DEADLETTER-2 A target gets the messages in the order in which they died. After a refusal nothing more is published
 * to it until every refused message is back in its place; the target refuses those that were already under way
 * (`RefusedSources`).
 * DEADLETTER-3 A message that reaches no queue goes to the retention queue, if `retain-dropped` is set. Otherwise it
 * waits if the queue `keepsUnroutable`, counts towards the length limits, and may be overtaken. Any other one goes to the
 * retention queue too, and is dropped only if the queue is not durable or the node retains none (`DroppedStore`).
 * A message under EXPIRY-5 always waits, and one under EXPIRY-8 becomes ready again.
 * The deletion of the queue ends these waits.
 * DEADLETTER-4 While dead-lettering is blocked, and only then, the waiting messages are recorded for the next leader.
 * DEADLETTER-5 A target that is full or does not respond holds up only its own messages (`BlockedTargets`). They are
 * routed again at each retry, so that a new binding takes effect, but skip the targets that they have been given to.
 */
import { contentBodyBytes } from '@warren/codec'
import { type LogIndex, type Position, present, type QueueUid, type Timer } from '@warren/kernel'
import { expiryStrategyOf, type KeepDroppedSettings, type QueueRecord } from '@warren/model'
import type { DeadMessage, Endings } from '@warren/queue'
import {
  InternalPublisher,
  type OutgoingMessage,
  type PublishingDependencies,
} from '../publishing/internal-publisher.ts'
import { type BlockedTarget, BlockedTargets, RETRY_MS } from './blocked-targets.ts'
import type { DeadLetterSource } from './dead-letter.ts'
import { DeadLetterBuilder, type RoutedDeadLetter } from './dead-letter-builder.ts'
import { DeadLetterContents } from './dead-letter-contents.ts'
import { DroppedStore } from './dropped-store.ts'

/** A confirm takes milliseconds. Without one for this long, the messages count as waiting for their target. */
const STALLED_MS = 1_000
/** The most messages dead-lettered in one turn, which takes a few milliseconds. */
const DEAD_LETTERS_AT_ONCE = 256
/** Twice as many as can expire in one pump, so that the record catches up. Takes a few milliseconds. */
const RECORDED_AT_ONCE = 8192
/** With more messages without a target, all dead-lettering waits, which bounds the work of each retry. */
const POSTPONED_MAX = 256
/** With more messages that wait for blocked targets, all dead-lettering waits. This many take 100 MB of the heap. */
const BLOCKED_MAX = 1_000_000
/** The same for messages that are counted once for each of their blocked targets. */
const BLOCKED_SLOTS_MAX = 16_000_000
const SHARED_LISTS_MAX = 1_024
const NO_QUEUES: readonly QueueUid[] = []
const NO_TARGETS: readonly BlockedTarget<Leaving>[] = []

/** A message from its first attempt until none of its targets lacks it. */
interface Leaving extends DeadMessage {
  /** The targets that have the message, have been sent it, or have it waiting. */
  assigned: readonly QueueUid[]
  /** Its attempts that have not ended, and the blocked targets that it waits for. */
  openCount: number
  /** A target has confirmed it, or it needs none. */
  isTaken: boolean
  wasBlocked: boolean
}

/** One publish of a message. A retry is for the blocked `targets`; the first attempt has none. */
interface Attempt {
  readonly dead: Leaving
  readonly targets: readonly BlockedTarget<Leaving>[]
}

interface OutgoingDeadLetter extends OutgoingMessage {
  readonly dead: DeadMessage
}

/** Stores the waiting messages for the next leader (DEADLETTER-4). See `DeadLetterNotes`. */
interface WaitingNotes {
  readonly lastTurn: number
  readonly capacity: number
  add(messages: readonly DeadMessage[]): void
  skipTo(turn: number): void
  forget(turn: number): void
}

export class DeadLetterWriter {
  readonly #source: DeadLetterSource
  readonly #endings: Endings
  readonly #dependencies: PublishingDependencies
  readonly #notes: WaitingNotes
  readonly #publisher: InternalPublisher<OutgoingDeadLetter>
  readonly #builder: DeadLetterBuilder
  readonly #keepDropped: DroppedStore
  readonly #contents: DeadLetterContents
  readonly #blocked: BlockedTargets<Leaving>
  /** The messages that have waited for a blocked target, and are still open. */
  #wereBlockedCount = 0
  /** The retries for blocked targets that `Endings` has scheduled, by index. */
  readonly #retries = new Map<number, Attempt & { readonly targets: BlockedTarget<Leaving>[] }>()
  /** Recent values of `Leaving.assigned`, so that the blocked messages of one route share one list. */
  readonly #sharedLists = new Map<string, readonly QueueUid[]>()
  /** The messages that found no target at least once, and are still in the queue. */
  readonly #refused = new Set<number>()
  /** The messages that reached no queue, and go to the retention queue next (DEADLETTER-3). */
  readonly #unroutable = new Set<number>()
  /** The messages that reached no queue, until their next attempt (DEADLETTER-3). */
  readonly #postponed: DeadMessage[] = []
  /** When a message last left, or the first one died. Infinity while there is none. */
  #progressAtMs = Number.POSITIVE_INFINITY
  #stallTimer: Timer | undefined = undefined
  #windowTimer: Timer | undefined = undefined
  #answerCount = 0
  #isPausing = false
  #isClosed = false

  constructor(source: DeadLetterSource, endings: Endings, notes: WaitingNotes, dependencies: PublishingDependencies) {
    this.#source = source
    this.#endings = endings
    this.#notes = notes
    this.#dependencies = dependencies
    this.#publisher = new InternalPublisher({ ...dependencies, onCapacity: () => source.scheduleFlush() })
    this.#builder = new DeadLetterBuilder(source, dependencies)
    this.#keepDropped = new DroppedStore(source, dependencies)
    const account = dependencies.account.ofVhost(source.record.vhost)
    this.#contents = new DeadLetterContents(endings, dependencies.messageLog, account, () => source.scheduleFlush())
    this.#blocked = new BlockedTargets({
      timers: dependencies.timers,
      isAwaited: (target) => this.#publisher.isAwaited(target),
      retry: (dead, target) => this.#scheduleRetry(dead, target),
    })
  }

  /** The number of dead-lettered messages that wait for a target. Zero while they flow. */
  get blockedCount(): number {
    const isBlocked = this.#wereBlockedCount > 0 || this.#refused.size > 0 || this.#isStalled
    return isBlocked ? this.#endings.table.size : 0
  }

  /** The targets that are full or do not respond. */
  get blockingQueues(): readonly QueueUid[] {
    const blocked = [...this.#blocked.uids]
    return blocked.length === 0 && this.#isStalled ? [...this.#publisher.awaitedQueues] : blocked
  }

  /** The messages that wait for a blocked target, once for each such target. */
  blockedMessages(): readonly DeadMessage[] {
    return this.#blocked.after(0, Number.POSITIVE_INFINITY)
  }

  get #isStalled(): boolean {
    return this.#dependencies.clock.nowMs() - this.#progressAtMs > STALLED_MS
  }

  /** Publishes the waiting messages until the publisher's window is full. */
  write(): void {
    this.#progressAtMs = Math.min(this.#progressAtMs, this.#dependencies.clock.nowMs())
    for (let left = DEAD_LETTERS_AT_ONCE; this.#isNextHere() && this.#hasCapacity(); left -= 1) {
      if (left === 0) {
        this.#source.scheduleFlush()
        break
      }
      this.#writeNext()
    }
    this.#builder.trim()
    this.#recordIfBlocked()
  }

  /**
   * EXPIRY-9. Makes the messages that have expired only with their queue ready again, unless a target has them. They are
   * among the first `max`. Returns false if some are left because an attempt has not ended.
   */
  recallExpired(max: number): boolean {
    const endings = this.#endings
    const pending = this.#publisher.pending().map(({ dead }) => dead.index)
    const underWay = new Set(pending.filter((index) => endings.isRevocable(index)))
    const isRecalled = (index: LogIndex, dead = this.#retries.get(index)?.dead): boolean =>
      endings.isRevocable(index) && !underWay.has(index) && dead?.isTaken !== true

    const blocked = new Set(this.#blocked.withdraw(max, (dead) => isRecalled(dead.index, dead)))
    const unassigned: DeadMessage[] = []
    const retried: BlockedTarget<Leaving>[] = []
    for (const dead of this.#postponed.splice(0)) (isRecalled(dead.index) ? unassigned : this.#postponed).push(dead)
    for (const dead of endings.withdraw(max, isRecalled)) {
      const retry = this.#retries.get(dead.index)
      this.#retries.delete(dead.index)
      if (retry === undefined) unassigned.push(dead)
      else {
        blocked.add(retry.dead)
        retried.push(...retry.targets)
      }
    }

    this.#wereBlockedCount -= blocked.size
    if (blocked.size + unassigned.length > 0) this.#contents.dropCopies()
    for (const dead of [...blocked, ...unassigned]) this.#leave(dead, 'readyAgain')
    for (const target of retried) this.#blocked.retried(target)
    return underWay.size === 0
  }

  /** This node no longer leads the queue. The next leader dead-letters the remaining messages. */
  close(): void {
    this.#isClosed = true
    this.#isPausing = true
    this.#stallTimer?.cancel()
    this.#windowTimer?.cancel()
    this.#blocked.close()
    this.#contents.close()
    this.#publisher.close()
  }

  /** DEADLETTER-5. If the window stays full without any answer, the targets that fill it are blocked. */
  #hasCapacity(): boolean {
    if (this.#publisher.hasCapacity()) return true
    const answerCount = this.#answerCount
    this.#windowTimer ??= this.#dependencies.timers.after(STALLED_MS, () => {
      this.#windowTimer = undefined
      this.#source.scheduleFlush()
      if (this.#answerCount > answerCount) return
      for (const target of this.#publisher.awaitedQueues) this.#blocked.pause(target)
      this.#publisher.exemptAwaited()
    })
    return false
  }

  /** Records the waiting messages for the next leader, but only while dead-lettering is blocked. */
  #recordIfBlocked(): void {
    if (this.#isClosed || this.#endings.table.size === 0) return
    if (this.blockedCount === 0) {
      // A target that does not respond causes no event.
      this.#stallTimer ??= this.#dependencies.timers.after(STALLED_MS, () => {
        this.#stallTimer = undefined
        this.#recordIfBlocked()
      })
      return
    }
    const max = Math.min(RECORDED_AT_ONCE, this.#notes.capacity)
    if (max === 0) return
    const { lastTurn } = this.#notes
    const messages = this.#endings.after(lastTurn, max, () =>
      this.#postponed.concat(
        this.#publisher.pending().map(({ dead }) => dead),
        this.#blocked.after(lastTurn, max),
      ),
    )
    // A message that has expired only with its queue is ready again for the next leader.
    const recorded = messages.filter(({ index }) => !this.#endings.isRevocable(index))
    this.#notes.add(recorded)
    if (recorded.length < messages.length) this.#notes.skipTo(present(messages.at(-1)).turn)
    if (messages.length === RECORDED_AT_ONCE) this.#source.scheduleFlush()
  }

  /**
   * False if no message waits, while too many messages wait (`POSTPONED_MAX`, `BLOCKED_MAX`), and while the content or the retention queue is
   * awaited.
   */
  #isNextHere(): boolean {
    if (this.#mayWriteNext()) return this.#contents.ensureFirstLoaded()
    this.#contents.dropCopies()
    return false
  }

  #mayWriteNext(): boolean {
    const index = this.#endings.waitingAt(0)
    if (index === undefined || this.#isPausing) return false
    const isFull = this.#wereBlockedCount >= BLOCKED_MAX || this.#blocked.waitingCount >= BLOCKED_SLOTS_MAX
    // The retries are the only way below the limit, so whatever precedes them is written too. That is never a message's
    // first attempt (`Endings.retry`), so only the messages that were already under way can exceed the limit.
    if (isFull && this.#retries.size === 0) return false
    return !this.#isForDroppedStore(index) || this.#keepDropped.isReady(this.#unroutable.has(index))
  }

  #isForDroppedStore(index: number): boolean {
    return this.#source.record.settings.deadLetterExchange === undefined || this.#unroutable.has(index)
  }

  #retentionOf(index: number): KeepDroppedSettings | undefined {
    return this.#unroutable.has(index) ? this.#keepDropped.unroutableSettings : this.#keepDropped.settings
  }

  #writeNext(): void {
    const endings = this.#endings
    if (!endings.next()) return
    const { nextIndex: index, nextEnding: ending, nextTurn: turn } = endings
    const attempt: Attempt = this.#retries.get(index) ?? {
      dead: { index, ending, turn, assigned: NO_QUEUES, openCount: 1, isTaken: false, wasBlocked: false },
      targets: NO_TARGETS,
    }
    this.#retries.delete(index)
    const { targets } = attempt
    this.#publish(attempt)
    for (const target of targets) this.#blocked.retried(target)
  }

  #publish(attempt: Attempt): void {
    const endings = this.#endings
    const { dead } = attempt
    const { index } = dead
    const isRetained = this.#isForDroppedStore(index)
    const bodyCopy = this.#contents.takeBodyCopy(index)
    const keepDropped = isRetained ? this.#retentionOf(index) : undefined
    const hadExchange = this.#refused.has(index) || dead.wasBlocked || keepDropped === undefined
    const isOutliving = this.#source.isDeleted && keepDropped !== undefined
    const mustStay = !isOutliving && (endings.isRevocable(index) || (hadExchange && this.#needsTarget(dead)))
    if (isRetained && mustStay && endings.table.has(index)) {
      // The queue has lost its dead-letter exchange since the message died.
      bodyCopy?.release()
      this.#unroutable.delete(index)
      this.#release(dead)
      return
    }
    if ((isRetained && keepDropped === undefined) || !endings.table.find(index)) {
      bodyCopy?.release()
      if (isRetained && this.#unroutable.has(index)) this.#source.countUnroutable(index)
      dead.isTaken = true // The queue's settings have changed meanwhile, or the message was damaged.
      this.#release(dead)
      return
    }

    const position = endings.table.takenPosition as Position
    const stored = this.#contents.take(index, position)
    const deadLetter = this.#builder.build(dead, stored, bodyCopy, keepDropped)
    const content = this.#builder.takeContent()

    const outgoing = this.#outgoing(attempt, deadLetter, contentBodyBytes(content, 0), isRetained)
    this.#publisher.publish(outgoing, content, 0, content.length)
    bodyCopy?.release()
  }

  #outgoing(
    attempt: Attempt,
    deadLetter: RoutedDeadLetter,
    bodyBytes: number,
    isRetained: boolean,
  ): OutgoingDeadLetter {
    const { dead } = attempt
    let isRouted = false
    return {
      ...deadLetter,
      dead,
      vhost: this.#source.record.vhost,
      isDeadLetter: true,
      choose: (routed) => {
        isRouted = true
        dead.isTaken ||= isRetained
        return this.#choose(
          attempt,
          routed.filter(
            (queue) => !this.#builder.isSkipped(deadLetter, bodyBytes, queue, this.#endings.isRevocable(dead.index)),
          ),
        )
      },
      refused: (target) => this.#blocked.pause(target),
      answered: (target, isSafe) => {
        this.#answerCount += 1
        if (isSafe) dead.isTaken = true
        else this.#block(dead, target)
        this.#blocked.continueWith(target)
      },
      ended: () => {
        if (isRouted) this.#release(dead)
        else this.#routingFailed(attempt)
      },
    }
  }

  /** Hot. The queues to which the attempt publishes the message now. It waits for the blocked ones (DEADLETTER-5). */
  #choose({ dead, targets }: Attempt, routed: readonly QueueRecord[]): readonly QueueRecord[] {
    let lacking = routed
    if (targets.length === 0) dead.assigned = routed.map(({ uid }) => uid)
    else {
      const assigned = new Set(dead.assigned)
      for (const { uid } of targets) assigned.delete(uid)
      lacking = routed.filter(({ uid }) => !assigned.has(uid))
      dead.assigned = this.#shared([...assigned, ...lacking.map(({ uid }) => uid)])
    }

    const chosen: QueueRecord[] = []
    for (const queue of lacking) {
      if (this.#blocked.mustWait(queue.uid, dead)) this.#block(dead, queue.uid)
      else chosen.push(queue)
    }
    return chosen
  }

  #block(dead: Leaving, target: QueueUid): void {
    dead.openCount += 1
    this.#blocked.add(target, dead)
    if (dead.wasBlocked) return
    dead.wasBlocked = true
    dead.assigned = this.#shared(dead.assigned)
    this.#wereBlockedCount += 1
    this.#source.scheduleFlush() // The flush records the blocked messages for the next leader.
  }

  #shared(queues: readonly QueueUid[]): readonly QueueUid[] {
    const key = queues.join()
    const shared = this.#sharedLists.get(key) ?? queues
    if (this.#sharedLists.size >= SHARED_LISTS_MAX) this.#sharedLists.clear()
    this.#sharedLists.set(key, shared)
    return shared
  }

  /** Several targets that retry the same message share one attempt. */
  #scheduleRetry(dead: Leaving, target: BlockedTarget<Leaving>): void {
    const scheduled = this.#retries.get(dead.index)
    if (scheduled !== undefined) {
      scheduled.targets.push(target)
      dead.openCount -= 1
      return
    }
    this.#retries.set(dead.index, { dead, targets: [target] })
    this.#endings.retry(dead)
    this.#source.scheduleFlush()
  }

  /** The message seems to have no target, but the metadata may be out of date. */
  #routingFailed({ dead, targets }: Attempt): void {
    if (targets.length === 0) {
      this.#repeat(dead)
      return
    }
    for (const { uid } of targets) {
      this.#blocked.pause(uid)
      this.#block(dead, uid)
    }
    this.#release(dead)
  }

  /** An attempt has ended. After the last one, the message leaves, unless it has reached no queue (DEADLETTER-3). */
  #release(dead: Leaving): void {
    dead.openCount -= 1
    if (dead.openCount > 0) return

    if (dead.wasBlocked) this.#wereBlockedCount -= 1
    if (dead.wasBlocked && !dead.isTaken) this.#refused.add(dead.index)
    if (dead.isTaken) this.#leave(dead)
    else if (this.#source.isDeleted) this.#retainOrDrop(dead)
    else if (this.#isExpiryRevoked(dead)) this.#leave(dead, 'readyAgain')
    else if (this.#needsTarget(dead)) this.#postpone(dead)
    else if (this.#keepDropped.settings !== undefined) this.#retain(dead)
    else if (this.#source.record.settings.keepsUnroutable) this.#postpone(dead)
    else this.#retainOrDrop(dead)
  }

  #retainOrDrop(dead: DeadMessage): void {
    if (this.#keepDropped.unroutableSettings !== undefined) {
      this.#retain(dead)
      return
    }
    if (!this.#source.isDeleted) this.#source.countUnroutable(dead.index)
    this.#leave(dead)
  }

  /** EXPIRY-5. The retention queue is no such target, because it drops messages at its limits. */
  #needsTarget({ ending }: DeadMessage): boolean {
    return ending === 'expired' && expiryStrategyOf(this.#source.record) === 'dead-letter'
  }

  /** A message that has expired only with its queue becomes ready again if the queue no longer dead-letters it. */
  #isExpiryRevoked(dead: DeadMessage): boolean {
    if (!this.#endings.isRevocable(dead.index)) return false
    return !this.#needsTarget(dead) || this.#source.record.settings.deadLetterExchange === undefined
  }

  #leave({ index, ending, turn }: DeadMessage, outcome: 'gone' | 'readyAgain' = 'gone'): void {
    this.#refused.delete(index)
    this.#unroutable.delete(index)
    if (this.#refused.size === 0) this.#endings.lacksTarget = false

    const mayBeRecorded = !this.#endings.isRevocable(index)
    if (outcome === 'readyAgain') this.#source.revokeExpiry(index)
    this.#endings.leave(index, ending) // It has no effect on a message that is ready again.
    if (mayBeRecorded) this.#notes.forget(turn)

    this.#progressAtMs = this.#endings.table.size === 0 ? Number.POSITIVE_INFINITY : this.#dependencies.clock.nowMs()
    this.#source.scheduleFlush()
  }

  /** Sends a message without a target to the retention queue. */
  #retain(dead: DeadMessage): void {
    this.#unroutable.add(dead.index)
    if (!this.#endings.scheduleRetry(dead.index, dead.ending, dead.turn)) this.#leave(dead)
    this.#source.scheduleFlush()
  }

  /** Keeps a message without a target until it has one. */
  #postpone(dead: DeadMessage): void {
    this.#endings.lacksTarget = true
    this.#refused.add(dead.index)
    this.#postponed.push(dead)
    if (this.#isPausing || this.#postponed.length > POSTPONED_MAX) {
      for (const each of this.#postponed.splice(0)) this.#repeat(each)
    } else if (this.#postponed.length === 1) {
      this.#source.scheduleFlush() // The flush records the blocked messages for the next leader.
      this.#dependencies.timers.after(RETRY_MS, () => this.#isClosed || this.#retryPostponed())
    }
  }

  #retryPostponed(): void {
    for (const dead of this.#postponed.splice(0))
      if (!this.#endings.scheduleRetry(dead.index, dead.ending, dead.turn)) this.#leave(dead)
    this.#source.scheduleFlush()
  }

  /** All dead-lettering waits until the next attempt of a message without a target. */
  #repeat(dead: DeadMessage): void {
    const { index, ending, turn } = dead
    if (this.#endings.scheduleRetry(index, ending, turn)) this.#refused.add(index)
    else this.#leave(dead)
    if (this.#isPausing) return
    this.#source.scheduleFlush() // The flush records the blocked messages for the next leader.
    this.#isPausing = true
    this.#dependencies.timers.after(RETRY_MS, () => {
      this.#isPausing = this.#isClosed
      this.#source.scheduleFlush()
    })
  }
}
