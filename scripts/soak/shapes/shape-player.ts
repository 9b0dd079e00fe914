// Plays one shape on a running cluster: declares its targets, runs its clients, and deletes the targets.
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage } from '@warren/kernel'
import { NumberedBodies } from '@warren/testkit/clients'
import type { DegradableHardware } from '@warren/testkit/hardware'
import { type LocalNode, type ProcessCluster, until } from '@warren/testkit/nodes'
import { type Channel, connect } from 'amqplib'
import { startBusyRelay } from './busy-relay.ts'
import { amqpClient } from './clients/amqp.ts'
import { amqp10Client } from './clients/amqp10.ts'
import { createSession, mqttClient } from './clients/mqtt.ts'
import { type ClientAddress, type Closable, EXCHANGE, type ShapeClient } from './clients/shape-client.ts'
import { stompClient } from './clients/stomp.ts'
import { streamClient } from './clients/stream.ts'
import { type Protocol, type PublisherShape, type Shape, type TargetShape, targetsOf } from './shape.ts'
import { ShapeLedger } from './shape-ledger.ts'

/** A shape takes seconds. This deadline only ends a run that hangs. */
const SHAPE_MS_MAX = 240_000
const PACE_MS = 5

const CLIENTS: Readonly<Record<Protocol, ShapeClient>> = {
  amqp: amqpClient,
  amqp10: amqp10Client,
  mqtt: mqttClient,
  stomp: stompClient,
  stream: streamClient,
}

export class ShapePlayer {
  readonly #shape: Shape
  readonly #cluster: ProcessCluster
  readonly #hardware: DegradableHardware
  readonly #ledger: ShapeLedger
  readonly #bodies = new NumberedBodies()
  readonly #failure = Promise.withResolvers<never>()
  readonly #end = new AbortController()

  constructor(shape: Shape, cluster: ProcessCluster, hardware: DegradableHardware) {
    this.#shape = shape
    this.#cluster = cluster
    this.#hardware = hardware
    this.#ledger = new ShapeLedger(shape.messagesPerPublisher)
    setMaxListeners(0, this.#end.signal)
  }

  /** Returns the number of deliveries. Rejects at the first nack, close, cancellation or wrong delivery. */
  async play(): Promise<number> {
    const timedOut = (): void => this.#failure.reject(new Error(`not complete: ${this.#ledger.describeMissing()}`))
    const deadline = setTimeout(timedOut, SHAPE_MS_MAX)
    try {
      await Promise.race([this.#run(), this.#failure.promise])
      return this.#ledger.delivered
    } finally {
      clearTimeout(deadline)
      this.#end.abort()
    }
  }

  async #run(): Promise<void> {
    const { publishers, targets } = this.#shape
    const connections = await Promise.all(this.#cluster.nodes.map(({ uri }) => connect(uri, { noDelay: true })))
    for (const connection of connections) connection.on('error', this.#failure.reject)
    const channels = await Promise.all(connections.map((connection) => connection.createChannel()))
    const channelAt = ({ leader }: TargetShape): Channel => channels[leader - 1] as Channel // One for each node.
    await Promise.all(targets.map((target) => this.#declare(target, channelAt(target))))

    const isLate = ({ consumer }: TargetShape): boolean => consumer.speed === 'late'
    const early = await Promise.all(targets.filter((each) => !isLate(each)).map((each) => this.#consume(each)))
    const sends = await Promise.all(publishers.map((publisher) => this.#openPublisher(publisher)))
    await Promise.all([this.#pauseDisk(), ...sends.map((send) => send())])
    const late = await Promise.all(targets.filter(isLate).map((each) => this.#consume(each)))
    await until('every message has arrived', () => this.#ledger.isComplete, SHAPE_MS_MAX)

    await Promise.all([...early, ...late].map((consumer) => consumer.close()))
    const queues = targets.filter(({ type }) => type !== 'session')
    await Promise.all(queues.map((target) => channelAt(target).deleteQueue(target.name)))
    await Promise.all(connections.map((connection) => connection.close()))
  }

  async #declare({ name, type, leader }: TargetShape, channel: Channel): Promise<void> {
    if (type === 'session') return createSession(this.#address(name, 'mqtt', leader), name, this.#shape.name)
    const queueType = type === 'mirrored' ? 'classic' : type // A policy mirrors the queues by their names.
    const settings = { 'x-queue-type': queueType, 'x-queue-leader-locator': 'client-local' }
    await channel.assertQueue(name, { arguments: settings })
    await channel.bindQueue(name, EXCHANGE, this.#shape.name)
  }

  async #consume(target: TargetShape): Promise<Closable> {
    const { protocol, node, speed } = target.consumer
    const direct = this.#address(`the consumer of ${target.name}`, protocol, node)
    const port = speed === 'busy' ? await startBusyRelay(direct.port, this.#end.signal) : direct.port
    // A pause of a disk moves the leaders of replicated queues, which then redeliver their unacknowledged messages.
    const mayMove = this.#shape.diskPause !== undefined && target.type !== 'classic' && target.type !== 'stream'
    return CLIENTS[protocol].openConsumer({ ...direct, port }, target, (body, isRedelivered) => {
      const violation = this.#ledger.record(target.name, body, mayMove && isRedelivered)
      if (violation !== undefined) direct.failed(violation)
    })
  }

  /** Returns the function that sends all the publisher's messages and closes it, so that all can begin at once. */
  async #openPublisher(shape: PublisherShape): Promise<() => Promise<void>> {
    const { name, targets, messagesPerPublisher, bodyBytes } = this.#shape
    const id = this.#bodies.openChannel()
    const receivers = targetsOf(shape, targets)
    for (const target of receivers) this.#ledger.expect(target.name, id)
    const address = this.#address(`publisher ${id}`, shape.protocol, shape.node)
    const destination = shape.protocol === 'stream' ? (receivers[0]?.name ?? name) : name
    const publisher = await CLIENTS[shape.protocol].openPublisher(address, shape, destination)

    return async () => {
      const sent: Promise<unknown>[] = []
      for (let count = 0; count < messagesPerPublisher; count += 1) {
        const { body } = this.#bodies.next(id, bodyBytes)
        const published = publisher.publish(body).catch((error) => address.failed(errorMessage(error)))
        sent.push(published)
        if (shape.isPaced) await (shape.hasConfirms ? published : sleep(PACE_MS))
      }
      await Promise.all(sent)
      await publisher.close()
    }
  }

  async #pauseDisk(): Promise<void> {
    const { diskPause } = this.#shape
    if (diskPause === undefined) return
    const { node, durationMs } = diskPause
    this.#hardware.degrade(node, { isHung: true })
    await sleep(durationMs)
    this.#hardware.degrade(node, {})
  }

  #address(client: string, protocol: Protocol, number: number): ClientAddress {
    return {
      port: portOf(this.#cluster.node(number), protocol),
      failed: (problem) => this.#failure.reject(new Error(`${client} (${protocol}, node ${number}): ${problem}`)),
    }
  }
}

function portOf(node: LocalNode, protocol: Protocol): number {
  if (protocol === 'amqp' || protocol === 'amqp10') return node.options.amqpPort
  return node.port(protocol === 'stomp' ? 'web-stomp' : protocol)
}
