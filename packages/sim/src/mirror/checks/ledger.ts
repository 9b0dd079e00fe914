/**
 * Records the clients' operations and confirms, and derives which messages the queues must hold.
 *
 * A confirmed copy is *owed* until a leader removes it for a valid reason (endings.ts), or until it is excused. A
 * transient copy is excused if all in-sync replicas that had it in memory were down at once. A dead-lettered message
 * counts as confirmed once its original is removed.
 */

import type { NodeId, QueueUid } from '@warren/kernel'
import { completeReplicas, epochOfIndex, type QueueRecord } from '@warren/model'
import type { FailureHistory } from '../../checkers/failure-history.ts'
import type { World } from '../../world/world.ts'
import { deathOf, isDeadLetter } from './message-copy.ts'
import { type Entry, type MessageFacts, QueueLedger } from './queue-ledger.ts'

/** A leader that fails within this time may lose its record of removing a message. */
const ENDED_MS = 500
/** The same while a node is slow or unreachable. */
const DELAYED_ENDED_MS = 7_000

interface CommittedBy {
  /** A member was removed, so the sync set may have no member left. */
  readonly isForced: boolean
  readonly joined: NodeId | undefined
  /** The replica whose log was found to be ahead of a complete one's. It must have every confirmed message (YIELD-1). */
  readonly ahead?: NodeId | undefined
}

export class Ledger {
  readonly queues = new Map<QueueUid, QueueLedger>()
  confirmed = 0
  deadLetters = 0
  failed = 0
  delivered = 0
  excused = 0
  /** Messages are published repeatedly, so an unconfirmed one may be delivered as new again by a later leader. */
  isRepeating = false
  readonly #world: World
  readonly #failures: FailureHistory
  readonly #leaders = new Map<string, NodeId>()
  /** The incarnation of a node that runs as the recorded incarnation. Undefined for other nodes. */
  readonly #memoryOf: (node: NodeId) => number | undefined

  constructor(world: World, failures: FailureHistory, memoryOf: (node: NodeId) => number | undefined) {
    this.#world = world
    this.#failures = failures
    this.#memoryOf = memoryOf
  }

  queue(uid: QueueUid): QueueLedger {
    const queue = this.queues.get(uid)
    if (queue === undefined) return this.#world.fail(`queue ${uid} is unknown to its clients`)
    return queue
  }

