/**
 * A sensor that publishes retained QoS 1 messages, and a subscriber with a persistent session that connects only for
 * an audit. Each message is a root whose sink is the session.
 *
 * SIM-STANDBY-10 A session and a retained message survive a switchover, and a promotion if they are older than the lag.
 */
import { DEFAULT_MQTT_CONFIG } from '@warren/mqtt'
import { CONNACK, MqttLink, PUBACK, PUBLISH, SUBACK } from '../../clients/mqtt-link.ts'
import type { SimBroker } from '../../cluster/sim-broker.ts'
import { VHOST } from '../../combined/queue-plan.ts'
import type { WorkMessage } from '../checks/work-ledger.ts'
import { holdsIn, type Moment, type Tenure } from '../scenario/site-history.ts'
import { MQTT_SESSION } from '../scenario/work-plan.ts'
import type { ClientContext } from './client-context.ts'

const TOPIC = 'sensor/value'
const HOP = { queue: MQTT_SESSION }
const RETAIN_FLAG = 1
/** By default, the session would expire in an absence of a day. */
const CONFIG = { ...DEFAULT_MQTT_CONFIG, sessionExpirySecondsMax: 7 * 86_400 }

/** A connection to one node, which has ended once `link` is undefined. */
interface Connection {
  readonly host: SimBroker
  link: MqttLink | undefined
}

type Receive = (link: MqttLink, type: number, flags: number, body: Buffer) => void

export class MqttClients {
  readonly #context: ClientContext
  /** The confirmed messages, oldest first. */
  readonly #retained: WorkMessage[] = []
  readonly #sensors = new Map<Tenure, Connection>()
  /** The times at which the broker confirmed the subscription, or reported the session. */
  readonly #subscribed: Moment[] = []
  #subscriber: Connection | undefined = undefined
  #watcher: Connection | undefined = undefined
  #isRetainedChecked = false

  constructor(context: ClientContext) {
    this.#context = context
  }

  /** Whether the current audit has found the session and the retained message. */
  get isAudited(): boolean {
    const { current } = this.#context.history
    return this.#hasSession(current) && (this.#isRetainedChecked || this.#lastRetained(current) === undefined)
  }

  act(tenure: Tenure, host: SimBroker): void {
    const { world, history, activity } = this.#context
    if (activity === 'work' && this.#hasSession(tenure) && world.chance(0.1)) this.#publish(tenure, host)
    if (tenure !== history.current) return

    const needsSubscriber = activity === 'audit' || (activity !== 'none' && !this.#hasSession(tenure))
    if (!needsSubscriber) close(this.#subscriber)
    else if (!isOpen(this.#subscriber)) this.#subscriber = this.#subscribe(tenure, host)

    if (activity !== 'audit') this.#isRetainedChecked = false
    if (activity !== 'audit' || this.#isRetainedChecked) close(this.#watcher)
    else if (!isOpen(this.#watcher)) this.#watcher = this.#watch(tenure, host)
  }

  #hasSession(tenure: Tenure): boolean {
    return this.#subscribed.some((moment) => holdsIn(tenure, moment, VHOST))
  }

  #lastRetained(tenure: Tenure): WorkMessage | undefined {
    return this.#retained.findLast(({ confirmed }) => confirmed !== undefined && holdsIn(tenure, confirmed, VHOST))
  }

  /** Each message has a connection of its own, and waits for the end of the one before. */
  #publish(tenure: Tenure, host: SimBroker): void {
    const { ledger } = this.#context
    if (isOpen(this.#sensors.get(tenure))) return

    const message = ledger.publish(ledger.addRoot([HOP], true), HOP, tenure)
    const sensor = this.#connect(host, `sensor-${message.id}`, true, (link, type) => {
      if (type === CONNACK) link.publish({ topic: TOPIC, payload: message.id, qos: 1, retain: true }, 1, false)
      if (type !== PUBACK) return
      ledger.confirmed(message)
      this.#retained.push(message)
      close(sensor)
    })
    this.#sensors.set(tenure, sensor)
  }

  #subscribe(tenure: Tenure, host: SimBroker): Connection {
    const { world, history, ledger } = this.#context
    return this.#connect(host, 'subscriber', false, (link, type, _flags, body) => {
      if (type === CONNACK && !this.#hasSession(tenure)) link.subscribe([TOPIC])
      else if (type === CONNACK && body[0] !== 1) world.fail('SIM-STANDBY-10: the MQTT session is gone')
      else if (type === SUBACK && body[2] !== 0x80) this.#subscribed.push(history.now(tenure))
      else if (type === SUBACK) close(this.#subscriber)
      else if (type === PUBLISH) ledger.completed(this.#take(link, body).root)
    })
  }

  /** A new subscription receives the retained message. */
  #watch(tenure: Tenure, host: SimBroker): Connection {
    const expected = this.#lastRetained(tenure)
    return this.#connect(host, 'watcher', true, (link, type, flags, body) => {
      if (type === CONNACK) link.subscribe([TOPIC])
      if (type !== PUBLISH) return

      const message = this.#take(link, body)
      if ((flags & RETAIN_FLAG) === 0) return
      // A message whose connection broke may have been stored at any later time.
      const storedMs = message.confirmed?.atMs ?? Number.POSITIVE_INFINITY
      if (expected !== undefined && storedMs < expected.published.atMs)
        this.#context.world.fail(`SIM-STANDBY-10: ${message.id} is retained instead of ${expected.id}`)
      this.#isRetainedChecked = true
    })
  }

  #take(link: MqttLink, body: Buffer): WorkMessage {
    const topicEnd = 2 + body.readUInt16BE(0)
    const message = this.#context.ledger.find(body.toString('utf8', topicEnd + 2))
    this.#context.world.note('deliver', message.id, 'mqtt')
    link.acknowledge(PUBACK, body.readUInt16BE(topicEnd))
    return message
  }

  #connect(host: SimBroker, clientId: string, isClean: boolean, receive: Receive): Connection {
    const connection: Connection = { host, link: undefined }
    const site = { host, links: new Set<MqttLink>(), config: CONFIG }
    const link: MqttLink = new MqttLink(this.#context.world, site, {
      received: (type, flags, body) => {
        if (type === CONNACK && body[1] !== 0) close(connection)
        else receive(link, type, flags, body)
      },
      connecting: () => {},
      lost: () => close(connection),
    })
    connection.link = link
    link.connect(clientId, isClean, undefined)
    return connection
  }
}

function isOpen(connection: Connection | undefined): boolean {
  return connection?.link !== undefined && !connection.host.isEnded
}

function close(connection: Connection | undefined): void {
  if (connection === undefined) return
  connection.link?.abandon(true)
  connection.link = undefined
}
