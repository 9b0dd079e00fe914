/**
 * Runs the additional nodes of a node group, from the process of its first node (decision 0079). They are ordinary
 * members, and no message passes through this module.
 *
 * NODE-GROUP-1 If one process of the group ends unexpectedly, all end at once, as in the crash of a single node.
 * NODE-GROUP-2 No node accepts clients before all have started, and the first one has loaded the definitions.
 * NODE-GROUP-3 A stop closes the clients of all nodes before any queue stops. The first node stops last, because it has the vote.
 * NODE-GROUP-4 No additional node runs while the first node's application is stopped, so a reset can delete their folders.
 *
 * A restart that the cluster demands of one node does not concern the others, which may still have to save messages.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer } from '@warren/cluster'
import { additionalNodeConfig, type Config, VERSION } from '@warren/config'
import { type Disk, errorMessage, fail, type Log, nodeHost, ok, type Result } from '@warren/kernel'
import { actionErrorText, findDependentQueue, retireGroupNodes } from '@warren/operations'
import type { LogControl } from '@warren/platform'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import { memoryLimitBytes, WORKING_WATERMARK_BYTES_MIN } from '../application/resource-monitor.ts'
import { openGroupFolder } from '../lifecycle/removal/group-disks.ts'
import { SurplusNodes } from '../lifecycle/removal/surplus-nodes.ts'
import { awaitGroup } from '../node/group/await-group.ts'
import { hasGroup } from '../node/group/group-folders.ts'
import type { AdditionalNodes } from '../node/group/group-ports.ts'
import type { OpenNode } from '../node/open-node.ts'
import { readPorts } from '../node/read-ports.ts'
import { EXIT_UNAVAILABLE } from '../node/start-error.ts'
import type { RunningApp } from '../operator/app-control.ts'
import { checkCluster, checkDefinitionsFit, checkOwnAddress, checkPortsUnused } from './group-checks.ts'
import { type GroupResponse, NOT_A_MEMBER } from './group-messages.ts'
import { allSucceed, askAll, groupReply } from './group-requests.ts'
import { listSocketInodes } from './inherited-sockets.ts'
import { NodeProcess, type ProcessEvents } from './node-process.ts'

/** The commands that change or probe only the process that runs them. */
const REPEATED_COMMANDS: ReadonlySet<string> = new Set([
  'ping',
  'set_vm_memory_high_watermark',
  'set_disk_free_limit',
  'set_log_level',
  'force_gc',
  'suspend_listeners',
  'resume_listeners',
  'reset_node_auth_attempt_metrics',
  'plugins',
])
/** These run on all nodes at once, so that a closed client does not reconnect to the next one. They can take minutes. */
const MAINTENANCE_COMMANDS: ReadonlySet<string> = new Set(['drain', 'revive'])
/** Longer than a node waits for its clients to close. */
const RESPONSE_MS = 15_000
/**
 * The time for the closed clients' last acknowledgements and cancels to reach the other nodes. If that takes longer, a
 * message is redelivered or an auto-delete queue survives, as after a crash.
 */
const LAST_RECORDS_MS = 250
const REMOVAL_RETRY_MS = 10_000
const REFUSAL_POLL_MS = 100

interface SupervisorDependencies {
  readonly config: Config
  readonly disk: Disk
  readonly log: Log
  readonly logControl: LogControl
  /** The first node, which is opened after its supervisor. */
  readonly node: () => OpenNode
  /** Stops the group in order, and exits. */
  readonly onSignal: () => void
}

interface Child {
  readonly process: NodeProcess
  readonly started: Promise<GroupResponse>
  /** Undefined until the start has ended. */
  hasFailed?: boolean
}

export class Supervisor implements AdditionalNodes {
  readonly #dependencies: SupervisorDependencies
  readonly #surplus: SurplusNodes
  /** By node number. */
  readonly #children = new Map<number, Child>()
  /** The removal of surplus nodes. */
  #shrinking: Promise<void> = Promise.resolve()

