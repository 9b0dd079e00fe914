/** The record of one queue: its messages, the ways in which they may end, and how they ended. */
import type { Epoch, NodeId, QueueUid } from '@warren/kernel'
import { isRetaining, type QueueRecord } from '@warren/model'
import type { Ending } from '@warren/queue'

/** The properties of a published message. */
export interface MessageFacts {
  readonly bytes: number
  readonly isPersistent: boolean
  readonly priority: number | undefined
  /** Infinity for none. */
  readonly ttlMs: number
}

/** One copy of a message (message-copy.ts) in one queue. */
export interface Entry extends MessageFacts {
  readonly copy: string
  isPersistent: boolean
  /** The published delivery mode. In a transient queue the message is not persistent regardless. */
  readonly isSentPersistent: boolean
  /** The earliest time at which it can have arrived. */
  readonly bornMs: number
  /** Its indexes at leaders. There are several if a later leader lacked it and enqueued it again. */
  readonly indexes: number[]
  /** The names of the dead-lettered messages that stem from it. */
  readonly deadLetters: Set<string>
  /** The number of leaders that have had it, counting each start of a node separately. */
  holders: number
  /** The event in which it was first seen, and the time of that event. */
  takenAt: number
  takenMs: number
  /** The earliest and latest time of its expiry, assuming that clocks agree. */
  expiresFromMs: number
  expiresByMs: number
  /** The lowest index under which it was delivered, and the index of its last delivery without `redelivered`. */
  givenFrom: number
  givenAsNew: number
  isConfirmed: boolean
  /** A client has acknowledged it. */
  isAcknowledged: boolean
  isRejected: boolean
  /** A leader has removed it for a valid reason. */
  mayBeGone: boolean
  isExcused: boolean
  /** The queue's losses when it was published. */
  readonly losses: number
  /** The queue's `leaderChanges` at the first publish. */
  readonly leaderChanges: number
  /**
   * For a dead-lettered message: how often leaders enqueued it, and the queue's disturbances when it first appeared.
   */
  takings: number
  disturbances: number
}

/** How one start of an epoch's leader removed a message. */
export interface End {
  readonly epoch: Epoch
  readonly life: string
  readonly atMs: number
  readonly ending: Ending
}

/** A larger dead-lettered message would not fit even into the empty queue. */
export function deadLetterBytesMax({ settings }: QueueRecord): number {
  if (settings.overflow === 'drop-head') return Number.POSITIVE_INFINITY
  return settings.messagesMax === 0 ? -1 : (settings.messageBytesMax ?? Number.POSITIVE_INFINITY)
}

export class QueueLedger {
  readonly uid: QueueUid
  readonly name: string
  readonly isDurable: boolean
  /** Transient messages are on disk as well. */
  keepsAll: boolean
  /** By the name of the copy. */
  readonly entries = new Map<string, Entry>()
  readonly byIndex = new Map<number, string>()
  /** The indexes under which a leader was seen to have a message. */
  readonly taken = new Set<number>()
  readonly owed = new Map<string, Entry>()
  /** The endings of messages that must not come back, by index. */
  readonly ends = new Map<number, End>()
  /**
   * RESORT-3. A restore after a log loss can bring back a former leader's copy of a publish that its successor has
   * stored again. These are the indexes of such copies.
   */
  readonly restoredRepetitions = new Set<number>()
  /** Members of the sync set that have kept their memory since they joined it. */
  readonly intact = new Map<NodeId, number>()
  isDeleted = false
  /** The highest index that the queue had when an operator counted its messages, to purge only those. */
  countedIndex = 0
  /** The number of purges in progress. */
  purges = 0
  /** Messages published before this time may have been purged. */
  purgedUntilMs = 0
  /** How often all transient messages may have been lost. */
  losses = 0
  /** How often publishes may have stayed unanswered, because the leader changed or one of its lanes broke. */
  disturbances = 0
  /** How often the leader has changed or restarted. */
  leaderChanges = 0
  /** Larger dead-lettered messages may have been dropped, because they would not fit even into the empty queue. */
  deadLetterBytesMax = Number.POSITIVE_INFINITY
  /** The last use by a client, from which the queue's expiry counts. */
  usedMs: number
  /** The shortest TTL that the queue has ever had. */
  shortestTtlMs = Number.POSITIVE_INFINITY
  /** Whether the queue has ever had these limits. */
  hasHadLengthLimit = false
  hasHadDeliveryLimit = false
  readonly declaredMs: number
  /** The time at which a policy last changed the dead-letter route. */
  deadLettersSinceMs = Number.NEGATIVE_INFINITY
  record: QueueRecord

  constructor(record: QueueRecord, nowMs: number) {
    this.uid = record.uid
    this.name = record.name
    this.isDurable = record.durable
    this.keepsAll = record.settings.type === 'quorum'
    this.record = record
    this.declaredMs = nowMs
    this.usedMs = nowMs
    this.#noteRules(record)
  }

  update(record: QueueRecord, nowMs: number): void {
    const before = this.record
    if (record.epoch !== before.epoch) {
      this.disturbances += 1
      this.leaderChanges += 1
    }
    const { deadLetterExchange, deadLetterRoutingKey } = record.settings
    const isSame =
      deadLetterExchange === before.settings.deadLetterExchange && isRetaining(record) === isRetaining(before)
    if (!isSame || deadLetterRoutingKey !== before.settings.deadLetterRoutingKey) this.deadLettersSinceMs = nowMs
    this.record = record
    this.keepsAll &&= record.settings.type === 'quorum'
    this.#noteRules(record)
  }

  #noteRules(record: QueueRecord): void {
    const { settings } = record
    this.hasHadLengthLimit ||= settings.messagesMax !== undefined || settings.messageBytesMax !== undefined
    this.deadLetterBytesMax = Math.min(this.deadLetterBytesMax, deadLetterBytesMax(record))
    this.shortestTtlMs = Math.min(this.shortestTtlMs, settings.messageTtlMs ?? Number.POSITIVE_INFINITY)
    this.hasHadDeliveryLimit ||= settings.deliveryLimit !== undefined
  }
}
