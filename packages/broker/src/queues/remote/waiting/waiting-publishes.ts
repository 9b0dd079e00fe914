/**
 * The publishes without confirms that wait on this node for queues and streams that are unavailable. Their clients would
 * not notice a nack (`MessageRef.mayWait`, decision 0071). `VhostBacklogs` keeps them in memory and on disk.
 *
 * WAITING-1 A publish waits until its queue takes publishes again. No later publish of its channel to that queue
 * overtakes it: one without a confirm joins the backlog, and one with a confirm or a commit waits at `gateBefore`.
 * WAITING-2 No publisher waits for an unavailable queue. Beyond the limit (`WaitingSpace`) its messages are dropped.
 * WAITING-3 The messages for a durable queue wait until it is deleted or purged, and outlast an orderly stop of this node.
 * Those for another queue are also dropped when its node is gone, or when the wait times out (WAIT-2).
 * WAITING-4 A mandatory message that is dropped from memory for all its queues is returned, if its channel is still open.
 * WAITING-5 A publish that finds no queue while the metadata has no quorum waits too, and is routed after a read barrier.
 *
 * If this node crashes, the messages in memory are lost. None of them was confirmed.
 */
import type { MetadataAccess } from '@warren/cluster'
import {
  type Cause,
  type Clock,
  copyUnits,
  type Log,
  MessageRef,
  type NodeId,
  type QueueUid,
  type Refusals,
  type Timer,
  type Timers,
  type VhostName,
  WORK,
} from '@warren/kernel'
import { awaitsReturn, isBelowMinimum, type QueueRecord } from '@warren/model'
import type { Account, FlowGate } from '@warren/resources'
import { type DeferredParts, failPart, type PartFailure } from '../../../confirm-parts.ts'
import type { QueueOperations } from '../../../queue-operations.ts'
import type { Turn } from '../../../turn.ts'
import { type NodeWaitEnd, outageOfQueue, Wait, type WaitEndings } from '../../../wait.ts'
import { type QueueBacklog, UNROUTED, type WaitingMessage } from './queue-backlog.ts'
import { hasLedSince, type SentAs, SentCopies, type SentToMirrors } from './sent-copies.ts'
import { type BacklogHost, VhostBacklogs } from './vhost-backlogs.ts'
import type { FileEntry } from './waiting-file.ts'
import type { WaitingFolder } from './waiting-folder.ts'
import { WaitingSpace } from './waiting-space.ts'

const CHECK_MS = 100
/** While no queue is available, more backlogs than this are checked less often. An outage can last for days. */
const BACKLOGS_PER_CHECK = 1_000
const CHECK_MS_MAX = 5_000
const WARNING_INTERVAL_MS = 10_000
/** Most messages without a queue are unroutable, so they leave the rest of the limit to the others. */
const UNROUTED_PART = 1 / 4

type Target = Pick<QueueOperations, 'record' | 'takesPublishes'> & {
  readonly shutGate?: FlowGate | undefined
  publishChunk?(chunk: Buffer): void
}

/** The publishes that wait on one node for one queue. */
export interface WaitingFacts {
  readonly vhost: VhostName
  /** Undefined for the publishes of WAITING-5. */
  readonly uid: QueueUid | undefined
  readonly messages: number
  readonly bytes: number
  readonly waitedMs: number
}

interface Held {
  readonly part: VhostBacklogs
  readonly backlog: QueueBacklog
}
type BacklogWait = Wait<Held, NodeWaitEnd | 'queueDeleted' | 'purged'>

interface WaitingPublishesOptions {
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly metadata: Pick<MetadataAccess, 'current' | 'hasExited' | 'barrier'>
  readonly account: Account
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly refusals: Refusals
  readonly waitingFolder?: WaitingFolder | undefined
  readonly handleOf: (queue: QueueRecord) => Target
  readonly refusesConfirms: () => boolean
  /** Without a `queue`, it routes the message first. */
  readonly publish: (
    vhost: VhostName,
    queue: QueueRecord | undefined,
    message: MessageRef,
    tracker: DeferredParts | undefined,
  ) => FlowGate | undefined
  /** FORWARD-8. The queue's leader stores the message only if it lacks it. */
  readonly forward: (queue: QueueRecord, message: MessageRef, sentAs: SentToMirrors) => FlowGate | undefined
}

