/**
 * The order in which the application starts: Raft, the stream logs, the message log, the broker, the announcement and
 * the client listeners. A stop undoes the steps in reverse order. A start can be interrupted, and logs why it is waiting.
 * A standby member takes the same steps, except that it is not announced and its listeners stay closed.
 *
 * The package `recovery` takes the decisions about an older or damaged disk, and lists them in their order in its index.ts.
 */

import { takeContent, WaitingFolder } from '@warren/broker'
import {
  type StartRefusal as ClusterRefusal,
  type ControlLanes,
  type DataLanes,
  endOfHistory,
  MetadataService,
  type OwnVitals,
  type Peer,
  type PromotionCounts,
  type ProposeOutcome,
  type Superseded,
} from '@warren/cluster'
import {
  type Clock,
  errorMessage,
  fail,
  type Lineage,
  type Log,
  type NodeId,
  ok,
  type Random,
  type Result,
  type Timer,
  type Timers,
} from '@warren/kernel'
import type { Actor, MemberRecord, Metadata } from '@warren/model'
import type { StartRefusal } from '@warren/operations'
import {
  CopyRegistry,
  DirectorySalvagePort,
  noteUnforkedHistory,
  readLostHistory,
  Salvager,
  SalvageStore,
  SavedMessages,
  salvagePeers,
  saveForSalvage,
  sumSharedLimits,
} from '@warren/salvage'
import { Broker, type BrokerOptions } from '@warren/session'
import { readStoredLag, type Standby } from '@warren/standby'
import { MessageLog } from '@warren/storage'
import { openStreamStorage, SavedStreams, type StreamOptions } from '@warren/streams'
import { DiskWatch } from './disk/disk-watch.ts'
import { WatchedDisk } from './disk/watched-disk.ts'
import { type FailoverSettings, FailoverTimeout, type HeartbeatRecord } from './failover-timeout.ts'
import type { Fence } from './fence.ts'
import { DiskRecovery } from './history/disk-recovery.ts'
import { requestMarkersWhileDegraded } from './history/log-markers.ts'
import { restoreLostChanges } from './history/lost-changes.ts'
import { restoreLostDefinitions } from './history/lost-definitions.ts'
import { PeerLogs } from './history/peer-logs.ts'
import { isThere, QueueRecovery } from './history/queue-recovery.ts'
import type { ReplacedNode } from './history/replaced-node.ts'
import {
  checkIncarnation,
  checkStandbyStart,
  divergedText,
  type RestoredNode,
  type StartRecord,
} from './history/restored-node.ts'
import { storeStartIndex } from './history/start-index.ts'
import { openFence, PartitionHandler, type PausableListeners } from './partition-handler.ts'
import { openRaftSource, type RaftSource, type RaftSourceOptions } from './raft-source.ts'
import { startStandby } from './standby/node-standby.ts'
import { isRepublishingBlocked } from './standby/republish-alarms.ts'
import { nextTurn, sleep } from './timing/waits.ts'

/** A start waits for a majority of the disc nodes for up to a day, and logs that at this interval. */
const WAITING_LOG_MS = 15_000
const WAITING_TEXT = 'waiting for a majority of the disc nodes'
const START_TIMEOUT_MS = 24 * 3600 * 1000
const ANNOUNCE_ATTEMPTS = 6
const SETTLE_WAIT_MS = 3_000
const SETTLE_POLL_MS = 20

type ServiceOptions = ConstructorParameters<typeof MetadataService>[0]
type LogOptions = Parameters<typeof MessageLog.open>[0]
type StoreOptions = Parameters<typeof openStreamStorage>[0]

export interface CoreOptions extends RaftSourceOptions {
  readonly lineage: Lineage | undefined
  readonly promotions?: PromotionCounts
  /** Set for a forced start, which continues without the other members and removes those in `forget`. */
  readonly forced: { readonly forget: readonly NodeId[]; readonly actor?: Actor } | undefined
  readonly startRecord: StartRecord & HeartbeatRecord
  /** See `Identity`. Default: the node's id. */
  readonly messageLogId?: NodeId | undefined
  readonly relocate?: ServiceOptions['relocate']
  readonly control: ControlLanes
  readonly data: DataLanes
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly failover: FailoverSettings
  readonly cluster: Pick<
    ServiceOptions,
    'settings' | 'partitionHandling' | 'rebuild' | 'proposalFilters' | 'isStarting' | 'diskActivity'
  >
  readonly messageLog: Pick<LogOptions, Extract<keyof LogOptions, `${string}Bytes`> | 'pageNumbers'>
  readonly streams: Pick<StoreOptions, 'threads' | Extract<keyof StoreOptions, `${string}Bytes`>>
  readonly salvage: 'republish' | 'keep'
  /** For tests that stop the time of the broker and its logs while Raft goes on. Default: `clock` and `timers`. */
  readonly brokerTime?: { readonly clock: Clock; readonly timers: Timers }
  /** For the simulator's checks: called before the Raft log is used. */
  readonly onRaftSource?: (source: RaftSource) => void
  /** Called as soon as there is a metadata service that can be stopped. */
  readonly onMetadata: (service: MetadataService) => void
  /** Called when a disk operation fails. The durable state is then unknown, so the process must exit. */
  readonly onFailure: (error: Error) => void
  /** Describes the error that has ended a start, for the operator. */
  readonly describeError: (error: unknown) => string
}

