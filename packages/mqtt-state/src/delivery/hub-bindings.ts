/**
 * The exclusive queue of a hub, and its bindings: one for each distinct filter, for as long as the filter has users. One
 * metadata change is in progress at a time, and the next carries all that was requested meanwhile.
 *
 * HUB-1 `whenBound` succeeds only once every node has the bindings, unless this node serves without a metadata quorum.
 * HUB-2 No two bindings are equal, so a delayed change whose outcome was unknown cannot remove a later binding.
 * HUB-3 Without a metadata quorum a binding outlasts its users, so that a client that reconnects can subscribe again.
 * HUB-4 Without a metadata quorum a new filter is bound on this node only, and on all nodes when the quorum returns.
 */

import type { ConsumeOptions, ConsumerSink } from '@warren/broker'
import type { QueueName, Timer } from '@warren/kernel'
import { type BindingRecord, type Command, MQTT_NODE_PREFIX, type QueueRecord } from '@warren/model'
import type { BrokerContext, SessionError } from '@warren/session'
import { deduplicationArguments, hubBindingFor, type TopicSpace } from '../rules/names.ts'
import { propose, retry } from '../rules/retry.ts'
import { type Declaration, LocalBindings } from './local-bindings.ts'

/** For each half of a change: keeps it below the size limit of a command, and its application within some milliseconds. */
const CHANGE_BYTES_MAX = 400_000
/** A binding in a command, besides its key and its arguments. */
const BINDING_BYTES = 384
const REMEMBERED_IDS = 50_000
/** How often the quorum is checked while a request waits or a filter is bound locally. */
const QUORUM_CHECK_MS = 100

type Done = (error: SessionError | undefined) => void

interface Entry {
  readonly filter: string
  users: number
  /** Defined once every node has it. */
  binding: BindingRecord | undefined
}

interface Request {
  readonly entries: readonly Entry[]
  readonly done: Done
}

export class HubBindings {
  /** False once the queue is gone. */
  isOpen = true
  readonly #broker: BrokerContext
  readonly #space: TopicSpace
  readonly #sink: ConsumerSink
  readonly #name: QueueName
  readonly #ownerId: string
  readonly #entries = new Map<string, Entry>()
  readonly #toBind = new Set<Entry>()
  #toUnbind: BindingRecord[] = []
  #requests: Request[] = []
  /** The callers that wait until `#toUnbind` has been proposed. */
  #whenUnbound: (() => void)[] = []
  #serial = 0
  #isChanging = false
  /** Defined once the hub consumes it. */
  #queue: QueueRecord | undefined = undefined
  #local: LocalBindings | undefined = undefined
  #quorumCheck: Timer | undefined = undefined
  #wasAlone = false

  constructor(broker: BrokerContext, space: TopicSpace, sink: ConsumerSink) {
    const serial = broker.nextSerial()
    this.#broker = broker
    this.#space = space
    this.#sink = sink
    this.#name = `${MQTT_NODE_PREFIX}${broker.nodeId}.${broker.incarnation}.${serial}` as QueueName
    this.#ownerId = `${broker.nodeId}:${broker.incarnation}:${serial}`
  }

  get isUnused(): boolean {
    return this.#entries.size === 0 && !this.#isChanging
  }

  /** Adds a user, which must call `release`. */
  acquire(filter: string): void {
    const entry = this.#entries.get(filter) ?? { filter, users: 0, binding: undefined }
    entry.users += 1
    this.#entries.set(filter, entry)
  }

