/** The part of a run that exchange and queue federation share: the connections, the carrier, and stopping. */
import type { BasicProperties } from '@warren/codec'
import { errorMessage, type Timer } from '@warren/kernel'
import { Carrier, SKIPPED_TEXT } from '../carrying/carrier.ts'
import { Publisher, type PublishRules } from '../carrying/publisher.ts'
import { askForConfirms } from '../client/channel-calls.ts'
import type { ClientConnection } from '../client/client-connection.ts'
import { RunConnections } from '../client/run-connections.ts'
import type { RunEvents } from '../shovels/recurring-run.ts'
import type { FederationParts, LinkSubject } from './link-subject.ts'

export interface LinkEnds {
  readonly source: ClientConnection
  readonly destination: ClientConnection
}

export class LinkRun {
  readonly #subject: LinkSubject
  readonly #parts: FederationParts
  readonly #events: RunEvents<string>
  readonly #connections: RunConnections
  #carrier: Carrier | undefined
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

  /** Starts moving the source's deliveries. The user id is removed before `rewrite`, unless the upstream is trusted. */
  carry(ends: LinkEnds, rules: PublishRules & { readonly rewrite: NonNullable<PublishRules['rewrite']> }): void {
    const { ackMode, prefetch, trustsUserId } = this.#subject.upstream
    const trusted = (properties: BasicProperties): BasicProperties =>
      trustsUserId ? properties : { ...properties, userId: undefined }
    this.#carrier = new Carrier({
      ...ends,
      ackMode,
      prefetch,
      limit: undefined,
      tally: undefined,
      wary: undefined,
      timers: this.#parts.timers,
      clock: this.#parts.clock,
      publisher: new Publisher({
        ...rules,
        rewrite: (properties, exchange, routingKey) => rules.rewrite(trusted(properties), exchange, routingKey),
      }),
      skipped: () => this.#parts.log.warn(SKIPPED_TEXT, { vhost: this.#subject.vhost, name: this.#subject.name }),
      ended: (reason) => this.#end(reason ?? ''),
    })
  }

  reportRunning(source: ClientConnection): void {
    if (!this.#isOver) this.#events.running(source.address.shown)
  }

  /** The run ends if `work` fails. */
  watch(work: Promise<void>): void {
    work.catch((error: unknown) => this.#end(errorMessage(error)))
  }

  /** Waits, for one caller at a time. Once the run is over it never resolves, and leaves no timer running. */
  rest(forMs: number): Promise<void> {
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
    this.stop()
    this.#events.interrupted(reason)
  }
}
