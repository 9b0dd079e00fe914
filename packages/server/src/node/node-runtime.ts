/**
 * The process: what outlives the application. It holds the data directory, the inter-node port and the identity, and
 * implements what ctl commands ask of a node. One change of state at a time: start, stop, reset and join queue up.
 *
 *   stopped -> booting -> running -> stopping -> stopped
 */
import { EventEmitter, once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import type { MetadataService, PartitionEvent, Peer } from '@warren/cluster'
import type { Config } from '@warren/config'
import { CommandRefusal, wrongState } from '@warren/control'
import { errorMessage, fail, type Log, type NodeId, type NodeName, ok, type Result } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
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
import {
  accepts,
  hashPassword,
  type LoopMonitor,
  NODE_PASSWORD_HASH,
  noRoomToStart,
  troubleText,
  whenRoom,
} from '@warren/platform'
import type { Json } from '@warren/rpc/client'
import { Application, type ApplicationOptions } from '../application/application.ts'
import type { PeerState } from '../formation/formation-rules.ts'
import { askForcedStart, type ForcedStartFiles, takeForcedStart } from '../membership/forced-start.ts'
import { formNode } from '../membership/form-node.ts'
import { type Identity, isBlank } from '../membership/identity.ts'
import { type IdentityFiles, IdentityKeeper, type LeftHistory } from '../membership/identity-keeper.ts'
import { type InterNode, localMember } from '../membership/inter-node.ts'
import { OwnMembership } from '../membership/own-membership.ts'
import { takeOwnName } from '../membership/rename.ts'
import { type AppLife, awaitedBy, RunningApp } from '../operator/app-control.ts'
import { nodeSnapshot } from '../operator/process-facts.ts'
import type { RunningSettings } from '../operator/running-settings.ts'
import { applyConfiguredTopology } from './load-definitions.ts'

interface NodeRuntimeOptions extends IdentityFiles, Pick<ApplicationOptions, 'clientTls' | 'noteLogin'> {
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
  /** Other members' questions about this node, answered by the control commands. */
  readonly answerPeer: (query: Json) => Promise<Json>
  /** Whenever more is known of them. */
  readonly onMembers: (members: readonly Peer[]) => void
  /** The process should end now, with this exit code. */
  readonly onEnd: (exitCode: number) => void
}

const END_DELAY_MS = 50
const START_AGAIN_MS = 1000
const RUNNING = 'running'

export class NodeRuntime implements NodeControl {
  readonly name: NodeName
  readonly cookie: CookieControl
  readonly settings: RunningSettings
  readonly hashPassword = hashPassword
  readonly #options: NodeRuntimeOptions
  readonly #identity: IdentityKeeper
  readonly #membership: OwnMembership
  #state: AppLife = { kind: 'stopped' }
  /** The newest of the changes of state that queue up. */
  #last: Promise<unknown> = Promise.resolve()
  readonly #told = new EventEmitter().setMaxListeners(0)
  #hasFailed = false
  #hasRun = false
  /** How often a stop was asked for. */
  #stops = 0

  constructor(options: NodeRuntimeOptions) {
    this.#options = options
    this.#identity = new IdentityKeeper(options, options.identity)
    this.#membership = new OwnMembership(options, this.#identity)
    this.name = options.config.nodeName
    this.cookie = options.cookie
    this.settings = options.settings
  }

  get id(): NodeId {
    return this.#identity.now.id
  }

  get appState(): AppState {
    return this.#state.kind === 'running' && this.#state.application.isPaused ? 'paused' : this.#state.kind
  }

  get isBlank(): boolean {
    return isBlank(this.#identity.now)
  }

  get otherMembers(): readonly NodeName[] {
    return this.#identity.now.contacts.map(({ name }) => name)
  }

  get awaited(): string | undefined {
    return this.#state.kind === 'booting' ? awaitedBy(this.#state, this.#identity.now.contacts) : undefined
  }

  app(): AppControl | undefined {
    return this.#state.kind === 'running' ? this.#state.control : undefined
  }

  async startApp(): Promise<Result<void, StartRefusal>> {
    // After a reset, the node is a new cluster that needs its configured definitions again.
    const wasReset = this.#hasRun && this.isBlank
    const started = await this.#startInTurn()
    this.#hasRun ||= started.ok
    if (!started.ok || !wasReset) return started
    try {
      await applyConfiguredTopology(this, this.#options.config, this.#options.log)
      return started
    } catch (error) {
      await this.stopApp()
      return fail({ kind: 'bootFailed', text: errorMessage(error) })
    }
  }

  #startInTurn(): Promise<Result<void, StartRefusal>> {
    const stops = this.#stops
    return this.#inTurn(async () => {
      if (this.#state.kind === 'running') return ok(undefined)
      // It would hold up the stop that was asked for since, which could not tell it to give up.
      if (this.#stops !== stops) return fail({ kind: 'stopped' })
      try {
        return await this.#start()
      } catch (error) {
        this.#state = { kind: 'stopped' }
        return fail(await noRoomToStart(this.#options.disk, error))
      }
    })
  }

  stopApp(): Promise<void> {
    return this.#stop()
  }

  /** `then`: before anything else that waits for its turn. */
  #stop(then?: () => Promise<void>): Promise<void> {
    this.#stops += 1
    // A start that waits for other nodes would hold up the queue for ever: it is told to give up first.
    if (this.#state.kind === 'booting') {
      this.#state.stopAsked.abort()
      this.#state.service?.stop(() => undefined)
    }
    return this.#inTurn(async () => {
      if (this.#state.kind === 'running') {
        const { application } = this.#state
        this.#state = { kind: 'stopping' }
        await application.stop(this.#options.log)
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
    // One that waits for the others would wait for ever.
    const isWaiting = this.appState === 'booting' || this.appState === 'paused'
    if (asked.ok && isWaiting) void this.stopApp().then(() => this.startApp())
    return asked
  }

  stop(): void {
    setTimeout(() => this.#options.onEnd(0), END_DELAY_MS)
  }

  awaitRunning(timeoutMs: number): Promise<AppState> {
    if (this.appState === 'running') return Promise.resolve('running')
    const running = once(this.#told, RUNNING, { signal: AbortSignal.timeout(timeoutMs) })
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
    const { config, disk, interNode, log, clientTls, noteLogin } = this.#options
    const state: AppLife = {
      kind: 'booting',
      service: undefined,
      stopAsked: new AbortController(),
      waitsFor: undefined,
    }
    const { signal } = state.stopAsked
    this.#state = state
    const member = (as: Identity) => localMember(as, this.#options)
    const onWait = (waitsFor: string) => {
      state.waitsFor = waitsFor
    }
    const formed = await formNode({ ...this.#options, identity: this.#identity, member, onWait }, signal)
    if (!formed.ok) return this.#notStarted(formed.error, signal)
    const forced = await takeForcedStart(this.#identity.now, this.#forcedStartFiles())
    const identity = await this.#identity.boot()
    const { contacts, lineage, incarnation } = identity
    this.#options.onMembers(contacts)
    interNode.identify({ id: this.id, name: this.name, incarnation })
    const started = await Application.start(
      {
        limits: this.settings,
        noteLogin,
        config,
        clientTls,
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
        service.onDeclaredDown((reason) => this.#restart(reason))
        service.onPartition((event) => this.#onPartition(event, service))
        // Its start follows within this call; only then is there something to stop.
        if (signal.aborted) queueMicrotask(() => service.stop(() => undefined))
      },
    )
    if (!started.ok) {
      if (started.error.kind !== 'superseded') return this.#notStarted(started.error, signal)
      await this.#identity.follow(started.error, { metadata: started.error.metadata, partedOf: () => [] })
      if (signal.aborted) return this.#notStarted({ kind: 'bootFailed', text: 'the start was stopped' }, signal)
      return this.#start()
    }
    const application = started.value
    const control = new RunningApp({ application, incarnation, self: this.id, answerPeer: this.#options.answerPeer })
    this.#state = { kind: 'running', application, control }
    this.#told.emit(RUNNING)
    takeOwnName(application.metadata, this.name, log)
    return ok(undefined)
  }

  #notStarted(refusal: StartRefusal, stopAsked: AbortSignal): Result<void, StartRefusal> {
    const { log } = this.#options
    this.#state = { kind: 'stopped' }
    if (stopAsked.aborted) log.info('application was stopped while it started', { node: this.name })
    else log.error('application did not start', { ...refusal })
    return fail(stopAsked.aborted ? { kind: 'stopped' } : refusal)
  }

  #forcedStartFiles(): ForcedStartFiles {
    const { config, probePeer: probe, log } = this.#options
    return { directory: config.dataDirectory, probe, log }
  }

  /** The others took this node for dead: what it led has passed on, so it begins again as a new incarnation. */
  #restart(reason: 'down' | 'removed'): void {
    const { log } = this.#options
    if (reason === 'removed') {
      log.error('the cluster has removed this node; reset it to use it again', { node: this.name })
      void this.stopApp()
      return
    }
    log.warn('the cluster has declared this node down; the application starts anew', { node: this.name })
    void this.#startAgain().catch((error: unknown) => this.#failed(error))
  }

  /** Nobody has asked for the stop, so the node does not stay stopped: it tries until it runs, is refused for good, or is told to stop. */
  async #startAgain(between?: () => Promise<void>): Promise<void> {
    const stopped = this.#stop(between)
    const stops = this.#stops // Whoever asks for a stop while this one is under way means it.
    await stopped
    while (this.#stops === stops && !this.#hasFailed) {
      const started = await this.startApp()
      if (started.ok || started.error.kind !== 'bootFailed') return
      await sleep(START_AGAIN_MS)
    }
  }

  /** What else a partition asks for is the application's own. */
  #onPartition(event: PartitionEvent, service: MetadataService): void {
    if (event.kind === 'resumed') this.#told.emit(RUNNING)
    if (event.kind !== 'superseded') return
    this.#options.log.warn('the cluster goes on without this side of the partition; the application starts anew', {
      node: this.name,
    })
    const { metadata } = service // As this side had it.
    const partedOf = this.#partedMirrors()
    const follow = () => whenRoom(this.#options.disk, () => this.#identity.follow(event, { metadata, partedOf }))
    void this.#startAgain(follow).catch((error: unknown) => this.#failed(error))
  }

  /** Of the queues that lead here, as of now. */
  #partedMirrors(): LeftHistory['partedOf'] {
    const state = this.#state
    const queues = state.kind === 'running' ? [...state.application.broker.directory.localQueues()] : []
    const parted = new Map(queues.map(({ uid, mirrors }) => [uid, mirrors?.parted ?? []]))
    return (uid) => parted.get(uid) ?? []
  }

  /** The state of something on disk is unknown: nothing may be confirmed any more, so the process ends at once. */
  #failed(error: unknown): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    this.#options.log.error('a disk failed; the node stops', { reason: troubleText(error) })
    this.#options.onEnd(1)
  }

  /** Whoever asks for such a change found the application stopped: it may have been started before its turn came. */
  #whileStopped<T>(change: () => Promise<T>): Promise<T> {
    return this.#inTurn(() => {
      if (this.#state.kind !== 'stopped') throw new CommandRefusal(wrongState('stopped'))
      return change()
    })
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    const turn = this.#last.then(change)
    this.#last = turn.catch(() => undefined) // Whoever asked for that change hears of its failure.
    return turn
  }
}
