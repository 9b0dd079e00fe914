/**
 * The operator of the two sites, who uses the nodes' own commands and repeats them after a failure.
 *
 * SIM-STANDBY-15 A promotion is refused while the primary site answers, and without force.
 * SIM-STANDBY-16 The lag recovers once the faults have ended.
 */
import type { ForgetError, PromotionReport, PromotionRequest, PromotionResult } from '@warren/cluster'
import type { Result } from '@warren/kernel'
import { previewRemoval, type RemovalPreview } from '@warren/model'
import type { SavedList } from '@warren/salvage'
import { promoteSite } from '@warren/server/lifecycle'
import type { SwitchoverPlan } from '@warren/standby'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'
import type { SiteHistory } from './scenario/site-history.ts'
import type { Sites } from './scenario/sites.ts'

const COMMAND_MS_MAX = 20_000
/** Includes a round that times out. */
const CATCH_UP_MS_MAX = 10_000
/** A node repeats a failed comparison of a stream, and a search for capacity in it, after 30 seconds. */
const SALVAGE_MS_MAX = COMMAND_MS_MAX + 30_000
const RETRY_MS = 100
/** The target of the lag under load. */
const LAG_MS_MAX = 2_000
/** Without faults, republishing has reached the limits of the queues after this time. */
const REPUBLISH_MS = 1_500
const DRY_RUN: PromotionRequest = { isForced: false, isDryRun: true }
const FORCED: PromotionRequest = { isForced: true, isDryRun: false }

export class SiteOperator {
  readonly counts = {
    switchovers: 0,
    cancelled: 0,
    promotions: 0,
    completingPromotions: 0,
    refusedPromotions: 0,
    /** The forced promotions that the operator has repeated, because the node of the previous one had crashed. */
    repeatedPromotions: 0,
    withoutLag: 0,
    saved: 0,
    removals: 0,
    forcedStarts: 0,
  }
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #sites: Sites
  readonly #history: SiteHistory
  /** The latest true time that a node has reported as the lag of the present standby site. */
  #copiedUntilMs = Number.NEGATIVE_INFINITY
  /** Whether the node of the last forced promotion crashed before it answered. That promotion can still take effect. */
  #hasLostPromotion = false

  constructor(world: World, cluster: SimCluster, sites: Sites, history: SiteHistory) {
    this.#world = world
    this.#cluster = cluster
    this.#sites = sites
    this.#history = history
    history.takeReportedLag = () => {
      const copiedUntilMs = this.#copiedUntilMs
      this.#copiedUntilMs = Number.NEGATIVE_INFINITY
      return copiedUntilMs
    }
  }

  /** Reads the lag on every node. The checks hold the standby site to the shortest one that any node has reported. */
  readLag(): void {
    for (const host of this.#sites.running(this.#sites.all)) {
      const ageMs = host.standby?.status().lag?.ageMs
      if (ageMs === undefined || this.#history.tenureOf(host.metadata()) !== this.#history.current) continue
      this.#copiedUntilMs = Math.max(this.#copiedUntilMs, this.#world.nowMs - ageMs)
    }
  }

  get copiedUntilMs(): number {
    return this.#copiedUntilMs
  }

  awaitShortLag(): Promise<void> {
    return this.#awaitLag(() => this.#world.nowMs - LAG_MS_MAX)
  }

  /** Waits until the standby site has every message that is confirmed now. */
  awaitCopy(): Promise<void> {
    const { nowMs } = this.#world
    return this.#awaitLag(() => nowMs)
  }

  async #awaitLag(wantedMs: () => number): Promise<void> {
    const world = this.#world
    for (const deadlineMs = world.nowMs + CATCH_UP_MS_MAX; this.#copiedUntilMs < wantedMs();) {
      await this.#cluster.pass(RETRY_MS)
      if (world.nowMs < deadlineMs) continue
      const lags = this.#sites.running(this.#sites.primary).map(({ standby }) => standby?.status().lag)
      world.fail(`SIM-STANDBY-16: the lag does not recover: ${JSON.stringify(lags)}`)
    }
  }

