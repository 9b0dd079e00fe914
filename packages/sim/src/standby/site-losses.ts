/** Takes loss probes through the episodes of a standby run, and holds each command to its dry run (SIM-LOSS-2). */

import type { PromotionReport } from '@warren/cluster'
import { present } from '@warren/kernel'
import type { SavedList } from '@warren/salvage'
import { CORRECTION_MS_MAX } from '../cluster/clocks/wrong-clocks.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { ProbeMessage } from '../losses/loss-ledger.ts'
import { LossProbe } from '../losses/loss-probe.ts'
import { KIND_COUNT, LOSS_VHOST, type ProbeQueue } from '../losses/probe-queues.ts'
import type { World } from '../world/world.ts'
import type { Sites } from './scenario/sites.ts'

export const OLD_SITE = 'old'
const NEW_SITE = 'new'
/** The queues of a probe that runs beside the work. */
const FEW_QUEUES = 2

export class SiteLosses {
  /** The queues whose only complete replica in the old or the new site was lost in the disaster. */
  lostReplicas: Readonly<Record<'old' | 'new', readonly string[]>> = { old: [], new: [] }
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #sites: Sites
  readonly #queueCount: number
  #probe: LossProbe | undefined = undefined
  #probes = 0
  /** Selects the messages that the dry run of the last promotion has named as possibly missing. */
  #mayBeMissing: (message: ProbeMessage) => boolean = () => false

  constructor(world: World, cluster: SimCluster, sites: Sites, hasWork: boolean) {
    this.#world = world
    this.#cluster = cluster
    this.#sites = sites
    this.#queueCount = hasWork ? FEW_QUEUES : KIND_COUNT
  }

  get probe(): LossProbe {
    return present(this.#probe, 'each episode begins with a probe')
  }

  /** A probe lasts until the end of a disaster. */
  async ensureProbe(): Promise<void> {
    if (this.#probe !== undefined) return
    this.#probes += 1
    this.#probe = new LossProbe(this.#world, this.#cluster, this.#queueCount, this.#probes)
    await this.#probe.start(this.#sites.primary)
    await this.#cluster.settle('all nodes know the queues')
  }

  /** Only some runs read the queues between two commands, because a read wakes them. */
  async checkSometimes(cause: string, isExempt: (message: ProbeMessage) => boolean = () => false): Promise<void> {
    if (this.#world.chance(0.5)) await this.probe.expect(this.#sites.primary, { cause, isExempt })
  }

  /** `dryRun` is undefined if a switchover has made the promotion unnecessary. */
  promoted(dryRun: PromotionReport | undefined): void {
    const lost = this.lostReplicas
    const isComplete = dryRun === undefined || dryRun.isSwitchedOver
    const copiedUntilMs = isComplete ? this.#world.nowMs : this.#trueTimeOf(dryRun.confirmedBeforeMs)
    const empty = (dryRun?.emptyQueues ?? []).filter(({ vhost }) => vhost === LOSS_VHOST).map(({ name }) => name)
    this.#mayBeMissing = ({ side, queue, confirmedMs }) =>
      side !== NEW_SITE && (confirmedMs >= copiedUntilMs || [...empty, ...lost.new].includes(queue.name))

    this.probe.ledger.allowLoss((message) => lost.old.includes(message.queue.name) && this.#mayBeMissing(message))
    if (lost.new.length > (dryRun?.downQueueCount ?? 0))
      this.#world.fail(
        `SIM-LOSS-2: the promoted site lacks [${lost.new}], but the dry run was ${JSON.stringify(dryRun)}`,
      )
  }

  /** Call it before the old site returns. */
  async usePromotedSite(): Promise<void> {
    await this.checkSometimes('SIM-LOSS-2: the dry run of the promotion', this.#mayBeMissing)
    await this.probe.useSide(NEW_SITE, this.#sites.primary)
  }

  async discarded({ entries }: SavedList): Promise<void> {
    const missingMax = ({ name }: ProbeQueue): number =>
      entries.reduce((sum, { queue, messages }) => sum + (queue === name ? messages : 0), 0)
    const cause = 'SIM-LOSS-1, SIM-LOSS-2: the dry run of discarding'
    await this.probe.finish(this.#sites.primary, { cause, isExempt: this.#mayBeMissing, missingMax })
    this.#probe = undefined
  }

  /** Ends the present probe, if there is one. */
  async finish(cause: string): Promise<void> {
    await this.#probe?.finish(this.#sites.primary, { cause })
    this.#probe = undefined
  }

  /** A dry run shows a time by a primary node's clock, which may have been wrong then. */
  #trueTimeOf(wallMs: number | undefined): number {
    const { nowMs, clockSteps } = this.#world
    const atMs = this.#sites.earliestTimeOf(wallMs)
    return atMs - clockSteps.since(atMs > nowMs ? 0 : atMs - CORRECTION_MS_MAX)
  }
}
