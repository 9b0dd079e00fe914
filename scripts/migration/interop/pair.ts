// A Warren node and an independent RabbitMQ node with its plugins.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, type LocalNode, startCluster } from '@warren/testkit/nodes'
import { RabbitmqNode } from '@warren/testkit/rabbitmq'
import type { Ports } from './protocol-clients.ts'
import { Side } from './side.ts'

export interface Pair {
  readonly warren: Side
  readonly rabbitmq: Side
  readonly warrenNode: LocalNode
  readonly rabbitmqNode: RabbitmqNode
  readonly rabbitmqStreamPort: number
  readonly rabbitmqPorts: Ports
  /** Whether the RabbitMQ is of release 4 or later. */
  readonly isRelease4: boolean
  stop(): Promise<void>
}

/** A description, and a function that returns its observation or throws. */
export type Trial = readonly [what: string, run: () => Promise<string>]

const PLUGINS = ['management', 'shovel_management', 'federation_management', 'stream_management', 'mqtt', 'stomp']

/** A RabbitMQ node with the plugins of a migration. */
export async function startRabbitmq(
  name: string,
): Promise<Pick<Pair, 'rabbitmq' | 'rabbitmqNode' | 'rabbitmqStreamPort' | 'rabbitmqPorts'>> {
  const [apiPort, rabbitmqStreamPort] = [await freePort(), await freePort()]
  const rabbitmqPorts = { amqp: await freePort(), mqtt: await freePort(), stomp: await freePort() }
  const rabbitmqNode = new RabbitmqNode({
    name: `${name}-${process.pid}@localhost`,
    folder: mkdtempSync(join(tmpdir(), 'interop-')),
    amqpPort: rabbitmqPorts.amqp,
    distributionPort: await freePort(),
    plugins: PLUGINS.map((plugin) => `rabbitmq_${plugin}`),
    settings: [
      `management.tcp.port = ${apiPort}`,
      'management.tcp.ip = 127.0.0.1',
      `stream.listeners.tcp.1 = 127.0.0.1:${rabbitmqStreamPort}`,
      `mqtt.listeners.tcp.1 = 127.0.0.1:${rabbitmqPorts.mqtt}`,
      `stomp.listeners.tcp.1 = 127.0.0.1:${rabbitmqPorts.stomp}`,
    ],
    savesCpu: true,
  })
  process.once('exit', () => rabbitmqNode.signal('SIGKILL'))
  await rabbitmqNode.start().catch(async (error: unknown) => {
    await rabbitmqNode.stop()
    throw error
  })
  const rabbitmq = new Side({
    name: 'RabbitMQ',
    uri: rabbitmqNode.uri,
    apiPort,
    async crash() {
      await rabbitmqNode.kill()
      rabbitmqNode.launch()
      await rabbitmqNode.ready()
    },
  })
  return { rabbitmq, rabbitmqNode, rabbitmqStreamPort, rabbitmqPorts }
}

export async function startPair(): Promise<Pair> {
  const ownPort = await freePort()
  const cluster = await startCluster(1, {
    joined: false,
    protocols: ['stream', 'mqtt', 'stomp'],
    flags: ['--http-port', String(ownPort)],
  })
  const warrenNode = cluster.node(1)
  const theirs = await startRabbitmq('interop').catch(async (error: unknown) => {
    await cluster.close()
    throw error
  })
  const warren = new Side({
    name: 'Warren',
    uri: warrenNode.uri,
    apiPort: ownPort,
    async crash() {
      await warrenNode.kill()
      warrenNode.start()
      await warrenNode.ready()
    },
  })
  return {
    ...theirs,
    warren,
    warrenNode,
    isRelease4: !theirs.rabbitmqNode.hasMirroredQueues,
    async stop() {
      await cluster.close()
      await theirs.rabbitmqNode.stop()
    },
  }
}
