/**
 * Counts the messages that each queue has dropped or dead-lettered on this node, and the dead-lettered ones that it has
 * received. The counts end when the node stops leading the queue. Most queues never have any, and take no memory.
 */
import { readContentHeader, textHeaderOffset } from '@warren/codec'
import type { Cause, Clock, MessageRef, QueueName, QueueUid, RefusalEvent, VhostName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { DeathReason } from '../dead-letters/death-record.ts'

/** `unroutable`: the message was dead-lettered, but reached no queue and was not retained. */
export type DropReason = DeathReason | 'unroutable' | 'damaged'

/** By the reasons of `x-death`. */
export type DeathCounts = {
  readonly dropped: Record<DropReason, number>
  readonly deadLettered: Record<DeathReason, number>
}

/** Messages belong to one series until none has followed for this long. An alert needs several scrapes to see a series. */
export const SERIES_PAUSE_MS = 300_000

interface Series {
  /** In milliseconds since 1970. */
  readonly firstAtMs: number
  lastAtMs: number
  count: number
}

/** The dead-lettered messages that a queue has received. */
export interface DeadLetterArrivals extends Series {
  /** Whether any had not simply expired, as the messages of a delay queue do, or had expired in a work queue. */
  hasFailure: boolean
  /** The lowest number of ready messages that any of them has found in the queue. */
  lowestReady: number
}

/** A series of arrivals that have all expired. It is a delay or a retry, unless one of its sources is a work queue. */
export interface ExpiredArrivals {
  readonly uid: QueueUid
  readonly count: number
  /** The names of the latest queues in which the messages have expired. */
  readonly sources: readonly string[]
  markAsFailure(): void
}

/** The messages that a queue has discarded for one cause. */
export interface Discards extends Series {
  readonly uid: QueueUid
  readonly cause: Cause
  /** The expired messages of other queues that the queue has received since the first. */
  expiredArrivals: number
}

/**
 * The causes of discards, with the counter of each. A failure has a finding of its own, and a duplicate or the message of
 * a deleted queue is not missed. Retention has no counter, because each consumer group misses the same message.
 */
const DISCARD_REASONS: ReadonlyMap<Cause, DropReason | 'uncounted'> = new Map([
  ['maxLength', 'maxlen'],
  ['storageLimit', 'maxlen'], // The `max-length-bytes` of a vhost or user.
  ['messageExpired', 'expired'],
  ['deliveryLimit', 'delivery_limit'],
  ['consumerRejected', 'rejected'],
  ['unroutable', 'unroutable'],
  ['streamRetention', 'uncounted'],
] as const)

/** No other reason begins with the letter of `expired`. */
const EXPIRED_INITIAL = 0x65
/** Fewer entries of deleted queues are not worth a pass. */
const PRUNE_SIZE_MIN = 1024
/** A framework may declare a delay queue for each message, so a series keeps only its latest sources. */
const SOURCES_MAX = 16

interface Entry {
  counts: DeathCounts | undefined
  arrivals: (DeadLetterArrivals & { readonly sources: string[] }) | undefined
  /** The latest series of each cause. */
  discards: Discards[]
}

type KnownQueues = Pick<Metadata, 'queue' | 'queueByUid'>

export class QueueDeaths {
  readonly #entries = new Map<QueueUid, Entry>()
  #pruneAtSize = PRUNE_SIZE_MIN

  /** Counts a drop that is no discard: the message was damaged, or `retain-dropped` keeps it. */
  dropped(uid: QueueUid, reason: DropReason): void {
    countsOf(this.#entryOf(uid)).dropped[reason] += 1
  }

  deadLettered(uid: QueueUid, reason: DeathReason): void {
    countsOf(this.#entryOf(uid)).deadLettered[reason] += 1
  }

  /** Takes every refusal of the node, so the counters and the finding agree. Hot for a queue with a TTL or a length limit. */
  refused({ cause, outcome, queue, count = 1 }: RefusalEvent, metadata: KnownQueues, clock: Clock): void {
    if (outcome !== 'drop' || queue === undefined) return
    const reason = DISCARD_REASONS.get(cause)
    if (reason === undefined) return
    const uid = queue.uid ?? metadata.queue(queue.vhost as VhostName, queue.name as QueueName)?.uid // Only looked up.
    if (uid === undefined) return

    if (this.#entries.size >= this.#pruneAtSize) this.#prune(metadata)
    const entry = this.#entryOf(uid)
    if (reason !== 'uncounted') countsOf(entry).dropped[reason] += count

    const wallMs = clock.wallMs()
    let series = discardsOf(entry, cause)
    if (series === undefined || hasEnded(series, wallMs)) {
      series = { uid, cause, firstAtMs: wallMs, lastAtMs: wallMs, count: 0, expiredArrivals: 0 }
      entry.discards = [...entry.discards.filter((other) => other.cause !== cause), series]
    }
    series.count += count
    series.lastAtMs = wallMs
  }

  /** Hot. The queue takes a dead-lettered message, and had `ready` messages before. */
  received(uid: QueueUid, { source, contentStart }: MessageRef, ready: number, wallMs: number): void {
    const reasonAt = textHeaderOffset(source, contentStart, 'x-last-death-reason')
    if (reasonAt < 0) return // A due message of a delayed exchange travels as a dead letter, but has not died.
    const hasExpired = source[reasonAt + 4] === EXPIRED_INITIAL

    const entry = this.#entryOf(uid)
    if (entry.arrivals === undefined || hasEnded(entry.arrivals, wallMs))
      entry.arrivals = {
        firstAtMs: wallMs,
        lastAtMs: wallMs,
        count: 0,
        hasFailure: false,
        lowestReady: ready,
        sources: [],
      }
    const { arrivals } = entry
    // Decoding a name allocates, so at most one message per millisecond is sampled.
    const isSampled = arrivals.count === 0 || arrivals.lastAtMs !== wallMs
    if (isSampled && hasExpired && !arrivals.hasFailure) addSource(arrivals.sources, source, contentStart)
    arrivals.count += 1
    arrivals.lastAtMs = wallMs
    arrivals.lowestReady = Math.min(arrivals.lowestReady, ready)
    if (hasExpired) for (const series of entry.discards) series.expiredArrivals += 1
    else arrivals.hasFailure = true
  }

  /** A copy, or undefined if the queue has neither dropped nor dead-lettered a message. */
  of(uid: QueueUid): DeathCounts | undefined {
    const counts = this.#entries.get(uid)?.counts
    return counts && { dropped: { ...counts.dropped }, deadLettered: { ...counts.deadLettered } }
  }

  /** The latest series, which may have ended. */
  arrivalsOf(uid: QueueUid): Readonly<DeadLetterArrivals> | undefined {
    return this.#entries.get(uid)?.arrivals
  }

  /** The series that have not ended, and have no failure so far. */
  expiredArrivals(wallMs: number): readonly ExpiredArrivals[] {
    const current: ExpiredArrivals[] = []
    for (const [uid, { arrivals }] of this.#entries) {
      if (arrivals === undefined || arrivals.hasFailure || hasEnded(arrivals, wallMs)) continue
      const markAsFailure = (): void => {
        arrivals.hasFailure = true
      }
      current.push({ uid, count: arrivals.count, sources: [...arrivals.sources], markAsFailure })
    }
    return current
  }

  /** The series of all queues that have not ended. A queue may have been deleted since. */
  discards(wallMs: number): readonly Readonly<Discards>[] {
    const current: Discards[] = []
    for (const { discards } of this.#entries.values())
      for (const series of discards) if (!hasEnded(series, wallMs)) current.push(series)
    return current
  }

  forget(uid: QueueUid): void {
    this.#entries.delete(uid)
  }

  #entryOf(uid: QueueUid): Entry {
    return this.#entries.getOrInsertComputed(uid, newEntry)
  }

  /** `forget` is not called for a stream, or for a queue that another node leads. Amortised O(1) for each new entry. */
  #prune(metadata: KnownQueues): void {
    for (const uid of this.#entries.keys()) if (metadata.queueByUid(uid) === undefined) this.#entries.delete(uid)
    this.#pruneAtSize = Math.max(PRUNE_SIZE_MIN, 2 * this.#entries.size)
  }
}

function newEntry(): Entry {
  return { counts: undefined, arrivals: undefined, discards: [] }
}

function addSource(sources: string[], content: Buffer, contentStart: number): void {
  const name = readContentHeader(content, contentStart, 'x-last-death-queue')
  if (name?.type !== 'longstr' || sources.includes(name.value)) return
  sources.push(name.value)
  if (sources.length > SOURCES_MAX) sources.shift()
}

function countsOf(entry: Entry): DeathCounts {
  entry.counts ??= {
    dropped: { rejected: 0, expired: 0, maxlen: 0, delivery_limit: 0, unroutable: 0, damaged: 0 },
    deadLettered: { rejected: 0, expired: 0, maxlen: 0, delivery_limit: 0 },
  }
  return entry.counts
}

function discardsOf({ discards }: Entry, cause: Cause): Discards | undefined {
  for (const series of discards) if (series.cause === cause) return series
  return undefined
}

function hasEnded({ lastAtMs }: Series, wallMs: number): boolean {
  return wallMs - lastAtMs > SERIES_PAUSE_MS
}
