/**
 * What becomes of messages that this node's log finds damaged.
 *
 * D1 Where a mirror that is in step has such a message, it leads from now on, and sends it to this node like all that a mirror lacks. One that is
 *    drained does so only if no other has it.
 * D2 Where none has it the message ends: its queue goes on with the others, and a note tells of it until an operator lets it go.
 * D3 A message that somebody has been handed is left alone: he may need nothing more of it. It is looked at again when it comes back.
 * D4 A replica asks its leader for what is damaged here, and keeps its place until that has come.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Clock, Log, LogIndex, NodeId, QueueUid } from '@warren/kernel'
import { RESCUED_MESSAGES } from '@warren/model'
import type { DamagedMessage, DamageOccasion, MessageLog } from '@warren/storage'
import type { LocalQueue } from './local/local-queue.ts'
import type { Replica } from './mirror/replica.ts'
import { lostNote } from './notes/damage-notes.ts'

/** For a mirror that has yet to connect. One that has the message is waited for as long as it is in step. */
const PATIENCE_MS = 30_000

export interface DamageHandlerOptions {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly messageLog: MessageLog
  readonly clock: Clock
  readonly log: Log
  readonly localQueue: (uid: QueueUid) => LocalQueue | undefined
  readonly localQueues: () => Iterable<LocalQueue>
  readonly replica: (uid: QueueUid) => Replica | undefined
}

interface Found {
  readonly index: LogIndex
  readonly message: DamagedMessage
}

export class DamageHandler {
  readonly #options: DamageHandlerOptions
  /** Since when messages of a queue wait for a mirror, in which epoch. */
  readonly #waiting = new Map<QueueUid, { readonly epoch: number; readonly sinceMs: Map<LogIndex, number> }>()
  /** The epoch in which a mirror was asked to lead. */
  readonly #asked = new Map<QueueUid, number>()

  constructor(options: DamageHandlerOptions) {
    this.#options = options
    options.messageLog.damage.onFound = (messages, occasion) => this.#found(messages, occasion)
  }

  #found(messages: readonly DamagedMessage[], occasion: DamageOccasion): void {
    const { localQueue, replica } = this.#options
    const queues = new Map<LocalQueue, Found[]>()
    const replicas = new Set<Replica>()
    const unknown = new Map(messages.map((message) => [message.position as number, message]))
    for (const message of messages) {
      for (const { uid, index } of message.targets) {
        const queue = localQueue(uid)
        const mirror = replica(uid)
        if ((queue ?? mirror)?.positionOf(index) !== message.position) continue
        unknown.delete(message.position)
        if (queue !== undefined) add(queues, queue, { index, message })
        else if (mirror !== undefined) replicas.add(mirror)
      }
    }
    if (occasion === 'found') this.#tellStrays(unknown.values())
    if (occasion === 'wanted') this.#search(unknown, queues)
    for (const [queue, found] of queues) this.#lose(queue, found)
    for (const mirror of replicas) mirror.tellDamaged()
  }

  /** Nobody will ask for those of queues that are gone, or were never there: it is their name that is damaged. */
  #tellStrays(messages: Iterable<DamagedMessage>): void {
    const { log, metadata } = this.#options
    for (const { file, offset, targets } of messages) {
      const isStray = targets.length > 0 && !targets.some(({ uid }) => metadata.metadata.queueByUid(uid) !== undefined)
      if (isStray) log.error('a message of an unknown queue is damaged on disk and lost', { file, offset })
    }
  }

  /** What is left of a message does not say whose it is. */
  #search(unknown: ReadonlyMap<number, DamagedMessage>, queues: Map<LocalQueue, Found[]>): void {
    const positions = new Set(unknown.keys())
    for (const queue of positions.size === 0 ? [] : this.#options.localQueues()) {
      for (const index of queue.machine.held.indexesAt(positions)) {
        const message = unknown.get(queue.positionOf(index) ?? 0)
        if (message !== undefined) add(queues, queue, { index, message })
      }
    }
  }

  #lose(queue: LocalQueue, found: readonly Found[]): void {
    const lost = found.filter(({ index }) => !this.#mayCome(queue, index) && queue.lose(index))
    lost.sort((a, b) => a.index - b.index)
    const { clock, log, metadata, nodeId } = this.#options
    const { vhost, name } = queue.record
    for (let from = 0; from < lost.length; ) {
      const { index: first, message } = lost[from] as Found // from < length.
      let count = 1
      while (lost[from + count]?.index === first + count) count += 1
      from += count
      const { file, offset } = message
      const node = metadata.metadata.member(nodeId)?.name ?? nodeId
      queue.note(...lostNote({ first, count, node, file, offset, foundMs: clock.wallMs() }))
      log.error('messages are damaged on disk and lost', { vhost, queue: name, first, count, file, offset })
    }
  }

  /** Whether the message may be had from a mirror: then that one is to lead. */
  #mayCome(queue: LocalQueue, index: LogIndex): boolean {
    const { uid, epoch, mirrors } = queue
    if (mirrors === undefined || queue.machine.held.peek(index)?.state === 'unacked') return false
    const holders = mirrors.holdersOf(index)
    if (holders === 'untold') return this.#waitedMs(uid, epoch, index) < PATIENCE_MS
    const { metadata } = this.#options.metadata
    const holder = holders.find((node) => metadata.member(node)?.isDraining !== true) ?? holders[0]
    if (holder !== undefined && this.#asked.get(uid) !== epoch) this.#handOver(queue, holder)
    return holder !== undefined
  }

  #handOver({ uid, epoch, record }: LocalQueue, to: NodeId): void {
    const { log, metadata } = this.#options
    this.#asked.set(uid, epoch)
    const { vhost, name } = record
    log.warn('messages are damaged on disk: a mirror that has them leads from now on', { vhost, queue: name, to })
    const rescue = metadata.metadata.featureFlags.has(RESCUED_MESSAGES.name) ? { isRescue: true as const } : {}
    metadata.propose({ kind: 'transferLeader', uid, to, ...rescue }, (outcome) => {
      if (!outcome.ok) this.#asked.delete(uid) // It is tried again.
    })
  }

  /** From the first question on. */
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

function add(queues: Map<LocalQueue, Found[]>, queue: LocalQueue, found: Found): void {
  const known = queues.get(queue)
  if (known === undefined) queues.set(queue, [found])
  else known.push(found)
}
