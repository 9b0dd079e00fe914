/** Passes a routed message to its queues, and has each part of the publish reported to the publisher's tracker. */
import { contentExchange, contentRoutingKey, exactTopicOf, type FieldTable } from '@warren/codec'
import {
  type Cause,
  copyUnits,
  type ExchangeName,
  type MessageRef,
  type Refusals,
  type VhostName,
  WORK,
} from '@warren/kernel'
import { delayOf, isDelayQueue, type Metadata, QUEUE_TYPES, type QueueRecord } from '@warren/model'
import type { FlowGate, TransitMemory } from '@warren/resources'
import { type ConfirmParts, type DeferredParts, failPart, SinglePublish, SplitPublish } from '../../confirm-parts.ts'
import type { PublishingDependencies } from '../../publishing/internal-publisher.ts'
import { PublishPacer } from '../../publishing/publish-pacer.ts'
import { TargetSelectors } from '../../publishing/target-selectors.ts'
import type { Stream } from '../../stream-operations.ts'
import { acceptedHeaders, routingSource } from '../../take-content.ts'
import type { Turn } from '../../turn.ts'
import type { LocalHandle } from '../leader/local-handle.ts'
import { AdmittedTargets, type LocalPublisher } from '../leader/local-publisher.ts'
import type { PeerClient } from '../remote/peers/client/peer-client.ts'
import { type SharedRecord, SLOT_BYTES } from '../remote/peers/unconfirmed-publishes.ts'
import type { RemoteQueue } from '../remote/remote-queue.ts'
import { ResendBuffer } from '../remote/resend/resend-buffer.ts'
import type { WaitingPublishes } from '../remote/waiting/waiting-publishes.ts'

/** Every implementation of `QueueOperations`, distinguished by `kind`. */
export type QueueHandle = LocalHandle | RemoteQueue | Stream

/** A log entry and a publish record both count their target queues in 16 bits. */
const TARGETS_MAX = 65_535
/** RESEND-9. Copies of up to this size in all are cheaper than the allocation of a shared record. */
const UNSHARED_BYTES_MAX = 32_768
/** A run takes at most this part of a slice, so that its publisher can still count as light (SCHEDULER-2). */
const RUN_SLICE_PART = 1 / 4
/** The copies of a run for all its targets take at most this much for each unit of a slice, and 64 KiB in all. */
const RUN_BYTES_PER_SLICE_UNIT = 32

/** The publishes that directly follow a message in its publisher's input. */
export interface RunSource {
  /** An upper bound for their size. */
  readonly unreadBytes: number
  /** Adds those that are like `message` to its run, up to this length and this size of the whole run. */
  extend(message: MessageRef, lengthMax: number, bytesMax: number): void
}

/** The targets of one publish, by the way in which they get the message. Reused, because this is the hot path. */
class SortedTargets {
  readonly local = new AdmittedTargets({ canBlock: true })
  /** The numbers of the dispatcher's collected peers and buffers. */
  clientCount = 0
  resendCount = 0
  hasStream = false
  /** The targets that get the message once they are available. */
  awaited: QueueHandle[] | undefined = undefined

  emptied(): this {
    this.local.emptied()
    this.clientCount = 0
    this.resendCount = 0
    this.hasStream = false
    this.awaited = undefined
    return this
  }

  addAwaited(target: QueueHandle): void {
    this.awaited ??= []
    this.awaited.push(target)
  }
}

export class MessageDispatcher {
  readonly transit: TransitMemory
  readonly waiting: WaitingPublishes
  readonly #publisher: LocalPublisher
  readonly #refusals: Refusals
  readonly #resendBufferOf: (record: QueueRecord) => ResendBuffer
  /** Undefined while in use: a full queue makes its deliveries when it is asked, and these may cause another publish. */
  #spareTargets: SortedTargets | undefined = new SortedTargets()
  /** The other leaders of the current publish. Reused, because this is the hot path. */
  readonly #clients: PeerClient[] = []
  /** The targets that buffer a publish themselves until it is answered. */
  readonly #resendBuffers: (ResendBuffer | Stream)[] = []
  /**
   * Persistent publishes to durable queues are nacked, because no disc node is reachable to store those queues'
   * metadata.
   */
  refusesConfirms = false
  /** Why `refusesConfirms` is set. */
  confirmRefusalCause: Cause = 'noMetadataQuorum'
  #refused = 0

