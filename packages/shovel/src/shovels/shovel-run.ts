/** One run of a shovel: from connecting until the first failure, or until it has moved its limit of messages. */
import { errorMessage, type Timer } from '@warren/kernel'
import { Amqp10Publisher } from '../amqp10/amqp10-publisher.ts'
import { InspectingSource } from '../amqp10/inspecting-source.ts'
import { Rotation } from '../amqp10/rotation.ts'
import type { BacklogProblem } from '../backlog/backlog-queue.ts'
import { connectionNameOf, needsBacklog, type ShovelIdentity } from '../backlog/shovel-backlog.ts'
import { Carrier, type CarrierOptions, type SingleMessageOwner, SKIPPED_TEXT } from '../carrying/carrier.ts'
import { ShovelPublisher } from '../carrying/publisher.ts'
import { type Recovery, Subscription } from '../carrying/recovery.ts'
import { StreamCursor, type StreamPosition } from '../carrying/stream-cursor.ts'
import type { Tally } from '../carrying/tally.ts'
import { countConsumers, findQueue } from '../client/channel-calls.ts'
import type { ClientConnection } from '../client/client-connection.ts'
import { RunConnections } from '../client/run-connections.ts'
import type { OnDemand, ShovelSettings } from '../parameters/shovel-parameter.ts'
import { DemandConsumer } from './demand-consumer.ts'
import { amqp10Changes, propertiesRewriter } from './forward-headers.ts'
import type { LinkParts } from './recurring-run.ts'
import {
  type OpenDestination,
  type OpenSource,
  openDestination,
  openSource,
  renewBacklog,
  type WantedBacklog,
} from './shovel-ends.ts'
import type { Progress } from './shovel-progress.ts'
import {
  CLOCK_BEHIND_MS,
  firstPosition,
  needsPosition,
  type Probe,
  positionAtEnd,
  probeStream,
  type SourceType,
  startsAtLast,
  timeAfter,
} from './stream-start.ts'

interface RunOwner {
  stored(): Progress
  /** Resolves to undefined if the cluster gives its shovels no backlogs yet. */
  backlog(): Promise<WantedBacklog | undefined>
  /** The source has opened the backlog, or has refused it. */
  backlogOpened(problem: BacklogProblem | undefined): void
  /** True if this cluster has such a queue, and the queue is not a stream. */
  isLocalQueue(vhost: string, name: string): boolean
  /** Stores `progress` unless a position is stored already. Resolves to false if that fails (SHOVEL-12). */
  ensureStored(progress: Progress): Promise<boolean>
  running(sourceAddress: string, destinationAddress: string): void
  /** The run holds a message until the destination has confirmed it (SHOVEL-5 in carrier.ts). */
  waiting(reason: string): void
  /** Called after `stop`, never inside it, when the outstanding confirms have arrived or the wait is over. */
  stopped(progress: Progress): void
  /** Called once, unless the run is stopped. */
  ended(end: Progress & Pick<Past, 'rotation'> & { readonly reason: string | undefined }): void
}

/** The state that one run passes to the next. */
export interface Past extends Progress {
  /** Defined once the source is to be inspected: see `openSource`. */
  readonly rotation: Rotation | undefined
  /** The last run has found the source to be no stream. */
  readonly isQueue?: boolean
  readonly recovery: Recovery
  readonly tally: Tally
}

const DEMAND_TAG = 'on-demand'
const REPLACED_TEXT =
  'source: the stream was declared again, or its clock is ahead: continuing by time instead of offset'
const REFILLED_TEXT = 'source: the stream has other messages than before: continuing at the start of the shovel'
/** A stream that reports messages delivers one at once, unless they have been removed since. */
const LAST_CHUNK_MS = 30_000
/** A stream that reports no messages, and has not delivered its last chunk after this time, is empty. */
const EMPTY_STREAM_MS = 2_000
const NOT_STORED_TEXT = 'the start position in the stream could not be stored'
const VANISHED_TEXT = 'messages left the source queue without being moved or consumed'

