/**
 * Starts and stops the application, one state change at a time. It restarts the application when the cluster has
 * ended this incarnation, and in the winning lineage when this node's side of a partition has lost.
 *
 *   stopped -> booting -> running -> stopping -> stopped
 */
import type { DeclaredDown, MetadataService, PartitionEvent, PromotionRequest, PromotionResult } from '@warren/cluster'
import {
  type Cause,
  type Clock,
  type Disk,
  DiskFullError,
  fail,
  type Log,
  type NodeName,
  ok,
  type Result,
  retryWhileFull,
  type Timers,
} from '@warren/kernel'
import type { StartRefusal } from '@warren/operations'
import { type ReplacedNode, returnToCluster } from './history/replaced-node.ts'
import type { RestoredNode } from './history/restored-node.ts'
import type { Identity } from './identity-file.ts'
import type { IdentityStore, LeftHistory } from './identity-store.ts'
import type { OwnMembership } from './own-membership.ts'
import { promoteSite } from './standby/promote-site.ts'
import type { ApplicationCore, ApplicationRefusal, CoreOptions } from './start-order.ts'
import { sleep } from './timing/waits.ts'

const START_AGAIN_MS = 1000

/** `service` is set shortly after the start begins. An earlier stop only aborts `stopAsked`. */
export interface Booting {
  readonly kind: 'booting'
  service: MetadataService | undefined
  readonly stopAsked: AbortController
  /** The reason why cluster formation is waiting, or the last step of the start. */
  waitsFor: string | undefined
}

export interface Running<App, Control> {
  readonly kind: 'running'
  readonly application: App
  readonly control: Control
  readonly stopAsked: AbortController
}

type AppLife<App, Control> =
  { readonly kind: 'stopped' } | { readonly kind: 'stopping' } | Booting | Running<App, Control>

export type StartOptions = Pick<
  CoreOptions,
  'contacts' | 'lineage' | 'promotions' | 'forced' | 'startRecord' | 'messageLogId' | 'onMetadata' | 'onFailure'
>

interface RunnerOptions<App, Control> extends Pick<CoreOptions, 'describeError'> {
  readonly identity: IdentityStore
  readonly membership: OwnMembership
  readonly disk: Disk
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  /** Runs before the start is counted: forms or joins a cluster, and returns the forced start that is due, if any. */
  prepare(state: Booting): Promise<Result<CoreOptions['forced'], StartRefusal>>
  /** Resolves with true if a start is to be repeated, although `remote` has denied this node's membership. */
  outlastRefusal(remote: NodeName, state: Booting): Promise<boolean>
  start(identity: Identity, options: StartOptions): Promise<Result<App, ApplicationRefusal>>
  /** Creates the object through which the started application is operated and stopped. */
  control(application: App, identity: Identity): Control
  /** Opens the application to clients. A rejection ends the start. The returned function is called once it is running. */
  serve(control: Control, state: Booting): Promise<(running: Running<App, Control>) => void>
  /** Precedes a stop that is not part of a restart, and follows a start that has failed. `control` has not stopped yet. */
  onHalt?(control: Control | undefined): Promise<void>
  onStopped(control: Control): void
  /** After a disk error the durable state is unknown and nothing may be confirmed, so the process must exit at once. */
  onFailure(error: unknown): void
}

export class ApplicationRunner<App extends ApplicationCore, Control extends { stop(): Promise<void> }> {
  readonly #options: RunnerOptions<App, Control>
  #state: AppLife<App, Control> = { kind: 'stopped' }
  /** The last queued state change. */
  #last: Promise<unknown> = Promise.resolve()
  #hasFailed = false
  /** The number of stop requests so far. */
  #stops = 0
  /** The last stop request was part of a restart. */
  #isRestarting = false

  constructor(options: RunnerOptions<App, Control>) {
    this.#options = options
  }

  get state(): AppLife<App, Control> {
    return this.#state
  }

  get isRunning(): boolean {
    return this.#state.kind === 'running'
  }

  /** The metadata service of the application, while it starts or runs. */
  get service(): MetadataService | undefined {
    const state = this.#state
    if (state.kind === 'running') return state.application.metadata
    return state.kind === 'booting' ? state.service : undefined
  }

