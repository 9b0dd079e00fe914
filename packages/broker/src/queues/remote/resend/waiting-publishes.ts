/**
 * The publishes without confirms that wait on this node for the queues and streams of an unreachable node. Their
 * clients would not notice a nack (`MessageRef.mayWait`, decision 0071).
 *
 * WAITING-1 A publish waits until its queue takes publishes again, and no later publish to that queue overtakes it.
 * WAITING-2 No publisher waits for an unreachable node. Beyond the memory limit its messages are dropped instead.
 * WAITING-3 The messages are dropped when their queue is deleted or its node is gone, or when the wait times out (WAIT-2).
 * WAITING-4 A mandatory message that is dropped for all its queues is returned, if its channel is still open.
 *
 * The messages are in memory only: if this node crashes, none of them was confirmed.
 */
import type { MetadataAccess } from '@warren/cluster'
import {
  type Cause,
  type Clock,
  copyUnits,
  Fifo,
  type Log,
  MessageRef,
  type QueueUid,
  type Refusals,
  type Timers,
  WORK,
} from '@warren/kernel'
import { awaitsReturn, isStream, type QueueRecord } from '@warren/model'
import type { Account, Lease } from '@warren/resources'
import { FlowGate } from '@warren/resources'
import { type DeferredParts, failPart, type PartFailure } from '../../../confirm-parts.ts'
import type { QueueOperations } from '../../../queue-operations.ts'
import type { Turn } from '../../../turn.ts'
import { type NodeWaitEnd, outageOfQueue, Wait, type WaitEndings } from '../../../wait.ts'

/** For each vhost. `flush` passes a backlog on at once, without waiting at a gate. */
const WAITING_BYTES_MAX = 67_108_864
/** The heap memory of a message besides its record, and for each of its queues. */
const MESSAGE_BYTES = 384
const TARGET_BYTES = 16
const CHECK_MS = 100
const WARNING_INTERVAL_MS = 10_000

type Target = Pick<QueueOperations, 'record' | 'takesPublishes'> & { readonly shutGate?: FlowGate | undefined }

interface WaitingMessage {
  readonly record: Buffer
  readonly sinceMs: number
  readonly lease: Lease
  readonly pendingReturn: MessageRef['pendingReturn']
  /** Has one part for each backlog. */
  readonly deferred: DeferredParts | undefined
  /** The number of backlogs that have the message. */
  targetCount: number
}

interface Backlog {
  readonly queue: QueueRecord
  readonly messages: Fifo<WaitingMessage>
  /** Shut while the backlog is being sent, so that its publishers cannot outrun it. */
  readonly gate: FlowGate
  /** The gate that the last message has found shut. Only this backlog waits for it. */
  blockedBy?: FlowGate | undefined
}

type BacklogEnd = NodeWaitEnd | 'queueDeleted'
type BacklogWait = Wait<Backlog, BacklogEnd>

interface WaitingPublishesOptions {
  readonly metadata: Pick<MetadataAccess, 'current' | 'hasExited'>
  readonly account: Account
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly refusals: Refusals
  readonly handleOf: (queue: QueueRecord) => Target
  readonly publish: (
    queue: QueueRecord,
    message: MessageRef,
    tracker: DeferredParts | undefined,
  ) => FlowGate | undefined
}

