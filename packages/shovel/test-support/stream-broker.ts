/** An AMQP 0-9-1 broker on virtual time, with one stream and one destination. A message's body is its number. */
import {
  ByteWriter,
  decodeMethod,
  encodeBodyFrames,
  encodeContentHeader,
  encodeMethodFrame,
  type FieldValue,
  FRAME_BODY,
  FRAME_HEAD_BYTES,
  FRAME_METHOD,
  FRAME_OVERHEAD_BYTES,
  type Method,
  PROTOCOL_HEADER,
  tableLookup,
} from '@warren/codec'
import type { ManualTime } from '@warren/fakes'
import { assert, type Random } from '@warren/kernel'
import type { ByteStream, Dialer, StreamOwner } from '../src/client/byte-stream.ts'
import { STREAM_OFFSET } from '../src/client/channel-calls.ts'
import { CARRYING } from '../src/client/client-connection.ts'

export class StreamBroker implements Dialer {
  /** An entry's offset is its index plus `firstOffset`. */
  readonly stream: { readonly id: number; readonly timeMs: number }[] = []
  /** The messages that the destination has accepted. */
  readonly arrived = new Set<number>()
  readonly connections = new Set<Connection>()
  readonly time: ManualTime
  readonly random: Random
  readonly firstOffset: number
  /** While true, the destination nacks one publish in three. */
  isNacking = false

  constructor(time: ManualTime, random: Random, firstOffset = 0) {
    this.firstOffset = firstOffset
    this.time = time
    this.random = random
  }

  dial(_: unknown, owner: StreamOwner): ByteStream {
    return new Connection(this, owner)
  }

  append(id: number): void {
    this.stream.push({ id, timeMs: this.time.wallMs() })
    for (const connection of this.connections) connection.deliver()
  }

  /** Breaks each connection with this probability. */
  cut(probability = 1): void {
    for (const connection of [...this.connections]) if (this.random.below(100) < probability * 100) connection.cut()
  }
}

class Connection implements ByteStream {
  readonly unsentBytes = 0
  readonly #broker: StreamBroker
  readonly #owner: StreamOwner
  readonly #latencyMs: number
  readonly #consumers = new Map<string, { offset: number; readonly prefetch: number }>()
  /** The consumer tags of the unacknowledged deliveries. */
  readonly #unacked = new Map<number, string>()
  #prefetch = 0
  #deliveries = 0
  #publishes = 0

  constructor(broker: StreamBroker, owner: StreamOwner) {
    this.#broker = broker
    this.#owner = owner
    this.#latencyMs = 1 + broker.random.below(40)
    broker.connections.add(this)
  }

  write(bytes: Buffer): void {
    if (!bytes.equals(Buffer.from(PROTOCOL_HEADER))) this.#later(() => this.#read(bytes))
    else {
      const versions = { versionMajor: 0, versionMinor: 9 }
      this.#send(0, { kind: 'connection.start', ...versions, serverProperties: [], mechanisms: 'PLAIN', locales: '' })
    }
  }

  pause(): void {}

  resume(): void {}

  destroy(): void {
    this.#broker.connections.delete(this)
  }

