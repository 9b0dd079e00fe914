// An MQTT 3.1.1 publisher and its subscribers, with payloads of 100 bytes.
import type { Socket } from 'node:net'
import { connectMqtt, PUBACK, PUBLISH, packet, text } from './mqtt-socket.ts'
import type { Load, Row } from './row.ts'

const PAYLOAD = Buffer.alloc(100, 'x')
const PACKET_ID_MAX = 65_535

interface Shape {
  readonly qos: 0 | 1
  readonly subscribers: number
  /** The limit on messages that are unacknowledged, and on those that some subscriber lacks. */
  readonly inFlight: number
  readonly isPersistent?: boolean
}

export const MQTT_ROWS: Readonly<Record<string, Row>> = {
  'mqtt-qos0': row({ qos: 0, subscribers: 1, inFlight: 200 }),
  'mqtt-qos1': row({ qos: 1, subscribers: 1, inFlight: 200 }),
  'mqtt-fanout': row({ qos: 0, subscribers: 1_000, inFlight: 1 }),
  'mqtt-persistent': row({ qos: 1, subscribers: 1, inFlight: 200, isPersistent: true }),
}

function row(shape: Shape): Row {
  const { qos, subscribers, inFlight, isPersistent } = shape
  const session = isPersistent ? 'a persistent session, which Mosquitto does not write to disk' : 'clean sessions'
  return {
    title: `100 B, QoS ${qos}, one to ${subscribers}, ${inFlight} in flight, ${session}`,
    peers: ['rabbitmq', 'mosquitto'],
    start: ({ mqtt }, name) => start(mqtt, name, shape),
  }
}

async function start(port: number, topic: string, shape: Shape): Promise<Load> {
  const { qos, subscribers, inFlight } = shape
  const counts = { sent: 0, acknowledged: 0, delivered: 0 }
  const message = packet(0x30 | (qos << 1), text(topic), Buffer.alloc(qos * 2), PAYLOAD)
  const publish = (): void => {
    const complete = Math.floor(counts.delivered / subscribers)
    const count = (qos === 0 ? complete : Math.min(complete, counts.acknowledged)) + inFlight - counts.sent
    if (count <= 0) return
    const batch = Buffer.alloc(count * message.length, message)
    for (let i = 1; i <= count && qos === 1; i += 1)
      batch.writeUInt16BE(((counts.sent + i) % PACKET_ID_MAX) + 1, i * message.length - PAYLOAD.length - 2)
    counts.sent += count
    publisher.write(batch)
  }
  const onPacket = (type: number): void => {
    if (type === PUBACK) counts.acknowledged += 1
  }
  const onRead = (): void => {
    if (counts.sent > 0) publish()
  }
  const publisher = await connectMqtt({ port, clientId: `${topic}-publisher`, onPacket, onRead })
  const sockets = [publisher]
  for (let i = 0; i < subscribers; i += 1) {
    const onDeliveries = (count: number): void => {
      counts.delivered += count
      publish()
    }
    sockets.push(await subscribe(port, topic, `${topic}-${i}`, shape, onDeliveries))
  }
  publish()
  return {
    deliveries() {
      if (sockets.some((socket) => socket.destroyed)) throw new Error('the broker closed a connection')
      return counts.delivered
    },
    async stop() {
      for (const socket of sockets) socket.destroy()
    },
  }
}

/** The subscriber acknowledges the deliveries of each read in one write. */
async function subscribe(
  port: number,
  filter: string,
  clientId: string,
  { qos, isPersistent = false }: Shape,
  onDeliveries: (count: number) => void,
): Promise<Socket> {
  const acks: number[] = []
  let count = 0
  const onPacket = (type: number, buffer: Buffer, body: number): void => {
    if (type !== PUBLISH) return
    count += 1
    const id = body + 2 + filter.length
    if (qos === 1) acks.push(PUBACK << 4, 2, buffer[id] ?? 0, buffer[id + 1] ?? 0)
  }
  const onRead = (): void => {
    if (acks.length > 0) socket.write(Buffer.from(acks.splice(0)))
    if (count > 0) onDeliveries(count)
    count = 0
  }
  const socket = await connectMqtt({ port, clientId, isPersistent, subscription: { filter, qos }, onPacket, onRead })
  return socket
}
