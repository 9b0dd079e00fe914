/** Answers questions about the retained MQTT messages whose queue this node leads, and removes replaced and expired ones. */

import type { PeekedMessage, QueueDirectory } from '@warren/broker'
import { type BrowsableQueue, guardAdmission, NOTES, type QueueSafety } from '@warren/broker'
import { type Answered, BatchedRequest, type RequestDependencies } from '@warren/cluster'
import type { RetainedStamp } from '@warren/codec'
import {
  type Clock,
  type Log,
  type LogIndex,
  type MessageRef,
  type QueueUid,
  type VhostName,
  WORK,
} from '@warren/kernel'
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import { memoryRefusalText, VhostLeases } from '@warren/resources'
import { expiryOf, longTopicBytes, type RetainedFacts, RetainedIndex, retainedBytes } from './retained-index.ts'
import { type RetainedLimits, RetainedQuota } from './retained-quota.ts'

/** The most indexes in one answer; 64 such answers take about 3 MB. */
const MATCHES_MAX = 4_096
/** An answer ends with the message that exceeds this size. */
const READ_BYTES_MAX = 131_072
/** A larger content is sent in parts, because responses share the control lane with heartbeats. */
const PART_BYTES = 2 * 1024 ** 2
/** Ends the base64 of a part that is not the last. */
const CONTINUED = '.'
/** Separates a message's remaining time in milliseconds from the base64 that follows it. */
const TTL_END = ':'
/** The total length of the topics in a list. Escaped, it still fits a response of 16 MiB. */
const LISTED_CHARACTERS_MAX = 2_560_000
/** The least that a lookup costs. One can visit every retained message, and the scheduler then charges its time. */
const LOOKUP_UNITS = 2 * WORK.request
/** The heap memory of a topic of 255 bytes in the index. A replica knows only the number of its messages. */
const TOPIC_BYTES = 1_280
const EXPIRY_CHECK_MS = 60_000
const REFUSAL_LOG_MS = 60_000

interface MatchQuestion {
  readonly uid: QueueUid
  readonly filter: string
  /** Continues an earlier answer. */
  readonly range?: IndexRange | undefined
}

export interface IndexRange {
  readonly after: number
  readonly upTo: number
}

export interface RetainedMatches {
  readonly indexes: readonly LogIndex[]
  /** The range that has further matches. It ends where the queue ended at the first question. */
  readonly rest: IndexRange | undefined
  /** The end of the store, in the answer to a question without a range. */
  readonly snapshot?: { readonly upTo: number; readonly stamps: readonly RetainedStamp[] } | undefined
}

interface ReadQuestion {
  readonly uid: QueueUid
  readonly indexes: readonly LogIndex[]
  /** The start of the part within each content. */
  readonly offset: number
  /** RETAINED-8. Asks for the remaining time before each content that expires. */
  readonly withTtl?: boolean
}

export interface FetchedMessage {
  readonly content: Buffer
  /** By this node's `Clock.nowMs`; Infinity for a message that does not expire. */
  readonly expiresAtMs: number
}

interface OperatorQuestion {
  readonly uid: QueueUid
  /** Undefined selects all topics, including those that begin with `$`. */
  readonly filter: string | undefined
  /** The most messages to list. */
  readonly limit: number
  readonly deletes: boolean
}

export interface RetainedList {
  readonly total: number
  /** In the order of their topics. */
  readonly messages: readonly RetainedFacts[]
}

type LeaderDependencies = RequestDependencies & {
  readonly clock: Clock
  readonly log: Log
  readonly config?: { readonly retainedLimits?: RetainedLimits | undefined }
}

export class RetainedLeader {
  readonly match: BatchedRequest<MatchQuestion, RetainedMatches>
  readonly manage: BatchedRequest<OperatorQuestion, RetainedList>
  /** The messages in all indexes, as of the last tick. */
  count = 0
  /** Returns the contents of the first indexes in base64; the empty text for a message that is gone. */
  readonly #parts: BatchedRequest<ReadQuestion, readonly string[]>
  readonly #dependencies: LeaderDependencies
  readonly #directory: QueueSafety & Pick<QueueDirectory, 'localQueue' | 'replicaSize' | 'account' | 'turn'>
  readonly #indexes = new WeakMap<BrowsableQueue, RetainedIndex>()
  readonly #quotas = new WeakMap<RetainedIndex, RetainedQuota>()
  #expiryCheckedAtMs = 0
  readonly #leases: VhostLeases
  #refusalLoggedAtMs = Number.NEGATIVE_INFINITY

