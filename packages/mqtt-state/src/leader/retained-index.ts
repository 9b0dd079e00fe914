/**
 * The retained MQTT messages of one vhost, by topic. They are the messages of an internal quorum queue, and this index is
 * the leader's view of them, which each new leader builds again.
 *
 * RETAINED-1 The last message of a topic counts. One with an empty body clears the topic.
 * RETAINED-2 A message is indexed, and its predecessor removed, only once it is safe. So no failover loses both.
 * RETAINED-3 A lookup follows `catchUp`, and so includes every message that was confirmed before.
 * RETAINED-4 A message that is republished after a promotion or partition may be days old, so it is skipped if its topic
 * was set or cleared after its arrival. Salvage marks it as a dead letter, which no other message of this queue is.
 * RETAINED-8 A message's TTL counts from its arrival, which each replica stores by its own clock (CLOCK-2). A subscriber's
 * node receives the remaining time. So the expiry never compares the clocks of two nodes.
 */

import { type BrowsableQueue, ClearedTopics, type PeekedMessage, type QueueSafety } from '@warren/broker'
import {
  contentBodyBytes,
  fieldInteger,
  MqttContent,
  type RetainedStamp,
  readContentHeaders,
  readRetainedStamp,
  tableLookup,
} from '@warren/codec'
import type { Clock } from '@warren/kernel'
import {
  HEAD_DEAD_LETTER,
  headFlags,
  type LogIndex,
  type MessageRef,
  type Scheduler,
  SLICE_UNITS,
} from '@warren/kernel'
import { isBelowMinimum, NAME_BYTES_MAX, TopicTree } from '@warren/model'
import { LRUCache } from 'lru-cache'

/** The TTL of a retained message in milliseconds. The queue must not expire the message itself, because of RETAINED-1. */
export const TTL_HEADER = 'x-mqtt-ttl'
/** The time of expiry by the clock of the publisher's node. A stored message can have only this header. */
export const EXPIRES_AT_HEADER = 'x-mqtt-expires-at'
/** About half a millisecond of work. */
const INDEXED_PER_SLICE = 128
const INDEXING_UNITS = SLICE_UNITS / INDEXED_PER_SLICE
/** Large results are cached, up to 8 MB, because they are asked for page by page and by many clients at once. */
const CACHED_MATCHES_MIN = 256
const CACHED_INDEXES_MAX = 1_000_000
/** More than the nodes of a large cluster. */
const STAMP_SOURCES_MAX = 128
/** The routed copy of a stored message reaches its subscribers within this time, even through a stall. */
export const STAMP_MS = 120_000

export interface RetainedFacts {
  readonly topic: string
  readonly index: LogIndex
  readonly qos: number
  readonly bytes: number
  readonly arrivedMs: number
  readonly expiresMs: number | undefined
}

/** The heap memory of a topic in the index, beyond that of a topic of 255 bytes. */
export function longTopicBytes(topicLength: number): number {
  return 3 * Math.max(0, topicLength - NAME_BYTES_MAX)
}

/** The size that counts towards `mqtt.retained_message_store.max_size_bytes`. It is 0 without a payload. */
export function retainedBytes(topic: string, bodyBytes: number): number {
  return bodyBytes === 0 ? 0 : Buffer.byteLength(topic) + bodyBytes
}

type CaughtUp = (isCurrent: boolean) => void