  constructor(
    publisher: LocalPublisher,
    waiting: WaitingPublishes,
    refusals: Refusals,
    transit: TransitMemory,
    resendBufferOf: (record: QueueRecord) => ResendBuffer,
  ) {
    this.#resendBufferOf = resendBufferOf
    this.transit = transit
    this.#refusals = refusals
    this.waiting = waiting
    this.#publisher = publisher
  }

  /** The messages not passed to a queue because its leader was unavailable, counted once for each such queue. */
  get refused(): number {
    return this.#refused
  }

  /**
   * The TTL of a message with these headers in the queue of a delayed exchange. The message's arrival time is the start
   * of the turn, so the time since then is added; otherwise the message would be due too early.
   */
  delayFor(headers: FieldTable): number {
    const { wallMs, passedMs } = this.#publisher.time
    const delayMs = delayOf(headers, wallMs + passedMs)
    return delayMs === 0 ? 0 : delayMs + Math.ceil(passedMs)
  }

  /** Whether the message would wait for one of these targets, none of which takes publishes now. */
  wouldWait(targets: readonly QueueHandle[], message: MessageRef): boolean {
    const { waiting } = this
    const awaited = message.mayWait ? targets.find(({ record }) => waiting.mayReturn(record)) : undefined
    return awaited !== undefined && waiting.hasCapacity(awaited.record.vhost, message)
  }

  /** Whether none of the targets would get a message that `mayWait` at once. */
  reachesNoneNow(targets: readonly QueueHandle[]): boolean {
    for (let i = 0; i < targets.length; i += 1) {
      const target = targets[i] as QueueHandle // i < targets.length.
      if (target.takesPublishes && (this.waiting.isEmpty || !this.waiting.has(target.record.uid))) return false
    }
    return true
  }

  /** TRANSIT-2. A shut gate of one of the targets, if there is one. O(targets). */
  shutGateOf(targets: readonly QueueHandle[], isPersistent: boolean): FlowGate | undefined {
    for (const target of targets) {
      const { record } = target
      const isLogged = isPersistent || QUEUE_TYPES[record.settings.type].isAlwaysDurable
      const gate = target.kind === 'local' ? this.#publisher.shutGateFor(record, isLogged) : target.shutGate
      if (gate !== undefined) return gate
    }
    return undefined
  }