  constructor(dependencies: LeaderDependencies, directory: QueueDirectory) {
    this.#dependencies = dependencies
    this.#directory = directory
    this.#leases = new VhostLeases(directory.account, 'retained')
    this.match = new BatchedRequest(dependencies, { name: 'mqtt.retained.match', batchMax: 64 }, (question, done) =>
      this.#whenCurrent(question.uid, (index) =>
        index === undefined ? done(undefined) : index.defer(() => done(this.#match(index, question))),
      ),
    )
    this.#parts = new BatchedRequest(dependencies, { name: 'mqtt.retained.read', batchMax: 1 }, (question, done) =>
      this.#read(question, done),
    )
    this.manage = new BatchedRequest(dependencies, { name: 'mqtt.retained.manage', batchMax: 1 }, (question, done) =>
      this.#whenCurrent(question.uid, (index) => (index ? this.#manage(index, question, done) : done(undefined))),
    )

    // A new leader would otherwise admit any number of messages until the next tick.
    if (dependencies.config?.retainedLimits === undefined) return
    dependencies.metadata.onEvents((events) => {
      for (const event of events) {
        const hasQueue = event.kind === 'queueDeclared' || event.kind === 'queueChanged'
        if (hasQueue && event.queue.name === MQTT_RETAINED_QUEUE) this.indexOf(event.queue.uid)
      }
    })
  }

