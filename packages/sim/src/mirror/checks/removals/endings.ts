/**
 * Checks each message that a leader removes: it must end once, and for a reason that applies.
 *
 * - Acknowledged, rejected or purged: a client did that.
 * - Expired: its TTL has passed, allowing for clock steps during its life and for `HANDOVER_MS` with each leader.
 * - Damaged: see losses.ts.
 * - Dropped: the queue exceeds its limit. For a delivery limit, only its existence is checked.
 * - Dead-lettered: the dead-lettered message is already in each target queue and is owed there, unless it would cycle
 *   forever or can never fit. A queue that retains dropped messages dead-letters them to its companion queue.
 * - A removed message does not end again unless its leader failed soon afterwards. An acknowledged or purged message is
 *   dead-lettered only by another leader.
 */
import type { LocalQueue, PumpedQueue } from '@warren/broker'
import { handleOf } from '@warren/broker'
import type { LogIndex, Position, QueueUid } from '@warren/kernel'
import { isRetaining, type Metadata } from '@warren/model'
import type { DeadEnding, Ending } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { SimNode } from '../../../cluster/sim-node.ts'
import type { World } from '../../../world/world.ts'
import type { Ledger } from '../ledger.ts'
import { deadLetterOf, goesRound } from '../message-copy.ts'
import type { MirrorChecker } from '../mirror-checker.ts'
import type { Entry, QueueLedger } from '../queue-ledger.ts'
import { type DeadLetterRoutes, deadLetterTargets } from './dead-letter-routes.ts'
import type { Losses } from './losses.ts'

/** `Replica` treats clocks that differ by less as equal. One more millisecond allows for rounding. */
const HANDOVER_MS = 21
/** Within this time every node has applied a policy or a queue deletion, so any leader dead-letters accordingly. */
const KNOWN_MS = 8_000
/** A node confirms with the metadata that a queue does not exist. That result stays valid for this long. */
const DECLARED_MS = 10

export class Endings {
  readonly #world: World
  readonly #ledger: Ledger
  readonly #checker: MirrorChecker
  readonly #losses: Losses
  readonly #routes: DeadLetterRoutes
  readonly #truth: () => Metadata
  readonly counts: Record<Ending, number> = {
    acknowledged: 0,
    rejected: 0,
    expired: 0,
    overflow: 0,
    deliveryLimit: 0,
    purged: 0,
    deleted: 0,
    damaged: 0,
  }

  queuesExpired = 0
  /** The messages that have left a queue after its deletion, because they were waiting for a dead-letter target. */
  afterDeletion = 0

  constructor(options: {
    readonly world: World
    readonly ledger: Ledger
    readonly checker: MirrorChecker
    readonly losses: Losses
    readonly routes: DeadLetterRoutes
    readonly truth: () => Metadata
  }) {
    this.#world = options.world
    this.#ledger = options.ledger
    this.#checker = options.checker
    this.#losses = options.losses
    this.#routes = options.routes
    this.#truth = options.truth
  }

  gone(
    node: SimNode,
    messageLog: MessageLog,
    local: PumpedQueue,
    index: LogIndex,
    position: Position,
    ending: Ending,
  ): void {
    this.counts[ending] += 1
    const queue = this.#ledger.queue(local.uid)
    const leader = local as LocalQueue // The only implementation.
    const handle = handleOf(leader)
    if (!this.#checker.hasObserved(handle, index)) this.#checker.observe(node, messageLog, handle, index, position)
    const copy =
      queue.byIndex.get(index) ?? this.#world.fail(`queue ${queue.name} has let go ${index}, which it had not`)
    this.#world.note('gone', node.id, queue.name, copy, index, ending)
    if (ending === 'deleted') return
    if (queue.isDeleted) this.afterDeletion += 1
    if (ending === 'damaged') this.#losses.lost(node, messageLog, queue, local, index, position)
    const entry = this.#ledger.entry(local.uid, copy)
    const isLeading = local.epoch === queue.record.epoch && !queue.isDeleted
    if (isLeading) this.#checkOnce(queue, entry, index, ending)
    this.#checkReason(queue, local, entry, index, ending)
    entry.mayBeGone = true
    queue.owed.delete(copy)
    const life = `${node.id}#${node.incarnation}`
    // The log of a stopping node may lack its last operations.
    if (isLeading && node.application !== undefined)
      queue.ends.set(index, { epoch: local.epoch, life, atMs: this.#world.nowMs, ending })
    if (isDead(ending) && (local.record.settings.deadLetterExchange !== undefined || isRetaining(local.record))) {
      this.#checkDeadLetters(node, queue, leader, entry, ending)
    }
  }

  /** The leader has deleted the queue because it was unused. */
  queueExpired(uid: QueueUid): void {
    const { name, usedMs, record } = this.#ledger.queue(uid)
    const expiresMs = record.settings.expiresMs ?? Number.POSITIVE_INFINITY
    this.queuesExpired += 1
    if (this.#world.nowMs + this.#world.clockSteps.since(usedMs) + 1 >= usedMs + expiresMs) return
    this.#world.fail(`queue ${name} has expired, and was used at ${usedMs} ms`)
  }

  #checkOnce(
    queue: QueueLedger,
    { copy, deadLetters, holders, indexes }: Entry,
    index: LogIndex,
    ending: Ending,
  ): void {
    const before = queue.ends.get(index)
    if (before !== undefined) {
      this.#world.fail(
        `queue ${queue.name}: ${copy} has ended ${before.ending} at ${before.atMs} ms, and now ${ending}`,
      )
    }
    if (holders > 1 || indexes.length > 1) return // The dead-lettered message may stem from another ending.
    if (ending === 'damaged') return // Corruption found during dead-lettering may be reported twice.
    for (const deadLetter of deadLetters) {
      const isTold = isDead(ending) && deadLetter === deadLetterOf(copy, { queue: queue.name, ending })
      if (!isTold) this.#world.fail(`queue ${queue.name}: ${copy} has ended ${ending}, and as ${deadLetter}`)
    }
  }

  #checkReason(queue: QueueLedger, local: PumpedQueue, entry: Entry, index: LogIndex, ending: Ending): void {
    const { nowMs } = this.#world
    const isRight = ((): boolean => {
      switch (ending) {
        case 'acknowledged':
          return entry.isAcknowledged
        case 'rejected':
          return entry.isRejected
        case 'expired':
          return nowMs + this.#world.clockSteps.since(entry.bornMs) + HANDOVER_MS * entry.holders >= entry.expiresFromMs
        case 'overflow':
          return isOverfull(queue, local)
        case 'deliveryLimit':
          return queue.hasHadDeliveryLimit
        case 'purged':
          return queue.purges > 0 || nowMs <= queue.purgedUntilMs || index <= queue.countedIndex
        case 'deleted':
          return true
        case 'damaged':
          return true // This was checked before.
        default:
          return ending satisfies never
      }
    })()
    if (isRight) return
    const { expiresFromMs } = entry
    this.#world.fail(
      `queue ${queue.name}: ${entry.copy} has ended ${ending} without a reason (not before ${expiresFromMs} ms)`,
    )
  }

