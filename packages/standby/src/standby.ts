/**
 * A node's part in a cluster with a standby site (decision 0069). It runs on the nodes of both sites, for one start of
 * the application, and so in one role. Without standby members it has no timer and sends nothing.
 */
import type { StandbySource, StandbyStore } from '@warren/broker'
import type { ProposeOutcome, Unsubscribe } from '@warren/cluster'
import { type Disk, fail, ok, type Result } from '@warren/kernel'
import { type Actor, type Command, domainErrorText, type MetadataEvent } from '@warren/model'
import type { StandbyStatus } from './interfaces/status.ts'
import { standbyAlarms, withKnownCause } from './lag/lag-causes.ts'
import { LagWriter, readStoredLag, type StoredLag } from './lag/lag-file.ts'
import { LagTracker } from './lag/lag-tracker.ts'
import { QueueRestorer } from './queue-restorer.ts'
import { MarkResponder } from './rounds/mark-responder.ts'
import { type RoundResult, RoundRunner } from './rounds/round-runner.ts'
import { ClientPause, type PausableClients } from './switchover/client-pause.ts'
import { CopyVerifier } from './switchover/copy-verifier.ts'
import { SwitchoverDriver } from './switchover/switchover-driver.ts'
import {
  type SwitchoverAttempt,
  type SwitchoverError,
  type SwitchoverOutcome,
  switchoverOutcome,
} from './switchover/switchover-outcome.ts'
import { type PlannerOptions, type SwitchoverPlan, SwitchoverPlanner } from './switchover/switchover-plan.ts'

export interface StandbyOptions extends Omit<PlannerOptions, 'connectionCount'> {
  /** The role in which the application has started. */
  readonly isStandby: boolean
  /** The data directory. */
  readonly disk: Disk
  readonly sources: readonly StandbySource[]
  readonly stores: readonly StandbyStore[]
  readonly clients: PausableClients
  /** Whether the node is republishing messages from the losing side of a partition. */
  isSalvaging(): boolean
}

interface SwitchoverOptions {
  /** Accepts the losses and the rejected publishes that the dry run names. */
  readonly isForced?: boolean | undefined
}

export class Standby {
  readonly #options: StandbyOptions
  readonly #writer: LagWriter
  readonly #tracker: LagTracker
  readonly #planner: SwitchoverPlanner
  readonly #pause: ClientPause
  readonly #verifier: CopyVerifier
  readonly #driver: SwitchoverDriver
  readonly #responder: MarkResponder
  /** Exists on a primary node. */
  readonly #restorer: QueueRestorer | undefined
  readonly #subscriptions: readonly Unsubscribe[]
  /** Exists on a primary node while the cluster has standby members. */
  #runner: RoundRunner | undefined = undefined
  #hasStandbyMembers = false
  #isFinishingRebalance = false

  /** Must be called before the client listeners open, because a switchover may be in its pause. */
  static async start(options: StandbyOptions): Promise<Standby> {
    const stored = options.isStandby ? await readStoredLag(options.disk, options.log) : undefined
    return new Standby(options, stored)
  }

