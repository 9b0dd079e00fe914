/**
 * One start of the application: Raft, message log, broker, AMQP listeners; `stop` undoes the steps in reverse. The runtime
 * (process, lanes, control service) outlives it. Steps that wait say so in the log, and the whole start can be stopped.
 */

import { randomInt } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { openBackends } from '@warren/auth-backends'
import { DirectorySalvagePort, Salvager, SalvageStore, saveForSalvage, takeContent } from '@warren/broker'
import {
  type StartRefusal as ClusterRefusal,
  type ControlLanes,
  type DataLanes,
  endOfHistory,
  type LocalMember,
  MetadataService,
  type Peer,
  type ProposeOutcome,
  type Superseded,
} from '@warren/cluster'
import type { Config } from '@warren/config'
import { type Disk, errorMessage, fail, type Lineage, type Log, type NodeId, ok, type Result } from '@warren/kernel'
import type { MemberRecord, Metadata } from '@warren/model'
import type { StartRefusal } from '@warren/operations'
import {
  type CertificateKeeper,
  hashPassword,
  NODE_CLOCK,
  NODE_PASSWORD_HASH,
  NODE_RANDOM,
  NODE_SECRETS,
  NODE_TIMERS,
  troubleText,
} from '@warren/platform'
import { Broker, type BrokerOptions } from '@warren/session'
import { MessageLog } from '@warren/storage'
import { openExporter, type SpanOutlet } from '@warren/tracing'
import { type NodeShovels, startShovels } from '../links/node-shovels.ts'
import type { ClientListeners } from '../listeners/client-listeners.ts'
import type { TcpListener } from '../listeners/tcp-listener.ts'
import { makeDefinitionsAgain } from '../partitions/lost-definitions.ts'
import { openFence, PartitionHandler } from '../partitions/partition-handler.ts'
import { brokerConfig } from '../settings/broker-settings.ts'
import { declarationLimitsFilter } from '../settings/declaration-limits.ts'
import { vhostDefaultsFilter } from '../settings/vhost-defaults.ts'
import { firstBootCommands } from './first-boot.ts'
import { makeListeners } from './open-listeners.ts'
import { openRaftSource, type RaftSource } from './raft-source.ts'
import { otherNodes, type ResourceLimits, ResourceMonitor, type Stores, Vitals } from './resource-monitor.ts'

/** A start waits for a majority of the disc nodes for as long as it takes; this is how often the log says what for. */
const WAITING_LOG_MS = 15_000
const WAITING_TEXT = 'waiting for a majority of the disc nodes'
const START_TIMEOUT_MS = 24 * 3600 * 1000
const ANNOUNCE_ATTEMPTS = 6
const SETTLE_WAIT_MS = 3_000
const SETTLE_POLL_MS = 20
/** Seeds the checksums of a run, so that no client can forge a block inside a message. */
const SALTS = 2 ** 32

export interface ApplicationOptions {
  readonly config: Config
  /** As they are now. */
  readonly limits: ResourceLimits
  readonly self: LocalMember
  readonly contacts: readonly Peer[]
  /** Undefined: no port for clients has TLS. */
  readonly clientTls: CertificateKeeper | undefined
  readonly noteLogin: BrokerOptions['noteLogin']
  readonly lineage: Lineage | undefined
  /** Go on without the others, and take these out. */
  readonly forced: { readonly forget: readonly NodeId[] } | undefined
  /** Below it: `raft` and `messages`. */
  readonly disk: Disk
  readonly control: ControlLanes
  readonly data: DataLanes
  readonly log: Log
  /** A disk failed: what is durable is unknown, so the process must end. */
  readonly onFailure: (error: Error) => void
}

/** superseded: the cluster went on in another history; its Raft state has to go before the next start. */
type ApplicationRefusal =
  | StartRefusal
  /** `metadata`: as the history that is to be left had it at its end. */
  | ({ readonly kind: 'superseded'; readonly metadata: Metadata } & Superseded)

type Undo = { readonly name: string; readonly run: () => Promise<void> }

export class Application {
  readonly metadata: MetadataService
  readonly broker: Broker
  readonly messageLog: MessageLog
  readonly resources: ResourceMonitor
  readonly salvager: Salvager
  readonly shovels: NodeShovels
  readonly spans: SpanOutlet
  readonly #clientListeners: ClientListeners
  isStopping = false
  readonly #undo: Undo[]

  private constructor(parts: Parts, undo: Undo[]) {
    this.metadata = parts.metadata
    this.broker = parts.broker
    this.messageLog = parts.messageLog
    this.#clientListeners = parts.clientListeners
    this.resources = parts.resources
    this.salvager = parts.salvager
    this.shovels = parts.shovels
    this.spans = parts.spans
    this.#undo = undo
  }