  /**
   * Enqueues the message in the first `targetCount` of `targets`, which must be distinct. The message is copied once
   * for all local queues, once for each other leader, once for all remote mirrored queues, and once for each stream.
   *
   * Calls `tracker.expect(seqNo, parts)` first, and then settles the parts, possibly during this call. A publish
   * without targets is confirmed. A target that is unavailable or full misses the message and fails the publish, but the
   * other targets still get the message (decision 0007). A message that `mayWait` reaches an unavailable target later,
   * and only a tracker's `deferred` learns the outcome of that part.
   *
   * Returns a shut gate if the publisher must stop reading until it opens (`FlowGate.wait`). The message was still
   * accepted (TRANSIT-1). The gate of an overload takes precedence over that of an outage.
   *
   * The message may be extended from `run`. Its `runLength` messages are then published with the numbers from `seqNo` on.
   */
  publish(
    targets: readonly QueueHandle[],
    targetCount: number,
    message: MessageRef,
    tracker: ConfirmParts | undefined,
    seqNo: number,
    run?: RunSource,
  ): FlowGate | undefined {
    if (targetCount > TARGETS_MAX) return this.#publishInPieces(targets.slice(0, targetCount), message, tracker, seqNo)
    if (!message.isPersistent && isAnyAlwaysDurable(targets, targetCount)) message.persist()

    // Nothing is written until every local queue has answered. Asking one can cause another publish, which would
    // overwrite the collected peers and buffers, so those are collected afterwards.
    const sorted = this.#spareTargets?.emptied() ?? new SortedTargets()
    this.#spareTargets = undefined
    const hasOthers = this.#askLocalQueues(sorted, targets, targetCount, message, tracker !== undefined)
    if (hasOthers) this.#collectOthers(sorted, targets, targetCount, message, tracker !== undefined)
    this.#spareTargets = sorted
    if (run !== undefined) this.#extendToRun(sorted, targetCount, message, run)
    const { runLength } = message

    // Write the local copy.
    const { local, awaited, clientCount, resendCount } = sorted
    // A message that waits has not failed, and its client ignores the outcome or gets it later (`deferred`).
    const backlogGate = awaited === undefined ? undefined : this.waiting.add(awaited, message, tracker?.deferred)
    const { failure, memoryGate, wakeGate } = local
    const publisher = this.#publisher
    const parts = publisher.publishTo(local, message)
    if (local.admittedCount < targetCount) {
      const copies = (clientCount + resendCount) * (WORK.record + copyUnits(message.bodyBytes))
      publisher.scheduler.charge(runLength * ((targetCount - local.admittedCount) * WORK.target + copies))
    }

    // The tracker must know the number of parts before any of them is settled, which forwarding can do at once.
    const localCount = parts.count
    if (tracker !== undefined) {
      const partCount = localCount + clientCount + resendCount + (failure === undefined ? 0 : 1)
      for (let i = 0; i < runLength; i += 1) tracker.expect(seqNo + i, partCount)
      if (localCount > 0) parts.reportTo(tracker, seqNo)
    }
    if (failure !== undefined) failPart(this.#refusals, tracker, seqNo, failure, message)

    const localGate = wakeGate ?? (localCount > 0 ? publisher.shutGate : undefined)
    const gate = this.#forward(clientCount, resendCount, message, tracker, seqNo, localGate) ?? backlogGate
    if (gate === undefined) return memoryGate

    // TRANSIT-1. The lanes to the mirrors of each local queue have copies of their own.
    const { vhost } = (targets[0] as QueueHandle).record // A publish without targets meets no gate.
    const bytes = message.runRecordBytes * Math.max(1, localCount) + runLength * resendCount * SLOT_BYTES
    const hasOneGate = clientCount + resendCount + (localGate === undefined ? 0 : 1) <= 1
    if (hasOneGate) this.transit.charge(gate, vhost, bytes)
    else this.transit.chargeForAll(this.#gatesMet(clientCount, resendCount, localGate), vhost, bytes)
    return memoryGate ?? gate
  }

  /**
   * Hot. The answers of the targets to the first message hold for the whole run, so a run forms only if each target simply
   * takes the message. A stream converts each message by itself, and gains nothing.
   */
  #extendToRun(sorted: SortedTargets, targetCount: number, message: MessageRef, run: RunSource): void {
    if (sorted.awaited !== undefined || sorted.hasStream || !sorted.local.isPlain) return

    const { scheduler } = this.#publisher
    const { sliceUnits, runLengthMax } = scheduler
    const messageUnits = WORK.publish + targetCount * (WORK.target + WORK.replication)
    const firstBytes = message.contentEnd - message.contentStart
    let lengthMax = Math.min(runLengthMax, Math.floor((RUN_SLICE_PART * sliceUnits) / messageUnits))
    let bytesMax = Math.min(
      firstBytes + run.unreadBytes,
      Math.floor((RUN_BYTES_PER_SLICE_UNIT * sliceUnits) / targetCount),
    )

    // Runs become shorter as a queue approaches its limit, so that it decides alone about each message that may not fit.
    while (lengthMax > 1 && !sorted.local.admitsRun(lengthMax, bytesMax)) {
      lengthMax >>= 1
      bytesMax >>= 1
    }
    if (lengthMax <= 1) return

    run.extend(message, lengthMax, bytesMax)
    scheduler.onRun?.('publish', message.runLength)
  }

  /** The shut gates of the collected peers and buffers. A publisher waits at only one, which may be the first to open. */
  #gatesMet(clientCount: number, resendCount: number, localGate: FlowGate | undefined): FlowGate[] {
    const gates = localGate === undefined ? [] : [localGate]
    for (let i = 0; i < clientCount; i += 1) {
      const { gate } = this.#clients[i] as PeerClient // i < clientCount.
      if (gate.isShut) gates.push(gate)
    }
    for (let i = 0; i < resendCount; i += 1) {
      const { shutGate } = this.#resendBuffers[i] as ResendBuffer | Stream // i < resendCount.
      if (shutGate !== undefined) gates.push(shutGate)
    }
    return gates
  }

