/**
 * Replaces a leader's damaged messages with the copies of its standby replicas (REPAIR-7). A repaired message keeps its
 * position, and so its place in every queue of this node that holds it.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Epoch, Log, LogIndex, NodeId, Position, QueueUid } from '@warren/kernel'
import { type QueueRecord, standbySourcesOf } from '@warren/model'
import { IndexRuns } from '@warren/queue'
import type { DamagedMessage, MessageLog } from '@warren/storage'
import type { Turn } from '../../../turn.ts'
import type { FetchClient } from './fetch-client.ts'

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
  readonly log: Log
  readonly client: FetchClient
  holderOf(uid: QueueUid): Holder | undefined
  /** A session may have skipped the message for the standby replicas other than `source`. */
  repaired(record: QueueRecord, source: NodeId): void
}

interface QueueRepairs {
  /** The messages for the next fetch. */
  wanted: Map<LogIndex, DamagedMessage>
  /** The messages that no standby replica has intact. */
  readonly unavailable: Set<LogIndex>
  isFetching: boolean
}

export class MessageRepair {
  readonly #dependencies: MessageRepairDependencies
  readonly #queues = new WeakMap<LedQueue, QueueRepairs>()

  constructor(dependencies: MessageRepairDependencies) {
    this.#dependencies = dependencies
  }

  /** Asks for the message, and returns whether a standby replica may have it. Each report of the damage asks again. */
  request(queue: LedQueue, index: LogIndex, message: DamagedMessage): boolean {
    if (standbySourcesOf(this.#dependencies.metadata.metadata, queue.record).length === 0) return false
    const repairs = this.#queues.get(queue) ?? { wanted: new Map(), unavailable: new Set(), isFetching: false }
    this.#queues.set(queue, repairs)
    if (repairs.unavailable.has(index)) return false

    repairs.wanted.set(index, message)
    if (!repairs.isFetching) void this.#fetchWanted(queue, repairs)
    return true
  }

  async #fetchWanted(queue: LedQueue, repairs: QueueRepairs): Promise<void> {
    const { metadata, messageLog } = this.#dependencies
    repairs.isFetching = true
    await Promise.resolve() // One fetch takes all messages of the report.
    const { wanted } = repairs
    repairs.wanted = new Map()

    let haveAllAnswered = true
    for (const source of standbySourcesOf(metadata.metadata, queue.record)) {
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
