// A Warren node and an independent RabbitMQ node with its plugins.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, type LocalNode, startCluster } from '@warren/testkit/nodes'
import { RabbitmqNode } from '@warren/testkit/rabbitmq'
import { Side } from './side.ts'

export interface Pair {
  readonly warren: Side
  readonly rabbitmq: Side
  readonly warrenNode: LocalNode
  readonly rabbitmqNode: RabbitmqNode
  readonly rabbitmqStreamPort: number
  /** Whether the RabbitMQ is of release 4 or later. */
  readonly isRelease4: boolean
  stop(): Promise<void>
}

/** A description, and a function that returns its observation or throws. */
export type Trial = readonly [what: string, run: () => Promise<string>]

const PLUGINS = ['management', 'shovel_management', 'federation_management', 'stream_management']

export async function startPair(): Promise<Pair> {
  const [ownPort, theirPort, rabbitmqStreamPort] = [await freePort(), await freePort(), await freePort()]
  const cluster = await startCluster(1, {
    joined: false,
    protocols: ['stream'],
    flags: ['--http-port', String(ownPort)],
  })
  const warrenNode = cluster.node(1)
  const rabbitmqNode = new RabbitmqNode({
    name: `interop-${process.pid}@localhost`,
    folder: mkdtempSync(join(tmpdir(), 'interop-')),
    amqpPort: await freePort(),
    distributionPort: await freePort(),
    plugins: PLUGINS.map((name) => `rabbitmq_${name}`),
    settings: [
      `management.tcp.port = ${theirPort}`,
      'management.tcp.ip = 127.0.0.1',
      `stream.listeners.tcp.1 = 127.0.0.1:${rabbitmqStreamPort}`,
    ],
  })
  process.once('exit', () => rabbitmqNode.signal('SIGKILL'))
  const stop = async (): Promise<void> => {
    await cluster.close()
    await rabbitmqNode.stop()
  }
  await rabbitmqNode.start().catch(async (error: unknown) => {
    await stop()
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
  const rabbitmq = new Side({
    name: 'RabbitMQ',
    uri: rabbitmqNode.uri,
    apiPort: theirPort,
    async crash() {
      await rabbitmqNode.kill()
      rabbitmqNode.launch()
      await rabbitmqNode.ready()
    },
  })
  return {
    warren,
    rabbitmq,
    warrenNode,
    rabbitmqNode,
    rabbitmqStreamPort,
    isRelease4: !rabbitmqNode.hasMirroredQueues,
    stop,
  }
}