  /** Hot. Returns whether any target is a stream, is led by another node, or is still loading. */
  #askLocalQueues(
    sorted: SortedTargets,
    targets: readonly QueueHandle[],
    targetCount: number,
    message: MessageRef,
    isConfirmed: boolean,
  ): boolean {
    let hasOthers = false
    for (let i = 0; i < targetCount; i += 1) {
      const target = targets[i] as QueueHandle // i < targetCount.
      if (target.kind !== 'local' || target.isLoading) hasOthers = true
      else if (message.mayWait && this.#mustWait(target, isConfirmed)) sorted.addAwaited(target)
      else if (this.#cannotConfirm(target, message, isConfirmed)) this.#refuse(sorted, target, this.confirmRefusalCause)
      else target.admitTo(sorted.local, message, isConfirmed)
    }
    return hasOthers
  }

  /** Hot. Collects the peers and buffers of the targets that `#askLocalQueues` has not asked. */
  #collectOthers(
    sorted: SortedTargets,
    targets: readonly QueueHandle[],
    targetCount: number,
    message: MessageRef,
    isConfirmed: boolean,
  ): void {
    for (let i = 0; i < targetCount; i += 1) {
      const target = targets[i] as QueueHandle // i < targetCount.
      if (target.kind === 'local' && !target.isLoading) continue
      if (message.mayWait && this.#mustWait(target, isConfirmed)) sorted.addAwaited(target)
      else if (this.#cannotConfirm(target, message, isConfirmed)) this.#refuse(sorted, target, this.confirmRefusalCause)
      else if (target.kind !== 'local') this.#collect(sorted, target, message)
      // The buffer's `ProducerIntake` holds the message until the queue is loaded.
      else this.#resendBuffers[sorted.resendCount++] = this.#resendBufferOf(target.record)
    }
  }

  #collect(sorted: SortedTargets, target: RemoteQueue | Stream, message: MessageRef): void {
    const resendBuffer = target.kind === 'stream' ? target : target.resendBuffer
    if (resendBuffer !== undefined && target.takesPublishes) {
      this.#resendBuffers[sorted.resendCount++] = resendBuffer
      if (target.kind === 'stream') sorted.hasStream = true
      return
    }

    if (target.kind === 'stream' || resendBuffer !== undefined || target.isDown) {
      if (message.mayWait && this.waiting.mayReturn(target.record)) sorted.addAwaited(target)
      else this.#refuse(sorted, target, target.kind === 'stream' ? target.refusalCause : 'leaderUnreachable')
      return
    }

    const { client, uid } = target
    if (client.targetCount === 0) this.#clients[sorted.clientCount++] = client
    client.addTarget(uid)
  }

  #cannotConfirm(target: QueueHandle, message: MessageRef, isConfirmed: boolean): boolean {
    return this.refusesConfirms && isConfirmed && message.isPersistent && target.record.durable
  }

  /** Hot. For a message that `mayWait`. It must neither overtake waiting ones, nor be refused for having a tracker. */
  #mustWait({ record }: QueueHandle, isTracked: boolean): boolean {
    const { waiting } = this
    return (!waiting.isEmpty && waiting.has(record.uid)) || (isTracked && waiting.refusesTracked(record))
  }

  #refuse(sorted: SortedTargets, { record }: QueueHandle, cause: Cause): void {
    sorted.local.addRefusal({ cause, queue: record })
    this.#refused += 1
  }

  /** Hot. Passes the run to the collected peers and buffers. Returns the gate that takes precedence. */
  #forward(
    clientCount: number,
    resendCount: number,
    message: MessageRef,
    tracker: ConfirmParts | undefined,
    seqNo: number,
    localGate: FlowGate | undefined,
  ): FlowGate | undefined {
    let gate = localGate
    for (let i = 0; i < clientCount; i += 1) {
      const client = this.#clients[i] as PeerClient // i < clientCount.
      client.publish(message, tracker, seqNo)
      if (client.gate.isShut) gate = client.gate
    }

    const { runLength } = message
    const isShared = runLength === 1 && resendCount > 1 && resendCount * message.recordBytes > UNSHARED_BYTES_MAX
    // The buffers of a fan-out share one copy of the message.
    const shared: SharedRecord | undefined = isShared ? { slab: undefined } : undefined
    for (let i = 0; i < resendCount; i += 1) {
      const resendBuffer = this.#resendBuffers[i] as ResendBuffer | Stream // i < resendCount.
      for (let position = 0; position < runLength; position += 1) {
        message.select(position)
        if (resendBuffer instanceof ResendBuffer) resendBuffer.publish(message, tracker, seqNo + position, shared)
        else resendBuffer.publish(message, tracker, seqNo + position)
      }
      const { shutGate } = resendBuffer
      if (shutGate === undefined) continue

      const isOnlyCause = gate === undefined && resendCount === 1
      if (isOnlyCause && resendBuffer instanceof ResendBuffer) gate = resendBuffer.gateUntilAnswer() ?? shutGate
      else if (gate === undefined || shutGate.cause === 'overload') gate = shutGate
    }
    return gate
  }

  /**
   * Empties the reused arrays, which would keep the targets of the widest publish in memory after they have been deleted
   * or have fallen asleep. It must not be called during a publish.
   */
  forgetQueues(): void {
    this.#spareTargets?.emptied().local.forgetQueues()
    this.#clients.length = 0
    this.#resendBuffers.length = 0
    this.#publisher.forgetQueues()
  }

  #publishInPieces(
    targets: readonly QueueHandle[],
    message: MessageRef,
    tracker: ConfirmParts | undefined,
    seqNo: number,
  ): FlowGate | undefined {
    const pieces = Math.ceil(targets.length / TARGETS_MAX)
    const split = tracker === undefined ? undefined : new SplitPublish(tracker, seqNo, pieces)
    let gate: FlowGate | undefined
    for (let piece = 0; piece < pieces; piece += 1) {
      const some = targets.slice(piece * TARGETS_MAX, (piece + 1) * TARGETS_MAX)
      gate = this.publish(some, some.length, message, split, piece) ?? gate
    }
    return gate
  }
}

