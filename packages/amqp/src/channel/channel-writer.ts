/** Writes the frames of one channel straight into the connection's outbox: methods, deliveries, returns and confirms. */
import {
  contentFramesEnd,
  contentFrontEnd,
  deliverPrefix,
  deliveryBytes,
  encodeReturn,
  getOkBytes,
  getOkPrefix,
  type Method,
  ReplyCode,
  SETTLEMENT_FRAME_BYTES,
  writeAck,
  writeDelivery,
  writeGetOk,
  writeNack,
} from '@warren/codec'
import type { ConfirmSink, DeliverySink, GotMessage, Outbox } from '@warren/session'
import { isOneCopy, writeBody } from './body-writer.ts'

/** The connection's output, as negotiated in the handshake. */
export interface FrameOutput {
  readonly outbox: Outbox
  readonly frameBytesMax: number
  /** The client understands basic.cancel from the server. */
  readonly supportsConsumerCancel: boolean
  write(channelNumber: number, method: Method): void
}

export class ChannelWriter implements ConfirmSink {
  readonly #output: FrameOutput
  readonly #outbox: Outbox
  readonly #number: number
  readonly #getOkPrefix: Buffer

  constructor(output: FrameOutput, number: number) {
    this.#output = output
    this.#outbox = output.outbox
    this.#number = number
    this.#getOkPrefix = getOkPrefix(number)
  }

  method(method: Method): void {
    this.#output.write(this.#number, method)
  }

  consumer(consumerTag: string): DeliverySink {
    return new ConsumerWriter(this.#output, this.#number, consumerTag)
  }

  got(message: GotMessage | undefined, tag: number): void {
    if (message === undefined) {
      this.method({ kind: 'basic.get-empty' })
      return
    }
    const { source, contentStart: start, redelivered, remaining, front } = message
    const end = contentFramesEnd(source, message.contentEnd)
    const { outbox, frameBytesMax } = this.#output
    const prefix = this.#getOkPrefix
    const isWhole = front === undefined && isOneCopy(source, start, end, frameBytesMax)
    const head = front ?? source.subarray(start, isWhole ? end : contentFrontEnd(source, start))
    const bytes = getOkBytes(prefix, 0, head.length)
    outbox.reserve(bytes)
    writeGetOk(outbox.buffer, outbox.offset, prefix, tag, redelivered, remaining, head, 0, head.length)
    outbox.advance(bytes)
    if (!isWhole) writeBody(outbox, this.#number, frameBytesMax, source, start, end, true)
  }

  returned(source: Buffer, start: number, contentEnd: number): void {
    const end = contentFramesEnd(source, contentEnd)
    const { outbox, frameBytesMax } = this.#output
    const isWhole = isOneCopy(source, start, end, frameBytesMax)
    const headEnd = isWhole ? end : contentFrontEnd(source, start)
    outbox.append(encodeReturn(this.#number, ReplyCode.noRoute, 'NO_ROUTE', source, start, headEnd))
    if (!isWhole) writeBody(outbox, this.#number, frameBytesMax, source, start, end, outbox.canPin(source))
  }

  confirmed(seqNo: number, isMultiple: boolean): void {
    const outbox = this.#outbox
    outbox.reserve(SETTLEMENT_FRAME_BYTES)
    writeAck(outbox.buffer, outbox.offset, this.#number, seqNo, isMultiple)
    outbox.advance(SETTLEMENT_FRAME_BYTES)
  }

  rejected(seqNo: number): void {
    const outbox = this.#outbox
    outbox.reserve(SETTLEMENT_FRAME_BYTES)
    writeNack(outbox.buffer, outbox.offset, this.#number, seqNo, 0)
    outbox.advance(SETTLEMENT_FRAME_BYTES)
  }
}

class ConsumerWriter implements DeliverySink {
  readonly #output: FrameOutput
  readonly #number: number
  readonly #consumerTag: string
  readonly #prefix: Buffer

  constructor(output: FrameOutput, number: number, consumerTag: string) {
    this.#output = output
    this.#number = number
    this.#consumerTag = consumerTag
    this.#prefix = deliverPrefix(number, consumerTag)
  }

  deliver(tag: number, redelivered: boolean, source: Buffer, start: number, contentEnd: number): void {
    const end = contentFramesEnd(source, contentEnd)
    const { outbox, frameBytesMax } = this.#output
    const prefix = this.#prefix
    const isWhole = isOneCopy(source, start, end, frameBytesMax)
    const headEnd = isWhole ? end : contentFrontEnd(source, start)
    const bytes = deliveryBytes(prefix, start, headEnd)
    outbox.reserve(bytes)
    writeDelivery(outbox.buffer, outbox.offset, prefix, tag, redelivered, source, start, headEnd)
    outbox.advance(bytes)
    if (!isWhole) writeBody(outbox, this.#number, frameBytesMax, source, start, end, true)
  }

  deliverWithFront(tag: number, redelivered: boolean, front: Buffer, source: Buffer, start: number, end: number): void {
    const { outbox, frameBytesMax } = this.#output
    const bytes = deliveryBytes(this.#prefix, 0, front.length)
    outbox.reserve(bytes)
    writeDelivery(outbox.buffer, outbox.offset, this.#prefix, tag, redelivered, front, 0, front.length)
    outbox.advance(bytes)
    writeBody(outbox, this.#number, frameBytesMax, source, start, contentFramesEnd(source, end), true)
  }

  get reportsCancel(): boolean {
    return this.#output.supportsConsumerCancel
  }

  cancelled(): void {
    if (this.reportsCancel)
      this.#output.write(this.#number, { kind: 'basic.cancel', consumerTag: this.#consumerTag, noWait: true })
  }
}