export class ShovelRun {
  readonly #identity: ShovelIdentity
  readonly #settings: ShovelSettings
  readonly #parts: LinkParts
  readonly #owner: RunOwner
  readonly #past: Past
  readonly #connections: RunConnections
  #carrier: Carrier | undefined
  #subscription: Subscription | undefined
  #destination: OpenDestination | undefined
  #pause: Timer | undefined
  #emptyStream: Timer | undefined
  #demand: DemandConsumer | undefined
  #limit: number | undefined
  #cursor: StreamCursor | undefined
  /** The position while the cursor has none. */
  #stream: Progress['stream']
  #start: Progress['start']
  /** The position of a first start until it is stored. An offset must not replace it earlier (SHOVEL-11). */
  #unstoredStart: StreamPosition | undefined
  #mayBeStream = true
  /** False while a probe has yet to deliver the position's sample (SHOVEL-13). */
  #isRecognised = true
  #closeProbe: (() => void) | undefined
  #isOver = false

  constructor(identity: ShovelIdentity, settings: ShovelSettings, past: Past, parts: LinkParts, owner: RunOwner) {
    this.#identity = identity
    this.#settings = settings
    this.#parts = parts
    this.#owner = owner
    this.#past = past
    this.#limit = past.left
    this.#stream = past.stream
    this.#start = past.start
    this.#connections = new RunConnections(connectionNameOf(identity), parts)
    this.#watch(this.#begin())
  }

  get isBlocked(): boolean {
    return this.#carrier?.isBlocked ?? false
  }

  get nackedSinceMs(): number | undefined {
    return this.#carrier?.nackedSinceMs
  }

