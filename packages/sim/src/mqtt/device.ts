/** An MQTT client that keeps its half of the session as the specification asks, and reconnects to any node. */

import {
  type BrokerSite,
  CONNACK,
  type Message,
  MqttLink,
  PUBACK,
  PUBCOMP,
  PUBLISH,
  PUBREC,
  PUBREL,
  SUBACK,
} from '../clients/mqtt-link.ts'
import type { World } from '../world/world.ts'

/** Few packet ids, so that each is reused often. */
const PACKET_IDS = 4
/** By the QoS of the publish. */
const FIRST_RESPONSES = [undefined, PUBACK, PUBREC]
const RECONNECT_MS_MAX = 150
/** The device gives up a node that reads no input, as its keep-alive would. It waits for any other node. */
const PATIENCE_MS = 2_500

export interface DeviceOptions {
  readonly clientId: string
  readonly isClean: boolean
  readonly filters: readonly string[]
  /** Chooses a node that accepts clients, if there is one. */
  site(): BrokerSite | undefined
  /** The packet at which the application receives a QoS 2 message. MQTT.js and Paho wait for PUBREL. Default: `publish`. */
  readonly deliversAt?: 'publish' | 'release'
  /** The application receives a message. */
  delivered(message: Message): void
  acknowledged(message: Message): void
  /** The device has sent or received a PUBREC. */
  exchanging?(): void
  subscribing?(): void
  subscribed?(): void
  /** Called for each CONNECT. */
  will?(): Pick<Message, 'topic' | 'payload'> & { registered(): void }
  connected?(): void
  disconnected?(): void
}

export class Device {
  connections = 0
  isSubscribed: boolean
  readonly #world: World
  readonly #options: DeviceOptions
  /** The device's own publishes, in order. */
  readonly #outgoing = new Map<number, { readonly message: Message; isReleased: boolean }>()
  /** The QoS 2 messages that were received and not released yet. */
  readonly #incoming = new Map<number, Message>()
  #link: MqttLink | undefined = undefined
  #isConnected = false
  #hasSession = false
  #receivedCount = 0

  constructor(world: World, options: DeviceOptions) {
    this.#world = world
    this.#options = options
    this.isSubscribed = options.filters.length === 0
    this.#connect()
  }

  get isIdle(): boolean {
    return this.#isConnected && this.isSubscribed && this.#outgoing.size === 0 && this.#incoming.size === 0
  }

  get mayPublish(): boolean {
    return this.#isConnected && this.#outgoing.size < PACKET_IDS
  }

  publish(message: Message): void {
    let packetId = 1
    while (this.#outgoing.has(packetId)) packetId += 1
    this.#world.note('publish', this.#options.clientId, packetId, message.payload)
    this.#outgoing.set(packetId, { message, isReleased: false })
    this.#link?.publish(message, packetId, false)
  }

  reconnect(): void {
    this.#link?.abandon(this.#world.chance(0.5))
    if (this.#link === undefined) return
    this.#link = undefined
    this.#isConnected = false
    this.#options.disconnected?.()
    if (this.#options.isClean) {
      this.isSubscribed = this.#options.filters.length === 0
      this.#incoming.clear()
    }
    this.#world.schedule(this.#world.between(0, RECONNECT_MS_MAX), () => this.#connect())
  }

  #connect(): void {
    if (this.#world.hasWorkloadEnded) return
    const { clientId, isClean } = this.#options
    const site = this.#options.site()
    if (site === undefined) {
      this.#world.schedule(RECONNECT_MS_MAX, () => this.#connect())
      return
    }
    this.#world.note('connect', clientId, site.host.id)
    const will = this.#options.will?.()
    this.#link = new MqttLink(this.#world, site, {
      received: (type, flags, body) => this.#received(type, flags, body),
      connecting: () => will?.registered(),
      lost: () => this.reconnect(),
    })
    this.#link.connect(clientId, isClean, will)
    this.#watch(this.#link, site)
  }

