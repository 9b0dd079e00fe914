/**
 * The guarantees of three nodes, for a cluster with one or two disc nodes.
 *
 * SIM-PAIR-1 The lineages form one chain. No node takes requests in an earlier one, except a ram node whose disc nodes
 * have all exited.
 * SIM-PAIR-2 No node takes requests while it has a user whose deletion was confirmed.
 * SIM-PAIR-3 Every confirmed message reaches a consumer.
 * SIM-PAIR-4 At most one delivery of a confirmed message lacks the flag `redelivered`.
 */
import type { Lineage, UserName } from '@warren/kernel'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { World } from '../world/world.ts'

export class PairLedger {
  confirmed = 0
  revoked = 0
  /** The clients only consume from now on. */
  isDraining = false
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #lineages: Lineage[] = []
  readonly #owed = new Set<string>()
  readonly #confirmedIds = new Set<string>()
  readonly #received = new Set<string>()
  /** A former leader's first delivery can arrive after its successor's redelivery. */
  readonly #firstDelivered = new Set<string>()
  readonly #deletedUsers = new Set<UserName>()

  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.#cluster = cluster
  }

  get takeovers(): number {
    return this.#lineages.length
  }

  get hasAllArrived(): boolean {
    return this.#owed.size === 0
  }

  confirm(id: string): void {
    this.confirmed += 1
    this.#confirmedIds.add(id)
    if (!this.#received.has(id)) this.#owed.add(id)
  }

  receive(host: SimBroker, id: string, isRedelivered: boolean): void {
    this.#world.note('get', host.id, id, isRedelivered)
    if (this.#firstDelivered.has(id) && this.#confirmedIds.has(id) && !isRedelivered)
      this.#world.fail(`SIM-PAIR-4: ${id} was delivered for the first time again, on ${host.id}`)
    if (!isRedelivered) this.#firstDelivered.add(id)
    this.#received.add(id)
    this.#owed.delete(id)
  }

  userDeleted(name: UserName): void {
    this.#world.note('deleted', name)
    this.revoked += 1
    this.#deletedUsers.add(name)
  }

  /** Runs after each event. */
  check(): void {
    for (const { application: host } of this.#cluster.nodes.values()) {
      if (host === undefined) continue
      const metadata = host.metadata()
      const generation = metadata.lineages.length
      if (generation > this.#lineages.length) this.#lineages.push(metadata.lineage)
      if (generation > 0 && this.#lineages[generation - 1] !== metadata.lineage)
        this.#world.fail(`SIM-PAIR-1: ${host.id} has continued beside another side`)

      const isBehind = generation < this.#lineages.length
      let deletedUser: UserName | undefined
      for (const { name } of metadata.users()) if (this.#deletedUsers.has(name)) deletedUser = name
      const hasDeletedUser = deletedUser !== undefined
      if (!(isBehind || hasDeletedUser) || host.process.isStopped || !host.takesRequests) continue
      const isRam = metadata.member(host.id)?.role === 'ram'
      if (isBehind && !(isRam && host.service.servesAlone))
        this.#world.fail(`SIM-PAIR-1: ${host.id} serves although another node has continued without it`)
      if (hasDeletedUser) this.#world.fail(`SIM-PAIR-2: ${host.id} serves with the deleted user ${deletedUser}`)
    }
  }
}