  /** The original was removed, so the dead-lettered message must be safe in each target queue. */
  #checkDeadLetters(node: SimNode, queue: QueueLedger, leader: LocalQueue, entry: Entry, ending: DeadEnding): void {
    const { record } = leader
    const { name } = record
    const deadLetter = deadLetterOf(entry.copy, { queue: name, ending })
    this.#checker.scan()
    for (const { uid } of deadLetterTargets(record, this.#truth())) {
      const target = this.#ledger.queue(uid)
      if (target.isDeleted || goesRound(deadLetter, target.name)) continue
      const isOwed = this.#routes.isOwed(node, leader, entry, uid) || this.#hasAlwaysGone(queue, target, entry)
      // A replaced leader may have written to the deleted queue, and its successor to this one.
      const isReplaced = record.epoch !== queue.record.epoch
      if (isReplaced && this.#isRecreated(target) && !isOwed) continue
      const isStopping = node.application === undefined // No scan sees the event in which its queues close.
      if (target.entries.has(deadLetter) || (isStopping && target.record.leader === node.id)) {
        this.#ledger.confirm(uid, deadLetter)
        if (!isStopping) this.#checker.checkMessage(uid, deadLetter)
      } else if (isOwed) {
        this.#world.fail(`queue ${name} has let go ${entry.copy}, and ${deadLetter} is not in queue ${target.name}`)
      }
    }
  }

  /**
   * Whether the committed dead-letter route has been the same for as long as the message has existed. Unlike
   * `DeadLetterRoutes`, this also covers a target that the leader's node does not know yet.
   */
  #hasAlwaysGone(queue: QueueLedger, target: QueueLedger, { takenMs, bytes }: Entry): boolean {
    if (bytes > target.deadLetterBytesMax) return false
    // The writer may still route to a deleted queue of the same name, with which the message is then dropped.
    const declaredMs = target.declaredMs + (this.#isRecreated(target) ? KNOWN_MS : DECLARED_MS)
    return queue.deadLettersSinceMs + KNOWN_MS < takenMs && declaredMs < takenMs
  }

  #isRecreated(queue: QueueLedger): boolean {
    return [...this.#ledger.queues.values()].some((other) => other !== queue && other.name === queue.name)
  }
}

function isDead(ending: Ending): ending is DeadEnding {
  return ending !== 'acknowledged' && ending !== 'purged' && ending !== 'deleted' && ending !== 'damaged'
}

/**
 * This is exact if the message is removed at once. It ignores byte limits and messages that wait to be dead-lettered.
 */
function isOverfull(queue: QueueLedger, { record, machine }: PumpedQueue): boolean {
  const { messagesMax, messageBytesMax, deadLetterExchange, overflow } = record.settings
  const hasDeadLetters =
    deadLetterExchange !== undefined || isRetaining(record) || queue.deadLettersSinceMs !== Number.NEGATIVE_INFINITY
  const isExact = messagesMax !== undefined && messageBytesMax === undefined && !hasDeadLetters
  return isExact && overflow === 'drop-head'
    ? machine.readyCount + machine.delayed.size >= messagesMax
    : queue.hasHadLengthLimit
}
