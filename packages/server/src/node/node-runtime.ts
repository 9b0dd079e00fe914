/**
 * The part of a node that outlives the application. It holds the data directory, the inter-node port and the identity,
 * and implements the node-level ctl commands. `ApplicationRunner` runs the state changes one at a time.
 *
 * No client is accepted before the configured definitions are loaded. The import is the last step of `booting`, except
 * in a cluster that is still forming: there the node is `running` with closed listeners, so that the others can join.
 */

import { EventEmitter, once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import type { DuplicateRefusal, Peer, PromotionRequest, PromotionResult } from '@warren/cluster'
import type { Config } from '@warren/config'
import { CommandRefusal, describeLocalData, wrongState } from '@warren/control'
import { type Log, type NodeId, type NodeName, ok, RefusalHistory, type Result, Scheduler } from '@warren/kernel'
import { actorOf, CTL_USER, type MemberRole, type Metadata, type MetadataEvent } from '@warren/model'
import type {
  AppState,
  ChangeRoleRefusal,
  CookieControl,
  ForceRefusal,
  JoinOutcome,
  JoinRefusal,
  ListenerSnapshot,
  MembershipControl,
  NodeControl,
  NodeSnapshot,
  ResetRefusal,
  SavedOnDisk,
  StartRefusal,
  StoredMembership,
  UpdateContactsRefusal,
} from '@warren/operations'
import { logDeletionEvents } from '@warren/operations'
import {
  accepts,
  errorWithAdvice,
  hashPassword,
  type LoopMonitor,
  NODE_CLOCK,
  NODE_PASSWORD_HASH,
  NODE_TIMERS,
} from '@warren/platform'
import type { Json } from '@warren/rpc/client'
import {
  type Application,
  type ApplicationOptions,
  proposalRulesOf,
  startApplication,
} from '../application/application.ts'
import { ApplicationRunner, type Booting, type Running, type StartOptions } from '../lifecycle/application-runner.ts'
import { completeDetach, isRemovedFromCopy, relocated } from '../lifecycle/detach/detached-copy.ts'
import type { PeerState } from '../lifecycle/formation/formation-rules.ts'
import { takeOwnName } from '../lifecycle/formation/own-name.ts'
import { CopiedNode } from '../lifecycle/history/copied-node.ts'
import { type Identity, isBlank } from '../lifecycle/identity-file.ts'
import { type IdentityFiles, IdentityStore } from '../lifecycle/identity-store.ts'
import { NodeDiscovery } from '../lifecycle/node-discovery.ts'
import { OwnMembership } from '../lifecycle/own-membership.ts'
import { openGroupFolders } from '../lifecycle/removal/group-disks.ts'
import { OwnData } from '../lifecycle/removal/own-data.ts'
import { savedOnDisk } from '../lifecycle/removal/saved-on-disk.ts'
import { readStoredMetadata } from '../lifecycle/removal/stored-metadata.ts'
import { askForcedStart, type ForcedStartFiles, takeForcedStart } from '../membership/forced-start.ts'
import { type InterNode, localMember } from '../membership/identity.ts'
import { checkMemberReleases, recordUpgrade } from '../membership/member-releases.ts'
import { joinWithRetries, membershipPorts } from '../membership/membership-ports.ts'
import { discoverPeers } from '../membership/peer-discovery.ts'
import { awaitedBy, membershipControl, RunningApp } from '../operator/app-control.ts'
import { nodeSnapshot } from '../operator/process-facts.ts'
import type { RunningSettings } from '../operator/running-settings.ts'
import { whyNotConfigured } from './configured-definitions.ts'
import { definitionsHash } from './definitions-hash.ts'
import { awaitGroup } from './group/await-group.ts'
import type { AdditionalNodes, FirstNode } from './group/group-ports.ts'
import { applyConfiguredTopology, type PendingDefinitions } from './load-definitions.ts'
import { readPorts } from './read-ports.ts'
import { EXIT_UNAVAILABLE } from './start-error.ts'
import { logStartupComplete } from './startup-log.ts'

interface NodeRuntimeOptions
  extends IdentityFiles,
    Pick<ApplicationOptions, 'certificates' | 'noteLogin' | 'noteChange' | 'logControl'> {
  readonly config: Config
  readonly environment: { readonly [key: string]: Json }
  readonly cookie: CookieControl
  readonly loopMonitor: LoopMonitor
  readonly otherListeners: readonly ListenerSnapshot[]
  readonly settings: RunningSettings
  readonly identity: Identity
  /** Never rejects. */
  readonly probePeer: (peer: NodeName) => Promise<PeerState>
  /** The time for which `join_cluster` retries a seed that may still be starting. */
  readonly joinPatienceMs: number
  readonly interNode: InterNode
  readonly additionalNodes?: AdditionalNodes | undefined
  readonly firstNode?: FirstNode | undefined
  readonly log: Log
  /** Answers another member's query about this node, using the control commands. */
  readonly answerPeer: (query: Json) => Promise<Json>
  /** Called when the list of members changes. */
  readonly onMembers: (members: readonly Peer[]) => void
  /** The process should end now, with this exit code. */
  readonly onEnd: (exitCode: number) => void
}

type RunningState = Running<Application, RunningApp>

const END_DELAY_MS = 50
const FORMED_POLL_MS = 100
const RUNNING = 'running'

export class NodeRuntime implements NodeControl {
  readonly name: NodeName
  readonly cookie: CookieControl
  readonly settings: RunningSettings
  readonly hashPassword = (password: string): string => hashPassword(password, this.#options.config.passwordHashing)
  readonly scheduler = new Scheduler(NODE_TIMERS, NODE_CLOCK)
  readonly #refusalHistory = new RefusalHistory(NODE_CLOCK)
  readonly #options: NodeRuntimeOptions
  readonly #identity: IdentityStore
  readonly #membership: OwnMembership
  readonly #runner: ApplicationRunner<Application, RunningApp>
  readonly #discovery: NodeDiscovery
  readonly #ownData: OwnData
  readonly #copy: CopiedNode
  readonly #events = new EventEmitter().setMaxListeners(0)
  /** The identity under which this process has loaded the definitions. A reset or a join changes the identity. */
  #loadedAs: NodeId | undefined = undefined
  /** The metadata at the last stop of a ram node, which stores none. */
  #ramMetadata: Metadata | undefined = undefined

  constructor(options: NodeRuntimeOptions) {
    this.#options = options
    this.#identity = new IdentityStore(options, options.identity)
    this.#membership = new OwnMembership(membershipPorts(options), this.#identity)
    this.name = options.config.nodeName
    this.cookie = options.cookie
    this.settings = options.settings
    this.#runner = this.#createRunner()
    const { own, probe, guard } = options.interNode.processes
    this.#copy = new CopiedNode({
      ...options,
      identity: this.#identity,
      process: own,
      clusterPort: options.interNode.port,
      probe,
      wasAccepted: () => guard.wasAccepted,
      exit: () => options.onEnd(EXIT_UNAVAILABLE),
    })
    this.#ownData = new OwnData({
      ...readPorts(options.log),
      disk: options.disk,
      identity: this.#identity,
      whyNotConfigured: (metadata) => whyNotConfigured(options.config, metadata),
      hasOnlyDefaults: (metadata) => metadata.queueCount === 0 && describeLocalData(metadata, this).length === 0,
      hashOf: definitionsHash,
    })
    const parts = { identity: this.#identity, membership: this.#membership, runner: this.#runner }
    const isEmpty = async (sharedHashes?: readonly string[]): Promise<boolean> => {
      await options.additionalNodes?.stop() // A node that has given way serves no client (SEPARATE-2).
      return this.#ownData.isEmpty(sharedHashes)
    }
    const storedHash = () => this.#ownData.storedHash()
    const ports = { clock: NODE_CLOCK, timers: NODE_TIMERS, discoverPeers, isEmpty, storedHash }
    this.#discovery = new NodeDiscovery({ ...options, ...parts, ...ports })
  }

  get id(): NodeId {
    return this.#identity.now.id
  }

  get identity(): Identity {
    return this.#identity.now
  }

  get appState(): AppState {
    return this.#runner.state.kind === 'running' && this.#runner.state.control.isPaused
      ? 'paused'
      : this.#runner.state.kind
  }

  get isBlank(): boolean {
    return isBlank(this.#identity.now)
  }

  get otherMembers(): readonly NodeName[] {
    return this.#identity.now.contacts.map(({ name }) => name)
  }

  get storedMembership(): StoredMembership {
    return this.#discovery.storedMembership
  }

  noteFormationCaller(caller: string): void {
    this.#discovery.callers.note(caller)
  }

  /** A command for a stopped node reports the refusal itself, and the first node of a group decides for the others. */
  refusedAsCopy(refusal: DuplicateRefusal): void {
    if (this.#runner.state.kind !== 'stopped' && this.#options.firstNode === undefined) this.#copy.refused(refusal)
  }

  get awaited(): string | undefined {
    if (this.#runner.state.kind === 'booting') return awaitedBy(this.#runner.state, this.#identity.now.contacts)
    if (this.#runner.state.kind !== 'running' || this.#runner.state.control.isServing) return undefined
    if (this.#options.firstNode !== undefined) return 'waiting for the first node of its group'
    return `waiting for ${this.#options.config.targetClusterSize} cluster members before loading the definitions`
  }

  get groupProblem(): string | undefined {
    const app = this.app()
    const names = app === undefined || app.isPaused ? [] : (this.#options.additionalNodes?.unavailable(app) ?? [])
    return names.length === 0 ? undefined : `nodes of the group of ${this.name} are unavailable: ${names.join(', ')}`
  }

  app(): RunningApp | undefined {
    return this.#runner.state.kind === 'running' ? this.#runner.state.control : undefined
  }

  upgrading(): MembershipControl | undefined {
    const { service } = this.#runner
    return service?.requiredFlags.awaited === undefined ? undefined : membershipControl(service)
  }

  startApp(): Promise<Result<void, StartRefusal>> {
    return this.#runner.start()
  }

  stopApp(): Promise<void> {
    return this.#runner.stop()
  }

  reset(): Promise<Result<void, ResetRefusal>> {
    return this.#whileStopped(() => this.#membership.reset())
  }

  forceReset(): Promise<void> {
    return this.#whileStopped(() => this.#membership.forceReset())
  }

  async lastMetadata(): Promise<Metadata | undefined> {
    const { disk, log } = this.#options
    if (this.#runner.state.kind === 'running') return this.#runner.state.control.metadata
    if (this.#runner.state.kind === 'booting') return this.#runner.state.service?.current
    return this.#runner.inTurn(async () => {
      if (this.#runner.state.kind !== 'stopped') return this.app()?.metadata
      if (this.#identity.now.role === 'ram') return this.#ramMetadata
      return this.isBlank ? undefined : readStoredMetadata(disk, this.id, readPorts(log))
    })
  }

  savedOnDisk(): Promise<readonly SavedOnDisk[]> {
    const { disk, log } = this.#options
    const read = async (): Promise<readonly SavedOnDisk[]> => {
      if (this.#runner.state.kind !== 'stopped') return []
      const disks = [disk, ...(await openGroupFolders(disk))]
      return (await Promise.all(disks.map((each) => savedOnDisk(each, readPorts(log))))).flat()
    }
    return this.#runner.inTurn(read).catch((error: unknown) => {
      // A damaged file must not prevent the reset that removes it.
      log.warn('salvage: cannot list the saved messages', { reason: errorWithAdvice(error) })
      return []
    })
  }

  whyDataIsKept(): Promise<string | undefined> {
    return this.#runner.inTurn(async () => {
      const app = this.app()
      if (app === undefined)
        return this.#runner.state.kind === 'stopped' ? this.#ownData.whyNotEmpty() : 'the application is not stopped'
      const reason = await this.#ownData.whyDefinitionsAreKept(app.metadata)
      return reason ?? ((await app.mayHaveMessages()) ? 'the queues may have messages' : undefined)
    })
  }

  changeRole(role: MemberRole): Promise<Result<'changed' | 'same', ChangeRoleRefusal>> {
    return this.#whileStopped(() => this.#membership.changeRole(role))
  }

  joinCluster(seed: NodeName, role: MemberRole): Promise<Result<JoinOutcome, JoinRefusal>> {
    return this.#whileStopped(() => joinWithRetries(this.#membership, { seed, role }, this.#options))
  }

  updateContacts(seed: NodeName): Promise<Result<void, UpdateContactsRefusal>> {
    return this.#whileStopped(() => this.#membership.updateContacts(seed))
  }

  async forceBoot(forget?: NodeName): Promise<Result<void, ForceRefusal>> {
    if (forget === undefined && this.#runner.service?.continueAlone() === true) return ok(undefined)
    const asked = await askForcedStart(this.#identity.now, forget, this.#forcedStartFiles())
    // A node that is waiting for the other members restarts, so that the forced start takes effect.
    const isWaiting = this.appState === 'booting' || this.appState === 'paused'
    if (asked.ok && isWaiting) void this.stopApp().then(() => this.startApp())
    return asked
  }

  promoteSite(request: PromotionRequest): Promise<PromotionResult> {
    return this.#runner.promoteSite(request)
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
    const application = this.#runner.state.kind === 'running' ? this.#runner.state.application : undefined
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

  #createRunner(): ApplicationRunner<Application, RunningApp> {
    const { disk, log, answerPeer, onEnd } = this.#options
    return new ApplicationRunner({
      identity: this.#identity,
      membership: this.#membership,
      disk,
      clock: NODE_CLOCK,
      timers: NODE_TIMERS,
      log,
      describeError: errorWithAdvice,
      prepare: (state) => this.#prepare(state),
      outlastRefusal: (remote, state) => this.#discovery.outlastRefusal(remote, state),
      start: (identity, options) => this.#start(identity, options),
      control: (application, { incarnation }) => {
        this.#copy.hasStarted = true
        this.#discovery.refuseClientsWhileAlone(application)
        const proposalRules = () => proposalRulesOf(this.#options.config)
        return new RunningApp({ application, incarnation, self: this.id, answerPeer, proposalRules })
      },
      serve: (control, state) => this.#serve(control, state),
      onHalt: async (control) => {
        this.#options.firstNode?.onHalt()
        await this.#options.additionalNodes?.stop(control)
      },
      onStopped: (control) => {
        if (this.#identity.now.role === 'ram') this.#ramMetadata = control.metadata
      },
      onFailure: (error) => {
        log.error('disk failure: stopping the node', { reason: errorWithAdvice(error) })
        onEnd(1)
      },
    })
  }

  async #prepare(state: Booting): Promise<Result<StartOptions['forced'], StartRefusal>> {
    this.#ramMetadata = undefined
    const checked = await this.#copy.check()
    if (!checked.ok) return checked
    const { releases } = this.#options.interNode.processes
    // The first node of a group has checked for the others.
    if (releases !== undefined && this.#options.firstNode === undefined) {
      const compatible = await checkMemberReleases(this.#identity.now, (member) => releases.checkMember(member))
      if (!compatible.ok) return compatible
    }
    const formed = await (this.#options.firstNode?.join(this.#membership, state.stopAsked.signal) ??
      this.#discovery.prepare(state))
    if (!formed.ok) return formed
    const forced = await takeForcedStart(this.#identity.now, this.#forcedStartFiles())
    // Only ctl can request a forced start.
    return ok(forced && { ...forced, actor: actorOf({ user: CTL_USER, protocol: 'ctl' }) })
  }

  #start(identity: Identity, options: StartOptions): ReturnType<typeof startApplication> {
    const { config, disk, interNode, log, certificates, noteLogin, logControl, onMembers } = this.#options
    onMembers(identity.contacts)
    interNode.identify({ id: this.id, name: this.name, incarnation: identity.incarnation })
    return startApplication({
      ...options,
      limits: this.settings,
      scheduler: this.scheduler,
      refusalHistory: this.#refusalHistory,
      noteLogin,
      noteChange: this.#options.noteChange,
      logControl,
      config,
      certificates,
      plugins: this.settings.plugins,
      disk,
      log,
      self: localMember(identity, this.#options),
      relocate: (peer) => (isRemovedFromCopy(peer, identity.detached) ? undefined : relocated(peer, identity.detached)),
      control: interNode.control,
      data: interNode.data,
      onMetadata: (service) => {
        options.onMetadata(service)
        service.onMembers(onMembers)
        service.onEvents((events) => this.#logDeletions(events, options.forced?.forget ?? []))
        service.onPartition((event) => {
          if (event.kind === 'resumed') this.#events.emit(RUNNING)
        })
      },
    })
  }

  /** The second half of a start: loads the definitions, and opens the application to clients. */
  async #serve(control: RunningApp, state: Booting): Promise<(running: RunningState) => void> {
    const { log, firstNode, additionalNodes } = this.#options
    if (state.service !== undefined) await completeDetach(state.service, this.#identity, log)
    if (firstNode !== undefined) return this.#serveInGroup(control, firstNode, state)
    await recordUpgrade(this.#identity)
    state.waitsFor = 'the additional nodes to start'
    await additionalNodes?.start(control, state.stopAsked.signal) // No node accepts clients before all have started.
    state.waitsFor = 'the definitions to load'
    const pending = await this.#loadAndServe(control, state.stopAsked.signal)
    return (running) => {
      const { clientListeners, metadata } = running.application
      this.#options.loopMonitor.recordStalls(this.scheduler.usage) // The stalls of a start delay no client.
      log.info('application started', { node: this.name, ...clientListeners.ports })
      if (pending === undefined) logStartupComplete(log, this.snapshot().listeners, control.isStandby)
      else void this.#serveWhenFormed(running, pending)
      this.#events.emit(RUNNING)
      takeOwnName(metadata, this.name, log)
    }
  }

  /** Only the first node loads the definitions, and logs the lines that scripts wait for. */
  async #serveInGroup(
    control: RunningApp,
    firstNode: FirstNode,
    state: Booting,
  ): Promise<(running: RunningState) => void> {
    const { config, log, loopMonitor } = this.#options
    if (firstNode.allowsClients) await awaitGroup(control, config, state.stopAsked.signal)
    if (firstNode.allowsClients) await control.serve()
    return ({ application }) => {
      loopMonitor.recordStalls(this.scheduler.usage)
      log.info('additional node is running')
      this.#events.emit(RUNNING)
      takeOwnName(application.metadata, this.name, log)
    }
  }

  /** Accepts clients, unless some definitions have to wait for more nodes. */
  async #loadAndServe(app: RunningApp, signal: AbortSignal): Promise<PendingDefinitions | undefined> {
    if (this.#loadedAs !== this.id && !app.isStandby) {
      const pending = await this.#load(app, signal)
      if (pending !== undefined) return pending
      this.#loadedAs = this.id
    }
    signal.throwIfAborted()
    await app.serve()
    await this.#options.additionalNodes?.serve(app, signal)
    return undefined
  }

  /** Applies the configured topology, and records whether it is all that the node has. */
  async #load(app: RunningApp, signal: AbortSignal): Promise<PendingDefinitions | undefined> {
    const imports = this.#options.config.definitionsFile !== undefined
    if (imports && this.#discovery.isProvisional) await this.#ownData.beginImport(app.metadata)
    else if (imports && this.otherMembers.length === 0) await this.#ownData.beginStandaloneImport(app.metadata)
    const pending = await applyConfiguredTopology({ node: this, app }, { ...this.#options, signal })
    await this.#ownData.endImport(app.metadata)
    return pending
  }

  async #serveWhenFormed(state: RunningState, first: PendingDefinitions): Promise<void> {
    const { log, onEnd } = this.#options
    const { signal } = state.stopAsked
    try {
      for (let pending: PendingDefinitions | undefined = first; pending !== undefined;) {
        while (pending.isWaiting()) await sleep(FORMED_POLL_MS, undefined, { signal })
        pending = await this.#loadAndServe(state.control, signal)
      }
      if (signal.aborted) return
      log.info('accepting client connections', state.application.clientListeners.ports)
      logStartupComplete(log, this.snapshot().listeners, state.control.isStandby)
    } catch (error) {
      if (signal.aborted) return
      log.error('the start could not be completed: stopping the node', { reason: errorWithAdvice(error) })
      await this.stopApp()
      onEnd(EXIT_UNAVAILABLE)
    }
  }

  /** A start applies old changes again, or catches up with those that the other nodes have logged. */
  #logDeletions(events: readonly MetadataEvent[], forgotten: readonly NodeId[]): void {
    const isForcing = events.some((event) => event.kind === 'memberRemoved' && forgotten.includes(event.member.id))
    if (this.#runner.state.kind === 'running' || isForcing) logDeletionEvents(this.#options.log, events)
  }

  #forcedStartFiles(): ForcedStartFiles {
    const { config, probePeer: probe, log } = this.#options
    return { directory: config.dataDirectory, probe, log }
  }

  /** Checks the state again, because the application may have started while the change was queued. */
  #whileStopped<T>(change: () => Promise<T>): Promise<T> {
    return this.#runner.inTurn(async () => {
      if (this.#runner.state.kind !== 'stopped') throw new CommandRefusal(wrongState('stopped'))
      await this.#options.additionalNodes?.stop() // NODE-GROUP-4, also between two attempts of a restart.
      return change()
    })
  }
}
