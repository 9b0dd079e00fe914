/** The publishers of a load, one for each protocol and each way to confirm. None of them repeats a message. */
import { present } from '@warren/kernel'
import type { Dialect } from '../../clients/dialect.ts'
import { DIALECTS } from '../../clients/dialects.ts'
import { RawClient } from '../../clients/raw-client.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { WaitVhost } from '../waits/wait-vhost.ts'
import type { PublisherKind } from './load-shape.ts'
import { MqttClient } from './mqtt-client.ts'

export interface Publisher {
  /** Continues the login, and returns whether it is complete. */
  logIn(): boolean
  publish(body: string): void
  /** Whether it has received every confirm that it has asked for. */
  isConfirmed(): boolean
  /** Begins an orderly close. */
  close(): void
  /** Whether the broker has answered the close, or has closed the socket. */
  isClosed(): boolean
}

export interface PublisherSite {
  readonly vhost: WaitVhost
  readonly node: SimNode
  readonly name: string
  /** The routing key on `amq.topic`, or the name of the stream. */
  readonly topic: string
}

export function connectPublisher(kind: PublisherKind, site: PublisherSite): Publisher {
  if (kind === 'amqpConfirms') return amqpWithConfirms(site)
  return kind === 'mqttQos1' ? mqttWithConfirms(site) : withoutConfirms(DIALECTS[kind], site)
}

/** With `declares`, the publisher first declares the durable queue `topic`, and publishes directly to that queue. */
export function amqpWithConfirms({ vhost, node, name, topic }: PublisherSite, declares = false): Publisher {
  const unconfirmed = new Set<number>()
  let lastTag = 0
  let state: 'open' | 'closing' | 'closed' = 'open'
  const client = vhost.connect(node, {
    exchange: declares ? '' : 'amq.topic',
    setUp: (own) => {
      own.request({ kind: 'confirm.select', noWait: false })
      if (declares) own.declare(topic, { durable: true })
    },
    confirmed: ({ kind, deliveryTag, multiple }) => {
      if (kind === 'basic.nack') vhost.world.fail(`SIM-SHAPE-1: ${name} has received a nack from ${node.id}`)
      for (const tag of unconfirmed) if (multiple ? tag <= deliveryTag : tag === deliveryTag) unconfirmed.delete(tag)
    },
    closed: (reason) => {
      if (state === 'open') vhost.world.fail(`SIM-SHAPE-1: ${name} was disconnected by ${node.id}: ${reason}`)
      state = 'closed'
    },
  })
  return {
    logIn: () => client.isReady,
    publish(body) {
      lastTag += 1
      unconfirmed.add(lastTag)
      client.publish(topic, body)
    },
    isConfirmed: () => unconfirmed.size === 0,
    close() {
      state = 'closing'
      client.close()
    },
    isClosed: () => state === 'closed',
  }
}

/** The will goes to the targets of the load, whose consumers do not expect it. */
function mqttWithConfirms({ vhost, node, name, topic }: PublisherSite): Publisher {
  const will = { topic, payload: `the will of ${name}` }
  const client = new MqttClient(vhost, node, { clientId: name, isClean: true, will })
  return {
    logIn: () => client.isReady,
    publish: (body) => client.publish(topic, body),
    isConfirmed: () => client.isReady,
    close: () => client.close(),
    isClosed: () => client.isClosed,
  }
}

function withoutConfirms(dialect: Dialect, { vhost, node, name, topic }: PublisherSite): Publisher {
  let isClosing = false
  const client = new RawClient(present(node.application), dialect.protocol, () => {
    if (!isClosing) vhost.world.fail(`SIM-SHAPE-1: ${name} was disconnected by ${node.id}`)
  })
  const steps = dialect.logIn({ clientId: name, user: vhost.name, vhost: vhost.name, topic })
  let sentSteps = 0
  let sentMessages = 0
  return {
    logIn() {
      if (sentSteps > 0 && sentSteps - 1 !== dialect.unansweredStep && client.received === '') return false
      const step = steps[sentSteps]
      if (step === undefined) return true

      sentSteps += 1
      client.received = ''
      client.send(step)
      return false
    },
    publish(body) {
      client.send(dialect.publish(topic, body, sentMessages))
      sentMessages += 1
    },
    isConfirmed: () => true,
    close() {
      isClosing = true
      client.send(dialect.close)
      if (vhost.world.chance(0.5)) client.closeWhenSent()
    },
    isClosed: () => client.isClosed,
  }
}
