/** An MQTT client of an in-memory broker. `mqtt-packet` encodes and decodes its packets. */

import { fake } from '@warren/fakes'
import mqttPacket, { type IConnectPacket, type IPublishPacket, type ISubscription, type Packet } from 'mqtt-packet'
import { expect } from 'vitest'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { TestTransport } from '../../amqp/test-support/test-transport.ts'
import type { Protocol, ProtocolConnection, Transport } from '../../session/src/index.ts'
import type { MqttConfig } from '../src/connection/mqtt-config.ts'
import { DEFAULT_MQTT_CONFIG, mqttProtocol } from '../src/index.ts'

export type Version = 3 | 4 | 5
export type ConnectOptions = Partial<IConnectPacket> & { node?: string; facts?: Partial<Transport['facts']> }
export type Received = Record<string, unknown>

export const PERSISTENT = { clean: false, properties: { sessionExpiryInterval: 600 } }

/** Opens clients of one version on the nodes of a `BrokerCluster`. */
export class MqttWorld {
  readonly cluster: BrokerCluster
  readonly version: Version
  readonly #protocol: Protocol
  #clients = 0

  constructor(cluster: BrokerCluster, version: Version, config: Partial<MqttConfig> = {}) {
    this.cluster = cluster
    this.version = version
    this.#protocol = mqttProtocol({ ...DEFAULT_MQTT_CONFIG, ...config })
  }

  static async open(version: Version, config: Partial<MqttConfig> = {}, nodes = ['a']): Promise<MqttWorld> {
    return new MqttWorld(await BrokerCluster.open(nodes), version, config)
  }

  /** A network connection on which nothing has been sent. */
  dial({ node = 'a', facts, protocolVersion = this.version }: ConnectOptions = {}): MqttClient {
    const transport = new TestTransport(this.cluster.time)
    Object.assign(transport.facts, { port: 1883 }, facts)
    const connection = this.#protocol.accept(transport, this.cluster.node(node).broker)
    return new MqttClient(this.cluster, connection, transport, protocolVersion)
  }

  /** Sends CONNECT, and leaves the response unread. */
  attempt(options: ConnectOptions = {}): MqttClient {
    const client = this.dial(options)
    this.#clients += 1
    client.connect({ clientId: `client${this.#clients}`, ...options })
    return client
  }

  /** A client whose CONNECT was accepted. Packets that followed the CONNACK are still unread. */
  async connect(options: ConnectOptions = {}): Promise<MqttClient> {
    const client = this.attempt(options)
    client.connack = await client.next()
    expect(client.connack).toMatchObject({ cmd: 'connack', code: 0 })
    return client
  }

  async subscriber(topic: string, qos = 0, options: ConnectOptions = {}): Promise<MqttClient> {
    const client = await this.connect(options)
    await client.subscribe(topic, qos)
    return client
  }

  /** Publishes from a new client, and completes the handshake of the QoS. */
  async publish(topic: string, payload: string | Buffer, more: Partial<IPublishPacket> = {}): Promise<void> {
    const client = await this.connect()
    client.publish(topic, payload, more)
    if (more.qos === 2) client.send({ cmd: 'pubrel', messageId: 1 })
    await client.all()
    await client.disconnect()
  }

  /** What a new subscription receives at once, as `TOPIC PAYLOAD`. */
  async retained(filter: string): Promise<string[]> {
    return (await (await this.subscriber(filter)).messages()).sort()
  }
}

export class MqttClient {
  readonly transport: TestTransport
  readonly version: Version
  connack: Received = {}
  readonly #cluster: BrokerCluster
  readonly #connection: ProtocolConnection
  readonly #parser: ReturnType<typeof mqttPacket.parser>
  readonly #received: Received[] = []
  #lastId = 0