  /** Whether the primary site's metadata shows a switchover. */
  get phase(): 'copying' | 'paused' | undefined {
    return this.#sites.running(this.#sites.primary)[0]?.metadata().sites.switchover?.phase
  }

  planSwitchover(): Promise<SwitchoverPlan | undefined> {
    return this.#ask(this.#sites.all, ({ standby }) => standby?.planSwitchover({ isForced: false }))
  }

  /** Asks any node once. The command may be refused, or be lost with its node. */
  async beginSwitchover(): Promise<void> {
    const result = await this.#ask(this.#sites.all, ({ standby }) => standby?.switchOver())
    this.#world.note('switch over', result)
  }

  async cancelSwitchover(): Promise<void> {
    const result = await this.#ask(this.#sites.all, ({ standby }) => standby?.cancelSwitchover())
    this.#world.note('cancel switchover', result)
    if (result?.ok === true) this.counts.cancelled += 1
  }

  /** Call it while the primary site and the link have no fault. */
  async promoteInVain(): Promise<void> {
    const result = await this.#promote(FORCED)
    if (result?.ok === true) this.#world.fail('SIM-STANDBY-15: a promotion was accepted while the primary site answers')
    if (result?.error.kind === 'primaryAnswers') this.counts.refusedPromotions += 1
  }

  /**
   * Repeats the command until these nodes are the primary site, and returns the report of its last dry run. There is
   * none if a switchover achieves that first.
   */
  async promote(nodes: readonly SimNode[]): Promise<PromotionReport | undefined> {
    const [world, sites] = [this.#world, this.#sites]
    const isPrimary = (): boolean =>
      nodes.some((node) => sites.isPrimary(node)) &&
      (this.#history.current.promotion !== undefined || sites.isPrimarySettled())

    const unforced = world.chance(0.2) ? await this.#promote({ isForced: false, isDryRun: false }, nodes) : undefined
    if (unforced?.ok === true && unforced.value.kind === 'promoted')
      world.fail('SIM-STANDBY-15: a promotion was accepted without force')

    let report: PromotionReport | undefined
    for (const deadlineMs = world.nowMs + COMMAND_MS_MAX; !isPrimary(); await this.#cluster.pass(RETRY_MS)) {
      if (world.nowMs > deadlineMs) world.fail('the standby site cannot be promoted')
      const dryRun = await this.#promote(DRY_RUN, nodes, isPrimary)
      if (dryRun?.ok === true && dryRun.value.kind === 'dryRun') report = dryRun.value.report
      if (report !== undefined) await this.#promote(FORCED, nodes, isPrimary)
    }
    this.#hasLostPromotion = false
    return report
  }

  /** The dry run of `forget`. Call it while the primary site serves. */
  async previewRemoval({ id }: SimNode): Promise<RemovalPreview> {
    const result = await this.#ask(this.#sites.primary, (host) => previewRemoval(host.metadata(), id, async () => {}))
    return result?.ok === true
      ? result.value
      : this.#world.fail(`no dry run of removing ${id}: ${JSON.stringify(result)}`)
  }

  /** Removes a node that has failed for good. */
  async forget(node: SimNode): Promise<void> {
    const [world, sites] = [this.#world, this.#sites]
    const wasStandby = !sites.isPrimary(node)
    for (const deadlineMs = world.nowMs + COMMAND_MS_MAX; ; await this.#cluster.pass(RETRY_MS)) {
      const result = await this.#ask(
        sites.primary,
        ({ service }) => new Promise<Result<undefined, ForgetError>>((resolve) => service.forget(node.id, resolve)),
      )
      world.note('forget', node.id, result)
      if (result?.ok === true || result?.error.kind === 'notMember') break
      if (world.nowMs > deadlineMs) world.fail(`${node.id} cannot be removed: ${JSON.stringify(result)}`)
    }

    this.counts.removals += 1
    sites.remove(node)
    this.#cluster.nodes.delete(node.id)
    if (wasStandby) this.#copiedUntilMs = Number.NEGATIVE_INFINITY
  }

  /** Waits until every node has compared its messages with the new site's, and returns the number that are listed. */
  async awaitSavedMessages(): Promise<number> {
    const list = await this.#repeat('the saved messages are listed', 'list', ({ entries }) =>
      entries.every(({ state }) => state !== 'comparing'),
    )
    const started = list.entries.find(({ state }) => state !== 'kept')
    if (started !== undefined) this.#world.fail(`SIM-STANDBY-6: ${JSON.stringify(started)} without a command`)

    const count = list.entries.reduce((sum, { messages }) => sum + messages, 0)
    this.counts.saved += count
    return count
  }

  dryRun(command: 'republish' | 'discard'): Promise<SavedList> {
    return this.#repeat(`the dry run to ${command} is complete`, command, () => true, { isDryRun: true })
  }

  /** `makeCapacity` is called when only messages should be left that do not fit into their queues. */
  async resolveSavedMessages(command: 'republish' | 'discard', makeCapacity: () => Promise<void>): Promise<void> {
    const isEmpty = ({ entries }: SavedList): boolean => entries.length === 0
    await this.#repeat(`the nodes take the command to ${command}`, command, () => true)
    const untilMs = this.#world.nowMs + REPUBLISH_MS
    await this.#repeat('the command has taken effect', 'list', (list) => isEmpty(list) || this.#world.nowMs > untilMs)
    await makeCapacity()
    await this.#repeat('no saved message is left', 'list', isEmpty)
  }

  async #repeat(
    what: string,
    command: 'list' | 'republish' | 'discard',
    isDone: (list: SavedList) => boolean,
    options = { isDryRun: false },
  ): Promise<SavedList> {
    const deadlineMs = this.#world.nowMs + SALVAGE_MS_MAX
    for (;;) {
      const list = await this.#ask(this.#sites.all, ({ savedMessages }) => savedMessages?.[command]({}, options))
      if (list?.unanswered.length === 0 && isDone(list)) {
        this.#world.note(
          'now',
          what,
          list.entries.map(({ queue, node, messages }) => `${queue} ${node} ${messages}`).join(', '),
        )
        return list
      }
      if (this.#world.nowMs > deadlineMs)
        this.#world.fail(`not within ${SALVAGE_MS_MAX} ms: ${what}: ${JSON.stringify(list)}`)
      await this.#cluster.pass(RETRY_MS)
    }
  }

