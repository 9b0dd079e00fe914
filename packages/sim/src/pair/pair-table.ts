/**
 * One failure of a disc node in a healthy cluster, and the nodes that must then serve (network-partitions.md).
 *
 * SIM-PAIR-5 After a stop or an exit the other nodes serve at once, also if the node's address has vanished.
 * SIM-PAIR-6 After a silent failure, the disc node that reaches the witness continues. Without a witness the tie-breaker
 * does, and the ram nodes of a sole disc node pause. A node that was only frozen does not pause when it wakes.
 * SIM-PAIR-7 If the tie-breaker has failed silently, the other node pauses and names the command that lets it continue.
 * SIM-PAIR-8 A node that has continued alone starts alone. The other node waits for it.
 */
import { present } from '@warren/kernel'
import { pairArbiter } from '@warren/model'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { SimNetwork } from '../network/sim-network.ts'
import type { World } from '../world/world.ts'

const EXITS = ['kill', 'vanish', 'stop'] as const
const SILENT_FAILURES = ['drop', 'reject', 'freeze', 'power loss'] as const
type Failure = (typeof EXITS)[number] | (typeof SILENT_FAILURES)[number]

/** Less than the failure detection time and a takeover, which an exit must not need. */
const EXIT_MS_MAX = 1200
/** Includes the restart of a ram node in the new lineage. */
const DECISION_MS_MAX = 8000
/** Longer than the failure detection time and a takeover. */
const UNDISTURBED_MS = 2000
/** In this time a healthy cluster has recorded its roles, and all nodes have leases. */
const CALM_MS = 500

export function setFirewall(
  network: SimNetwork,
  kind: 'drop' | 'reject',
  node: SimNode,
  others: readonly SimNode[],
): void {
  for (const other of others.filter((each) => each !== node)) {
    for (const [{ process: from }, { process: to }] of [
      [node, other],
      [other, node],
    ] as const) {
      if (kind === 'drop') network.cut(from.name, to.name)
      else network.setRefusing(from.name, to.name, true)
    }
  }
}

function serves({ application, isHealthy }: SimNode): boolean {
  return isHealthy && application?.takesRequests === true
}

function leadsAlone(node: SimNode): boolean {
  const isAbsent = ({ id, role, running }: { id: string; role: string; running: boolean }): boolean =>
    id === node.id || role === 'ram' || !running
  return serves(node) && [...present(node.metadata).members()].every(isAbsent)
}

