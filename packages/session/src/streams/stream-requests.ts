/**
 * The part of a channel that works with a stream's entries and chunks instead of messages, for the stream protocol. Its
 * methods are requests of that channel, and follow the same rules.
 */
import type { ChannelConsumerFacts, Stream, StreamClientFacts, StreamDone, StreamStatus } from '@warren/broker'
import type { FieldTable } from '@warren/codec'
import { type ExchangeName, fail, ok, type QueueName } from '@warren/kernel'
import { isReservedName, isReservedPublisher, isStream, nodeGroupCount } from '@warren/model'
import type { Lease } from '@warren/resources'
import { ChannelTotals } from '../node/broker-counters.ts'
import { Refusal } from '../node/session-error.ts'
import { openQueue, queueRefusal } from '../requests/access.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import type { QueueGrant } from '../requests/grants.ts'
import { declareQueue, deleteQueue } from '../topology/queues.ts'
import {
  OpenPublisher,
  type StreamPublisher,
  type StreamPublisherSink,
  type StreamPublisherSpec,
} from './stream-publisher.ts'
import {
  OpenSubscription,
  type StreamSubscription,
  type StreamSubscriptionSink,
  type StreamSubscriptionSpec,
} from './stream-subscription.ts'
import {
  createSuperStream,
  deleteSuperStream,
  queueNamed,
  routeInSuperStream,
  type SuperStreamSpec,
  visiblePartitions,
} from './super-streams.ts'

/** The limit on the names of publishers, stored offsets and groups is RabbitMQ's. */
const REFERENCE_BYTES_MAX = 255
/** A subscription keeps its properties, and every list of consumers repeats them. Thousands of filter values fit. */
const PROPERTIES_BYTES_MAX = 131_072
/** Estimates of the heap for a publisher, for a subscription with its reader, and for each of its properties. */
const PUBLISHER_BYTES = 3_000
const SUBSCRIPTION_BYTES = 5_000
const PROPERTY_BYTES = 150
const STREAM_FLAGS = { durable: true, exclusive: false, autoDelete: false, noWait: true } as const
const STALE_SEQUENCE = {
  kind: 'invalidCommand',
  field: 'the sequence of the publisher',
  problem: 'has advanced since the client queried it: query it again',
} as const

export type StreamState = 'available' | 'missing' | 'unavailable'
type Located = (
  streams: readonly { readonly name: string; readonly state: StreamState }[],
  runningNodes: number,
) => void
type Reference = { readonly name: string; readonly stream: string }

/** As protocols see it, without the methods that the channel calls. */
export type StreamRequests = Omit<OpenStreams, 'scope' | 'totals' | 'addTo' | 'close' | 'facts' | 'consumerFacts'>

export class OpenStreams {
  readonly scope: ChannelScope
  readonly totals = new ChannelTotals()
  readonly #publishers = new Set<OpenPublisher>()
  readonly #subscriptions = new Set<OpenSubscription>()
  readonly #unsubscribe: () => void
  /** The last sequence that the client has queried without having declared that publisher. */
  #queried: (Reference & { readonly sequence: bigint }) | undefined = undefined

  constructor(scope: ChannelScope) {
    this.scope = scope
    this.#unsubscribe = scope.broker.directory.streams.onDeleted(() => this.#endDeleted())
  }

  get consumerCount(): number {
    return this.#subscriptions.size
  }

  create(name: string, streamArguments: FieldTable, done: (isNew: boolean) => void): void {
    const { scope } = this
    const run = (end: typeof done): void => {
      if (isReservedName(name)) throw new Refusal({ kind: 'reservedPrefix', entity: 'queue', name })
      const spec = { ...STREAM_FLAGS, queue: name, arguments: streamArguments }
      declareQueue(scope, spec, ({ isNew }) => end(isNew === true))
    }
    scope.requestChange({ action: 'create', kind: 'queue', name }, run, done)
  }

  delete(name: string, done: () => void): void {
    const run = (end: typeof done): void => {
      this.scope.host.grants.authorize('configure', 'queue', name)
      this.#checkIsStream(name)
      deleteQueue(this.scope, { queue: name, ifUnused: false, ifEmpty: false }, end)
    }
    this.scope.requestChange({ action: 'delete', kind: 'queue', name }, run, done)
  }