  start(): Promise<Result<void, StartRefusal>> {
    const stops = this.#stops
    return this.inTurn(async () => {
      if (this.#state.kind === 'running') return ok(undefined)
      // A stop was requested after this start was queued. It could not interrupt the start, and would wait behind it.
      if (this.#stops !== stops) return fail({ kind: 'stopped' })
      try {
        return await this.#start()
      } catch (error) {
        this.#state = { kind: 'stopped' }
        if (!(error instanceof DiskFullError)) throw error
        await this.#options.disk.waitForSpace(error)
        return fail({ kind: 'bootFailed', text: this.#options.describeError(error) })
      }
    })
  }

  /** `then` runs before any other queued state change. */
  stop(then?: () => Promise<void>, isRestart = false): Promise<void> {
    const { identity, log } = this.#options
    const onHalt = isRestart ? undefined : this.#options.onHalt
    this.#stops += 1
    this.#isRestarting = isRestart
    // A start that waits for other nodes would block the queue indefinitely, so it is interrupted first.
    if ('stopAsked' in this.#state) this.#state.stopAsked.abort()
    if (this.#state.kind === 'booting') this.#state.service?.stop(() => undefined)
    return this.inTurn(async () => {
      if (this.#state.kind === 'running') {
        const { control, stopAsked } = this.#state
        stopAsked.abort()
        this.#state = { kind: 'stopping' }
        if (onHalt !== undefined) await onHalt(control)
        await control.stop()
        this.#options.onStopped(control)
        await identity.written()
        this.#state = { kind: 'stopped' }
        log.info('application stopped', { node: identity.now.name })
      } else if (onHalt !== undefined) await onHalt(undefined)
      await then?.()
    })
  }

  /** Stops the application and starts it again, unless an operator stops it meanwhile. */
  restart(): void {
    void this.#startAgain().catch((error: unknown) => this.#failed(error))
  }

  /** Promotes this node's site by force. The application may be running, or waiting for other nodes in its start. */
  async promoteSite(request: PromotionRequest): Promise<PromotionResult> {
    if (this.#state.kind === 'stopped') return fail({ kind: 'unavailable', text: 'the application is stopped' })
    return promoteSite(this, request, this.#options)
  }

  /** Runs `change` after the state changes that are already queued. */
  inTurn<T>(change: () => Promise<T>): Promise<T> {
    const turn = this.#last.then(change)
    this.#last = turn.catch(() => undefined) // The caller receives the error.
    return turn
  }

  async #start(): Promise<Result<void, StartRefusal>> {
    const options = this.#options
    const state: Booting = {
      kind: 'booting',
      service: undefined,
      stopAsked: new AbortController(),
      waitsFor: undefined,
    }
    const { signal } = state.stopAsked
    this.#state = state
    const prepared = await options.prepare(state)
    if (!prepared.ok) return this.#notStarted(prepared.error, signal)
    const identity = await options.identity.boot()
    const started = await options.start(identity, {
      contacts: identity.contacts,
      lineage: identity.lineage,
      promotions: { promotions: identity.promotions, knownPromotions: identity.knownPromotions },
      forced: prepared.value,
      messageLogId: identity.messageLogId,
      startRecord: options.identity.startRecord(),
      onFailure: (error) => this.#failed(error),
      onMetadata: (service) => this.#watch(service, state),
    })
    if (started.ok) return this.#run(started.value, identity, state)
    if (started.error.kind === 'restored') return this.#startRestored(started.error, signal)
    if (started.error.kind === 'replaced') return this.#startReplaced(started.error, state)
    if (started.error.kind === 'inconsistentCluster') {
      state.service = undefined
      if (await options.outlastRefusal(started.error.remote, state)) return this.#start()
    }
    if (started.error.kind !== 'superseded') return this.#notStarted(started.error, signal)
    await options.identity.follow(started.error, { metadata: started.error.metadata, partedOf: () => [] })
    if (signal.aborted) return this.#notStarted({ kind: 'bootFailed', text: 'the start was stopped' }, signal)
    return this.#start()
  }

  /** A returning disk joins under its old id, and records its metadata as a lost history for salvage. */
  async #startReplaced(replaced: ReplacedNode, state: Booting): Promise<Result<void, StartRefusal>> {
    const { signal } = state.stopAsked
    const onWait = (waitsFor: string): void => {
      state.waitsFor = waitsFor
    }
    state.service = undefined
    await returnToCluster({ ...this.#options, onWait }, replaced, signal)
    return signal.aborted ? this.#notStarted({ kind: 'stopped' }, signal) : this.#start()
  }

  /** A node whose data directory is an older copy reports that its logs have lost data. */
  async #startRestored(restored: RestoredNode, stopAsked: AbortSignal): Promise<Result<void, StartRefusal>> {
    const { identity, log } = this.#options
    log.error('data directory restored from an older copy: queues without another replica lack their newer messages', {
      node: identity.now.name,
    })
    await identity.keep({
      ...identity.now,
      incarnation: restored.unusedIncarnation,
      unannounced: undefined,
      isOutdated: true,
    })
    return stopAsked.aborted ? this.#notStarted({ kind: 'stopped' }, stopAsked) : this.#start()
  }

  #watch(service: MetadataService, state: Booting): void {
    state.service = service
    this.#options.identity.watch(service, (error) => this.#failed(error))
    service.onDeclaredDown((reason) => this.#restart(reason))
    service.onPartition((event) => this.#onPartition(event, service))
    // The service starts after this call returns, and can be stopped only then.
    // biome-ignore lint/style/noRestrictedGlobals: a microtask runs in the same order in the simulator.
    if (state.stopAsked.signal.aborted) queueMicrotask(() => service.stop(() => undefined))
  }

  /** The second half of a start, which opens the application to clients. */
  async #run(application: App, identity: Identity, state: Booting): Promise<Result<void, StartRefusal>> {
    const { stopAsked } = state
    const control = this.#options.control(application, identity)
    let onRunning: (running: Running<App, Control>) => void
    try {
      onRunning = await this.#options.serve(control, state)
    } catch (error) {
      // A start that a restart has interrupted is repeated.
      if (!this.#isRestarting || !stopAsked.signal.aborted) await this.#options.onHalt?.(control)
      await control.stop()
      return this.#notStarted({ kind: 'bootFailed', text: this.#options.describeError(error) }, stopAsked.signal)
    }
    this.#state = { kind: 'running', application, control, stopAsked }
    onRunning(this.#state)
    return ok(undefined)
  }

  #notStarted(refusal: StartRefusal, stopAsked: AbortSignal): Result<void, StartRefusal> {
    const { log, identity } = this.#options
    this.#state = { kind: 'stopped' }
    if (stopAsked.aborted) log.info('application was stopped while it started', { node: identity.now.name })
    else log.error('application did not start', { ...refusal })
    return fail(stopAsked.aborted ? { kind: 'stopped' } : refusal)
  }

  /** The cluster has ended this incarnation and deleted its transient queues, so the node restarts as a new one. */
  #restart(reason: DeclaredDown): void {
    const { log, identity } = this.#options
    const node = identity.now.name
    if (reason !== 'siteChanged') this.#setStopCause(reason === 'removed' ? 'closedByOperator' : 'nodeIsolated')
    if (reason === 'removed') {
      log.error('the cluster has removed this node; reset it to use it again', {
        node,
        warning: 'a reset deletes all messages on this node',
        help: 'if a node of the same name has replaced this one, stop that node and run start_app instead',
      })
      void this.stop()
      return
    }
    if (reason === 'nameTaken') {
      log.error('the winning side of a partition has another member of this name: stopping the application', {
        node,
        warning: 'do not reset this node before its messages are recovered: see the advice in the preceding refusal',
      })
      void this.stop()
      return
    }
    if (reason === 'diverged') {
      log.error('the cluster was restored from an older copy without this node: stopping the application', {
        node,
        help: 'run forget_cluster_node for this node, reset it, and join the cluster again',
      })
      void this.stop()
      return
    }
    if (reason === 'siteChanged') log.warn('the primary site has changed: restarting the application', { node })
    else log.warn('node declared down by the cluster: restarting the application', { node })
    this.restart()
  }

  /** Restarts the application, retrying until it runs, is refused permanently, or an operator stops it. */
  async #startAgain(between?: () => Promise<void>): Promise<void> {
    const stopped = this.stop(between, true)
    const stops = this.#stops // Any later stop request cancels the restart.
    await stopped
    while (this.#stops === stops && !this.#hasFailed) {
      const started = await this.start()
      if (started.ok || started.error.kind === 'stopped') return
      if (started.error.kind !== 'bootFailed') return this.#options.onHalt && this.stop()
      await sleep(this.#options.timers, START_AGAIN_MS)
    }
  }

  /** `PartitionHandler` handles the other partition events. */
  #onPartition(event: PartitionEvent, service: MetadataService): void {
    if (event.kind !== 'superseded') return
    const { log, identity, disk } = this.#options
    log.warn('node is on the losing side of a partition: restarting the application', { node: identity.now.name })
    const { current: metadata } = service // The final state of the losing side.
    const partedOf = this.#partedMirrors()
    this.#setStopCause('nodeIsolated')
    const follow = () => retryWhileFull(disk, () => identity.follow(event, { metadata, partedOf }))
    void this.#startAgain(follow).catch((error: unknown) => this.#failed(error))
  }

  #setStopCause(cause: Cause): void {
    if (this.#state.kind === 'running') this.#state.application.broker.stopCause = cause
  }

  /** A snapshot of the parted mirrors of the queues that this node leads. */
  #partedMirrors(): LeftHistory['partedOf'] {
    const state = this.#state
    const parted = state.kind === 'running' ? state.application.broker.directory.formerMembers() : undefined
    return (uid) => parted?.get(uid) ?? []
  }

  #failed(error: unknown): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    this.#options.onFailure(error)
  }
}
