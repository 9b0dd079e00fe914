/** Observes which messages of queues the standby members have on their disks, for SIM-STANDBY-2 and SIM-STANDBY-6. */
import { NOTES } from '@warren/broker'
import { readU64 } from '@warren/codec'
import type { NodeId, QueueUid } from '@warren/kernel'
import { COMMIT_QUEUE, type Metadata, MQTT_RETAINED_QUEUE } from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { SimBroker } from '../../cluster/sim-broker.ts'

/** The start of a body, or of the payload of an MQTT message. */
const MESSAGE_ID = /r\d+m\d+/

interface Receipt {
  readonly node: NodeId
  readonly uid: QueueUid
  /** The log of a crashed node keeps the sequence that it had reported as durable. */
  readonly log: MessageLog
  readonly sequence: number
}

export class Receipts {
  readonly counts = { copied: 0, deferred: 0, drops: 0 }
  /** By the id of the message. */
  readonly #receipts = new Map<string, readonly Receipt[]>()
  readonly #behindGaps = new Set<string>()

  /** Call it when the node has started as a standby member. */
  observe(host: SimBroker): void {
    const { directory, messageLog: log } = host
    const { replicas } = directory.standby
    const { deferred } = replicas

    const record = replicas.record.bind(replicas)
    replicas.record = (from, kind, buffer, start, end, aheadMs) => {
      const liveBefore = log.liveMessages
      const isHandled = record(from, kind, buffer, start, end, aheadMs)
      if (log.liveMessages > liveBefore)
        this.#stored(host, readU64(buffer, start) as QueueUid, buffer.toString('latin1', start, end))
      return isHandled
    }

    const settle = deferred.settle.bind(deferred)
    deferred.settle = (from, copy, replica, first, count) => {
      this.counts.deferred += count
      settle(from, copy, replica, first, count)
    }

    // Beyond its limit, a standby member drops settled messages as if they had never arrived.
    const marked = deferred.marked.bind(deferred)
    deferred.marked = (from, mark, withheldBytesMax) => {
      if (!mark.mayRelease && deferred.withheldBytes > withheldBytesMax) this.#forgetUnprotected(log)
      marked(from, mark, withheldBytesMax)
    }
  }

  /**
   * Whether a standby replica had the message on disk at the promotion that led to `metadata`. A replica on an `unreachable`
   * member counts only if the queue waits for it as its leader (RESORT-10).
   */
  has(id: string, metadata: Metadata, unreachable: readonly string[]): boolean {
    const isAvailable = ({ node, uid }: Receipt): boolean =>
      !unreachable.includes(node) || metadata.queueByUid(uid)?.leader === node
    return (this.#receipts.get(id) ?? []).some(
      (receipt) => receipt.sequence <= receipt.log.durableSequence && isAvailable(receipt),
    )
  }

  /** Whether the standby replica may have lacked an earlier message of the queue while it had this one. */
  mayFollowGap(id: string): boolean {
    return this.#behindGaps.has(id)
  }

  /** Call it when the sites have changed their roles. */
  clear(): void {
    this.#receipts.clear()
  }

  #stored(host: SimBroker, uid: QueueUid, record: string): void {
    const log = host.messageLog
    const id = MESSAGE_ID.exec(record)?.[0]
    const queue = host.metadata().queueByUid(uid)?.name
    // These queues hold a second copy of an MQTT message, and the parts of commits that may never be decided.
    if (id === undefined || queue === MQTT_RETAINED_QUEUE || queue === COMMIT_QUEUE) return

    this.counts.copied += 1
    const receipt = { node: host.id, uid, log, sequence: log.appendedSequence }
    this.#receipts.set(id, [...(this.#receipts.get(id) ?? []), receipt])
    const hasGap = log.notesOf(uid).get(NOTES.standbyReceived)?.includes(' ') !== true
    if (hasGap) this.#behindGaps.add(id)
  }

  #forgetUnprotected(log: MessageLog): void {
    this.counts.drops += 1
    for (const [id, receipts] of this.#receipts) {
      const others = receipts.filter((receipt) => receipt.log !== log)
      if (others.length === receipts.length) continue
      this.#receipts.set(id, others)
      this.#behindGaps.add(id)
    }
  }
}
