/** Nodes of either site fail for good, and the operator removes them with `forget_cluster_node`. */
import { assertNever, present } from '@warren/kernel'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { queuesOnlyOn } from '../losses/sole-replicas.ts'
import type { World } from '../world/world.ts'
import type { Sites } from './scenario/sites.ts'
import type { Removal } from './scenario/standby-plan.ts'
import type { SiteBuilder } from './site-builder.ts'
import type { SiteFaults } from './site-faults.ts'
import type { SiteLosses } from './site-losses.ts'
import type { SiteOperator } from './site-operator.ts'

const SWITCHOVER_MS_MAX = 20_000
/** About the time in which a new primary site starts, and copies its queues to their mirrors. */
const GROWTH_MS = 400

interface RemovalDependencies {
  readonly world: World
  readonly cluster: SimCluster
  readonly sites: Sites
  readonly builder: SiteBuilder
  readonly faults: SiteFaults
  readonly operator: SiteOperator
  readonly losses: SiteLosses
}

export class NodeRemovals {
  readonly #dependencies: RemovalDependencies

  constructor(dependencies: RemovalDependencies) {
    this.#dependencies = dependencies
  }

  async play({ node }: Removal): Promise<void> {
    await this.#dependencies.operator.awaitCopy()
    switch (node) {
      case 'primary':
        return this.#removePrimaryNode()
      case 'standby':
        return this.#replaceStandbyNode()
      case 'newPrimary':
        return this.#removeAfterSwitchover()
      case 'logFiles':
        return this.#removeLogFiles()
      default:
        return assertNever(node)
    }
  }

  /** A node of either site fails for good in a disaster. Call it before the old site dies. */
  loseNode(site: 'old' | 'new'): SimNode {
    const { sites, losses } = this.#dependencies
    const node = this.#pick(site === 'old' ? sites.primary : sites.standby)
    const copies = [...(node.metadata?.queues() ?? [])].filter(({ standby }) => standby === node.id)
    losses.lostReplicas = { old: queuesOnlyOn(node, sites.primary), new: copies.map(({ name }) => name) }
    node.break()
    return node
  }

  /** The standby site lacks the last messages if the link has failed before the node. */
  async #removePrimaryNode(): Promise<void> {
    const { world, cluster, sites, faults, operator, losses } = this.#dependencies
    const node = this.#pick(sites.primary)
    losses.probe.startWorker(sites.primary)
    await cluster.pass(world.between(0, 500))
    const reconnect = sites.cut(world.chance(0.5) ? sites.link : [])
    await losses.probe.publish(sites.primary)
    losses.probe.stopWorker()

    const unreplicated = queuesOnlyOn(node, sites.primary)
    const { copiedUntilMs } = operator
    faults.breakNode(node)
    reconnect()
    const { restored, incomplete, deleted } = await operator.previewRemoval(node)
    const named: readonly string[] = [...restored, ...incomplete, ...deleted].map(({ name }) => name)
    // SIM-LOSS-1 allows only the loss of messages that no other node has, and SIM-LOSS-2 only in the named queues.
    const names = unreplicated.filter((name) => named.includes(name))
    await operator.forget(node)
    losses.probe.ledger.allowLoss(
      ({ queue, confirmedMs }) => names.includes(queue.name) && confirmedMs >= copiedUntilMs,
    )
  }

  /** RESORT-9. The standby site has every message, so none may be lost, whichever nodes restart with that node. */
  async #removeLogFiles(): Promise<void> {
    const { world, cluster, sites, faults, operator, losses } = this.#dependencies
    await losses.probe.publish(sites.primary)
    const publishedMs = world.nowMs
    await cluster.poll(
      'the standby site has the messages',
      SWITCHOVER_MS_MAX,
      () => operator.copiedUntilMs > publishedMs,
    )

    const node = present(world.pick(sites.primary), 'a site has nodes')
    const stopped = world.chance(0.5) ? sites.primary : [node]
    for (const each of stopped) faults.breakNode(each)
    node.disk.lose('messages')
    for (const each of stopped) each.startForCommand(async () => each.startApp())
  }

  async #replaceStandbyNode(): Promise<void> {
    const { sites, builder, faults, operator, losses } = this.#dependencies
    const node = this.#pick(sites.standby)
    faults.breakNode(node)
    await losses.probe.publish(sites.primary)
    await operator.forget(node)
    await builder.add(present(node.site, 'each node has a site'), [node.identity.role])
  }

  /** The former primary site has every message, so none may be lost. */
  async #removeAfterSwitchover(): Promise<void> {
    const { world, cluster, sites, faults, operator } = this.#dependencies
    const node = this.#pick(sites.standby)
    const hasOneVoter = sites.primary.filter(({ identity }) => identity.role === 'disc').length === 1
    await operator.beginSwitchover()
    await cluster.until('the sites have changed roles', SWITCHOVER_MS_MAX, () => sites.isPrimary(node))
    if (hasOneVoter && node.identity.role === 'disc') return this.#removeSecondVoter()

    await cluster.pass(world.between(0, GROWTH_MS))
    faults.breakNode(node)
    await operator.forget(node)
  }

  /** VOTES-3. The operator follows the logged advice if the failure has cost the quorum. */
  async #removeSecondVoter(): Promise<void> {
    const { world, cluster, sites, builder, faults, operator } = this.#dependencies
    const findVoter = (): SimNode | undefined =>
      sites.primary.find(({ id }) => sites.standby.some(({ service }) => service?.status().voters.includes(id)))
    await cluster.until('a new node has a vote', SWITCHOVER_MS_MAX, () => findVoter() !== undefined)
    const node = present(findVoter(), 'a new node has a vote')
    if (world.chance(0.5)) await cluster.pass(world.between(0, GROWTH_MS))
    faults.breakNode(node)

    const others = sites.primary.filter((other) => other !== node)
    const statuses = () => others.flatMap(({ service }) => service?.status() ?? [])
    const findAdvised = (): SimNode | undefined =>
      others.find(({ peer }) =>
        statuses().some(({ quorumAdvice }) => quorumAdvice?.includes(`${peer.name} force_boot`)),
      )
    const hasQuorum = (): boolean =>
      others.every(({ isServing, metadata }) => isServing && metadata?.member(node.id)?.running === false)
    await cluster.poll(
      'the site continues, or advises',
      SWITCHOVER_MS_MAX,
      () => hasQuorum() || findAdvised() !== undefined,
    )

    const advised = findAdvised()
    if (advised !== undefined) {
      operator.counts.forcedStarts += 1
      for (const other of others) faults.breakNode(other) // A start is not forced while another member runs.
      await builder.forceBoot(advised)
      for (const other of others) if (other !== advised) other.startForCommand(async () => other.startApp())
    }
    await operator.forget(node)
  }

  /** Prefers a ram node, whose site keeps its quorum without it. */
  #pick(nodes: readonly SimNode[]): SimNode {
    const ramNode = nodes.find(({ identity }) => identity.role === 'ram')
    return ramNode ?? present(this.#dependencies.world.pick(nodes), 'a site has nodes')
  }
}