/** Connects the broker's own publishers to the queues. */
export function publishingThrough(
  dispatcher: MessageDispatcher,
  node: Omit<
    PublishingDependencies,
    'scheduler' | 'keepsCopy' | 'publisherTo' | 'streamPublisherTo' | 'delayFor' | 'selectors'
  > & {
    readonly turn: Turn
    handleOf(queue: QueueRecord): QueueHandle
  },
): PublishingDependencies {
  const { metadata, account, messageLog, clock, timers, log, refusals, handleOf, isStopped } = node
  const { scheduler } = node.turn
  const pacer = new PublishPacer(scheduler)
  return {
    metadata,
    account,
    messageLog,
    clock,
    timers,
    log,
    refusals,
    scheduler,
    isStopped,
    unroutableBytesMax: node.unroutableBytesMax,
    keepsCopy: (queue) => {
      if (isStopped()) return false
      const target = handleOf(queue)
      return target.kind === 'local' || (target.kind === 'remote' && target.resendBuffer !== undefined)
    },
    delayFor: (headers) => dispatcher.delayFor(headers),
    selectors: new TargetSelectors((units) => scheduler.charge(units)),
    publisherTo: (queues) => {
      if (isStopped()) return (message, tracker, seqNo) => refusePublish(refusals, message, tracker, seqNo)
      const targets = queues.map(handleOf)
      return (message, tracker, seqNo) => {
        const unitsBefore = scheduler.units
        scheduler.charge(WORK.internalPublish + metadata.current.router.takeExaminedCount() * WORK.binding)
        const gate = dispatcher.publish(targets, targets.length, message, tracker, seqNo)
        const paced = pacer.published(queues[0]?.vhost ?? '', scheduler.units - unitsBefore)
        return gate ?? paced
      }
    },
    streamPublisherTo: (queue, publisher, id) => {
      const target = handleOf(queue)
      if (target.kind !== 'stream') return undefined
      return (message, tracker, seqNo) => {
        const outcome = new SinglePublish((_isSafe, failure) =>
          failure === undefined ? tracker?.partDone(seqNo) : failPart(refusals, tracker, seqNo, failure),
        )
        tracker?.expect(seqNo, 1)
        outcome.expect(0, 1)
        target.publishAs(publisher, id, message, outcome)
        return undefined
      }
    },
  }
}

