/**
 * One seed of the standby workload: two sites of real nodes, whose clients pass work through chains of queues. A run is
 * a few episodes: outages of the standby site, switchovers, and disasters with a promotion and the old site's return.
 * An audit then lets the work finish, and collects the results. The rules are in `checks/` and `site-operator.ts`.
 * Loss probes (`site-losses.ts`) run beside the work. Many runs have only them, and may also remove a node.
 *
 * SIM-STANDBY-17 The old site stops serving once it reaches the promoted one.
 */
import type { PromotionReport } from '@warren/cluster'
import { assertNever } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { DEFAULT_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { VHOST } from '../combined/queue-plan.ts'
import { countGroups } from '../commits/group-counts.ts'
import { LOSS_VHOST } from '../losses/probe-queues.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { AnswerCheck } from './checks/answer-check.ts'
import { DeliveryCheck } from './checks/delivery-check.ts'
import { OffsetCheck } from './checks/offset-check.ts'
import { Receipts } from './checks/receipts.ts'
import { SiteCheck } from './checks/site-check.ts'
import { startSwitchoverCheck } from './checks/switchover-check.ts'
import { WorkLedger } from './checks/work-ledger.ts'
import { Applications } from './clients/applications.ts'
import type { ClientContext } from './clients/client-context.ts'
import { NodeRemovals } from './node-removals.ts'
import { SiteHistory, type Tenure } from './scenario/site-history.ts'
import { SITE_NAMES, Sites } from './scenario/sites.ts'
import {
  type Disaster,
  drawStandbyPlan,
  type Episode,
  type Outage,
  type StandbyPlan,
  type Switchover,
} from './scenario/standby-plan.ts'
import { declareQueues, STREAMS } from './scenario/work-plan.ts'
import { SiteBuilder } from './site-builder.ts'
import { SiteFaults } from './site-faults.ts'
import { OLD_SITE, SiteLosses } from './site-losses.ts'
import { SiteOperator } from './site-operator.ts'

const TICK_MS_MAX = 80
const RECOVERY_MS_MAX = 20_000
/** A slow node is readmitted after 30 s without lag, or after 60 s if it has relapsed. */
const PROBATION_MS_MAX = 65_000
/** Includes the longest delay, and the retries of dead-lettering and of the consumer group. */
const AUDIT_MS_MAX = 20_000
/** A node dials again within half a second, and then needs a heartbeat and a few round trips. */
const STEP_DOWN_MS_MAX = 1_500
/** Half a second until a node dials again, and a few round trips. */
const RECONNECT_MS_MAX = 1_000
/** About the time that a switchover takes without faults. */
const SWITCHOVER_MS = 2_000
/** Includes the moment at which a link fails in parts. */
const PARTIAL_CUT_MS = 550
/** The standby members then drop the settled messages that they withhold, whenever rounds fail. */
const TIGHT_DISK = { hasMemoryAlarm: false, hasDiskAlarm: false, spareDiskBytes: 0 }

export class StandbyRun {
  readonly plan: StandbyPlan
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #history: SiteHistory
  readonly #sites: Sites
  readonly #faults: SiteFaults
  readonly #operator: SiteOperator
  readonly #siteCheck: SiteCheck
  readonly #builder: SiteBuilder
  readonly #losses: SiteLosses
  readonly #removals: NodeRemovals
  readonly #receipts = new Receipts()
  readonly #context: ClientContext
  readonly #applications: Applications

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    const plan = drawStandbyPlan(world)
    const { partitionHandling } = plan
    const cluster = new SimCluster(world, { ...DEFAULT_SETTINGS, partitionHandling, hasOneHistory: false })
    const history = new SiteHistory(world, SITE_NAMES[0])
    const sites = new Sites(cluster.network, history)
    this.plan = plan
    this.#world = world
    this.#cluster = cluster
    this.#history = history
    this.#sites = sites
    cluster.network.siteDelayMs = plan.latencyMs

    this.#faults = new SiteFaults(world, cluster, sites, history)
    this.#operator = new SiteOperator(world, cluster, sites, history)
    this.#siteCheck = new SiteCheck(world, cluster, sites, history)
    this.#builder = new SiteBuilder(world, cluster, sites, this.#siteCheck, (host) => this.#standbyStarted(host))
    this.#losses = new SiteLosses(world, cluster, sites, plan.hasWork)
    this.#removals = new NodeRemovals({
      world,
      cluster,
      sites,
      builder: this.#builder,
      faults: this.#faults,
      operator: this.#operator,
      losses: this.#losses,
    })
    this.#context = {
      world,
      history,
      ledger: new WorkLedger(world, history, this.#siteCheck.memoryLosses),
      deliveries: new DeliveryCheck(world, history, this.#receipts),
      answers: new AnswerCheck(world, history),
      offsets: new Map(STREAMS.map((stream) => [stream, new OffsetCheck(world, history, stream)])),
      activity: 'none',
      rate: 'low',
    }
    this.#applications = new Applications(sites, this.#context)
    history.onTenure = (tenure, metadata) => this.#primaryChanged(tenure, metadata)
  }

  run(): Promise<Readonly<Record<string, number>>> {
    this.#cluster.clocks.isLimitedToHours = true
    // MQTT devices reconnect and have retained messages, and a switchover refuses clients.
    this.#cluster.choices.choose('/', 'takenOver', 'superseded', 'maintenance')
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, { ledger, deliveries, answers, offsets }] = [this.#world, this.#cluster, this.#context]
    world.note('plan', this.plan)
    const groupCounts = countGroups(cluster)
    await this.#setUp()
    this.#cluster.faults.upgrade.schedule()
    for (const episode of this.plan.episodes) await this.#play(episode)

    const healedMs = world.nowMs
    await this.#audit()
    await this.#operator.awaitShortLag()
    const recoveryMs = world.nowMs - healedMs
    await this.#losses.finish('SIM-LOSS-1: at the end')
    await cluster.checkStoredTotals()
    await this.#awaitReconnection() // Until then, a node can still time out because of the last fault (SIM-SETTINGS-1).
    this.#applications.end()
    this.#history.failures.open(world.nowMs) // The probes break lanes, while delayed messages can still reach the workers.

    return {
      seed: world.seed,
      events: world.ran,
      simulatedMs: world.nowMs,
      ...world.dormancy,
      ...this.#operator.counts,
      ...ledger.counts,
      ...deliveries.counts,
      ...answers.counts,
      ...groupCounts(),
      ...this.#receipts.counts,
      inheritedOffsets: [...offsets.values()].reduce((sum, { counts }) => sum + counts.inheritedOffsets, 0),
      ...this.#faults.counts,
      recoveryMs,
    }
  }

  async #setUp(): Promise<void> {
    const [world, cluster, { roles, hasWork, hasBacklog, coversAllVhosts }] = [this.#world, this.#cluster, this.plan]
    await this.#builder.add(SITE_NAMES[0], roles[0])
    if (!hasBacklog) await this.#builder.add(SITE_NAMES[1], roles[1])
    const vhosts = world.chance(0.7) ? [VHOST, LOSS_VHOST] : [VHOST]
    if (!coversAllVhosts) cluster.metadata.propose({ kind: 'setStandbyVhosts', vhosts })
    const leaders = this.#sites.primary.map(({ id }) => id)
    if (hasWork) declareQueues(world, cluster.metadata, leaders)
    await this.#losses.ensureProbe()

    world.repeat(
      TICK_MS_MAX,
      () => false,
      () => this.#tick(),
    )
    if (hasBacklog) {
      this.#context.activity = 'backlog'
      await this.#work(world.between(100, 400))
    }
    this.#context.activity = 'work'
    if (hasBacklog) await this.#builder.add(SITE_NAMES[1], roles[1])
    if (!hasBacklog || world.chance(0.5)) await this.#operator.awaitShortLag()
  }

  #tick(): void {
    const { failures, transitions } = this.#history
    if ((failures.isOpen || transitions.isOpen) && this.#sites.isPrimarySettled()) {
      transitions.close(this.#world.nowMs)
      if (!this.#faults.isPrimaryDisturbed) failures.close(this.#world.nowMs)
    }

    this.#siteCheck.check()
    this.#context.answers.check()
    this.#operator.readLag()
    if (this.plan.hasWork) this.#applications.act()
  }

  #standbyStarted(host: SimBroker): void {
    this.#receipts.observe(host)
    if (!this.plan.isStandbyDiskTight) return
    host.directory.standby.replicas.capacity.resources = () => TIGHT_DISK
  }

  #primaryChanged({ promotion }: Tenure, metadata: Metadata): void {
    const { counts } = this.#operator
    this.#faults.rolesChanged()
    if (promotion === undefined) counts.switchovers += 1
    else {
      counts.promotions += 1
      if (promotion.completesSwitchover) counts.completingPromotions += 1
      if (promotion.copiedUntilMs < 0) counts.withoutLag += 1
      const unreachable = this.#builder.safety.unreachableAtPromotion.get(metadata.lineage) ?? []
      this.#context.ledger.promoted(promotion, ({ id }) => this.#receipts.has(id, metadata, unreachable))
    }
    this.#receipts.clear()
  }

  async #play(episode: Episode): Promise<void> {
    this.#world.note('episode', episode)
    await this.#losses.ensureProbe()
    this.#context.activity = 'work'
    switch (episode.kind) {
      case 'outage':
        await this.#loseStandby(episode)
        break
      case 'switchover':
        await this.#switchOver(episode)
        break
      case 'disaster':
        await this.#survive(episode)
        break
      case 'removal':
        await this.#removals.play(episode)
        await this.#recover()
        await this.#losses.checkSometimes('SIM-LOSS-1, SIM-LOSS-2: the removal of a node')
        break
      default:
        assertNever(episode)
    }
  }

  async #loseStandby({ lastsDay }: Outage): Promise<void> {
    const lengthMs = this.#world.between(300, 2_500)
    this.#faults.loseStandby(lengthMs)
    this.#faults.begin('standby')
    await this.#losses.probe.publish(this.#sites.primary)
    await this.#work(lastsDay ? lengthMs / 2 : lengthMs)
    if (lastsDay) this.#skipDay()
    await this.#recover()
    await this.#operator.awaitShortLag()
  }

  #skipDay(): void {
    this.#faults.suspendAll()
    this.#losses.probe.skipDay()
  }

  async #switchOver({ faults, isCancelled }: Switchover): Promise<void> {
    const [world, cluster, operator] = [this.#world, this.#cluster, this.#operator]
    const before = this.#history.current
    const hasEnded = (): boolean => this.#history.current !== before
    await operator.awaitShortLag()
    const checkDeletions =
      faults === 'none' && !isCancelled
        ? await startSwitchoverCheck(world, cluster, this.#sites.primary, () => operator.planSwitchover())
        : undefined
    await operator.beginSwitchover()

    // The faults begin in any phase, and one crash meets the change of roles itself.
    await this.#work(world.between(0, SWITCHOVER_MS), hasEnded)
    this.#faults.begin(faults)
    if (world.chance(0.4)) this.#faults.crashAny()
    if (isCancelled) await operator.cancelSwitchover()
    await this.#passUnless(world.between(0, SWITCHOVER_MS), hasEnded)
    await cluster.pass(world.between(0, 100))
    if (hasEnded() && world.chance(0.4)) this.#faults.crashAny()
    await cluster.pass(world.between(0, 400))

    this.#faults.heal()
    await this.#awaitRecovery(
      'the switchover has ended',
      () => hasEnded() || (cluster.isSettled() && operator.phase === undefined),
    )
    await this.#recover()
    checkDeletions?.()
    await this.#losses.checkSometimes('SIM-LOSS-2: the dry run of the switchover')
  }

  async #survive(disaster: Disaster): Promise<void> {
    const world = this.#world
    if (world.chance(0.3)) await this.#promoteInVain()
    const [oldSite, newSite] = [this.#sites.primary, this.#sites.standby]
    const { probe } = this.#losses
    probe.startWorker(oldSite)
    await this.#leadUpTo(disaster)
    probe.stopWorker()

    world.note('disaster', disaster.primary)
    const reconnect = this.#sites.cut(this.#sites.link)
    this.#faults.strikeSite()
    this.#faults.heal()
    if (disaster.primary === 'cutOff' || world.chance(0.7)) await probe.useSide(OLD_SITE, oldSite)
    const lostNode = disaster.lostNode && this.#removals.loseNode(disaster.lostNode.site)
    if (disaster.primary === 'dead') for (const node of oldSite) node.crash()
    await this.#work(world.between(0, 300))

    this.#losses.promoted(await this.#promote(newSite, disaster))
    const awaitedNode = disaster.lostNode?.removal === 'after' ? lostNode : undefined
    if (lostNode !== undefined && awaitedNode === undefined) await this.#operator.forget(lostNode)
    if (disaster.lastsDay) this.#skipDay()
    if (awaitedNode === undefined) await this.#audit()
    await this.#losses.usePromotedSite()

    reconnect()
    await this.#bringBack(oldSite, disaster)
    if (awaitedNode !== undefined) {
      await this.#cluster.pass(world.between(0, 2 * STEP_DOWN_MS_MAX))
      await this.#operator.forget(awaitedNode)
    }
    await this.#recover()
    await this.#resolveSavedMessages(disaster)
  }

  /** The primary site can respond only when the nodes have connected again after the last fault. */
  async #promoteInVain(): Promise<void> {
    await this.#awaitReconnection()
    await this.#operator.promoteInVain()
  }

  async #awaitReconnection(): Promise<void> {
    const leftMs = this.#history.lastFaultMs + RECONNECT_MS_MAX - this.#world.nowMs
    if (leftMs > 0) await this.#cluster.pass(leftMs)
  }

  async #promote(newSite: readonly SimNode[], { laterFaults }: Disaster): Promise<PromotionReport | undefined> {
    this.#faults.begin(laterFaults === 'none' ? 'none' : 'standby')
    const dryRun = await this.#builder.whilePromoting(newSite, () => this.#operator.promote(newSite))

    this.#faults.begin(laterFaults)
    await this.#cluster.pass(this.#world.between(100, 900))
    this.#faults.heal()
    return dryRun
  }

  /** The link works again. Clients use the old site for as long as it accepts them. */
  async #bringBack(oldSite: readonly SimNode[], { laterFaults }: Disaster): Promise<void> {
    const [world, cluster, history] = [this.#world, this.#cluster, this.#history]
    world.note('the old site returns')
    this.#context.activity = 'work'
    for (const node of oldSite) node.start()

    const deadlineMs = world.nowMs + STEP_DOWN_MS_MAX
    world.schedule(STEP_DOWN_MS_MAX, () => {
      const serving = oldSite.find((node) => node.isServing && !this.#sites.isPrimary(node))
      const hadFault = history.lastFaultMs > deadlineMs - STEP_DOWN_MS_MAX
      if (serving !== undefined && !hadFault) world.fail(`SIM-STANDBY-17: ${serving.id} of the old site still serves`)
    })

    this.#faults.begin(laterFaults)
    if (laterFaults !== 'none') await cluster.pass(world.between(0, 1_500))
  }

  async #resolveSavedMessages({ laterFaults, savedMessages }: Disaster): Promise<void> {
    const [world, operator, faults] = [this.#world, this.#operator, this.#faults]
    const { promotion } = this.#history.current
    await operator.awaitSavedMessages()
    const dryRun = await operator.dryRun(savedMessages)
    if (promotion !== undefined && savedMessages === 'republish') promotion.republishedAtMs = world.nowMs

    faults.begin(laterFaults)
    const crash = world.schedule(world.between(0, 600), () => faults.crashAny())
    const healing = world.schedule(world.between(300, 1_000), () => faults.heal())
    await operator.resolveSavedMessages(savedMessages, () => this.#losses.probe.makeCapacity(this.#sites.primary))
    for (const event of [crash, healing]) event.run = undefined

    this.#context.ledger.resolveStranded(savedMessages === 'republish' ? 'republished' : 'discarded')
    await this.#recover()
    if (savedMessages === 'discard') await this.#losses.discarded(dryRun)
    else await this.#losses.finish('SIM-LOSS-1, SIM-LOSS-2: the return of the old site and republishing')
  }

  /** The work and the faults before a disaster. The link often fails for some nodes before it fails for all. */
  async #leadUpTo({ faults, link }: Disaster): Promise<void> {
    const world = this.#world
    const newSite = this.#sites.standby
    const isDuringSwitchover = link === 'carriesSwitchover'
    await this.#work(world.between(0, 400))
    if (isDuringSwitchover) await this.#operator.beginSwitchover()
    this.#faults.begin(faults)
    const before = this.#history.current
    await this.#work(world.between(0, isDuringSwitchover ? SWITCHOVER_MS : 600), () => this.#history.current !== before)
    if (isDuringSwitchover && world.chance(0.5)) await this.#awaitSwitchoverIn(newSite)
    if (link !== 'failsInParts') return

    this.#faults.cutLinkPartly()
    this.#context.rate = 'burst'
    await this.#cluster.pass(PARTIAL_CUT_MS)
    this.#context.rate = 'low'
    await this.#cluster.pass(world.between(300, 800))
  }

  /** A disaster just after the switchover has reached the new site precedes the votes, so a promotion must complete it. */
  async #awaitSwitchoverIn(newSite: readonly SimNode[]): Promise<void> {
    const hasArrived = (node: SimNode): boolean => node.metadata?.sites.primary === this.#sites.siteOf(node)
    await this.#passUnless(SWITCHOVER_MS, () => newSite.some(hasArrived))
  }

  /** Lets the workers finish, and collects the final results that the primary site owes. */
  async #audit(): Promise<void> {
    const [world, cluster, { ledger }] = [this.#world, this.#cluster, this.#context]
    await this.#awaitRecovery('the primary site is ready', () => this.#sites.isPrimarySettled())
    if (!this.plan.hasWork) return
    world.note('audit')
    this.#context.activity = 'audit'

    const deadlineMs = world.nowMs + AUDIT_MS_MAX
    do {
      await cluster.pass(2 * TICK_MS_MAX)
      if (world.nowMs < deadlineMs) continue
      const outstanding = ledger.outstanding()
      world.fail(outstanding.slice(0, 8).join('\n') || 'SIM-STANDBY-10: the retained message is gone')
    } while (ledger.outstanding().length > 0 || !this.#applications.isAudited)
  }

  /** Ends the faults, and waits for both sites. */
  async #recover(): Promise<void> {
    const { failures, transitions } = this.#history
    this.#faults.heal()
    const hasRecovered = (): boolean => !failures.isOpen && !transitions.isOpen && this.#cluster.isSettled()
    await this.#awaitRecovery('both sites have recovered', hasRecovered)
  }

  /** A node that was excluded as slow stays out of sync during its probation, so the time limit begins again after it. */
  async #awaitRecovery(what: string, isDone: () => boolean): Promise<void> {
    const cluster = this.#cluster
    const hasExclusion = (): boolean =>
      cluster.hosts.some(({ broker }) => broker.directory.peerLateness().some(({ isExcluded }) => isExcluded))

    await cluster.poll(what, RECOVERY_MS_MAX, () => isDone() || hasExclusion())
    if (isDone()) return
    await cluster.poll('the slow nodes are readmitted', PROBATION_MS_MAX, () => isDone() || !hasExclusion())
    await cluster.poll(what, RECOVERY_MS_MAX, isDone)
  }

  /** Lets the clients work at their full rate. */
  async #work(ms: number, isDone = () => false): Promise<void> {
    this.#context.rate = 'full'
    await this.#passUnless(ms, isDone)
    this.#context.rate = 'low'
  }

  async #passUnless(ms: number, isDone: () => boolean): Promise<void> {
    const untilMs = this.#world.nowMs + ms
    await this.#world.runSettled(untilMs, isDone)
  }
}
