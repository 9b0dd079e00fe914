/** An MQTT 3.1.1 connection from a device to a simulated node. Packets take time, and are lost when either end fails. */
import { ByteWriter } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import { DEFAULT_MQTT_CONFIG, mqttProtocol } from '@warren/mqtt'
import type { ProtocolConnection, Transport } from '@warren/session'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { ClusterHooks } from '../cluster/sim-cluster.ts'
import { SimReader } from '../network/sim-reader.ts'
import type { World } from '../world/world.ts'
import { firstPacket, framePacket } from './mqtt-packets.ts'

const CONNECT = 1
export const CONNACK = 2
export const PUBLISH = 3
export const PUBACK = 4
export const PUBREC = 5
export const PUBREL = 6
export const PUBCOMP = 7
export const SUBACK = 9
export const UNSUBACK = 11
const DISCONNECT = 14
const DELAY_MS_MAX = 4

/** A broker on a node, until the node's application ends. */
export interface BrokerSite {
  readonly host: SimBroker
  readonly links: Set<MqttLink>
  readonly config: typeof DEFAULT_MQTT_CONFIG
}

/** The brokers that run now. */
export class MqttSites {
  readonly #world: World
  readonly #sites = new Map<NodeId, BrokerSite>()
  readonly #config: BrokerSite['config']
  readonly hooks: ClusterHooks = {
    onServing: (host) => this.#sites.set(host.id, { host, links: new Set(), config: this.#config }),
    onEnded: ({ id }) => {
      for (const link of this.#sites.get(id)?.links ?? []) link.break()
      this.#sites.delete(id)
    },
  }

  constructor(world: World, sessionQueueType = DEFAULT_MQTT_CONFIG.sessionQueueType) {
    this.#world = world
    this.#config = { ...DEFAULT_MQTT_CONFIG, sessionQueueType }
  }

  /** Chooses a node that accepts clients, if there is one. */
  pick(): BrokerSite | undefined {
    return this.#world.pick([...this.#sites.values()].filter(({ host }) => !host.listeners.isClosed))
  }

  /** Undefined unless the node is serving. */
  of(node: NodeId): BrokerSite | undefined {
    return this.#sites.get(node)
  }
}

export interface Message {
  readonly topic: string
  readonly payload: string
  readonly qos: number
  readonly retain: boolean
}

export interface LinkListener {
  /** `body` is the packet after its fixed header. */
  received(type: number, flags: number, body: Buffer): void
  /** The broker reads the CONNECT now. The device may have abandoned the connection since it was sent. */
  readonly connecting: () => void
  lost(): void
}

export class MqttLink implements Transport {
  readonly facts = { peerHost: '127.0.0.1', peerPort: 0, host: '127.0.0.1', port: 1883 }
  readonly #world: World
  readonly #site: BrokerSite
  readonly #connecting: () => void
  #listener: LinkListener | undefined
  #connection: ProtocolConnection | undefined = undefined
  readonly #reader: SimReader
  #received = Buffer.alloc(0)
  #isPaused = false
  #isClosed = false
  /** When the last packet arrives at each end. Later ones must not overtake it. */
  readonly #arrivalMs = { device: 0, broker: 0 }