  cut(): void {
    if (this.#broker.connections.delete(this)) this.#owner.closed('cut')
  }

  deliver(): void {
    for (const [consumerTag, consumer] of this.#consumers) {
      let credit = consumer.prefetch - [...this.#unacked.values()].filter((tag) => tag === consumerTag).length
      for (; credit > 0 && consumer.offset < this.#broker.stream.length; credit -= 1) {
        this.#deliveries += 1
        this.#unacked.set(this.#deliveries, consumerTag)
        const address = { exchange: '', routingKey: 'from', redelivered: false }
        const method = { kind: 'basic.deliver', consumerTag, deliveryTag: this.#deliveries, ...address } as const
        const body = Buffer.from(String(this.#broker.stream[consumer.offset]?.id))
        const offset = this.#broker.firstOffset + consumer.offset
        const headers = [{ name: STREAM_OFFSET, value: { type: 'long', value: offset } } as const]
        const content = new ByteWriter()
        encodeContentHeader({ headers }, body.length, CARRYING, content)
        encodeBodyFrames(body, CARRYING, body.length, content)
        this.#send(CARRYING, method, content.view())
        consumer.offset += 1
      }
    }
  }

  #read(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; at += FRAME_OVERHEAD_BYTES + bytes.readUInt32BE(at + 3)) {
      const start = at + FRAME_HEAD_BYTES
      const end = start + bytes.readUInt32BE(at + 3)
      if (bytes[at] === FRAME_BODY) this.#confirm(Number(bytes.toString('utf8', start, end)))
      if (bytes[at] !== FRAME_METHOD) continue
      const method = decodeMethod(bytes, start, end)
      assert(method.ok)
      this.#respond(bytes.readUInt16BE(at + 1), method.value)
    }
    this.deliver()
  }

  #confirm(id: number): void {
    const { isNacking, random, arrived } = this.#broker
    this.#publishes += 1
    const publish = { deliveryTag: this.#publishes, multiple: false }
    if (isNacking && random.below(3) === 0) this.#send(CARRYING, { kind: 'basic.nack', ...publish, requeue: false })
    else {
      arrived.add(id)
      this.#send(CARRYING, { kind: 'basic.ack', ...publish })
    }
  }

  #respond(channel: number, method: Method): void {
    const send = (response: Method): void => this.#send(channel, response)
    if (method.kind === 'connection.start-ok')
      send({ kind: 'connection.tune', channelMax: 0, frameMax: 0, heartbeat: 0 })
    else if (method.kind === 'connection.open') send({ kind: 'connection.open-ok' })
    else if (method.kind === 'connection.close') send({ kind: 'connection.close-ok' })
    else if (method.kind === 'channel.open') send({ kind: 'channel.open-ok' })
    else if (method.kind === 'confirm.select') send({ kind: 'confirm.select-ok' })
    else if (method.kind === 'queue.declare') {
      send({ kind: 'queue.declare-ok', queue: method.queue, messageCount: 0, consumerCount: 0 })
    } else if (method.kind === 'basic.qos') {
      this.#prefetch = method.prefetchCount
      send({ kind: 'basic.qos-ok' })
    } else if (method.kind === 'basic.consume') {
      const offset = this.#offsetAt(tableLookup(method.arguments, STREAM_OFFSET))
      this.#consumers.set(method.consumerTag, { offset, prefetch: this.#prefetch })
      send({ kind: 'basic.consume-ok', consumerTag: method.consumerTag })
    } else if (method.kind === 'basic.cancel') {
      this.#consumers.delete(method.consumerTag)
      send({ kind: 'basic.cancel-ok', consumerTag: method.consumerTag })
    } else if (method.kind === 'basic.ack' || method.kind === 'basic.nack') {
      const { deliveryTag, multiple } = method
      for (const tag of this.#unacked.keys())
        if (tag === deliveryTag || (multiple && tag < deliveryTag)) this.#unacked.delete(tag)
    }
  }

  #offsetAt(start: FieldValue | undefined): number {
    const { stream, firstOffset } = this.#broker
    if (start?.type === 'long') return Math.min(Math.max(0, Number(start.value) - firstOffset), stream.length)
    if (start?.type === 'timestamp') return stream.filter(({ timeMs }) => timeMs < Number(start.value) * 1000).length
    return start?.type === 'longstr' && start.value === 'first' ? 0 : stream.length
  }

  #send(channel: number, method: Method, content: Buffer = Buffer.alloc(0)): void {
    const writer = new ByteWriter(256)
    encodeMethodFrame(method, channel, writer)
    const bytes = Buffer.concat([writer.view(), content])
    this.#later(() => this.#owner.received(bytes, bytes.length))
  }

  #later(work: () => void): void {
    this.#broker.time.after(this.#latencyMs, () => {
      if (this.#broker.connections.has(this)) work()
    })
  }
}
