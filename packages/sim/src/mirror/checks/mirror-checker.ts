/** Checks from outside that in-sync replicas hold every owed message, and that an index identifies one message. */
import { type LocalHandle, NOTES } from '@warren/broker'
import { type LogIndex, type NodeId, type Position, present, type QueueUid } from '@warren/kernel'
import { baseIndexOf, epochOfIndex, type Metadata, type QueueRecord } from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { World } from '../../world/world.ts'
import { copyAt, watchSyncs } from './contents.ts'
import type { Ledger } from './ledger.ts'
import { isDeadLetter } from './message-copy.ts'
import type { Entry, QueueLedger } from './queue-ledger.ts'

/** A queue on a node that leads it or believes that it does. The handle outlasts the queue's dormancy. */
type LeadingQueue = LocalHandle

export class MirrorChecker {
  readonly #world: World
  readonly #ledger: Ledger
  readonly #nodes: ReadonlyMap<NodeId, SimNode>
  readonly #truth: () => Metadata
  /** The last scanned index of each queue at each leader, and the queue's settings at that time. */
  readonly #scanned = new WeakMap<LeadingQueue, { lastIndex: number; record: QueueRecord }>()
  /** The index under which each leader has or had a message. */
  readonly #taken = new WeakMap<LeadingQueue, Map<string, number>>()
  /** Dead-lettered messages that a leader has enqueued. They are checked once the event is complete. */
  readonly #deadLetters: { readonly queue: QueueLedger; readonly deadLetter: Entry }[] = []
  /** The last message of each publisher at each leader. */
  readonly #last = new WeakMap<LeadingQueue, Map<string, number>>()
  readonly #isUnsynced = new WeakMap<MessageLog, (position: Position) => boolean>()

  constructor(world: World, ledger: Ledger, nodes: ReadonlyMap<NodeId, SimNode>, truth: () => Metadata) {
    this.#world = world
    this.#ledger = ledger
    this.#nodes = nodes
    this.#truth = truth
  }

