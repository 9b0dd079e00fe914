/**
 * Caches the routes of one user in one vhost: from the bytes of an exchange and a routing key to queue handles, with
 * permissions checked. A route is valid until the generation of the metadata or of the queue directory changes. The
 * user's channels share the cache, and each also remembers its last route.
 *
 * ROUTE-CACHE-1 An outdated route is dropped, because its handles would keep deleted queues in memory without a charge.
 * ROUTE-CACHE-2 The handles of a very wide route are looked up in slices. Each is reused only while it is current.
 * ROUTE-CACHE-3 A route that is unused for a whole generation is dropped, so that unique routing keys take
 * memory in proportion to their rate. Recurring keys stay, up to the cache's size, and so does a very small cache.
 */

import type { Principal } from '@warren/auth'
import { publishRefusal } from '@warren/auth'
import { contentExchange, contentRoutingKey, fullRoutingKey } from '@warren/codec'
import { type Clock, type ExchangeName, SLICE_UNITS, type VhostName, WORK } from '@warren/kernel'
import {
  type HeadersSource,
  isHistoryQueue,
  isTransactionQueue,
  type Metadata,
  type QueueRecord,
  type RouteOutcome,
} from '@warren/model'
import type { Account, CacheHolder } from '@warren/resources'
import { LRUCache } from 'lru-cache'
import type { QueueHandle } from '../queues/directory/message-dispatcher.ts'
import { isAnyTraced } from '../tracing/traced-publish.ts'
import { isReplyName } from './reply-names.ts'

/** The heap memory of a cached route, besides its texts and its handles. */
const ROUTE_BYTES = 320
const CACHED_BYTES_MAX = 64 * 1024 ** 2
/** The account spares its four most recent caches, so each may take only this part of the share. */
const SHARE_PART_MAX = 0.25
/** The charge follows the size in steps, so that a small cache is not registered with the account. */
const CHARGE_STEP_BYTES = 16_384
/** ROUTE-CACHE-3. Routing a key again after a minute costs next to nothing. */
const GENERATION_MS = 60_000
/** A generation takes 2 KB even if it is empty, and each connection may have a cache, so a smaller one continues. */
const GENERATION_BYTES_MIN = 4_096
const NO_HANDLES: readonly QueueHandle[] = []
/** Matches no generation. */
const NEVER = -1

/** The most idle queues that are opened for one route in one step. */
const OPENINGS_MAX = SLICE_UNITS / WORK.queueOpening
/** The same for the handles of remote queues, each of which may need a resend buffer. */
const REMOTE_OPENINGS_MAX = SLICE_UNITS / WORK.target
/** ROUTE-CACHE-2. Among very many queues, this many lookups take about 100 ms. */
const LOOKUPS_MAX = 65_536

/** Thrown for a route with many idle queues, or very many queues. The caller gets their handles in slices, and then routes again. */
export class UnopenedQueues extends Error {
  override readonly name = 'UnopenedQueues'
  readonly records: readonly QueueRecord[]
  /** The handles of the queues that precede `records` in the route. The caller adds the others. */
  readonly handles: QueueHandle[]

  constructor(records: readonly QueueRecord[], handles: QueueHandle[]) {
    super('the route has too many idle queues to open at once')
    this.records = records
    this.handles = handles
  }
}

export interface Route {
  readonly exchange: ExchangeName
  readonly routingKey: string
  /** As `exactTopicOf` in codec. */
  readonly exactTopic: string | undefined
  readonly outcome: RouteOutcome | 'accessRefused' | 'topicAccessRefused'
  /** Empty unless `routed`. Includes queues that are down, so that a publish with a confirm is nacked. */
  readonly targets: readonly QueueHandle[]
  /** A direct reply-to name on the default exchange. The message is delivered, although its outcome is `unroutable`. */
  readonly isReply: boolean
  /**
   * Each message must be routed by itself, because an exchange on the route uses more than the key, or chooses at
   * random.
   */
  readonly dependsOnHeaders: boolean
  /** Some of the targets are traced. */
  readonly isTraced: boolean
  /** A target belongs to a transactional exchange, so the headers of each publish must be validated. */
  readonly isTransactional: boolean
  /** One of the three flags above is set, so that the hot path tests one flag. */
  readonly isSpecial: boolean
  readonly metadata: Metadata
  readonly metadataGeneration: number
  readonly directoryGeneration: number
}

