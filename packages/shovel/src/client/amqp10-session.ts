/** The one session of an AMQP 1.0 client connection: its links, credit and deliveries (AMQP 1.0 §2.5 to §2.7). */
import {
  ABSENT,
  type Amqp10FrameWriter,
  boolean,
  Code,
  type DeliveryState,
  Disposition,
  described,
  type Fields,
  Flow,
  fieldsOf,
  type readBegin,
  readFields,
  Transfer,
  uint,
} from '@warren/amqp10'
import { type MapEntry, type Reader, stringValue, type Value } from '@warren/amqp10-codec'
import { ByteWriter } from '@warren/codec'

/** The largest `max_message_size` that RabbitMQ and Warren accept, and room for the other sections. */
const MESSAGE_BYTES_MAX = 513 * 1024 ** 2
/** Link credit limits the deliveries, so the session's window is never meant to. */
export const WINDOW = 0x7fffffff
export const CALL_MS = 30_000
/** The terminus durability `unsettled-state`, with which RabbitMQ declares a durable queue for an old address. */
const DURABLE = 2
/** The index of the filters among the fields of a source. */
const FILTER_FIELD = 7
/** The index of `max-message-size` among the fields of an attach. */
const MESSAGE_SIZE_FIELD = 10
const OFFERED_FIELD = 11

export class ClientLink {
  readonly handle: number
  readonly name: string
  readonly isReceiver: boolean
  state: 'attaching' | 'attached' | 'detaching' | 'detached' = 'attaching'
  /** The handle in the broker's frames. */
  remoteHandle = ABSENT
  /** Serial numbers of 32 bits. `limit` is the count at which the credit is used up. */
  deliveryCount = 0
  limit = 0
  /** The number of flows without `drain` that the broker has sent for the link. */
  echoes = 0
  /** Whether the broker has confirmed a filter of the source (AMQP 1.0 §3.5.3). */
  isFiltered = false
  /** Whether the broker offers filter expressions, as RabbitMQ since 4.1 and Warren do only for a stream. */
  offersExpressions = false
  /** The broker's `max-message-size`. */
  messageBytesMax = Number.POSITIVE_INFINITY
  /** The `drain` flag of the receiver's latest flow. */
  isDraining = false
  /** A sender has a message and the credit for it, but the session's window is used up. */
  awaitsWindow = false

  constructor(handle: number, name: string, isReceiver: boolean) {
    this.handle = handle
    this.name = name
    this.isReceiver = isReceiver
  }

  get credit(): number {
    return Math.max(0, (this.limit - this.deliveryCount) | 0)
  }
}

export interface LinkOptions {
  readonly isReceiver: boolean
  readonly address: string
  /** Asks the sender for settled deliveries. */
  readonly isSettled?: boolean
  /** Asks for no durable terminus. On a topic of ActiveMQ that would be a subscription that outlives the link. */
  readonly isTransient?: boolean
  readonly properties?: readonly MapEntry[]
  readonly filter?: MapEntry | undefined
  /** Waits as long as the connection lasts, because a broker in an alarm may not read the request. */
  readonly isPatient?: boolean
}

export interface DeliveryOwner {
  /** The range is valid only during the call. */
  delivered(id: number, isSettled: boolean, buffer: Buffer, start: number, end: number): void
  /** The outcome of the sent deliveries `first` to `last`. */
  settled(first: number, last: number, state: DeliveryState): void
}

interface SessionConnection {
  /** Undefined before the connection has an owner, and once it closes. */
  owner(): DeliveryOwner | undefined
  until(isDone: () => boolean, timeoutMs?: number): Promise<void>
}

/** The broker ended a link, the session or the connection. */
export class Ended extends Error {
  override readonly name = 'Ended'
  readonly condition: string

  constructor(subject: string, error: Value | undefined) {
    const fields = fieldsOf(error, Code.error)
    const condition = fields?.text(0) ?? ''
    super(fields === undefined ? `the broker closed the ${subject}` : `${condition}: ${fields.text(1) ?? subject}`)
    this.condition = condition
  }
}

export class ClientSession {
  readonly #name: string
  readonly #frames: Amqp10FrameWriter
  readonly #connection: SessionConnection
  readonly #transfer = new Transfer()
  readonly #disposition = new Disposition()
  readonly #flow = new Flow()
  /** By handle. */
  readonly #links = new Map<number, ClientLink>()
  readonly #session = { nextIncomingId: 0, incomingWindow: WINDOW, nextOutgoingId: 0, outgoingWindow: WINDOW }
  /** The start of a message that spans frames. */
  #partialMessage: { readonly id: number; readonly bytes: ByteWriter; isSettled: boolean } | undefined
  /** The transfer id at which the broker's window is used up. */
  #windowEnd = 0
  #nextDeliveryId = 0
  #attached = 0
  /** The links for which the broker has asked for a flow, with `drain` or `echo`. Undefined stands for the session. */
  readonly #owedFlows = new Set<ClientLink | undefined>()