  /** For filters that were acquired (HUB-1). */
  whenBound(filters: readonly string[], done: Done): void {
    const entries = filters.flatMap((filter) => this.#entries.get(filter) ?? []).filter((each) => !this.#verify(each))
    if (!this.isOpen) done({ kind: 'timedOut', subject: this.#name })
    else if (entries.length === 0) done(undefined)
    else {
      this.#requests.push({ entries, done })
      if (!this.#broker.metadata.servesAlone) for (const entry of entries) this.#toBind.add(entry)
      this.#followQuorum()
      this.#changeSoon()
    }
  }

  release(filter: string): void {
    const entry = this.#entries.get(filter)
    if (entry === undefined) return
    entry.users -= 1
    if (entry.users > 0) return
    this.#removeUnused(entry)
  }

  /** Calls `done` once the bindings of released filters are removed, or that has failed. */
  whenUnbound(done: () => void): void {
    if (this.#toUnbind.length === 0 || !this.isOpen || !this.#hasQuorum) done()
    else {
      this.#whenUnbound.push(done)
      this.#changeSoon()
    }
  }

  /** Called periodically: repeats failed changes, and restores bindings that were removed. */
  repair(): void {
    const { current: metadata } = this.#broker.metadata
    const queue = metadata.queue(this.#space.vhost, this.#name)
    const mayHaveLost = queue !== undefined && metadata.bindingsTo(queue).length !== this.#entries.size
    for (const entry of this.#entries.values()) {
      if (entry.users === 0) this.#removeUnused(entry)
      else if (this.#local?.has(entry.filter) === true)
        this.#wasAlone = true // The next check of the quorum binds it.
      else if (mayHaveLost && !this.#verify(entry)) this.#toBind.add(entry)
    }
    this.#changeSoon()
  }

  close(): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.#quorumCheck?.cancel()
    this.#local?.close()
    for (const { done } of this.#requests.splice(0)) done({ kind: 'timedOut', subject: this.#name })
    for (const done of this.#whenUnbound.splice(0)) done()
    this.#broker.releaseOwner(this.#ownerId, () => {})
  }

  get #hasQuorum(): boolean {
    return this.#broker.metadata.isCurrent(this.#broker.clock.nowMs())
  }

  /** Without a metadata quorum a new filter is bound only on this node, and on all nodes when the quorum returns. */
  #followQuorum(): void {
    const { metadata, timers } = this.#broker
    const isAlone = metadata.servesAlone
    if (isAlone) for (const request of this.#requests.splice(0)) this.#bindLocally(request)
    else if (this.#wasAlone) {
      for (const entry of this.#entries.values()) if (this.#local?.has(entry.filter) === true) this.#toBind.add(entry)
      this.#changeSoon()
    }
    this.#wasAlone = isAlone
    if (!this.isOpen || (this.#requests.length === 0 && this.#local === undefined)) return
    this.#quorumCheck ??= timers.after(QUORUM_CHECK_MS, () => {
      this.#quorumCheck = undefined
      if (this.#local?.isEmpty === true) {
        this.#local.close()
        this.#local = undefined
      }
      this.#followQuorum()
    })
  }

  #bindLocally({ entries, done }: Request): void {
    const { vhost, exchange: name } = this.#space
    if (this.#broker.metadata.current.exchange(vhost, name) === undefined) {
      done({ kind: 'notFound', entity: 'exchange', name, vhost })
      return
    }
    // The end of the local queue must not end the hub.
    const sink: ConsumerSink = {
      hasCredit: () => true,
      deliver: this.#sink.deliver.bind(this.#sink),
      cancelled: () => {},
    }
    this.#local ??= new LocalBindings(this.#broker, this.#space, this.#declaration(), this.#consumer(sink))
    if (this.#queue !== undefined) this.#local.useQueue(this.#queue)
    for (const { filter, users, binding } of entries) if (users > 0 && binding === undefined) this.#local.add(filter)
    done(undefined)
  }

  #removeUnused(entry: Entry): void {
    this.#local?.delete(entry.filter)
    this.#toBind.delete(entry)
    // A client that reconnects without a quorum needs the binding.
    if (entry.binding !== undefined && !this.#hasQuorum) return
    this.#entries.delete(entry.filter)
    if (entry.binding !== undefined) this.#toUnbind.push(entry.binding)
    this.#changeSoon()
  }

  /** An operator may have removed the binding, or deleted its exchange. */
  #verify(entry: Entry): boolean {
    if (entry.binding !== undefined && !this.#broker.metadata.current.hasBinding(entry.binding))
      entry.binding = undefined
    return entry.binding !== undefined
  }

  #changeSoon(): void {
    if (this.#isChanging || this.#toBind.size + this.#toUnbind.length === 0) return
    this.#isChanging = true
    this.#broker.timers.soon(() => this.#change())
  }

  #change(): void {
    let [unboundBytes, boundBytes] = [0, 0]
    const excess = this.#toUnbind.findIndex((binding) => {
      unboundBytes += bytesOf(binding)
      return unboundBytes > CHANGE_BYTES_MAX
    })
    const unbound = this.#toUnbind.splice(0, excess < 0 ? this.#toUnbind.length : excess)
    const whenUnbound = this.#toUnbind.length === 0 ? this.#whenUnbound.splice(0) : []
    const bound = new Map<Entry, BindingRecord>()
    for (const entry of this.#toBind) {
      if (boundBytes >= CHANGE_BYTES_MAX) break
      this.#toBind.delete(entry)
      if (entry.binding !== undefined) continue
      this.#serial += 1 // No two bindings are equal, so a delayed change cannot remove a later one.
      const binding = hubBindingFor(this.#space, this.#name, entry.filter, this.#serial)
      bound.set(entry, binding)
      boundBytes += bytesOf(binding)
    }
    const changes = [
      ...Array.from(bound.values(), (each) => ({ kind: 'bind', ...each }) as const),
      ...unbound.map((each) => ({ kind: 'unbind', ...each }) as const),
    ]
    const ended: Done = (error) => {
      for (const [entry, binding] of bound) {
        if (error === undefined && entry.users > 0) {
          entry.binding = binding
          this.#local?.delete(entry.filter)
        } else this.#toUnbind.push(binding)
      }
      if (error !== undefined) this.#toUnbind.push(...unbound)
      this.#isChanging = false
      this.#answer(error)
      for (const done of whenUnbound) done()
      // Filters that were bound locally must not wait for `repair` because an older change has timed out.
      if (error?.kind === 'timedOut' && this.#local !== undefined) this.#wasAlone = true
      if (error === undefined) this.#changeSoon()
    }
    if (changes.length === 0) ended(undefined)
    else this.#propose({ kind: 'changeBindings', changes }, ended)
  }

  /** A failure concerns the cluster or the exchange, and so all requests. */
  #answer(error: SessionError | undefined): void {
    const isReady = ({ binding, users }: Entry): boolean => binding !== undefined || users === 0
    for (const request of this.#requests.splice(0)) {
      if (request.entries.every(isReady)) request.done(undefined)
      else if (error !== undefined) request.done(error)
      else this.#requests.push(request)
    }
    if (error !== undefined) for (const done of this.#whenUnbound.splice(0)) done()
  }

  #propose(command: Command, done: Done): void {
    const broker = this.#broker
    retry(broker, { subject: this.#name, isWanted: () => true, failed: done }, (again) => {
      const attempt = { again, failed: done }
      const change = (): void => propose(broker, command, attempt, () => done(undefined))
      if (!this.isOpen) done({ kind: 'timedOut', subject: this.#name })
      else if (this.#queue !== undefined) change()
      else propose(broker, this.#declaration(), attempt, () => this.#consume(again, change))
    })
  }

  #consume(again: () => void, done: () => void): void {
    const { metadata, directory } = this.#broker
    const record = metadata.current.queue(this.#space.vhost, this.#name)
    if (!this.isOpen)
      this.#broker.releaseOwner(this.#ownerId, again) // The declaration may have followed `close`.
    else if (record === undefined) again()
    else {
      directory.get(record).consume(this.#consumer(this.#sink), (result) => {
        if (!result.ok) {
          again()
          return
        }
        this.#queue = record
        this.#local?.useQueue(record)
        done()
      })
    }
  }

  #consumer(sink: ConsumerSink): ConsumeOptions {
    const identity = { consumerTag: 'mqtt', connectionId: this.#ownerId, channelName: 'MQTT clients', user: '' }
    return { sink, noAck: true, exclusive: true, priority: 0, arguments: [], prefetch: 0, ...identity }
  }

  #declaration(): Declaration {
    return {
      kind: 'declareQueue',
      vhost: this.#space.vhost,
      name: this.#name,
      durable: false,
      autoDelete: false,
      exclusive: true,
      connection: this.#ownerId,
      serverNamed: true,
      arguments: deduplicationArguments(REMEMBERED_IDS),
      leader: this.#broker.nodeId,
      mirrors: [],
    }
  }
}

function bytesOf({ routingKey, arguments: table }: BindingRecord): number {
  const texts = [routingKey, ...table.map(({ value }) => (value.type === 'longstr' ? value.value : ''))]
  return texts.reduce((sum, text) => sum + Buffer.byteLength(text), BINDING_BYTES)
}
