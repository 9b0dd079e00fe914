/**
 * One run of the application: Raft, the message log, the broker and the client listeners. `stop` undoes the steps in
 * reverse order. The runtime (process, lanes, control service) outlives it. A start can be interrupted, and logs why it
 * is waiting.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { openBackends } from '@warren/auth-backends'
import {
  DirectorySalvagePort,
  openStreamStorage,
  Salvager,
  SalvageStore,
  type StreamOptions,
  saveForSalvage,
  takeContent,
} from '@warren/broker'
import {
  type StartRefusal as ClusterRefusal,
  type ControlLanes,
  type DataLanes,
  endOfHistory,
  type LocalMember,
  MetadataService,
  type OwnVitals,
  type Peer,
  type ProposalFilter,
  type ProposeOutcome,
  type Superseded,
} from '@warren/cluster'
import type { Config } from '@warren/config'
import { type Disk, errorMessage, fail, type Lineage, type Log, type NodeId, ok, type Result } from '@warren/kernel'
import type { MemberRecord, Metadata } from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import type { StartRefusal } from '@warren/operations'
import {
  decompress,
  errorWithAdvice,
  type Fence,
  hashPassword,
  NODE_CLOCK,
  NODE_PASSWORD_HASH,
  NODE_RANDOM,
  NODE_SECRETS,
  NODE_TIMERS,
  poolThreads,
} from '@warren/platform'
import { Broker, type BrokerOptions } from '@warren/session'
import { MessageLog } from '@warren/storage'
import { openExporter, type SpanOutlet } from '@warren/tracing'
import { type NodeShovels, startShovels } from '../links/node-shovels.ts'
import { ClientListeners } from '../listeners/client-listeners.ts'
import { PreLoginLimiter } from '../listeners/pre-login-limiter.ts'
import { restoreLostDefinitions } from '../partitions/lost-definitions.ts'
import { openFence, PartitionHandler } from '../partitions/partition-handler.ts'
import { brokerConfig } from '../settings/broker-settings.ts'
import { declarationLimitsFilter, heapFilter } from '../settings/declaration-limits.ts'
import type { EnabledPlugins } from '../settings/enabled-plugins.ts'
import { vhostDefaultsFilter } from '../settings/vhost-defaults.ts'
import { type ClientCertificates, ListenerTable } from './listener-table.ts'
import { openRaftSource, type RaftSource, randomSalt } from './raft-source.ts'
import { otherNodes, type ResourceLimits, ResourceMonitor, type Stores } from './resource-monitor.ts'

/** A start waits for a majority of the disc nodes for up to a day, and logs that at this interval. */
const WAITING_LOG_MS = 15_000
const WAITING_TEXT = 'waiting for a majority of the disc nodes'
const START_TIMEOUT_MS = 24 * 3600 * 1000
const ANNOUNCE_ATTEMPTS = 6
const SETTLE_WAIT_MS = 3_000
const SETTLE_POLL_MS = 20

export interface ApplicationOptions {
  readonly config: Config
  /** The current limits, including changes made by an operator. */
  readonly limits: ResourceLimits
  readonly self: LocalMember
  readonly contacts: readonly Peer[]
  readonly certificates: ClientCertificates
  readonly plugins: EnabledPlugins
  readonly noteLogin: BrokerOptions['noteLogin']
  readonly lineage: Lineage | undefined
  /** Set for a forced start, which continues without the other members and removes those in `forget`. */
  readonly forced: { readonly forget: readonly NodeId[] } | undefined
  /** The data directory, with the subfolders `raft`, `messages` and `streams`. */
  readonly disk: Disk
  readonly control: ControlLanes
  readonly data: DataLanes
  readonly log: Log
  /** Called when a disk operation fails. The durable state is then unknown, so the process must exit. */
  readonly onFailure: (error: Error) => void
}

/**
 * `superseded`: the cluster has continued in another lineage, so the Raft state must be removed before the next start.
 */
type ApplicationRefusal =
  | StartRefusal
  /** `metadata` is the final state of the losing lineage. */
  | ({ readonly kind: 'superseded'; readonly metadata: Metadata } & Superseded)

type Undo = { readonly name: string; readonly run: () => Promise<void> }

export interface Application {
  readonly metadata: MetadataService
  readonly broker: Broker
  readonly messageLog: MessageLog
  readonly resources: ResourceMonitor
  readonly salvager: Salvager
  readonly shovels: NodeShovels
  readonly spans: SpanOutlet
  readonly clientListeners: ClientListeners
  /** Opens the client listeners and runs the shovels. Rejects with a text for the operator if a port is in use. */
  serve(): Promise<void>
  stop(): Promise<void>
}

