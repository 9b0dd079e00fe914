/**
 * After healing, the cluster must reach one history in bounded time, with equal replicas that have all confirmed
 * changes.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { World } from '../world/world.ts'
import type { MetadataNode } from './metadata-node.ts'
import type { MetadataWorkload } from './metadata-workload.ts'
import type { Operators } from './operators.ts'

/** This allows for a refused stream, an election, a retried announcement, and a side that is notified twice. */
const PROGRESS_MS = 90_000
/** If too many voters are permanently gone, the operator forces a start after this time. */
const RESCUE_AFTER_MS = 45_000
const FORGET_EVERY_MS = 2000
const AGAIN_MS = 500
const ROUND_MS_MAX = 22_000

interface FinalCheckOptions {
  readonly world: World
  readonly operators: Pick<Operators, 'cleanUp' | 'deadVoters' | 'forced' | 'giveUpTheLost'>
  readonly workload: Pick<MetadataWorkload, 'end' | 'expectations'>
  /** All changes that losing sides confirmed must be present too, and not only their revocations. */
  readonly isSteady: boolean
  readonly members: () => readonly MetadataNode[]
  readonly cluster: SimCluster
}

export class FinalCheck {
  readonly #options: FinalCheckOptions
  readonly #world: World
  #isRescued = false

  constructor(options: FinalCheckOptions) {
    this.#options = options
    this.#world = options.world
  }

  /** Returns the milliseconds until the cluster had recovered. */
  async run(): Promise<number> {
    const startMs = this.#world.nowMs
    const { workload, operators, cluster } = this.#options
    this.#cleanUp()
    this.#world.schedule(RESCUE_AFTER_MS, () => {
      operators.giveUpTheLost()
      this.#rescue()
    })
    let isServed = false
    this.#serveEverywhere(() => {
      isServed = true
    })
    await cluster.until('every member serves', PROGRESS_MS, () => isServed)
    const recoveryMs = this.#world.nowMs - startMs
    workload.end()
    await cluster.poll('the replicas are equal', PROGRESS_MS, () => this.#isOneState())
    return recoveryMs
  }

  #isOneCluster(): boolean {
    const members = this.#options.members()
    return members.every((node) => node.isReady) && new Set(members.map(({ lineage }) => lineage)).size === 1
  }

  #isOneState(): boolean {
    const states = this.#options.members().map(({ service }) => {
      return service === undefined ? 'none' : `${service.status().appliedIndex} ${service.current.hash()}`
    })
    return new Set(states).size === 1
  }

  /**
   * Retries until a proposal and a barrier at each member succeed in one round, and each member shows the expected
   * state.
   */
  #serveEverywhere(done: () => void): void {
    const members = this.#options.members()
    let missing = members.length
    let isOver = false
    const end = (next: () => void) => {
      if (!isOver) next()
      isOver = true
    }
    const again = () => end(() => this.#world.schedule(AGAIN_MS, () => this.#serveEverywhere(done)))
    if (!this.#isOneCluster()) {
      again()
      return
    }
    for (const node of members) {
      this.#serve(node, (isDone) => {
        missing -= 1
        if (!isDone) again()
        else if (missing === 0) end(done)
      })
    }
    this.#world.schedule(ROUND_MS_MAX, again) // A node that restarts meanwhile never responds.
  }

  #serve(node: MetadataNode, done: (isDone: boolean) => void): void {
    const { service } = node
    const check = this.#options.workload.expectations(this.#options.isSteady ? 'all' : 'revocations')
    service?.propose({ kind: 'setClusterName', name: `by ${node.name}` }, (outcome) => {
      this.#world.note(node.name, 'final outcome', outcome)
      if (!outcome.ok) return done(false)
      service.barrier((error) => {
        if (error === undefined) check(node, service.current)
        done(error === undefined)
      })
    })
  }

  /** Operators remove the members that no longer exist, and restore the nodes that the configuration lists. */
  #cleanUp(): void {
    this.#world.schedule(FORGET_EVERY_MS, () => {
      this.#options.operators.cleanUp()
      this.#cleanUp()
    })
  }

  /** The manual's procedure for a permanent loss of quorum: stop all nodes, force-start one, start the others. */
  #rescue(): void {
    const members = this.#options.members()
    const { operators } = this.#options
    const discNodes = members.filter(({ role }) => role === 'disc')
    const isDead = discNodes.some((node) => operators.deadVoters(node).length > 0)
    const isLost = isDead && discNodes.every((node) => !node.isReady)
    const [first] = discNodes.toSorted((a, b) => b.commitIndex - a.commitIndex)
    if (!isLost || first === undefined || this.#isRescued) return
    this.#isRescued = true
    operators.forced += 1
    const dead = operators.deadVoters(first)
    this.#world.note(first.name, 'is forced, to rescue the cluster', { dead })
    for (const node of members) node.crash()
    first.force(dead)
    first.restart()
    this.#world.schedule(AGAIN_MS * 20, () => {
      for (const node of members) node.restart()
    })
  }
}
