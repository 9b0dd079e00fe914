// Brokers on an imitation of cloud hardware: a network volume, and nodes in different zones. Each node has a network
// namespace of its own. The links to the clients are not delayed.
import { join } from 'node:path'
import { DegradableHardware } from '@warren/testkit/hardware'
import { NetworkCluster, NetworkedNodes, namespacesRefusal } from '@warren/testkit/network'
import { RabbitmqNode } from '@warren/testkit/rabbitmq'
import { stop } from '../../command-line.ts'
import type { Version } from './own-systems.ts'
import { rabbitmqOf, type System, warrenOf } from './systems.ts'

/** Both are added to the machine's own times. */
const SYNC_MS = 4
const ROUND_TRIP_MS = 2
const [AMQP_PORT, DISTRIBUTION_PORT, EPMD_PORT] = [5672, 25_672, 4369]

/** The lines of a benchmark's usage text that explain `--cloud`. */
export const CLOUD_USAGE = `  --cloud           adds ${SYNC_MS} ms to each disk sync and ${ROUND_TRIP_MS} ms to each round trip between nodes (Linux, root, a C
                    compiler)`

/** Ends the program if this machine cannot imitate the hardware. */
export function requireCloud(): void {
  const refusal = namespacesRefusal() ?? (DegradableHardware.isSupported() ? undefined : 'a C compiler is needed')
  if (refusal !== undefined) stop(`--cloud is not available: ${refusal}`)
}

export async function startCloudVersion({ name, programs }: Version, nodes: 1 | 3): Promise<System> {
  const hardware = temporaryHardware()
  const cluster = await NetworkCluster.start({ count: nodes, hardware, programs, roundTripMs: ROUND_TRIP_MS })
  slowDisks(hardware, nodes)
  return warrenOf(name, cluster, nodes)
}

/** Two clusters of three nodes without any delay: the first encrypts the traffic between its nodes, and the second does not. */
export async function startEncryptionSystems(): Promise<System[]> {
  const refusal = namespacesRefusal()
  if (refusal !== undefined) stop(`--encryption is not available: ${refusal}`)
  const start = async (name: string, settings: readonly string[]): Promise<System> =>
    warrenOf(name, await NetworkCluster.start({ count: 3, settings }), 3)
  return [await start('Warren', []), await start('Warren, unencrypted', ['cluster.encryption = false'])]
}

export async function startCloudRabbitmq(nodes: 1 | 3): Promise<System> {
  const hardware = temporaryHardware()
  const cluster = await NetworkedNodes.make(nodes, (number, { namespaces, folder }) => {
    const name = `rabbit@${namespaces.hostName(number)}`
    return new RabbitmqNode({
      name,
      folder: join(folder, name),
      amqpPort: AMQP_PORT,
      distributionPort: DISTRIBUTION_PORT,
      settings: ['loopback_users = none'],
      launcher: [...namespaces.launcher(number), ...hardware.launcher(number, join(folder, name))],
      address: namespaces.clientAddress(number),
    })
  })
  const first = cluster.node(1)
  await cluster.started(async () => {
    await cluster.delayLinks([DISTRIBUTION_PORT, EPMD_PORT], ROUND_TRIP_MS)
    await Promise.all(cluster.nodes.map((node) => node.start()))
    for (const node of cluster.nodes.slice(1)) node.join(first)
  })
  slowDisks(hardware, nodes)
  return rabbitmqOf({ nodes: cluster.nodes, first, stop: () => cluster.close() }, nodes)
}

function temporaryHardware(): DegradableHardware {
  const hardware = new DegradableHardware()
  process.once('exit', () => hardware.remove())
  return hardware
}

function slowDisks(hardware: DegradableHardware, nodes: number): void {
  for (let number = 1; number <= nodes; number += 1) hardware.degrade(number, { syncMs: SYNC_MS })
}