  constructor(cluster: BrokerCluster, connection: ProtocolConnection, transport: TestTransport, version: Version) {
    this.#cluster = cluster
    this.#connection = connection
    this.transport = transport
    this.version = version
    this.#parser = mqttPacket.parser({ protocolVersion: version })
    this.#parser.on('packet', (packet) => this.#received.push(simplified({ ...packet })))
    this.#parser.on('error', (error) => this.#received.push({ cmd: 'unreadable', error }))
    transport.closed = () => connection.transportClosed()
  }

  get isClosed(): boolean {
    return this.transport.isEnded || this.transport.isDestroyed
  }

  /** The buffer is overwritten afterwards, as a socket's is. */
  bytes(bytes: Uint8Array | readonly number[]): void {
    const chunk = Buffer.from([...bytes, 0xff])
    this.#connection.receive(chunk, bytes.length)
    chunk.fill(0xff)
  }

  encode(packet: Received): Buffer {
    return mqttPacket.generate(fake<Packet>(packet), { protocolVersion: this.version })
  }

  send(...packets: Received[]): void {
    const chunk = Buffer.concat(packets.map((packet) => this.encode(packet)))
    this.#connection.receive(chunk, chunk.length)
    chunk.fill(0xff)
  }

  connect(options: ConnectOptions): void {
    const protocolId = this.version === 3 ? 'MQIsdp' : 'MQTT'
    this.send({ cmd: 'connect', protocolId, protocolVersion: this.version, clean: true, keepalive: 0, ...options })
  }

  /** Packet identifiers count from 1. */
  publish(topic: string, payload: string | Buffer, more: Partial<IPublishPacket> = {}): void {
    if ((more.qos ?? 0) > 0) this.#lastId += 1
    this.send({ cmd: 'publish', topic, payload, qos: 0, messageId: this.#lastId, ...more })
  }

  /** Returns the reason code. Retained messages are still unread. */
  async subscribe(topic: string, qos = 0, options: Partial<ISubscription> = {}, id?: number): Promise<number> {
    const properties = id === undefined ? undefined : { subscriptionIdentifier: id }
    this.send({ cmd: 'subscribe', messageId: 60_000, subscriptions: [{ topic, qos, ...options }], properties })
    const suback = await this.next()
    expect(suback).toMatchObject({ cmd: 'suback', messageId: 60_000 })
    return (suback['granted'] as [number])[0]
  }

  async disconnect(more: Received = {}): Promise<void> {
    this.send({ cmd: 'disconnect', ...more })
    await this.#cluster.quiet()
  }

  /** The network fails. */
  async vanish(): Promise<void> {
    this.transport.destroy()
    await this.#cluster.quiet()
  }

  async next(): Promise<Received> {
    await this.#read()
    return this.#received.shift() ?? { cmd: 'nothing' }
  }

  async all(): Promise<Received[]> {
    await this.#read()
    return this.#received.splice(0)
  }

  /** All unread packets: a PUBLISH as `TOPIC PAYLOAD`, and any other as its name. */
  async messages(): Promise<string[]> {
    return (await this.all()).map(({ cmd, topic, payload }) =>
      cmd === 'publish' ? `${topic} ${payload}` : String(cmd),
    )
  }

  /** Checks that the server has closed the connection, after `cmd` with the reason code if the version is 5. */
  async expectClosed(code: number, cmd = 'disconnect'): Promise<void> {
    expect(await this.all()).toMatchObject(this.version === 5 ? [{ cmd, code }] : [])
    expect(this.isClosed).toBe(true)
  }

  async #read(): Promise<void> {
    await this.#cluster.quiet()
    const bytes = this.transport.take()
    if (bytes.length > 0) this.#parser.parse(bytes)
  }
}

/** `code` is the return or reason code, `payload` is text, and `bytes` is the payload. */
function simplified(packet: Received): Received {
  const code = packet['reasonCode'] ?? packet['returnCode'] ?? 0
  return { ...packet, code, payload: packet['payload']?.toString(), bytes: packet['payload'] }
}