export class PairTable {
  /** The uses of force_boot. */
  forced = 0
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #nodes: readonly SimNode[]

  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.#cluster = cluster
    this.#nodes = [...cluster.nodes.values()]
  }

  /** Ends with all nodes started and the network healed. */
  async play(): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    await cluster.pass(world.between(CALM_MS, 2 * CALM_MS))
    const discNodes = this.#nodes.filter(({ identity }) => identity.role === 'disc')
    const victim = present(world.pick(discNodes))
    const other = discNodes.find((node) => node !== victim)
    const isTieBreaker = pairArbiter(cluster.newestMetadata)?.id === victim.id
    const failure = present(world.pick([...EXITS, ...SILENT_FAILURES]))
    const isExit = EXITS.some((exit) => exit === failure)
    world.note('failure', victim.id, failure)
    await this.#fail(victim, failure)

    if (other === undefined) await this.#expectOfRamNodes(victim, isExit)
    else if (isExit || !isTieBreaker) await this.#expectSurvivor(other, victim, isExit)
    else await this.#expectPause(other, victim, failure)

    cluster.network.healAll()
    victim.process.resume()
    victim.start()
    victim.startApp()
  }

  async #fail(victim: SimNode, failure: Failure): Promise<void> {
    const cluster = this.#cluster
    if (failure === 'stop') victim.stopApp(async () => {})
    else if (failure === 'freeze') victim.process.stop()
    else if (failure === 'power loss') victim.losePower()
    else if (failure === 'kill' || failure === 'vanish') victim.crash()
    else setFirewall(cluster.network, failure, victim, this.#nodes)

    if (failure === 'vanish') await cluster.pass(cluster.network.conditions.delayMsMax)
    if (failure === 'vanish' || failure === 'power loss') cluster.isolate([victim.id])
  }

  async #expectOfRamNodes(disc: SimNode, isExit: boolean): Promise<void> {
    await this.#cluster.pass(UNDISTURBED_MS)
    for (const node of this.#nodes) {
      if (node === disc) continue
      if (isExit && !serves(node)) this.#world.fail(`SIM-PAIR-5: ${node.id} has not continued`)
      if (!isExit && node.isServing) this.#world.fail(`SIM-PAIR-6: ${node.id} has not paused`)
    }
    if (!isExit && disc.isHealthy && !serves(disc)) this.#world.fail('SIM-PAIR-6: the disc node has not continued')
  }

  async #expectSurvivor(survivor: SimNode, victim: SimNode, isExit: boolean): Promise<void> {
    const cluster = this.#cluster
    const { incarnation } = survivor
    if (isExit) await cluster.poll(`SIM-PAIR-5: ${survivor.id} continues`, EXIT_MS_MAX, () => leadsAlone(survivor))
    const haveContinued = (): boolean =>
      leadsAlone(survivor) && this.#nodes.every((node) => (node === victim ? !serves(node) : serves(node)))
    await cluster.poll(`SIM-PAIR-6: the side of ${survivor.id} continues`, DECISION_MS_MAX, haveContinued)
    if (survivor.incarnation !== incarnation) this.#world.fail(`SIM-PAIR-6: ${survivor.id} has restarted`)
    if (this.#world.chance(0.3)) await this.#restartApart(survivor, victim)
    else if (victim.process.isStopped) await this.#expectReturn(victim)
  }

  async #expectReturn(frozen: SimNode): Promise<void> {
    const { incarnation } = frozen
    const isBack = (): boolean => serves(frozen) || frozen.incarnation !== incarnation || !frozen.isRunning
    frozen.process.resume()
    await this.#cluster.until('the frozen node has returned', DECISION_MS_MAX, () => isBack() || !frozen.isServing)
    if (!isBack()) this.#world.fail(`SIM-PAIR-6: ${frozen.id} has paused, and closed its clients`)
  }

  async #expectPause(other: SimNode, tieBreaker: SimNode, failure: Failure): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    await cluster.pass(UNDISTURBED_MS)
    if (other.isServing) world.fail(`SIM-PAIR-7: ${other.id} has not paused`)
    if (tieBreaker.isHealthy)
      await cluster.poll('SIM-PAIR-6: the tie-breaker continues', DECISION_MS_MAX, () => leadsAlone(tieBreaker))
    if (failure !== 'power loss') return

    const command = `ctl -n ${other.identity.name} force_boot`
    const namesCommand = (): boolean => other.service?.status().quorumAdvice?.includes(command) === true
    await cluster.poll('SIM-PAIR-7: the command is named', DECISION_MS_MAX, namesCommand)
    if (other.service?.continueAlone() !== true) world.fail('SIM-PAIR-7: the command was refused')
    this.forced += 1
    await cluster.poll('SIM-PAIR-7: the node continues', EXIT_MS_MAX, () => leadsAlone(other))
  }

  async #restartApart(survivor: SimNode, victim: SimNode): Promise<void> {
    const cluster = this.#cluster
    for (const node of [survivor, victim]) node.losePower()
    cluster.isolate([victim.id])
    for (const node of [victim, survivor]) node.start()
    await cluster.poll(`SIM-PAIR-8: ${survivor.id} starts alone`, DECISION_MS_MAX, () => serves(survivor))
    if (victim.isRunning) this.#world.fail(`SIM-PAIR-8: ${victim.id} has started alone`)
  }
}
