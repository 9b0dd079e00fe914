/**
 * One AMQP 1.0 session (§2.5) on one channel of the broker: it dispatches frames to links and keeps the incoming window.
 * Both ends use the client's channel number. `IncomingFrames` decides when a frame is processed.
 * An error ends only its link wherever that is possible.
 */
import { annotationsProblem } from '@warren/amqp10-codec'
import type { Json } from '@warren/model'
import {
  type ChannelSink,
  type CreateChannel,
  heapBytesOf,
  type Outbox,
  type SessionChannel,
  type SessionError,
} from '@warren/session'
import { OutgoingTransfers } from '../deliveries/outgoing-transfers.ts'
import { Publishes } from '../deliveries/publishes.ts'
import { TaskQueue } from '../deliveries/task-queue.ts'
import { Transactions } from '../deliveries/transactions.ts'
import { UnsettledDeliveries } from '../deliveries/unsettled-deliveries.ts'
import { ABSENT, type Disposition, type Flow } from '../frames/delivery-frames.ts'
import { ConnectionError, causeOfFailure, type Failure, failureOf, LinkError } from '../frames/errors.ts'
import type { LinkFlow } from '../frames/frame-writer.ts'
import { type Begin, Code, errorValue, type Fields, readFields, required, uint } from '../frames/performatives.ts'
import { readAttach } from '../links/attach.ts'
import { Link } from '../links/link.ts'
import type { ConnectionContext, LinkHost } from '../links/link-host.ts'
import { ManagementLinks } from '../management/management-links.ts'
import { attachLink } from './attach-link.ts'
import { IncomingFrames } from './incoming-frames.ts'

/** In frames. It is renewed when half is used, and is larger than a publisher's credit so as not to limit it. */
const INCOMING_WINDOW = 16_384
/** Some clients read a window as a signed integer. */
const OUTGOING_WINDOW = 0x7fffffff
/** The heap memory of a link, besides its decoded attach frame and its consumer. */
const LINK_BYTES = 1_536
/** Links keep their decoded attach frames. This is 512 bytes for each link that a connection may have by default. */
const ATTACH_BYTES_MAX = 8_388_608
/** The annotations of a disposition are sent to the queue once for each of its deliveries. */
const ANNOTATED_BYTES_MAX = 16_777_216

export interface SessionOwner extends ConnectionContext {
  readonly output: Outbox
  nextTransactionId(): number
  /** The sum over the connection's sessions. */
  attachBytes(): number
  /** The channel number is free again. */
  sessionEnded(session: LinkSession): void
  /** Ends the connection. */
  raise(thrown: unknown): void
}

export class LinkSession implements LinkHost, ChannelSink {
  readonly connection: SessionOwner
  readonly number: number
  readonly channel: SessionChannel
  readonly tasks: TaskQueue
  readonly incoming: IncomingFrames
  readonly transfers: OutgoingTransfers
  readonly unsettled: UnsettledDeliveries
  readonly publishes: Publishes
  readonly transactions: Transactions
  readonly outgoingWindow = OUTGOING_WINDOW
  nextIncomingId: number
  incomingWindow = INCOMING_WINDOW
  withholdsCredit = false
  /** The size of the attach frames of this session's links. */
  attachBytes = 0
  onRefusal: (error: SessionError) => void = () => {}
  readonly #links = new Map<number, Link>()
  readonly #management = new ManagementLinks()
  #remoteOutgoingWindow: number
  /** `ending`: Warren has sent its end, and waits for the client's. */
  #state: 'running' | 'ending' | 'ended' = 'running'
  #isChannelOpen = true
  #isSuspended = false
  /** Continues `#close` after a link's cleanup. */
  #linkClosed: (() => void) | undefined = undefined