  /** `onMetadata` is called as soon as there is a service that can be stopped. */
  static async start(
    options: ApplicationOptions,
    onMetadata: (service: MetadataService) => void,
  ): Promise<Result<Application, ApplicationRefusal>> {
    const undo: Undo[] = []
    try {
      const started = await startSteps(options, undo, onMetadata)
      if (!started.ok) await unwind(undo, options.log)
      return started.ok ? ok(new Application(started.value, undo)) : started
    } catch (error) {
      await unwind(undo, options.log)
      return fail({ kind: 'bootFailed', text: troubleText(error) })
    }
  }

  get listeners(): readonly TcpListener[] {
    return this.#clientListeners.listeners
  }

  /** A partition keeps clients away. */
  get isPaused(): boolean {
    return this.metadata.status().isPaused
  }

  /** Before maintenance. Returns how many clients were sent away. */
  closeToClients(): number {
    this.#clientListeners.close('drained')
    return this.broker.closeConnections('Node was put into maintenance mode')
  }

  /** After maintenance; idempotent. Rejects with a text for the operator when a port cannot be opened. */
  openToClients(): Promise<void> {
    return this.#clientListeners.open('drained')
  }

  /** Nobody new is let in. */
  suspendListeners(): void {
    this.#clientListeners.close('suspended')
  }

  /** As `openToClients`. */
  resumeListeners(): Promise<void> {
    return this.#clientListeners.open('suspended')
  }

