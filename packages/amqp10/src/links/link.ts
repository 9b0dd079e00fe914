/**
 * One link from attach to detach (AMQP 1.0 §2.6). Both ends use the client's handle. A link that Warren has detached
 * stays known, and ignores its frames, until the client detaches too.
 *
 * PREFETCH-1 A client that closes a consumer, its session or its connection without an error has not failed on the
 * messages that it had only prefetched.
 * PREFETCH-2 A message that makes its consumer close still reaches the delivery limit. It is requeued at the head of its
 * queue, so it is the first delivery of the next link, which counts as seen.
 */

import { stringValue, type Value } from '@warren/amqp10-codec'
import type { Json } from '@warren/model'
import type { SessionError } from '@warren/session'
import type { Blame } from '../deliveries/unsettled-deliveries.ts'
import type { Flow, Transfer } from '../frames/delivery-frames.ts'
import { causeOfFailure, type Failure, failureOf } from '../frames/errors.ts'
import { boolean, Code, errorValue, symbols, uint } from '../frames/performatives.ts'
import type { Attach } from './attach.ts'
import type { LinkHost } from './link-host.ts'

export const MANAGEMENT_ADDRESS = '/management'
/** The kinds of destination in the AMQP JMS mapping. */
const JMS_CAPABILITIES = ['queue', 'topic', 'temporary-queue', 'temporary-topic']

/** The sending or receiving half of an attached link. */
export interface Endpoint {
  flow(flow: Flow): void
  transfer(transfer: Transfer, buffer: Buffer, start: number, end: number): void
  /** A delivery that belongs to a transaction has been received in part. */
  readonly isInTransaction?: boolean
  /** The session can send again. */
  resume(): void
  /** `LinkHost.withholdsCredit` has changed. */
  creditWithheld?(): void
  /** Called twice a second. */
  tick(): void
  /** With the fields of RabbitMQ's HTTP API. */
  facts(): Json
}

/** `isClosed` is false if the client keeps the terminus for later. A refused request counts as `done`. */
type Cleanup = (done: () => void, isClosed: boolean) => void

export class Link {
  readonly host: LinkHost
  readonly attach: Attach
  readonly handle: number
  /** Undefined before the link is accepted and after it has ended. */
  endpoint: Endpoint | undefined = undefined
  /** The link publishes to queues, so a resource alarm stops it. */
  isPublishing = false
  /** Applies to the deliveries that are unsettled when the link ends. */
  blame: Blame = 'all'
  /** The capabilities that the answer to the attach offers. */
  offered: readonly string[] = []
  #isAnswered = false
  #isDetached = false
  readonly #cleanups: Cleanup[] = []
  readonly #releases: (() => void)[] = []

  constructor(host: LinkHost, attach: Attach) {
    this.host = host
    this.attach = attach
    this.handle = attach.handle
  }

  /** The client sends requests to the broker on this link: transaction or management requests. */
  get isRequesting(): boolean {
    return this.endpoint !== undefined && !this.attach.isFromReceiver && !this.isPublishing
  }

  get isJmsConsumer(): boolean {
    const { terminus } = this.attach
    return terminus?.failsByDefault === true && terminus.capabilities.some((each) => JMS_CAPABILITIES.includes(each))
  }

  readonly refused = (error: SessionError): void => this.fail(failureOf(error))

  /** Answers the attach. `terminus` is the one at the broker's end. */
  accept(terminus: Value | undefined, endpoint: Endpoint): void {
    this.#answer(terminus)
    this.endpoint = endpoint
  }

  /** Adds a request to make when the link ends. The last one added is made first. */
  onEnd(cleanup: Cleanup): void {
    this.#cleanups.push(cleanup)
  }

  /** Adds an action that needs no channel. It also runs if the connection ends. */
  onRelease(release: () => void): void {
    this.#releases.push(release)
  }

  /** Refuses or ends the link. It may be called from any callback. */
  fail(failure: Failure): void {
    if (this.#isDetached || !this.host.isRunning) return
    const outcome = this.attach.isFromReceiver ? 'cancel' : 'closeChannel'
    this.host.connection.client.record(causeOfFailure(failure), outcome, failure.description)
    this.detach(failure)
  }

  /** As `fail`, for a consumer whose cancellation the session has recorded. */
  detach(failure: Failure): void {
    if (this.#isDetached || !this.host.isRunning) return
    const { broker, client } = this.host.connection
    const fields = {
      connection: client.name,
      link: this.attach.name,
      cause: causeOfFailure(failure),
      reason: failure.description,
    }
    broker.services.channelLog.warn('AMQP 1.0 link detached with an error', fields)
    if (!this.#isAnswered) this.#answer(undefined)
    this.release()
    this.#sendDetach(true, failure)
    this.host.tasks.add(() => this.cleanUp(false, () => {}))
  }

  /** The client has detached. The answer follows the cleanup, so that the client can rely on its effects. */
  detached(isClosed: boolean, hasError: boolean): void {
    if (!hasError) this.closedByClient('detach')
    this.cleanUp(isClosed && !this.#isDetached, () => this.#sendDetach(isClosed, undefined))
  }

  /**
   * The client ends the link without an error (PREFETCH-1, PREFETCH-2). Qpid JMS sets the default outcome "failed" on
   * every source, but before it closes it gives an outcome to each message that the program has seen.
   */
  closedByClient(how: 'detach' | 'withSession'): void {
    const { terminus } = this.attach
    if (this.#isDetached || terminus === undefined) return
    const isRelease = how === 'detach' && !terminus.failsByDefault
    this.blame = this.isJmsConsumer || isRelease ? 'none' : 'reached'
  }

  cleanUp(isClosed: boolean, done: () => void): void {
    this.release()
    const next = (): void => {
      const cleanup = this.host.isChannelOpen ? this.#cleanups.pop() : undefined
      this.host.onRefusal = cleanup === undefined ? this.refused : next
      if (cleanup === undefined) done()
      else cleanup(next, isClosed)
    }
    next()
  }

  /** Stops the link without any request or frame. */
  release(): void {
    const wasAttached = this.endpoint !== undefined
    this.endpoint = undefined
    if (wasAttached) this.host.transfers.abandon(this.handle)
    for (const release of this.#releases.splice(0)) release()
  }

  #answer(terminus: Value | undefined): void {
    this.#isAnswered = true
    const { name, isFromReceiver, senderSettleMode, source, target, properties } = this.attach
    const { connection, number } = this.host
    const bytesMax: Value = { type: 'ulong', value: connection.broker.services.config.messageBytesMax }
    const isPaired = properties?.type === 'map' && this.attach.terminus?.address === MANAGEMENT_ADDRESS
    connection.frames.performative(number, Code.attach, [
      stringValue(name),
      uint(this.handle),
      boolean(!isFromReceiver),
      { type: 'ubyte', value: senderSettleMode },
      { type: 'ubyte', value: isFromReceiver && this.attach.isSettledSecond ? 1 : 0 },
      isFromReceiver ? terminus : source,
      isFromReceiver ? target : terminus,
      undefined,
      undefined,
      isFromReceiver ? uint(0) : undefined,
      isFromReceiver ? undefined : bytesMax,
      this.offered.length === 0 ? undefined : symbols(this.offered),
      undefined,
      isPaired ? properties : undefined,
    ])
  }

  #sendDetach(isClosed: boolean, failure: Failure | undefined): void {
    if (this.#isDetached) return
    this.#isDetached = true
    const { connection, number } = this.host
    connection.frames.performative(number, Code.detach, [uint(this.handle), boolean(isClosed), errorValue(failure)])
  }
}