export class RetainedIndex {
  readonly queue: BrowsableQueue
  readonly cleared: ClearedTopics
  /** The sum of `longTopicBytes` for the indexed topics. */
  extraBytes = 0
  /** The sum of `retainedBytes` for the indexed messages. */
  bytes = 0
  /** Counts the messages that were added or removed. */
  changes = 0
  readonly #directory: QueueSafety
  readonly #scheduler: Scheduler
  readonly #content = new MqttContent()
  readonly #tree = new TopicTree<RetainedFacts>()
  readonly #all = new Set<RetainedFacts>()
  readonly #matches = new LRUCache<string, Float64Array>({
    maxSize: CACHED_INDEXES_MAX,
    sizeCalculation: ({ length }, key) => length + Math.ceil(key.length / 4),
  })
  /** The last indexed stamp of each source. */
  readonly #stamps = new LRUCache<number, { readonly serial: number; readonly arrivedMs: number }>({
    max: STAMP_SOURCES_MAX,
  })
  #indexedTo = 0
  /** The callers that wait for the next round. Undefined while no round runs. */
  #waiting: CaughtUp[] | undefined = undefined

  constructor(
    queue: BrowsableQueue,
    directory: QueueSafety & { readonly turn: { readonly scheduler: Scheduler } },
    clock: Clock,
  ) {
    this.queue = queue
    this.cleared = new ClearedTopics(queue, clock)
    this.#directory = directory
    this.#scheduler = directory.turn.scheduler
  }

  get indexedTo(): number {
    return this.#indexedTo
  }

  get size(): number {
    return this.#all.size
  }

  /** The index of the topic's message among those up to `indexedTo`, even if the message has expired. */
  lastIndexOf(topic: string): LogIndex | undefined {
    const index = this.#tree.get(topic)?.index
    return index !== undefined && this.queue.holds(index) ? index : undefined
  }

  /** RETAINED-7. The recent sources, each with its last serial up to `indexedTo`. */
  lastStamps(wallMs: number): readonly RetainedStamp[] {
    const recent = [...this.#stamps].filter(([, { arrivedMs }]) => wallMs - arrivedMs < STAMP_MS)
    return recent.map(([source, { serial }]) => ({ source, serial }))
  }

  topicOf({ source, contentStart, contentEnd }: MessageRef): string {
    return this.#content.read(source, contentStart, contentEnd).topicText()
  }

  has(topic: string): boolean {
    return this.#tree.get(topic) !== undefined
  }

  /** The `retainedBytes` of the topic's message, or 0. */
  bytesOf(topic: string): number {
    return retainedBytes(topic, this.#tree.get(topic)?.bytes ?? 0)
  }

  /** Runs `task` in a later turn, as work of the queue's vhost. */
  defer(task: () => void): void {
    this.#scheduler.defer(this.#scheduler.ofVhost(this.queue.record.vhost), task)
  }

  /** Indexes all messages that the queue has now. */
  catchUp(done: CaughtUp): void {
    if (this.#waiting !== undefined) this.#waiting.push(done)
    else if (this.#indexedTo === this.queue.lastIndex) done(!this.queue.isClosed)
    else this.#runRound([done])
  }

  /**
   * The indexes up to `upTo` whose messages match the filter, in ascending order. The result may be cached, and then
   * includes messages that were removed since.
   */
  indexesOf(filter: string, upTo: number, wallMs: number): Float64Array {
    const key = `${upTo} ${filter}`
    const known = this.#matches.get(key)
    if (known !== undefined) return known
    const found = this.find(filter, wallMs).filter(({ index }) => index <= upTo)
    const indexes = Float64Array.from(found, ({ index }) => index).sort()
    if (indexes.length >= CACHED_MATCHES_MIN) this.#matches.set(key, indexes)
    return indexes
  }

  /** The unexpired messages that match the filter, or all of them. */
  find(filter: string | undefined, wallMs: number): RetainedFacts[] {
    const found = filter === undefined ? [...this.#all] : this.#tree.matchingFilter(filter)
    return found.filter((facts) => this.#isLive(facts, wallMs))
  }

  remove(facts: RetainedFacts): void {
    this.#tree.delete(facts.topic)
    if (this.#all.delete(facts)) this.#count(facts, -1)
    this.queue.remove(facts.index)
  }

  /** O(messages). */
  removeExpired(wallMs: number): void {
    const expired = [...this.#all].filter((facts) => !this.#isLive(facts, wallMs))
    // RETAINED-4. An expired message has still replaced the earlier ones.
    this.cleared.addAll(expired, ({ arrivedMs }) => arrivedMs)
    for (const facts of expired) this.remove(facts)
  }

  /** An operator may have purged the queue. */
  #isLive({ index, expiresMs = Number.POSITIVE_INFINITY }: RetainedFacts, wallMs: number): boolean {
    return expiresMs > wallMs && this.queue.holds(index)
  }

  #runRound(callers: readonly CaughtUp[]): void {
    const upTo = this.queue.lastIndex
    this.#waiting = []
    const end: CaughtUp = (isCurrent) => {
      if (isCurrent) this.#indexedTo = upTo
      for (const done of callers) done(isCurrent)
      const next = this.#waiting ?? []
      this.#waiting = undefined
      if (next.length > 0) this.#runRound(next)
    }
    if (isBelowMinimum(this.queue.record)) this.defer(() => end(false))
    else {
      // Deferred, because the queue must not change in the middle of reporting its safe messages.
      this.#directory.whenSafe(this.queue, (isSafe) =>
        this.defer(() => (isSafe ? this.#indexSlice(upTo, end) : end(false))),
      ) // The predecessor is removed only now, so that no failover loses both.
    }
  }

  #indexSlice(upTo: number, end: CaughtUp): void {
    const peek = this.queue.peek()
    const indexes = peek.near(this.#indexedTo + 1, false, INDEXED_PER_SLICE).filter((index) => index <= upTo)
    const readFrom = (at: number): void => {
      const index = indexes[at]
      if (this.queue.isClosed || indexes.length === 0) end(!this.queue.isClosed)
      else if (index === undefined) this.defer(() => this.#indexSlice(upTo, end))
      else {
        peek.read(index, (message) => {
          this.#scheduler.charge(INDEXING_UNITS)
          if (message !== undefined) this.#add(message)
          this.#indexedTo = index
          readFrom(at + 1)
        })
      }
    }
    readFrom(0)
  }

  #add({ index, arrivedMs, source, recordStart, contentStart, contentEnd }: PeekedMessage): void {
    const content = this.#content.read(source, contentStart, contentEnd)
    const topic = content.topicText()
    const bytes = contentBodyBytes(source, contentStart)
    const expiresMs = expiryOf(source, contentStart, arrivedMs)
    const facts = { topic, index, qos: content.qos, bytes, arrivedMs, expiresMs }
    const before = this.#tree.get(topic)

    // A republished message may be days old, so it is skipped if its topic has changed since.
    const isRepublished = recordStart !== undefined && (headFlags(source, recordStart) & HEAD_DEAD_LETTER) !== 0
    if (isRepublished && this.#isSuperseded(facts, before)) {
      this.queue.remove(index)
      return
    }

    const stamp = isRepublished ? undefined : readRetainedStamp(source, contentEnd)
    if (stamp !== undefined) this.#stamps.set(stamp.source, { serial: stamp.serial, arrivedMs })

    if (bytes === 0) this.cleared.add(topic, arrivedMs)
    if (before !== undefined) this.remove(before)
    if (bytes === 0) this.queue.remove(index)
    else {
      this.#tree.set(topic, facts)
      this.#all.add(facts)
      this.#count(facts, 1)
    }
  }

  /** RETAINED-4. Whether the topic counts as set or cleared after the arrival of a republished message. */
  #isSuperseded({ topic, arrivedMs }: RetainedFacts, current: RetainedFacts | undefined): boolean {
    const setMs = current?.arrivedMs ?? 0
    const changedMs = Math.max(this.cleared.credible(setMs) ?? 0, this.cleared.timeOf(topic) ?? 0)
    if (this.cleared.credible(arrivedMs) !== undefined) return changedMs > arrivedMs

    // An arrival in the future is from a clock that was wrong, so it does not prove that the message is the newer one.
    if (changedMs > 0) return true

    // Two times in the future are probably from the same clock, which has stamped them in the right order.
    return Math.max(setMs, this.cleared.storedTimeOf(topic) ?? 0) > arrivedMs
  }

  #count({ topic, bytes }: RetainedFacts, sign: 1 | -1): void {
    this.extraBytes += sign * longTopicBytes(topic.length)
    this.bytes += sign * retainedBytes(topic, bytes)
    this.changes += 1
  }
}

/** The wall time at which a stored retained message expires, if it does. Only a replica knows `arrivedMs` (RETAINED-8). */
export function expiryOf(source: Buffer, start: number, arrivedMs?: number): number | undefined {
  const headers = readContentHeaders(source, start)
  if (!headers.ok) return undefined
  const ttl = tableLookup(headers.value, TTL_HEADER)
  if (ttl !== undefined && arrivedMs !== undefined) return arrivedMs + Number(fieldInteger(ttl))

  const value = tableLookup(headers.value, EXPIRES_AT_HEADER)
  return value === undefined ? undefined : Number(fieldInteger(value))
}
