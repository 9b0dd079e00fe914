/**
 * Dead-letters the messages of one queue, on its leader.
 *
 * DEADLETTER-1 A message stays in its queue until every target queue has confirmed it. It is published again, to the
 * targets that lack it, for as long as that takes. So a target may get it twice, but not one that dead-letters it on
 * overflow.
 * DEADLETTER-2 A target gets the messages in the order in which they died. After a refusal nothing more is published
 * until every refused message is back in its place; the target refuses those that were already under way
 * (`RefusedSources`).
 * DEADLETTER-3 A message that reaches no queue goes to the retention queue, if `retain-dropped` is set. Otherwise it
 * is dropped, unless the queue `keepsUnroutable`. It then waits, counts towards the length limits, and may be overtaken.
 * DEADLETTER-4 While dead-lettering is blocked, and only then, the waiting messages are recorded for the next leader.
 */
import {
  ByteWriter,
  contentBodyBytes,
  contentExchange,
  contentFrontEnd,
  type FieldValue,
  tableLookup,
} from '@warren/codec'
import {
  type ExchangeName,
  headHiddenKeys,
  headRecentDeaths,
  type LogIndex,
  type Position,
  type QueueName,
  type QueueUid,
  type Timer,
} from '@warren/kernel'
import {
  droppedQueueName,
  isDelayQueue,
  isTransactionQueue,
  type QueueRecord,
  type QueueSettings,
  readTransactionHeaders,
  SCHEDULE_QUEUE,
  transactionOrigin,
} from '@warren/model'
import type { DeadMessage, Endings } from '@warren/queue'
import {
  InternalPublisher,
  type OutgoingMessage,
  type PublishingDependencies,
} from '../publishing/internal-publisher.ts'
import { type DeadLetter, type DeadLetterSource, writeDeadLetter, writeDueMessage } from './dead-letter.ts'
import { DeadLetterContents } from './dead-letter-contents.ts'
import { isCycle } from './death-record.ts'
import { DroppedStore } from './dropped-store.ts'

const RETRY_MS = 1_000
/** A confirm takes milliseconds. Without one for this long, the messages count as waiting for their target. */
const STALLED_MS = 1_000
/** The most messages dead-lettered in one turn, which takes a few milliseconds. */
const DEAD_LETTERS_AT_ONCE = 256
/** Twice as many as can expire in one pump, so that the record catches up. Takes a few milliseconds. */
const RECORDED_AT_ONCE = 8192
/** With more messages without a target, all dead-lettering waits, which bounds the work of each retry. */
const POSTPONED_MAX = 256
const DEFAULT_EXCHANGE = '' as ExchangeName

/** The routing of a dead-lettered message, which may differ from the address in its content. */
type DeadLetterRoute = Pick<OutgoingMessage, 'exchange' | 'routingKey' | 'extraKeys' | 'ttlMs'>

interface OutgoingDeadLetter extends OutgoingMessage {
  readonly dead: DeadMessage
}

/** Stores the waiting messages for the next leader (DEADLETTER-4). See `DeadLetterNotes`. */
interface WaitingNotes {
  readonly lastTurn: number
  readonly capacity: number
  add(messages: readonly DeadMessage[]): void
  forget(turn: number): void
}

export class DeadLetterWriter {
  readonly #source: DeadLetterSource
  readonly #endings: Endings
  readonly #dependencies: PublishingDependencies
  readonly #notes: WaitingNotes
  readonly #publisher: InternalPublisher<OutgoingDeadLetter>
  readonly #content = new ByteWriter()
  readonly #keepDropped: DroppedStore
  readonly #contents: DeadLetterContents
  /** For each message that only some of its targets have accepted, those targets. */
  readonly #reached = new Map<LogIndex, Set<QueueUid>>()
  /** The messages that were refused at least once, and are still in the queue. */
  readonly #refused = new Set<number>()
  /** The messages that one target has refused, while another has yet to answer. */
  readonly #failing = new Set<LogIndex>()
  /** The messages that reached no queue, and go to the retention queue next (DEADLETTER-3). */
  readonly #unroutable = new Set<number>()
  /** The messages that reached no queue, until their next attempt (DEADLETTER-3). */
  readonly #postponed: DeadMessage[] = []
  /** When a message last left, or the first one died. Infinity while there is none. */
  #progressAtMs = Number.POSITIVE_INFINITY
  #stallTimer: Timer | undefined = undefined
  #isPausing = false
  #isClosed = false
  /** The warnings that have been logged, each of which is logged only once. */
  readonly #loggedWarnings = new Set<string>()

  constructor(source: DeadLetterSource, endings: Endings, notes: WaitingNotes, dependencies: PublishingDependencies) {
    this.#source = source
    this.#endings = endings
    this.#notes = notes
    this.#dependencies = dependencies
    this.#publisher = new InternalPublisher({ ...dependencies, onCapacity: () => source.mark() })
    this.#keepDropped = new DroppedStore(source, dependencies)
    this.#contents = new DeadLetterContents(endings, dependencies.messageLog, () => source.mark())
  }