/** Registers the action that undoes a step of the start. */
export type OnStop = (step: string, undo: () => void | Promise<void>) => void

/** The stored state, recovered and caught up. */
export interface StoredParts {
  readonly metadata: MetadataService
  readonly raft: RaftSource
  readonly messageLog: MessageLog
  readonly streams: StreamOptions
  /** Must be called once. */
  openBroker(options: Omit<BrokerOptions, CoreBrokerOption>): Broker
}

type CoreBrokerOption =
  | 'metadata'
  | 'messageLog'
  | 'recovered'
  | 'streams'
  | 'lanes'
  | 'log'
  | 'clock'
  | 'timers'
  | 'random'
  | 'nodeId'
  | 'nodeName'
  | 'incarnation'

interface Services {
  readonly broker: Broker
  /** The application's part of each heartbeat. */
  readonly vitals: () => OwnVitals
}

export interface ApplicationCore {
  readonly metadata: MetadataService
  readonly broker: Broker
  readonly messageLog: MessageLog
  readonly salvager: Salvager
  /** Lists, republishes and discards the saved messages of all nodes. */
  readonly savedMessages: SavedMessages
  readonly standby: Standby
  stop(): Promise<void>
}

/** The steps that depend on the machine, in the order in which they are called. */
interface HostSteps<Opened extends Services, Listeners extends PausableListeners, App> {
  /** Opens the broker and the services around it. */
  openServices(parts: StoredParts, onStop: OnStop): Opened
  /** The listeners must stay closed until the start has ended. */
  createListeners(opened: Opened, fence: Fence, onStop: OnStop): Listeners
  complete(core: ApplicationCore, opened: Opened, listeners: Listeners, onStop: OnStop): App
}

/**
 * `superseded`: the cluster has continued in another lineage, so the Raft state must be removed before the next start.
 */
export type ApplicationRefusal =
  | StartRefusal
  | RestoredNode
  | ReplacedNode
  /** `metadata` is the final state of the losing lineage. */
  | ({ readonly kind: 'superseded'; readonly metadata: Metadata } & Superseded)

/** After a refusal, the completed steps have been undone. */
export async function startInOrder<Opened extends Services, Listeners extends PausableListeners, App>(
  options: CoreOptions,
  host: HostSteps<Opened, Listeners, App>,
): Promise<Result<App, ApplicationRefusal>> {
  const steps: Parameters<OnStop>[] = []
  const stop = (): Promise<void> => unwind(steps, options.log)
  const diskActivity = new DiskWatch(options.disk, options.clock, options.log.scope('storage'))
  steps.push(['disk probe', () => diskActivity.close()])
  const watched = {
    ...options,
    disk: new WatchedDisk(options.disk, diskActivity),
    cluster: { ...options.cluster, diskActivity },
  }
  try {
    const started = await startSteps(watched, host, (...step) => steps.push(step), stop)
    if (!started.ok) await stop()
    return started
  } catch (error) {
    await stop()
    return fail({ kind: 'bootFailed', text: options.describeError(error) })
  }
}

