/** A vhost and a user of the same name, which keep the probes apart from a workload's policies, limits and checks. */
import { type PlainTable, plainToTable } from '@warren/codec'
import { present, type QueueName, type UserName, type VhostName } from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import { type Application, RecoveringClient } from '../clients/recovering-client.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'

/** Longer than every retry interval and close timeout of the broker. */
export const SERVICE_MS_MAX = 60_000

export class ProbeVhost {
  readonly world: World
  readonly cluster: SimCluster
  readonly name: VhostName
  /**
   * The members when the vhost was created. Some workloads leave nodes behind that never serve again: removed nodes,
   * and broken nodes that the operator has not removed yet.
   */
  readonly members: readonly SimNode[]

  private constructor(world: World, cluster: SimCluster, name: string) {
    this.world = world
    this.cluster = cluster
    this.name = name as VhostName
    this.members = [...cluster.nodes.values()].filter(
      ({ id, isBroken }) => !isBroken && cluster.newestMetadata.member(id) !== undefined,
    )
  }

  static async create(world: World, cluster: SimCluster, name: string): Promise<ProbeVhost> {
    const vhost = new ProbeVhost(world, cluster, name)
    await cluster.commit([{ kind: 'addVhost', name: vhost.name, description: '', tags: [] }])
    await vhost.addUser(name as UserName)
    return vhost
  }

  /** The nodes that accept clients. */
  get nodes(): readonly SimNode[] {
    return [...this.cluster.nodes.values()].filter(({ isServing }) => isServing)
  }

  pickNode(): SimNode {
    return present(this.world.pick(this.nodes), 'a node accepts clients')
  }

  queue(name: string): QueueRecord | undefined {
    return this.cluster.newestMetadata.queue(this.name, name as QueueName)
  }

  async addUser(user: UserName): Promise<void> {
    await this.cluster.commit([{ kind: 'addUser', name: user, passwordHash: 'none', tags: [] }])
    await this.cluster.commit([
      { kind: 'setPermissions', user, vhost: this.name, configure: '.*', write: '.*', read: '.*' },
    ])
  }

  /** The command that declares a durable queue on any running node. */
  declaration(name: string, table: PlainTable = {}, autoDelete = false): Extract<Command, { kind: 'declareQueue' }> {
    const flags = { durable: true, autoDelete, exclusive: false, serverNamed: false }
    // A node that returns from a stall holds its clients' requests until it is running again. This command bypasses that.
    const running = this.nodes.filter(({ id }) => this.cluster.newestMetadata.member(id)?.running === true)
    const placement = { leader: present(this.world.pick(running), 'a node is running').id, mirrors: [] }
    return {
      kind: 'declareQueue',
      vhost: this.name,
      name: name as QueueName,
      ...flags,
      arguments: plainToTable(table),
      ...placement,
    }
  }

  connect(node: SimNode, application: Partial<Application> = {}): RecoveringClient {
    return new RecoveringClient(this.world, node, { vhost: this.name, user: this.name, ...application })
  }

  /** Runs the cluster until `isDone`, and fails the run if that takes too long. */
  expect(what: string, isDone: () => boolean): Promise<void> {
    return this.cluster.until(what, SERVICE_MS_MAX, isDone)
  }
}