export class WaitingPublishes {
  readonly space = new WaitingSpace()
  readonly sentCopies: SentCopies
  /** When a waiting message was last passed to its queue. */
  sentAtMs = Number.NEGATIVE_INFINITY
  readonly #options: WaitingPublishesOptions
  readonly #host: BacklogHost
  readonly #parts = new Map<VhostName, VhostBacklogs>()
  /** By queue, and by vhost for the publishes of WAITING-5. */
  readonly #waits = new Map<QueueUid | VhostName, BacklogWait>()
  readonly #endings: WaitEndings<Held, NodeWaitEnd | 'queueDeleted' | 'purged'> = {
    fulfilled: (held) => this.#drop(held),
    queueDeleted: (held) => this.#drop(held, 'queueDeleted', 'the queue was deleted'),
    purged: (held) => this.#drop(held),
    nodeGone: (held) => this.#drop(held, 'leaderUnreachable', 'the node is gone'),
    timedOut: (held) => this.#drop(held, 'leaderUnreachable', 'the node stays unreachable'),
    stopped: ({ backlog }) => backlog.openGates(),
  }
  /** The queue whose oldest message is being passed to the dispatcher. */
  #sendingUid: QueueUid | undefined = undefined
  /** The timer of the next round over all backlogs, or `running` during a round. */
  #round: Timer | 'running' | undefined = undefined
  #intervalMs = CHECK_MS
  #isRoundDue = false
  /** WAITING-5. `stale`: the unrouted publishes wait for a barrier, which is `asked` or has yet to be. */
  #routing: 'stale' | 'asked' | 'current' = 'stale'
  /** The index of the metadata when it was last found to have no quorum. */
  #staleIndex = 0
  /** The publishes in transit that `keep` has taken over for the stop. */
  readonly #inFlight = new Map<VhostName, FileEntry[]>()
  #isStopping = false
  #warnedAtMs = Number.NEGATIVE_INFINITY

  constructor(options: WaitingPublishesOptions) {
    const { account, clock, log, refusals, waitingFolder: folder } = options
    this.#options = options
    this.sentCopies = new SentCopies(options.incarnation)
    this.#host = { account, clock, log, refusals, folder, space: this.space, loaded: () => this.#checkNow() }
  }

  /** Resumes the waits of earlier runs. */
  open(): void {
    const { metadata, clock, waitingFolder } = this.#options
    for (const file of waitingFolder?.takeFound() ?? []) {
      const part = this.#partOf(file.summary.vhost)
      part.adopt(file)
      for (const [uid, messages, bytes, wallMs] of file.summary.queues) {
        const sinceMs = clock.nowMs() - Math.max(0, clock.wallMs() - wallMs)
        const backlog = this.#backlogOf(part, uid, metadata.current.queueByUid(uid), sinceMs, file.id)
        backlog.storedCount += messages
        backlog.storedBytes += bytes
        backlog.bytes += bytes
      }
    }
    this.#checkLater()
  }

  /** Hot. */
  get isEmpty(): boolean {
    return this.#waits.size === 0
  }

  /** Whether earlier publishes wait for the queue. */
  has(uid: QueueUid): boolean {
    return this.#waits.has(uid) && uid !== this.#sendingUid
  }

  /** O(backlogs). */
  facts(): readonly WaitingFacts[] {
    const nowMs = this.#options.clock.nowMs()
    return Array.from(this.#waits.values(), ({ held: { part, backlog } }) => ({
      vhost: part.vhost,
      uid: backlog.uid === UNROUTED ? undefined : backlog.uid,
      messages: backlog.size,
      bytes: backlog.bytes,
      waitedMs: Math.round(nowMs - backlog.sinceMs),
    }))
  }

  /** WAITING-3. With the limit 0, the publishes for a durable queue wait only like those for any other. */
  outlastsNode(queue: QueueRecord | undefined): boolean {
    return queue?.durable === true && this.space.bytesMax > 0
  }

  /** For a queue that takes no publishes. A replicated one that is not down has already waited for a leader. */
  mayReturn(queue: QueueRecord): boolean {
    const { metadata } = this.#options
    if (this.outlastsNode(queue)) return true
    if (queue.state === 'down') return awaitsReturn(metadata.current, queue)
    return queue.mirrors.length === 0 && !metadata.hasExited(queue.leader)
  }

  /** Hot. Whether the queue would refuse a publish only because it has a tracker, as all of STOMP and AMQP 1.0 have. */
  refusesTracked(queue: QueueRecord): boolean {
    return queue.durable && (this.#options.refusesConfirms() || isBelowMinimum(queue))
  }

  hasCapacity(vhost: VhostName, message: MessageRef): boolean {
    this.#checkLater() // A round removes the vhost's part again if it stays unused.
    return this.#partOf(vhost).hasCapacity(message.recordBytes)
  }

  /** Stores one copy for all targets, which belong to one vhost. Returns a gate if the publisher must wait. */
  add(targets: readonly Target[], message: MessageRef, deferred?: DeferredParts): FlowGate | undefined {
    const vhost = targets[0]?.record.vhost
    if (vhost === undefined) return undefined
    const part = this.#partOf(vhost)
    const hasCapacity = part.hasCapacity(message.recordBytes)
    const { pendingReturn } = message
    deferred?.expect(0, targets.length)
    if (pendingReturn !== undefined) pendingReturn.queueCount += targets.length

    const nowMs = this.#options.clock.nowMs()
    const backlogs: QueueBacklog[] = []
    let gate: FlowGate | undefined
    for (const target of targets) {
      const { record: queue } = target
      const known = this.#waits.get(queue.uid)?.held.backlog
      // The gate limits the messages for a queue that has returned.
      const isAvailable = known !== undefined && this.#isAvailable(target, known)
      if (isAvailable) gate = known.spendCredit(message.recordBytes) ?? gate
      if (isAvailable || hasCapacity) {
        backlogs.push(known ?? this.#backlogOf(part, queue.uid, queue, nowMs))
        continue
      }
      this.#warn(vhost, queue.name, 'the limit for waiting publishes is reached')
      this.#reportMiss(message, pendingReturn, deferred, { cause: 'outageBufferFull', queue })
    }

    const diskGate = backlogs.length === 0 ? undefined : this.#store(part, backlogs, message, deferred)
    this.#checkLater()
    return diskGate ?? gate
  }

  hasUnroutedCapacity(vhost: VhostName, message: MessageRef): boolean {
    const bytes = this.#waits.get(vhost)?.held.backlog.bytes ?? 0
    return (bytes === 0 || bytes < this.space.limitBytes * UNROUTED_PART) && this.hasCapacity(vhost, message)
  }

  /** WAITING-5. Call it only if `hasUnroutedCapacity`. Returns a gate if the publisher must wait. */
  addUnrouted(vhost: VhostName, message: MessageRef, deferred?: DeferredParts): FlowGate | undefined {
    const { clock, metadata } = this.#options
    const part = this.#partOf(vhost)
    if (this.#routing === 'current') this.#routing = 'stale'
    this.#staleIndex = metadata.current.appliedIndex
    deferred?.expect(0, 1)
    const gate = this.#store(part, [this.#backlogOf(part, UNROUTED, undefined, clock.nowMs())], message, deferred)
    this.#checkLater()
    return gate
  }

  /** WAITING-1. A shut gate if a publish to these targets would overtake waiting ones now. */
  gateBefore(vhost: VhostName, targets: readonly Target[], mayWait: boolean): FlowGate | undefined {
    const unrouted = this.#waits.get(vhost)?.held.backlog
    // Newer metadata may give the publish a queue that the unrouted ones have too.
    const isNewer = this.#routing === 'current' || this.#options.metadata.current.appliedIndex !== this.#staleIndex
    if (unrouted !== undefined && isNewer) return this.#awaitBacklog(unrouted)
    if (mayWait) return undefined

    for (const target of targets) {
      const backlog = this.#waits.get(target.record.uid)?.held.backlog
      if (backlog !== undefined && this.#isAvailable(target, backlog)) return this.#awaitBacklog(backlog)
    }
    return undefined
  }

  #awaitBacklog({ orderGate }: QueueBacklog): FlowGate {
    orderGate.shut()
    this.#checkNow()
    return orderGate
  }

  /** Drops the publishes that wait for the queue, and returns their number. */
  purge(uid: QueueUid): number {
    const wait = this.#waits.get(uid)
    const count = wait?.held.backlog.size ?? 0
    wait?.end('purged')
    return count
  }

  /** The application is about to stop, so no further message is sent. */
  pause(): void {
    this.#isStopping = true
  }

  /**
   * Takes over a publish in transit while the application stops. It is older than the backlogs. Returns false if none of
   * its queues is durable. A `Buffer` is a batch of a stream.
   */
  keep(uids: readonly QueueUid[], message: MessageRef | Buffer, sentAs?: SentAs): boolean {
    const { metadata, clock, waitingFolder } = this.#options
    const queues = uids
      .flatMap((uid) => metadata.current.queueByUid(uid) ?? [])
      .filter((queue) => this.outlastsNode(queue))
    const vhost = queues[0]?.vhost
    if (vhost === undefined || waitingFolder === undefined || !this.#isStopping) return false

    const isChunk = !(message instanceof MessageRef)
    const record = isChunk ? Buffer.from(message) : recordOf(message)
    const targets = queues.map(({ uid }) => uid)
    const entry = { record, isChunk, sentAs, wallMs: clock.wallMs(), targets }
    this.#inFlight.getOrInsertComputed(vhost, () => []).push(entry)
    this.#partOf(vhost)
    return true
  }

  /** WAITING-3. Call it once the queues are closed. `done` is called during the call if nothing waits. */
  save(done: () => void): void {
    for (const wait of this.#waits.values()) {
      const { part, backlog } = wait.held
      const isKept =
        backlog.uid === UNROUTED || this.outlastsNode(this.#options.metadata.current.queueByUid(backlog.uid))
      if (!isKept) this.#drop({ part, backlog }, 'maintenance', 'this node stops')
      wait.end('stopped')
    }

    const parts = [...this.#parts.values()].filter((part) => !part.isIdle || this.#inFlight.has(part.vhost))
    if (parts.length === 0) {
      done()
      return
    }
    const messages = this.facts().reduce((sum, facts) => sum + facts.messages, 0)
    if (messages > 0)
      this.#options.log.warn(
        'publishes without confirms still wait for their queues: start this node again to deliver them',
        { messages },
      )
    const saveAll = async (): Promise<void> => {
      for (const part of parts) await part.save(this.#inFlight.get(part.vhost) ?? [])
    }
    void saveAll()
      .catch((error: Error) => this.#host.folder?.onFailure(error))
      .then(done)
  }

  #partOf(vhost: VhostName): VhostBacklogs {
    return this.#parts.getOrInsertComputed(vhost, () => new VhostBacklogs(vhost, this.#host))
  }

  #backlogOf(
    part: VhostBacklogs,
    uid: QueueUid,
    queue: QueueBacklog['queue'],
    sinceMs: number,
    fileId?: number,
  ): QueueBacklog {
    const create = (): BacklogWait =>
      new Wait({ part, backlog: part.createBacklog(uid, queue, sinceMs, fileId) }, this.#endings)
    return this.#waits.getOrInsertComputed(uid === UNROUTED ? part.vhost : uid, create).held.backlog
  }

  #store(
    part: VhostBacklogs,
    backlogs: readonly QueueBacklog[],
    message: MessageRef,
    deferred: DeferredParts | undefined,
  ): FlowGate | undefined {
    const { pendingReturn } = message
    const sinceMs = this.#options.clock.nowMs()
    return part.add(backlogs, { record: recordOf(message), isChunk: false, sinceMs, pendingReturn, deferred })
  }

  #checkLater(): void {
    if (this.#round !== undefined || this.#isStopping) return
    this.#round = this.#options.timers.after(this.#intervalMs, () => this.#beginRound())
  }

  #checkNow(): void {
    if (this.#round === 'running') {
      this.#isRoundDue = true
      return
    }
    this.#round?.cancel()
    this.#round = 'running'
    this.#options.timers.soon(() => this.#beginRound())
  }

  #beginRound(): void {
    this.#round = 'running'
    this.#isRoundDue = false
    this.#continueRound([...this.#waits.values()])
  }

  /** Checks or sends the backlogs from the last one on, one slice at a time. */
  #continueRound(remaining: BacklogWait[]): void {
    const { turn, timers } = this.#options
    const { scheduler } = turn
    const untilUnits = scheduler.units + scheduler.sliceUnits
    if (this.#isStopping) return

    for (let wait = remaining.at(-1); wait !== undefined; wait = remaining.at(-1)) {
      if (wait.hasEnded || !this.#advance(wait)) remaining.pop()
      scheduler.charge(WORK.record)
      if (scheduler.units < untilUnits) continue
      timers.soon(() => this.#continueRound(remaining))
      return
    }
    this.#endRound()
  }

  #endRound(): void {
    for (const part of this.#parts.values()) {
      if (part.isIdle) this.#parts.delete(part.vhost)
      else part.maintain()
    }
    const isDraining = this.#waits.values().some(({ held }) => held.backlog.isDraining)
    const checks = isDraining ? 1 : Math.max(1, Math.floor(this.#waits.size / BACKLOGS_PER_CHECK))
    this.#intervalMs = Math.min(CHECK_MS_MAX, checks * CHECK_MS)
    this.#round = undefined
    if (this.#isRoundDue) this.#checkNow()
    else if (this.#parts.size > 0) this.#checkLater()
  }

  /** Sends the backlog's oldest message, or decides whether it keeps waiting. Returns whether it has sent one. */
  #advance(wait: BacklogWait): boolean {
    const { metadata, handleOf } = this.#options
    const { part, backlog } = wait.held
    const queue = metadata.current.queueByUid(backlog.uid)
    if (backlog.size === 0) {
      wait.end('fulfilled') // The rest was in a damaged file.
      return false
    }
    if (backlog.uid === UNROUTED) {
      backlog.isDraining = this.#routing === 'current'
      if (this.#routing === 'stale') this.#askForQuorum()
      return backlog.isDraining && this.#sendOldest(wait, undefined)
    }
    if (queue?.vhost !== part.vhost) {
      if (!metadata.current.mayBeDeclaredLater(backlog.uid)) wait.end('queueDeleted')
      return false
    }

    const target = queue.state === 'down' ? undefined : handleOf(queue)
    backlog.isDraining = target !== undefined && this.#isAvailable(target, backlog)
    if (backlog.isDraining) return target?.shutGate === undefined && this.#sendOldest(wait, target)
    wait.count(outageOfQueue(metadata.current, queue, this.outlastsNode(queue)), this.#intervalMs)
    backlog.openGates()
    return false
  }

  #isAvailable({ record, takesPublishes }: Target, { tracker }: QueueBacklog): boolean {
    return takesPublishes && record.state !== 'down' && (tracker === undefined || !this.refusesTracked(record))
  }

  /** A barrier completes only with a quorum, and brings the bindings that this node has missed. */
  #askForQuorum(): void {
    const { metadata } = this.#options
    this.#routing = 'asked'
    metadata.barrier((error) => {
      this.#routing = error === undefined ? 'current' : 'stale'
      this.#staleIndex = metadata.current.appliedIndex
      if (error === undefined) this.#checkNow()
      else for (const part of this.#parts.values()) part.backlogs.get(UNROUTED)?.openGates()
    })
  }

  /** Returns false if the message is still in a file or awaits a report (REPLAY-9), or the previous one has met an overload. */
  #sendOldest(wait: BacklogWait, target: Target | undefined): boolean {
    const { clock, publish, forward } = this.#options
    const { part, backlog } = wait.held
    const { oldest, tracker } = backlog
    if (oldest === undefined || backlog.blockedBy?.isShut === true) return false
    const { sentAs } = oldest
    const fate = sentAs && target && this.#fateOf(sentAs, target.record)
    if (fate === 'pending') return false
    part.shift(backlog)
    this.sentAtMs = clock.nowMs()

    if (oldest.isChunk) target?.publishChunk?.(oldest.record)
    else if (fate !== 'arrived') {
      const message = messageOf(oldest)
      message.waited(clock.nowMs() - oldest.sinceMs)
      message.mayWait = true
      this.#sendingUid = backlog.uid
      const isForwarded = sentAs !== undefined && 'index' in sentAs && target !== undefined
      if (isForwarded) backlog.blockedBy = forward(target.record, message, sentAs)
      else backlog.blockedBy = publish(part.vhost, target?.record, message, tracker)
      this.#sendingUid = undefined
    }
    oldest.deferred?.partDone() // The dispatcher has added its own parts.
    backlog.settleStored()
    if (backlog.size === 0) wait.end('fulfilled')
    else backlog.earnCredit(oldest.record.length)
    return true
  }

  #fateOf(sentAs: SentAs, queue: QueueRecord): ReturnType<SentCopies['fateOf']> {
    if ('peer' in sentAs) return this.sentCopies.fateOf(sentAs, queue.leader)
    return hasLedSince(queue, this.#options.nodeId, sentAs.epoch) ? 'arrived' : 'missing'
  }

  /** Ends a backlog. Without a `cause` it is empty, or its messages count as delivered and purged. */
  #drop({ part, backlog }: Held, cause?: Cause, reason?: string): void {
    const { turn, refusals } = this.#options
    const { uid, queue } = backlog
    if (reason !== undefined) this.#warn(part.vhost, queue?.name, reason)
    this.#waits.delete(uid === UNROUTED ? part.vhost : uid)
    part.remove(backlog, cause)
    backlog.openGates()
    if (backlog.size === 0) return

    turn.inSlices(() => {
      const oldest = part.shift(backlog)
      backlog.settleStored()
      if (oldest === undefined) return undefined
      const { record, pendingReturn, deferred } = oldest
      if (cause === undefined) deferred?.partDone()
      else if (pendingReturn === undefined) failPart(refusals, deferred, 0, { cause, queue }, messageOf(oldest))
      else this.#reportMiss(messageOf(oldest), pendingReturn, deferred, { cause, queue })
      return turn.costOf(WORK.record + (pendingReturn === undefined ? 0 : copyUnits(record.length)))
    })
  }

  /** One of the message's queues will not get it. */
  #reportMiss(
    message: MessageRef,
    pendingReturn: MessageRef['pendingReturn'],
    deferred: DeferredParts | undefined,
    failure: PartFailure,
  ): void {
    failPart(this.#options.refusals, deferred, 0, failure, message)
    if (pendingReturn === undefined) return
    pendingReturn.queueCount -= 1
    // A mandatory message is returned only if all its queues have dropped it.
    if (pendingReturn.queueCount === 0) pendingReturn.channel.returned?.(message)
  }

  #warn(vhost: VhostName, queue: string | undefined, reason: string): void {
    const { clock, log } = this.#options
    if (clock.nowMs() - this.#warnedAtMs < WARNING_INTERVAL_MS) return
    this.#warnedAtMs = clock.nowMs()
    log.warn('dropping publishes without confirms that waited for their queue', { vhost, queue, reason })
  }
}

function recordOf(message: MessageRef): Buffer {
  const record = Buffer.allocUnsafeSlow(message.recordBytes)
  message.write(record, 0)
  return record
}

function messageOf({ record }: WaitingMessage): MessageRef {
  const message = new MessageRef()
  message.read(record, 0, record.length)
  return message
}