  constructor(name: string, frames: Amqp10FrameWriter, connection: SessionConnection) {
    this.#name = name
    this.#frames = frames
    this.#connection = connection
  }

  /** The memory of a message that has arrived in part. */
  get heldBytes(): number {
    return this.#partialMessage?.bytes.buffer.length ?? 0
  }

  /** The id that the next sent delivery gets. It does not wrap. */
  get nextDeliveryId(): number {
    return this.#nextDeliveryId
  }

  async attach(options: LinkOptions): Promise<ClientLink> {
    const { isReceiver, address, isSettled = false, isTransient, properties, filter, isPatient } = options
    let handle = 0
    while (this.#links.has(handle)) handle += 1
    this.#attached += 1
    const link = new ClientLink(
      handle,
      `${this.#name} ${isReceiver ? 'receiver' : 'sender'} ${this.#attached}`,
      isReceiver,
    )
    this.#links.set(handle, link)
    const node: (Value | undefined)[] = [stringValue(address), uint(isTransient === true ? 0 : DURABLE)]
    if (filter !== undefined) node.push(...Array(FILTER_FIELD - node.length), { type: 'map', value: [filter] })
    this.#frames.performative(0, Code.attach, [
      stringValue(link.name),
      uint(handle),
      boolean(isReceiver),
      { type: 'ubyte', value: isSettled ? 1 : 0 },
      { type: 'ubyte', value: 0 },
      described(Code.source, isReceiver ? node : []),
      described(Code.target, isReceiver ? [] : node),
      ...[undefined, undefined, isReceiver ? undefined : uint(0), undefined, undefined, undefined],
      properties && { type: 'map', value: properties },
    ])
    await this.#connection.until(() => link.state === 'attached', isPatient === true ? undefined : CALL_MS)
    return link
  }

  /** The broker requeues the link's unsettled deliveries. */
  async detach(link: ClientLink): Promise<void> {
    link.state = 'detaching'
    this.#frames.performative(0, Code.detach, [uint(link.handle), boolean(true)])
    await this.#connection.until(() => link.state === 'detached')
  }

  /** Sets a receiver's credit. With `isDraining`, the broker gives up the credit for which it has no messages. */
  grant(link: ClientLink, credit: number, isDraining = false): void {
    link.limit = (link.deliveryCount + credit) >>> 0
    link.isDraining = isDraining
    this.#frames.flow(0, this.#session, link)
  }

  /**
   * Sends the flows that the broker has asked for. A drained sender gives up its credit (AMQP 1.0 §2.6.7). Returns false
   * if it has written nothing.
   */
  answerFlows(): boolean {
    const owedCount = this.#owedFlows.size
    for (const link of this.#owedFlows) {
      const isDrained = link?.isReceiver === false && link.isDraining
      if (isDrained && link.awaitsWindow) continue
      this.#owedFlows.delete(link)
      if (isDrained) link.deliveryCount = (link.deliveryCount + link.credit) >>> 0
      if (link === undefined || link.state === 'attached') this.#frames.flow(0, this.#session, link)
    }
    return this.#owedFlows.size < owedCount
  }

  /** Resolves when the broker has processed everything that was sent for a receiver without credit. */
  echo(link: ClientLink): Promise<void> {
    const { nextIncomingId, nextOutgoingId } = this.#session
    const { echoes } = link
    const numbers = [nextIncomingId, WINDOW, nextOutgoingId, WINDOW, link.handle, link.deliveryCount, 0]
    this.#frames.performative(0, Code.flow, [
      ...numbers.map((one) => uint(one >>> 0)),
      undefined,
      undefined,
      boolean(true),
    ])
    return this.#connection.until(() => link.echoes > echoes)
  }

  /** Settles received deliveries with an outcome that has no fields. */
  settle(first: number, last: number, outcome: number): void {
    this.#frames.disposition(0, true, first, last, outcome)
  }

  /**
   * Writes as much of a message as the link's credit and the session's window allow, from `at` on. Returns the offset of
   * the rest, which is `end` if the message is complete.
   */
  send(link: ClientLink, buffer: Buffer, start: number, at: number, end: number): number {
    const session = this.#session
    let next = at
    while (next < end && ((this.#windowEnd - session.nextOutgoingId) | 0) > 0 && (next > start || link.credit > 0)) {
      if (next === start) link.deliveryCount = (link.deliveryCount + 1) >>> 0
      next = this.#frames.transfer(0, link.handle, this.#nextDeliveryId, false, buffer, next, end)
      session.nextOutgoingId = (session.nextOutgoingId + 1) >>> 0
    }
    if (next === end) this.#nextDeliveryId += 1
    link.awaitsWindow = next < end && (next > start || link.credit > 0)
    return next
  }

  begun(begin: ReturnType<typeof readBegin>): void {
    this.#session.nextIncomingId = begin.nextOutgoingId
    this.#windowEnd = Math.min(begin.incomingWindow, WINDOW)
  }

  /** Returns false, and leaves the frame unread, unless it concerns a link or a delivery. */
  receive(code: number, reader: Reader): boolean {
    if (code === Code.transfer) this.#transferred(this.#transfer.read(reader), reader)
    else if (code === Code.flow) this.#flowed(this.#flow.read(reader))
    else if (code === Code.disposition) {
      const { isFromReceiver, first, last, isSettled, state } = this.#disposition.read(reader)
      if (isFromReceiver && (isSettled || state.outcome !== ABSENT))
        this.#connection.owner()?.settled(first, last, state)
    } else if (code === Code.attach) this.#attachAnswered(readFields(reader))
    else if (code === Code.detach) this.#detachAnswered(readFields(reader))
    else return false
    return true
  }

  #attachAnswered(fields: Fields): void {
    const link = [...this.#links.values()].find(({ name }) => name === fields.text(0))
    if (link?.state !== 'attaching') throw new Error('attach of an unknown link')
    link.remoteHandle = fields.number(1) ?? ABSENT
    if (link.isReceiver) link.deliveryCount = link.limit = fields.number(9) ?? 0
    link.messageBytesMax = fields.number(MESSAGE_SIZE_FIELD) || Number.POSITIVE_INFINITY
    const filters = fieldsOf(fields.value(5), Code.source)?.value(FILTER_FIELD)
    link.isFiltered = filters?.type === 'map' && filters.value.length > 0
    link.offersExpressions = fields.symbols(OFFERED_FIELD).includes('AMQP_FILTEX_PROP_V1_0')
    // Without its terminus the link is refused, and a detach with the reason follows.
    if (fields.value(link.isReceiver ? 5 : 6) !== undefined) link.state = 'attached'
  }

  #detachAnswered(fields: Fields): void {
    const link = this.#linkOf(fields.number(0) ?? ABSENT)
    if (link?.state !== 'detaching') throw new Ended('link', fields.value(2))
    link.state = 'detached'
    this.#links.delete(link.handle)
  }

  #flowed({ nextIncomingId, incomingWindow, handle, deliveryCount, linkCredit, isDrain, isEcho }: Flow): void {
    this.#windowEnd = (Math.max(0, nextIncomingId) + Math.min(incomingWindow, WINDOW)) >>> 0
    const link = handle === ABSENT ? undefined : this.#linkOf(handle)
    if (isEcho) this.#owedFlows.add(link)
    if (link === undefined) return
    if (!isDrain) link.echoes += 1
    if (!link.isReceiver) {
      link.isDraining = isDrain
      if (isDrain) this.#owedFlows.add(link)
      if (linkCredit !== ABSENT) link.limit = (Math.max(0, deliveryCount) + Math.min(linkCredit, WINDOW)) >>> 0
    } else if (deliveryCount !== ABSENT && ((deliveryCount - link.deliveryCount) | 0) > 0)
      link.deliveryCount = deliveryCount
  }

  #transferred({ handle, deliveryId, isSettled, hasMore, isAborted }: Transfer, reader: Reader): void {
    const { buffer, position, end } = reader
    const link = this.#linkOf(handle)
    if (link?.isReceiver !== true) throw new Error('transfer on an unknown link')
    this.#session.nextIncomingId = (this.#session.nextIncomingId + 1) >>> 0
    let partial = this.#partialMessage
    if (partial === undefined && deliveryId === ABSENT) throw new Error('transfer without a delivery id')
    if (hasMore || partial !== undefined) {
      partial ??= { id: deliveryId, bytes: new ByteWriter(), isSettled }
      partial.isSettled ||= isSettled
      partial.bytes.range(buffer, position, end)
      if (partial.bytes.length > MESSAGE_BYTES_MAX) throw new Error(`a message exceeds ${MESSAGE_BYTES_MAX} bytes`)
    }
    this.#partialMessage = hasMore && !isAborted ? partial : undefined
    if (this.#partialMessage !== undefined) return
    link.deliveryCount = (link.deliveryCount + 1) >>> 0
    if (isAborted) return
    if (partial === undefined) this.#connection.owner()?.delivered(deliveryId, isSettled, buffer, position, end)
    else
      this.#connection.owner()?.delivered(partial.id, partial.isSettled, partial.bytes.buffer, 0, partial.bytes.length)
  }

  #linkOf(remoteHandle: number): ClientLink | undefined {
    const same = this.#links.get(remoteHandle)
    if (same?.remoteHandle === remoteHandle) return same
    return [...this.#links.values()].find((link) => link.remoteHandle === remoteHandle)
  }
}
