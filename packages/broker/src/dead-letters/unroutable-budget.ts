/**
 * Keeps the messages that are retained by default (`DroppedStore`) within one limit for the node. It runs once a second, so
 * it costs nothing per message and never blocks a source.
 *
 * UNROUTABLE-1 The limit covers this node's queues and replicas, so a failover changes no share. Each leader drops the
 * oldest messages of its own queues beyond their shares, and counts them. A mirror's node may hold other queues than
 * the leader's, so it asks the leader for the share that its own limit leaves.
 * UNROUTABLE-2 The messages grow only while they leave most of the node's memory and spare disk space free. If other
 * data takes that space, they stop growing but stay.
 * UNROUTABLE-3 They take only a small part of a vhost's or user's storage limit, so that publishers keep the rest.
 * UNROUTABLE-4 A queue whose source has `retain-dropped` has the limits of that setting instead. If the source has no
 * dead-letter exchange, the queue cannot grow, so the end of that setting drops nothing.
 */
import { answerPeers, askPeer, jsonPayload, NO_PAYLOAD, type RequestType } from '@warren/cluster'
import { type NodeId, ok, type QueueUid } from '@warren/kernel'
import { isStream, type Metadata, type MetadataEvent, type QueueRecord, retainedFrom, roleOf } from '@warren/model'
import type { LimitTable, StoredTotals } from '@warren/resources'
import type { PublishingDependencies } from '../publishing/internal-publisher.ts'
import { keepDroppedOf } from './dropped-store.ts'
import { chargedBytes, fairShare, type RetainedBytes, unroutableShares } from './unroutable-shares.ts'

/** Of the spare disk space, and of the memory for messages. A message on disk still takes up to a fifth of its size in memory. */
const RESOURCE_PART = 1 / 4
/** Of a storage limit, which is for all nodes together. */
const STORAGE_LIMIT_PART = 1 / 16
const WARNING_INTERVAL_MS = 60_000
/** Keeps a request small. The other queues follow in the next ticks. */
const REQUESTED_SHARES_MAX = 1_000

/** UNROUTABLE-1. Gives a leader the shares of its queues. */
const SHARES_REQUEST: RequestType<readonly (readonly [uid: QueueUid, shareBytes: number])[], undefined> = {
  name: 'unroutable.shares',
  question: jsonPayload(
    (shares) => Array.isArray(shares) && shares.every((share) => Array.isArray(share) && share.every(Number.isFinite)),
  ),
  answer: NO_PAYLOAD,
  timeoutMs: 1_000,
}

interface BudgetDependencies
  extends Pick<PublishingDependencies, 'account' | 'clock' | 'log' | 'metadata' | 'refusals' | 'unroutableBytesMax'> {
  readonly nodeId: NodeId
  readonly limits: Pick<LimitTable, 'of'>
  readonly stored: Pick<StoredTotals, 'bytesOf'>
  /** The free disk space above the limit of the disk alarm. */
  spareDiskBytes(): number
  /** Undefined unless this node leads the queue. */
  leaderOf(uid: QueueUid): { dropOldestWhile(isOver: () => boolean, done: (count: number) => void): void } | undefined
}

interface Retained extends RetainedBytes {
  readonly record: QueueRecord
  bytes: number
}

/** Whether the node's limit covers the messages that were retained from this queue or stream (UNROUTABLE-4). */
export function hasUnroutableLimit(metadata: Metadata, source: QueueRecord): boolean {
  if (keepDroppedOf(metadata, source) !== undefined) return false
  return source.settings.deadLetterExchange !== undefined || isStream(source) || roleOf(source.name).isInternal
}

/** The part of a vhost's or user's storage limit that the messages may take (UNROUTABLE-3). */
export function unroutablePartOf(limitBytes: number | undefined): number {
  return (limitBytes ?? Infinity) * STORAGE_LIMIT_PART
}

export class UnroutableBudget {
  readonly #dependencies: BudgetDependencies
  /** The cluster's queues of dropped messages. A deleted one is removed at the next tick. */
  readonly #uids = new Set<QueueUid>()
  readonly #dropping = new Set<QueueUid>()
  /** The bytes that the last tick has left in place. */
  #keptBytes = Number.POSITIVE_INFINITY
  /** The part of the limit that was unused at the last tick. */
  #freeBytes = Number.POSITIVE_INFINITY
  #warnedAtMs = Number.NEGATIVE_INFINITY

