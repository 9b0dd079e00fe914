/**
 * One run of the application on this machine: the steps of `lifecycle/start-order.ts` with the configuration, the real
 * ports, the client listeners and the shovels. The runtime (process, lanes, control service) outlives it.
 */

import { availableParallelism } from 'node:os'
import type { openBackends } from '@warren/auth-backends'
import type { OwnVitals, ProposalFilter } from '@warren/cluster'
import { SettingsComparison } from '@warren/cluster'
import { type Config, defaultMessageMemory } from '@warren/config'
import { present, type RefusalHistory, type Result, type Scheduler } from '@warren/kernel'
import { proposerName } from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import {
  clientSocketsMax,
  decompress,
  errorWithAdvice,
  everySharedTick,
  fastCrc32,
  hashPassword,
  type LogControl,
  NODE_CLOCK,
  NODE_PASSWORD_HASH,
  NODE_RANDOM,
  NODE_SECRETS,
  NODE_TIMERS,
  poolThreads,
  randomSalt,
} from '@warren/platform'
import { type Broker, type BrokerOptions, VhostPressure } from '@warren/session'
import type { MessageLog } from '@warren/storage'
import type { StreamOptions } from '@warren/streams'
import { openExporter, type SpanOutlet } from '@warren/tracing'
import { ExchangeLog } from '../auditing/exchange-log.ts'
import { watchOwnChanges } from '../auditing/own-changes.ts'
import type { RaftSource } from '../lifecycle/raft-source.ts'
import {
  type ApplicationCore,
  type ApplicationRefusal,
  type CoreOptions,
  type OnStop,
  type StoredParts,
  startInOrder,
} from '../lifecycle/start-order.ts'
import { type NodeShovels, startShovels } from '../links/node-shovels.ts'
import { ClientListeners } from '../listeners/client-listeners.ts'
import type { ListenerDependencies } from '../listeners/listener-spec.ts'
import { HostNames } from '../listeners/options/host-names.ts'
import { PreLoginLimiter } from '../listeners/pre-login-limiter.ts'
import { IoThreads } from '../listeners/threads/io-threads.ts'
import { brokerConfig } from '../settings/broker-settings.ts'
import { declarationLimitsFilter } from '../settings/declaration-limits.ts'
import { DefinitionMemory, definitionMemoryFilter } from '../settings/definition-memory.ts'
import type { EnabledPlugins } from '../settings/enabled-plugins.ts'
import { quorumGroupSizeFilter } from '../settings/quorum-group-size.ts'
import { vhostDefaultsFilter } from '../settings/vhost-defaults.ts'
import { foundConfiguredCluster } from './first-boot.ts'
import { type IoThreadPlan, type Machine, planIoThreads } from './io-thread-count.ts'
import { type ClientCertificates, ListenerTable } from './listener-table.ts'
import {
  diskFreeLimitBytes,
  memoryLimitBytes,
  otherNodes,
  type ResourceLimits,
  ResourceMonitor,
  type Stores,
} from './resource-monitor.ts'
import { LOAD_SAMPLE_MS, ThreadLoads } from './thread-loads.ts'

/** For the metadata changes while the disk is full. Each snapshot writes these bytes too. */
const RAFT_SPARE_BYTES = 3 * 1024 * 1024

type NodeOption =
  | 'self'
  | 'contacts'
  | 'relocate'
  | 'messageLogId'
  | 'lineage'
  | 'forced'
  | 'startRecord'
  | 'disk'
  | 'control'
  | 'data'
  | 'log'
  | 'onMetadata'
  | 'onFailure'

/** How soon the changes that other nodes propose show in this node's memory account. */
const DEFINITIONS_UPDATE_MS = 250

export interface ApplicationOptions extends Pick<CoreOptions, NodeOption> {
  readonly config: Config
  /** The current limits, including changes made by an operator. */
  readonly limits: ResourceLimits
  readonly certificates: ClientCertificates
  readonly plugins: EnabledPlugins
  readonly noteLogin: BrokerOptions['noteLogin']
  /** Receives every change that this node proposes or reports. */
  readonly noteChange?: BrokerOptions['noteChange']
  readonly logControl: LogControl
  readonly scheduler: Scheduler
  readonly refusalHistory: RefusalHistory
}