  async #promote(
    request: PromotionRequest,
    nodes = this.#sites.standby,
    isObsolete = () => false,
  ): Promise<PromotionResult | undefined> {
    const node = this.#world.pick(nodes.filter(({ isHealthy, service }) => isHealthy && service !== undefined))
    if (node === undefined) return undefined
    const { process } = node
    const { life } = process
    if (request === FORCED && this.#hasLostPromotion) this.counts.repeatedPromotions += 1
    const answer = promoteSite(node, request, { clock: process, timers: process })
    const result = await this.#await(answer, () => process.life !== life || isObsolete())
    if (request === FORCED) this.#hasLostPromotion = result === undefined && process.life !== life
    this.#world.note('promote', node.id, request, result)
    return result
  }

  /** Undefined if no node runs, or the chosen one stops before it has answered. */
  async #ask<Answer>(
    nodes: readonly SimNode[],
    ask: (host: SimBroker) => Promise<Answer> | undefined,
  ): Promise<Answer | undefined> {
    const host = this.#world.pick(this.#sites.running(nodes))
    const answer = host && ask(host)
    return answer && this.#await(answer, () => host.isEnded)
  }

  async #await<Answer>(promise: Promise<Answer>, isAbandoned: () => boolean): Promise<Answer | undefined> {
    let answer: Answer | undefined
    promise.then(
      (value) => {
        answer = value
      },
      (error: unknown) => this.#world.abort(error),
    )
    await this.#cluster.until('the command has ended', COMMAND_MS_MAX, () => answer !== undefined || isAbandoned())
    return answer
  }
}
