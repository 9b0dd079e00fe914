/**
 * Where the publishes of one user in one vhost go: from the bytes of exchange and routing key to queue handles, rights
 * checked. A route holds until the metadata's or the queue directory's generation changes. Shared by all channels of the
 * user, each of which keeps the route of its last publish besides.
 */

import { contentExchange, contentRoutingKey } from '@warren/codec'
import type { ExchangeName, VhostName } from '@warren/kernel'
import { type HeadersSource, isHistoryQueue, type Metadata, type QueueRecord, type RouteOutcome } from '@warren/model'
import { LRUCache } from 'lru-cache'
import { publishRefusal } from '../auth/authorize.ts'
import type { Principal } from '../auth/principal.ts'
import type { QueueHandle } from '../queues/message-dispatcher.ts'
import { isAnyTraced } from '../tracing/traced-publish.ts'
import { isReplyName } from './reply-names.ts'

/** Handles over all cached routes, with one for each route itself: about 2 MB of references. */
const CACHED_HANDLES_MAX = 262_144
const NO_HANDLES: readonly QueueHandle[] = []
/** No generation. */
const NEVER = -1

export interface Route {
  readonly exchange: ExchangeName
  readonly routingKey: string
  readonly outcome: RouteOutcome | 'accessRefused' | 'topicAccessRefused'
  /** None unless `routed`. Queues that are down among them: who waits for a confirm is told no. */
  readonly targets: readonly QueueHandle[]
  /** A name of direct reply-to on the default exchange: delivered besides, yet unroutable. */
  readonly isReply: boolean
  /** The targets hold for this message only: an exchange was met that looks at more than the key, or chooses anew each time. */
  readonly dependsOnHeaders: boolean
  /** Some of the targets are traced. */
  readonly isTraced: boolean
  /** The messages have to be looked into, for one reason or the other. */
  readonly isSpecial: boolean
  readonly metadata: Metadata
  readonly metadataGeneration: number
  readonly directoryGeneration: number
}

interface RouteSource {
  /** Read anew each time: a snapshot replaces it. */
  readonly metadata: { readonly metadata: Metadata }
  readonly directory: { readonly generation: number; get(record: QueueRecord): QueueHandle }
}

export class RouteCache {
  readonly #source: RouteSource
  readonly #vhost: VhostName
  readonly #user: Principal
  readonly #records: QueueRecord[] = []
  readonly #routes = new LRUCache<string, Route>({
    maxSize: CACHED_HANDLES_MAX,
    sizeCalculation: (route) => 1 + route.targets.length,
  })

  constructor(source: RouteSource, vhost: VhostName, user: Principal) {
    this.#source = source
    this.#vhost = vhost
    this.#user = user
  }

  isCurrent(route: Route): boolean {
    const metadata = this.#source.metadata.metadata
    return (
      route.metadataGeneration === metadata.generation &&
      route.directoryGeneration === this.#source.directory.generation &&
      route.metadata === metadata
    )
  }

  /** The route of the address from `start` to `bits` (exclusive) of `buffer`. A headers exchange is left for `routeMessage`. */
  find(buffer: Buffer, start: number, bits: number): Route {
    const key = buffer.toString('latin1', start, bits)
    const cached = this.#routes.get(key)
    if (cached !== undefined && this.isCurrent(cached)) return cached
    const route = this.#make(contentExchange(buffer, start), contentRoutingKey(buffer, start))
    this.#routes.set(key, route)
    return route
  }

  /** The targets of one message by its headers and, if any, its additional keys. Rights were checked by `find`. */
  routeMessage(route: Route, headers: HeadersSource, extraKeys: readonly string[] | undefined): readonly QueueHandle[] {
    const { router } = this.#source.metadata.metadata
    const outcome = router.route(this.#vhost, route.exchange, route.routingKey, headers, this.#records, extraKeys)
    return outcome === 'routed' ? this.#handles() : NO_HANDLES
  }

  #make(exchangeText: string, routingKey: string): Route {
    const metadata = this.#source.metadata.metadata
    const exchange = exchangeText as ExchangeName // Only looked up: an unknown one is no exchange.
    let dependsOnHeaders = false
    let outcome: Route['outcome'] | undefined = publishRefusal(
      metadata,
      this.#user,
      { vhost: this.#vhost, name: exchange },
      routingKey,
    )
    if (outcome === undefined) {
      const noteHeaders = (): undefined => {
        dependsOnHeaders = true
        return undefined
      }
      outcome = metadata.router.route(this.#vhost, exchange, routingKey, noteHeaders, this.#records)
    }
    const targets = outcome === 'routed' && !dependsOnHeaders ? this.#handles() : NO_HANDLES
    const isTraced = isAnyTraced(targets)
    return {
      exchange,
      routingKey,
      outcome,
      targets,
      isReply: exchangeText === '' && outcome === 'unroutable' && isReplyName(routingKey),
      dependsOnHeaders,
      isTraced,
      isSpecial: dependsOnHeaders || isTraced,
      metadata,
      // A refusal may be one no longer as soon as a backend has been asked.
      metadataGeneration: isRefusal(outcome) ? NEVER : metadata.generation,
      directoryGeneration: this.#source.directory.generation,
    }
  }

  #handles(): readonly QueueHandle[] {
    const handles: QueueHandle[] = []
    for (const record of this.#records) handles.push(this.#source.directory.get(record))
    return handles
  }
}

function isRefusal(outcome: Route['outcome']): boolean {
  return outcome === 'accessRefused' || outcome === 'topicAccessRefused'
}

/** Whether nobody gets the message but the exchange itself, which remembers it for bindings to come. */
export function isHistoryOnly(targets: readonly QueueHandle[]): boolean {
  return targets.length === 1 && isHistoryQueue((targets[0] as QueueHandle).record.name) // There is one.
}

/** Whether none of the targets can take a message now. */
export function isNoneUp(targets: readonly QueueHandle[]): boolean {
  for (let i = 0; i < targets.length; i += 1) if ((targets[i] as QueueHandle).takesPublishes) return false // i < length.
  return true
}
