/** The fields of packets, and the output of a connection, for tests that need no broker. */
import mqttPacket, { type Packet } from 'mqtt-packet'
import { MqttFieldReader } from '../src/codec/field-reader.ts'
import { MessageView } from '../src/codec/message-view.ts'
import { MqttError } from '../src/codec/mqtt-error.ts'
import { NO_PROPERTIES } from '../src/codec/properties.ts'

/** A number is one byte, and a string gets its length. Other bytes surround the packet, as in a socket's buffer. */
export function readerOf(fields: readonly (number | string)[]): MqttFieldReader {
  const bytes = fields.flatMap((field) => {
    if (typeof field === 'number') return field
    const text = Buffer.from(field)
    return [text.length >>> 8, text.length & 0xff, ...text]
  })
  return new MqttFieldReader().begin(Buffer.from([1, 1, ...bytes, 1, 1]), 2, 2 + bytes.length)
}

/** The reason code with which `action` fails, or 0. */
export function reasonOf(action: () => unknown): number {
  try {
    action()
    return 0
  } catch (error) {
    if (error instanceof MqttError) return error.reason
    throw error
  }
}

export function messageOf(topic: string, { body = 'x', qos = 0, properties = NO_PROPERTIES } = {}): MessageView {
  const [name, payload] = [Buffer.from(topic), Buffer.from(body)]
  const ranges = { topic: name, topicEnd: name.length, payload, payloadEnd: payload.length }
  return Object.assign(new MessageView(), { qos, properties, ...ranges })
}

export class RecordedOutput {
  readonly buffer = Buffer.alloc(4_096)
  offset = 0

  reserve(): void {}

  advance(bytes: number): void {
    this.offset += bytes
  }

  append(bytes: Uint8Array): void {
    this.buffer.set(bytes, this.offset)
    this.offset += bytes.length
  }

  get bytes(): number[] {
    return [...this.buffer.subarray(0, this.offset)]
  }

  /** All packets so far, as `mqtt-packet` decodes them. */
  packets(protocolVersion = 5) {
    const packets: Packet[] = []
    const parser = mqttPacket.parser({ protocolVersion })
    parser.on('packet', (packet) => packets.push(packet))
    parser.parse(this.buffer.subarray(0, this.offset))
    return packets
  }
}