  constructor(dependencies: BudgetDependencies) {
    this.#dependencies = dependencies
    answerPeers(dependencies.metadata, SHARES_REQUEST, (shares, respond) => {
      const retained = new Map(this.#retained().map(({ uid, record }) => [uid, record]))
      for (const [uid, shareBytes] of shares) {
        const record = retained.get(uid)
        if (record !== undefined) this.#dropOldest(record, shareBytes)
      }
      respond(ok(undefined))
    })
  }

  /** O(queues). */
  reconcile(): void {
    for (const record of this.#dependencies.metadata.current.queues()) this.#add(record)
  }

  onEvents(events: readonly MetadataEvent[]): void {
    for (const event of events) if (event.kind === 'queueDeclared') this.#add(event.queue)
  }

  /** For a dry run: the further bytes that this node can retain from `source` without a drop. 0 only if it retains none. */
  capacityFor({ vhost, declaredBy }: QueueRecord): number {
    const { limits } = this.#dependencies
    const ofVhost = limits.of({ kind: 'vhost', name: vhost })?.lengthBytes
    const ofUser = declaredBy === undefined ? undefined : limits.of({ kind: 'user', name: declaredBy })?.lengthBytes
    const freeBytes = Math.min(this.#freeBytes, unroutablePartOf(ofVhost), unroutablePartOf(ofUser))
    return Math.min(this.#dependencies.unroutableBytesMax, Math.max(1, Math.floor(freeBytes)))
  }

  tick(): void {
    const { account, spareDiskBytes, stored } = this.#dependencies
    const queues = this.#retained()
    const usedBytes = chargedBytes(queues)
    const resourceBytes = RESOURCE_PART * Math.min(account.node.messageBytesMax, spareDiskBytes() + usedBytes)
    const bytesMax = Math.min(this.#dependencies.unroutableBytesMax, Math.max(this.#keptBytes, resourceBytes))
    this.#keptBytes = Math.min(usedBytes, bytesMax)
    this.#freeBytes = bytesMax > 0 ? bytesMax - usedBytes : resourceBytes
    // A node that retains nothing leaves the earlier messages to the operator.
    if (queues.length === 0 || this.#dependencies.unroutableBytesMax === 0) return

    this.#applyStorageLimits(
      'vhost',
      Map.groupBy(queues, ({ vhost }) => vhost),
    )
    this.#applyStorageLimits(
      'user',
      Map.groupBy(queues, ({ record }) => record.declaredBy),
    )
    const shares = unroutableShares(queues, bytesMax)
    for (const { uid, record } of queues) {
      const shareBytes = shares.get(uid) ?? 0
      if (stored.bytesOf(uid) > shareBytes) this.#dropOldest(record, shareBytes)
    }
    this.#askLeaders(queues)
  }

  /** UNROUTABLE-1. Only the configured limit counts, because one node's scarce resources must drop nothing elsewhere. */
  #askLeaders(queues: readonly Retained[]): void {
    const { metadata, nodeId } = this.#dependencies
    const shares = unroutableShares(queues, this.#dependencies.unroutableBytesMax)
    const excessive = queues.filter(
      ({ uid, bytes, record }) => bytes > (shares.get(uid) ?? 0) && record.mirrors.includes(nodeId),
    )
    for (const [leader, led] of Map.groupBy(excessive, ({ record }) => record.leader)) {
      const asked = led.slice(0, REQUESTED_SHARES_MAX).map(({ uid }) => [uid, shares.get(uid) ?? 0] as const)
      askPeer(metadata, leader, SHARES_REQUEST, asked, () => {}) // The next tick repeats a request that has failed.
    }
  }

  #add({ uid, name }: QueueRecord): void {
    if (retainedFrom(name) !== undefined) this.#uids.add(uid)
  }

  /** The queues with messages on this node that the limit covers (UNROUTABLE-4). */
  #retained(): readonly Retained[] {
    const { current: metadata } = this.#dependencies.metadata
    const queues: Retained[] = []
    for (const uid of this.#uids) {
      const record = metadata.queueByUid(uid)
      const bytes = this.#dependencies.stored.bytesOf(uid)
      if (record === undefined) this.#uids.delete(uid)
      if (record === undefined || bytes === 0) continue
      const source = metadata.queue(record.vhost, retainedFrom(record.name) ?? record.name)
      if (source !== undefined && !hasUnroutableLimit(metadata, source)) continue
      queues.push({ uid, vhost: record.vhost, bytes, isDetached: source === undefined, record })
    }
    return queues
  }

  /** Lowers `bytes` of the queues whose owner has a storage limit (UNROUTABLE-3). */
  #applyStorageLimits(kind: 'vhost' | 'user', byOwner: ReadonlyMap<string | undefined, readonly Retained[]>): void {
    for (const [name, queues] of byOwner) {
      const limitBytes = name === undefined ? undefined : this.#dependencies.limits.of({ kind, name })?.lengthBytes
      const shareBytes = fairShare(
        queues.map(({ bytes }) => bytes),
        unroutablePartOf(limitBytes),
      )
      for (const queue of queues) queue.bytes = Math.min(queue.bytes, shareBytes)
    }
  }

  #dropOldest(queue: QueueRecord, shareBytes: number): void {
    const { clock, leaderOf, log, refusals, stored } = this.#dependencies
    const { uid, vhost, name } = queue
    const leader = this.#dropping.has(uid) ? undefined : leaderOf(uid)
    if (leader === undefined) return

    this.#dropping.add(uid)
    leader.dropOldestWhile(
      () => stored.bytesOf(uid) > shareBytes,
      (count) => {
        this.#dropping.delete(uid)
        if (count === 0) return
        const detail = 'the limit for retained unroutable messages was reached'
        refusals.record({ cause: 'unroutable', outcome: 'drop', queue, count, detail })
        if (clock.nowMs() - this.#warnedAtMs < WARNING_INTERVAL_MS) return
        this.#warnedAtMs = clock.nowMs()
        const fields = { vhost, queue: name, messages: count, share_bytes: Math.floor(shareBytes) }
        log.warn('retained unroutable messages exceed their share of the limit: dropping the oldest', fields)
      },
    )
  }
}