  #watch(link: MqttLink, site: BrokerSite): void {
    const before = this.#receivedCount
    this.#world.schedule(PATIENCE_MS, () => {
      if (this.#link !== link) return
      const isWaiting = !this.#isConnected || !this.isSubscribed || this.#outgoing.size > 0
      const answersPings = !site.host.process.isStopped && site.host.takesRequests
      if (isWaiting && !answersPings && this.#receivedCount === before) this.reconnect()
      else this.#watch(link, site)
    })
  }

  #received(type: number, flags: number, body: Buffer): void {
    this.#receivedCount += 1
    if (type === PUBREC || (type === PUBLISH && (flags & 6) === 4)) this.#options.exchanging?.()
    if (type === CONNACK) this.#accepted(body[0] === 1, body[1] === 0)
    else if (type === PUBLISH) this.#deliver(flags, body)
    else if (type !== SUBACK) this.#advance(type, body.readUInt16BE(0))
    else if (body.subarray(2).includes(0x80)) this.reconnect()
    else {
      this.isSubscribed = true
      this.#hasSession = !this.#options.isClean
      this.#options.subscribed?.()
    }
  }

  #accepted(isPresent: boolean, isAccepted: boolean): void {
    const { clientId, filters } = this.#options
    if (!isAccepted) return
    if (this.#hasSession && !isPresent) this.#world.fail(`SIM-MQTT-4: the session of ${clientId} is gone`)
    this.#hasSession = isPresent
    this.#isConnected = true
    this.connections += 1
    for (const [packetId, { message, isReleased }] of this.#outgoing) {
      if (isReleased) this.#link?.acknowledge(PUBREL, packetId)
      else this.#link?.publish(message, packetId, true)
    }
    this.#options.connected?.()
    if (this.isSubscribed) return
    this.#options.subscribing?.()
    this.#link?.subscribe(filters)
  }

  #deliver(flags: number, body: Buffer): void {
    const qos = (flags >> 1) & 3
    const topicEnd = 2 + body.readUInt16BE(0)
    const packetId = body.readUInt16BE(topicEnd) // The workload has no QoS 0.
    const [topic, payload] = [body.toString('utf8', 2, topicEnd), body.toString('utf8', topicEnd + 2)]
    const message = { topic, payload, qos, retain: (flags & 1) === 1 }
    this.#world.note('delivered', this.#options.clientId, packetId, message.payload, flags)
    if (qos < 2 || (!this.#incoming.has(packetId) && this.#options.deliversAt !== 'release'))
      this.#options.delivered(message)
    if (qos === 2) this.#incoming.set(packetId, message)
    this.#link?.acknowledge(qos === 2 ? PUBREC : PUBACK, packetId)
  }

  #advance(type: number, packetId: number): void {
    const sent = this.#outgoing.get(packetId)
    this.#world.note('step', this.#options.clientId, packetId, type)
    if (type === PUBREL) {
      const message = this.#incoming.get(packetId)
      if (message !== undefined && this.#options.deliversAt === 'release') this.#options.delivered(message)
      this.#incoming.delete(packetId)
      this.#link?.acknowledge(PUBCOMP, packetId)
    } else if (sent === undefined)
      this.#world.fail(`${this.#options.clientId} got an answer for the unused id ${packetId}`)
    else if (type !== (sent.isReleased ? PUBCOMP : FIRST_RESPONSES[sent.message.qos]))
      this.#world.fail(`${this.#options.clientId} got a packet of type ${type} out of turn for the id ${packetId}`)
    else {
      if (type !== PUBCOMP) this.#options.acknowledged(sent.message)
      if (type !== PUBREC) this.#outgoing.delete(packetId)
      else {
        sent.isReleased = true
        this.#hasSession = !this.#options.isClean
        this.#link?.acknowledge(PUBREL, packetId)
      }
    }
  }
}