/** `onMetadata` is called as soon as there is a service that can be stopped. */
export async function startApplication(
  options: ApplicationOptions,
  onMetadata: (service: MetadataService) => void,
): Promise<Result<Application, ApplicationRefusal>> {
  const undo: Undo[] = []
  try {
    const started = await startSteps(options, undo, onMetadata)
    if (!started.ok) await unwind(undo, options.log)
    return started
  } catch (error) {
    await unwind(undo, options.log)
    return fail({ kind: 'bootFailed', text: errorWithAdvice(error) })
  }
}

async function startSteps(
  options: ApplicationOptions,
  undo: Undo[],
  onMetadata: (service: MetadataService) => void,
): Promise<Result<Application, ApplicationRefusal>> {
  const { config, self, log, disk } = options
  // What this node reports about itself in each heartbeat. It is empty until the broker has started.
  let vitals = (): OwnVitals => ({ connections: 0, alarms: [] })
  let isHeapFull = (): boolean => false
  const source = await openRaftSource(options)
  undo.push({ name: 'raft log', run: () => source.close() })
  await nextTurn() // In a large cluster each of these steps takes several milliseconds.
  const started = await startMetadata(
    options,
    source,
    { vitals: () => vitals(), isHeapFull: () => isHeapFull() },
    undo,
    onMetadata,
  )
  if (!started.ok) return started
  const metadata = started.value
  await restoreLostDefinitions(disk, metadata, log.scope('cluster'))
  let queueWrites = (): number => 0
  const streams = await openStreams(options, undo, () => queueWrites())
  const { messageLog, recovered } = await openMessageLog(options, metadata, undo)
  queueWrites = () => messageLog.durableSequence
  const routes = { forget: (): void => undefined }
  const backends = openBackends(config, {
    clock: NODE_CLOCK,
    log: log.scope('connection'),
    changed: () => routes.forget(),
  })
  undo.push({ name: 'login backends', run: async () => backends?.close() })
  const spans = openExporter(config.tracing, { name: self.name, log: log.scope('queue') })
  undo.push({ name: 'spans', run: () => spans.stop() })
  const parts = { metadata, messageLog, recovered, streams, backends: backends?.steps, spans }
  const broker = openBroker(options, parts)
  routes.forget = () => broker.directory.changed()
  undo.push({ name: 'broker', run: () => new Promise<void>((resolve) => broker.stop(resolve)) })
  const resources = new ResourceMonitor({
    limits: options.limits,
    broker,
    stores: storesOf(messageLog, streams, source),
    others: otherNodes(metadata, self.id),
    log,
  })
  undo.push({ name: 'resource monitor', run: async () => resources.stop() })
  metadata.onEvents(() => resources.checkMetadataSpace())
  vitals = () => ({ connections: broker.connectionCount, alarms: resources.reportedAlarms })
  isHeapFull = () => resources.isHeapFull
  broker.hasOwnMemoryAlarm = () => resources.alarms.includes('memory')
  await nextTurn()
  await announce(metadata)
  await settled(metadata, broker, self)
  const fence = openFence(metadata, options)
  undo.push({ name: 'fence', run: async () => fence.stop() })
  const clientListeners = createListeners(options, broker, fence, undo)
  const partitions = new PartitionHandler({ metadata, broker, fence, clientListeners, log })
  undo.push({ name: 'partition handler', run: async () => partitions.stop() })
  const salvager = await startSalvage(options, metadata, broker)
  undo.push({ name: 'salvage', run: () => salvager.stop() })
  const shovels = startShovels({ metadata, broker, self: self.id, staticShovels: config.staticShovels, log })
  undo.push({ name: 'shovels', run: async () => shovels.stop() })
  const stop = (): Promise<void> => unwind(undo, log)
  const serve = async (): Promise<void> => {
    await clientListeners.open('starting')
    shovels.release()
  }
  return ok({ metadata, broker, messageLog, clientListeners, resources, salvager, shovels, spans, serve, stop })
}

async function openStreams(
  { config, disk, log, onFailure }: ApplicationOptions,
  undo: Undo[],
  queueWrites: () => number,
): Promise<StreamOptions> {
  const storage = await openStreamStorage({
    disk,
    crc32,
    clock: NODE_CLOCK,
    log: log.scope('storage'),
    threads: poolThreads(),
    sharing: { timers: NODE_TIMERS, queueWrites },
    onFailure,
  })
  undo.push({ name: 'stream logs', run: () => storage.store.close() })
  return { ...storage, salvage: config.salvage }
}

