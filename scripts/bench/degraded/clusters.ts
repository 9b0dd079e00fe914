// Three nodes of Warren or RabbitMQ 4 in network namespaces, whose disks, links and name lookups can be degraded.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { DegradableHardware } from '@warren/testkit/hardware'
import { type Namespaces, NetworkCluster, NetworkedNodes } from '@warren/testkit/network'
import { queueFacts, until } from '@warren/testkit/nodes'
import { RabbitmqNode } from '@warren/testkit/rabbitmq'
import { leadsMetadata } from '../messages/systems.ts'
import { fill } from './load.ts'

const NODES = 3
const STEP_MS = 180_000

/** Nodes are named by their numbers, which start at 1. */
export interface DegradableCluster {
  readonly name: string
  readonly hardware: DegradableHardware
  readonly namespaces: Namespaces
  uri(node: number): string
  /** Returns 0 if there is none. */
  metadataLeader(): Promise<number>
  /** Gives a quorum queue its second replica, and returns the milliseconds until that has every message. */
  addReplica(queue: string, leader: number, node: number): Promise<number>
  /** Kills and starts a node, and resolves once it serves. */
  restart(node: number): Promise<void>
  close(): Promise<void>
}

export async function startWarren(hardware: DegradableHardware): Promise<DegradableCluster> {
  const cluster = await NetworkCluster.start({ count: NODES, hardware })
  return {
    name: 'Warren',
    hardware,
    namespaces: cluster.namespaces,
    uri: (node) => cluster.node(node).uri,
    metadataLeader: async () => cluster.nodes.findIndex(leadsMetadata) + 1,
    async addReplica(queue, leader, node) {
      const { name } = cluster.node(node)
      const startMs = performance.now()
      await cluster.node(leader).control('add_member', [queue, name], STEP_MS)
      const isInSync = async (): Promise<boolean> => {
        const facts = await queueFacts(cluster.node(leader), queue, 'synchronised_mirrors')
        return String(facts?.synchronised_mirrors).includes(name)
      }
      await until('the new replica is in sync', isInSync, STEP_MS)
      return performance.now() - startMs
    },
    async restart(node) {
      await cluster.node(node).kill()
      cluster.node(node).start()
      await cluster.node(node).ready(STEP_MS)
    },
    close: () => cluster.close(),
  }
}

export async function startRabbitmq(hardware: DegradableHardware): Promise<DegradableCluster> {
  const cluster = await NetworkedNodes.make(NODES, (number, { namespaces, folder }) => {
    const name = `rabbit@${namespaces.hostName(number)}`
    return new RabbitmqNode({
      name,
      folder: join(folder, name),
      amqpPort: 5672,
      distributionPort: 25_672,
      settings: ['loopback_users = none'],
      launcher: [...namespaces.launcher(number), ...hardware.launcher(number, join(folder, name))],
      address: namespaces.clientAddress(number),
    })
  })
  await cluster.started(async () => {
    await Promise.all(cluster.nodes.map((node) => node.start()))
    for (const node of cluster.nodes.slice(1)) node.join(cluster.node(1))
  })
  return {
    name: `RabbitMQ ${cluster.node(1).release}`,
    hardware,
    namespaces: cluster.namespaces,
    uri: (node) => cluster.node(node).uri,
    async metadataLeader() {
      const leader = await cluster.node(1).call('ra_leaderboard', 'lookup_leader', '[rabbitmq_metadata]')
      return cluster.nodes.findIndex(({ name }) => leader?.includes(name)) + 1
    },
    async addReplica(queue, leader, node) {
      const add = `rabbit_quorum_queue:add_member(<<"/">>, <<"${queue}">>, '${cluster.node(node).name}', voter, ${STEP_MS})`
      // The call gives up on a long copy, which continues nevertheless.
      const members = `ra:members({local, {'%2F_${queue}', node()}})`
      // The node reports the start, so that the time that rabbitmqctl takes to load does not count.
      const startMs = Number(
        await evaluate(
          cluster,
          leader,
          `T = os:system_time(millisecond), catch ${add}, {ok, [_, _], _} = ${members}, T.`,
        ),
      )
      // With two voters, a confirm needs the new replica to have the whole log.
      await fill(cluster.node(leader).uri, queue, { count: 1, bytes: 1 })
      return Date.now() - startMs
    },
    async restart(node) {
      await cluster.node(node).kill()
      cluster.node(node).launch()
      await cluster.node(node).ready()
    },
    close: () => cluster.close(),
  }
}

/** Unlike `RabbitmqNode.ctl`, this lets the publishers continue. */
async function evaluate(cluster: NetworkedNodes<RabbitmqNode>, node: number, expression: string): Promise<string> {
  const [ctl, env] = cluster.node(node).programOf('rabbitmqctl')
  const [program = '', ...args] = [...cluster.namespaces.launcher(node), ctl, 'eval', expression]
  return (await promisify(execFile)(program, args, { env, timeout: STEP_MS })).stdout
}
