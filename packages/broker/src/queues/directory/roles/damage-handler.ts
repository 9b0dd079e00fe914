/**
 * Handles the messages that this node's log finds damaged.
 *
 * REPAIR-1 If an in-sync mirror has the message, it becomes the leader, and sends the message to this node like any
 * missing one. A mirror on a draining node is chosen only if no other has the message.
 * REPAIR-2 If no replica has the message, it is dropped and the queue continues. A note records the loss until an
 * operator dismisses it.
 * REPAIR-3 An unacknowledged message is left alone, because its content may never be needed again. It is checked again
 * if it is requeued.
 * REPAIR-4 A replica asks its leader for the damaged messages, and keeps their indexes until the copies arrive.
 * REPAIR-5 A standby replica asks for a new session only when damage is found. A session every second would keep the rounds
 * from releasing the settlement of a damaged message, which the leader cannot send again.
 * REPAIR-6 If a damaged record does not name its queue, all standby replicas ask for a new session.
 * REPAIR-7 If no mirror has the message, the leader fetches it from the standby site, for which it waits a limited time.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Clock, Log, LogIndex, NodeId, QueueUid } from '@warren/kernel'
import type { DamagedMessage, DamageOccasion, MessageLog } from '@warren/storage'
import type { LocalQueue } from '../../leader/local-queue.ts'
import { indexesAt, isUnacked, loseMessage } from '../../leader/views/cluster-views.ts'
import type { Replica } from '../../mirror/replica/replica.ts'
import type { ReplicaTable } from '../../mirror/replica/replica-table.ts'
import { lostNote } from '../../records/notes/damage-notes.ts'
import type { QueueStandby } from '../../standby/queue-standby.ts'
import type { RoleTable } from './role-table.ts'

/**
 * How long to wait for a mirror that has not connected yet. A mirror that has the message is awaited while it is in
 * sync.
 */
const PATIENCE_MS = 30_000

export interface DamageHandlerOptions {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly messageLog: MessageLog
  readonly clock: Clock
  readonly log: Log
  readonly table: Pick<RoleTable, 'leader' | 'openQueues'>
  readonly replicas: Pick<ReplicaTable, 'awake'>
  readonly standby: Pick<QueueStandby, 'replicas' | 'repair'>
}

interface Found {
  readonly index: LogIndex
  readonly message: DamagedMessage
}

export class DamageHandler {
  readonly #options: DamageHandlerOptions
  /** For each queue and its current epoch, when each damaged message began to wait for a mirror. */
  readonly #waiting = new Map<QueueUid, { readonly epoch: number; readonly sinceMs: Map<LogIndex, number> }>()
  /** The epoch in which a leader transfer was proposed, by queue. */
  readonly #asked = new Map<QueueUid, number>()

  constructor(options: DamageHandlerOptions) {
    this.#options = options
    options.messageLog.damage.onFound = (messages, occasion) => this.#found(messages, occasion)
  }

  #found(messages: readonly DamagedMessage[], occasion: DamageOccasion): void {
    const queues = new Map<LocalQueue, Found[]>()
    const replicas = new Set<Replica>()
    const unknown = new Map(messages.map((message) => [message.position as number, message]))
    for (const message of messages) {
      for (const { uid, index } of message.targets) {
        const queue = this.#options.table.leader(uid)?.awake()
        const mirror = this.#options.replicas.awake(uid)
        if ((queue ?? mirror)?.positionOf(index) !== message.position) continue
        unknown.delete(message.position)
        if (queue !== undefined) queues.getOrInsert(queue, []).push({ index, message })
        else if (mirror !== undefined) replicas.add(mirror)
      }
    }
    if (occasion === 'found') this.#logStrays(unknown.values())
    if (occasion === 'wanted') this.#search(unknown, queues)
    for (const [queue, found] of queues) this.#lose(queue, found)
    for (const mirror of replicas) mirror.reportDamaged()