async function startSteps<Opened extends Services, Listeners extends PausableListeners, App>(
  options: CoreOptions,
  host: HostSteps<Opened, Listeners, App>,
  onStop: OnStop,
  stop: () => Promise<void>,
): Promise<Result<App, ApplicationRefusal>> {
  const { log, disk, timers } = options
  // The vitals are empty until the broker has started.
  let vitals = (): OwnVitals => ({ connections: 0, alarms: [] })
  const raft = await openRaftSource(options)
  onStop('raft log', () => raft.close())
  options.onRaftSource?.(raft)
  await nextTurn(timers) // In a large cluster each of these steps takes several milliseconds.
  const startIndex = await storeStartIndex(options, raft.recovery)
  const started = await startMetadata(options, raft, () => vitals(), onStop)
  if (!started.ok) return started
  const metadata = started.value
  raft.releaseRecovery()
  await restoreLostDefinitions(disk, metadata, timers, log.scope('cluster'))
  await noteUnforkedHistory(disk, metadata.current)
  await sumSharedLimits(disk, metadata.current)
  const registry = await openCopyRegistry(options, metadata, onStop)
  let queueWrites = (): number => 0
  const brokerOptions = { ...options, ...options.brokerTime, data: metadata.guardLanes(options.data) }
  const storage = await openStreams(brokerOptions, onStop, () => queueWrites())
  const diskRecovery = new DiskRecovery(metadata, storage.store, { ...options, log: log.scope('storage') })
  await diskRecovery.checkMarkers(startIndex)
  const savedStreams = new SavedStreams({
    diverged: storage.diverged,
    registry,
    mode: options.salvage,
    metadata,
    isBlocked: (vhost) => isRepublishingBlocked(metadata, broker, vhost), // Only the broker's streams ask.
    timers,
    log: log.scope('queue'),
  })
  const streams = { ...storage, salvage: savedStreams }
  const queueRecovery = new QueueRecovery(metadata, { ...options, log: log.scope('queue') })
  const { messageLog, recovered } = await openMessageLog(options, metadata, diskRecovery, queueRecovery, onStop)
  queueWrites = () => messageLog.durableSequence
  const waitingFolder = await WaitingFolder.open({ ...options, log: log.scope('queue') })
  const stored = { metadata, messageLog, streams }
  const forBroker = { ...stored, recovered, waitingFolder }
  const opened = host.openServices(
    { ...stored, raft, openBroker: (own) => openBroker(brokerOptions, { ...own, ...forBroker }, onStop) },
    onStop,
  )
  const { broker } = opened
  vitals = () => ({ ...opened.vitals(), syncedBlock: messageLog.syncedBlock })
  await nextTurn(timers)
  await enterCluster(options, { ...stored, broker, queueRecovery }, onStop)
  const fence = openFence(metadata, broker.turn.scheduler, options, () => isLinked(metadata, broker))
  onStop('fence', () => fence.stop())
  const clientListeners = host.createListeners(opened, fence, onStop)
  if (metadata.isStandby) clientListeners.close('standby')
  const partitions = new PartitionHandler({ metadata, broker, fence, clientListeners, timers, log })
  onStop('partition handler', () => partitions.stop())
  const salvager = await startSalvage(options, { metadata, broker, registry })
  onStop('salvage', () => salvager.stop())
  savedStreams.start()
  onStop('saved streams', () => savedStreams.stop())
  registry.serve()
  const savedMessages = new SavedMessages({ registry, metadata, clock: options.clock })
  const standby = await startStandby({ ...options, metadata, broker, fence, clientListeners, salvager })
  onStop('standby', () => standby.stop())
  void restoreLostChanges({ disk, metadata, broker, timers, log: log.scope('cluster') })
  const core = { metadata, broker, messageLog, salvager, savedMessages, standby, stop }
  return ok(host.complete(core, opened, clientListeners, onStop))
}

async function startMetadata(
  options: CoreOptions,
  source: RaftSource,
  vitals: () => OwnVitals,
  onStop: OnStop,
): Promise<Result<MetadataService, ApplicationRefusal>> {
  const { self, contacts, control, clock, timers, random, log, lineage, forced, cluster, failover, onFailure } = options
  const hasLostHistory = (await readLostHistory(options.disk)) !== undefined
  const peerLogs = await PeerLogs.open(options)
  onStop('peer logs', () => peerLogs.store())
  const timeout = new FailoverTimeout(options)
  onStop('failover timeout', () => timeout.stop())
  await timeout.store()
  const service: MetadataService = new MetadataService({
    ...cluster,
    settings: { ...cluster.settings, heartbeatMs: timeout.heartbeatMs, ticktimeMs: failover.ticktimeMs },
    formerHeartbeatMs: timeout.formerHeartbeatMs,
    self,
    contacts,
    store: source.store,
    recovery: source.recovery,
    lanes: control,
    relocate: options.relocate,
    log,
    onFailure,
    clock,
    timers,
    random,
    ...(lineage === undefined ? {} : { lineage }),
    ...(forced === undefined ? {} : { forced }),
    hasLostHistory,
    checkStandbyStart: (done) => checkStandbyStart(service.current, options, done),
    promotions: options.promotions,
    readLag: (done) => void readStoredLag(options.disk, log).then(done, onFailure),
    vitals,
    onHeartbeat: (node, { incarnation, syncedBlock }) => peerLogs.record(node, incarnation, syncedBlock),
  })
  peerLogs.serve(service)
  onStop('metadata', () => new Promise<void>((resolve) => service.stop(resolve)))
  await nextTurn(timers)
  options.onMetadata(service) // The service starts in this same turn, so any later stop finds it started.
  const started = await startService(service, options)
  if (started.ok) {
    const restored = checkIncarnation(service.current, self, options.startRecord)
    if (restored === undefined && !service.isStandby) await options.startRecord.storeAnnouncement()
    if (restored === undefined) timeout.follow(service)
    return restored === undefined ? ok(service) : fail(restored)
  }
  switch (started.error.kind) {
    case 'diverged':
      return fail({ kind: 'diverged', text: divergedText(self.name, started.error.remote) })
    case 'inconsistentCluster':
      return fail(started.error)
    case 'replaced':
    case 'superseded': {
      const { appliedIndex } = service.status()
      return fail({ ...started.error, metadata: endOfHistory(service.current, appliedIndex, source.recovery) })
    }
    case 'timeout':
      return self.role === 'ram'
        ? fail({ kind: 'noDiscNodeReachable', tried: started.error.tried })
        : fail({ kind: 'bootFailed', text: 'timed out waiting for a majority of the disc nodes' })
    case 'stopped':
      return fail({ kind: 'bootFailed', text: 'the start was stopped' })
  }
}

