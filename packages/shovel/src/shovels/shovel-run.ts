/** One run of a shovel: from connecting until the first failure, or until it has moved its limit of messages. */
import { plainToTable } from '@warren/codec'
import { errorMessage, type Timer } from '@warren/kernel'
import { Carrier, type CarrierOptions, SKIPPED_TEXT, type WaryOwner } from '../carrying/carrier.ts'
import { Publisher } from '../carrying/publisher.ts'
import type { Tally } from '../carrying/tally.ts'
import {
  askForConfirms,
  cancel,
  consume,
  countConsumers,
  declareAll,
  ensureQueue,
  findQueue,
  isExchange,
} from '../client/channel-calls.ts'
import { type ClientConnection, Refused } from '../client/client-connection.ts'
import { RunConnections } from '../client/run-connections.ts'
import type { JsonObject } from '../parameters/field-rules.ts'
import type { ShovelSettings } from '../parameters/shovel-parameter.ts'
import { DemandConsumer } from './demand-consumer.ts'
import { propertiesRewriter } from './forward-headers.ts'
import type { LinkParts } from './recurring-run.ts'

export interface ShovelIdentity {
  readonly vhost: string
  readonly name: string
}

interface RunOwner {
  running(sourceAddress: string, destinationAddress: string): void
  /** The run holds a message until its next attempt to connect to the destination (C5 in carrier.ts). */
  waiting(reason: string): void
  /** Called once, unless the run is stopped. */
  ended(end: Omit<Past, 'tally'> & { readonly reason: string | undefined }): void
}

/** The state that one run passes to the next. */
export interface Past {
  /** The messages still to move, if the shovel has a limit. */
  readonly left: number | undefined
  /** Whether the destination closed the channel because of a message that may not have been moved yet (C5). */
  readonly isWary: boolean
  readonly tally: Tally
}

/** The tag of the consumer with a prefetch count of 1 (C5). */
const WARY_TAG = 'one-at-a-time'
const DEMAND_TAG = 'on-demand'

export class ShovelRun {
  readonly #identity: ShovelIdentity
  readonly #settings: ShovelSettings
  readonly #parts: LinkParts
  readonly #owner: RunOwner
  readonly #tally: Tally
  readonly #connections: RunConnections
  #carrier: Carrier | undefined
  #destination: ClientConnection | undefined
  #pause: Timer | undefined
  #demand: DemandConsumer | undefined
  #limit: number | undefined
  #isWary: boolean
  #isOver = false

  constructor(identity: ShovelIdentity, settings: ShovelSettings, past: Past, parts: LinkParts, owner: RunOwner) {
    this.#identity = identity
    this.#settings = settings
    this.#parts = parts
    this.#owner = owner
    this.#limit = past.left
    this.#isWary = past.isWary
    this.#tally = past.tally
    this.#connections = new RunConnections(`Shovel ${identity.name}`, parts)
    this.#watch(this.#begin())
  }

  get isBlocked(): boolean {
    return this.#carrier?.isBlocked ?? false
  }

