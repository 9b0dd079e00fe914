/** What holds at every moment, looked at from outside: who is in step holds what is owed, and an index names one message. */
import type { LocalQueue } from '@warren/broker'
import type { LogIndex, NodeId, Position, QueueUid } from '@warren/kernel'
import type { Metadata, QueueRecord } from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { MirrorNode } from '../../cluster/mirror-node.ts'
import type { World } from '../../world/world.ts'
import { copyAt } from './contents.ts'
import type { Ledger } from './ledger.ts'
import { isLetter } from './message-copy.ts'
import type { Entry, QueueLedger } from './queue-ledger.ts'

/** A queue on a node that leads it, or thinks so. */
type LeadingQueue = Pick<LocalQueue, 'uid' | 'epoch' | 'record'>

export class MirrorChecker {
  readonly #world: World
  readonly #ledger: Ledger
  readonly #nodes: ReadonlyMap<NodeId, MirrorNode>
  readonly #truth: () => Metadata
  /** The last index that was looked at, of each queue at each leader, and what the queue was told then. */
  readonly #scanned = new WeakMap<LeadingQueue, { lastIndex: number; record: QueueRecord }>()
  /** Under which index each leader has, or had, a message. */
  readonly #taken = new WeakMap<LeadingQueue, Map<string, number>>()
  /** That a leader has taken in; to be looked at once all that has happened is known. */
  readonly #letters: { readonly queue: QueueLedger; readonly letter: Entry }[] = []
  /** The last of each publisher's messages at each leader. */
  readonly #last = new WeakMap<LeadingQueue, Map<string, number>>()

  constructor(world: World, ledger: Ledger, nodes: ReadonlyMap<NodeId, MirrorNode>, truth: () => Metadata) {
    this.#world = world
    this.#ledger = ledger
    this.#nodes = nodes
    this.#truth = truth
  }