    // A new session every second would keep the damaged message's settlement from being released.
    if (occasion !== 'found') return
    const uids = Array.from(replicas, ({ uid }) => uid)
    // A damaged record that names no queue can belong to any replica.
    this.#options.standby.replicas.damaged(unknown.size > 0 ? 'all' : uids)
  }

  /**
   * Logs the messages whose queues do not exist. No queue will ever ask for them, and the uid itself may be damaged.
   */
  #logStrays(messages: Iterable<DamagedMessage>): void {
    const { log, metadata } = this.#options
    for (const { file, offset, targets } of messages) {
      const isStray = targets.length > 0 && !targets.some(({ uid }) => metadata.current.queueByUid(uid) !== undefined)
      if (isStray) log.error('a message of an unknown queue is damaged on disk and lost', { file, offset })
    }
  }

  /** Searches all queues for the messages whose damaged records do not name their queue. */
  #search(unknown: ReadonlyMap<number, DamagedMessage>, queues: Map<LocalQueue, Found[]>): void {
    const positions = new Set(unknown.keys())
    for (const queue of positions.size === 0 ? [] : this.#options.table.openQueues.values()) {
      for (const index of indexesAt(queue, positions)) {
        const message = unknown.get(queue.positionOf(index) ?? 0)
        if (message !== undefined) queues.getOrInsert(queue, []).push({ index, message })
      }
    }
  }

  #lose(queue: LocalQueue, found: readonly Found[]): void {
    const mayRecover = (each: Found): boolean =>
      this.#mayRecoverFromMirror(queue, each.index) || this.#mayRecoverFromStandby(queue, each)
    const lost = found.filter((each) => !mayRecover(each) && loseMessage(queue, each.index))
    lost.sort((a, b) => a.index - b.index)
    const { clock, log, metadata, nodeId } = this.#options
    const { vhost, name } = queue.record
    for (let from = 0; from < lost.length;) {
      const { index: first, message } = lost[from] as Found // from < length.
      let count = 1
      while (lost[from + count]?.index === first + count) count += 1
      from += count
      const { file, offset } = message
      const node = metadata.current.member(nodeId)?.name ?? nodeId
      queue.note(...lostNote({ first, count, node, file, offset, foundMs: clock.wallMs() }))
      log.error('messages are damaged on disk and lost', { vhost, queue: name, first, count, file, offset })
    }
  }

  /** Whether a mirror may have the message. If one does, this proposes it as the leader. */
  #mayRecoverFromMirror(queue: LocalQueue, index: LogIndex): boolean {
    const { uid, epoch, mirrors } = queue
    if (mirrors === undefined || isUnacked(queue, index)) return false
    const holders = mirrors.holdersOf(index)
    if (holders === 'untold') return this.#waitedMs(uid, epoch, index) < PATIENCE_MS
    const { current: metadata } = this.#options.metadata
    const holder = holders.find((node) => metadata.member(node)?.isDraining !== true) ?? holders[0]
    if (holder !== undefined && this.#asked.get(uid) !== epoch) this.#handOver(queue, holder)
    return holder !== undefined
  }

  /** REPAIR-7. The standby site has only the messages that are in the log. */
  #mayRecoverFromStandby(queue: LocalQueue, { index, message }: Found): boolean {
    if (queue.record.standby === undefined || queue.transientPositionOf(index) !== undefined) return false
    return this.#options.standby.repair.request(queue, index, message)
  }

  #handOver({ uid, epoch, record }: LocalQueue, to: NodeId): void {
    const { log, metadata } = this.#options
    this.#asked.set(uid, epoch)
    const { vhost, name } = record
    log.warn('messages are damaged on disk: moving the queue leader to a mirror that has them', {
      vhost,
      queue: name,
      to,
    })
    metadata.propose({ kind: 'transferLeader', uid, to, isRescue: true }, (outcome) => {
      if (!outcome.ok) this.#asked.delete(uid) // The next report of the damage retries.
    })
  }

  /** The time since the first call for this message. */
  #waitedMs(uid: QueueUid, epoch: number, index: LogIndex): number {
    const nowMs = this.#options.clock.nowMs()
    const known = this.#waiting.get(uid)
    const waiting = known?.epoch === epoch ? known : { epoch, sinceMs: new Map<LogIndex, number>() }
    const sinceMs = waiting.sinceMs.get(index) ?? nowMs
    this.#waiting.set(uid, waiting)
    waiting.sinceMs.set(index, sinceMs)
    return nowMs - sinceMs
  }
}