  /** Briefly waits for outstanding confirms before it closes the connections. */
  stop(): void {
    this.#isOver = true
    this.#pause?.cancel()
    this.#demand?.stop()
    if (this.#carrier === undefined) this.#connections.close()
    else this.#carrier.drain(() => this.#connections.close())
  }

  async #begin(): Promise<void> {
    const { source: from, destination: to, ackMode } = this.#settings
    const [source, destination] = await Promise.all([
      named('source', this.#connections.connect(from.addresses)),
      named('destination', this.#connections.connect(to.addresses)),
    ])
    await named('destination', this.#openTarget(destination))
    const { queue, ready } = await named('source', this.#openOrigin(source))
    this.#setLimit(ready)
    if (this.#isOver) return
    if (this.#limit === 0) {
      this.#end(undefined)
      return
    }
    const consumerArguments = this.#settings.static?.consumerArguments ?? plainToTable(from.consumerArguments)
    const consumer = { queue, ackMode, prefetch: from.prefetch, arguments: consumerArguments }
    const { onDemand } = from
    const consumeAll = (): Promise<void> =>
      consume(source, { ...consumer, consumerTag: onDemand === undefined ? '' : DEMAND_TAG })
    const followDemand = (isConsuming: boolean): void => {
      if (onDemand === undefined || this.#isOver) return
      const ends = {
        isIdle: () => this.#carrier?.isIdle === true,
        source: () => named('source', findQueue(source, queue)),
        destinationConsumers: () => named('destination', countConsumers(this.#destination ?? destination, queue)),
        consume: () => named('source', consumeAll()),
        cancel: () => named('source', cancel(source, DEMAND_TAG)),
      }
      this.#demand = new DemandConsumer(onDemand, ends, this.#parts.timers)
      this.#watch(this.#demand.run(isConsuming))
    }
    const widen = async (): Promise<void> => {
      // In this order, because an auto-delete queue is deleted with its last consumer.
      await consumeAll()
      await cancel(source, WARY_TAG)
      followDemand(true)
    }
    this.#carry({ source, destination }, this.#isWary ? this.#waryOwner(source, widen) : undefined)
    if (this.#isWary) await consume(source, { ...consumer, prefetch: 1, consumerTag: WARY_TAG })
    else if (onDemand === undefined) await consumeAll()
    else followDemand(false)
    if (!this.#isOver) this.#owner.running(source.address.shown, destination.address.shown)
  }

  #waryOwner(source: ClientConnection, widen: () => Promise<void>): WaryOwner {
    return {
      stalled: (reason) => {
        this.#pause = this.#parts.timers.after(this.#settings.reconnectMs, () => this.#watch(this.#reconnect(source)))
        this.#owner.waiting(reason)
      },
      passed: () => {
        this.#isWary = false
        this.#watch(named('source', widen()))
      },
    }
  }

  /** If the destination cannot be opened, the run ends. The next run consumes nothing until it can. */
  async #reconnect(source: ClientConnection): Promise<void> {
    if (this.#destination !== undefined) this.#connections.drop(this.#destination)
    const destination = await named('destination', this.#connections.connect(this.#settings.destination.addresses))
    await named('destination', this.#openTarget(destination))
    if (this.#isOver) return
    this.#destination = destination
    this.#owner.running(source.address.shown, destination.address.shown)
    this.#carrier?.goOn(destination)
  }

  /** The run ends if `work` fails. */
  #watch(work: Promise<void>): void {
    work.catch((error: unknown) => this.#end(errorMessage(error)))
  }

  /**
   * Checks the exchange first, because each failed publish to a missing one would requeue all unacked messages (C4).
   */
  async #openTarget(destination: ClientConnection): Promise<void> {
    const { destination: to, reconnectMs, ackMode } = this.#settings
    await declareAll(destination, this.#settings.static?.destinationDeclarations)
    await askForConfirms(destination, ackMode)
    if (to.queue !== undefined) await openQueue(destination, { ...to, queue: to.queue, arguments: to.queueArguments })
    if (!to.exchange || reconnectMs === 0) return
    const isThere = await isExchange(destination, to.exchange).catch((error: unknown) => {
      if (error instanceof Refused) return true // A user who may not inspect the exchange may still publish to it.
      throw error
    })
    if (!isThere) throw new Error(`NOT_FOUND - no exchange '${to.exchange}' in vhost '${destination.address.vhost}'`)
  }

  async #openOrigin(source: ClientConnection): Promise<{ readonly queue: string; readonly ready: number }> {
    const { origin } = this.#settings.source
    const lastDeclared = await declareAll(source, this.#settings.static?.sourceDeclarations)
    if (origin.kind === 'queue') {
      const queue = origin.queue || lastDeclared
      return { queue, ready: await openQueue(source, { ...origin, queue }) }
    }
    const flags = { passive: false, durable: false, exclusive: true, autoDelete: false, noWait: false }
    const declare = { kind: 'queue.declare', queue: '', ...flags, arguments: [] } as const
    const declared = await source.call(declare, 'queue.declare-ok')
    const queue = declared.kind === 'queue.declare-ok' ? declared.queue : ''
    const { exchange, routingKey } = origin
    await source.call(
      { kind: 'queue.bind', queue, exchange, routingKey, noWait: false, arguments: [] },
      'queue.bind-ok',
    )
    return { queue, ready: 0 }
  }

  #setLimit(ready: number): void {
    const { endsAfter } = this.#settings.source
    if (endsAfter === 'queue-length') this.#limit = Math.min(this.#limit ?? ready, ready)
    else this.#limit ??= endsAfter
  }

  #carry({ source, destination }: Pick<CarrierOptions, 'source' | 'destination'>, wary: WaryOwner | undefined): void {
    const { source: from, destination: to, ackMode } = this.#settings
    const { timers, clock } = this.#parts
    const station = {
      ...this.#identity,
      clusterName: this.#parts.clusterName(),
      sourceAddress: source.address.shown,
      destinationAddress: destination.address.shown,
    }
    this.#destination = destination
    this.#carrier = new Carrier({
      source,
      destination,
      ackMode,
      limit: this.#limit,
      prefetch: from.prefetch,
      timers,
      clock,
      tally: this.#tally,
      wary,
      publisher: new Publisher({
        exchange: to.exchange,
        routingKey: to.routingKey,
        isMandatory: to.queue !== undefined,
        rewrite: propertiesRewriter(this.#settings, station, () => clock.wallMs()),
      }),
      skipped: () => this.#parts.log.warn(SKIPPED_TEXT, { ...this.#identity }),
      ended: (reason) => this.#end(reason),
    })
  }

  #end(reason: string | undefined): void {
    if (this.#isOver) return
    const left = this.#limit === undefined ? undefined : this.#limit - (this.#carrier?.arrived ?? 0)
    const wasClosedOver = this.#settings.ackMode === 'on-confirm' && this.#destination?.wasRefused === true
    this.#isOver = true
    this.#pause?.cancel()
    this.#demand?.stop()
    this.#carrier?.stop()
    this.#connections.close()
    this.#owner.ended({ reason, left, isWary: this.#isWary || wasClosedOver })
  }
}

/** Resolves to the number of ready messages. */
async function openQueue(
  connection: ClientConnection,
  wish: { readonly queue: string; readonly arguments: JsonObject; readonly isPredeclared: boolean },
): Promise<number> {
  if (wish.isPredeclared) return (await findQueue(connection, wish.queue)).ready
  return ensureQueue(connection, wish.queue, plainToTable(wish.arguments))
}

/** Prefixes an error with the side on which it occurred. */
async function named<Value>(side: 'source' | 'destination', step: Promise<Value>): Promise<Value> {
  try {
    return await step
  } catch (error) {
    throw new Error(`${side}: ${errorMessage(error)}`, { cause: error })
  }
}
