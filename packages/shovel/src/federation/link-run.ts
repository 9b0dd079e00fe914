/** What exchange and queue federation share: the definition of a link, and the connections and carrier of a run. */
import type { BasicProperties, FieldTable } from '@warren/codec'
import { errorMessage, type NodeId, type Timer } from '@warren/kernel'
import { Carrier, SKIPPED_TEXT } from '../carrying/carrier.ts'
import { type PublishRules, ShovelPublisher } from '../carrying/publisher.ts'
import { Subscription } from '../carrying/recovery.ts'
import { Tally } from '../carrying/tally.ts'
import { askForConfirms, consumersOf } from '../client/channel-calls.ts'
import type { ClientConnection } from '../client/client-connection.ts'
import { RunConnections } from '../client/run-connections.ts'
import type { LinkParts, RunEvents } from '../shovels/recurring-run.ts'
import type { Upstream } from './upstream-parameter.ts'

export interface LinkSubject {
  readonly kind: 'exchange' | 'queue'
  readonly vhost: string
  /** The name of the local exchange or queue. */
  readonly name: string
  /** The oldest former name of a queue that was renamed in place, which is still its name upstream. */
  readonly formerName?: string | undefined
  readonly upstream: Upstream
  readonly policy: string
}

/** The status is JSON, because other nodes request it. */
export type FederationLinkStatus = {
  readonly id: string
  readonly kind: 'exchange' | 'queue'
  readonly vhost: string
  readonly name: string
  readonly upstream: string
  readonly upstreamName: string
  readonly consumerTag: string
  readonly state: 'starting' | 'running' | 'error' | 'suspended'
  readonly reason: string | null
  readonly sinceMs: number
  /** Without credentials. */
  readonly uri: string
  /** Absent unless the link runs. */
  readonly traffic?: LinkTraffic
}

/** The messages that the current run of a link has published to this cluster. */
export type LinkTraffic = {
  readonly published: number
  readonly confirmed: number
  readonly unconfirmed: number
  readonly nacked: number
  /** Since when this cluster has nacked every message. */
  readonly nackedSinceMs: number | null
  /** Whether a resource alarm blocks the link. */
  readonly isBlocked: boolean
}

export interface FederationParts extends LinkParts {
  readonly self: NodeId
  /** Whether a local queue, on any node, has consumers that are waiting for messages. */
  isHungry(vhost: string, queue: string): Promise<boolean>
}

export function upstreamNameOf({ kind, name, formerName, upstream }: LinkSubject): string {
  return (kind === 'exchange' ? upstream.exchange : upstream.queue) ?? formerName ?? name
}

export interface LinkEnds {
  readonly source: ClientConnection
  readonly destination: ClientConnection
}

interface UpstreamConsumer {
  readonly queue: string
  /** The number of ready messages when the run began. */
  readonly ready: number
  readonly consumerTag: string
  readonly arguments: FieldTable
}

export class LinkRun {
  readonly #subject: LinkSubject
  readonly #parts: FederationParts
  readonly #events: RunEvents<string>
  readonly #connections: RunConnections
  readonly #tally = new Tally()
  #carrier: Carrier | undefined
  #subscription: Subscription | undefined
  #rest: Timer | undefined
  #isOver = false

  constructor(subject: LinkSubject, parts: FederationParts, events: RunEvents<string>) {
    this.#subject = subject
    this.#parts = parts
    this.#events = events
    const name = `Federation link (upstream: ${subject.upstream.name}, policy: ${subject.policy})`
    this.#connections = new RunConnections(name, parts)
  }

  get isOver(): boolean {
    return this.#isOver
  }

  get traffic(): LinkTraffic {
    const { confirmed, open, nacked } = this.#tally
    const published = confirmed + open
    const hasConfirms = this.#subject.upstream.ackMode === 'on-confirm'
    return {
      published,
      confirmed: hasConfirms ? confirmed : 0,
      unconfirmed: hasConfirms ? open : 0,
      nacked,
      nackedSinceMs: this.#carrier?.nackedSinceMs ?? null,
      isBlocked: this.#carrier?.isBlocked ?? false,
    }
  }

  async connect(): Promise<LinkEnds> {
    const source = await this.connectUpstream()
    // The internal connection has no user and is not subject to permissions.
    const destination = await this.#connections.connect([`amqp:///${encodeURIComponent(this.#subject.vhost)}`])
    await askForConfirms(destination, this.#subject.upstream.ackMode)
    return { source, destination }
  }

  /** Opens a new connection on each call. */
  connectUpstream(): Promise<ClientConnection> {
    return this.#connections.connect(this.#subject.upstream.addresses, this.#subject.vhost)
  }

  /**
   * Moves the deliveries of the returned subscription, which the caller starts. The user id is removed before `rewrite`,
   * unless the upstream is trusted.
   */
  carry(
    ends: LinkEnds,
    { ready, consumerTag, ...consumer }: UpstreamConsumer,
    rules: PublishRules & { readonly rewrite: NonNullable<PublishRules['rewrite']> },
  ): Subscription {
    const { ackMode, prefetch, trustsUserId } = this.#subject.upstream
    const { recovery, waiting } = this.#events
    const subscription = new Subscription({
      ...{ source: ends.source, consumerTag, prefetch, ackMode, recovery },
      consumers: consumersOf(ends.source, { ...consumer, ackMode }),
      mayHaveBacklog: ready > 0,
      clock: this.#parts.clock,
    })
    this.#subscription = subscription
    const singleMessage = {
      stalled: undefined,
      sourceLost: waiting,
      passed: (streamOffset: number | undefined) => this.watch(subscription.widen(streamOffset)),
    }
    const trusted = (properties: BasicProperties): BasicProperties =>
      trustsUserId ? properties : { ...properties, userId: undefined }
    this.#carrier = new Carrier({
      ...ends,
      ackMode,
      prefetch,
      limit: undefined,
      tally: this.#tally,
      singleMessage: recovery.isSingleMessage ? singleMessage : undefined,
      memory: this.#parts.memoryOf(this.#subject.vhost),
      timers: this.#parts.timers,
      clock: this.#parts.clock,
      publisher: new ShovelPublisher({
        ...rules,
        rewrite: (properties, exchange, routingKey) => rules.rewrite(trusted(properties), exchange, routingKey),
      }),
      skipped: () => this.#parts.log.warn(SKIPPED_TEXT, { vhost: this.#subject.vhost, name: this.#subject.name }),
      ended: (reason) => this.#end(reason ?? ''),
    })
    return subscription
  }

  reportRunning(source: ClientConnection): void {
    if (!this.#isOver) this.#events.running(source.address.uri)
  }

  /** The run ends if `work` fails. */
  watch(work: Promise<void>): void {
    work.catch((error: unknown) => this.#end(errorMessage(error)))
  }

  /** Waits, for one caller at a time. Once the run is over it never resolves, and leaves no timer running. */
  sleep(forMs: number): Promise<void> {
    return new Promise((wake) => {
      if (!this.#isOver) this.#rest = this.#parts.timers.after(forMs, wake)
    })
  }

  stop(): void {
    this.#isOver = true
    this.#rest?.cancel()
    this.#carrier?.stop()
    this.#connections.close()
  }

  #end(reason: string): void {
    if (this.#isOver) return
    this.#subscription?.failed(this.#carrier?.deliveries ?? 0)
    this.stop()
    this.#events.interrupted(reason)
  }
}
