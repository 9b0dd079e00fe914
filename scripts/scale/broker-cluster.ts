// One interface to a local cluster of three Warren or RabbitMQ nodes.
import { type ProcessCluster, processorMs, startCluster } from '@warren/testkit/nodes'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'

export const NODES = 3
const EVERYTHING = ['.*', '.*', '.*'] as const

export interface BrokerCluster {
  readonly name: string
  readonly ports: readonly number[]
  /** The CPU time that the nodes have used so far, or 0 on systems other than Linux. */
  cpuMs(): number
  /** Adds a vhost in which guest has all permissions. */
  addVhost(vhost: string): Promise<void>
  /** Deletes a vhost with its contents. */
  deleteVhost(vhost: string): Promise<void>
  stop(): Promise<void>
}

export async function startWarren(flags: readonly string[] = []): Promise<BrokerCluster & { cluster: ProcessCluster }> {
  const cluster = await startCluster(NODES, { joined: true, flags })
  const first = cluster.node(1)
  return {
    name: 'Warren',
    cluster,
    ports: cluster.nodes.map((node) => node.options.amqpPort),
    cpuMs: () => processorMs(cluster.nodes.map((node) => node.processId)),
    addVhost: async (vhost) => {
      await first.mustCtl('add_vhost', vhost)
      await first.mustCtl('set_permissions', '-p', vhost, 'guest', ...EVERYTHING)
    },
    deleteVhost: async (vhost) => {
      await first.mustCtl('delete_vhost', vhost)
    },
    stop: () => cluster.close(),
  }
}

export async function startRabbitmq(): Promise<BrokerCluster> {
  const { nodes, first, stop } = await startRabbitmqCluster('scale', NODES)
  return {
    name: 'RabbitMQ 3.10',
    ports: nodes.map((node) => node.amqpPort),
    cpuMs: () => processorMs(nodes.map((node) => node.processId)),
    addVhost: async (vhost) => {
      first.ctl('add_vhost', vhost)
      first.ctl('set_permissions', '-p', vhost, 'guest', ...EVERYTHING)
    },
    deleteVhost: async (vhost) => {
      first.ctl('delete_vhost', vhost)
    },
    stop,
  }
}
