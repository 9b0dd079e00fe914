/** One connection of an MQTT 3.1.1 client at QoS 1. It expects to be served, so any close that it has not asked for fails the run. */
import { present } from '@warren/kernel'
import { DEFAULT_MQTT_CONFIG } from '@warren/mqtt'
import { PASSWORD } from '../../clients/amqp-client.ts'
import { CONNACK, type Message, MqttLink, PUBACK, PUBCOMP, PUBLISH, PUBREL, SUBACK } from '../../clients/mqtt-link.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { WaitVhost } from '../waits/wait-vhost.ts'

const SUBSCRIPTION_REFUSED = 0x80

interface MqttOptions {
  readonly clientId: string
  readonly isClean: boolean
  readonly will?: Pick<Message, 'topic' | 'payload'>
  readonly delivered?: (payload: string, acknowledge: () => void) => void
}

export class MqttClient {
  isClosed = false
  readonly #vhost: WaitVhost
  readonly #options: MqttOptions
  readonly #link: MqttLink
  /** The packets that the broker has not answered, beginning with CONNECT. */
  #unanswered = 1
  #lastPacketId = 0
  #isClosing = false

  constructor(vhost: WaitVhost, node: SimNode, options: MqttOptions) {
    this.#vhost = vhost
    this.#options = options
    const config = {
      ...DEFAULT_MQTT_CONFIG,
      vhost: vhost.name,
      anonymousLogin: { user: vhost.name, password: PASSWORD },
    }
    this.#link = new MqttLink(
      vhost.world,
      { host: present(node.application), links: new Set(), config },
      {
        received: (type, flags, body) => this.#received(type, flags, body),
        connecting: () => {},
        lost: () => {
          if (!this.#isClosing) this.#fail(`was disconnected by ${node.id}`)
          this.isClosed = true
        },
      },
    )
    this.#link.connect(options.clientId, options.isClean, options.will)
  }

  /** Whether the broker has answered everything that the client has sent. */
  get isReady(): boolean {
    return this.#unanswered === 0
  }

  subscribe(filter: string): void {
    this.#unanswered += 1
    this.#link.subscribe([filter])
  }

  unsubscribe(filter: string): void {
    this.#unanswered += 1
    this.#link.unsubscribe(filter)
  }

  publish(topic: string, payload: string, retain = false): void {
    this.#unanswered += 1
    this.#lastPacketId += 1
    this.#link.publish({ topic, payload, qos: 1, retain }, this.#lastPacketId, false)
  }

  close(): void {
    this.#isClosing = true
    this.#link.disconnect()
  }

  #received(type: number, flags: number, body: Buffer): void {
    if (type === CONNACK && body[1] !== 0) this.#fail(`was refused with the code ${body[1]}`)
    if (type === SUBACK && body[2] === SUBSCRIPTION_REFUSED) this.#fail('was refused a subscription')
    if (type === PUBREL) {
      // After a possible partition the broker releases ids that the client may not hold. MQTT-4.3.3-2 requires the answer.
      if (!this.#isClosing) this.#link.acknowledge(PUBCOMP, body.readUInt16BE(0))
      return
    }
    if (type !== PUBLISH) {
      if (this.#unanswered === 0) this.#fail(`received a packet of type ${type} that answers nothing`)
      this.#unanswered -= 1
      return
    }

    // A message that was published at QoS 0 has no packet id.
    const hasId = (flags & 6) !== 0
    const topicEnd = 2 + body.readUInt16BE(0)
    this.#options.delivered?.(body.toString('latin1', hasId ? topicEnd + 2 : topicEnd), () => {
      if (hasId && !this.#isClosing) this.#link.acknowledge(PUBACK, body.readUInt16BE(topicEnd))
    })
  }

  #fail(problem: string): never {
    return this.#vhost.world.fail(`SIM-SHAPE-1: the MQTT client ${this.#options.clientId} ${problem}`)
  }
}
