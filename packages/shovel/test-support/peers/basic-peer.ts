/** One connection of a scripted AMQP 0-9-1 broker. It accepts every request, but only a test delivers and confirms. */
import {
  type BasicProperties,
  ByteWriter,
  decodeMethod,
  decodeProperties,
  encodeBodyFrames,
  encodeContentHeader,
  encodeMethodFrame,
  FRAME_BODY,
  FRAME_HEAD_BYTES,
  FRAME_HEADER,
  FRAME_METHOD,
  FRAME_OVERHEAD_BYTES,
  type Method,
  type MethodKind,
  PROTOCOL_HEADER,
  plainToTable,
} from '@warren/codec'
import { assert } from '@warren/kernel'
import type { BrokerAddress } from '../../src/addresses/broker-address.ts'
import type { StreamOwner } from '../../src/client/byte-stream.ts'
import { CARRYING } from '../../src/client/client-connection.ts'
import { PeerSocket } from './peer-socket.ts'

type MethodOf<Kind> = Extract<Method, { kind: Kind }>
/** `hold` delays the usual response until `release`, `cut` breaks the connection, and undefined is the usual response. */
type Response = Method | 'hold' | 'cut' | undefined
export type BasicScript = { [Kind in MethodKind]?: (method: MethodOf<Kind>, peer: BasicPeer) => Response }

export interface Delivery {
  readonly body?: string
  readonly routingKey?: string
  readonly redelivered?: boolean
  /** The offset in a stream. */
  readonly offset?: number
  readonly properties?: BasicProperties
}

export function refusal(replyCode: number, replyText = 'refused', scope: 'channel' | 'connection' = 'channel'): Method {
  return { kind: `${scope}.close`, replyCode, replyText, classId: 0, methodId: 0 }
}

export function queueDeclared(messageCount: number, consumerCount = 0, queue = 'amq.gen-1'): Method {
  return { kind: 'queue.declare-ok', queue, messageCount, consumerCount }
}

export function tune(frameMax: number, heartbeat = 0): Method {
  return { kind: 'connection.tune', channelMax: 0, frameMax, heartbeat }
}

export function methodFrame(method: Method, channel = CARRYING): Buffer {
  const writer = new ByteWriter()
  encodeMethodFrame(method, method.kind.startsWith('connection.') ? 0 : channel, writer)
  return writer.toBuffer()
}

export function contentFrames({ body = 'body', offset, properties = {} }: Delivery = {}, channel = CARRYING): Buffer {
  const writer = new ByteWriter()
  const headers = offset === undefined ? properties.headers : plainToTable({ 'x-stream-offset': offset })
  encodeContentHeader({ ...properties, headers }, body.length, channel, writer)
  encodeBodyFrames(Buffer.from(body), channel, 10_000, writer)
  return writer.toBuffer()
}

export class BasicPeer {
  readonly address: BrokerAddress
  readonly socket: PeerSocket
  readonly methods: (Method & { readonly channel: number })[] = []
  readonly published: (MethodOf<'basic.publish'> & { properties: BasicProperties; body: string })[] = []
  readonly frames: { readonly type: number; readonly channel: number; readonly bytes: number }[] = []
  readonly #script: BasicScript
  readonly #held: (() => void)[] = []
  #lastTag = 0

