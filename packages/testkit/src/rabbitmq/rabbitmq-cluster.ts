// A cluster of real RabbitMQ nodes on loopback, for measurements.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../nodes/index.ts'
import { RabbitmqNode, type RabbitmqNodeOptions } from './rabbitmq-node.ts'

export interface RabbitmqCluster {
  readonly nodes: readonly RabbitmqNode[]
  readonly first: RabbitmqNode
  /** Stops the nodes and removes their data. */
  stop(): Promise<void>
}

/** Starts `count` nodes named `<prefix>1@localhost` and so on. If one fails to start, all are stopped. */
export async function startRabbitmqCluster(
  prefix: string,
  count: number,
  settings?: readonly string[],
  ofFirst: Pick<RabbitmqNodeOptions, 'plugins' | 'settings'> = {},
): Promise<RabbitmqCluster> {
  const folder = mkdtempSync(join(tmpdir(), `rabbitmq-${prefix}-`))
  const nodes: RabbitmqNode[] = []
  const stop = async (): Promise<void> => {
    for (const node of nodes) await node.stop()
    rmSync(folder, { recursive: true, force: true })
  }
  const startOne = async (): Promise<RabbitmqNode> => {
    const name = `${prefix}${nodes.length + 1}@localhost`
    const ports = { amqpPort: await freePort(), distributionPort: await freePort() }
    const own = { ...(settings && { settings }), ...(nodes.length === 0 && ofFirst) }
    const node = new RabbitmqNode({ name, ...ports, folder: join(folder, name), ...own })
    nodes.push(node)
    await node.start()
    return node
  }
  try {
    const first = await startOne()
    while (nodes.length < count) (await startOne()).join(first)
    return { nodes, first, stop }
  } catch (error) {
    await stop()
    throw error
  }
}