  /** The number of dead-lettered messages that wait for a target. Zero while they flow. */
  get blockedCount(): number {
    const isBlocked = this.#refused.size > 0 || this.#dependencies.clock.nowMs() - this.#progressAtMs > STALLED_MS
    return isBlocked ? this.#endings.table.size : 0
  }

  /** Publishes the waiting messages until the publisher's window is full. */
  write(): void {
    this.#progressAtMs = Math.min(this.#progressAtMs, this.#dependencies.clock.nowMs())
    for (let left = DEAD_LETTERS_AT_ONCE; this.#isNextHere() && this.#publisher.hasCapacity(); left -= 1) {
      if (left === 0) {
        this.#source.mark()
        break
      }
      this.#writeNext()
    }
    this.#recordIfBlocked()
  }

  /** This node no longer leads the queue. The next leader dead-letters the remaining messages. */
  close(): void {
    this.#isClosed = true
    this.#isPausing = true
    this.#stallTimer?.cancel()
    this.#publisher.close()
  }

  /** DEADLETTER-4 */
  #recordIfBlocked(): void {
    if (this.#isClosed || this.#endings.table.size === 0) return
    if (this.blockedCount === 0) {
      // A target that does not respond causes no event.
      this.#stallTimer ??= this.#dependencies.timers.after(STALLED_MS, () => {
        this.#stallTimer = undefined
        this.#recordIfBlocked()
      })
      return
    }
    const max = Math.min(RECORDED_AT_ONCE, this.#notes.capacity)
    const messages = this.#endings.after(this.#notes.lastTurn, max, () =>
      this.#postponed.concat(this.#publisher.pending().map(({ dead }) => dead)),
    )
    this.#notes.add(messages)
    if (messages.length === RECORDED_AT_ONCE) this.#source.mark()
  }

  /**
   * False if no message waits, during a retry pause (DEADLETTER-2), and while the content or the retention queue is
   * awaited.
   */
  #isNextHere(): boolean {
    const index = this.#endings.waitingAt(0)
    if (index === undefined || this.#isPausing || this.#failing.size > 0) return false
    return (!this.#isForDroppedStore(index) || this.#keepDropped.isReady()) && this.#contents.ensureFirstLoaded()
  }

  #isForDroppedStore(index: number): boolean {
    return this.#source.record.settings.deadLetterExchange === undefined || this.#unroutable.has(index)
  }

  #writeNext(): void {
    const endings = this.#endings
    if (!endings.next()) return
    const { nextIndex: index, nextEnding: ending, nextTurn: turn } = endings
    const dead = { index, ending, turn }
    const { settings, name } = this.#source.record
    const isRetained = this.#isForDroppedStore(index)
    const bodyCopy = this.#contents.takeBodyCopy(index)
    const keepDropped = isRetained ? this.#keepDropped.settings : undefined
    if ((isRetained && keepDropped === undefined) || !endings.table.find(index)) {
      this.#leave(dead) // The queue's settings have changed meanwhile, or the message was damaged.
      return
    }
    const position = endings.table.takenPosition as Position
    const stored = this.#contents.take(index, position)
    const { buffer, contentStart, contentEnd } = this.#source.annotated(index, stored)
    this.#content.reset()
    // The exchange of a scheduled message is only looked up.
    const own = name === SCHEDULE_QUEUE ? (contentExchange(buffer, contentStart) as ExchangeName) : undefined
    const facts = {
      queue: name,
      ending,
      timeSeconds: Math.floor(this.#dependencies.clock.wallMs() / 1000),
      exchange: isRetained ? undefined : (own ?? settings.deadLetterExchange),
      routingKey: isRetained ? undefined : settings.deadLetterRoutingKey,
      hiddenKeys: headHiddenKeys(stored.buffer, stored.recordStart),
      recentDeaths: headRecentDeaths(stored.buffer, stored.recordStart),
    }
    const write = isDelayQueue(name) ? writeDueMessage : writeDeadLetter
    // Annotating an AMQP 1.0 message may change what follows its body.
    const body = buffer === stored.buffer ? bodyCopy : undefined
    const end = body === undefined ? contentEnd : contentFrontEnd(buffer, contentStart)
    const deadLetter = write(buffer, contentStart, end, facts, this.#content)
    const content = body?.withFront(this.#content.view()) ?? this.#content.view()
    const bodyBytes = contentBodyBytes(content, 0)
    const route =
      facts.exchange === undefined
        ? routeToDroppedQueue(name, keepDropped?.ms)
        : { ...deadLetter, exchange: facts.exchange }
    this.#publisher.publish(this.#outgoing(dead, deadLetter, route, bodyBytes, isRetained), content, 0, content.length)
    bodyCopy?.release()
  }

  #outgoing(
    dead: DeadMessage,
    deadLetter: DeadLetter,
    route: DeadLetterRoute,
    bodyBytes: number,
    isRetained: boolean,
  ): OutgoingDeadLetter {
    const reached = this.#reached.get(dead.index) ?? new Set()
    return {
      ...deadLetter,
      ...route,
      dead,
      vhost: this.#source.record.vhost,
      isDeadLetter: true,
      goesTo: (queue) => !this.#isSkipped(deadLetter, route, bodyBytes, queue),
      reached,
      refused: () => this.#failing.add(dead.index),
      ended: (isSafe) => {
        if (!isSafe) this.#repeat(dead, reached)
        else if (reached.size > 0 || isRetained) this.#leave(dead)
        else if (this.#keepDropped.settings !== undefined) this.#retain(dead)
        else if (this.#source.record.settings.keepsUnroutable) this.#postpone(dead)
        else this.#leave(dead)
      },
    }
  }

  #leave({ index, ending, turn }: DeadMessage): void {
    this.#reached.delete(index)
    this.#refused.delete(index)
    this.#unroutable.delete(index)
    if (this.#refused.size === 0) this.#endings.lacksTarget = false
    this.#endings.leave(index, ending)
    this.#notes.forget(turn)
    this.#progressAtMs = this.#endings.table.size === 0 ? Number.POSITIVE_INFINITY : this.#dependencies.clock.nowMs()
    this.#source.mark()
  }

  /** DEADLETTER-3 */
  #retain(dead: DeadMessage): void {
    this.#unroutable.add(dead.index)
    if (!this.#endings.scheduleRetry(dead.index, dead.ending, dead.turn)) this.#leave(dead)
    this.#source.mark()
  }

  /** DEADLETTER-3 */
  #postpone(dead: DeadMessage): void {
    this.#endings.lacksTarget = true
    this.#refused.add(dead.index)
    this.#postponed.push(dead)
    if (this.#isPausing || this.#postponed.length > POSTPONED_MAX) {
      for (const each of this.#postponed.splice(0)) this.#repeat(each)
    } else if (this.#postponed.length === 1) {
      this.#source.mark() // DEADLETTER-4
      this.#dependencies.timers.after(RETRY_MS, () => this.#isClosed || this.#retryPostponed())
    }
  }

  #retryPostponed(): void {
    for (const dead of this.#postponed.splice(0))
      if (!this.#endings.scheduleRetry(dead.index, dead.ending, dead.turn)) this.#leave(dead)
    this.#source.mark()
  }

  #repeat(dead: DeadMessage, reached?: Set<QueueUid>): void {
    const { index, ending, turn } = dead
    if (reached !== undefined && reached.size > 0) this.#reached.set(index, reached)
    this.#failing.delete(index)
    if (this.#endings.scheduleRetry(index, ending, turn)) this.#refused.add(index)
    else this.#leave(dead)
    if (this.#isPausing) return
    this.#source.mark() // DEADLETTER-4
    this.#isPausing = true
    this.#dependencies.timers.after(RETRY_MS, () => {
      this.#isPausing = this.#isClosed
      this.#source.mark()
    })
  }

  /** Whether to skip a target with which the message would cycle, or wait in this queue, forever. */
  #isSkipped(
    deadLetter: DeadLetter,
    route: DeadLetterRoute,
    bodyBytes: number,
    { name, settings }: QueueRecord,
  ): boolean {
    const source = this.#source.record.name
    const header = (key: string): FieldValue | undefined => tableLookup(deadLetter.headers, key)
    // Only a scheduled message still has the address for which its publisher's permissions were checked.
    const origin = source === SCHEDULE_QUEUE ? transactionOrigin(name, route.exchange) : 'indirect'
    if (isDelayQueue(source) ? source === SCHEDULE_QUEUE && name === source : isCycle(deadLetter, name)) {
      this.#warnOnce('dead-letter cycle detected: messages are not sent to this target', name)
    } else if (neverTakes(settings, bodyBytes)) {
      this.#warnOnce('dead-lettered messages exceed the length limit of the target queue and are not sent to it', name)
    } else if (isTransactionQueue(name) && !readTransactionHeaders(header, bodyBytes, origin).ok) {
      this.#warnOnce(
        'dead-lettered messages are decisions or lack valid transaction headers, and are not sent to this target',
        name,
      )
    } else return false
    return true
  }

  #warnOnce(what: string, to: QueueName): void {
    if (this.#loggedWarnings.has(what)) return
    this.#loggedWarnings.add(what)
    const { vhost, name: queue } = this.#source.record
    this.#dependencies.log.warn(what, { vhost, queue, to })
  }
}

/** The route to the retention queue of `source`. */
function routeToDroppedQueue(source: QueueName, ttlMs: number | undefined): DeadLetterRoute {
  const route = { exchange: DEFAULT_EXCHANGE, routingKey: droppedQueueName(source), extraKeys: [] }
  return ttlMs === undefined ? route : { ...route, ttlMs }
}

/** Whether the target would refuse the message even when empty. A target that dead-letters its overflow accepts it. */
function neverTakes(settings: QueueSettings, bodyBytes: number): boolean {
  const { overflow, messagesMax, messageBytesMax, deadLetterExchange } = settings
  if (overflow === 'drop-head' || (overflow === 'reject-publish-dlx' && deadLetterExchange !== undefined)) return false
  return messagesMax === 0 || (messageBytesMax !== undefined && bodyBytes > messageBytesMax)
}
