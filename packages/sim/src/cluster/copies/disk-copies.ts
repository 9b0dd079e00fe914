/**
 * The condition `copy`: during the workload, real nodes start on snapshots of the members' disks, on other machines of the
 * same network. `GuardedHandshakes` checks that the cluster refuses them.
 *
 * A copy is rightly accepted if its original has failed meanwhile. It is then a restored disk, which a workload does not
 * expect, so its machine is switched off before it sends anything.
 */
import { type DuplicateRefusal, leaveCluster } from '@warren/cluster'
import { type NodeName, present, type Random, SILENT_LOG } from '@warren/kernel'
import { CopiedNode, type CoreOptions, type IdentityStore } from '@warren/server/lifecycle'
import type { SimProcess } from '../../process/sim-process.ts'
import { drawCondition } from '../../world/conditions.ts'
import type { World } from '../../world/world.ts'
import { DEFAULT_SETTINGS, SimCluster } from '../sim-cluster.ts'
import type { SimNode } from '../sim-node.ts'
import { GuardedHandshakes } from './guarded-handshakes.ts'

const ORDINARY_SHARE = 0.2
/** Each copy costs a snapshot and the recovery of a Raft log. */
const ROUNDS = 4
const GAP_MS_MAX = 4_000
/** Long enough for the probe of a frozen original. */
const LIFE_MS = 3_000
const WHOLE_CLUSTER_SHARE = 0.2
/** `newPort`: the copy does not find its original by itself. `reset`: it also asks the cluster to remove the member. */
const USES = ['sameName', 'renamed', 'newPort', 'reset'] as const
type Use = (typeof USES)[number]

interface CopyReport {
  copies: number
  /** The copies that have ended by themselves. */
  refusedCopies: number
}

/** Call before the cluster forms. The report is complete when the workload has ended. */
export function drawCopies(world: World, cluster: SimCluster): Readonly<CopyReport> {
  const random = drawCondition(world.seed, 'copy', ORDINARY_SHARE)
  return random === undefined ? { copies: 0, refusedCopies: 0 } : new DiskCopies(world, cluster, random).report
}

class DiskCopies {
  readonly report: CopyReport = { copies: 0, refusedCopies: 0 }
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #random: Random
  readonly #handshakes: GuardedHandshakes
  readonly #onAnswer = new WeakMap<SimProcess, (refusal: DuplicateRefusal | undefined) => void>()

  constructor(world: World, cluster: SimCluster, random: Random) {
    this.#world = world
    this.#cluster = cluster
    this.#random = random
    this.#handshakes = new GuardedHandshakes(cluster.control)
    this.#handshakes.onCopy = (process, refusal) => this.#onAnswer.get(process)?.(refusal)
    cluster.control.handshakes = this.#handshakes
    this.#copyLater(ROUNDS)
  }

  #copyLater(rounds: number): void {
    const random = this.#random
    this.#world.schedule(random.next() * GAP_MS_MAX, () => {
      if (rounds === 0 || this.#world.hasWorkloadEnded) return
      const members = [...this.#cluster.nodes.values()].filter(
        (node) => node.isRunning && node.group[0] === node && node.identity.contacts.length > 0,
      )
      const at = Math.floor(random.next() * members.length)
      const originals = random.next() < WHOLE_CLUSTER_SHARE ? members : members.slice(at, at + 1)
      for (const original of originals) this.#start(original, present(USES[random.below(USES.length)]))
      this.#copyLater(originals.length === 0 ? rounds : rounds - 1)
    })
  }

  #start(original: SimNode, use: Use): void {
    this.report.copies += 1
    const host = `copy${this.report.copies}`
    this.#world.note('copy', original.id, host, use)

    // A cluster of its own hides the copy from the workload and its checks. Only the control lanes are shared.
    const staging = new SimCluster(this.#world, { ...DEFAULT_SETTINGS, hasOneHistory: false, hasManualLanes: true })
    const copy: SimNode = staging.add(host, {
      role: original.identity.role,
      site: original.site,
      seed: undefined,
      hooks: {
        featureFlags: original.featureFlags,
        prepare: (identity) => this.#prepare(copy, identity, use),
        configure: (options) => this.#connect(copy, options, use),
        onRefused: () => {},
        onServing: () => {},
      },
    })
    copy.mount(original.disk.copy(copy.process))
    copy.start()
    this.#world.schedule(LIFE_MS, () => copy.break())
  }

  async #prepare(copy: SimNode, identity: IdentityStore, use: Use): Promise<undefined> {
    const { process, disk, peer } = copy
    const name = `rabbit@${process.name}` as NodeName
    if (use === 'renamed' || use === 'newPort')
      await identity.keep({ ...identity.now, name, renamedFrom: identity.now.name })

    const exit = (): void => {
      this.report.refusedCopies += 1
      copy.break()
    }
    const own = new CopiedNode({
      disk,
      identity,
      log: SILENT_LOG,
      process: process.name,
      clusterPort: peer.clusterPort + (use === 'newPort' ? 1 : 0),
      probe: this.#handshakes.probeFrom(process),
      wasAccepted: () => false,
      exit,
    })
    this.#onAnswer.set(process, (refusal) => (refusal === undefined ? copy.break() : own.refused(refusal)))
    if ((await own.check()).ok) return undefined
    exit()
    return new Promise(() => {}) // The start has ended with its process.
  }

  #connect({ process, peer: address }: SimNode, options: CoreOptions, use: Use): CoreOptions {
    const { self, contacts } = options
    const control = this.#cluster.control.open({ ...self, address, process, isCopy: true })
    if (use === 'reset') leaveCluster({ lanes: control, id: self.id, contacts }, () => {})
    return { ...options, control }
  }
}