/** Logs periodically while the start waits for other nodes. */
async function startService(
  service: MetadataService,
  { timers, log, contacts }: CoreOptions,
): Promise<Result<undefined, ClusterRefusal>> {
  const logLater = (): Timer =>
    timers.after(WAITING_LOG_MS, () => {
      const awaitsFlags = service.requiredFlags.awaited !== undefined && service.leaderId !== undefined
      if (!awaitsFlags) log.warn(WAITING_TEXT, { members: memberStates(service, contacts) })
      waiting = logLater()
    })
  let waiting = logLater()
  const started = await new Promise<Result<undefined, ClusterRefusal>>((resolve) => {
    service.start(START_TIMEOUT_MS, resolve)
  })
  waiting.cancel()
  return started
}

/** Describes why a start is waiting. Undefined if it is not waiting for other nodes. */
export function awaited(service: MetadataService | undefined, contacts: readonly Peer[]): string | undefined {
  if (service === undefined || service.status().leader !== undefined) return service?.requiredFlags.awaited
  const { quorumAdvice } = service.status()
  return `${WAITING_TEXT} (${memberStates(service, contacts).join(', ')})${quorumAdvice === undefined ? '' : `: ${quorumAdvice}`}`
}

function memberStates(service: MetadataService, contacts: readonly Peer[]): readonly string[] {
  const known = service.status().members
  if (known.length === 0) return contacts.map(({ name }) => name)
  return known.map(({ record, reachable }) => `${record.name} ${reachable ? 'reachable' : 'unreachable'}`)
}

async function openCopyRegistry(
  options: CoreOptions,
  metadata: MetadataService,
  onStop: OnStop,
): Promise<CopyRegistry> {
  const { disk, self, clock, timers, log } = options
  const registry = await CopyRegistry.open({ disk, self: self.id, metadata, clock, timers, log: log.scope('queue') })
  onStop('saved copies', () => registry.stop())
  return registry
}

async function openStreams(options: CoreOptions, onStop: OnStop, queueWrites: () => number): Promise<StreamOptions> {
  const { disk, crc32, clock, timers, log, onFailure } = options
  const ports = { disk, crc32, clock, log: log.scope('storage'), onFailure }
  const storage = await openStreamStorage({ ...options.streams, ...ports, sharing: { timers, queueWrites } })
  onStop('stream logs', async () => {
    await storage.released.close()
    await storage.store.close()
  })
  return storage
}

/** Also sets aside the messages of queues that were on the losing side of a partition. */
async function openMessageLog(
  options: CoreOptions,
  service: MetadataService,
  diskRecovery: DiskRecovery,
  queueRecovery: QueueRecovery,
  onStop: OnStop,
): Promise<Pick<BrokerOptions, 'recovered'> & { readonly messageLog: MessageLog }> {
  const { self, disk, crc32, onFailure } = options
  const { clock, timers } = options.brokerTime ?? options
  const log = options.log.scope('storage')
  const opened = await MessageLog.open({
    ...options.messageLog,
    disk: await disk.subdirectory('messages'),
    crc32,
    nodeId: options.messageLogId ?? self.id,
    salt: options.drawSalt(),
    log,
    pause: () => nextTurn(timers),
    takeContent,
    nowMs: clock.wallMs(),
    lossWatcher: diskRecovery.lossWatcher(),
    onFailure,
  })
  onStop('message log', async () => {
    await opened.log.close()
    service.sendVitals() // Peers remember the last synced block, in order to recognise an older disk.
  })
  await diskRecovery.checkQueueLogs(opened.log, opened.recovered)
  const recovered = await saveForSalvage({
    disk,
    crc32,
    self: self.id,
    metadata: service.current,
    messageLog: opened.log,
    recovered: opened.recovered,
    log,
    peers: salvagePeers(service),
    askPositions: (node, uids) => queueRecovery.positions.positionsOn(node, uids),
    isThere: (node) => isThere(service, node),
  })
  await queueRecovery.noteRestarts(opened.log, recovered)
  return { messageLog: opened.log, recovered }
}