export interface Application extends ApplicationCore {
  readonly resources: ResourceMonitor
  readonly settingsComparison: SettingsComparison
  readonly shovels: NodeShovels
  readonly spans: SpanOutlet
  readonly clientListeners: ClientListeners
  readonly threadLoads: ThreadLoads
  /** Opens the client listeners and runs the shovels. Rejects with a text for the operator if a port is in use. */
  serve(): Promise<void>
}

export async function startApplication(options: ApplicationOptions): Promise<Result<Application, ApplicationRefusal>> {
  const { config, self, log } = options
  // Imported late, because the LDAP and OAuth 2 libraries take memory that most nodes can save.
  const external = (config.backends ?? config.apiBackends) && (await import('@warren/auth-backends'))
  const threadPlan = await planIoThreads(config, machineOf(options), log)
  let progressWritten: (() => Promise<void>) | undefined
  let definitions: DefinitionMemory | undefined
  let ioThreads: IoThreads | undefined
  return startInOrder(
    coreOptions(options, () => definitions),
    {
      openServices: (parts, onStop) => {
        // This runs after the broker has stopped, because a stopped shovel reports again after its last confirms.
        onStop('shovel positions', () => progressWritten?.())
        // So does this, because the threads send the broker's last output.
        onStop('I/O threads', () => ioThreads?.stop())
        const services = openServices(options, parts, onStop, external?.openBackends)
        definitions = chargeDefinitions(services, parts.metadata, onStop)
        definitions.isStarting = true
        ioThreads = createIoThreads(threadPlan, log, services.broker)
        services.resources.threads = ioThreads
        services.resources.input = services.broker.memory.shares.input
        return services
      },
      createListeners: ({ broker }, fence, onStop) =>
        createListeners(options, { broker, fence, threads: ioThreads }, onStop),
      complete: (core, { resources, spans }, clientListeners, onStop) => {
        const { metadata, broker } = core
        const shovels = startShovels({ metadata, broker, self: self.id, disk: options.disk, config, log })
        progressWritten = shovels.progressWritten
        onStop('shovels', () => shovels.stop())
        const exchangeLog = new ExchangeLog(options, { ...broker.services, metadata, directory: broker.directory })
        onStop('log exchange', () => exchangeLog.stop())
        const settingsComparison = new SettingsComparison(
          metadata,
          self.id,
          config.comparedSettings,
          log.scope('cluster'),
        )
        onStop('settings comparison', settingsComparison.stop)
        const threadLoads = measureThreads(ioThreads, onStop)
        const serve = async (): Promise<void> => {
          if (!metadata.isStandby) await exchangeLog.start()
          present(definitions).isStarting = false
          await clientListeners.open('starting')
          if (!metadata.isStandby) shovels.release()
        }
        return { ...core, clientListeners, threadLoads, resources, settingsComparison, shovels, spans, serve }
      },
    },
  )
}

function coreOptions(options: ApplicationOptions, definitions: () => DefinitionMemory | undefined): CoreOptions {
  const { config, self, noteChange } = options
  return {
    ...options,
    onMetadata: (service) => {
      if (noteChange !== undefined) watchOwnChanges(service, proposerName(self.id, self.incarnation), noteChange)
      options.onMetadata(service)
    },
    clock: NODE_CLOCK,
    timers: NODE_TIMERS,
    random: NODE_RANDOM,
    crc32: fastCrc32,
    drawSalt: randomSalt,
    describeError: errorWithAdvice,
    found: (store) => foundConfiguredCluster(config, self, store),
    failover: {
      ticktimeMs: config.netTicktimeSeconds * 1000,
      timeoutMs: config.failoverTimeoutSeconds === undefined ? undefined : config.failoverTimeoutSeconds * 1000,
    },
    cluster: {
      settings: { unreachableTimeoutMs: config.unreachableNodeTimeoutSeconds * 1000 },
      partitionHandling: config.partitionHandling,
      rebuild: {
        afterMs: config.rebuildAfterSeconds === undefined ? undefined : config.rebuildAfterSeconds * 1000,
        targetGroupSize: config.isReconciling ? config.targetGroupSize : undefined,
      },
      proposalFilters: proposalFiltersOf(config, definitions),
      isStarting: () => definitions()?.isStarting ?? true,
    },
    raftLog: { spareBytes: RAFT_SPARE_BYTES },
    messageLog: { memoryBytes: config.messageMemoryBytes },
    streams: { threads: poolThreads() },
    salvage: config.salvage,
  }
}

