/**
 * Reads each message of a RabbitMQ 4 queue in the protocol that keeps all of it. Neither protocol does so for every
 * message: AMQP 0-9-1 loses fields of AMQP 1.0, AMQP 1.0 loses headers that are tables or arrays, and only the AMQP 1.0
 * form shows which of the two a message needs.
 *
 * INSPECT-1 A batch is read over AMQP 1.0. The messages that are certainly of that protocol stay unsettled. The others
 * are returned to the head of the queue and fetched again with basic.get. The carrier receives all in the queue's
 * order.
 * INSPECT-2 Another consumer may take a returned message, so that basic.get fetches one that was not inspected. Such a
 * message is requeued at the end of the batch, unless `BATCHES_WITHOUT_PROGRESS_MAX` batches in a row have moved
 * nothing else.
 * INSPECT-3 A message is returned only if its delivery limit leaves room. Otherwise it is moved as it was read.
 * INSPECT-4 A quorum queue puts a returned message behind those that it has taken back before, for example after a
 * failure. While it has such messages, they are inspected one at a time until the first comes round again, and then
 * fetched. A message that RabbitMQ cannot convert to AMQP 1.0 is fetched in the same way.
 * INSPECT-5 A fetched message is found by its body, which others may share. Its inspected form replaces it only if the
 * address and properties agree too, because the acknowledgement removes the fetched one.
 */
import { Code } from '@warren/amqp10'
import { bytesEnd, bytesStart, Sections } from '@warren/amqp10-codec'
import {
  type BasicProperties,
  FRAME_HEAD_BYTES,
  FRAME_OVERHEAD_BYTES,
  fieldInteger,
  PropertyEditor,
  readU32,
  tableLookup,
} from '@warren/codec'
import { errorMessage } from '@warren/kernel'
import type { Source } from '../carrying/ends.ts'
import type { Amqp10ClientConnection } from '../client/amqp10-connection.ts'
import type { ClientLink, LinkOptions } from '../client/amqp10-session.ts'
import { type Consumers, PASSIVE } from '../client/channel-calls.ts'
import type { ClientConnection } from '../client/client-connection.ts'
import type { ConnectionOwner } from '../client/frame-reader.ts'
import { DeliveryReporter, deliveryCountOf, mayBeRedelivered, UnsettledIds } from './deliveries.ts'
import { convertsTo, inPublishedOrder, isCertainlyAmqp10, wasAmqp10 } from './message-origin.ts'
import type { Rotation } from './rotation.ts'

interface InspectionOptions extends Omit<LinkOptions, 'isReceiver'> {
  readonly queue: string
  /** Undefined for a classic queue. */
  readonly deliveryLimit: number | undefined
  readonly rotation: Rotation
}

interface Inspected {
  readonly id: number
  readonly bytes: Buffer
  readonly deliveryCount: number
  /** Undefined unless the message is returned and fetched again. */
  readonly returned: Sections | undefined
}

const BATCH_MAX = 256
/** The size that batches aim at, going by the largest message of the previous one. */
const BATCH_BYTES = 1_048_576
/** The rest of a batch that exceeds this is returned and read again in the next, or moved at once (INSPECT-3). */
const BATCH_BYTES_MAX = 32 * 1_048_576
/** RabbitMQ decodes a body of the type `amqp-1.0`, so such a message never matches its inspection. */
const BATCHES_WITHOUT_PROGRESS_MAX = 8
/** A returned message must still survive a failure or two. */
export const SPARE_DELIVERIES = 2
const FLAGS_OFFSET = FRAME_HEAD_BYTES + 12

export class InspectingSource implements Source, Consumers {
  isRedelivered = false
  original: Sections | undefined
  /** The AMQP 1.0 form of the current delivery, if its AMQP 0-9-1 form is moved. */
  #inspection: Sections | undefined
  readonly #amqp10: Amqp10ClientConnection
  readonly #basic: ClientConnection
  readonly #options: InspectionOptions
  readonly #reporter = new DeliveryReporter()
  /** Delivery ids of AMQP 1.0, and delivery tags of AMQP 0-9-1 as negative numbers. */
  readonly #unsettled = new UnsettledIds()
  /** Passes the fields of the reporter on before the carrier reads them. */
  #owner: ConnectionOwner | undefined
  #consumerTag = ''
  /** 0 while the link is being stopped. */
  #prefetch = 0
  #reading: Promise<void> | undefined
  #batch: Inspected[] = []
  #batchBytes = 0
  #largestBytes = 1
  /** The ids of the deliveries beyond `BATCH_BYTES_MAX`. */
  #excess: number[] = []
  /** The delivery tags to requeue (INSPECT-2). */
  readonly #strays: number[] = []
  /** Batches with strays since the last reported message. */
  #batchesWithoutProgress = 0
  #pendingGets = 0
  /** What the source is waiting for. */
  #step: 'idle' | 'first' | 'batch' = 'idle'

