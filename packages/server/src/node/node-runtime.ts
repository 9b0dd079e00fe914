/**
 * The part of a node that outlives the application. It holds the data directory, the inter-node port and the identity,
 * and implements the node-level ctl commands. State changes (start, stop, reset, join) run one at a time.
 *
 *   stopped -> booting -> running -> stopping -> stopped
 *
 * No client is accepted before the configured definitions are loaded. The import is the last step of `booting`, except
 * in a cluster that is still forming: there the node is `running` with closed listeners, so that the others can join.
 */
import { EventEmitter, once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import type { MetadataService, PartitionEvent, Peer } from '@warren/cluster'
import type { Config } from '@warren/config'
import { CommandRefusal, wrongState } from '@warren/control'
import { fail, type Log, type NodeId, type NodeName, ok, type Result } from '@warren/kernel'
import type { MemberRole, Metadata, MetadataEvent } from '@warren/model'
import type {
  AppControl,
  AppState,
  ChangeRoleRefusal,
  CookieControl,
  ForceRefusal,
  JoinRefusal,
  ListenerSnapshot,
  NodeControl,
  NodeSnapshot,
  ResetRefusal,
  StartRefusal,
  UpdateContactsRefusal,
} from '@warren/operations'
import { logDeletionEvents } from '@warren/operations'
import {
  accepts,
  errorWithAdvice,
  fullDiskBootFailure,
  hashPassword,
  type LoopMonitor,
  NODE_PASSWORD_HASH,
  retryWhileFull,
} from '@warren/platform'
import type { Json } from '@warren/rpc/client'
import { type Application, type ApplicationOptions, startApplication } from '../application/application.ts'
import type { PeerState } from '../formation/formation-rules.ts'
import { askForcedStart, type ForcedStartFiles, takeForcedStart } from '../membership/forced-start.ts'
import { type Identity, type InterNode, isBlank, localMember } from '../membership/identity.ts'
import { type IdentityFiles, IdentityStore, type LeftHistory } from '../membership/identity-store.ts'
import { OwnMembership } from '../membership/own-membership.ts'
import { takeOwnName } from '../membership/rename.ts'
import { type AppLife, awaitedBy, RunningApp } from '../operator/app-control.ts'
import { nodeSnapshot } from '../operator/process-facts.ts'
import type { RunningSettings } from '../operator/running-settings.ts'
import { applyConfiguredTopology, type PendingDefinitions } from './load-definitions.ts'
import { EXIT_UNAVAILABLE } from './start-error.ts'
import { readStoredMetadata } from './stored-metadata.ts'

interface NodeRuntimeOptions extends IdentityFiles, Pick<ApplicationOptions, 'certificates' | 'noteLogin'> {
  readonly config: Config
  readonly environment: { readonly [key: string]: Json }
  readonly cookie: CookieControl
  readonly loopMonitor: LoopMonitor
  readonly otherListeners: readonly ListenerSnapshot[]
  readonly settings: RunningSettings
  readonly identity: Identity
  /** Never rejects. */
  readonly probePeer: (peer: NodeName) => Promise<PeerState>
  readonly interNode: InterNode
  readonly log: Log
  /** Answers another member's query about this node, using the control commands. */
  readonly answerPeer: (query: Json) => Promise<Json>
  /** Called when the list of members changes. */
  readonly onMembers: (members: readonly Peer[]) => void
  /** The process should end now, with this exit code. */
  readonly onEnd: (exitCode: number) => void
}

const END_DELAY_MS = 50
const START_AGAIN_MS = 1000
const FORMED_POLL_MS = 100
const RUNNING = 'running'

export class NodeRuntime implements NodeControl {
  readonly name: NodeName
  readonly cookie: CookieControl
  readonly settings: RunningSettings
  readonly hashPassword = hashPassword
  readonly #options: NodeRuntimeOptions
  readonly #identity: IdentityStore
  readonly #membership: OwnMembership
  #state: AppLife = { kind: 'stopped' }
  /** The last queued state change. */
  #last: Promise<unknown> = Promise.resolve()
  readonly #events = new EventEmitter().setMaxListeners(0)
  #hasFailed = false
  /** The identity under which this process has loaded the definitions. A reset or a join changes the identity. */
  #loadedAs: NodeId | undefined = undefined
  /** The number of stop requests so far. */
  #stops = 0
  /** The metadata at the last stop of a ram node, which stores none. */
  #ramMetadata: Metadata | undefined = undefined

  constructor(options: NodeRuntimeOptions) {
    this.#options = options
    this.#identity = new IdentityStore(options, options.identity)
    this.#membership = new OwnMembership(options, this.#identity)
    this.name = options.config.nodeName
    this.cookie = options.cookie
    this.settings = options.settings
  }

  get id(): NodeId {
    return this.#identity.now.id
  }

  get appState(): AppState {
    return this.#state.kind === 'running' && this.#state.control.isPaused ? 'paused' : this.#state.kind
  }

  get isBlank(): boolean {
    return isBlank(this.#identity.now)
  }

  get otherMembers(): readonly NodeName[] {
    return this.#identity.now.contacts.map(({ name }) => name)
  }

  get awaited(): string | undefined {
    if (this.#state.kind === 'booting') return awaitedBy(this.#state, this.#identity.now.contacts)
    if (this.#state.kind !== 'running' || this.#state.control.isServing) return undefined
    return `waiting for ${this.#options.config.targetClusterSize} cluster members before loading the definitions`
  }

  app(): AppControl | undefined {
    return this.#state.kind === 'running' ? this.#state.control : undefined
  }

  startApp(): Promise<Result<void, StartRefusal>> {
    const stops = this.#stops
    return this.#inTurn(async () => {
      if (this.#state.kind === 'running') return ok(undefined)
      // A stop was requested after this start was queued. It could not interrupt the start, and would wait behind it.
      if (this.#stops !== stops) return fail({ kind: 'stopped' })
      try {
        return await this.#start()
      } catch (error) {
        this.#state = { kind: 'stopped' }
        return fail(await fullDiskBootFailure(this.#options.disk, error))
      }
    })
  }

  stopApp(): Promise<void> {
    return this.#stop()
  }

  /** `then` runs before any other queued state change. */
  #stop(then?: () => Promise<void>): Promise<void> {
    this.#stops += 1
    // A start that waits for other nodes would block the queue indefinitely, so it is interrupted first.
    if ('stopAsked' in this.#state) this.#state.stopAsked.abort()
    if (this.#state.kind === 'booting') this.#state.service?.stop(() => undefined)
    return this.#inTurn(async () => {
      if (this.#state.kind === 'running') {
        const { control, stopAsked } = this.#state
        stopAsked.abort()
        this.#state = { kind: 'stopping' }
        await control.stop()
        if (this.#identity.now.role === 'ram') this.#ramMetadata = control.metadata
        await this.#identity.written()
        this.#state = { kind: 'stopped' }
        this.#options.log.info('application stopped', { node: this.name })
      }
      await then?.()
    })
  }

  reset(): Promise<Result<void, ResetRefusal>> {
    return this.#whileStopped(() => this.#membership.reset())
  }

  forceReset(): Promise<void> {
    return this.#whileStopped(() => this.#membership.forceReset())
  }

  async lastMetadata(): Promise<Metadata | undefined> {
    const { disk, log } = this.#options
    if (this.#state.kind === 'running') return this.#state.control.metadata
    if (this.#state.kind === 'booting') return this.#state.service?.metadata
    return this.#inTurn(async () => {
      if (this.#state.kind !== 'stopped') return this.app()?.metadata
      if (this.#identity.now.role === 'ram') return this.#ramMetadata
      return this.isBlank ? undefined : readStoredMetadata(disk, this.id, log)
    })
  }

  changeRole(role: MemberRole): Promise<Result<'changed' | 'same', ChangeRoleRefusal>> {
    return this.#whileStopped(() => this.#membership.changeRole(role))
  }

  joinCluster(seed: NodeName, role: MemberRole): Promise<Result<'joined' | 'alreadyMember', JoinRefusal>> {
    return this.#whileStopped(() => this.#membership.join(seed, role))
  }

  updateContacts(seed: NodeName): Promise<Result<void, UpdateContactsRefusal>> {
    return this.#whileStopped(() => this.#membership.updateContacts(seed))
  }

  async forceBoot(forget?: NodeName): Promise<Result<void, ForceRefusal>> {
    const asked = await askForcedStart(this.#identity.now, forget, this.#forcedStartFiles())
    // A node that is waiting for the other members restarts, so that the forced start takes effect.
    const isWaiting = this.appState === 'booting' || this.appState === 'paused'
    if (asked.ok && isWaiting) void this.stopApp().then(() => this.startApp())
    return asked
  }

  stop(): void {
    setTimeout(() => this.#options.onEnd(0), END_DELAY_MS)
  }

  awaitRunning(timeoutMs: number): Promise<AppState> {
    if (this.appState === 'running') return Promise.resolve('running')
    const running = once(this.#events, RUNNING, { signal: AbortSignal.timeout(timeoutMs) })
    return running.then(
      () => 'running',
      () => this.appState,
    )
  }

  snapshot(): NodeSnapshot {
    const application = this.#state.kind === 'running' ? this.#state.application : undefined
    return nodeSnapshot({ ...this.#options, application })
  }

  environment(): { readonly [key: string]: Json } {
    return this.#options.environment
  }

  isDefaultPassword(storedHash: string): boolean {
    return NODE_PASSWORD_HASH.verify(storedHash, this.#options.config.defaultPassword)
  }

  connects(listener: ListenerSnapshot): Promise<boolean> {
    return accepts(listener.port, listener.interface)
  }

  verifyPassword(storedHash: string, password: string): boolean {
    return NODE_PASSWORD_HASH.verify(storedHash, password)
  }

  async #start(): Promise<Result<void, StartRefusal>> {
    const { config, disk, interNode, log, certificates, noteLogin } = this.#options
    const state: AppLife = {
      kind: 'booting',
      service: undefined,
      stopAsked: new AbortController(),
      waitsFor: undefined,
    }
    const { signal } = state.stopAsked
    this.#state = state
    this.#ramMetadata = undefined
    const formed = await this.#membership.form((waitsFor) => {
      state.waitsFor = waitsFor
    }, signal)
    if (!formed.ok) return this.#notStarted(formed.error, signal)
    state.waitsFor = undefined
    const forced = await takeForcedStart(this.#identity.now, this.#forcedStartFiles())
    const identity = await this.#identity.boot()
    const { contacts, lineage, incarnation } = identity
    this.#options.onMembers(contacts)
    interNode.identify({ id: this.id, name: this.name, incarnation })
    const started = await startApplication(
      {
        limits: this.settings,
        noteLogin,
        config,
        certificates,
        plugins: this.settings.plugins,
        disk,
        log,
        contacts,
        lineage,
        forced,
        self: localMember(identity, this.#options),
        control: interNode.control,
        data: interNode.data,
        onFailure: (error: Error) => this.#failed(error),
      },
      (service) => {
        state.service = service
        this.#identity.watch(service, (error) => this.#failed(error))
        service.onMembers(this.#options.onMembers)
        service.onEvents((events) => this.#logDeletions(events, forced?.forget ?? []))
        service.onDeclaredDown((reason) => this.#restart(reason))
        service.onPartition((event) => this.#onPartition(event, service))
        // The service starts after this callback returns, and can be stopped only then.
        if (signal.aborted) queueMicrotask(() => service.stop(() => undefined))
      },
    )
    if (!started.ok) {
      if (started.error.kind !== 'superseded') return this.#notStarted(started.error, signal)
      await this.#identity.follow(started.error, { metadata: started.error.metadata, partedOf: () => [] })
      if (signal.aborted) return this.#notStarted({ kind: 'bootFailed', text: 'the start was stopped' }, signal)
      return this.#start()
    }
    return this.#run(started.value, incarnation, state)
  }

  /** The second half of a start: loads the definitions, and opens the application to clients. */
  async #run(
    application: Application,
    incarnation: Identity['incarnation'],
    state: Extract<AppLife, { kind: 'booting' }>,
  ): Promise<Result<void, StartRefusal>> {
    const { log, answerPeer } = this.#options
    const { signal } = state.stopAsked
    const control = new RunningApp({ application, incarnation, self: this.id, answerPeer })
    let pending: PendingDefinitions | undefined
    try {
      state.waitsFor = 'the definitions to load'
      pending = await this.#loadAndServe(control, signal)
    } catch (error) {
      await control.stop()
      return this.#notStarted({ kind: 'bootFailed', text: errorWithAdvice(error) }, signal)
    }
    this.#state = { kind: 'running', application, control, stopAsked: state.stopAsked }
    log.info('application started', { node: this.name, ...application.clientListeners.ports })
    if (pending !== undefined) void this.#serveWhenFormed(this.#state, pending)
    this.#events.emit(RUNNING)
    takeOwnName(application.metadata, this.name, log)
    return ok(undefined)
  }

  /** Accepts clients, unless some definitions have to wait for more nodes. */
  async #loadAndServe(app: RunningApp, signal: AbortSignal): Promise<PendingDefinitions | undefined> {
    if (this.#loadedAs !== this.id) {
      const pending = await applyConfiguredTopology({ node: this, app }, { ...this.#options, signal })
      if (pending !== undefined) return pending
      this.#loadedAs = this.id
    }
    signal.throwIfAborted()
    await app.serve()
    return undefined
  }

  async #serveWhenFormed(state: Extract<AppLife, { kind: 'running' }>, first: PendingDefinitions): Promise<void> {
    const { log, onEnd } = this.#options
    const { signal } = state.stopAsked
    try {
      for (let pending: PendingDefinitions | undefined = first; pending !== undefined; ) {
        while (pending.isWaiting()) await sleep(FORMED_POLL_MS, undefined, { signal })
        pending = await this.#loadAndServe(state.control, signal)
      }
      if (!signal.aborted) log.info('accepting client connections', state.application.clientListeners.ports)
    } catch (error) {
      if (signal.aborted) return
      log.error('the start could not be completed: stopping the node', { reason: errorWithAdvice(error) })
      await this.stopApp()
      onEnd(EXIT_UNAVAILABLE)
    }
  }

  #notStarted(refusal: StartRefusal, stopAsked: AbortSignal): Result<void, StartRefusal> {
    const { log } = this.#options
    this.#state = { kind: 'stopped' }
    if (stopAsked.aborted) log.info('application was stopped while it started', { node: this.name })
    else log.error('application did not start', { ...refusal })
    return fail(stopAsked.aborted ? { kind: 'stopped' } : refusal)
  }

  /** A start applies old changes again, or catches up with those that the other nodes have logged. */
  #logDeletions(events: readonly MetadataEvent[], forgotten: readonly NodeId[]): void {
    const isForcing = events.some((event) => event.kind === 'memberRemoved' && forgotten.includes(event.member.id))
    if (this.#state.kind === 'running' || isForcing) logDeletionEvents(this.#options.log, events)
  }

  #forcedStartFiles(): ForcedStartFiles {
    const { config, probePeer: probe, log } = this.#options
    return { directory: config.dataDirectory, probe, log }
  }

  /** After being declared down, the node has lost its queue leaderships, so it restarts as a new incarnation. */
  #restart(reason: 'down' | 'removed'): void {
    const { log } = this.#options
    if (reason === 'removed') {
      log.error('the cluster has removed this node; reset it to use it again', {
        node: this.name,
        warning: 'a reset deletes all messages on this node',
      })
      void this.stopApp()
      return
    }
    log.warn('node declared down by the cluster: restarting the application', { node: this.name })
    void this.#startAgain().catch((error: unknown) => this.#failed(error))
  }

  /** Restarts the application, retrying until it runs, is refused permanently, or an operator stops it. */
  async #startAgain(between?: () => Promise<void>): Promise<void> {
    const stopped = this.#stop(between)
    const stops = this.#stops // Any later stop request cancels the restart.
    await stopped
    while (this.#stops === stops && !this.#hasFailed) {
      const started = await this.startApp()
      if (started.ok || started.error.kind !== 'bootFailed') return
      await sleep(START_AGAIN_MS)
    }
  }

  /** `PartitionHandler` handles the other partition events. */
  #onPartition(event: PartitionEvent, service: MetadataService): void {
    if (event.kind === 'resumed') this.#events.emit(RUNNING)
    if (event.kind !== 'superseded') return
    this.#options.log.warn('node is on the losing side of a partition: restarting the application', {
      node: this.name,
    })
    const { metadata } = service // The final state of the losing side.
    const partedOf = this.#partedMirrors()
    const follow = () => retryWhileFull(this.#options.disk, () => this.#identity.follow(event, { metadata, partedOf }))
    void this.#startAgain(follow).catch((error: unknown) => this.#failed(error))
  }

  /** A snapshot of the parted mirrors of the queues that this node leads. */
  #partedMirrors(): LeftHistory['partedOf'] {
    const state = this.#state
    const queues = state.kind === 'running' ? [...state.application.broker.directory.localQueues()] : []
    const parted = new Map(queues.map(({ uid, mirrors }) => [uid, mirrors?.parted ?? []]))
    return (uid) => parted.get(uid) ?? []
  }

  /** After a disk error the durable state is unknown and nothing may be confirmed, so the process exits at once. */
  #failed(error: unknown): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    this.#options.log.error('disk failure: stopping the node', { reason: errorWithAdvice(error) })
    this.#options.onEnd(1)
  }

  /** Checks the state again, because the application may have started while the change was queued. */
  #whileStopped<T>(change: () => Promise<T>): Promise<T> {
    return this.#inTurn(() => {
      if (this.#state.kind !== 'stopped') throw new CommandRefusal(wrongState('stopped'))
      return change()
    })
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    const turn = this.#last.then(change)
    this.#last = turn.catch(() => undefined) // The caller receives the error.
    return turn
  }
}
