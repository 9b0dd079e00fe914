/** The selectors of a local queue: those of its consumers, and the filter that its arguments set for publishes. */

import { type ContentMatcher, type MessageFilter, parseJmsSelector, selectorBytes } from '@warren/amqp10-codec'
import {
  fail,
  type MessageRef,
  ok,
  type Position,
  type Result,
  UNITS_PER_MS,
  type VhostName,
  WORK,
} from '@warren/kernel'
import type { QueueSettings } from '@warren/model'
import type { Selector } from '@warren/queue'
import type { Account, CacheHolder, Lease } from '@warren/resources'
import { memoryRefusalText } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import type { Turn } from '../../turn.ts'

/** A new message is examined by each selector that waits, which takes a few milliseconds at this limit. */
export const SELECTORS_MAX = 4096
/** Some frameworks open a consumer for each message. It continues the search of the previous one. */
const UNUSED_MAX = 16
/** The memory of a search, with its list of requeued messages. */
const SEARCH_BYTES = 16_384
/** A filter reads about this many bytes of headers in a microsecond. */
const BYTES_PER_COST = 512

export interface SelectorDependencies {
  readonly account: Account
  readonly matcher: ContentMatcher
  readonly messageLog: MessageLog
  readonly turn: Turn
}

/** The microseconds that a filter takes for a message with this many bytes of headers. */
function costOf({ passes }: MessageFilter, bytes: number): number {
  return (passes + 1) * (1 / 4 + bytes / BYTES_PER_COST)
}

function unitsOf(cost: number): number {
  return Math.ceil((cost * UNITS_PER_MS) / 1000)
}

export class ConsumerSelector implements Selector {
  readonly text: string
  readonly bytes: number
  cost = 0
  consumerCount = 0
  readonly #filter: MessageFilter
  readonly #dependencies: SelectorDependencies

  constructor(text: string, filter: MessageFilter, dependencies: SelectorDependencies) {
    this.text = text
    this.bytes = SEARCH_BYTES + selectorBytes(text, filter)
    this.#filter = filter
    this.#dependencies = dependencies
  }

  matches(position: Position): boolean {
    const { messageLog, matcher, turn } = this.#dependencies
    messageLog.locate(position)
    const { buffer, contentStart, contentEnd } = messageLog.located
    const bytes = matcher.read(buffer, contentStart, contentEnd)
    this.cost = costOf(this.#filter, bytes) + this.text.length / BYTES_PER_COST
    turn.scheduler.charge(unitsOf(this.cost))
    return matcher.matches(this.#filter) === true
  }
}

/** Consumers with the same text share one selector. Selectors in use count as subscriptions, and unused ones as cache. */
export class ConsumerSelectors implements CacheHolder {
  readonly #dependencies: SelectorDependencies
  readonly #used = new Map<string, ConsumerSelector>()
  /** Oldest first. */
  readonly #unused = new Map<string, ConsumerSelector>()
  readonly #account: Account
  /** Pays for the selectors in use. */
  readonly #lease: Lease

  constructor(vhost: VhostName, dependencies: SelectorDependencies) {
    this.#account = dependencies.account.ofVhost(vhost)
    this.#lease = this.#account.lease('subscription')
    this.#dependencies = dependencies
  }

  /** The error is the reason for the refusal. */
  acquire(text: string): Result<ConsumerSelector, string> {
    const selector = this.#used.get(text)
    const acquired = selector === undefined ? this.#add(text) : ok(selector)
    if (acquired.ok) acquired.value.consumerCount += 1
    return acquired
  }

  release(selector: ConsumerSelector): void {
    selector.consumerCount -= 1
    if (selector.consumerCount > 0 || !this.#used.delete(selector.text)) return
    this.#lease.shrink(selector.bytes)
    this.#unused.set(selector.text, selector)
    const [oldest] = this.#unused.keys()
    if (oldest !== undefined && this.#unused.size > UNUSED_MAX) this.#unused.delete(oldest)
    this.#holdUnused()
  }

  reclaim(): void {
    this.#unused.clear()
  }

  close(): void {
    this.#lease.release()
    this.#used.clear()
    this.reclaim()
    this.#holdUnused()
  }

  #add(text: string): Result<ConsumerSelector, string> {
    if (this.#used.size >= SELECTORS_MAX) return fail(`the queue already has ${SELECTORS_MAX} different selectors`)
    const filter = parseJmsSelector(text)
    if (!filter.ok) return filter
    const selector = this.#unused.get(text) ?? new ConsumerSelector(text, filter.value, this.#dependencies)
    const refusal = this.#lease.grow(selector.bytes)
    if (refusal !== undefined) return fail(memoryRefusalText(refusal))
    this.#used.set(text, selector)
    if (this.#unused.delete(text)) this.#holdUnused()
    return ok(selector)
  }

  #holdUnused(): void {
    const bytes = [...this.#unused.values()].reduce((sum, selector) => sum + selector.bytes, 0)
    this.#account.hold(this, bytes)
  }
}

/** The publishes that the queue of a topic subscription accepts. Its memory counts as part of the queue's definition. */
export class PublishFilter {
  readonly #filter: MessageFilter | undefined
  readonly #excludedPublisher: Buffer | undefined
  readonly #dependencies: SelectorDependencies

  constructor({ selector, noLocal }: QueueSettings, dependencies: SelectorDependencies) {
    // The selector is invalid only if the queue was declared by a version that ignored it.
    const parsed = selector === undefined ? undefined : parseJmsSelector(selector)
    this.#filter = parsed?.ok === true ? parsed.value : undefined
    this.#excludedPublisher = noLocal === undefined ? undefined : Buffer.from(noLocal)
    this.#dependencies = dependencies
  }

  /** A message that is too large to evaluate is accepted, so that it is neither lost nor rejected for all subscribers. */
  accepts({ source, contentStart, contentEnd }: MessageRef): boolean {
    const { matcher, turn } = this.#dependencies
    const bytes = matcher.read(source, contentStart, contentEnd)
    turn.scheduler.charge(WORK.selector + (this.#filter === undefined ? 0 : unitsOf(costOf(this.#filter, bytes))))
    if (this.#excludedPublisher !== undefined && matcher.isPublishedBy(this.#excludedPublisher)) return false
    return this.#filter === undefined || matcher.matches(this.#filter) !== false
  }
}