  constructor(address: BrokerAddress, owner: StreamOwner, script: BasicScript) {
    this.address = address
    this.socket = new PeerSocket(owner, (bytes) => this.#read(bytes))
    this.#script = script
  }

  get bodies(): string[] {
    return this.published.map(({ body }) => body)
  }

  /** The tags of the deliveries that the client has acknowledged, singly or cumulatively. */
  get acked(): number[] {
    const settled = new Map<number, MethodKind>()
    for (const method of this.methods) {
      if (method.kind !== 'basic.ack' && method.kind !== 'basic.nack') continue
      const { deliveryTag, multiple, kind } = method
      assert(!settled.has(deliveryTag) && deliveryTag <= this.#lastTag, 'unknown delivery tag')
      for (let tag = multiple ? 1 : deliveryTag; tag <= deliveryTag; tag += 1)
        settled.set(tag, settled.get(tag) ?? kind)
    }
    return [...settled.keys()].filter((tag) => settled.get(tag) === 'basic.ack')
  }

  received<Kind extends MethodKind>(kind: Kind): MethodOf<Kind>[] {
    return (this.methods as Method[]).filter((method): method is MethodOf<Kind> => method.kind === kind)
  }

  send(method: Method, channel = CARRYING): void {
    this.socket.send(methodFrame(method, channel))
  }

  /** The frames of the next delivery. Its default body is `m` and its tag. */
  deliveryFrames(delivery: Delivery = {}, channel = CARRYING): Buffer {
    this.#lastTag += 1
    const { routingKey = 'key', redelivered = false } = delivery
    const fields = { consumerTag: 'c', deliveryTag: this.#lastTag, exchange: 'origin', routingKey, redelivered }
    const content = contentFrames({ body: `m${this.#lastTag}`, ...delivery }, channel)
    return Buffer.concat([methodFrame({ kind: 'basic.deliver', ...fields }, channel), content])
  }

  /** Sends the deliveries in one read. */
  deliver(first: Delivery = {}, ...others: readonly Delivery[]): void {
    this.socket.send(Buffer.concat([first, ...others].map((delivery) => this.deliveryFrames(delivery))))
  }

  ack(deliveryTag: number, multiple = false): void {
    this.send({ kind: 'basic.ack', deliveryTag, multiple })
  }

  nack(deliveryTag: number, multiple = false): void {
    this.send({ kind: 'basic.nack', deliveryTag, multiple, requeue: false })
  }

  release(): void {
    for (const respond of this.#held.splice(0)) respond()
  }

  #read(bytes: Buffer): void {
    if (bytes.equals(Buffer.from(PROTOCOL_HEADER))) {
      const serverProperties = plainToTable({ cluster_name: 'remote' })
      const fields = { versionMajor: 0, versionMinor: 9, serverProperties, mechanisms: 'PLAIN', locales: '' }
      this.socket.later(() => this.send({ kind: 'connection.start', ...fields }))
      return
    }

    for (let at = 0; at < bytes.length;) {
      const size = bytes.readUInt32BE(at + 3)
      const frame = {
        type: bytes.readUInt8(at),
        channel: bytes.readUInt16BE(at + 1),
        bytes: size + FRAME_OVERHEAD_BYTES,
      }
      this.frames.push(frame)
      this.#frame(frame.type, frame.channel, bytes.subarray(at + FRAME_HEAD_BYTES, at + FRAME_HEAD_BYTES + size))
      at += frame.bytes
    }
  }

  #frame(type: number, channel: number, payload: Buffer): void {
    const message = this.published.at(-1)
    if (type === FRAME_METHOD) {
      const method = decodeMethod(payload, 0, payload.length)
      assert(method.ok)
      this.methods.push({ ...method.value, channel })
      if (method.value.kind === 'basic.publish') this.published.push({ ...method.value, properties: {}, body: '' })
      else this.socket.later(() => this.#respond(method.value, channel))
    } else if (type === FRAME_HEADER) {
      const properties = decodeProperties(payload, 12, payload.length) // After the class, weight and body size.
      assert(properties.ok && message !== undefined)
      message.properties = properties.value
    } else if (type === FRAME_BODY) {
      assert(message !== undefined)
      message.body += payload.toString()
    }
  }

  #respond(method: Method, channel: number): void {
    const usual = usualResponse(method)
    if (usual === undefined) return

    const response = this.#script[method.kind]?.(method as never, this) ?? usual
    if (response === 'hold') this.#held.push(() => this.send(usual, channel))
    else if (response === 'cut') this.socket.cut()
    else this.send(response, channel)
  }
}

function usualResponse(method: Method): Method | undefined {
  if (method.kind === 'connection.start-ok') return tune(0)
  if (method.kind === 'queue.declare') return queueDeclared(0, 0, method.queue || undefined)
  if (method.kind === 'basic.get' && method.queue.startsWith('shovel.')) return { kind: 'basic.get-empty' }
  if (method.kind === 'queue.delete') return { kind: 'queue.delete-ok', messageCount: 0 }
  if (method.kind.endsWith('-ok') || ['basic.ack', 'basic.nack', 'basic.get'].includes(method.kind)) return undefined
  return { ...method, kind: `${method.kind}-ok` } as Method // The other responses only repeat fields of their requests.
}
