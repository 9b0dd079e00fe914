/**
 * One run of an exchange federation link. Upstream, it declares a queue that outlives the run, and an internal exchange
 * between the upstream exchange and that queue, with the bindings of the local exchange. Runs alternate between two
 * internal exchanges: the new one is fully bound before the old one is deleted, so that no message is missed.
 */
import { type FieldTable, longstr, plainToTable, tableToPlain } from '@warren/codec'
import type { BindingRecord, ExchangeRecord } from '@warren/model'
import type { Subscription } from '../carrying/recovery.ts'
import { isExchange } from '../client/channel-calls.ts'
import { type ClientConnection, Refused } from '../client/client-connection.ts'
import type { Run, RunEvents } from '../shovels/recurring-run.ts'
import { type FederationParts, type LinkEnds, LinkRun, type LinkSubject, type LinkTraffic } from './link-run.ts'
import { boundFrom, type Cluster, receivedFromExchange } from './received-from.ts'

/** Returns the local exchange and its bindings, or undefined if it was deleted. */
export type ReadExchange = () =>
  | { readonly record: ExchangeRecord; readonly bindings: readonly BindingRecord[] }
  | undefined

type Binding = { readonly routingKey: string; readonly arguments: FieldTable }

const PURPOSE: FieldTable = [{ name: 'x-internal-purpose', value: longstr('federation') }]
const SUFFIXES = ['A', 'B'] as const
/** How often the link checks that its internal exchange still exists upstream. */
const CHECK_MS = 60_000

/** Uses RabbitMQ's queue name, so that either broker can take over the other's queue. */
export function upstreamQueueOf(
  { vhost, name, upstream }: LinkSubject,
  upstreamVhost: string,
  cluster: string,
): string {
  const exchange = upstream.exchange ?? name
  const end = vhost !== upstreamVhost ? `:${vhost}:${name}` : name === exchange ? '' : `:${name}`
  return `federation: ${exchange} -> ${cluster}${end}`
}

export class ExchangeRun implements Run {
  readonly #subject: LinkSubject
  readonly #parts: FederationParts
  readonly #read: ReadExchange
  readonly #link: LinkRun
  /** The bindings made upstream, keyed by routing key and arguments. */
  readonly #bound = new Map<string, Binding>()
  #inner = ''
  #source: ClientConnection | undefined
  #binding: Promise<void> = Promise.resolve()

  constructor(subject: LinkSubject, parts: FederationParts, read: ReadExchange, events: RunEvents<string>) {
    this.#subject = subject
    this.#parts = parts
    this.#read = read
    this.#link = new LinkRun(subject, parts, events)
    this.#link.watch(this.#begin())
  }

  get traffic(): LinkTraffic {
    return this.#link.traffic
  }

  stop(): void {
    this.#link.stop()
  }

  /** Called when the local bindings may have changed. */
  follow(): void {
    const source = this.#source
    if (source !== undefined) this.#link.watch(this.#bindAgain(source))
  }

  async #begin(): Promise<void> {
    const { name, upstream } = this.#subject
    const ends = await this.#link.connect()
    const { source } = ends
    const found = this.#read()
    if (found === undefined) throw new Error('the federated exchange was deleted')
    const outer = upstream.exchange ?? name
    await this.#ensureExchange(source, outer, found.record)
    const queue = upstreamQueueOf(this.#subject, source.address.vhost, this.#parts.clusterName())
    const ready = await this.#declareQueue(source, queue)
    const old = await this.#makeInner(source, queue)
    this.#source = source
    await this.#bindAgain(source)
    await source.ask({ kind: 'exchange.delete', exchange: old, ifUnused: false, noWait: false }, 'exchange.delete-ok')
    if (this.#link.isOver) return
    await this.#carry(ends, outer, queue, ready).set(true)
    this.#link.reportRunning(source)
    await this.#check(source)
  }

  async #ensureExchange(source: ClientConnection, exchange: string, record: ExchangeRecord): Promise<void> {
    if (await isExchange(source, exchange)) return
    const { type, durable, autoDelete, internal } = record
    const declare = { kind: 'exchange.declare', exchange, type, durable, autoDelete, internal, noWait: false } as const
    await source.ask({ ...declare, passive: false, arguments: record.arguments }, 'exchange.declare-ok')
  }