  /** Records a committed change of a queue. Each epoch has one leader, which was in sync or has just `joined`. */
  committed(record: QueueRecord, { isForced, joined, ahead }: CommittedBy): void {
    const key = `${record.uid} ${record.epoch}`
    const leader = this.#leaders.get(key)
    if (leader !== undefined && leader !== record.leader) {
      this.#world.fail(`${leader} and ${record.leader} lead queue ${record.name} in epoch ${record.epoch}`)
    }
    this.#leaders.set(key, record.leader)
    const known = this.queues.get(record.uid)
    const queue = known ?? new QueueLedger(record, this.#world.nowMs)
    const before = known === undefined ? [] : queue.record.syncSet
    if (
      before.length > 0 &&
      !completeReplicas(queue.record).includes(record.leader) &&
      record.leader !== (joined ?? ahead)
    ) {
      if (!isForced) this.#world.fail(`${record.leader} leads queue ${record.name}, and was not in sync`)
      this.#forfeit(queue)
    }
    if (queue.record.epoch !== record.epoch) this.#forgetEnded(queue, isForced)
    queue.update(record, this.#world.nowMs)
    this.queues.set(record.uid, queue)
    if (!before.includes(record.leader) && record.leader !== joined) this.#promotedFromDisk(queue)
    for (const node of queue.intact.keys()) if (!record.syncSet.includes(node)) queue.intact.delete(node)
    for (const node of record.syncSet) if (!before.includes(node)) this.#join(queue, node)
    this.#consider(queue)
  }

  deleted(uid: QueueUid): void {
    const queue = this.queues.get(uid)
    if (queue === undefined) return
    queue.isDeleted = true
    queue.owed.clear()
  }

  /** The node has lost its memory. */
  forgot(node: NodeId): void {
    for (const queue of this.queues.values()) {
      if (queue.record.leader === node) {
        this.#forgetEnded(queue)
        queue.leaderChanges += 1
      }
      queue.intact.delete(node)
      this.#consider(queue)
    }
    this.laneBroke(node)
  }

  /** Publishes to queues led by that node may stay unanswered and be resent. */
  laneBroke(node: NodeId): void {
    for (const queue of this.queues.values()) if (queue.record.leader === node) queue.disturbances += 1
  }

  /** After a membership change, a leader without mirrors counts as intact again. */
  recovered(): void {
    for (const queue of this.queues.values()) if (queue.intact.size === 0) this.#join(queue, queue.record.leader)
  }

  published(uid: QueueUid, copy: string, facts: MessageFacts): void {
    const queue = this.queue(uid)
    // Otherwise this is a repeated publish.
    if (!queue.entries.has(copy)) this.#add(queue, copy, facts, this.#world.nowMs)
  }

  /** Finds a copy that was published to the queue, or dead-lettered to it from another queue. */
  entry(uid: QueueUid, copy: string): Entry {
    const queue = this.queue(uid)
    const entry = queue.entries.get(copy) ?? this.#addDeadLetter(queue, copy)
    return entry ?? this.#world.fail(`queue ${queue.name} has ${copy}, which was never published to it`)
  }

  /** The possible originals of a dead-lettered message. Names repeat only after a redeclaration or a leader change. */
  toldOf(deadLetter: string): readonly { readonly queue: QueueLedger; readonly entry: Entry }[] {
    const death = deathOf(deadLetter)
    const found: { readonly queue: QueueLedger; readonly entry: Entry }[] = []
    for (const queue of this.queues.values()) {
      if (queue.name !== death.queue) continue
      for (const copy of death.copies) {
        const entry = queue.entries.get(copy)
        if (entry !== undefined) found.push({ queue, entry })
      }
    }
    return found
  }

  /** The publisher has received the confirm, or the original of a dead-lettered message was removed. */
  confirm(uid: QueueUid, copy: string): void {
    const queue = this.queue(uid)
    const entry = this.entry(uid, copy)
    if (isDeadLetter(copy)) this.deadLetters += 1
    else this.confirmed += 1
    // The message was lost unconfirmed, but its dead-lettered copy came back with the id, so this publish is a
    // duplicate.
    if (this.isRepeating && !isDeadLetter(copy) && hasReturned(queue, entry)) return
    entry.isConfirmed = true
    // One of several queues may have enqueued it long before the confirm.
    const mustSurvive =
      (entry.isPersistent && !entry.isExcused) || (queue.intact.size > 0 && entry.losses === queue.losses)
    if (!entry.mayBeGone && !queue.isDeleted && mustSurvive) queue.owed.set(copy, entry)
  }

  /** A leader has the copy under that index, or has delivered it. */
  observed(uid: QueueUid, index: number, copy: string): Entry {
    const queue = this.queue(uid)
    const entry = this.entry(uid, copy)
    const known = queue.byIndex.get(index)
    if (known !== undefined && known !== copy) {
      this.#world.fail(`queue ${queue.name}: index ${index} names ${known} and ${copy}`)
    }
    queue.byIndex.set(index, copy)
    if (entry.indexes.includes(index)) return entry
    entry.indexes.push(index)
    // It first reached a quorum queue, which has since become a classic queue and enqueued it again for the confirm.
    if (entry.indexes.length > 1 && !entry.isConfirmed && !queue.keepsAll) entry.isPersistent &&= entry.isSentPersistent
    return entry
  }

  /**
   * Records a delivery. A repeated delivery must have `redelivered` set, except from a stale leader. A message that was
   * dead-lettered twice counts as two.
   */
  given(uid: QueueUid, index: number, copy: string, redelivered: boolean): Entry {
    const entry = this.observed(uid, index, copy)
    this.delivered += 1
    // `MirrorChecker` fails the run if the second copy is stored after the confirm.
    const { leaderChanges, record } = this.queue(uid)
    const hasOtherLeader =
      entry.leaderChanges !== leaderChanges || epochOfIndex(record, entry.givenFrom) !== epochOfIndex(record, index)
    const mayBeStoredAgain = isDeadLetter(copy) || (this.isRepeating && hasOtherLeader)
    const hasBeenGiven = entry.givenAsNew === index || (entry.givenFrom < index && !mayBeStoredAgain)
    if (!redelivered && hasBeenGiven) {
      this.#world.fail(`queue ${this.queue(uid).name}: ${copy} is given out again, as new`)
    }
    entry.givenFrom = Math.min(entry.givenFrom, index)
    if (!redelivered) entry.givenAsNew = index
    return entry
  }

  /** Records a use of the queue. A use through a leader that has been replaced does not count. */
  used({ uid, epoch }: QueueRecord, atMs: number): void {
    const queue = this.queue(uid)
    if (queue.record.epoch === epoch) queue.usedMs = Math.max(queue.usedMs, atMs)
  }

  /** A client purges. */
  purging(uid: QueueUid): void {
    this.queue(uid).purges += 1
  }

  /** A purge was answered or has failed. It may still take effect until `untilMs`. */
  purged(uid: QueueUid, untilMs: number): void {
    const queue = this.queue(uid)
    queue.purges -= 1
    queue.purgedUntilMs = Math.max(queue.purgedUntilMs, untilMs)
  }

  /** Returns undefined if the original was in no queue. */
  #addDeadLetter(queue: QueueLedger, copy: string): Entry | undefined {
    if (!isDeadLetter(copy)) return undefined
    const told = this.toldOf(copy)[0]?.entry ?? this.#toldJustNow(copy)
    if (told === undefined) return undefined
    // A dead-lettered message has no TTL of its own.
    const { isSentPersistent: isPersistent, bytes, priority, takenMs } = told
    return this.#add(queue, copy, { bytes, isPersistent, priority, ttlMs: Number.POSITIVE_INFINITY }, takenMs)
  }

  /** The original may itself be a dead-lettered message that came and went between two scans. */
  #toldJustNow(deadLetter: string): Entry | undefined {
    const { queue: name, copies } = deathOf(deadLetter)
    const queue = [...this.queues.values()].findLast((each) => each.name === name)
    if (queue === undefined) return undefined
    for (const copy of copies) {
      const entry = this.#addDeadLetter(queue, copy)
      if (entry !== undefined) return entry
    }
    return undefined
  }

