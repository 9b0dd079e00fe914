/**
 * Finds the routes of one channel's publishes, and counts the messages for their exchanges. Most publishes repeat the
 * previous address, so they cost one comparison, and are counted only when the route changes or an operator asks.
 */
import type { Route } from '@warren/broker'
import { bytesEqual, exactTopicOf, PUBLISH_FROM_MQTT } from '@warren/codec'
import { WORK } from '@warren/kernel'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { ExchangeTally, type PublishTotals } from './exchange-tally.ts'

const NO_ADDRESS = Buffer.alloc(0)

export class ChannelRoutes {
  /** The route of the last publish. */
  last: Route | undefined = undefined
  /** The difference to the route's number of queues, summed over messages that were routed by their headers. */
  routedCorrection = 0
  readonly #scope: ChannelScope
  readonly #totals: PublishTotals
  readonly #tally = new ExchangeTally()
  #lastAddress = NO_ADDRESS
  #lastAddressBytes = 0

  constructor(scope: ChannelScope, totals: PublishTotals) {
    this.#scope = scope
    this.#totals = totals
  }

  /** Hot. The content is from `start` to `end`, and has its publish bits at `bits`. */
  find(source: Buffer, start: number, bits: number, end: number): Route {
    const isFromMqtt = ((source[bits] as number) & PUBLISH_FROM_MQTT) !== 0
    const exactTopic = isFromMqtt ? exactTopicOf(source, start, end) : undefined
    const routes = this.#scope.host.routes
    const { last } = this
    const bytes = bits - start
    if (
      last !== undefined &&
      bytes === this.#lastAddressBytes &&
      exactTopic === last.exactTopic &&
      bytesEqual(source, start, bits, this.#lastAddress, 0) &&
      routes.isCurrent(last)
    ) {
      return last
    }

    this.count()
    const route = routes.find(source, start, bits, exactTopic)
    this.chargeRouting()
    if (bytes > this.#lastAddress.length) this.#lastAddress = Buffer.allocUnsafe(bytes)
    source.copy(this.#lastAddress, 0, start, bits)
    this.#lastAddressBytes = bytes
    this.last = route
    this.#scope.usedLanes.addAll(route.targets)
    return route
  }

  chargeRouting(): void {
    const { scheduler, broker } = this.#scope
    scheduler.charge(broker.metadata.current.router.takeExaminedCount() * WORK.binding)
  }

  /** ROUTE-CACHE-1. The address remains in `last`. */
  dropOutdated(): void {
    const route = this.last
    if (route === undefined || route.targets.length === 0 || this.#scope.host.routes.isCurrent(route)) return
    this.count()
    this.last = { ...route, targets: [] }
  }

  /** Adds the messages of the last route to its exchange's counters. */
  count(): void {
    const { broker, host } = this.#scope
    const route = this.last
    if (route === undefined) return
    const { exchange, targets } = route
    this.#tally.report(broker.exchangeCounts, host.vhost, exchange, this.#totals, targets.length, this.routedCorrection)
    this.routedCorrection = 0
  }

  countNack(seqNo: number): void {
    this.count() // The tally may not know the publish yet.
    this.#tally.nacked(this.#scope.broker.exchangeCounts, this.#scope.host.vhost, seqNo)
  }
}