export class WaitingPublishes {
  readonly #options: WaitingPublishesOptions
  readonly #backlogs = new Map<QueueUid, BacklogWait>()
  readonly #endings: WaitEndings<Backlog, BacklogEnd> = {
    fulfilled: (backlog) => this.#remove(backlog),
    queueDeleted: (backlog) => this.#drop(backlog, 'queueDeleted', 'the queue was deleted'),
    nodeGone: (backlog) => this.#drop(backlog, 'leaderUnreachable', 'the node is gone'),
    timedOut: (backlog) => this.#drop(backlog, 'leaderUnreachable', 'the node stays unreachable'),
    stopped: (backlog) => this.#drop(backlog, 'maintenance', 'this node stops'),
  }
  /** The queue whose oldest message is being passed to the dispatcher. */
  #sendingUid: QueueUid | undefined = undefined
  /** A round over all backlogs is scheduled or in progress. */
  #isChecking = false
  #warnedAtMs = Number.NEGATIVE_INFINITY

  constructor(options: WaitingPublishesOptions) {
    this.#options = options
  }

  /** Hot. */
  get isEmpty(): boolean {
    return this.#backlogs.size === 0
  }

  /** Whether earlier publishes wait for the queue. */
  has(uid: QueueUid): boolean {
    return this.#backlogs.has(uid) && uid !== this.#sendingUid
  }

  /** For a queue that takes no publishes. A replicated one that is not down has already waited for a leader. */
  mayReturn(queue: QueueRecord): boolean {
    const { metadata } = this.#options
    if (queue.state === 'down') return awaitsReturn(metadata.current, queue)
    return queue.mirrors.length === 0 && !isStream(queue) && !metadata.hasExited(queue.leader)
  }

  hasCapacity({ vhost }: QueueRecord, message: MessageRef): boolean {
    const account = this.#options.account.ofVhost(vhost)
    const freeBytes = Math.min(account.freeBytes('stalled'), WAITING_BYTES_MAX - account.bytesOf('stalled'))
    return message.recordBytes + MESSAGE_BYTES <= freeBytes
  }

  /** Stores one copy for all targets, which belong to one vhost. Returns the gate of a backlog that is being sent. */
  add(targets: readonly Target[], message: MessageRef, deferred?: DeferredParts): FlowGate | undefined {
    const { account, clock } = this.#options
    const queue = targets[0]?.record
    if (queue === undefined) return undefined
    // The gate limits the messages for a queue that has returned.
    const admitted = this.hasCapacity(queue, message) ? targets : targets.filter((target) => target.takesPublishes)
    if (admitted.length < targets.length) this.#warn(queue, 'the memory limit is reached')

    const { pendingReturn } = message
    deferred?.expect(0, targets.length)
    if (pendingReturn !== undefined) pendingReturn.queueCount += targets.length
    for (let i = admitted.length; i < targets.length; i += 1)
      this.#reportMiss(message, { pendingReturn, deferred }, { cause: 'outageBufferFull', queue })
    if (admitted.length === 0) return undefined

    const record = Buffer.allocUnsafeSlow(message.recordBytes)
    message.write(record, 0)
    const lease = account.ofVhost(queue.vhost).lease('stalled')
    lease.resizeAdmitted(record.length + MESSAGE_BYTES + admitted.length * TARGET_BYTES) // Admitted above.
    const waiting = { record, sinceMs: clock.nowMs(), lease, pendingReturn, deferred, targetCount: admitted.length }

    let gate: FlowGate | undefined
    for (const target of admitted) {
      const backlog = this.#backlogOf(target.record)
      backlog.messages.push(waiting)
      if (target.takesPublishes) gate = backlog.gate
    }
    gate?.shut()
    this.#checkLater()
    return gate
  }

  /** WAITING-1. Call it before a publish that cannot wait. */
  flush(targets: readonly Target[]): void {
    for (const target of targets) {
      const { uid } = target.record
      const backlog = this.has(uid) ? this.#backlogs.get(uid)?.held : undefined
      while (backlog !== undefined && this.#readyTarget(backlog) !== undefined) this.#sendOldest(backlog)
    }
  }

  /** The application stops. */
  close(): void {
    for (const wait of this.#backlogs.values()) wait.end('stopped')
  }

  #backlogOf(queue: QueueRecord): Backlog {
    const known = this.#backlogs.get(queue.uid)
    if (known !== undefined) return known.held
    const backlog: Backlog = { queue, messages: new Fifo<WaitingMessage>(), gate: new FlowGate() }
    this.#backlogs.set(queue.uid, new Wait(backlog, this.#endings))
    return backlog
  }

  #checkLater(): void {
    if (this.#isChecking || this.isEmpty) return
    this.#isChecking = true
    this.#options.timers.after(CHECK_MS, () => this.#continueRound([...this.#backlogs.values()]))
  }

  /** Checks or sends the backlogs from the last one on, one slice at a time. */
  #continueRound(remaining: BacklogWait[]): void {
    const { turn, timers } = this.#options
    const { scheduler } = turn
    const untilUnits = scheduler.units + scheduler.sliceUnits

    for (let wait = remaining.at(-1); wait !== undefined; wait = remaining.at(-1)) {
      const backlog = wait.held
      const target = wait.hasEnded ? undefined : this.#readyTarget(backlog)
      const isBlocked = target?.shutGate !== undefined || backlog.blockedBy?.isShut === true
      if (target === undefined) this.#keepOrDrop(wait)
      if (target === undefined || isBlocked) remaining.pop()
      else backlog.blockedBy = this.#sendOldest(backlog)

      scheduler.charge(WORK.record)
      if (scheduler.units < untilUnits) continue
      timers.soon(() => this.#continueRound(remaining))
      return
    }
    this.#isChecking = false
    this.#checkLater()
  }

  /** Undefined unless the backlog has a message, and its queue takes publishes. */
  #readyTarget({ queue: { uid }, messages }: Backlog): Target | undefined {
    const { metadata, handleOf } = this.#options
    const queue = metadata.current.queueByUid(uid)
    const target = queue?.state === 'running' && messages.size > 0 ? handleOf(queue) : undefined
    return target?.takesPublishes === true ? target : undefined
  }

  /** Drops the messages if their queue is deleted, its node is gone, or the wait has timed out. */
  #keepOrDrop(wait: BacklogWait): void {
    const { current: metadata } = this.#options.metadata
    const queue = metadata.queueByUid(wait.held.queue.uid)
    if (queue === undefined) wait.end('queueDeleted')
    else wait.count(outageOfQueue(metadata, queue), CHECK_MS)
    wait.held.gate.open() // No publisher waits for an unreachable node.
  }

  #sendOldest(backlog: Backlog): FlowGate | undefined {
    const { clock, publish } = this.#options
    const oldest = backlog.messages.peek()
    if (oldest === undefined) return undefined
    const message = messageOf(oldest)
    message.waited(clock.nowMs() - oldest.sinceMs)
    message.mayWait = true

    // A full local queue makes its deliveries during a publish, and these may flush another backlog.
    const outerUid = this.#sendingUid
    this.#sendingUid = backlog.queue.uid
    const gate = publish(backlog.queue, message, oldest.deferred)
    this.#sendingUid = outerUid
    oldest.deferred?.partDone() // The dispatcher has added its own parts.
    takeOldest(backlog)
    if (backlog.messages.size === 0) this.#backlogs.get(backlog.queue.uid)?.end('fulfilled')
    return gate
  }

  #drop(backlog: Backlog, cause: Cause, reason: string): void {
    const { turn } = this.#options
    this.#warn(backlog.queue, reason)
    this.#remove(backlog)
    turn.inSlices(() => {
      const oldest = takeOldest(backlog)
      if (oldest === undefined) return undefined
      this.#reportMiss(messageOf(oldest), oldest, { cause, queue: backlog.queue })
      return turn.costOf(WORK.record + (oldest.pendingReturn === undefined ? 0 : copyUnits(oldest.record.length)))
    })
  }

  /** One of the message's queues will not get it. */
  #reportMiss(
    message: MessageRef,
    { pendingReturn, deferred }: Pick<WaitingMessage, 'pendingReturn' | 'deferred'>,
    failure: PartFailure,
  ): void {
    failPart(this.#options.refusals, deferred, 0, failure)
    if (pendingReturn === undefined) return
    pendingReturn.queueCount -= 1
    // A mandatory message is returned only if all its queues have dropped it.
    if (pendingReturn.queueCount === 0) pendingReturn.channel.returned?.(message)
  }

  #remove({ queue, gate }: Backlog): void {
    this.#backlogs.delete(queue.uid)
    gate.open()
  }

  #warn({ vhost, name: queue }: QueueRecord, reason: string): void {
    const { clock, log } = this.#options
    if (clock.nowMs() - this.#warnedAtMs < WARNING_INTERVAL_MS) return
    this.#warnedAtMs = clock.nowMs()
    log.warn("queue's node is unreachable: dropping publishes without confirms", { vhost, queue, reason })
  }
}

function takeOldest({ messages }: Backlog): WaitingMessage | undefined {
  const oldest = messages.shift()
  if (oldest === undefined) return undefined
  oldest.targetCount -= 1
  if (oldest.targetCount === 0) oldest.lease.release()
  return oldest
}

function messageOf({ record }: WaitingMessage): MessageRef {
  const message = new MessageRef()
  message.read(record, 0, record.length)
  return message
}
