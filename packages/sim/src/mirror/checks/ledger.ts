/**
 * What clients did and were told, and what must therefore be in the queues.
 *
 * A copy that was confirmed is *owed* from then on, until a leader lets it go for a reason that it has (endings.ts), or until it is excused:
 * it was transient, and everybody in step who had it in memory was down at once. A dead letter is confirmed when what it tells of is let go.
 */
import type { NodeId, QueueUid } from '@warren/kernel'
import { faithfulReplicas, type QueueRecord } from '@warren/model'
import type { World } from '../../world/world.ts'
import { deathOf, isLetter } from './message-copy.ts'
import { type Entry, type MessageFacts, QueueLedger } from './queue-ledger.ts'

/** Until then a leader that fails may take with it what it knew of messages that it has let go. */
const ENDED_MS = 7_000

export interface CommittedBy {
  /** A member was taken out: nobody of the set may be left. */
  readonly isForced: boolean
  readonly joined: NodeId | undefined
}

export class Ledger {
  readonly queues = new Map<QueueUid, QueueLedger>()
  confirmed = 0
  letters = 0
  failed = 0
  delivered = 0
  excused = 0
  /** Messages are published again: one that nobody had confirmed may come as new once more. */
  isRepeating = false
  readonly #world: World
  readonly #leaders = new Map<string, NodeId>()
  /** The incarnation of a node that runs now and is the one recorded; undefined for others. */
  readonly #memoryOf: (node: NodeId) => number | undefined

  constructor(world: World, memoryOf: (node: NodeId) => number | undefined) {
    this.#world = world
    this.#memoryOf = memoryOf
  }

  queue(uid: QueueUid): QueueLedger {
    const queue = this.queues.get(uid)
    if (queue === undefined) return this.#world.fail(`queue ${uid} is unknown to its clients`)
    return queue
  }