  /** Fetches the contents of the first indexes from the queue's leader. Undefined stands for a message that is gone. */
  fetch(uid: QueueUid, indexes: readonly LogIndex[], done: Answered<readonly (FetchedMessage | undefined)[]>): void {
    const { clock } = this.#dependencies
    this.#parts.askLeader({ uid, indexes, offset: 0, withTtl: true }, (answers) => {
      const receivedAtMs = clock.nowMs()
      const withExpiry = (content: Buffer | undefined, at: number): FetchedMessage | undefined => {
        if (content === undefined) return undefined
        return { content, expiresAtMs: receivedAtMs + (ttlOf(answers?.[at] ?? '') ?? Number.POSITIVE_INFINITY) }
      }
      const texts = answers?.map((text) => text.slice(text.indexOf(TTL_END) + 1))
      const last = texts?.at(-1)
      if (texts === undefined || last === undefined) {
        done(texts && [])
        return
      }
      const contents = texts.slice(0, -1).map((text) => (text === '' ? undefined : Buffer.from(text, 'base64')))
      const parts: Buffer[] = []
      const received = (text: string | undefined): void => {
        parts.push(Buffer.from(text ?? '', 'base64')) // The decoder skips the marker.
        if (text === undefined) done(undefined)
        else if (!text.endsWith(CONTINUED))
          done([...contents, text === '' ? undefined : Buffer.concat(parts)].map(withExpiry))
        else {
          const question = {
            uid,
            indexes: indexes.slice(contents.length, texts.length),
            offset: parts.length * PART_BYTES,
          }
          this.#parts.askLeader(question, (next) => received(next?.[0]))
        }
      }
      received(last)
    })
  }

  /** Called every second. Replicas are charged too, because any of them may have to build the index. O(vhosts). */
  tick(): void {
    const { metadata, clock } = this.#dependencies
    const isExpiryDue = clock.nowMs() - this.#expiryCheckedAtMs >= EXPIRY_CHECK_MS
    if (isExpiryDue) this.#expiryCheckedAtMs = clock.nowMs()
    this.count = 0
    const sizes: [VhostName, number][] = []
    for (const { name } of metadata.current.vhosts()) {
      const record = metadata.current.queue(name, MQTT_RETAINED_QUEUE)
      const index = record && this.indexOf(record.uid)
      this.count += index?.size ?? 0
      const stored = record === undefined ? 0 : (index?.queue.readyCount ?? this.#directory.replicaSize(record.uid))
      sizes.push([name, stored * TOPIC_BYTES + (index?.extraBytes ?? 0)])
      const caughtUp = index && this.#quotas.get(index)?.beginCatchUp()
      index?.catchUp((isCurrent) => {
        if (!isCurrent) return
        caughtUp?.()
        if (isExpiryDue) index.removeExpired(clock.wallMs())
      })
    }
    this.#leases.resizeAllAdmitted(sizes) // The messages are stored already.
  }

  /** Undefined unless this node leads the queue, which must be a queue of retained messages. */
  indexOf(uid: QueueUid): RetainedIndex | undefined {
    const queue = this.#directory.localQueue(uid)
    if (queue === undefined) return undefined
    const known = this.#indexes.get(queue)
    if (known !== undefined) return known
    const index = new RetainedIndex(queue, this.#directory, this.#dependencies.clock)
    this.#indexes.set(queue, index)
    const limits = this.#dependencies.config?.retainedLimits
    if (limits !== undefined) this.#quotas.set(index, new RetainedQuota(index, limits, queue.readyCount))
    guardAdmission(queue, (message) => this.#admits(index, message))
    return index
  }

  /** While the share is used up, a topic can still be replaced or cleared. */
  #admits(index: RetainedIndex, message: MessageRef): boolean {
    const topic = index.topicOf(message)
    const bytes = TOPIC_BYTES + longTopicBytes(topic.length)
    const refusal = this.#leases.of(index.queue.record.vhost).grow(bytes)
    if (refusal !== undefined && message.bodyBytes > 0 && !index.has(topic)) {
      this.#logRefusal(index, memoryRefusalText(refusal))
      return false
    }
    // A republished message was confirmed before, so the configured limits do not apply to it (RETAINED-4).
    const quota = message.isDeadLetter ? undefined : this.#quotas.get(index)
    const isAdmitted = quota?.admit(topic, retainedBytes(topic, message.bodyBytes)) ?? true
    if (!isAdmitted) this.#logRefusal(index, 'mqtt.retained_message_store.max_messages or max_size_bytes is reached')
    return isAdmitted
  }

  #logRefusal({ queue }: RetainedIndex, reason: string): void {
    const { clock, log } = this.#dependencies
    if (clock.nowMs() - this.#refusalLoggedAtMs < REFUSAL_LOG_MS) return
    this.#refusalLoggedAtMs = clock.nowMs()
    log.warn('retained MQTT message rejected', { vhost: queue.record.vhost, reason })
  }

  /** The read barrier keeps a replaced leader from answering with old messages. */
  #whenCurrent(uid: QueueUid, done: Answered<RetainedIndex>): void {
    this.#dependencies.metadata.barrier((error) => {
      const index = error === undefined ? this.indexOf(uid) : undefined
      if (index === undefined) done(undefined)
      else index.catchUp((isCurrent) => done(isCurrent ? index : undefined))
    })
  }

  #match(index: RetainedIndex, { filter, range }: MatchQuestion): RetainedMatches {
    const { after, upTo } = range ?? { after: 0, upTo: index.indexedTo }
    const found = index.indexesOf(filter, upTo, this.#dependencies.clock.wallMs())
    const all = found.subarray(found.findLastIndex((each) => each <= after) + 1)
    const page = [...all.subarray(0, MATCHES_MAX)] as LogIndex[] // The queue's own indexes.
    const rest = all.length > page.length ? { after: page.at(-1) ?? upTo, upTo } : undefined
    this.#directory.turn.scheduler.charge(LOOKUP_UNITS + page.length)
    const snapshot =
      range === undefined ? { upTo, stamps: index.lastStamps(this.#dependencies.clock.wallMs()) } : undefined
    // The subscriber's node may still have the body of a message that was removed.
    return { indexes: page.filter((each) => index.queue.holds(each)), rest, snapshot }
  }

  #read({ uid, indexes, offset, withTtl }: ReadQuestion, done: Answered<readonly string[]>): void {
    const queue = this.#directory.localQueue(uid)
    const contents: string[] = []
    const readNext = (bytes: number): void => {
      const index = indexes[contents.length]
      if (queue === undefined || queue.isClosed) done(undefined)
      else if (index === undefined || bytes >= READ_BYTES_MAX) done(contents)
      else {
        queue.peek().read(index, (message) => {
          const ttl = message !== undefined && withTtl === true ? ttlText(message, this.#dependencies.clock) : ''
          const text = message === undefined ? '' : ttl + partOf(message, offset)
          contents.push(text)
          readNext(bytes + text.length)
        })
      }
    }
    readNext(0)
  }

  #manage(index: RetainedIndex, { filter, limit, deletes }: OperatorQuestion, done: Answered<RetainedList>): void {
    const wallMs = this.#dependencies.clock.wallMs()
    const found = index.find(filter, wallMs)
    if (!deletes) {
      let characters = 0
      const first = found.sort((a, b) => (a.topic < b.topic ? -1 : 1)).slice(0, limit)
      const fits = ({ topic }: RetainedFacts): boolean => {
        characters += topic.length
        return characters <= LISTED_CHARACTERS_MAX
      }
      done({ total: found.length, messages: first.filter(fits) })
      return
    }
    index.cleared.addAll(found, () => wallMs)
    for (const facts of found) index.remove(facts)
    this.#directory.noteSafely(index.queue, [NOTES.mqttDeleted, '1'], (isSafe) =>
      done(isSafe ? { total: found.length, messages: [] } : undefined),
    )
  }
}

/** The empty text for a message that does not expire. */
function ttlText({ source, contentStart, arrivedMs }: PeekedMessage, clock: Clock): string {
  const expiresMs = expiryOf(source, contentStart, arrivedMs)
  return expiresMs === undefined ? '' : `${expiresMs - clock.wallMs()}${TTL_END}`
}

function ttlOf(text: string): number | undefined {
  const end = text.indexOf(TTL_END)
  return end < 0 ? undefined : Number(text.slice(0, end))
}

function partOf({ source, contentStart, contentEnd }: PeekedMessage, offset: number): string {
  const start = contentStart + offset
  const end = Math.min(contentEnd, start + PART_BYTES)
  return source.toString('base64', start, end) + (end < contentEnd ? CONTINUED : '')
}