interface RouteSource {
  /** Read on every use, because a snapshot replaces the metadata. */
  readonly metadata: { readonly current: Metadata }
  readonly directory: {
    readonly generation: number
    readonly remoteCount: number
    get(record: QueueRecord): QueueHandle
  }
  readonly account: Account
  readonly clock: Clock
}

type Generation = LRUCache<string, Route>

function newGeneration(): Generation {
  return new LRUCache({
    maxSize: CACHED_BYTES_MAX,
    sizeCalculation: (route, key) => ROUTE_BYTES + 3 * key.length + 8 * route.targets.length,
  })
}

export class RouteCache implements CacheHolder {
  readonly #source: RouteSource
  readonly #vhost: VhostName
  readonly #user: Principal
  readonly #records: QueueRecord[] = []
  /** The routes that were used in the current generation, and those that were last used in the previous one. */
  #routes = newGeneration()
  #older: Generation | undefined = undefined
  #generationEndMs: number
  readonly #isShared: boolean
  #chargedBytes = 0
  #lookedUp = NO_HANDLES

  /** Unless `isShared`, the cache belongs to one connection. */
  constructor(source: RouteSource, vhost: VhostName, user: Principal, isShared = false) {
    this.#isShared = isShared
    this.#source = source
    this.#vhost = vhost
    this.#user = user
    this.#generationEndMs = source.clock.nowMs() + GENERATION_MS
  }

  isCurrent(route: Route): boolean {
    const metadata = this.#source.metadata.current
    return (
      route.metadataGeneration === metadata.generation &&
      route.directoryGeneration === this.#source.directory.generation &&
      route.metadata === metadata
    )
  }

  /**
   * The route of the address from `start` to `bits` (exclusive) of `buffer`. If it `dependsOnHeaders`, use
   * `routeMessage`. Both may throw `UnopenedQueues`.
   */
  find(buffer: Buffer, start: number, bits: number, exactTopic?: string): Route {
    const address = buffer.toString('latin1', start, bits)
    const key = exactTopic === undefined ? address : `${address}/${exactTopic}` // The address states its own length.
    const cached = this.#routes.get(key)
    if (cached !== undefined && this.isCurrent(cached)) return cached

    const older = this.#older?.get(key)
    const route =
      older !== undefined && this.isCurrent(older)
        ? older
        : this.#make(contentExchange(buffer, start), contentRoutingKey(buffer, start), exactTopic)
    this.#add(key, route)
    return route
  }

  /** ROUTE-CACHE-2. `retry` routes again, after its caller has completed the `handles` of `UnopenedQueues`. */
  retryWith(handles: readonly QueueHandle[], retry: () => void): void {
    this.#lookedUp = handles
    try {
      retry()
    } finally {
      this.#lookedUp = NO_HANDLES
    }
  }

  reclaim(): void {
    this.#routes.clear()
    this.#older = undefined
    this.#chargedBytes = 0
  }

  /** ROUTE-CACHE-1. Every route is outdated once a queue has been deleted. */
  queuesDeleted(): void {
    if (this.#routes.size > 0 || this.#older !== undefined) this.#release()
  }

  connectionClosed(): void {
    if (!this.#isShared) this.#release()
  }

  #release(): void {
    this.reclaim()
    this.#source.account.hold(this, 0)
  }

  /** Routes one message by its headers and its additional keys. `find` has checked the permissions. */
  routeMessage(route: Route, headers: HeadersSource, extraKeys: readonly string[] | undefined): readonly QueueHandle[] {
    const { router } = this.#source.metadata.current
    const outcome = router.route(
      this.#vhost,
      route.exchange,
      route.routingKey,
      headers,
      this.#records,
      extraKeys,
      route.exactTopic,
    )
    return outcome === 'routed' ? this.#handles() : NO_HANDLES
  }

  get #bytes(): number {
    return this.#routes.calculatedSize + (this.#older?.calculatedSize ?? 0)
  }

  /** Only an addition makes the cache grow, so only an addition ends a generation (ROUTE-CACHE-3). */
  #add(key: string, route: Route): void {
    const nowMs = this.#source.clock.nowMs()
    if (nowMs >= this.#generationEndMs) {
      const isSmall = this.#routes.calculatedSize < GENERATION_BYTES_MIN
      this.#older = isSmall ? undefined : this.#routes
      if (!isSmall) this.#routes = newGeneration()
      this.#generationEndMs = nowMs + GENERATION_MS
    }
    this.#older?.delete(key)
    this.#routes.set(key, route)