  #add(queue: QueueLedger, copy: string, facts: MessageFacts, bornMs: number): Entry {
    const entry: Entry = {
      copy,
      bornMs,
      bytes: facts.bytes,
      priority: facts.priority,
      ttlMs: facts.ttlMs,
      isSentPersistent: facts.isPersistent,
      isPersistent: queue.keepsAll || (facts.isPersistent && queue.isDurable),
      indexes: [],
      deadLetters: new Set<string>(),
      holders: 0,
      takenAt: Number.POSITIVE_INFINITY,
      takenMs: bornMs,
      expiresFromMs: Number.POSITIVE_INFINITY,
      expiresByMs: 0,
      givenFrom: Number.POSITIVE_INFINITY,
      givenAsNew: 0,
      isConfirmed: false,
      isAcknowledged: false,
      isRejected: false,
      mayBeGone: false,
      isExcused: false,
      losses: queue.losses,
      leaderChanges: queue.leaderChanges,
      takings: 0,
      disturbances: queue.disturbances,
    }
    queue.entries.set(copy, entry)
    return entry
  }

  /** The operator has discarded the only copy. */
  #forfeit(queue: QueueLedger): void {
    this.excused += queue.owed.size
    queue.losses += 1
    for (const entry of queue.entries.values()) entry.isExcused = true
    queue.owed.clear()
    queue.intact.clear()
  }

  /** `isForced`: the next leader may have been out of sync. */
  #forgetEnded(queue: QueueLedger, isForced = false): void {
    for (const [index, { atMs }] of queue.ends) {
      const mayBeDelayed = isForced || this.#failures.mayDelay(atMs, atMs + ENDED_MS)
      if (atMs > this.#world.nowMs - (mayBeDelayed ? DELAYED_ENDED_MS : ENDED_MS)) queue.ends.delete(index)
    }
  }

  #join(queue: QueueLedger, node: NodeId): void {
    const memory = this.#memoryOf(node)
    if (memory !== undefined && queue.record.syncSet.includes(node)) queue.intact.set(node, memory)
  }

  /**
   * A restarted member of the last majority leads without having synchronised (quorum.ts, QUORUM-3). It lacks the
   * transient messages from before a conversion to a quorum queue. They are excused only if every replica that had them
   * is down.
   */
  #promotedFromDisk(queue: QueueLedger): void {
    const holders = [...queue.intact.keys()]
    if (holders.length === 0 || holders.some((node) => this.#memoryOf(node) !== undefined)) return
    queue.intact.clear()
    this.#consider(queue)
  }

  /** Excuses the transient messages if no in-sync replica has kept its memory. */
  #consider(queue: QueueLedger): void {
    if (queue.intact.size > 0) return
    queue.losses += 1
    for (const entry of [...queue.owed.values()]) {
      if (entry.isPersistent) continue
      entry.isExcused = true
      this.excused += 1
      queue.owed.delete(entry.copy)
    }
    this.#join(queue, queue.record.leader)
  }
}

/** The message has died in the queue and come back to it as a dead letter. */
function hasReturned({ entries, name }: QueueLedger, { copy, isConfirmed }: Entry): boolean {
  if (isConfirmed) return false
  for (const other of entries.keys()) if (other.startsWith(`${copy} `) && other.includes(` ${name}.`)) return true
  return false
}