/** Opens the broker with its authentication backends, its span exporter and its resource alarms. */
function openServices(
  { config, self, disk, log, limits, noteLogin, noteChange, scheduler, refusalHistory }: ApplicationOptions,
  { metadata, raft, messageLog, streams, openBroker }: StoredParts,
  onStop: OnStop,
  openExternal: typeof openBackends | undefined,
): Pick<Application, 'broker' | 'resources' | 'spans'> & { readonly vitals: () => OwnVitals } {
  const routes = { forget: (): void => undefined }
  const backends = openExternal?.(config, {
    clock: NODE_CLOCK,
    log: log.scope('connection'),
    changed: () => routes.forget(),
  })
  onStop('login backends', () => backends?.close())
  const spans = openExporter(config.tracing, { name: self.name, log: log.scope('queue') })
  onStop('spans', () => spans.stop())
  const broker = openBroker({
    extensions: [MqttService],
    config: brokerConfig(config),
    backends: backends?.steps,
    apiBackends: backends?.apiSteps,
    spans,
    hash: NODE_PASSWORD_HASH,
    secrets: NODE_SECRETS,
    decompress,
    noteLogin,
    noteChange,
    refusalHistory,
    scheduler,
  })
  routes.forget = () => broker.directory.changed()
  const stores = storesOf(messageLog, streams, raft, disk)
  const vhosts = new VhostPressure({ broker, metadata, clock: NODE_CLOCK, log })
  const watermarkChanged = (bytes: number): void => {
    if (config.isMessageMemoryDerived) messageLog.paging.setMemoryBytes(defaultMessageMemory(bytes))
  }
  const others = otherNodes(metadata, self.id)
  const resources = new ResourceMonitor({ limits, broker, stores, others, watermarkChanged, vhosts, log })
  onStop('resource monitor', () => resources.stop())
  metadata.onEvents(() => resources.checkMetadataSpace())
  broker.hasOwnMemoryAlarm = () => resources.alarms.includes('memory')
  const spareDiskBytes = (): number =>
    (resources.diskFreeBytes ?? Number.POSITIVE_INFINITY) - diskFreeLimitBytes(limits)
  const { space } = broker.directory.dispatcher.waiting
  space.spareDiskBytes = spareDiskBytes
  space.bytesMax = config.waitingBytesMax
  broker.directory.standby.replicas.capacity.resources = () => ({
    hasMemoryAlarm: resources.alarms.includes('memory'),
    hasDiskAlarm: resources.alarms.includes('disk'),
    spareDiskBytes: spareDiskBytes(),
  })
  return {
    broker,
    resources,
    spans,
    vitals: () => ({
      connections: broker.connectionCount,
      alarms: resources.reportedAlarms,
      nearAlarms: resources.nearAlarms,
      vhostAlarms: resources.vhostAlarms,
    }),
  }
}

function chargeDefinitions(
  { broker, resources }: Pick<Application, 'broker' | 'resources'>,
  metadata: StoredParts['metadata'],
  onStop: OnStop,
): DefinitionMemory {
  const isHeapFull = (): boolean => resources.isHeapFull
  const definitions = new DefinitionMemory({ account: broker.memory.open(), metadata, isHeapFull })
  const timer = everySharedTick(DEFINITIONS_UPDATE_MS, () => definitions.updateAll())
  onStop('memory of definitions', () => timer.cancel())
  return definitions
}

/** The rules of this node's configuration for every change that it proposes. */
export function proposalFiltersOf(
  config: Config,
  definitions: () => DefinitionMemory | undefined,
): readonly ProposalFilter[] {
  return [
    quorumGroupSizeFilter(config.quorumGroupSize),
    declarationLimitsFilter(config, NODE_TIMERS),
    definitionMemoryFilter(definitions, NODE_TIMERS),
    vhostDefaultsFilter(config.vhostDefaults, (password) => hashPassword(password, config.passwordHashing)),
  ]
}

