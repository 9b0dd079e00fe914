/** Takes a routed message to the queues it was routed to, and sees to it that the publisher's tracker hears of each part. */
import type { FieldTable } from '@warren/codec'
import type { MessageRef } from '@warren/kernel'
import { delayOf, QUEUE_TYPES } from '@warren/model'
import type { ConfirmParts } from '../confirm-parts.ts'
import type { FlowGate } from '../flow-gate.ts'
import { isWritten } from './local/admission.ts'
import type { LocalPublisher } from './local/local-publisher.ts'
import type { LocalQueue } from './local/local-queue.ts'
import type { PeerClient } from './peers/client/peer-client.ts'
import type { RemoteQueue } from './remote-queue.ts'
import type { ResendBuffer } from './resend/resend-buffer.ts'

/** Every implementation of `QueueOperations`, told apart by `kind`. */
export type QueueHandle = LocalQueue | RemoteQueue

export class MessageDispatcher {
  readonly #publisher: LocalPublisher
  /** Of the publish under way; reused. */
  readonly #localQueues: LocalQueue[] = []
  readonly #links: PeerClient[] = []
  readonly #resendBuffers: ResendBuffer[] = []
  /** Those that have had the message. */
  readonly #had: LocalQueue[] = []
  /** Persistent messages are not confirmed now: no disc node is heard that would remember their queues. */
  refusesConfirms = false
  #refused = 0

  constructor(publisher: LocalPublisher) {
    this.#publisher = publisher
  }

  /** Messages not taken to a queue because its leader is away, once for each such queue. */
  get refused(): number {
    return this.#refused
  }

  /**
   * The time to live of a message with these headers in the queue of an exchange that delays it. It counts as having come when the turn
   * began: what has passed since is added, or it would be due before its time.
   */
  delayFor(headers: FieldTable): number {
    const { wallMs, passedMs } = this.#publisher.time
    const delayMs = delayOf(headers, wallMs + passedMs)
    return delayMs === 0 ? 0 : delayMs + Math.ceil(passedMs)
  }

  /**
   * Enqueues the message in the first `targetCount` of `targets` (handles of a `QueueDirectory`, each queue once): copied once for
   * all local queues, once for each other leader. Calls `tracker.expect(seqNo, parts)` first and settles the parts through it, at the earliest during this call.
   * `targetCount` 0 is a confirmed publish. Where one queue is known to be out of reach, none gets a message that is to be confirmed: it
   * will come again, and each time the others would have one more. Without a tracker it is dropped for that queue, and counted in `refused`.
   *
   * Returns the gate that has shut, or was shut, when this publisher ought to stop reading; the message was taken
   * nevertheless. The caller pauses its transport and resumes it when the gate opens (`FlowGate.wait`).
   */
  publish(
    targets: readonly QueueHandle[],
    targetCount: number,
    message: MessageRef,
    tracker: ConfirmParts | undefined,
    seqNo: number,
  ): FlowGate | undefined {
    if (!message.isPersistent && isAnyAlwaysDurable(targets, targetCount)) message.persist()
    if (this.refusesConfirms && message.isPersistent && tracker !== undefined && isAnyDurable(targets, targetCount)) {
      this.#refused += 1
      return refuse(tracker, seqNo)
    }
    let localCount = 0
    let linkCount = 0
    let resendCount = 0
    let hadCount = 0
    let isAnyRefused = false
    let isAnyUnavailable = false
    for (let i = 0; i < targetCount; i += 1) {
      const target = targets[i] as QueueHandle // i < targetCount.
      if (target.kind === 'local') {
        const admittance = target.admit(message, tracker !== undefined)
        if (admittance === 'duplicate') this.#had[hadCount++] = target
        else if (admittance !== 'taken') isAnyRefused = true
        if (admittance === 'unsafe') isAnyUnavailable = true
        if (!isWritten(admittance)) continue
        this.#localQueues[localCount] = target
        localCount += 1
        continue
      }
      const { resendBuffer } = target
      if (resendBuffer !== undefined && target.takesPublishes) {
        this.#resendBuffers[resendCount] = resendBuffer
        resendCount += 1
      } else if (resendBuffer !== undefined || target.isDown) {
        isAnyUnavailable = true
        this.#refused += 1
      } else {
        const { link, uid } = target
        if (link.targetCount === 0) {
          this.#links[linkCount] = link
          linkCount += 1
        }
        link.addTarget(uid)
      }
    }
    if (isAnyUnavailable && tracker !== undefined) {
      for (let i = 0; i < linkCount; i += 1) this.#links[i]?.dropTargets()
      return refuse(tracker, seqNo)
    }
    const publisher = this.#publisher
    let parts = publisher.publish(this.#localQueues, localCount, message)
    if (hadCount > 0) parts = publisher.join(this.#had, hadCount, message.isPersistent)
    if (tracker !== undefined) {
      tracker.expect(seqNo, parts + linkCount + resendCount + (isAnyRefused ? 1 : 0))
      if (parts > 0) publisher.awaitParts(tracker, seqNo)
      if (isAnyRefused) tracker.partFailed(seqNo)
    }
    let gate = parts > 0 ? publisher.shutGate : undefined
    for (let i = 0; i < linkCount; i += 1) {
      const link = this.#links[i] as PeerClient // i < linkCount.
      link.publish(message, tracker, seqNo)
      if (link.gate.isShut) gate = link.gate
    }
    for (let i = 0; i < resendCount; i += 1) {
      const resendBuffer = this.#resendBuffers[i] as ResendBuffer // i < streamCount.
      resendBuffer.publish(message, tracker, seqNo)
      gate = resendBuffer.shutGate ?? gate
    }
    return gate
  }
}

function refuse(tracker: ConfirmParts, seqNo: number): undefined {
  tracker.expect(seqNo, 1)
  tracker.partFailed(seqNo)
}

/** Hot. */
function isAnyAlwaysDurable(targets: readonly QueueHandle[], targetCount: number): boolean {
  for (let i = 0; i < targetCount; i += 1) {
    if (QUEUE_TYPES[(targets[i] as QueueHandle).record.settings.type].isAlwaysDurable) return true // i < targetCount.
  }
  return false
}

function isAnyDurable(targets: readonly QueueHandle[], targetCount: number): boolean {
  for (let i = 0; i < targetCount; i += 1) if (targets[i]?.record.durable === true) return true
  return false
}