  /** Resolves to the number of ready messages. */
  async #declareQueue(source: ClientConnection, queue: string): Promise<number> {
    const { expiresMs, messageTtlMs, queueType } = this.#subject.upstream
    const wanted = { 'x-expires': expiresMs, 'x-message-ttl': messageTtlMs, 'x-queue-type': queueType }
    const given = Object.entries(wanted).flatMap(([key, value]) => (value === undefined ? [] : [[key, value] as const]))
    const flags = { passive: false, durable: true, exclusive: false, autoDelete: false, noWait: false }
    const declareArguments = [...plainToTable(Object.fromEntries(given)), ...PURPOSE]
    const declare = { kind: 'queue.declare', queue, ...flags, arguments: declareArguments } as const
    const answer = await source.call(declare, 'queue.declare-ok')
    return answer.kind === 'queue.declare-ok' ? answer.messageCount : 0
  }

  /** Declares and binds the new internal exchange, and returns the name of the one that it replaces. */
  async #makeInner(source: ClientConnection, queue: string): Promise<string> {
    // `SUFFIXES` has two entries.
    const [first, second] = SUFFIXES.map((suffix) => `${queue} ${suffix}`) as [string, string]
    const isFirstThere = await isExchange(source, first)
    const [inner, old] = isFirstThere ? [second, first] : [first, second]
    await source.ask({ kind: 'exchange.delete', exchange: inner, ifUnused: false, noWait: false }, 'exchange.delete-ok')
    await this.#declareInner(source, inner)
    const bind = { kind: 'queue.bind', queue, exchange: inner, routingKey: '', noWait: false, arguments: [] } as const
    await source.call(bind, 'queue.bind-ok')
    this.#inner = inner
    return old
  }

  /**
   * If the upstream has RabbitMQ's federation plugin, its exchange type filters out looping messages before they are
   * sent. Otherwise a fanout exchange is used, and they are dropped only on arrival.
   */
  async #declareInner(source: ClientConnection, exchange: string): Promise<void> {
    const flags = { passive: false, durable: true, autoDelete: true, internal: true, noWait: false }
    const declare = { kind: 'exchange.declare', exchange, ...flags } as const
    const limits = plainToTable({
      'x-max-hops': this.#subject.upstream.maxHops,
      'x-downstream-name': this.#parts.clusterName(),
      'x-downstream-vhost': this.#subject.vhost,
    })
    // An unknown exchange type closes the connection, so the attempt uses a separate one.
    const trial = await this.#link.connectUpstream()
    try {
      const made = { ...declare, type: 'x-federation-upstream', arguments: [...limits, ...PURPOSE] }
      await trial.call(made, 'exchange.declare-ok')
    } catch (error) {
      if (!(error instanceof Refused)) throw error
      await source.ask({ ...declare, type: 'fanout', arguments: PURPOSE }, 'exchange.declare-ok')
    } finally {
      trial.close()
    }
  }

  #clusters(source: ClientConnection): { readonly from: Cluster; readonly to: Cluster } {
    return {
      from: { name: source.clusterName, vhost: source.address.vhost },
      to: { name: this.#parts.clusterName(), vhost: this.#subject.vhost },
    }
  }

  /** Updates the upstream bindings. Updates run one after another. */
  #bindAgain(source: ClientConnection): Promise<void> {
    this.#binding = this.#binding.then(async () => {
      if (this.#link.isOver) return
      const wanted = this.#wantedBindings(source)
      const place = { source: this.#subject.upstream.exchange ?? this.#subject.name, destination: this.#inner }
      for (const [key, binding] of wanted) {
        if (this.#bound.has(key)) continue
        await source.call({ kind: 'exchange.bind', ...place, ...binding, noWait: false }, 'exchange.bind-ok')
        this.#bound.set(key, binding)
      }
      for (const [key, binding] of [...this.#bound]) {
        if (wanted.has(key)) continue
        await source.call({ kind: 'exchange.unbind', ...place, ...binding, noWait: false }, 'exchange.unbind-ok')
        this.#bound.delete(key)
      }
    })
    return this.#binding
  }

  #wantedBindings(source: ClientConnection): Map<string, Binding> {
    const { vhost, name, upstream } = this.#subject
    const way = {
      ...this.#clusters(source),
      exchange: `${vhost}:${name} ${this.#inner.slice(-1)}`,
      maxHops: upstream.maxHops,
    }
    const wanted = new Map<string, Binding>()
    for (const { routingKey, arguments: given } of this.#read()?.bindings ?? []) {
      const passedOn = boundFrom(given, way)
      if (passedOn === undefined) continue
      wanted.set(JSON.stringify([routingKey, tableToPlain(given)]), { routingKey, arguments: passedOn })
    }
    return wanted
  }

  #carry(ends: LinkEnds, exchange: string, queue: string, ready: number): Subscription {
    const { name, upstream } = this.#subject
    const { source } = ends
    const station = { ...this.#clusters(source), uri: source.address.uri, exchange, maxHops: upstream.maxHops }
    const consumer = { queue, ready, consumerTag: '', arguments: [] }
    return this.#link.carry(ends, consumer, {
      exchange: name,
      routingKey: undefined,
      isMandatory: false,
      rewrite: (properties) => receivedFromExchange(properties, station, source.isRedelivered),
    })
  }

  async #check(source: ClientConnection): Promise<void> {
    while (!this.#link.isOver) {
      await this.#link.sleep(CHECK_MS)
      if (!(await isExchange(source, this.#inner)))
        throw new Error('the internal exchange of the link was deleted upstream')
    }
  }
}