  /** The truth about a queue has changed: one leader an epoch, which was in step (or is `joined` just now), and who is in step. */
  committed(record: QueueRecord, { isForced, joined }: CommittedBy): void {
    const key = `${record.uid} ${record.epoch}`
    const leader = this.#leaders.get(key)
    if (leader !== undefined && leader !== record.leader) {
      this.#world.fail(`${leader} and ${record.leader} lead queue ${record.name} in epoch ${record.epoch}`)
    }
    this.#leaders.set(key, record.leader)
    const known = this.queues.get(record.uid)
    const queue = known ?? new QueueLedger(record, this.#world.nowMs)
    const before = known === undefined ? [] : queue.record.syncSet
    if (before.length > 0 && !faithfulReplicas(queue.record).includes(record.leader) && record.leader !== joined) {
      if (!isForced) this.#world.fail(`${record.leader} leads queue ${record.name}, and was not in step`)
      this.#forfeit(queue)
    }
    if (queue.record.epoch !== record.epoch) this.#forgetEnded(queue)
    queue.update(record, this.#world.nowMs)
    this.queues.set(record.uid, queue)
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

  /** The node's memory is gone. */
  forgot(node: NodeId): void {
    for (const queue of this.queues.values()) {
      if (queue.record.leader === node) this.#forgetEnded(queue)
      queue.intact.delete(node)
      this.#consider(queue)
    }
    this.laneBroke(node)
  }

  /** Who publishes to queues that lead there may have no answer, and publish anew. */
  laneBroke(node: NodeId): void {
    for (const queue of this.queues.values()) if (queue.record.leader === node) queue.disturbances += 1
  }

  /** Nodes have come or gone: whoever leads alone is intact again. */
  recovered(): void {
    for (const queue of this.queues.values()) if (queue.intact.size === 0) this.#join(queue, queue.record.leader)
  }

  published(uid: QueueUid, copy: string, facts: MessageFacts): void {
    const queue = this.queue(uid)
    if (!queue.entries.has(copy)) this.#add(queue, copy, facts, this.#world.nowMs) // Else it is published again.
  }

  /** What was published to the queue under that name, or is a dead letter of something that was in another one. */
  entry(uid: QueueUid, copy: string): Entry {
    const queue = this.queue(uid)
    const entry = queue.entries.get(copy) ?? this.#addLetter(queue, copy)
    return entry ?? this.#world.fail(`queue ${queue.name} has ${copy}, which nobody published to it`)
  }

  /** The copies that a letter may tell of: several of one name only if their queue was declared anew, or had one of them from two leaders. */
  toldOf(letter: string): readonly { readonly queue: QueueLedger; readonly entry: Entry }[] {
    const death = deathOf(letter)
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

  /** Whoever published it has been told, or what it tells of has been let go. */
  confirm(uid: QueueUid, copy: string): void {
    const queue = this.queue(uid)
    const entry = this.entry(uid, copy)
    if (isLetter(copy)) this.letters += 1
    else this.confirmed += 1
    // The message was lost unconfirmed, but its dead letter came back and took the id: this publish is its duplicate.
    if (this.isRepeating && !isLetter(copy) && hasReturned(queue, entry)) return
    entry.isConfirmed = true
    // Of several queues one may have taken it long before it was confirmed.
    const isKept = (entry.isPersistent && !entry.isExcused) || (queue.intact.size > 0 && entry.losses === queue.losses)
    if (!entry.mayBeGone && !queue.isDeleted && isKept) queue.owed.set(copy, entry)
  }

  /** A leader has it under that index; or somebody was given it. */
  seen(uid: QueueUid, index: number, copy: string): Entry {
    const queue = this.queue(uid)
    const entry = this.entry(uid, copy)
    const known = queue.byIndex.get(index)
    if (known !== undefined && known !== copy) {
      this.#world.fail(`queue ${queue.name}: index ${index} names ${known} and ${copy}`)
    }
    queue.byIndex.set(index, copy)
    if (entry.indexes.includes(index)) return entry
    entry.indexes.push(index)
    // It came to a quorum queue first, and is taken anew by the classic one that this has become: that is what will be confirmed.
    if (entry.indexes.length > 1 && !entry.isConfirmed && !queue.keepsAll) entry.isPersistent &&= entry.isSentPersistent
    return entry
  }

  /**
   * A client is given it. Whoever had it before can tell by the mark; only a leader that has yet to hear that another one leads may give
   * as new what that one has given out already, and a letter that came twice is two messages. `mayForget`: nobody may know of it later.
   */
  given(uid: QueueUid, index: number, copy: string, redelivered: boolean, mayForget: boolean): Entry {
    const entry = this.seen(uid, index, copy)
    this.delivered += 1
    const hasBeenGiven = entry.givenAsNew === index || (entry.givenFrom < index && !isLetter(copy) && !this.isRepeating)
    if (!redelivered && hasBeenGiven) {
      this.#world.fail(`queue ${this.queue(uid).name}: ${copy} is given out again, as new`)
    }
    if (mayForget) return entry
    entry.givenFrom = Math.min(entry.givenFrom, index)
    if (!redelivered) entry.givenAsNew = index
    return entry
  }

  /** Somebody has used the queue, then or later, by the leader that he knows of: one that has been replaced does not count. */
  used({ uid, epoch }: QueueRecord, atMs: number): void {
    const queue = this.queue(uid)
    if (queue.record.epoch === epoch) queue.usedMs = Math.max(queue.usedMs, atMs)
  }

  /** A client purges. */
  purging(uid: QueueUid): void {
    this.queue(uid).purges += 1
  }

  /** A purge has an answer, or will have none; it may go on until then. */
  purged(uid: QueueUid, untilMs: number): void {
    const queue = this.queue(uid)
    queue.purges -= 1
    queue.purgedUntilMs = Math.max(queue.purgedUntilMs, untilMs)
  }

  /** Undefined for one that nobody can have written: it tells of something that was in no queue. */
  #addLetter(queue: QueueLedger, copy: string): Entry | undefined {
    if (!isLetter(copy)) return undefined
    const told = this.toldOf(copy)[0]?.entry ?? this.#toldJustNow(copy)
    if (told === undefined) return undefined
    // A letter has no time to live of its own.
    const { isSentPersistent: isPersistent, bytes, priority, takenMs } = told
    return this.#add(queue, copy, { bytes, isPersistent, priority, ttlMs: Number.POSITIVE_INFINITY }, takenMs)
  }

  /** Another letter, which has come and gone while nobody looked. */
  #toldJustNow(letter: string): Entry | undefined {
    const { queue: name, copies } = deathOf(letter)
    const queue = [...this.queues.values()].findLast((each) => each.name === name)
    if (queue === undefined) return undefined
    for (const copy of copies) {
      const entry = this.#addLetter(queue, copy)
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
      letters: new Set<string>(),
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
      takings: 0,
      disturbances: queue.disturbances,
    }
    queue.entries.set(copy, entry)
    return entry
  }

  /** The only copy was given up by the operator. */
  #forfeit(queue: QueueLedger): void {
    this.excused += queue.owed.size
    queue.losses += 1
    for (const entry of queue.entries.values()) entry.isExcused = true
    queue.owed.clear()
    queue.intact.clear()
  }

  #forgetEnded(queue: QueueLedger): void {
    for (const [index, { atMs }] of queue.ends) if (atMs > this.#world.nowMs - ENDED_MS) queue.ends.delete(index)
  }

  #join(queue: QueueLedger, node: NodeId): void {
    const memory = this.#memoryOf(node)
    if (memory !== undefined && queue.record.syncSet.includes(node)) queue.intact.set(node, memory)
  }

  /** Nobody in step has kept all: what was in memory only is excused. */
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