/** Also sets aside the messages of queues that were on the losing side of a partition. */
async function openMessageLog(
  { config, self, disk, log: nodeLog, onFailure }: ApplicationOptions,
  service: MetadataService,
  undo: Undo[],
): Promise<Pick<BrokerOptions, 'recovered'> & { readonly messageLog: MessageLog }> {
  const log = nodeLog.scope('storage')
  const opened = await MessageLog.open({
    disk: await disk.subdirectory('messages'),
    crc32,
    nodeId: self.id,
    salt: randomSalt(),
    log,
    pause: nextTurn,
    takeContent,
    nowMs: NODE_CLOCK.wallMs(),
    memoryBytes: config.messageMemoryBytes,
    onFailure,
  })
  undo.push({ name: 'message log', run: () => opened.log.close() })
  const recovered = await saveForSalvage({
    disk,
    crc32,
    self: self.id,
    metadata: service.metadata,
    messageLog: opened.log,
    recovered: opened.recovered,
    log,
    isThere: (node) => isThere(service, node),
  })
  return { messageLog: opened.log, recovered }
}

async function startMetadata(
  options: ApplicationOptions,
  source: RaftSource,
  { vitals, isHeapFull }: { readonly vitals: () => OwnVitals; readonly isHeapFull: () => boolean },
  undo: Undo[],
  onMetadata: (service: MetadataService) => void,
): Promise<Result<MetadataService, ApplicationRefusal>> {
  const { self, contacts, control, log, config, lineage, forced } = options
  const service = new MetadataService({
    self,
    contacts,
    store: source.store,
    recovery: source.recovery,
    lanes: control,
    log,
    onFailure: options.onFailure,
    clock: NODE_CLOCK,
    timers: NODE_TIMERS,
    random: NODE_RANDOM,
    settings: { heartbeatMs: (config.netTicktimeSeconds * 1000) / 4 },
    partitionHandling: config.partitionHandling,
    rebuild: {
      afterMs: config.rebuildAfterSeconds === undefined ? undefined : config.rebuildAfterSeconds * 1000,
      targetGroupSize: config.isReconciling ? config.targetGroupSize : undefined,
    },
    ...(lineage === undefined ? {} : { lineage }),
    ...(forced === undefined ? {} : { forced }),
    proposalFilters: proposalFiltersOf(config, isHeapFull),
    vitals,
  })
  undo.push({ name: 'metadata', run: () => new Promise<void>((resolve) => service.stop(resolve)) })
  await nextTurn()
  onMetadata(service) // The service starts in this same turn, so any later stop finds it started.
  const waiting = setInterval(() => {
    log.warn(WAITING_TEXT, { members: memberStates(service, contacts) })
  }, WAITING_LOG_MS)
  const started = await new Promise<Result<undefined, ClusterRefusal>>((resolve) => {
    service.start(START_TIMEOUT_MS, resolve)
  })
  clearInterval(waiting)
  if (started.ok) return ok(service)
  switch (started.error.kind) {
    case 'inconsistentCluster':
      return fail(started.error)
    case 'superseded': {
      const { appliedIndex } = service.status()
      return fail({ ...started.error, metadata: endOfHistory(service.metadata, appliedIndex, source.recovery) })
    }
    case 'timeout':
      return self.role === 'ram'
        ? fail({ kind: 'noDiscNodeReachable', tried: started.error.tried })
        : fail({ kind: 'bootFailed', text: 'timed out waiting for a majority of the disc nodes' })
    case 'stopped':
      return fail({ kind: 'bootFailed', text: 'the start was stopped' })
  }
}

/** The rules of this node's configuration for every change that it proposes. */
export function proposalFiltersOf(config: Config, isHeapFull: () => boolean): readonly ProposalFilter[] {
  return [
    declarationLimitsFilter(config, NODE_TIMERS),
    heapFilter(isHeapFull, NODE_TIMERS),
    vhostDefaultsFilter(config.vhostDefaults, hashPassword),
  ]
}

function storesOf(messages: MessageLog, { store }: StreamOptions, raft: RaftSource): Stores {
  return {
    get memoryBytes() {
      return messages.memoryBytes + store.memoryBytes
    },
    get isDiskFull() {
      return messages.isDiskFull || store.isDiskFull || raft.isDiskFull()
    },
    get isMetadataFull() {
      return raft.isReserveInUse()
    },
  }
}

/** Describes why a start is waiting. Undefined if it is not waiting for other nodes. */
export function awaited(service: MetadataService | undefined, contacts: readonly Peer[]): string | undefined {
  if (service === undefined || service.status().leader !== undefined) return undefined
  const { quorumAdvice } = service.status()
  return `${WAITING_TEXT} (${memberStates(service, contacts).join(', ')})${quorumAdvice === undefined ? '' : `: ${quorumAdvice}`}`
}

