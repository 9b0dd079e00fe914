/** The publishes that wait on this node for one queue. In the order of their age they are loaded, stored or recent. */
import { Fifo, type MessageRef, type QueueUid, type Refusals, type RefusedQueue } from '@warren/kernel'
import { FlowGate } from '@warren/resources'
import { DeferredParts, moreSpecific, type PartFailure } from '../../../confirm-parts.ts'
import type { SentAs } from './sent-copies.ts'

/** No queue has this uid. It stands for the queues that the metadata may have once it has a quorum again. */
export const UNROUTED = 0 as QueueUid
/** The publishers of a queue that has returned may get this far ahead of its backlog. */
const CREDIT_BYTES_MAX = 1_048_576

/** One copy serves all backlogs of a fan-out. */
export interface WaitingMessage {
  /** Orders the recent messages of a vhost. */
  readonly serial: number
  readonly record: Buffer
  /** As in `FileEntry`. */
  readonly isChunk: boolean
  readonly sentAs?: SentAs | undefined
  readonly sinceMs: number
  /** The memory that is charged for it. */
  readonly bytes: number
  readonly pendingReturn: MessageRef['pendingReturn']
  /** Has one part for each backlog. */
  readonly deferred: DeferredParts | undefined
  /** The number of backlogs that have the message. */
  targetCount: number
}

export class QueueBacklog {
  readonly uid: QueueUid
  /** Undefined for `UNROUTED`, and for a queue that was deleted while this node was stopped. */
  readonly queue: RefusedQueue | undefined
  /** The messages that were read back from a file, which no longer has them. */
  readonly loaded = new Fifo<WaitingMessage>()
  /** The number of messages in files, and the size of their records. */
  storedCount = 0
  storedBytes = 0
  /** Earlier files have no message of this backlog. */
  nextFileId: number
  readonly recent = new Fifo<WaitingMessage>()
  /** The size of all records. */
  bytes = 0
  /** When the first message began to wait. */
  readonly sinceMs: number
  /** Shut while publishers would outrun the sending of the backlog. */
  readonly paceGate = new FlowGate()
  /** Opens when the backlog has been sent, or its queue is unavailable again. */
  readonly orderGate = new FlowGate()
  /** The gate that the last sent message has found shut. Only this backlog waits for it. */
  blockedBy: FlowGate | undefined = undefined
  /** The last check has found the queue available. */
  isDraining = false
  hasEnded = false
  #creditBytes = 0
  /** The clients that may ask for the outcome of stored messages. A file does not say whose each message is. */
  #stored: { readonly clients: Set<DeferredParts>; readonly outcome: DeferredParts } | undefined = undefined

  constructor(uid: QueueUid, queue: RefusedQueue | undefined, nextFileId: number, sinceMs: number) {
    this.uid = uid
    this.queue = queue && { vhost: queue.vhost, name: queue.name }
    this.nextFileId = nextFileId
    this.sinceMs = sinceMs
  }

  get size(): number {
    return this.loaded.size + this.storedCount + this.recent.size
  }

  /** Undefined if the backlog is empty, or its oldest message is in a file. */
  get oldest(): WaitingMessage | undefined {
    return this.loaded.peek() ?? (this.storedCount === 0 ? this.recent.peek() : undefined)
  }

  get needsFile(): boolean {
    return this.isDraining && this.loaded.size === 0 && this.storedCount > 0
  }

  /** The tracker of the `oldest` message. */
  get tracker(): DeferredParts | undefined {
    return this.loaded.size > 0 ? this.#stored?.outcome : this.oldest?.deferred
  }

  /** A message has joined the backlog of an available queue. It costs double, so that the backlog shrinks. */
  spendCredit(bytes: number): FlowGate | undefined {
    this.#creditBytes -= 2 * bytes
    if (this.#creditBytes >= 0) return undefined
    this.paceGate.shut()
    return this.paceGate
  }

  earnCredit(bytes: number): void {
    this.#creditBytes = Math.min(CREDIT_BYTES_MAX, this.#creditBytes + bytes)
    if (this.#creditBytes >= 0) this.paceGate.open()
  }

  /** No publisher waits for a queue that is unavailable. */
  openGates(): void {
    this.#creditBytes = 0
    this.paceGate.open()
    this.orderGate.open()
  }

  /** Takes over one part of `client`, whose message goes to a file. */
  deferToFiles(client: DeferredParts, refusals: Refusals): void {
    if (this.#stored === undefined) {
      this.#stored = { clients: new Set(), outcome: new DeferredParts() }
      this.#stored.outcome.recordIn(refusals)
    }
    if (this.#stored.clients.has(client)) client.partDone()
    else this.#stored.clients.add(client)
  }

  /** Some stored messages are gone. The caller records the drops. */
  failStored(failure: PartFailure): void {
    if (this.#stored !== undefined) this.#stored.outcome.failure ??= failure
  }

  /** Once no message is left from the files, their clients get the combined outcome as soon as it is known. */
  settleStored(): void {
    if (this.#stored === undefined || this.loaded.size + this.storedCount > 0) return
    const { clients, outcome } = this.#stored
    this.#stored = undefined
    outcome.onSettled = () => {
      for (const client of clients) {
        if (outcome.failure !== undefined) client.failure = moreSpecific(client.failure, outcome.failure)
        client.partDone()
      }
    }
    if (outcome.isSettled) outcome.onSettled()
  }
}