  async stop(log: Log): Promise<void> {
    this.isStopping = true
    await unwind(this.#undo, log)
  }
}

type Parts = Pick<
  Application,
  'metadata' | 'broker' | 'messageLog' | 'resources' | 'salvager' | 'shovels' | 'spans'
> & {
  readonly clientListeners: ClientListeners
}

async function startSteps(
  options: ApplicationOptions,
  undo: Undo[],
  onMetadata: (service: MetadataService) => void,
): Promise<Result<Parts, ApplicationRefusal>> {
  const { config, self, log, disk } = options
  const vitals = new Vitals()
  const source = await openRaft(options, undo)
  await nextTurn() // Of a large cluster each of these steps takes some milliseconds.
  const started = await startMetadata(options, source, vitals, undo, onMetadata)
  if (!started.ok) return started
  const metadata = started.value
  await makeDefinitionsAgain(disk, metadata, log.scope('cluster'))
  const { messageLog, recovered } = await openMessageLog(options, metadata, undo)
  const routes = { forget: (): void => undefined }
  const backends = openBackends(config, {
    clock: NODE_CLOCK,
    log: log.scope('connection'),
    changed: () => routes.forget(),
  })
  undo.push({ name: 'login backends', run: async () => backends?.close() })
  const spans = openExporter(config.tracing, { name: self.name, log: log.scope('queue') })
  undo.push({ name: 'spans', run: () => spans.stop() })
  const parts = { metadata, messageLog, recovered, backends: backends?.steps, spans }
  const broker = openBroker(options, parts)
  routes.forget = () => broker.directory.changed()
  undo.push({ name: 'broker', run: () => new Promise<void>((resolve) => broker.stop(resolve)) })
  const resources = new ResourceMonitor({
    limits: options.limits,
    broker,
    stores: storesOf(messageLog, source),
    others: otherNodes(metadata, self.id),
    log,
  })
  undo.push({ name: 'resource monitor', run: async () => resources.stop() })
  vitals.watch(broker, resources)
  await nextTurn()
  await announce(metadata)
  await settled(metadata, broker, self)
  const fence = openFence(metadata, options)
  undo.push({ name: 'fence', run: async () => fence.stop() })
  const clientListeners = makeListeners(options, broker, fence)
  undo.push({ name: 'listeners', run: async () => clientListeners.close('stopped') })
  await clientListeners.open()
  const partitions = new PartitionHandler({ metadata, broker, fence, clientListeners, log })
  undo.push({ name: 'partition handler', run: async () => partitions.stop() })
  const salvager = await startSalvage(options, metadata, broker)
  undo.push({ name: 'salvage', run: () => salvager.stop() })
  const shovels = startShovels({ metadata, broker, self: self.id, staticShovels: config.staticShovels, log })
  undo.push({ name: 'shovels', run: async () => shovels.stop() })
  log.info('application started', { node: self.name, amqp: clientListeners.listeners.map((listener) => listener.port) })
  return ok({ metadata, broker, messageLog, clientListeners, resources, salvager, shovels, spans })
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
    salt: randomInt(SALTS),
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

async function openRaft({ config, self, contacts, disk }: ApplicationOptions, undo: Undo[]): Promise<RaftSource> {
  const source = await openRaftSource({
    disk: await disk.subdirectory('raft'),
    self,
    hasContacts: contacts.length > 0,
    timers: NODE_TIMERS,
    salt: randomInt(SALTS),
    clusterName: config.clusterName ?? self.name,
    guestPasswordHash: hashPassword(config.defaultUser === 'guest' ? config.defaultPassword : 'guest'),
    firstCommands: () => firstBootCommands(config, hashPassword),
  })
  undo.push({ name: 'raft log', run: () => source.close() })
  return source
}

async function startMetadata(
  options: ApplicationOptions,
  source: RaftSource,
  vitals: Vitals,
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
    ...(lineage === undefined ? {} : { lineage }),
    ...(forced === undefined ? {} : { forced }),
    proposalFilters: [
      declarationLimitsFilter(config, NODE_TIMERS),
      vhostDefaultsFilter(config.vhostDefaults, hashPassword),
    ],
    vitals: () => vitals.now(),
  })
  undo.push({ name: 'metadata', run: () => new Promise<void>((resolve) => service.stop(resolve)) })
  await nextTurn()
  onMetadata(service) // Whoever stops it from here on finds it started.
  const waiting = setInterval(() => {
    log.warn(WAITING_TEXT, { members: membersHeard(service, contacts) })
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
        : fail({ kind: 'bootFailed', text: 'no majority of the disc nodes answered' })
    case 'stopped':
      return fail({ kind: 'bootFailed', text: 'the start was stopped' })
  }
}

function storesOf(messages: MessageLog, raft: RaftSource): Stores {
  return {
    get memoryBytes() {
      return messages.memoryBytes
    },
    get lacksRoom() {
      return messages.lacksRoom || raft.lacksRoom()
    },
  }
}

/** What a start waits for, as the log says it; undefined when it does not wait for the others. */
export function awaited(service: MetadataService | undefined, contacts: readonly Peer[]): string | undefined {
  if (service === undefined || service.status().leader !== undefined) return undefined
  const { wayOut } = service.status()
  return `${WAITING_TEXT} (${membersHeard(service, contacts).join(', ')})${wayOut === undefined ? '' : `: ${wayOut}`}`
}

function membersHeard(service: MetadataService, contacts: readonly Peer[]): readonly string[] {
  const known = service.status().members
  if (known.length === 0) return contacts.map(({ name }) => name)
  return known.map(({ record, reachable }) => `${record.name} ${reachable ? 'heard' : 'silent'}`)
}

/** Heard as the start of it that the metadata says runs. */
function isThere(service: MetadataService, node: NodeId): boolean {
  const member = service.metadata.member(node)
  return member?.running === true && service.reachable(node, member.incarnation)
}

function openBroker(
  options: ApplicationOptions,
  parts: Pick<BrokerOptions, 'metadata' | 'messageLog' | 'recovered' | 'backends' | 'spans'>,
): Broker {
  const { self, data, log, config } = options
  return new Broker({
    ...parts,
    lanes: data,
    log,
    hash: NODE_PASSWORD_HASH,
    config: brokerConfig(config),
    clock: NODE_CLOCK,
    timers: NODE_TIMERS,
    random: NODE_RANDOM,
    secrets: NODE_SECRETS,
    nodeId: self.id,
    nodeName: self.name,
    incarnation: self.incarnation,
    noteLogin: options.noteLogin,
  })
}

/** What this node has kept aside of histories that it left goes back into the queues, beside the clients. */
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

/** The cluster has to know before clients come: others forward to this node from then on. */
async function announce(service: MetadataService): Promise<void> {
  let text = ''
  for (let attempt = 0; attempt < ANNOUNCE_ATTEMPTS; attempt += 1) {
    const outcome = await new Promise<ProposeOutcome>((resolve) => service.announce(resolve))
    if (outcome.ok) return
    text = outcome.error.kind === 'unavailable' ? outcome.error.text : outcome.error.kind
  }
  throw new Error(`the cluster could not be told that this node is up: ${text}`)
}

/**
 * Clients who come before the links to the other nodes are open would have their publishes to them nacked. And whoever sees a disc
 * node started may stop or lose the next one: it counts for the majority from then on. Bounded.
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
      // The other steps must run all the same: they release the port, the files, the peers.
      log.error('a step of the stop failed', { step: step.name, reason: errorMessage(error) })
    }
  }
}