  private constructor(options: StandbyOptions, stored: StoredLag | undefined) {
    const { cluster, clients, disk, isStandby } = options
    this.#options = options

    this.#writer = new LagWriter(disk, options)
    const onAdvanced = (lag: StoredLag): void => {
      if (isStandby) this.#writer.store(lag)
    }
    this.#tracker = new LagTracker({ ...options, stored, onAdvanced })

    this.#planner = new SwitchoverPlanner({ ...options, connectionCount: () => clients.connectionCount })
    this.#pause = new ClientPause(clients, options)
    this.#verifier = new CopyVerifier(options)
    this.#driver = new SwitchoverDriver({
      ...options,
      siteLoad: () => this.#planner.siteLoad(),
      hasQueuesAtRisk: () => this.#planner.hasQueuesAtRisk(),
      listenerProblems: () => this.#planner.listenerProblems(),
      isSiteVerified: (begunAt) => this.#verifier.isSiteVerified(begunAt),
    })

    this.#responder = new MarkResponder({ ...options, isPaused: () => this.#pause.isPaused })
    this.#restorer = isStandby ? undefined : new QueueRestorer(options)

    this.#subscriptions = [
      cluster.onEvents((events) => {
        if (events.some(concernsSites)) this.#follow()
        this.#restorer?.onEvents(events)
      }),
      cluster.onRestored(() => this.#reconcile()),
    ]
    this.#reconcile()
  }

  async stop(): Promise<void> {
    for (const unsubscribe of this.#subscriptions) unsubscribe()
    this.#runner?.stop()
    this.#restorer?.stop()
    this.#responder.stop()
    this.#driver.stop()
    this.#verifier.stop()
    this.#pause.stop()
    this.#tracker.stop()
    await this.#writer.stop()
  }

  /** Whether a switchover keeps this primary node from serving clients and from moving messages. */
  get isPaused(): boolean {
    return !this.#pause.isServing
  }

  /** O(members), and asks no other node. */
  status(): StandbyStatus {
    const { cluster, self } = this.#options
    const { current: metadata } = cluster
    const { primary, vhosts, switchover, cancelled } = metadata.sites
    const members = Array.from(metadata.allMembers(), ({ id, name, site, isStandby, role }) => {
      return { id, name, site, isStandby, role, isReachable: cluster.reachable(id) }
    })

    return {
      primarySite: primary,
      standbySite: metadata.standbySite,
      isStandby: metadata.member(self)?.isStandby === true,
      members,
      vhosts,
      switchover,
      cancelled,
      lag: this.#hasStandbyMembers ? withKnownCause(this.#tracker.lag(), this.#options) : undefined,
      alarms: standbyAlarms(this.#options),
    }
  }

  /** The dry run of `switchOver`. */
  planSwitchover({ isForced = false }: SwitchoverOptions = {}): Promise<SwitchoverPlan> {
    return this.#planner.plan(isForced)
  }

  /**
   * Begins a switchover, from a node of either site. It continues without the caller, who polls `outcome` on the
   * `Standby` of whichever application is running, or `switchoverOutcome`: every node restarts when it finishes.
   */
  async switchOver(
    { isForced = false }: SwitchoverOptions = {},
    actor?: Actor,
  ): Promise<Result<SwitchoverAttempt, SwitchoverError>> {
    const { to, refusals } = await this.#planner.plan(isForced)
    const [refusal] = refusals
    if (refusal !== undefined || to === undefined) return fail(refusal ?? { kind: 'noStandby' })

    const proposed = await this.#propose({ kind: 'beginSwitchover', isForced }, actor)
    if (!proposed.ok) return proposed

    // The response can be so late that the attempt has already ended. It has finished if it was not cancelled.
    const { sites, appliedIndex } = this.#options.cluster.current
    return ok({ to, begunAt: (sites.switchover ?? sites.cancelled)?.begunAt ?? appliedIndex })
  }

  outcome(attempt: SwitchoverAttempt): SwitchoverOutcome {
    return switchoverOutcome(this.#options.cluster.current, attempt)
  }

  /** Cancels the switchover that is in progress. The primary site then serves clients again. */
  async cancelSwitchover(actor?: Actor): Promise<Result<undefined, SwitchoverError>> {
    const { cluster } = this.#options
    const { switchover, primary } = cluster.current.sites
    if (switchover === undefined) return fail({ kind: 'notInProgress' })

    const { begunAt } = switchover
    const proposed = await this.#propose(
      { kind: 'advanceSwitchover', begunAt, step: 'cancel', reason: 'operator' },
      actor,
    )
    return cluster.current.sites.primary === primary ? proposed : fail({ kind: 'alreadyFinished' })
  }

  async #propose(command: Command, actor?: Actor): Promise<Result<undefined, SwitchoverError>> {
    const outcome = await new Promise<ProposeOutcome>((resolve) =>
      this.#options.cluster.propose(command, resolve, { actor }),
    )
    if (outcome.ok) return ok(undefined)

    const { error } = outcome
    if (error.kind === 'unavailable') return fail(error)
    if (error.kind !== 'siteConflict') return fail({ kind: 'unavailable', text: domainErrorText(error).text })
    return fail({ kind: error.reason === 'switchoverInProgress' ? 'inProgress' : error.reason })
  }

  #reconcile(): void {
    this.#follow()
    this.#restorer?.reconcile()
  }

  #follow(): void {
    const { cluster, isStandby } = this.#options
    if (!isStandby) {
      this.#pause.follow()
      this.#driver.follow()
    }

    const hasStandbyMembers = cluster.current.standbySite !== undefined
    if (hasStandbyMembers === this.#hasStandbyMembers) return
    this.#hasStandbyMembers = hasStandbyMembers

    if (hasStandbyMembers) {
      this.#tracker.start()
      if (!isStandby) this.#runner = this.#startRounds()
    } else {
      this.#tracker.stop()
      this.#runner?.stop()
      this.#runner = undefined
    }
  }

  #startRounds(): RoundRunner {
    return new RoundRunner({
      ...this.#options,
      onRound: (result) => {
        this.#tracker.roundEnded({ ...result, obstacle: result.obstacle ?? this.#verifier.obstacle })
        this.#driver.roundEnded(result)
        void this.#finishRebalance(result)
      },
    })
  }

  /** SITE-9. The rounds of a series have all begun after the rebalance, so a complete one covers the new replicas. */
  async #finishRebalance({ sites: { rebalanceBegunAt: begunAt }, complete }: RoundResult): Promise<void> {
    if (begunAt === undefined || complete === undefined || this.#isFinishingRebalance) return
    this.#isFinishingRebalance = true
    await this.#propose({ kind: 'finishRebalance', begunAt }) // If it fails, a later round repeats it.
    this.#isFinishingRebalance = false
  }
}

function concernsSites({ kind }: MetadataEvent): boolean {
  return kind === 'sitesChanged' || kind === 'memberAdded' || kind === 'memberChanged' || kind === 'memberRemoved'
}