  constructor(amqp10: Amqp10ClientConnection, basic: ClientConnection, options: InspectionOptions) {
    this.#amqp10 = amqp10
    this.#basic = basic
    this.#options = options
  }

  get wasInterrupted(): boolean {
    return this.#amqp10.wasInterrupted || this.#basic.wasInterrupted
  }

  get isHolding(): boolean {
    return this.#step === 'batch' || this.#batch.length > 0
  }

  get heldBytes(): number {
    return this.#batchBytes + this.#options.rotation.heldBytes + this.#amqp10.session.heldBytes + this.#basic.heldBytes
  }

  listen(owner: ConnectionOwner): void {
    const nothing = (): void => undefined
    this.#owner = {
      ...owner,
      delivered: (tag, buffer, addressStart, addressEnd, header, end) => {
        this.isRedelivered = this.#reporter.isRedelivered
        this.original = this.#reporter.original
        this.#inspection = undefined
        owner.delivered(tag, buffer, addressStart, addressEnd, header, end)
      },
    }

    this.#amqp10.listen({
      delivered: (id, _isSettled, buffer, start, end) => this.#inspect(id, buffer, start, end),
      settled: nothing,
      turnEnded: () => owner.turnEnded(),
      drained: nothing,
      lost: (reason) => {
        // INSPECT-4. RabbitMQ closes the connection at a message that it cannot convert.
        const { wasInterrupted, wasRefused } = this.#amqp10
        if (this.#step === 'first' && wasInterrupted && wasRefused) this.#options.rotation.failed()
        owner.lost(reason)
      },
    })

    this.#basic.listen({
      ...owner,
      delivered: (basicTag, buffer, addressStart, addressEnd, header, end) => {
        this.#pendingGets -= 1
        const movesFetchedForm = this.#match(basicTag, buffer, buffer.subarray(addressStart, addressEnd), header, end)
        if (!movesFetchedForm) return

        this.#batchesWithoutProgress = 0
        this.original = undefined
        owner.delivered(this.#unsettled.add(-basicTag), buffer, addressStart, addressEnd, header, end)
      },
      foundEmpty: () => {
        this.#options.rotation.end()
        this.#pendingGets -= 1
      },
      turnEnded: () => {
        owner.turnEnded()
        this.#amqp10.wake()
      },
    })
  }

  /** Undoes what RabbitMQ does to the headers of the current delivery: it sorts them, and counts the inspection. */
  readonly restore = (properties: BasicProperties): BasicProperties => {
    const { headers } = properties
    if (headers === undefined) return properties
    const own = headers.filter(({ name }) => name !== 'x-delivery-count')
    const restored = this.#inspection === undefined ? own : inPublishedOrder(own, this.#inspection)
    const isSame = restored.length === headers.length && restored.every((field, at) => field === headers[at])
    return isSame ? properties : { ...properties, headers: restored }
  }

  async consume(consumerTag: string, prefetch: number): Promise<void> {
    this.#consumerTag = consumerTag
    this.#prefetch = prefetch || Number.POSITIVE_INFINITY
    this.#amqp10.wake()
    if (this.#reading !== undefined) return

    const link = await this.#amqp10.session.attach({ ...this.#options, isReceiver: true })
    this.#reading = this.#read(link).catch((error: unknown) => this.#owner?.lost(errorMessage(error)))
  }

  async cancel(consumerTag: string): Promise<void> {
    if (consumerTag !== this.#consumerTag) return
    this.#prefetch = 0
    this.#amqp10.wake()
    await this.#reading
    this.#reading = undefined
  }

  settle(tag: number, multiple: boolean, positive: boolean): void {
    this.#unsettled.take(tag, multiple, (first, last) => {
      for (let id = first; id <= Math.min(last, -1); id += 1) this.#basic.settle(-id, false, positive)
      if (last >= 0) this.#amqp10.session.settle(Math.max(0, first), last, positive ? Code.accepted : Code.modified)
    })
  }

  flush(): void {
    this.#basic.flush()
    this.#amqp10.flush()
    this.#amqp10.wake()
  }

  pause(): void {
    this.#basic.pause()
    this.#amqp10.pause()
  }

  resume(): void {
    this.#basic.resume()
    this.#amqp10.resume()
  }

  /** Reads batches until the consumer is cancelled. */
  async #read(link: ClientLink): Promise<void> {
    const amqp10 = this.#amqp10
    let size = 1
    while (true) {
      await amqp10.until(() => this.#isStopping || this.#capacity >= Math.min(size, this.#prefetch))
      if (this.#isStopping) break

      if (this.#options.rotation.isComplete) {
        // INSPECT-4. The inspected messages have come round to the head of the queue, and are fetched singly.
        this.#step = 'batch'
        await this.#finishBatch(1)
      } else size = await this.#readBatch(link, size)
      this.#step = 'idle'
    }

    await amqp10.until(() => this.#unsettled.size === 0)
    await amqp10.session.detach(link)
  }

  get #isStopping(): boolean {
    return this.#prefetch === 0
  }

  /** The number of further deliveries that the prefetch count allows. */
  get #capacity(): number {
    return this.#prefetch - this.#unsettled.size
  }

  /** Inspects and reports up to `size` messages. Resolves to the size of the next batch. */
  async #readBatch(link: ClientLink, size: number): Promise<number> {
    const amqp10 = this.#amqp10

    // An empty queue is awaited with a credit of one. The first message shows whether the queue is rotating.
    this.#step = 'first'
    amqp10.session.grant(link, 1)
    await amqp10.until(() => link.credit === 0 || this.#isStopping)

    // The link is drained, so the batch ends when the queue is empty. That also takes back an unused first credit.
    this.#step = 'batch'
    const hasFirst = link.credit === 0
    const batchSize = this.#isRotating() ? 1 : Math.min(size, this.#capacity)
    const credit = hasFirst ? batchSize - 1 : 1
    if (credit > 0) amqp10.session.grant(link, credit, true)
    await amqp10.until(() => link.credit === 0)

    const isRotating = this.#isRotating()
    const fittingSize = Math.floor(BATCH_BYTES / this.#largestBytes)
    const nextSize = isRotating ? 1 : Math.max(1, Math.min(2 * size, BATCH_MAX, fittingSize))

    // INSPECT-1 fetches the returned messages at once, and INSPECT-4 when they have come round.
    const returned = await this.#giveBack(link)
    if (isRotating) for (const sections of returned) this.#options.rotation.returned(sections)
    await this.#finishBatch(isRotating ? 0 : returned.length)
    return nextSize
  }

  /** INSPECT-4. A first delivery at the head of a quorum queue shows that the queue has no returned messages. */
  #isRotating(): boolean {
    const { rotation, deliveryLimit } = this.#options
    return rotation.isActive || (deliveryLimit !== undefined && (this.#batch[0]?.deliveryCount ?? 0) > 0)
  }

  #inspect(id: number, buffer: Buffer, start: number, end: number): void {
    const sections = new Sections()
    const bytes = Buffer.from(buffer.subarray(start, end))
    const isMessage = sections.scan(bytes, 0, bytes.length)
    const deliveryCount = isMessage ? deliveryCountOf(sections) : 0
    const mayReturn = isMessage && this.#mayReturn(deliveryCount)
    this.#largestBytes = Math.max(this.#largestBytes, bytes.length)

    if (this.#batchBytes <= BATCH_BYTES_MAX) {
      const needsFetch = mayReturn && !isCertainlyAmqp10(sections)
      this.#batchBytes += bytes.length
      this.#batch.push({ id, bytes, deliveryCount, returned: needsFetch ? sections : undefined })
    } else if (mayReturn) this.#excess.push(id)
    else {
      // INSPECT-3. The message can neither be held nor returned. It follows those that are ready to be reported.
      const firstReturned = this.#batch.findIndex((one) => one.returned !== undefined)
      this.#reportUpTo(firstReturned < 0 ? this.#batch.length : firstReturned)
      this.#report(id, bytes)
    }
  }

  /** Whether the delivery limit allows another return. */
  #mayReturn(deliveryCount: number): boolean {
    return deliveryCount + SPARE_DELIVERIES <= (this.#options.deliveryLimit ?? Number.POSITIVE_INFINITY)
  }

  /** Resolves to the messages to fetch, once the queue has them again. */
  async #giveBack(link: ClientLink): Promise<readonly Sections[]> {
    const returned = this.#batch.filter((one) => one.returned !== undefined)
    const ids = [...returned.map(({ id }) => id), ...this.#excess]
    // A quorum queue without a delivery limit would move a released message to its tail.
    for (const id of ids) this.#amqp10.session.settle(id, id, Code.modified)
    if (ids.length > 0) await this.#amqp10.session.echo(link)
    return returned.flatMap((one) => one.returned ?? [])
  }

  async #finishBatch(gets: number): Promise<void> {
    this.#pendingGets += gets
    this.#basic.get(this.#options.queue, gets)
    await this.#amqp10.until(() => this.#pendingGets <= 0)

    // INSPECT-1. The messages behind the last fetched one are reported now.
    this.#reportUpTo(this.#batch.length)
    this.#batchBytes = 0
    this.#largestBytes = 1
    this.#excess = []
    this.#owner?.turnEnded()

    // Another consumer may have taken a returned message, so that basic.get fetched one that was not inspected.
    const strays = this.#strays.splice(0)
    if (strays.length > 0) this.#batchesWithoutProgress += 1
    for (const tag of strays) this.#basic.settle(tag, false, false)
    this.flush()
    // The requeued messages must be back before the next batch is read.
    if (strays.length > 0) await this.#basic.call({ ...PASSIVE, queue: this.#options.queue }, 'queue.declare-ok')
  }

  /** Removes the first messages of the batch. Those that were returned have gone to another consumer. */
  #reportUpTo(count: number): void {
    for (const { id, bytes, returned } of this.#batch.splice(0, count))
      if (returned === undefined) this.#report(id, bytes)
  }

  #report(id: number, bytes: Buffer): void {
    this.#batchesWithoutProgress = 0
    if (this.#owner !== undefined) this.#reporter.message(this.#owner, this.#unsettled.add(id), bytes, 0, bytes.length)
  }

  /** Finds the inspection of a fetched message. Returns whether its AMQP 0-9-1 form is to be moved. */
  #match(basicTag: number, buffer: Buffer, address: Buffer, header: number, end: number): boolean {
    const body = header + FRAME_OVERHEAD_BYTES + readU32(buffer, header + 3)
    const properties = new PropertyEditor(buffer, header + FLAGS_OFFSET, body - 1).original
    const isReturned = this.#basic.isRedelivered

    const { rotation } = this.#options
    const found = rotation.isActive ? rotation.fetched(buffer, body, end, isReturned) : this.#find(buffer, body, end)
    const sections = found?.sections
    this.#inspection = sections
    this.isRedelivered = sections === undefined ? isReturned : mayBeRedelivered(sections)

    // INSPECT-2, INSPECT-3. A message that was not inspected goes back, to be read with a later batch.
    const isStray = found === undefined && this.#batchesWithoutProgress < BATCHES_WITHOUT_PROGRESS_MAX
    if (isStray && this.#mayReturn(basicDeliveryCountOf(properties))) {
      this.#strays.push(basicTag)
      return false
    }

    // INSPECT-5. The inspected form is moved only if it is the original of this very message.
    if (sections === undefined || !wasAmqp10(sections, properties)) return true
    if (!hasBody(sections, buffer, body, end) || !convertsTo(sections, address, properties)) return true
    this.#report(-basicTag, sections.buffer)
    return false
  }

  /** Reports the messages of the batch that precede the one with this body, and removes them and it. */
  #find(buffer: Buffer, body: number, end: number): { readonly sections: Sections | undefined } | undefined {
    if (!this.#basic.isRedelivered) return undefined
    const at = this.#batch.findIndex(({ returned }) => returned !== undefined && hasBody(returned, buffer, body, end))
    if (at < 0) return undefined

    // INSPECT-1. The earlier messages of the batch go first, which keeps the queue's order.
    this.#reportUpTo(at)
    return { sections: this.#batch.shift()?.returned }
  }
}

function basicDeliveryCountOf({ headers = [] }: BasicProperties): number {
  const count = tableLookup(headers, 'x-delivery-count')
  return Number((count && fieldInteger(count)) ?? 0)
}

/** Whether the one data section of the message equals the body frames from `start` to `end`. */
function hasBody(sections: Sections, frames: Buffer, start: number, end: number): boolean {
  const value = sections.sectionValue(sections.body)
  const dataEnd = bytesEnd(sections.buffer, value)
  let at = bytesStart(sections.buffer, value)
  for (let frame = start; frame < end;) {
    const size = readU32(frames, frame + 3)
    const payload = frame + FRAME_HEAD_BYTES
    if (at + size > dataEnd || frames.compare(sections.buffer, at, at + size, payload, payload + size) !== 0)
      return false
    at += size
    frame += size + FRAME_OVERHEAD_BYTES
  }
  return at === dataEnd
}