  constructor(connection: SessionOwner, number: number, begin: Begin, create: CreateChannel) {
    const { frames, broker } = connection
    this.connection = connection
    this.number = number
    this.nextIncomingId = begin.nextOutgoingId
    this.#remoteOutgoingWindow = begin.outgoingWindow
    this.transfers = new OutgoingTransfers(number, frames, connection.output, begin.incomingWindow)
    this.channel = create(number, this)
    this.tasks = new TaskQueue({
      timers: broker.services.timers,
      isBusy: () => this.channel.isBusy || this.#isSuspended,
      failed: (thrown) => connection.raise(thrown),
    })
    this.incoming = new IncomingFrames(connection, this.tasks, {
      process: (buffer, start, end, wasWithheld) => this.#process(buffer, start, end, wasWithheld),
      findLink: (handle) => (this.isRunning ? this.#links.get(handle) : undefined),
      applyWindow: (flow) => {
        if (this.isRunning && this.#setWindow(flow)) this.resume()
      },
    })
    const isJmsConsumer = (handle: number): boolean => this.#links.get(handle)?.isJmsConsumer === true
    const releasesFailures = (handle: number): boolean => !this.transactions.hasDeclared && isJmsConsumer(handle)
    this.unsettled = new UnsettledDeliveries(number, frames, this.channel, releasesFailures, isJmsConsumer)
    this.publishes = new Publishes(number, frames, this.channel)
    this.transactions = new Transactions(this.channel, this.unsettled, () => connection.nextTransactionId())
    this.channel.enableConfirms(this.publishes, () => {})
    const windows = [uint(0), uint(INCOMING_WINDOW), uint(OUTGOING_WINDOW)]
    const handleMax = uint(Math.min(connection.config.linksMax - 1, begin.handleMax))
    frames.performative(number, Code.begin, [{ type: 'ushort', value: number }, ...windows, handleMax])
  }

  get isChannelOpen(): boolean {
    return this.#isChannelOpen
  }

  get isRunning(): boolean {
    return this.#state === 'running'
  }

  get output(): OutgoingTransfers {
    return this.transfers
  }

  get nextOutgoingId(): number {
    return this.transfers.nextTransferId
  }

  sendFlow(link: LinkFlow | undefined): void {
    if (this.#state !== 'running') return
    this.incomingWindow = this.#isStopped() ? 0 : INCOMING_WINDOW
    this.connection.frames.flow(this.number, this, link)
  }

  suspend(): () => void {
    this.#isSuspended = true
    return () => {
      this.#isSuspended = false
      this.tasks.run()
    }
  }

  ready(): void {
    this.publishes.finish()
    this.tasks.run()
  }

  refused(error: SessionError): void {
    if (error.kind === 'internal' && !(error.cause instanceof LinkError)) {
      this.connection.raise(error.cause)
      return
    }
    if (error.kind === 'commitUnknown') {
      // A rejected discharge means a rollback (AMQP 1.0 §4.3), so the discharge stays unanswered.
      const { description } = failureOf(error)
      this.connection.client.recordClose(error.cause, description)
      this.connection.raise(new ConnectionError('internal-error', description))
      return
    }
    try {
      this.onRefusal(error)
    } catch (thrown) {
      // A refusal may be followed by another step, whose error is reported like that of a request.
      this.refused({ kind: 'internal', cause: thrown })
    }
  }

  aborted(error: SessionError): void {
    this.#isChannelOpen = false
    this.channel.release()
    this.#fail(failureOf(error))
    // The channel's current request is never completed, so neither its callback nor `ready` follows.
    this.#linkClosed?.()
    this.tasks.add(() => {})
  }

  returned(seqNo: number): void {
    this.publishes.returned(seqNo)
  }

  /** The output or the client's window has room again. */
  resume(): void {
    this.channel.outputDrained()
    for (const { endpoint } of this.#links.values()) endpoint?.resume()
  }

  /**
   * An alarm closes the window of a session that publishes. If the session also sends transaction or management requests,
   * which need the window, its publishing links lose their credit instead.
   */
  alarmChanged(): void {
    this.incoming.alarmChanged()
    const withholdsCredit = this.#hasAlarm && this.#hasLink(({ isRequesting }) => isRequesting)
    if (withholdsCredit !== this.withholdsCredit) {
      this.withholdsCredit = withholdsCredit
      for (const { endpoint } of this.#links.values()) endpoint?.creditWithheld?.()
    }
    if (this.#isStopped() !== (this.incomingWindow === 0)) this.sendFlow(undefined)
  }

  tick(): void {
    for (const { endpoint } of this.#links.values()) endpoint?.tick()
    if (this.incomingWindow === 0 || this.#hasAlarm) this.alarmChanged()
  }

  /** The client has ended the session or closed the connection without an error. No link delivers afterwards. */
  closedByClient(): void {
    if (!this.isRunning) return
    for (const link of this.#links.values()) {
      link.closedByClient('withSession')
      link.release()
    }
  }

  /** Follows `closedByClient` when the connection closes, because `terminate` would count every delivery as failed. */
  requeueUnsettled(): void {
    if (!this.isRunning || !this.#isChannelOpen) return
    for (const { attach, handle, blame } of this.#links.values())
      if (attach.isFromReceiver) this.unsettled.requeue(handle, blame)
  }

  /** The connection is closing, and aborts the channel itself. */
  terminate(): void {
    this.#state = 'ended'
    this.#isChannelOpen = false
    this.incoming.terminate()
    this.#release()
  }

  facts(): Json {
    const links = [...this.#links.values()]
    const factsOf = (isFromReceiver: boolean): readonly Json[] =>
      links.flatMap(({ attach, endpoint }) =>
        endpoint && attach.isFromReceiver === isFromReceiver ? [endpoint.facts()] : [],
      )
    return {
      channel_number: this.number,
      handle_max: this.connection.config.linksMax - 1,
      next_incoming_id: this.nextIncomingId,
      incoming_window: this.incomingWindow,
      next_outgoing_id: this.nextOutgoingId >>> 0,
      remote_incoming_window: this.transfers.window,
      remote_outgoing_window: this.#remoteOutgoingWindow,
      outgoing_unsettled_deliveries: this.unsettled.count,
      incoming_links: factsOf(false),
      outgoing_links: factsOf(true),
    }
  }

  /** Hot. */
  get #hasAlarm(): boolean {
    return this.connection.session.alarmReason !== undefined
  }

  #isStopped(): boolean {
    return this.#hasAlarm && !this.withholdsCredit && this.#hasLink((link) => link.isPublishing)
  }

  #hasLink(isWanted: (link: Link) => boolean): boolean {
    for (const link of this.#links.values()) if (isWanted(link)) return true
    return false
  }

  /** Hot. */
  #process(buffer: Buffer, start: number, end: number, wasWithheld: boolean): void {
    const { workspace } = this.connection
    const reader = workspace.reader.reset(buffer, start, end)
    const code = reader.descriptor()
    if (this.#state !== 'running') {
      if (code === Code.end && this.#state === 'ending') this.#end()
    } else if (code === Code.transfer) {
      const transfer = workspace.transfer.read(reader)
      this.nextIncomingId = (this.nextIncomingId + 1) >>> 0
      if (this.incomingWindow > 0) this.incomingWindow -= 1
      if (this.incomingWindow === INCOMING_WINDOW / 2) this.sendFlow(undefined)
      this.#link(transfer.handle)?.endpoint?.transfer(transfer, buffer, reader.position, end)
    } else if (code === Code.disposition) this.#dispose(workspace.disposition.read(reader))
    else if (code === Code.flow) this.#flow(workspace.flow.read(reader), wasWithheld)
    else if (code === Code.attach) this.#attach(readFields(reader), end - start)
    else if (code === Code.detach) this.#detach(readFields(reader))
    else if (code === Code.end) {
      if (readFields(reader).value(0) === undefined) this.closedByClient()
      this.#end()
    } else throw new ConnectionError('decode-error', 'unknown performative')
  }

  /** Warren settles what it receives, so a sender's disposition says nothing new. */
  #dispose(disposition: Disposition): void {
    const { state } = disposition
    const { nextDeliveryId } = this.transfers
    if (!disposition.isFromReceiver) return
    const { transactionId } = state
    if (transactionId !== ABSENT && !this.transactions.has(transactionId)) {
      this.#fail({ condition: 'transaction:unknown-id', description: 'the transaction is not open on this session' })
      return
    }
    const transaction = transactionId === ABSENT ? undefined : this.transactions.get(transactionId)
    const { retiredCount } = this.unsettled
    if (state.annotations === undefined) this.unsettled.dispose(disposition, nextDeliveryId)
    else this.#disposeAnnotated(disposition, state.annotations)
    transaction?.holdOutcomes(this.unsettled.retiredCount - retiredCount)
  }

  /** An outcome cannot be refused, so invalid annotations end the links of its deliveries. */
  #disposeAnnotated(disposition: Disposition, annotations: Buffer): void {
    const { nextDeliveryId } = this.transfers
    const count = Math.min(this.unsettled.count, ((disposition.last - disposition.first) >>> 0) + 1)
    const problem =
      count * annotations.length > ANNOTATED_BYTES_MAX
        ? `they exceed ${ANNOTATED_BYTES_MAX} bytes for all deliveries of the disposition`
        : annotationsProblem(annotations)
    if (problem === undefined) {
      const { state } = disposition
      if (state.transactionId !== ABSENT && !this.transactions.holdAnnotations(state.transactionId, count, annotations))
        state.annotations = undefined
      this.unsettled.dispose(disposition, nextDeliveryId)
      return
    }
    disposition.state.annotations = undefined
    const description = `the outcome was applied without its message annotations: ${problem}`
    this.unsettled.dispose(disposition, nextDeliveryId, (handle) =>
      this.#links.get(handle)?.fail({ condition: 'invalid-field', description }),
    )
  }

  /** The link's credit comes first, so that a wider window sends nothing that the same flow forbids. */
  #flow(flow: Flow, wasWithheld: boolean): void {
    const { handle, isEcho } = flow
    const hasOpened = !wasWithheld && this.#setWindow(flow)
    if (handle !== ABSENT) this.#link(handle)?.endpoint?.flow(flow)
    else if (isEcho) this.sendFlow(undefined)
    if (hasOpened) this.resume()
  }

  /** Returns true if a link that was refused can now send. */
  #setWindow({ nextIncomingId, incomingWindow, outgoingWindow }: Flow): boolean {
    this.#remoteOutgoingWindow = Math.max(0, outgoingWindow)
    return this.transfers.setWindow(nextIncomingId === ABSENT ? 0 : nextIncomingId, incomingWindow)
  }

  #attach(fields: Fields, bytes: number): void {
    const attach = readAttach(fields, bytes, this.connection.broker.services.config.allowsUndescribedFilters)
    const { linksMax } = this.connection.config
    if (attach.handle >= linksMax)
      throw new ConnectionError(
        'connection:framing-error',
        `handle ${attach.handle} exceeds the limit of ${linksMax} links`,
      )
    if (this.#links.has(attach.handle)) {
      this.#fail({ condition: 'session:handle-in-use', description: `handle ${attach.handle} is in use` })
      return
    }
    if (this.connection.attachBytes() + bytes > ATTACH_BYTES_MAX)
      throw new ConnectionError('resource-limit-exceeded', `the links' attach frames exceed ${ATTACH_BYTES_MAX} bytes`)
    const { session } = this.connection
    const lease = session.takeSubscription(LINK_BYTES + heapBytesOf(attach))
    if (!lease.ok) {
      this.#fail(failureOf(lease.error))
      return
    }
    this.attachBytes += bytes
    const link = new Link(this, attach)
    link.onRelease(() => lease.value.release())
    this.#links.set(attach.handle, link)
    attachLink(link, this.#management)
    if (this.#hasAlarm) this.tasks.add(() => this.alarmChanged())
  }

  #detach(fields: Fields): void {
    const link = this.#links.get(required(fields.number(0), 'handle'))
    if (link === undefined) return // RabbitMQ also ignores a repeated detach.
    const isClosed = fields.flag(1)
    this.#links.delete(link.handle)
    this.attachBytes -= link.attach.bytes
    link.detached(isClosed, fields.value(2) !== undefined)
  }

  #link(handle: number): Link | undefined {
    const link = this.#links.get(handle)
    if (link === undefined)
      this.#fail({ condition: 'session:unattached-handle', description: `handle ${handle} is not attached` })
    return link
  }

  #fail(failure: Failure): void {
    if (this.#state !== 'running') return
    const { broker, client, frames } = this.connection
    const cause = causeOfFailure(failure)
    const fields = { connection: client.name, channel: this.number, cause, reason: failure.description }
    broker.services.channelLog.error('AMQP 1.0 session ended with an error', fields)
    client.record(cause, 'closeChannel', failure.description)
    this.#state = 'ending'
    this.#release()
    this.publishes.close()
    frames.performative(this.number, Code.end, [errorValue(failure)])
    this.tasks.add(() => this.#close(() => {}))
  }

  /** The client has sent its end. */
  #end(): void {
    const isAnswered = this.#state === 'ending'
    this.#state = 'ended'
    this.#release()
    this.#close(() => {
      this.publishes.close()
      if (!isAnswered) this.connection.frames.performative(this.number, Code.end, [])
      this.connection.sessionEnded(this)
    })
  }

  #release(): void {
    for (const link of this.#links.values()) link.release()
    this.transactions.close()
  }

  /** Ends the links one after the other, and then the channel. */
  #close(done: () => void): void {
    const [link] = this.#links.values()
    this.#linkClosed = undefined
    if (!this.#isChannelOpen) done()
    else if (link !== undefined) {
      this.#links.delete(link.handle)
      this.#linkClosed = () => this.#close(done)
      link.cleanUp(false, () => this.#linkClosed?.())
    } else {
      this.#isChannelOpen = false
      const resume = this.suspend()
      this.channel.close(() => {
        done()
        resume()
      })
    }
  }
}