function openBroker(
  { self, data, log, clock, timers, random }: CoreOptions,
  parts: Omit<BrokerOptions, Exclude<CoreBrokerOption, 'metadata' | 'messageLog' | 'recovered' | 'streams'>>,
  onStop: OnStop,
): Broker {
  const node = { nodeId: self.id, nodeName: self.name, incarnation: self.incarnation }
  const broker = new Broker({ ...parts, ...node, lanes: data, log, clock, timers, random })
  onStop('broker', () => new Promise<void>((resolve) => broker.stop(resolve)))
  return broker
}

/** Republishes the messages saved from the losing side of a partition, while clients are being served. */
async function startSalvage(
  options: CoreOptions,
  { metadata, broker, registry }: { metadata: MetadataService; broker: Broker; registry: CopyRegistry },
): Promise<Salvager> {
  const { disk, crc32, self, salvage, clock, timers, log } = options
  return Salvager.start({
    store: await SalvageStore.open(disk),
    crc32,
    self: self.id,
    mode: salvage,
    registry,
    metadata,
    port: new DirectorySalvagePort(broker.directory, (vhost) => isRepublishingBlocked(metadata, broker, vhost)),
    log: log.scope('queue'),
    clock,
    timers,
  })
}

/** Compares the logs with those of the other nodes, and then announces the start. */
async function enterCluster(
  options: CoreOptions,
  parts: Pick<StoredParts, 'metadata' | 'messageLog' | 'streams'> & { broker: Broker; queueRecovery: QueueRecovery },
  onStop: OnStop,
): Promise<void> {
  const { metadata, messageLog, streams, broker, queueRecovery } = parts
  if (metadata.isStandby) return
  const writes = (): number => messageLog.syncedBlock + streams.store.diskBytes
  onStop('log markers', requestMarkersWhileDegraded(metadata, options.timers, writes))
  onStop('log comparison', queueRecovery.positions.serve(broker.directory))
  await queueRecovery.yieldToNewerLogs(broker.directory)
  await announce(metadata)
  onStop('yielded queues', queueRecovery.watchYieldedQueues(broker.directory))
  await settled(metadata, broker, options)
}

/** Records this node as running before it accepts clients. From then on, other nodes forward requests to it. */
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
 * node also waits until it is a voter, because an operator may stop the next node as soon as this one has started. One of
 * two disc nodes waits until it could continue without the other.
 */
async function settled(service: MetadataService, broker: Broker, options: CoreOptions): Promise<void> {
  const { clock, timers } = options
  const { id: self, role } = options.self
  const deadlineMs = clock.nowMs() + SETTLE_WAIT_MS
  const isPending = (): boolean =>
    (role === 'disc' && !service.status().voters.includes(self)) || !service.pair.isReady || !isLinked(service, broker)
  while (isPending() && clock.nowMs() < deadlineMs) {
    await sleep(timers, SETTLE_POLL_MS)
  }
}

/** Whether the links to all running nodes are open, apart from those that are known to be unreachable. */
export function isLinked(service: MetadataService, { directory }: Broker): boolean {
  // A start can end before the first heartbeat of a distant node has arrived.
  const mayRespond = (id: NodeId): boolean => service.reachable(id) || service.awaitsFirstHeartbeat(id)
  const isUnlinked = ({ id, running }: MemberRecord): boolean =>
    id !== directory.nodeId && running && mayRespond(id) && !directory.links.get(id).client.isOpen
  return ![...service.current.members()].some(isUnlinked)
}

async function unwind(steps: Parameters<OnStop>[], log: Log): Promise<void> {
  for (let last = steps.pop(); last !== undefined; last = steps.pop()) {
    const [step, undo] = last
    try {
      await undo()
    } catch (error) {
      // The remaining steps must still release their ports, files and peers.
      log.error('application stop step failed', { step, reason: errorMessage(error) })
    }
  }
}