    if (this.#bytes > CACHED_BYTES_MAX) this.#older = undefined
    if (Math.abs(this.#bytes - this.#chargedBytes) >= CHARGE_STEP_BYTES) this.#charge()
  }

  #charge(): void {
    const { account } = this.#source
    if (this.#bytes > SHARE_PART_MAX * account.node.shares.cache.limitBytes) this.reclaim()
    this.#chargedBytes = this.#bytes
    account.hold(this, this.#chargedBytes)
  }

  #make(exchangeText: string, routingKey: string, exactTopic: string | undefined): Route {
    const metadata = this.#source.metadata.current
    const exchange = exchangeText as ExchangeName // Only used for a lookup.
    let dependsOnHeaders = false
    let outcome: Route['outcome'] | undefined = publishRefusal(
      metadata,
      this.#user,
      { vhost: this.#vhost, name: exchange },
      fullRoutingKey(routingKey, exactTopic),
    )
    if (outcome === undefined) {
      const noteHeaders = (): undefined => {
        dependsOnHeaders = true
        return undefined
      }
      outcome = metadata.router.route(
        this.#vhost,
        exchange,
        routingKey,
        noteHeaders,
        this.#records,
        undefined,
        exactTopic,
      )
    }
    const targets = outcome === 'routed' && !dependsOnHeaders ? this.#handles() : NO_HANDLES
    const isTraced = isAnyTraced(targets)
    const isTransactional = targets.some(({ record }) => isTransactionQueue(record.name))
    return {
      exchange,
      routingKey,
      exactTopic,
      outcome,
      targets,
      isReply: exchangeText === '' && outcome === 'unroutable' && isReplyName(routingKey),
      dependsOnHeaders,
      isTraced,
      isTransactional,
      isSpecial: dependsOnHeaders || isTraced || isTransactional,
      metadata,
      // A refusal is not cached, because it may change as soon as a backend has answered.
      metadataGeneration: isRefusal(outcome) ? NEVER : metadata.generation,
      directoryGeneration: this.#source.directory.generation,
    }
  }

  #handles(): readonly QueueHandle[] {
    const { directory } = this.#source
    const handles: QueueHandle[] = []
    const lastGeneration = directory.generation + OPENINGS_MAX // Opening a queue increases the generation.
    const remoteCountMax = directory.remoteCount + REMOTE_OPENINGS_MAX
    const lookedUp = this.#lookedUp
    const isVeryWide = this.#records.length > LOOKUPS_MAX
    if (isVeryWide && lookedUp.length === 0) throw new UnopenedQueues([...this.#records], handles)

    for (const record of this.#records) {
      const isSliceUsed = directory.generation >= lastGeneration || directory.remoteCount >= remoteCountMax
      if (isSliceUsed) throw new UnopenedQueues(this.#records.slice(handles.length), handles)
      const known = isVeryWide ? lookedUp[handles.length] : undefined
      handles.push(known !== undefined && isHandleOf(known, record) ? known : directory.get(record))
    }
    return handles
  }
}

/** Whether the directory would still return this handle. Every change of a queue replaces its record (MODEL-4). */
function isHandleOf(handle: QueueHandle, record: QueueRecord): boolean {
  if (handle.record !== record || handle.kind === 'stream') return false
  return handle.kind === 'local' ? !handle.isClosed : !handle.isOutdated && !handle.hasMoved
}

function isRefusal(outcome: Route['outcome']): boolean {
  return outcome === 'accessRefused' || outcome === 'topicAccessRefused'
}

/** Whether the only target is the history queue of an `x-recent-history` exchange. */
export function isHistoryOnly(targets: readonly QueueHandle[]): boolean {
  return targets.length === 1 && isHistoryQueue((targets[0] as QueueHandle).record.name) // The length is 1.
}

/** Whether none of the targets can take a message now. */
export function isNoneUp(targets: readonly QueueHandle[]): boolean {
  for (let i = 0; i < targets.length; i += 1) if ((targets[i] as QueueHandle).takesPublishes) return false // i < length.
  return true
}