  /** Records the indexes of new messages. It runs after each event. */
  scan(): void {
    for (const node of this.#nodes.values()) {
      const { host } = node
      // A stopping node stores and confirms its peers' publishes until its queues close.
      if (host === undefined || !host.directory.isOpen || !node.process.isAlive) continue
      const { messageLog } = host
      if (!this.#isUnsynced.has(messageLog)) this.#isUnsynced.set(messageLog, watchSyncs(messageLog))
      for (const queue of host.directory.localHandles()) this.#scanQueue(node, queue)
    }
    for (let deadLetter = this.#deadLetters.pop(); deadLetter !== undefined; deadLetter = this.#deadLetters.pop())
      this.#checkDeadLetter(deadLetter)
  }

  /** All owed messages of all queues. O(messages x replicas). */
  checkAll(): void {
    const leaders = new Map<string, NodeId>()
    for (const node of this.#nodes.values()) {
      const directory = node.application?.directory
      for (const { uid, epoch } of [...(directory?.localQueues() ?? []), ...(directory?.dormant.all() ?? [])]) {
        const other = leaders.get(`${uid} ${epoch}`)
        if (other !== undefined) this.#world.fail(`${other} and ${node.id} lead queue ${uid} in epoch ${epoch}`)
        leaders.set(`${uid} ${epoch}`, node.id)
      }
    }
    for (const queue of this.#ledger.queues.values()) this.checkQueue(queue.uid)
  }

  checkQueue(uid: QueueUid): void {
    const queue = this.#ledger.queue(uid)
    if (queue.isDeleted) return
    for (const member of this.#members(queue)) {
      for (const { copy, indexes } of queue.owed.values()) this.#checkOne(queue, member, copy, indexes)
    }
  }

  /** Checks a message that was just confirmed. */
  checkMessage(uid: QueueUid, id: string): void {
    const queue = this.#ledger.queue(uid)
    const owed = queue.owed.get(id)
    if (owed === undefined || queue.isDeleted) return
    for (const member of this.#members(queue)) {
      this.#checkOne(queue, member, id, owed.indexes)
      this.#checkContent(queue, member, id, owed.indexes)
      if (owed.isPersistent) this.#checkSynced(queue, member, id, owed.indexes)
    }
  }

  /** A mirror may have taken the content from its own node. Only messages in memory are read, because disks rot. */
  #checkContent(queue: QueueLedger, member: SimNode, id: string, indexes: readonly number[]): void {
    const { application } = member
    if (application === undefined) return
    for (const index of indexes) {
      const position = application.directory.replica(queue.uid)?.positionOf(index as LogIndex)
      if (position === undefined || !application.messageLog.isInMemory(position)) continue
      const copy = copyAt(application.messageLog, member.messageDisk, position)
      if (copy !== id)
        this.#world.fail(`${member.id} has ${copy} instead of ${id} in queue ${queue.name} (REFERENCE-1)`)
    }
  }

  #checkSynced(queue: QueueLedger, { id: node, application }: SimNode, id: string, indexes: readonly number[]): void {
    const handle = application?.directory.localHandle(queue.uid)
    const copy = handle?.queue ?? handle?.dormant ?? application?.directory.replica(queue.uid)
    const isUnsynced = application && this.#isUnsynced.get(application.messageLog)
    const positions = indexes.flatMap((index) => copy?.positionOf(index as LogIndex) ?? [])
    if (isUnsynced !== undefined && positions.length > 0 && positions.every(isUnsynced))
      this.#world.fail(`${node} is in sync in queue ${queue.name}, and had not synced ${id} at its confirm (REPLICA-1)`)
  }

  #checkOne(queue: QueueLedger, member: SimNode, id: string, indexes: readonly number[]): void {
    const directory = member.application?.directory
    // A stopping node enqueued this dead-lettered message, perhaps again. Its index is known once that node leads
    // again.
    const isOpen = (directory?.localHandle(queue.uid) ?? directory?.replica(queue.uid)) !== undefined
    if (isDeadLetter(id) && (indexes.length === 0 || !isOpen)) return
    if (indexes.some((index) => directory?.holds(queue.uid, index as LogIndex) === true)) return
    const { leader, epoch, syncSet } = queue.record
    this.#world.fail(
      `${member.id} is in sync in queue ${queue.name} and lacks ${id} at ${indexes.join(' ')}; ${leader} leads in epoch ${epoch}, in sync ${syncSet.join(' ')}`,
    )
  }

  /** The members of the committed sync set that run as their recorded incarnation. */
  #members(queue: QueueLedger): readonly SimNode[] {
    const members: SimNode[] = []
    for (const id of queue.record.syncSet) {
      const node = this.#nodes.get(id)
      const record = this.#truth().member(id)
      if (node?.application === undefined || record?.running !== true) continue
      if (record.incarnation === node.incarnation) members.push(node)
    }
    return members
  }

  #scanQueue(node: SimNode, queue: LeadingQueue): void {
    const { lastIndex, record } = present(queue.queue ?? queue.dormant)
    const known = this.#scanned.get(queue)
    if (known === undefined) {
      queue.queue?.forEachStored(0, (index) => this.#observe(node, queue, index))
      queue.dormant?.forEachMessage((index) => this.#observe(node, queue, index))
      this.#scanned.set(queue, { lastIndex, record })
      return
    }
    if (known.lastIndex !== lastIndex) {
      const from = Math.max(known.lastIndex + 1, lastIndex - 4096)
      known.lastIndex = lastIndex
      for (let index = from; index <= lastIndex; index += 1) this.#observe(node, queue, index)
    }
    known.record = record
  }

  #observe(node: SimNode, queue: LeadingQueue, index: number): void {
    const position = (queue.queue ?? queue.dormant)?.positionOf(index as LogIndex)
    if (position === undefined || node.host === undefined) return
    const copy = this.observe(node, node.host.messageLog, queue, index, position)
    const isRepetition = this.#ledger.queue(queue.uid).restoredRepetitions.has(index)
    if (copy !== undefined && !isDeadLetter(copy) && !isRepetition) this.#checkOrder(node.id, queue, copy)
  }

  /** Whether that leader was seen to have the message. */
  hasObserved(queue: LeadingQueue, index: number): boolean {
    const copy = this.#ledger.queue(queue.uid).byIndex.get(index)
    return copy !== undefined && this.#taken.get(queue)?.has(copy) === true
  }

  /**
   * Records that the leader has the message or is about to remove it. Returns the message if it is new at this leader.
   */
  observe(
    { id: node, messageDisk: disk }: SimNode,
    messageLog: MessageLog,
    queue: LeadingQueue,
    index: number,
    position: Position,
  ): string | undefined {
    const taken = mapOf(this.#taken, queue)
    const copy = copyAt(messageLog, disk, position)
    const before = taken.get(copy) ?? index
    const known = this.#ledger.queue(queue.uid)
    const entry = this.#ledger.entry(queue.uid, copy)
    // A leader that has not yet learned of its replacement, or of the queue's deletion, may enqueue anything.
    const isLeading = queue.record.epoch === known.record.epoch && !known.isDeleted
    const isNew = !known.taken.has(index)
    if (isDeadLetter(copy)) {
      // An earlier leader enqueued it unobserved, as it stopped. That leader change has disturbed the message too.
      if (isLeading && entry.indexes.length === 0 && index < baseIndexOf(queue.record)) entry.disturbances -= 1
      if (isNew && isLeading) this.#deadLetters.push({ queue: known, deadLetter: entry })
    } else {
      // An operator may have discarded the message together with its deduplication id.
      if (entry.isConfirmed && isLeading && isNew && !entry.isExcused) {
        this.#world.fail(`${node} has taken ${copy} into queue ${queue.uid} at ${index} after it was confirmed`)
      }
      const [, , firstEpoch = 0] = queue.queue?.notes.get(NOTES.siteChange)?.split(' ').map(Number) ?? []
      const isRestored = epochOfIndex(queue.record, index) < firstEpoch
      if (isRestored && !isNew && entry.indexes.some((other) => other > index)) known.restoredRepetitions.add(index)
      if (before !== index && !known.restoredRepetitions.has(Math.min(before, index))) {
        this.#world.fail(`${node} has taken ${copy} into queue ${queue.uid} twice, at ${before} and ${index}`)
      }
    }
    this.#ledger.observed(queue.uid, index, copy)
    known.taken.add(index)
    if (taken.has(copy) && before === index) return undefined
    taken.set(copy, index)
    entry.holders += 1
    // An earlier leader enqueued the message in the event in which it stopped, so no scan has counted that leader.
    if (isNew && index < baseIndexOf(queue.record)) entry.holders += 1
    if (isNew) this.#take(queue, entry)
    return copy
  }

  /** Enqueuing fixes the message's TTL. */
  #take(queue: LeadingQueue, entry: Entry): void {
    const { record } = queue
    const { shortestTtlMs } = this.#ledger.queue(queue.uid)
    // A change in this event may have come before or after the message.
    const isSteady = this.#scanned.get(queue)?.record === record
    const { nowMs, ran } = this.#world
    if (entry.takenAt === Number.POSITIVE_INFINITY) {
      entry.takenAt = ran
      entry.takenMs = nowMs
    }
    const ttlMs = Math.min(entry.ttlMs, record.settings.messageTtlMs ?? Number.POSITIVE_INFINITY)
    const leastMs = isSteady ? ttlMs : Math.min(entry.ttlMs, shortestTtlMs)
    entry.expiresFromMs = Math.min(entry.expiresFromMs, entry.bornMs + leastMs)
    entry.expiresByMs = Math.max(entry.expiresByMs, nowMs + ttlMs)
  }

  /**
   * Bounds the duplicates of at-least-once dead-lettering. Each leader that had a message may dead-letter it once, and
   * again whenever the target may have failed to confirm because its leader changed or its leader's lanes broke.
   */
  #checkDeadLetter({ queue, deadLetter }: { readonly queue: QueueLedger; readonly deadLetter: Entry }): void {
    const told = this.#ledger.toldOf(deadLetter.copy)
    const writers = told.reduce((count, { entry }) => count + Math.max(entry.holders, 1), 0)
    deadLetter.takings += 1
    if (deadLetter.takings > writers + queue.disturbances - deadLetter.disturbances) {
      this.#world.fail(
        `queue ${queue.name} has taken the letter ${deadLetter.copy} ${deadLetter.takings} times from ${writers}`,
      )
    }
    const [only] = told
    // With several candidates, this may be the wrong one.
    if (told.length === 1) only?.entry.deadLetters.add(deadLetter.copy)
  }

  /** Checks that each leader enqueues each publisher's messages in publish order, from its first scan on. */
  #checkOrder(node: NodeId, queue: LeadingQueue, id: string): void {
    const at = id.lastIndexOf(':')
    const publisher = id.slice(0, at)
    const sequence = Number(id.slice(at + 1))
    const last = mapOf(this.#last, queue).get(publisher) ?? 0
    if (sequence <= last) this.#world.fail(`${node} has taken ${id} into queue ${queue.uid} after ${publisher}:${last}`)
    mapOf(this.#last, queue).set(publisher, sequence)
  }
}

function mapOf(maps: WeakMap<LeadingQueue, Map<string, number>>, queue: LeadingQueue): Map<string, number> {
  let map = maps.get(queue)
  if (map === undefined) {
    map = new Map()
    maps.set(queue, map)
  }
  return map
}
