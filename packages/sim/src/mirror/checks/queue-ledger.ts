/** What is known of one queue: which messages it was given, how they may end, and how they have ended. */
import type { Epoch, NodeId, QueueUid } from '@warren/kernel'
import { isRetaining, type QueueRecord } from '@warren/model'
import type { Ending } from '@warren/queue'

/** What a message brings with it. */
export interface MessageFacts {
  readonly bytes: number
  readonly isPersistent: boolean
  readonly priority: number
  /** Infinity for none. */
  readonly ttlMs: number
}

/** One copy of a message (message-copy.ts) in one queue. */
export interface Entry extends MessageFacts {
  readonly copy: string
  isPersistent: boolean
  /** As it was sent; in a transient queue it is not persistent. */
  readonly isSentPersistent: boolean
  /** It cannot have arrived before. */
  readonly bornMs: number
  /** Under which it was seen at leaders: more than one, if a leader took it in that had not what an earlier one had. */
  readonly indexes: number[]
  /** Of the dead letters that were written of it. */
  readonly letters: Set<string>
  /** Leaders that have had it, each start of one apart. */
  holders: number
  /** The event in which it was seen first, and when that was. */
  takenAt: number
  takenMs: number
  /** When its time is over, at the earliest and at the latest, by clocks that agree. */
  expiresFromMs: number
  expiresByMs: number
  /** The lowest index under which a client was given it; and the one under which it was given as new last. */
  givenFrom: number
  givenAsNew: number
  isConfirmed: boolean
  /** By a client. */
  isAcknowledged: boolean
  isRejected: boolean
  /** A leader has let it go, for a reason that it had. */
  mayBeGone: boolean
  isExcused: boolean
  /** The queue's losses when it was published. */
  readonly losses: number
  /** Of a letter: how often a leader has taken it in, and the queue's disturbances when it was heard of first. */
  takings: number
  readonly disturbances: number
}

/** How the leader of an epoch, in one life, has let a message go. */
export interface End {
  readonly epoch: Epoch
  readonly life: string
  readonly atMs: number
  readonly ending: Ending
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
  /** Indexes under which a leader was seen to have something. */
  readonly taken = new Set<number>()
  readonly owed = new Map<string, Entry>()
  /** By index, of those that must not come back. */
  readonly ends = new Map<number, End>()
  /** Members of the sync set that have had everything in memory since they are in it. */
  readonly intact = new Map<NodeId, number>()
  isDeleted = false
  /** Under way. */
  purges = 0
  /** What was published before then may have been purged. */
  purgedUntilMs = 0
  /** How often all that was in memory only may have been lost. */
  losses = 0
  /** How often whoever publishes to it may have been left without an answer: another leader, a lane of its leader's that broke. */
  disturbances = 0
  /** Larger letters may have been dropped on their way to it: it had no room for such, however empty it was. */
  letterBytesMax = Number.POSITIVE_INFINITY
  /** When a client used it last: if it expires, its time begins anew. */
  usedMs: number
  /** That it has ever given to its messages. */
  shortestTtlMs = Number.POSITIVE_INFINITY
  /** It has had such rules. */
  hasHadLengthLimit = false
  hasHadDeliveryLimit = false
  readonly declaredMs: number
  /** Since when the present leader leads. */
  ledSinceMs: number
  /** Since when its dead letters go where they go, if a policy has changed that. */
  lettersSinceMs = Number.NEGATIVE_INFINITY
  record: QueueRecord

  constructor(record: QueueRecord, nowMs: number) {
    this.uid = record.uid
    this.name = record.name
    this.isDurable = record.durable
    this.keepsAll = record.settings.type === 'quorum'
    this.record = record
    this.declaredMs = nowMs
    this.usedMs = nowMs
    this.ledSinceMs = nowMs
    this.#noteRules(record)
  }

  update(record: QueueRecord, nowMs: number): void {
    const before = this.record
    if (record.epoch !== before.epoch) {
      this.disturbances += 1
      this.ledSinceMs = nowMs
    }
    const { deadLetterExchange, deadLetterRoutingKey } = record.settings
    const isSame =
      deadLetterExchange === before.settings.deadLetterExchange && isRetaining(record) === isRetaining(before)
    if (!isSame || deadLetterRoutingKey !== before.settings.deadLetterRoutingKey) this.lettersSinceMs = nowMs
    this.record = record
    this.keepsAll &&= record.settings.type === 'quorum'
    this.#noteRules(record)
  }

  #noteRules({ settings }: QueueRecord): void {
    this.hasHadLengthLimit ||= settings.messagesMax !== undefined || settings.messageBytesMax !== undefined
    if (settings.overflow !== 'drop-head') {
      const bytesMax = settings.messagesMax === 0 ? -1 : (settings.messageBytesMax ?? Number.POSITIVE_INFINITY)
      this.letterBytesMax = Math.min(this.letterBytesMax, bytesMax)
    }
    this.shortestTtlMs = Math.min(this.shortestTtlMs, settings.messageTtlMs ?? Number.POSITIVE_INFINITY)
    this.hasHadDeliveryLimit ||= settings.deliveryLimit !== undefined
  }
}