  constructor(world: World, site: BrokerSite, listener: LinkListener) {
    this.#world = world
    this.#site = site
    this.#listener = listener
    this.#connecting = listener.connecting
    this.#reader = new SimReader(site.host, () => this.#toBroker(() => this.#feed()))
    site.links.add(this)
    this.#toBroker(() => {
      if (site.host.listeners.isClosed) this.destroy()
      else this.#connection = mqttProtocol(site.config).accept(this, site.host.broker)
    })
  }

  /** The will has QoS 1. */
  connect(clientId: string, isClean: boolean, will: Pick<Message, 'topic' | 'payload'> | undefined): void {
    this.#send(CONNECT << 4, (writer) => {
      writeText(writer, 'MQTT')
      writer.bytes(Uint8Array.of(4, (isClean ? 2 : 0) | (will === undefined ? 0 : 12), 0, 0))
      writeText(writer, clientId)
      if (will !== undefined) for (const text of [will.topic, will.payload]) writeText(writer, text)
    })
  }

  subscribe(filters: readonly string[]): void {
    this.#send(0x82, (writer) => {
      writer.u16(1)
      for (const filter of filters) {
        writeText(writer, filter)
        writer.u8(2)
      }
    })
  }

  unsubscribe(filter: string): void {
    this.#send(0xa2, (writer) => {
      writer.u16(1)
      writeText(writer, filter)
    })
  }

  /** Ends the connection in an orderly way, which discards the will. */
  disconnect(): void {
    this.#send(DISCONNECT << 4, () => {})
  }

  publish({ topic, payload, qos, retain }: Message, packetId: number, isDuplicate: boolean): void {
    this.#send((PUBLISH << 4) | (isDuplicate ? 8 : 0) | (qos << 1) | (retain ? 1 : 0), (writer) => {
      writeText(writer, topic)
      writer.u16(packetId)
      writer.bytes(Buffer.from(payload))
    })
  }

  acknowledge(type: number, packetId: number): void {
    this.#send((type << 4) | (type === PUBREL ? 2 : 0), (writer) => writer.u16(packetId))
  }

  /** The device gives the connection up. Unless `isNoticed`, the broker learns of it only through the takeover. */
  abandon(isNoticed: boolean): void {
    this.#listener = undefined
    if (isNoticed) this.#toBroker(() => this.destroy())
  }

  /** The node has failed. */
  break(): void {
    this.#toDevice(() => this.#listener?.lost())
  }

  write(buffer: Buffer, done: () => void): void {
    const { host } = this.#site
    const bytes = Buffer.from(buffer)
    const send = (): void => {
      host.timers.soon(done)
      if (!this.#isClosed) this.#toDevice(() => this.#read(bytes))
    }
    host.output(this, send, done)
  }

  pauseReading(): void {
    this.#isPaused = true
  }

  resumeReading(): void {
    this.#isPaused = false
    this.#toBroker(() => this.#feed())
  }

  end(): void {
    this.destroy()
  }

  destroy(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#site.links.delete(this)
    this.break()
    this.#toBroker(() => {
      this.#connection?.transportClosed(undefined)
      this.#connection = undefined
    })
  }

  #send(first: number, writeBody: (writer: ByteWriter) => void): void {
    const writer = new ByteWriter(128)
    writeBody(writer)
    const packet = framePacket(first, writer.toBuffer())
    this.#toBroker(() => {
      this.#reader.push(packet)
      this.#feed()
    })
  }

  #feed(): void {
    if (this.#isPaused || this.#isClosed) return
    this.#reader.read((bytes) => {
      if (this.#isClosed) return
      if (bytes[0] === CONNECT << 4) this.#connecting()
      this.#connection?.receive(bytes, bytes.length)
    })
  }

  #read(bytes: Buffer): void {
    this.#received = Buffer.concat([this.#received, bytes])
    for (let packet = firstPacket(this.#received); packet !== undefined; packet = firstPacket(this.#received)) {
      const { first, body, end } = packet
      this.#received = this.#received.subarray(end)
      this.#listener?.received(first >> 4, first & 15, body)
    }
  }

  #toBroker(arrive: () => void): void {
    const { host } = this.#site
    this.#travel('broker', () => host.isEnded || host.process.run(() => host.isEnded || arrive()))
  }

  #toDevice(arrive: () => void): void {
    this.#travel('device', arrive)
  }

  #travel(to: 'device' | 'broker', arrive: () => void): void {
    const { nowMs } = this.#world
    this.#arrivalMs[to] = Math.max(this.#arrivalMs[to] + 0.001, nowMs + this.#world.between(0.1, DELAY_MS_MAX))
    this.#world.schedule(this.#arrivalMs[to] - nowMs, arrive)
  }
}

function writeText(writer: ByteWriter, text: string): void {
  writer.u16(text.length)
  writer.bytes(Buffer.from(text))
}