function refusePublish(
  refusals: Refusals,
  message: MessageRef,
  tracker: ConfirmParts | undefined,
  seqNo: number,
): undefined {
  tracker?.expect(seqNo, 1)
  failPart(refusals, tracker, seqNo, { cause: 'maintenance' }, message)
}

/** Hot. */
function isAnyAlwaysDurable(targets: readonly QueueHandle[], targetCount: number): boolean {
  for (let i = 0; i < targetCount; i += 1) {
    if (QUEUE_TYPES[(targets[i] as QueueHandle).record.settings.type].isAlwaysDurable) return true // i < targetCount.
  }
  return false
}

interface RoutingDependencies {
  readonly dispatcher: MessageDispatcher
  readonly metadata: { readonly current: Metadata }
  readonly turn: Turn
  readonly refusals: Refusals
  handleOf(queue: QueueRecord): QueueHandle
}

/**
 * Routes a publish that found no queue while the metadata had no quorum (WAITING-5). The publisher's permissions for the
 * exchange and the topic were checked when it published.
 */
export function publishUnrouted(
  { dispatcher, metadata, turn, refusals, handleOf }: RoutingDependencies,
  vhost: VhostName,
  message: MessageRef,
  tracker: DeferredParts | undefined,
): FlowGate | undefined {
  const { source, contentStart: start, contentEnd: end } = message
  const { router } = metadata.current
  const exchange = contentExchange(source, start) as ExchangeName // The exchange has accepted the publish.
  const routingKey = contentRoutingKey(source, start)
  const queues: QueueRecord[] = []
  const topic = exactTopicOf(source, start, end)
  router.routeInternally(vhost, exchange, routingKey, routingSource(source, start), queues, undefined, topic)
  turn.scheduler.charge(WORK.internalPublish + router.takeExaminedCount() * WORK.binding)

  // A queue that is not durable usually belongs to a client that has subscribed since, and expects no older message.
  const targets = queues.filter(({ durable }) => durable).map(handleOf)
  if (targets.length === 0) {
    const cause = queues.length === 0 ? 'unroutable' : 'noMetadataQuorum'
    refusals.record({ cause, outcome: 'drop' })
    // The drop has neither a client nor a queue, and a search finds a message only in its vhost.
    refusals.record({ cause, outcome: 'drop', queue: { vhost, name: '' }, count: 0 }, message)
  }
  const others = targets.filter(({ record }) => !isDelayQueue(record.name))
  const delaying = targets.filter(({ record }) => isDelayQueue(record.name))
  const gate = others.length === 0 ? undefined : dispatcher.publish(others, others.length, message, tracker, 0)
  if (delaying.length === 0) return gate

  message.limitTo(dispatcher.delayFor(acceptedHeaders(source, start)))
  return dispatcher.publish(delaying, delaying.length, message, tracker, 0) ?? gate
}