function memberStates(service: MetadataService, contacts: readonly Peer[]): readonly string[] {
  const known = service.status().members
  if (known.length === 0) return contacts.map(({ name }) => name)
  return known.map(({ record, reachable }) => `${record.name} ${reachable ? 'reachable' : 'unreachable'}`)
}

/** Whether the node is reachable in the incarnation that the metadata lists as running. */
function isThere(service: MetadataService, node: NodeId): boolean {
  const member = service.metadata.member(node)
  return member?.running === true && service.reachable(node, member.incarnation)
}

function openBroker(
  options: ApplicationOptions,
  parts: Pick<BrokerOptions, 'metadata' | 'messageLog' | 'recovered' | 'streams' | 'backends' | 'spans'>,
): Broker {
  const { self, data, log, config } = options
  return new Broker({
    extensions: [MqttService],
    ...parts,
    lanes: data,
    log,
    hash: NODE_PASSWORD_HASH,
    config: brokerConfig(config),
    clock: NODE_CLOCK,
    timers: NODE_TIMERS,
    random: NODE_RANDOM,
    secrets: NODE_SECRETS,
    decompress,
    nodeId: self.id,
    nodeName: self.name,
    incarnation: self.incarnation,
    noteLogin: options.noteLogin,
  })
}

/** Republishes the messages saved from the losing side of a partition, while clients are being served. */
async function startSalvage(
  { disk, self, config, log }: ApplicationOptions,
  metadata: MetadataService,
  broker: Broker,
): Promise<Salvager> {
  return Salvager.start({
    store: await SalvageStore.open(disk),
    crc32,
    self: self.id,
    mode: config.salvage,
    metadata,
    port: new DirectorySalvagePort(broker.directory, () => broker.isBlocked),
    log: log.scope('queue'),
    clock: NODE_CLOCK,
    timers: NODE_TIMERS,
  })
}

/** Marks this node as running before it accepts clients. From then on, other nodes forward requests to it. */
async function announce(service: MetadataService): Promise<void> {
  let text = ''
  for (let attempt = 0; attempt < ANNOUNCE_ATTEMPTS; attempt += 1) {
    const outcome = await new Promise<ProposeOutcome>((resolve) => service.announce(resolve))
    if (outcome.ok) return
    text = outcome.error.kind === 'unavailable' ? outcome.error.text : outcome.error.kind
  }
  throw new Error(`cannot announce this node to the cluster: ${text}`)
}

/**
 * Waits briefly until the links to the other nodes are open, because publishes to their queues would be nacked. A disc
 * node also waits until it is a voter, because an operator may stop the next node as soon as this one has started.
 */
async function settled(service: MetadataService, broker: Broker, { id: self, role }: LocalMember): Promise<void> {
  const deadlineMs = NODE_CLOCK.nowMs() + SETTLE_WAIT_MS
  const isUnlinked = ({ id, running }: MemberRecord): boolean =>
    id !== self && running && service.reachable(id) && !broker.directory.links.get(id).client.isOpen
  const isPending = (): boolean =>
    (role === 'disc' && !service.status().voters.includes(self)) || [...service.metadata.members()].some(isUnlinked)
  while (isPending() && NODE_CLOCK.nowMs() < deadlineMs) {
    await new Promise((wake) => setTimeout(wake, SETTLE_POLL_MS))
  }
}

async function unwind(undo: Undo[], log: Log): Promise<void> {
  for (let step = undo.pop(); step !== undefined; step = undo.pop()) {
    try {
      await step.run()
    } catch (error) {
      // The remaining steps must still release their ports, files and peers.
      log.error('application stop step failed', { step: step.name, reason: errorMessage(error) })
    }
  }
}

/** Creates the client listeners, closed, and keeps them in line with the enabled plugins. */
function createListeners(options: ApplicationOptions, broker: Broker, fence: Fence, undo: Undo[]): ClientListeners {
  const { config, log, plugins } = options
  const table = new ListenerTable(config, options.certificates)
  const listeners = new ClientListeners(table.rows(plugins.listeners), {
    broker,
    fence,
    log: log.scope('connection'),
    preLoginLimiter: new PreLoginLimiter(config.preLoginLimits),
    proxyTimeoutMs: config.isProxied ? config.handshakeTimeoutMs : undefined,
  })
  plugins.applyListeners = async () => {
    await listeners.setTable(table.rows(plugins.listeners))
    const { enabled } = plugins
    broker.closeConnections(
      'plugin disabled',
      ({ transport: { plugin } }) => plugin !== undefined && !enabled.includes(plugin),
    )
  }
  const close = async (): Promise<void> => {
    plugins.applyListeners = undefined
    listeners.close('stopped')
  }
  undo.push({ name: 'listeners', run: close })
  listeners.close('starting')
  return listeners
}
