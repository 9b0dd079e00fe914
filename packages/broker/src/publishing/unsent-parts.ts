/**
 * The publishes of one message to its further queues, if there are too many for one slice. They are sent a slice per
 * turn, in order. Each queue that keeps a copy of a large body gets one that was made in steps. While the vhost's
 * messages in transit have used up their memory, a slice waits at the gate that the previous one has met (TRANSIT-2).
 */

import { contentFrontEnd } from '@warren/codec'
import { copyUnits, type Scheduler, WORK } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Account, FlowGate, Lease } from '@warren/resources'
import { isTransitFull } from '@warren/resources'
import type { BufferPool } from '@warren/storage'
import { BodyCopy } from './body-copy.ts'

export interface UnsentPart {
  readonly record: QueueRecord
  /** See `RefusedSources`. It is decided when the queue is chosen, so a later slice is like a slow network. */
  readonly isPipelined: boolean
}

interface UnsentPartsOptions {
  readonly parts: readonly UnsentPart[]
  /** From `BufferPool.hold`. It is unpinned at the end. */
  readonly content: Buffer
  readonly buffers: BufferPool
  /** Of the message's vhost. The parts never wait for the memory of copies, because the content would stay in memory meanwhile. */
  readonly account: Account
  readonly scheduler: Scheduler
  readonly keepsCopy: (queue: QueueRecord) => boolean
  /** Replaces the content's own front in a copy that is made in steps. */
  readonly copyFront?: Buffer | undefined
  /** `isCopy`: the content is such a copy. Returns the shut gate that the part has met, if any. */
  readonly send: (part: UnsentPart, content: Buffer, isCopy: boolean) => FlowGate | undefined
  /** Called once all parts are sent, unless they are abandoned. */
  readonly sent: () => void
}

/** The number of queues to which a message of this size is published in one slice. */
export function partsPerSlice(scheduler: Scheduler, bytes: number): number {
  return Math.max(1, Math.floor(scheduler.sliceUnits / (WORK.internalPublish + WORK.target + copyUnits(bytes))))
}

export class UnsentParts {
  readonly #options: UnsentPartsOptions
  /** Pays for the content. */
  readonly #lease: Lease
  #next = 0
  /** For the next part. */
  #copy: BodyCopy | undefined = undefined
  #lastGate: FlowGate | undefined = undefined
  #isOver = false

  constructor(options: UnsentPartsOptions) {
    this.#options = options
    this.#lease = options.account.lease('copies')
    this.#lease.resize(options.content.length)
    this.#sendLater()
  }

  /** Sends the remaining parts at once. */
  sendAll(): void {
    this.#send(Number.POSITIVE_INFINITY, this.#options.content)
  }

  abandon(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#copy?.release()
    this.#lease.release()
    this.#options.buffers.unpin(this.#options.content)
  }

  #sendLater(): void {
    const { scheduler, parts, account } = this.#options
    const part = parts[this.#next]
    if (part === undefined || this.#isOver) return

    const gate = this.#lastGate
    this.#lastGate = undefined
    if (gate?.isShut === true && isTransitFull(account)) {
      gate.wait({ gateOpened: () => this.#sendLater() })
      return
    }
    scheduler.defer(scheduler.ofVhost(part.record.vhost), () => {
      this.#sendSlice()
      this.#sendLater()
    })
  }

  #sendSlice(): void {
    const { parts, content, buffers, account, scheduler, keepsCopy, copyFront } = this.#options
    const part = parts[this.#next]
    if (part === undefined || this.#isOver) return
    const whole = { buffer: content, contentStart: 0, contentEnd: content.length }
    if (this.#copy === undefined && !(BodyCopy.takesSteps(whole) && keepsCopy(part.record))) {
      this.#send(partsPerSlice(scheduler, content.length), content)
      return
    }

    const copy = this.#copy ?? new BodyCopy(buffers, account, whole)
    this.#copy = copy
    scheduler.charge(scheduler.sliceUnits)
    if (!copy.advance(whole)) return
    this.#copy = undefined
    this.#send(1, copy.withFront(copyFront ?? content.subarray(0, contentFrontEnd(content, 0))), true)
    copy.release()
  }

  /** A callback of the message may abandon the parts, or send the remaining ones, during this call. */
  #send(count: number, content: Buffer, isCopy = false): void {
    const { parts, buffers, send, sent } = this.#options
    if (this.#isOver) return

    buffers.pin(content)
    for (let left = count; left > 0 && !this.#isOver; left -= 1) {
      const part = parts[this.#next]
      if (part === undefined) break
      this.#next += 1
      this.#lastGate = send(part, content, isCopy) ?? this.#lastGate
    }
    buffers.unpin(content)

    if (this.#isOver || this.#next < parts.length) return
    this.abandon()
    sent()
  }
}
