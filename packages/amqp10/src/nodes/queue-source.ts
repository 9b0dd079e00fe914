/** The source of a link that consumes from a queue or stream. */
import { mapLookup, type Value } from '@warren/amqp10-codec'
import {
  type ByteWriter,
  type FieldTable,
  fieldInteger,
  readAcceptedHeaders,
  readContentHeaders,
  tableLookup,
} from '@warren/codec'
import type { ConsumerSpec, DeliverySink } from '@warren/session'
import type { SplitMessage } from '../deliveries/split-message.ts'
import { ABSENT } from '../frames/delivery-frames.ts'
import { UINT_MAX } from '../frames/performatives.ts'
import type { Link } from '../links/link.ts'
import type { Workspace } from '../links/link-host.ts'
import { type MessageSource, SendingLink } from '../links/sending-link.ts'
import { writeEntry } from './stream-entries.ts'
import type { StreamSelection } from './stream-filters.ts'

/**
 * A link property for this node's own shovels, which have no user name. Each delivery is then one byte for `redelivered`
 * and the stored content, which shows the protocol that the message was published with.
 */
export const STORED_CONTENT = 'warren:stored-content'

const FIRST_DELIVERY = { firstAcquirer: true, deliveryCount: 0 }

interface ConsumeRequest {
  readonly queue: string
  readonly source: Value | undefined
  readonly selection: StreamSelection & Pick<ConsumerSpec, 'binding'>
}

/** Subscribes, and accepts the link. */
export function consume(link: Link, request: ConsumeRequest): void {
  new QueueSource(link, request).subscribe()
}

/** Hot. The result is valid until the next conversion. `failures` is undefined if the queue has not reported them. */
export function toMessage(
  workspace: Workspace,
  redelivered: boolean,
  source: Buffer,
  start: number,
  end: number,
  failures?: number,
  sink?: SplitMessage,
): ByteWriter {
  const message = workspace.emptyMessage()
  const fields = redelivered
    ? { firstAcquirer: false, deliveryCount: failures ?? Math.max(1, deliveryCountOf(source, start)) }
    : FIRST_DELIVERY
  workspace.toMessage.convert(source, start, end, message, fields, sink)
  return message
}

class QueueSource implements MessageSource, DeliverySink {
  readonly queue: string
  readonly #link: Link
  readonly #sender: SendingLink
  readonly #request: ConsumeRequest
  readonly #consumerTag: string
  /** A message that exceeds the link's size limit must stay in its queue, so such a link always acknowledges. */
  readonly #noAck: boolean
  readonly #sendsStored: boolean

  constructor(link: Link, request: ConsumeRequest) {
    this.queue = request.queue
    this.#link = link
    this.#sender = new SendingLink(link, this)
    this.#request = request
    this.#consumerTag = String(link.handle)
    this.#noAck = this.#sender.sendsSettled && link.attach.messageBytesMax === 0
    this.#sendsStored =
      link.host.connection.session.user === '' && mapLookup(link.attach.properties, STORED_CONTENT) !== undefined
  }

  subscribe(): void {
    const link = this.#link
    const { channel, unsettled } = link.host
    const { queue, source, selection } = this.#request
    const consumerTag = this.#consumerTag
    const table = [...priorityOf(link.attach.properties), ...selection.arguments]
    const spec = {
      ...selection,
      queue,
      consumerTag,
      noAck: this.#noAck,
      exclusive: false,
      arguments: table,
      usesCredit: true,
    }
    channel.subscribe(spec, this, () => {
      link.onRelease(() => channel.setCredit(consumerTag, 0))
      link.onEnd((done) => {
        // The next single active consumer starts with the cancel, and must receive the requeued messages first.
        unsettled.requeue(link.handle, link.blame)
        channel.cancel(consumerTag, done)
      })
      link.accept(source, this.#sender)
    })
  }

  setCredit(credit: number, drained: (() => void) | undefined): void {
    this.#link.host.channel.setCredit(this.#consumerTag, credit, drained)
  }

  /** Hot. */
  deliver(
    tag: number,
    redelivered: boolean,
    source: Buffer,
    start: number,
    end: number,
    _ttlMs: number,
    failures?: number,
  ): void {
    const { workspace } = this.#link.host.connection
    if (this.#sendsStored) {
      const stored = workspace.emptyMessage()
      stored.u8(redelivered ? 1 : 0)
      stored.range(source, start, end)
      this.#send(tag, stored)
      return
    }
    const split = workspace.splitIfLarge(end - start, source)
    const message = toMessage(workspace, redelivered, source, start, end, failures, split)
    this.#send(tag, split?.end() ?? message)
  }

  /** Hot. The stream has checked that the entry is a message. */
  deliverEntry(tag: number, redelivered: boolean, source: Buffer, start: number, end: number, offset: number): void {
    const { workspace } = this.#link.host.connection
    const split = workspace.splitIfLarge(end - start, undefined)
    const message = workspace.emptyMessage()
    workspace.entry.scan(source, start, end)
    writeEntry(workspace.entry, offset, !redelivered, message, split)
    this.#send(tag, split?.end() ?? message)
  }

  cancelled(): void {
    this.#link.detach({
      condition: 'resource-deleted',
      description: `queue '${this.queue}' was deleted or is unavailable`,
    })
  }

  #send(tag: number, message: ByteWriter | SplitMessage): void {
    const sender = this.#sender
    const id = sender.send(message, sender.sendsSettled)
    if (this.#noAck) return
    if (id === ABSENT || sender.sendsSettled) this.#settleLater(tag, id === ABSENT ? 'return' : 'ack')
    else this.#link.host.unsettled.add(id, tag, sender.handle)
  }

  #settleLater(tag: number, outcome: 'return' | 'ack'): void {
    const { host } = this.#link
    host.tasks.add(() => host.isChannelOpen && host.channel.settle(tag, false, outcome))
  }
}

function priorityOf(properties: Value | undefined): FieldTable {
  const priority = mapLookup(properties, 'rabbitmq:priority')
  const value = priority !== undefined && 'value' in priority ? priority.value : undefined
  if (typeof value !== 'number' || (value | 0) !== value) return [] // RabbitMQ also ignores a priority that is no int.
  return [{ name: 'x-priority', value: { type: 'signedint', value } }]
}

function deliveryCountOf(source: Buffer, start: number): number {
  const headers = readContentHeaders(source, start, readAcceptedHeaders)
  const count = headers.ok ? tableLookup(headers.value, 'x-delivery-count') : undefined
  return Math.min(Number((count && fieldInteger(count)) ?? 0), UINT_MAX)
}
