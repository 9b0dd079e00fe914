// The broker's side of one AMQP 0-9-1 connection, with only as much of the protocol as the benchmark's clients need:
// one channel, one queue, fixed replies, and messages with one body frame. It validates nothing and discards acks.
import * as codec from '@warren/codec'
import { ByteWriter, FRAME_HEAD_BYTES, FRAME_OVERHEAD_BYTES, type Method, readU32 } from '@warren/codec'
import { append, type Wire } from './wire.ts'

const CHANNEL = 1
/** A longer run of publishes is split, so that little of it is left over when a peer's read ends inside it. */
const RUN_BYTES_MAX = 65_536
/** In a basic.publish frame to the default exchange. In basic.consume, the queue's name begins one byte earlier. */
const ROUTING_KEY_OFFSET = 14

const START = frameOf(0, {
  kind: 'connection.start',
  versionMajor: 0,
  versionMinor: 9,
  serverProperties: [],
  mechanisms: 'PLAIN',
  locales: 'en_US',
})
const REPLIES = new Map<number, Buffer>([
  [codec.CONNECTION_START_OK, frameOf(0, { kind: 'connection.tune', channelMax: 1, frameMax: 131_072, heartbeat: 0 })],
  [codec.CONNECTION_OPEN, frameOf(0, { kind: 'connection.open-ok' })],
  [codec.CONNECTION_CLOSE, frameOf(0, { kind: 'connection.close-ok' })],
  [codec.CHANNEL_OPEN, frameOf(CHANNEL, { kind: 'channel.open-ok' })],
  [codec.QUEUE_DECLARE, frameOf(CHANNEL, { kind: 'queue.declare-ok', queue: '', messageCount: 0, consumerCount: 0 })],
  [codec.QUEUE_DELETE, frameOf(CHANNEL, { kind: 'queue.delete-ok', messageCount: 0 })],
  [codec.CONFIRM_SELECT, frameOf(CHANNEL, { kind: 'confirm.select-ok' })],
  [codec.BASIC_QOS, frameOf(CHANNEL, { kind: 'basic.qos-ok' })],
  [codec.BASIC_CONSUME, frameOf(CHANNEL, { kind: 'basic.consume-ok', consumerTag: '' })],
])
const DELIVER_PREFIX = codec.deliverPrefix(CHANNEL, '')

/** Receives `count` publishes to one queue, as the frames that the client sent. */
export type Publish = (queue: number, count: number, input: Buffer, start: number, end: number) => void

/** The latest publisher and consumer of each queue on this node. */
export const publishers = new Map<number, AmqpClient>()
export const consumers = new Map<number, AmqpClient>()

export class AmqpClient {
  readonly #wire: Wire
  readonly #publish: Publish
  #hasStarted = false
  #queue = -1
  /** The last tag that was confirmed or delivered. A client either publishes or consumes. */
  #tag = 0

  constructor(wire: Wire, publish: Publish) {
    this.#wire = wire
    this.#publish = publish
  }

  read(input: Buffer, start: number, end: number): number {
    let at = start
    if (!this.#hasStarted) {
      if (end - start < codec.PROTOCOL_HEADER.length) return start
      this.#hasStarted = true
      this.#wire.output().bytes(START)
      at += codec.PROTOCOL_HEADER.length
    }
    for (let next = frameEnd(input, at, end); next <= end; next = frameEnd(input, at, end)) {
      const method = readU32(input, at + FRAME_HEAD_BYTES)
      if (method === codec.BASIC_PUBLISH) next = this.#readPublishes(input, at, end)
      else if (method !== codec.BASIC_ACK) this.#reply(method, input, at)
      if (next === at) break
      at = next
    }
    return at
  }

  confirm(count: number): void {
    const output = this.#wire.output()
    const at = output.reserve(codec.SETTLEMENT_FRAME_BYTES)
    this.#tag += count
    codec.writeAck(output.buffer, at, CHANNEL, this.#tag, true)
  }

  /** Delivers the publishes between `start` and `end` at once, whatever the prefetch. */
  deliver(input: Buffer, start: number, end: number): void {
    const output = this.#wire.output()
    for (let at = start; at < end; ) {
      const content = codec.publishExchangeOffset(at + FRAME_HEAD_BYTES)
      at = publishEnd(input, at, end)
      const target = output.reserve(codec.deliveryBytes(DELIVER_PREFIX, content, at))
      this.#tag += 1
      codec.writeDelivery(output.buffer, target, DELIVER_PREFIX, this.#tag, false, input, content, at)
    }
  }

  #reply(method: number, input: Buffer, at: number): void {
    if (method === codec.BASIC_CONSUME) {
      this.#queue = queueAt(input, at + ROUTING_KEY_OFFSET - 1)
      consumers.set(this.#queue, this)
    } else if (method === codec.CONNECTION_CLOSE) {
      for (const clients of [publishers, consumers]) if (clients.get(this.#queue) === this) clients.delete(this.#queue)
    }
    const reply = REPLIES.get(method)
    if (reply !== undefined) append(this.#wire.output(), reply, 0, reply.length)
  }

  /** Passes consecutive complete publishes on as one run, and returns its end. */
  #readPublishes(input: Buffer, start: number, end: number): number {
    if (this.#queue < 0) {
      this.#queue = queueAt(input, start + ROUTING_KEY_OFFSET)
      publishers.set(this.#queue, this)
    }
    let at = start
    let count = 0
    while (at - start < RUN_BYTES_MAX) {
      const next = publishEnd(input, at, end)
      if (next > end || readU32(input, at + FRAME_HEAD_BYTES) !== codec.BASIC_PUBLISH) break
      at = next
      count += 1
    }
    if (count > 0) this.#publish(this.#queue, count, input, start, at)
    return at
  }
}

/** Beyond `end` if the frame is incomplete. */
function frameEnd(input: Buffer, at: number, end: number): number {
  return at + FRAME_HEAD_BYTES > end ? end + 1 : at + FRAME_OVERHEAD_BYTES + readU32(input, at + 3)
}

/** A publish is a method, a header and a body frame. */
function publishEnd(input: Buffer, at: number, end: number): number {
  return frameEnd(input, frameEnd(input, frameEnd(input, at, end), end), end)
}

/** warren-perf numbers several queues from 1. A single queue has no number. */
function queueAt(input: Buffer, at: number): number {
  const name = input.toString('latin1', at + 1, at + 1 + input.readUInt8(at))
  return Number(/\d+$/.exec(name)?.[0] ?? 1) - 1
}

function frameOf(channel: number, method: Method): Buffer {
  const writer = new ByteWriter()
  codec.encodeMethodFrame(method, channel, writer)
  return writer.toBuffer()
}