  get progress(): Progress & Pick<Past, 'isQueue'> {
    const left = this.#limit === undefined ? undefined : this.#limit - (this.#carrier?.arrived ?? 0)
    const start = this.#start
    if (this.#cursor?.isQueue === true) return { left, stream: start ?? { timeMs: 0 }, start, isQueue: true }
    return { left, stream: this.#unstoredStart ?? this.#cursor?.position ?? this.#stream, start, isQueue: false }
  }

  /** Briefly waits for outstanding confirms before it closes the connections. */
  stop(): void {
    this.#isOver = true
    this.#pause?.cancel()
    this.#emptyStream?.cancel()
    this.#demand?.stop()
    const close = (): void => {
      const { progress } = this
      this.#connections.close()
      this.#parts.timers.soon(() => this.#owner.stopped(progress))
    }
    if (this.#carrier === undefined) close()
    else this.#carrier.drain(close)
  }

  async #begin(): Promise<void> {
    const { source: settings, ackMode } = this.#settings
    const { recovery, tally, rotation } = this.#past
    const backlog = needsBacklog(this.#settings) ? await this.#owner.backlog() : undefined
    const open = (): Promise<OpenSource> =>
      named('source', openSource(this.#connections, this.#settings, rotation, backlog))
    // A backlog must collect messages, and must not reach an `x-expires`, while the destination is down.
    const early = backlog && (await open())
    if (early !== undefined) this.#owner.backlogOpened(early.backlogProblem)
    const to = await named('destination', openDestination(this.#connections, this.#settings, tally)).catch(
      async (error: unknown) => {
        if (backlog && early) await renewBacklog(this.#connections, backlog, early)
        throw error
      },
    )
    const from = early ?? (await open())
    this.#setLimit(from.ready ?? 0)
    if (this.#isOver) return
    if (this.#limit === 0) {
      this.#end(undefined)
      return
    }
    const start = needsPosition(this.#settings) ? await named('source', this.#findStart(from)) : undefined
    if (this.#isOver) return
    const { onDemand, prefetch } = settings
    const subscription = new Subscription({
      source: from.source,
      consumers: from.consumers,
      prefetch,
      ackMode,
      recovery,
      start,
      consumerTag: onDemand === undefined ? '' : DEMAND_TAG,
      mayHaveBacklog: from.ready !== 0,
      clock: this.#parts.clock,
    })
    this.#destination = to
    this.#subscription = subscription
    this.#carry(from, to, recovery.isSingleMessage ? this.#singleMessageOwner(from, subscription) : undefined)
    if (this.#isOver) return
    if (onDemand === undefined || from.basic === undefined) await named('source', subscription.set(true))
    else this.#followDemand(onDemand, subscription, from.basic, from.queue)
    await named('source', this.#storeStart(from.queue))
    this.#closeProbe?.()
    if (!this.#isOver) this.#owner.running(from.uri, to.uri)
  }

  /** Creates the cursor. Resolves to undefined if the consumer starts as it is configured. */
  async #findStart(from: OpenSource): Promise<StreamPosition | undefined> {
    const { queue, basic } = from
    const { clock } = this.#parts
    const isLocal = basic !== undefined && basic.address.host === undefined
    this.#mayBeStream = !(isLocal && this.#owner.isLocalQueue(basic.address.vhost, queue))

    // The position may have been stored since the shovel was created on this node.
    const stored = this.#owner.stored()
    this.#start = stored.start ?? this.#start
    let position = this.#stream ?? stored.stream
    if (position === undefined) {
      this.#start = firstPosition(this.#settings, clock.wallMs())
      position = await this.#findLastChunk(from)
    }
    if (position === undefined) {
      this.#unstoredStart = this.#start && from.ready === 0 ? { ...this.#start, wasEmpty: true } : this.#start
      this.#cursor = new StreamCursor(this.#unstoredStart, clock)
      await this.#probeEnd(from)
      return undefined
    }

    this.#stream = position
    this.#mayBeStream &&= await this.#probeTime(queue, position)
    if (this.#mayBeStream && !this.#isOver) await this.#probeSample(queue, position)
    if (this.#isOver) return undefined
    if (this.#mayBeStream && !(await this.#owner.ensureStored(this.progress))) throw new Error(NOT_STORED_TEXT)
    const start = this.#mayBeStream ? position : undefined
    // Only a delivery without an offset discards the position, because a refusal may be temporary.
    if (!this.#isOver) this.#cursor = new StreamCursor(start, clock, () => this.#isRecognised)

    // A source that never reports messages must not have its whole stream moved.
    const isAllNew = start?.wasEmpty === true && (from.ready ?? 0) > 0
    return isAllNew ? { timeMs: 0 } : start
  }

  /** SHOVEL-9. The probe subscribes before the run does, so its offset is not beyond the run's first message. */
  async #probeEnd({ queue, ready = 0 }: OpenSource): Promise<void> {
    const start = this.#start
    if (!this.#mayBeStream || start === undefined) return
    const { clock, timers } = this.#parts
    let hasDelivered = false
    const delivered = (lastChunk: number | undefined): void => {
      hasDelivered = true
      this.#emptyStream?.cancel()
      if (lastChunk !== undefined)
        this.#cursor?.startsAt(positionAtEnd(this.#settings, lastChunk, ready, clock.wallMs()))
    }
    const type = await this.#probe({ queue, start: undefined, wasStream: false, delivered })
    if (type !== 'stream' || hasDelivered || ready > 0 || this.#isOver) return
    this.#emptyStream = timers.after(EMPTY_STREAM_MS, () => this.#cursor?.startsAt({ timeMs: 0 }))
  }

  /** Resolves to undefined unless the shovel starts at `last` in a stream that has messages (SHOVEL-9). */
  async #findLastChunk({ queue, ready = 0 }: OpenSource): Promise<StreamPosition | undefined> {
    if (!this.#mayBeStream || ready === 0 || !startsAtLast(this.#settings)) return undefined
    const offset = await new Promise<number | undefined>((resolve, reject) => {
      this.#pause = this.#parts.timers.after(LAST_CHUNK_MS, () => resolve(undefined))
      const opened = this.#probe({ queue, start: undefined, wasStream: false, delivered: resolve })
      opened.then((type) => type === 'stream' || resolve(undefined), reject)
    })
    this.#pause?.cancel()
    return offset === undefined ? undefined : { offset, timeMs: this.#parts.clock.wallMs() }
  }

  /** Fails if the source is a stream and its first position cannot be stored (SHOVEL-12). */
  async #storeStart(queue: string): Promise<void> {
    const start = this.#unstoredStart
    const isNeeded = (): boolean => !this.#isOver && this.#mayBeStream && this.#cursor?.isQueue !== true
    if (start === undefined || !isNeeded()) return
    const isStored = await this.#owner.ensureStored(this.progress)
    // A merge may have stored another position meanwhile, at which the next run must start.
    this.#unstoredStart = this.#owner.stored().stream ?? start
    const hasFailed = !isStored || this.#unstoredStart.timeMs !== start.timeMs
    if (hasFailed && isNeeded() && (await this.#probeTime(queue, start))) throw new Error(NOT_STORED_TEXT)
    this.#unstoredStart = undefined
  }

  /** SHOVEL-10. Resolves to false if the source is a queue. */
  async #probeTime(queue: string, position: StreamPosition): Promise<boolean> {
    const delivered = (offset = Number.POSITIVE_INFINITY): void => {
      if (offset >= (position.offset ?? 0)) return
      this.#continueAt({ timeMs: Math.max(0, position.timeMs - CLOCK_BEHIND_MS) }, REPLACED_TEXT)
    }
    const wasStream = position.offset !== undefined
    return (await this.#probe({ queue, start: timeAfter(position), wasStream, delivered })) !== 'queue'
  }

  /** SHOVEL-13. A later offset means that retention or compaction has removed the sample. */
  async #probeSample(queue: string, { sample }: StreamPosition): Promise<void> {
    if (sample === undefined) return
    const delivered = (offset: number | undefined, hash: number): void => {
      this.#isRecognised =
        offset === undefined || offset > sample.offset || (offset === sample.offset && hash === sample.hash)
      if (!this.#isRecognised) this.#continueAt(this.#start ?? { timeMs: 0 }, REFILLED_TEXT)
    }
    this.#isRecognised = false
    await this.#probe({ queue, start: { offset: sample.offset }, wasStream: true, delivered })
  }

  #probe(probe: Pick<Probe, 'queue' | 'start' | 'wasStream' | 'delivered'>): Promise<SourceType> {
    return probeStream({
      ...probe,
      connections: this.#connections,
      settings: this.#settings,
      lost: (reason) => this.#end(`source: ${reason}`),
      afterSubscribing: (close) => {
        this.#closeProbe = close
      },
    })
  }

  /** Ends the run, because its offset does not refer to this stream. */
  #continueAt(position: StreamPosition, reason: string): void {
    if (this.#isOver) return
    this.#cursor = undefined
    this.#stream = position
    this.#end(reason)
  }

  #followDemand(settings: OnDemand, subscription: Subscription, source: ClientConnection, queue: string): void {
    const { tally } = this.#past
    const destinationConsumers = async (): Promise<number> => {
      const destination = this.#destination?.basic
      return destination === undefined ? 0 : countConsumers(destination, queue)
    }
    const ends = {
      subscription,
      count: tally.source,
      isIdle: () => this.#carrier?.isIdle === true,
      taken: () => tally.confirmed + (this.#carrier?.skipped ?? 0),
      hasExpiringMessages: () => tally.samples.hasExpiration,
      source: () => named('source', findQueue(source, queue)),
      destinationConsumers: () => named('destination', destinationConsumers()),
      vanished: (messages: number) => this.#parts.log.warn(VANISHED_TEXT, { ...this.#identity, queue, messages }),
    }
    this.#demand = new DemandConsumer(settings, ends, this.#parts.timers)
    this.#watch(this.#demand.run())
  }

  #singleMessageOwner(from: OpenSource, subscription: Subscription): SingleMessageOwner {
    return {
      stalled: (reason) => {
        this.#pause = this.#parts.timers.after(this.#settings.reconnectMs, () => this.#watch(this.#reconnect(from)))
        this.#owner.waiting(reason)
      },
      sourceLost: (reason) => this.#owner.waiting(reason),
      passed: (streamOffset) => this.#watch(named('source', subscription.widen(streamOffset))),
    }
  }

  /** If the destination cannot be opened, the run ends. The next run consumes nothing until it can. */
  async #reconnect(from: OpenSource): Promise<void> {
    this.#destination?.close()
    const to = await named('destination', openDestination(this.#connections, this.#settings, this.#past.tally))
    if (this.#isOver) return
    this.#destination = to
    this.#owner.running(from.uri, to.uri)
    this.#carrier?.resumeOn(to.destination)
  }

  /** The run ends if `work` fails. */
  #watch(work: Promise<void>): void {
    work.catch((error: unknown) => this.#end(errorMessage(error)))
  }

  #setLimit(ready: number): void {
    const { endsAfter } = this.#settings.source
    if (endsAfter === 'queue-length') this.#limit = Math.min(this.#limit ?? ready, ready)
    else this.#limit ??= endsAfter
  }

  #carry(from: OpenSource, to: OpenDestination, singleMessage: SingleMessageOwner | undefined): void {
    const { memoryOf, timers, clock } = this.#parts
    this.#carrier = new Carrier({
      source: from.source,
      destination: to.destination,
      ackMode: this.#settings.ackMode,
      limit: this.#limit,
      prefetch: this.#settings.source.prefetch,
      memory: memoryOf(this.#identity.vhost),
      timers,
      clock,
      tally: this.#past.tally,
      singleMessage,
      cursor: this.#cursor,
      mayBeStream: this.#mayBeStream,
      publisher: this.#publisher(from, to),
      skipped: () => this.#parts.log.warn(SKIPPED_TEXT, { ...this.#identity }),
      ended: (reason) => this.#end(reason),
    })
  }

  #publisher({ source, uri }: OpenSource, to: OpenDestination): CarrierOptions['publisher'] {
    const settings = this.#settings
    const { exchange, routingKey, queue, amqp10 } = settings.destination
    const wallMs = (): number => this.#parts.clock.wallMs()
    const clusterName = this.#parts.clusterName()
    const hop = { ...this.#identity, clusterName, sourceAddress: uri, destinationAddress: to.uri }
    if (amqp10 !== undefined)
      return new Amqp10Publisher({ source, target: amqp10Changes(settings, amqp10, hop, wallMs) })
    const rewrite = source instanceof InspectingSource ? source.restore : propertiesRewriter(settings, hop, wallMs)
    const basic = new ShovelPublisher({ exchange, routingKey, isMandatory: queue !== undefined, rewrite })
    if (settings.keepsProtocol === undefined) return basic
    return new Amqp10Publisher({ source, target: { basic, exchange, routingKey } })
  }

  #end(reason: string | undefined): void {
    if (this.#isOver) return
    const { progress } = this
    const { failedAttempts } = this.#past.recovery
    this.#subscription?.failed(this.#carrier?.deliveries ?? 0)
    // RabbitMQ closes the connection if it cannot convert the first message, which AMQP 1.0 may deliver.
    const hasFailedAtFirst = this.#past.recovery.failedAttempts > failedAttempts
    const rotation = this.#past.rotation ?? (hasFailedAtFirst ? new Rotation() : undefined)
    this.#isOver = true
    this.#pause?.cancel()
    this.#emptyStream?.cancel()
    this.#demand?.stop()
    this.#carrier?.stop()
    this.#connections.close()
    this.#owner.ended({ reason, ...progress, rotation })
  }
}

/** Prefixes an error with the side on which it occurred. */
async function named<Value>(side: 'source' | 'destination', step: Promise<Value>): Promise<Value> {
  try {
    return await step
  } catch (error) {
    throw new Error(`${side}: ${errorMessage(error)}`, { cause: error })
  }
}