  /** After each event: which message has which index. */
  scan(): void {
    for (const node of this.#nodes.values()) {
      const { application } = node
      if (application === undefined) continue
      for (const queue of application.directory.localQueues()) this.#scanQueue(node, queue)
    }
    for (let letter = this.#letters.pop(); letter !== undefined; letter = this.#letters.pop()) this.#checkLetter(letter)
  }

  /** All owed messages of all queues. O(messages x replicas). */
  checkAll(): void {
    const leaders = new Map<string, NodeId>()
    for (const node of this.#nodes.values()) {
      for (const { uid, epoch } of node.application?.directory.localQueues() ?? []) {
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

  /** Just confirmed. */
  checkMessage(uid: QueueUid, id: string): void {
    const queue = this.#ledger.queue(uid)
    const owed = queue.owed.get(id)
    if (owed === undefined || queue.isDeleted) return
    for (const member of this.#members(queue)) this.#checkOne(queue, member, id, owed.indexes)
  }

  #checkOne(queue: QueueLedger, member: MirrorNode, id: string, indexes: readonly number[]): void {
    const directory = member.application?.directory
    // A letter that a node took in while it stopped, perhaps for the second time: under which index will be seen when it leads again.
    const isOpen = (directory?.localQueue(queue.uid) ?? directory?.replica(queue.uid)) !== undefined
    if (isLetter(id) && (indexes.length === 0 || !isOpen)) return
    if (indexes.some((index) => directory?.holds(queue.uid, index as LogIndex) === true)) return
    const { leader, epoch, syncSet } = queue.record
    this.#world.fail(
      `${member.id} is in step in queue ${queue.name} and lacks ${id} at ${indexes.join(' ')}; ${leader} leads in epoch ${epoch}, in step ${syncSet.join(' ')}`,
    )
  }

  /** Who is in step by the truth, runs, and is the incarnation that is recorded. */
  #members(queue: QueueLedger): readonly MirrorNode[] {
    const members: MirrorNode[] = []
    for (const id of queue.record.syncSet) {
      const node = this.#nodes.get(id)
      const record = this.#truth().member(id)
      if (node?.application === undefined || record?.running !== true) continue
      if (record.incarnation === node.incarnation) members.push(node)
    }
    return members
  }

  #scanQueue(node: MirrorNode, queue: LocalQueue): void {
    const { lastIndex, record } = queue
    const known = this.#scanned.get(queue)
    if (known === undefined) {
      queue.forEachHeld(0, (index) => this.#look(node, queue, index))
      this.#scanned.set(queue, { lastIndex, record })
      return
    }
    if (known.lastIndex !== lastIndex) {
      const from = Math.max(known.lastIndex + 1, lastIndex - 4096)
      known.lastIndex = lastIndex
      for (let index = from; index <= lastIndex; index += 1) this.#look(node, queue, index)
    }
    known.record = record
  }

  #look(node: MirrorNode, queue: LocalQueue, index: number): void {
    const position = queue.positionOf(index as LogIndex)
    if (position === undefined || node.application === undefined) return
    const copy = this.look(node, node.application.messageLog, queue, index, position)
    if (copy !== undefined && !isLetter(copy)) this.#checkOrder(node.id, queue, copy)
  }

  /** A full disk takes no notes of what is given out, and nobody waits for them (delivery-notes.ts, D5). */
  mayForget(): boolean {
    for (const { application } of this.#nodes.values()) if (application?.messageLog.lacksRoom === true) return true
    return false
  }

  /** Whether that leader was seen to have the message. */
  hasLookedAt(queue: LeadingQueue, index: number): boolean {
    const copy = this.#ledger.queue(queue.uid).byIndex.get(index)
    return copy !== undefined && this.#taken.get(queue)?.has(copy) === true
  }

  /** The leader has that message, or is about to let it go. Returns which, if it is new at this leader. */
  look(
    { id: node, disk }: MirrorNode,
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
    // A leader that does not know yet that it was replaced, or that its queue was deleted, takes in what it likes.
    const isLeading = queue.epoch === known.record.epoch && !known.isDeleted
    const isNew = !known.taken.has(index)
    if (isLetter(copy)) {
      if (isNew && isLeading) this.#letters.push({ queue: known, letter: entry })
    } else {
      // An operator may have given it up with its id.
      if (entry.isConfirmed && isLeading && isNew && !entry.isExcused) {
        this.#world.fail(`${node} has taken ${copy} into queue ${queue.uid} at ${index} after it was confirmed`)
      }
      if (before !== index) {
        this.#world.fail(`${node} has taken ${copy} into queue ${queue.uid} twice, at ${before} and ${index}`)
      }
    }
    this.#ledger.seen(queue.uid, index, copy)
    known.taken.add(index)
    if (taken.has(copy) && before === index) return undefined
    taken.set(copy, index)
    entry.holders += 1
    if (isNew) this.#take(queue, entry)
    return copy
  }

  /** Its time to live is fixed now. */
  #take(queue: LeadingQueue, entry: Entry): void {
    const { record } = queue
    const { shortestTtlMs } = this.#ledger.queue(queue.uid)
    // Whatever has changed in this event may have changed before the message came, or after it.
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
   * At least once, and no oftener than that asks for: of each message that has ended each leader that had it may write one letter, and
   * another one each time that the queue which takes it may have left it without an answer: it has another leader, or that one's lanes broke.
   */
  #checkLetter({ queue, letter }: { readonly queue: QueueLedger; readonly letter: Entry }): void {
    const told = this.#ledger.toldOf(letter.copy)
    const writers = told.reduce((count, { entry }) => count + Math.max(entry.holders, 1), 0)
    letter.takings += 1
    if (letter.takings > writers + queue.disturbances - letter.disturbances) {
      this.#world.fail(
        `queue ${queue.name} has taken the letter ${letter.copy} ${letter.takings} times from ${writers}`,
      )
    }
    const [only] = told
    if (told.length === 1) only?.entry.letters.add(letter.copy) // Of several it may be another one.
  }

  /** Each publisher's messages, in the order in which it published them: at every leader, from its first look at them on. */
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