  constructor(dependencies: SupervisorDependencies) {
    this.#dependencies = dependencies
    this.#surplus = new SurplusNodes({
      ...dependencies,
      ...readPorts(dependencies.log),
      isNeeded: async (metadata, id) => (await findDependentQueue(metadata, id)) !== undefined,
    })
    process.once('exit', () => {
      // The group ends as a whole, like a single node.
      for (const child of this.#children.values()) child.process.kill()
    })
  }

  async start(app: RunningApp, signal: AbortSignal): Promise<void> {
    const { config, log, node } = this.#dependencies
    await this.#shrinking
    if (this.#children.size === 0) {
      if (!hasGroup(config)) return
      checkCluster(config, app.metadata)
      await this.#takeOwnName(app)
      checkDefinitionsFit(config, app.metadata, memoryLimitBytes(node().runtime.settings))
      await this.#surplus.dropUnused(app)
      if (this.#numbers().length === 0) return

      const { plugins } = node().runtime.settings
      plugins.checkNewListeners = (added) => checkPortsUnused(added.map(({ address }) => address))
      await plugins.checkNewListeners(plugins.listeners)
      await checkPortsUnused([...config.amqpListeners, ...config.tlsListeners])
      await checkOwnAddress(this.#first(), log, signal)
    }
    await this.#startMissing(app, signal)
    await awaitGroup(app, config, signal)
  }

  async serve(app: RunningApp, signal: AbortSignal): Promise<void> {
    const opening = this.#openListeners(app, signal)
    // A first node that refuses clients until a peer has joined it must finish its start (FORMATION-7).
    if (app.refusesConnections) this.#exitOnFailure(opening, signal)
    else await opening
    this.#shrinking = this.#shrink(app, signal)
  }

  async stop(app?: RunningApp): Promise<void> {
    const processes = this.#all()
    if (processes.length > 0) {
      // The clients of all nodes are closed before any queue stops.
      await Promise.all([app?.closeClients(), askAll(processes, { kind: 'closeClients' }, RESPONSE_MS)])
      await sleep(LAST_RECORDS_MS)
      await Promise.all(processes.map((one) => one.stop()))
    }
    await this.#shrinking
    this.#children.clear()
  }

  unavailable(app: RunningApp): readonly string[] {
    const { reaches } = app.view()
    const running = [...app.metadata.members()].filter(({ name, running }) => running && reaches.includes(name))
    return this.#serving().flatMap(({ name }) =>
      app.isStandby || running.some((one) => one.name === name) ? [] : name,
    )
  }

  async execute(request: ControlRequest, runOnFirst: () => Promise<ControlReply>): Promise<ControlReply> {
    if (MAINTENANCE_COMMANDS.has(request.command) && this.#dependencies.node().runtime.app() !== undefined)
      return groupReply(...(await Promise.all([runOnFirst(), askAll(this.#serving(), { kind: 'command', request })])))

    const reply = await runOnFirst()
    if (reply.kind !== 'ok' || !REPEATED_COMMANDS.has(request.command)) return reply
    const { 'event-exchange': _, ...options } = request.options // That plugin is part of the metadata.
    return groupReply(
      reply,
      await askAll(this.#all(), { kind: 'command', request: { ...request, options } }, RESPONSE_MS),
    )
  }

  scrape(target: string): Promise<Result<readonly string[], string>> {
    const started = [...this.#children.values()].flatMap((child) => (child.hasFailed === false ? child.process : []))
    return askAll(started, { kind: 'scrape', target }, RESPONSE_MS)
  }

  #all(): readonly NodeProcess[] {
    return [...this.#children.values()].map((child) => child.process)
  }

  #numbers(): readonly number[] {
    const configured = Array.from({ length: this.#dependencies.config.nodesPerMachine - 1 }, (_, index) => index + 2)
    return [...configured, ...this.#surplus.numbers]
  }

  #serving(): readonly NodeProcess[] {
    const { nodesPerMachine } = this.#dependencies.config
    return [...this.#children].flatMap(([number, child]) => (number <= nodesPerMachine ? child.process : []))
  }

  #first(): Peer {
    const { runtime, clusterPort } = this.#dependencies.node()
    return { id: runtime.id, name: runtime.name, host: nodeHost(runtime.name), clusterPort }
  }

  /** The records of the additional nodes refer to the first node by name. */
  async #takeOwnName(app: RunningApp): Promise<void> {
    const { id, name } = this.#first()
    if (app.metadata.member(id)?.name === name) return
    const renamed = await app.propose({ kind: 'renameMember', id, name })
    if (!renamed.ok) throw new Error(`the node cannot take the name ${name} in its cluster: ${renamed.error.kind}`)
  }

  async #startMissing(app: RunningApp, signal: AbortSignal): Promise<void> {
    this.#divideMemory()
    for (const number of this.#numbers()) {
      // The entry of the folder must be durable before its node confirms a message.
      await openGroupFolder(this.#dependencies.disk, number)
      signal.throwIfAborted()
      if (!this.#children.has(number)) this.#children.set(number, this.#spawn(number))
    }
    const starts = [...this.#children.values()].map(({ started }) => started)
    await allSucceed(starts, signal)

    for (const [number, { started }] of this.#children) {
      const outcome = await started
      if (!outcome.ok || outcome.value !== NOT_A_MEMBER) continue
      await this.#remove(number)
      await this.#surplus.setAside(app, number)
      return this.#startMissing(app, signal)
    }
  }

  async #remove(number: number): Promise<void> {
    await this.#children.get(number)?.process.stop()
    this.#children.delete(number)
  }

  /** The surplus nodes share the watermark too, unless the parts would be so small that an alarm pauses the moves. */
  #divideMemory(): void {
    const { config, node } = this.#dependencies
    const { settings } = node().runtime
    const watermarkBytes = memoryLimitBytes(settings) * settings.nodesPerMachine
    const countMax = Math.floor(watermarkBytes / (WORKING_WATERMARK_BYTES_MIN + config.messageMemoryBytes))
    const count = Math.max(config.nodesPerMachine, Math.min(this.#numbers().length + 1, countMax))
    if (count === settings.nodesPerMachine) return
    settings.nodesPerMachine = count
    for (const one of this.#all()) void one.ask({ kind: 'divideMemory', count }) // A stalled node receives it later.
  }

  #spawn(number: number): Child {
    const { config: configured, log, logControl, node, onSignal } = this.#dependencies
    const { runtime, cookie, process: groupProcess } = node()
    const config = additionalNodeConfig({ ...configured, ...runtime.settings.current }, number)
    const events: ProcessEvents = {
      onSignal,
      onFailure: (node, exitCode) => this.#exit('node group: a process has exited', { node, exitCode }, exitCode),
      onFrozen: (node) => this.#exit('node group: a process is frozen', { node }, EXIT_UNAVAILABLE),
      onHalt: (node) => {
        log.error('node group: a node has stopped its application: stopping the others', { node })
        void runtime.stopApp()
      },
    }
    const parentSockets = listSocketInodes()
    const spawned = new NodeProcess(config, log, events)
    const start = { version: VERSION, config, cookie: cookie.secret, logLevel: logControl.level, first: this.#first() }
    const child: Child = {
      process: spawned,
      started: spawned.ask({ kind: 'start', ...start, groupProcess, parentSockets }),
    }
    void child.started.then((outcome) => {
      child.hasFailed = !outcome.ok
    })
    return child
  }

  async #openListeners(app: RunningApp, signal: AbortSignal): Promise<void> {
    if (this.#children.size === 0) return
    while (app.refusesConnections) await sleep(REFUSAL_POLL_MS, undefined, { signal })
    await allSucceed(
      this.#serving().map((one) => one.ask({ kind: 'serve' })),
      signal,
    )
  }

  /** Never rejects. It ends soon after `signal` is aborted. */
  async #shrink(app: RunningApp, signal: AbortSignal): Promise<void> {
    const tried = new Set<number>()
    while (!signal.aborted) {
      try {
        await this.#surplus.removeVacated(app)
        this.#divideMemory()
        if (this.#surplus.numbers.length > 0) {
          await this.#vacate(app, signal)
          continue
        }
        const wiped = (await this.#surplus.wiped(app)).find((number) => !tried.has(number))
        if (wiped === undefined) return
        tried.add(wiped)
        await this.#replace(wiped, signal)
      } catch (error) {
        if (signal.aborted) return
        this.#dependencies.log.warn('node group: surplus node not removed yet: retrying', {
          reason: errorMessage(error),
        })
        for (const number of this.#surplus.numbers)
          if (this.#children.get(number)?.hasFailed) await this.#remove(number)
        await sleep(REMOVAL_RETRY_MS, undefined, { signal }).catch(() => undefined) // The loop checks the signal.
      }
    }
  }

  /** An empty node replaces the member, which keeps its queues' definitions (WIPED-1). A refusal needs an operator. */
  async #replace(number: number, signal: AbortSignal): Promise<void> {
    const { disk, log } = this.#dependencies
    this.#surplus.unjoined.add(number)
    await openGroupFolder(disk, number)
    signal.throwIfAborted()
    const child = this.#spawn(number)
    this.#children.set(number, child)
    try {
      await allSucceed([child.started], signal)
      this.#surplus.unjoined.delete(number)
    } catch (error) {
      await this.#remove(number)
      if (signal.aborted) return
      log.error('node group: a surplus node without data was not replaced: its unreplicated queues stay down', {
        reason: errorMessage(error),
      })
    }
  }

  async #vacate(app: RunningApp, signal: AbortSignal): Promise<void> {
    const { log, node } = this.#dependencies
    await this.#startMissing(app, signal)
    const { numbers } = this.#surplus
    const ids = numbers.flatMap((number) => this.#surplus.member(app, number)?.id ?? [])
    log.info('node group: moving queues off the surplus nodes', { nodes: ids })
    const retiring = retireGroupNodes({ node: node().runtime, app, log }, ids)
    await allSucceed([retiring.then((outcome) => (outcome.ok ? ok('') : fail(actionErrorText(outcome.error))))], signal)

    for (const number of numbers) {
      signal.throwIfAborted()
      this.#surplus.checkUndivided(app)
      await this.#remove(number)
      await this.#surplus.markVacated(app, number)
      await this.#surplus.removeVacated(app)
    }
  }

  #exitOnFailure(step: Promise<void>, signal: AbortSignal): void {
    step.catch((error: unknown) => {
      if (!signal.aborted) this.#exit('node group: the start has failed', { error }, EXIT_UNAVAILABLE)
    })
  }

  /** NODE-GROUP-1. Everything that was confirmed is on disk. */
  #exit(event: string, fields: Record<string, unknown>, exitCode: number): never {
    this.#dependencies.log.error(`${event}: stopping all nodes of the group`, fields)
    process.exit(exitCode)
  }
}
