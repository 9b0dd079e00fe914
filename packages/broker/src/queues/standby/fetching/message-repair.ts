/**
 * Replaces a leader's damaged messages with the copies of its standby replicas (REPAIR-7). A repaired message keeps its
 * position, and so its place in every queue of this node that holds it.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Clock, Epoch, Log, LogIndex, NodeId, Position, QueueUid } from '@warren/kernel'
import { type QueueRecord, standbySourcesOf } from '@warren/model'
import { IndexRuns } from '@warren/queue'
import type { DamagedMessage, MessageLog } from '@warren/storage'
import type { Turn } from '../../../turn.ts'
import type { FetchClient } from './fetch-client.ts'

/** A queue stalls at its damaged message, so a standby site that sends nothing is awaited only as long as a mirror. */
const PATIENCE_MS = 30_000

/** A queue or replica of this node. */
interface Holder {
  readonly uid: QueueUid
  readonly epoch: Epoch
  positionOf(index: LogIndex): Position | undefined
}

interface LedQueue extends Holder {
  readonly record: QueueRecord
}

export interface MessageRepairDependencies {
  readonly metadata: MetadataAccess
  readonly messageLog: MessageLog
  readonly turn: Turn
  readonly clock: Clock
  readonly log: Log
  readonly client: FetchClient
  holderOf(uid: QueueUid): Holder | undefined
  /** A session may have skipped the message for the standby replicas other than `source`. */
  repaired(record: QueueRecord, source: NodeId): void
}

interface QueueRepairs {
  readonly epoch: Epoch
  /** The messages for the next fetch. */
  wanted: Map<LogIndex, DamagedMessage>
  /** The messages that no standby replica has intact. */
  readonly unavailable: Set<LogIndex>
  /** When each message was first asked for since the standby site last sent one. */
  readonly askedAtMs: Map<LogIndex, number>
  isFetching: boolean
}

export class MessageRepair {
  readonly #dependencies: MessageRepairDependencies
  /** By uid, because a queue can fall asleep between two reports. */
  readonly #queues = new Map<QueueUid, QueueRepairs>()

  constructor(dependencies: MessageRepairDependencies) {
    this.#dependencies = dependencies
  }

  /** Asks for the message, and returns whether a standby replica may have it. Each report of the damage asks again. */
  request(queue: LedQueue, index: LogIndex, message: DamagedMessage): boolean {
    if (standbySourcesOf(this.#dependencies.metadata.current, queue.record).length === 0) return false
    const repairs = this.#repairsOf(queue)
    if (repairs.unavailable.has(index)) return false

    const nowMs = this.#dependencies.clock.nowMs()
    const askedAtMs = repairs.askedAtMs.get(index) ?? nowMs
    repairs.askedAtMs.set(index, askedAtMs)
    repairs.wanted.set(index, message)
    if (!repairs.isFetching) void this.#fetchWanted(queue, repairs)
    return nowMs - askedAtMs < PATIENCE_MS
  }

  #repairsOf({ uid, epoch }: LedQueue): QueueRepairs {
    const known = this.#queues.get(uid)
    if (known?.epoch === epoch) return known

    const repairs: QueueRepairs = {
      epoch,
      wanted: new Map(),
      unavailable: new Set(),
      askedAtMs: new Map(),
      isFetching: false,
    }
    this.#queues.set(uid, repairs)
    return repairs
  }

  async #fetchWanted(queue: LedQueue, repairs: QueueRepairs): Promise<void> {
    const { metadata, messageLog } = this.#dependencies
    repairs.isFetching = true
    await Promise.resolve() // One fetch takes all messages of the report.
    const { wanted } = repairs
    repairs.wanted = new Map()

    let haveAllAnswered = true
    for (const source of standbySourcesOf(metadata.current, queue.record)) {
      const hasAnswered = await this.#fetchFrom(source, queue, wanted)
      haveAllAnswered &&= hasAnswered
    }
    repairs.isFetching = false
    if (!haveAllAnswered) return

    for (const index of wanted.keys()) repairs.unavailable.add(index)
    messageLog.damage.wakeReaders()
  }

  /** Removes the messages that arrive from `wanted`. Returns false if the member has not answered for all of them. */
  async #fetchFrom(source: NodeId, queue: LedQueue, wanted: Map<LogIndex, DamagedMessage>): Promise<boolean> {
    const { client, log, repaired } = this.#dependencies
    let count = 0
    const take = (index: LogIndex, record: Buffer): void => {
      const message = wanted.get(index)
      wanted.delete(index)
      this.#queues.get(queue.uid)?.askedAtMs.clear()
      if (message !== undefined) count += Number(this.#replace(queue.uid, index, message, record))
    }

    let rest: IndexRuns | undefined = IndexRuns.of(Float64Array.from(wanted.keys()).sort())
    while (rest !== undefined && rest.size > 0) rest = await client.fetch(source, queue, rest, take)
    if (count > 0) {
      log.warn('damaged messages repaired from the standby site', {
        vhost: queue.record.vhost,
        queue: queue.record.name,
        count,
      })
      repaired(queue.record, source)
    }
    return rest !== undefined
  }

  /** Returns false if the message has left the queue, or another of its queues has repaired it. */
  #replace(uid: QueueUid, index: LogIndex, { position, targets }: DamagedMessage, record: Buffer): boolean {
    const { messageLog, turn, holderOf } = this.#dependencies
    // The targets were read from the damaged entry, so each counts only if its queue really holds this message.
    const holders = [{ uid, index }, ...targets.filter((target) => target.uid !== uid)].flatMap((target) => {
      const holder = holderOf(target.uid)
      return holder?.positionOf(target.index) === position ? { ...target, epoch: holder.epoch } : []
    })
    if (holders[0]?.uid !== uid || !messageLog.damage.has(position)) return false

    messageLog.repair(position, holders, record)
    turn.logDirty()
    return true
  }
}