  /** Needs no permission, like a passive declaration. */
  locate(names: readonly string[], done: Located): void {
    const { scope } = this
    const stateOf = (name: string): StreamState => {
      const record = queueNamed(scope, name)
      if (record === undefined) return scope.doubt === undefined ? 'missing' : 'unavailable'
      return !isStream(record) ? 'missing' : record.state === 'down' ? 'unavailable' : 'available'
    }
    const answer = (): void => {
      const running = [...scope.broker.metadata.current.members()].filter((member) => member.running)
      done(
        names.map((name) => ({ name, state: stateOf(name) })),
        nodeGroupCount(running), // The nodes of a group have one address.
      )
    }
    scope.request(() => (names.every((name) => stateOf(name) === 'available') ? answer() : scope.refresh(answer)))
  }

  openPublisher(
    spec: StreamPublisherSpec,
    sink: StreamPublisherSink,
    done: (publisher: StreamPublisher) => void,
  ): void {
    const queried = this.#takeQueried(spec)
    this.scope.request(() => {
      checkReference('the name of a publisher', spec.name)
      if (isReservedPublisher(spec.name))
        throw new Refusal({ kind: 'invalidCommand', field: 'the name of a publisher', problem: 'is reserved' })
      const grant = this.scope.host.grants.authorize('write', 'queue', spec.stream)
      const stream = this.#open(grant)
      const add = (releaseName?: () => void): OpenPublisher => {
        const lease = this.#take(PUBLISHER_BYTES)
        const added: OpenPublisher = new OpenPublisher(this, stream, spec, sink, () => {
          releaseName?.()
          this.#release(this.#publishers, added, lease)
        })
        this.#hold(this.#publishers, added, grant)
        done(added)
        return added
      }
      if (spec.name === '') {
        add()
        return
      }

      // The stream stores the name's sequence with the first message, when refusing it would be too late.
      const refusal = this.scope.host.account.check('deduplication', 1)
      if (refusal === undefined) return this.#claim(stream, spec.name, queried, add)
      this.#ask<bigint | undefined>(
        stream,
        (answer) => stream.tracked('sequence', spec.name, answer),
        (sequence) => {
          if (sequence === undefined) throw new Refusal(refusal)
          this.#claim(stream, spec.name, queried, add)
        },
      )
    })
  }

  /** The first delivery or activation follows `done`. */
  subscribe(
    spec: StreamSubscriptionSpec,
    sink: StreamSubscriptionSink,
    done: (opened: StreamSubscription) => void,
  ): void {
    this.scope.request(() => {
      const propertyBytes = checkProperties(spec.properties)
      const grant = this.#authorizeRead(spec.stream)
      const stream = this.#open(grant)
      const add = (): OpenSubscription => {
        if (stream.isDeleted) throw queueRefusal(this.scope, stream.record, { kind: 'notFound' })
        const lease = this.#take(SUBSCRIPTION_BYTES + spec.properties.size * PROPERTY_BYTES + 2 * propertyBytes)
        const added: OpenSubscription = new OpenSubscription(this, stream, spec, sink, () =>
          this.#release(this.#subscriptions, added, lease),
        )
        this.#hold(this.#subscriptions, added, grant)
        done(added)
        return added
      }
      if (spec.group === undefined) {
        this.#ask<number>(
          stream,
          (answer) => stream.resolve(spec.from, answer),
          (offset) => add().readFrom(offset),
        )
        return
      }
      const { name, superStream } = spec.group
      const field = 'the name of a single active consumer'
      if (name === undefined) throw new Refusal({ kind: 'invalidCommand', field, problem: 'is missing' })
      checkReference(field, name)
      const { router } = this.scope.broker.metadata.current
      // The names are only looked up. As in RabbitMQ, the group of an unknown super stream is an ordinary one.
      const partitions = superStream ? router.boundStreams(this.scope.host.vhost, superStream as ExchangeName) : []
      const partitionIndex = partitions?.indexOf(spec.stream as QueueName) ?? -1
      add().joinGroup(name, partitionIndex < 0 ? undefined : partitionIndex)
    })
  }

  /** Has no `done`. A later `tracked` returns the offset. */
  storeOffset({ name, stream: streamName }: Reference, offset: bigint): void {
    const { host, broker } = this.scope
    this.scope.request(() => {
      checkReference('the name of an offset', name)
      const stream = this.#open(this.#authorizeRead(streamName))
      const stored: StreamDone<void> = (result) => {
        if (result.ok) return
        const reason = result.error.kind === 'unavailable' ? result.error.text : result.error.kind
        broker.channelLog.warn('stream offset not stored', { stream: streamName, name, user: host.user, reason })
      }
      this.scope.usedLanes.add(stream)
      stream.track([{ kind: 'offset', name, value: offset }], stored, host.user)
      if (stream.shutGate !== undefined) host.waitAtGate(stream.shutGate)
    })
  }

  /** A publisher's highest publishing id, or a consumer's stored offset. */
  tracked(kind: 'sequence' | 'offset', reference: Reference, done: (value: bigint | undefined) => void): void {
    this.scope.request(() => {
      const stream = this.#open(this.#authorizeRead(reference.stream))
      const answered = (value: bigint | undefined): void => {
        const isDeclared = [...this.#publishers].some(({ spec }) => isSameReference(spec, reference))
        if (kind === 'sequence' && !isDeclared) this.#queried = { ...reference, sequence: value ?? -1n }
        done(value)
      }
      this.#ask(stream, (answer) => stream.tracked(kind, reference.name, answer), answered)
    })
  }

  status(name: string, done: (status: StreamStatus) => void): void {
    this.scope.request(() => {
      const stream = this.#open(this.#authorizeRead(name))
      this.#ask(stream, (answer) => stream.status(answer), done)
    })
  }

  createSuperStream(spec: SuperStreamSpec, done: (isNew: boolean) => void): void {
    const asked = { action: 'create', kind: 'exchange', name: spec.name } as const
    this.scope.requestChange(asked, (end) => createSuperStream(this.scope, spec, end), done)
  }

  deleteSuperStream(name: string, done: () => void): void {
    const asked = { action: 'delete', kind: 'exchange', name } as const
    this.scope.requestChange(asked, (end) => deleteSuperStream(this.scope, name, end), done)
  }

  partitions(superStream: string, done: (streams: readonly string[]) => void): void {
    this.scope.request(() => done(visiblePartitions(this.scope, superStream)))
  }

  route(routingKey: string, superStream: string, done: (streams: readonly string[]) => void): void {
    this.scope.request(() => done(routeInSuperStream(this.scope, routingKey, superStream)))
  }

  /** The subscriptions take turns at going first, so that one with a backlog cannot starve the others. */
  outputDrained(): void {
    const [first] = this.#subscriptions
    if (first === undefined) return
    this.#subscriptions.delete(first)
    this.#subscriptions.add(first)
    for (const subscription of this.#subscriptions) subscription.readable()
  }

  close(): void {
    this.#unsubscribe()
    for (const each of [...this.#publishers, ...this.#subscriptions]) each.close()
  }

  addTo(sums: ChannelTotals): void {
    sums.published += this.totals.published
    sums.publishedConfirm += this.totals.published
    sums.confirmed += this.totals.confirmed
    sums.nacked += this.totals.nacked
    sums.delivered += this.totals.deliveredNoAck
    sums.deliveredNoAck += this.totals.deliveredNoAck
  }

  facts(): StreamClientFacts {
    return {
      connectionSerial: this.scope.host.serial,
      publishers: Array.from(this.#publishers, (publisher) => publisher.facts()),
      consumers: Array.from(this.#subscriptions, (subscription) => subscription.facts()),
    }
  }

  consumerFacts(): readonly ChannelConsumerFacts[] {
    const { host, serial: channelSerial } = this.scope
    return Array.from(this.#subscriptions, (subscription) => {
      const { consumerTag, channelName, arguments: properties } = subscription.consumerFacts()
      const { stream: queue, consumed: delivered } = subscription.facts()
      const unused = {
        ackRequired: false,
        exclusive: false,
        prefetchCount: 0,
        messagesUnacknowledged: 0,
        acknowledged: 0,
      }
      return {
        vhost: host.vhost,
        queue,
        channelSerial,
        channelName,
        consumerTag,
        delivered,
        arguments: properties,
        ...unused,
      }
    })
  }

  #authorizeRead(name: string): QueueGrant<'read'> {
    return this.scope.host.grants.authorize('read', 'queue', name)
  }

  #open(grant: QueueGrant<'read' | 'write'>): Stream {
    this.#checkIsStream(grant.name)
    const handle = openQueue(this.scope, grant)
    if (handle.kind !== 'stream') throw queueRefusal(this.scope, handle.record, { kind: 'notFound' })
    return handle
  }

  /** A queue of another type does not exist for a stream client. */
  #checkIsStream(name: string): void {
    const record = queueNamed(this.scope, name)
    if (record === undefined || !isStream(record))
      throw new Refusal({ kind: 'notFound', entity: 'queue', name, vhost: this.scope.host.vhost })
  }

  #takeQueried(publisher: Reference): bigint | undefined {
    const queried = this.#queried
    if (queried === undefined || !isSameReference(queried, publisher)) return undefined
    this.#queried = undefined
    return queried.sequence
  }

  /**
   * Opens the publisher once no earlier one can take its publishing ids. The Go client queries the sequence before its
   * declaration, and continues after `queried`. It is refused if an earlier publisher has taken those ids in between.
   */
  #claim(
    stream: Stream,
    name: string,
    queried: bigint | undefined,
    open: (releaseName: () => void) => OpenPublisher,
  ): void {
    const { scope } = this
    let state: 'waiting' | 'failed' | OpenPublisher = 'waiting'
    const finish: StreamDone<bigint | undefined> = (result) => {
      if (state !== 'waiting') return
      state = 'failed'
      scope.finish(() => {
        if (!result.ok) throw queueRefusal(scope, stream.record, result.error)
        if (stream.isDeleted) throw queueRefusal(scope, stream.record, { kind: 'notFound' })
        if (queried !== undefined && (result.value ?? -1n) > queried) throw new Refusal(STALE_SEQUENCE)
        state = open(releaseName)
      })
      if (state === 'failed') releaseName()
    }
    const claimed: StreamDone<void> = (result) => {
      if (!result.ok) finish(result)
      else if (queried === undefined) finish(ok(undefined))
      else stream.tracked('sequence', name, finish)
    }
    const fenced = (): void => {
      if (state instanceof OpenPublisher) state.end('unavailable', 'takenOver')
      else finish(fail({ kind: 'unavailable', text: 'another publisher has taken the name' }))
    }
    scope.begin()
    const releaseName = stream.claimPublisher(name, { claimed, fenced })
  }

  #take(bytes: number): Lease {
    const lease = this.scope.host.takeSubscription(bytes)
    if (!lease.ok) throw new Refusal(lease.error)
    return lease.value
  }

  #hold<User extends OpenPublisher | OpenSubscription>(
    users: Set<User>,
    user: User,
    grant: QueueGrant<'read' | 'write'>,
  ): void {
    users.add(user)
    this.scope.host.grants.hold(user, [grant], () => user.end('accessRefused', 'accessRefused'))
  }

  #release<User>(users: Set<User>, user: User, lease: Lease): void {
    users.delete(user)
    lease.release()
    this.scope.host.grants.release(user)
  }

  #ask<Value>(stream: Stream, start: (answer: StreamDone<Value>) => void, done: (value: Value) => void): void {
    const { scope } = this
    scope.begin()
    start((result) =>
      scope.finish(() => {
        if (!result.ok) throw queueRefusal(scope, stream.record, result.error)
        done(result.value)
      }),
    )
  }

  /** Ending one user of a stream closes the others too, which removes them from the sets. */
  #endDeleted(): void {
    for (const users of [this.#publishers, this.#subscriptions])
      for (const user of users) if (user.stream.isDeleted) user.end('deleted', 'queueDeleted')
  }
}

function isSameReference(one: Reference, other: Reference): boolean {
  return one.name === other.name && one.stream === other.stream
}

function checkReference(field: string, name: string): void {
  if (Buffer.byteLength(name) > REFERENCE_BYTES_MAX)
    throw new Refusal({ kind: 'invalidCommand', field, problem: `must have at most ${REFERENCE_BYTES_MAX} bytes` })
}

/** Returns their size. */
function checkProperties(properties: ReadonlyMap<string, string>): number {
  const bytes = [...properties].flat().reduce((sum, text) => sum + Buffer.byteLength(text), 0)
  if (bytes <= PROPERTIES_BYTES_MAX) return bytes
  const problem = `must have at most ${PROPERTIES_BYTES_MAX} bytes`
  throw new Refusal({ kind: 'invalidCommand', field: 'the properties of a subscription', problem })
}