/** For a copy of the metadata, which takes no memory from the vhosts' accounts. */
export function proposalRulesOf(config: Config) {
  const countsAllVhosts = config.queuesMax !== undefined || config.exchangesMax !== undefined
  return { filters: proposalFiltersOf(config, () => undefined), countsAllVhosts }
}

function storesOf(
  messages: MessageLog,
  { store }: StreamOptions,
  raft: RaftSource,
  disk: ApplicationOptions['disk'],
): Stores {
  return {
    get memoryBytes() {
      return messages.memoryBytes + store.memoryBytes
    },
    get recoveryBytes() {
      return messages.recoveryBytes
    },
    get isIndexFull() {
      return messages.isIndexFull
    },
    get isDiskFull() {
      return messages.isDiskFull || store.isDiskFull || raft.isDiskFull() || disk.isWaitingForSpace === true
    },
    get isMetadataFull() {
      return raft.isReserveInUse()
    },
  }
}

function mainBusyMs(): number {
  return performance.eventLoopUtilization().active
}

function measureThreads(threads: IoThreads | undefined, onStop: OnStop): ThreadLoads {
  const loads = new ThreadLoads({ nowMs: NODE_CLOCK.nowMs, mainBusyMs, ioThreads: () => threads?.facts() ?? [] })
  const timer = everySharedTick(LOAD_SAMPLE_MS, () => loads.sample())
  onStop('thread loads', () => timer.cancel())
  return loads
}

function machineOf({ limits }: ApplicationOptions): Machine {
  return {
    cores: availableParallelism(),
    cpuQuotaMs: NODE_CLOCK.cpuQuotaMs?.() ?? Number.POSITIVE_INFINITY,
    watermarkBytes: memoryLimitBytes(limits),
  }
}

function createIoThreads(plan: IoThreadPlan, log: ApplicationOptions['log'], broker: Broker): IoThreads | undefined {
  if (plan.count === 0) return undefined
  return new IoThreads({
    ...plan,
    movesAll: process.env['WARREN_TEST_MOVE_SOCKETS'] === '1',
    account: broker.memory.open(),
    log: log.scope('connection'),
    mainBusyMs,
    hasClients: () => broker.connectionCount > 0,
    hasMemoryAlarm: () => broker.hasOwnMemoryAlarm(),
    // The failure of a thread is a bug, so it ends the process like any uncaught error.
    onFailure: (error) => {
      throw error
    },
  })
}

/** Creates the client listeners, closed, and keeps them in line with the enabled plugins. */
function createListeners(
  options: ApplicationOptions,
  parts: Pick<ListenerDependencies, 'broker' | 'fence' | 'threads'>,
  onStop: OnStop,
): ClientListeners {
  const { broker } = parts
  const { config, log, plugins } = options
  const table = new ListenerTable(config, options.certificates)
  const socketsMax = clientSocketsMax()
  const listeners = new ClientListeners(table.rows(plugins.listeners), {
    ...parts,
    log: log.scope('connection'),
    hostNames: config.resolvesHostNames ? new HostNames() : undefined,
    sharesPorts: config.nodesPerMachine > 1,
    heldCloses: { count: 0 },
    clientSockets: socketsMax === undefined ? undefined : { max: socketsMax, open: 0 },
    preLoginLimiter: new PreLoginLimiter(config.preLoginLimits),
    proxyTimeoutMs: config.isProxied ? config.handshakeTimeoutMs : undefined,
  })
  plugins.applyListeners = async () => {
    await listeners.setTable(table.rows(plugins.listeners))
    const { enabled } = plugins
    broker.closeConnections(
      'plugin disabled',
      'closedByOperator',
      ({ transport: { plugin } }) => plugin !== undefined && !enabled.includes(plugin),
    )
  }
  onStop('listeners', () => {
    plugins.applyListeners = undefined
    listeners.close('stopped')
  })
  listeners.close('starting')
  return listeners
}
