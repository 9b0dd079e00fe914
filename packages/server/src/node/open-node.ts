/**
 * Opens one node: its inter-node port, its runtime and its HTTP ports. Locks, signals, exit codes and other
 * process-wide concerns are left to the caller, because a test may run several nodes in one process.
 */

import type { NoteLogin } from '@warren/auth'
import type { DuplicateRefusal } from '@warren/cluster'
import { type Config, describeConfig, PATTERN_LIBRARY, VERSION } from '@warren/config'
import { ControlCommands } from '@warren/control'
import { type Disk, errorMessage, type Log, type NodeName, nodeHost, present, type Result } from '@warren/kernel'
import { needsAdministrator, SETUP_PATH, SetupLink } from '@warren/management'
import { MigrationSupervisor } from '@warren/migration'
import { PREVIOUS_RELEASE } from '@warren/model'
import type { ListenerSnapshot, NodeControl, StartRefusal } from '@warren/operations'
import { CertificateReloader, type LogControl, type LoopMonitor, type NodeNames, openWhenFree } from '@warren/platform'
import {
  type ControlHandler,
  type ControlReply,
  type ControlRequest,
  Cookie,
  type Encryption,
  type Json,
  PeerEndpoint,
  type TlsIdentity,
} from '@warren/rpc'
import type { ClientCertificates } from '../application/listener-table.ts'
import { AuditLog } from '../auditing/audit-log.ts'
import { type Identity, readIdentity, writeIdentity } from '../lifecycle/identity-file.ts'
import type { IdentityFiles } from '../lifecycle/identity-store.ts'
import { type InterNode, newIdentity } from '../membership/identity.ts'
import { NodeCookie } from '../membership/node-cookie.ts'
import { probePeer } from '../membership/peer-discovery.ts'
import { RunningSettings } from '../operator/running-settings.ts'
import type { AdditionalNodes, FirstNode } from './group/group-ports.ts'
import { openHttpPorts } from './http-ports.ts'
import { NodeRuntime } from './node-runtime.ts'
import { EXIT_UNAVAILABLE, StartError } from './start-error.ts'

/** Nodes that are started together can reach the `join_cluster` of their scripts before the seed has started. */
const JOIN_PATIENCE_MS = 5_000
/** Swarm publishes the seed's name only after a health check, and the image's second one runs after 30 seconds. */
const IMAGE_JOIN_PATIENCE_MS = 40_000

interface NodeDependencies extends Pick<IdentityFiles, 'wipe' | 'forgetRaft'> {
  readonly config: Config
  readonly disk: Disk
  readonly cookie: Uint8Array
  readonly tls: TlsIdentity | undefined
  readonly log: Log
  readonly logControl: LogControl
  readonly names: NodeNames
  readonly loopMonitor: LoopMonitor
  /** Absent for an additional or embedded node. */
  readonly additionalNodes?: AdditionalNodes | undefined
  /** Set for the additional nodes of a node group. */
  readonly firstNode?: FirstNode
  /** For an additional node: `OpenNode.process` of the first node. */
  readonly process?: string
  /** Called when the node has stopped for good: on request (exit code 0), or because its disk failed. */
  readonly onEnd: (exitCode: number) => void
}

export interface OpenNode {
  readonly runtime: NodeRuntime
  readonly clusterPort: number
  readonly cookie: Cookie
  /** See `PeerIdentity`. */
  readonly process: string
  /** Runs a ctl command of the group's first node. */
  execute(request: ControlRequest): Promise<ControlReply>
  start(): Promise<Result<void, StartRefusal>>
  /** Closes the ports. The application must have stopped, unless its disk failed. */
  close(): Promise<void>
}

/** Throws a StartError when a port cannot be opened. */
export async function openNode(dependencies: NodeDependencies): Promise<OpenNode> {
  const { config, disk, tls, log, names, loopMonitor, wipe, forgetRaft, onEnd, additionalNodes } = dependencies
  const cookie = new Cookie(dependencies.cookie)
  const identity = await ownIdentity(dependencies)
  // The endpoint, the commands and the runtime depend on each other, so these parts are set later.
  const parts: { commands?: ControlCommands; runtime?: NodeRuntime; setupLink?: SetupLink | undefined } = {}
  const encryption = config.encryptsInterNode ? 'required' : 'off'
  const endpoint = await openEndpoint({ ...dependencies, cookie, encryption }, identity, parts)
  const otherListeners: ListenerSnapshot[] = []
  const audit = config.auditDirectory ? new AuditLog(config.auditDirectory, config.nodeName, log) : undefined
  const certificates = loadCertificates(config, log.scope('connection'))
  const runtime = new NodeRuntime({
    config,
    additionalNodes,
    firstNode: dependencies.firstNode,
    certificates,
    ...recordersOf(config, log, audit),
    logControl: dependencies.logControl,
    identity,
    disk,
    log,
    environment: describeConfig(config),
    loopMonitor,
    otherListeners,
    cookie: new NodeCookie(cookie, { file: config.cookieFile, isGiven: config.cookie !== undefined }),
    wipe,
    forgetRaft,
    onEnd,
    settings: new RunningSettings(config, dependencies.logControl),
    probePeer: (peer) => probePeer({ cookie, tls, encryption, self: config.nodeName, ownPort: endpoint.port }, peer),
    interNode: interNodeOf(endpoint, config.nodeName, names, tls),
    joinPatienceMs: joinPatienceOf(config),
    onMembers: (members) => names.learn(members),
    answerPeer: (query: Json) => parts.commands?.answerPeer(query) ?? Promise.reject(new Error('the node is starting')),
  })
  parts.runtime = runtime
  parts.commands = new ControlCommands({ node: runtime, log, audited: audit?.command })
  const migration = new MigrationSupervisor(runtime, log)
  const closeHttp = await openHttpPorts(config, {
    node: runtime,
    log: log.scope('http'),
    listeners: otherListeners,
    secret: () => cookie.secret,
    audited: audit?.request,
    setupLink: () => parts.setupLink,
    scrapeGroup: additionalNodes && ((target) => additionalNodes.scrape(target)),
  })
  return {
    runtime,
    clusterPort: endpoint.port,
    process: endpoint.processes.own,
    cookie,
    execute: (request) => present(parts.commands).execute(request, () => undefined, config.firstNode),
    start: async () => {
      const isFirstBoot = runtime.isBlank
      const started = await runtime.startApp()
      if (started.ok && isFirstBoot) parts.setupLink = invite(runtime, config, { listeners: otherListeners, log })
      return started
    },
    close: async () => {
      migration.stop()
      closeHttp()
      for (const certificate of certificates.values()) certificate.close()
      await endpoint.close()
      await audit?.flush()
    },
  }
}

/** Throws with a text for the operator if a file is unusable. */
export function loadCertificates({ clientTls, pluginListeners }: Config, log: Log): ClientCertificates {
  const listeners = [
    { config: clientTls, purpose: 'AMQP listener' },
    ...pluginListeners.map(({ plugin, webSocket }) => ({ config: webSocket?.tls, purpose: `listener of ${plugin}` })),
  ]
  return new Map(
    listeners.flatMap(({ config, purpose }) =>
      config === undefined ? [] : [[config, new CertificateReloader({ config, purpose, log })] as const],
    ),
  )
}

function joinPatienceOf(config: Config): number {
  const isInImage = config.rabbitmqDirectories.length > 0
  return isInImage ? IMAGE_JOIN_PATIENCE_MS : JOIN_PATIENCE_MS
}

async function ownIdentity({ disk, config, names }: NodeDependencies): Promise<Identity> {
  const known = await readIdentity(disk, config.nodeName)
  const identity = known ?? newIdentity(config.nodeName)
  if (known === undefined) await writeIdentity(disk, identity)
  names.learn([identity, ...identity.contacts])
  return identity
}

function interNodeOf(
  endpoint: PeerEndpoint,
  self: NodeName,
  names: NodeNames,
  tls: TlsIdentity | undefined,
): InterNode {
  const { control, data, port, processes } = endpoint
  const identify: InterNode['identify'] = (identity) => {
    names.learn([identity])
    endpoint.setIdentity(identity)
  }
  return {
    control,
    data,
    port,
    processes,
    advertisedHost: nodeHost(self),
    identify,
    // The certificate is renewed while the port is open.
    get expiry() {
      return tls && { expiresAtMs: tls.expiresAtMs, expiringSubject: tls.expiringSubject }
    },
  }
}

async function openEndpoint(
  {
    config,
    cookie,
    tls,
    encryption,
    log,
    additionalNodes,
    firstNode,
    process,
  }: Omit<NodeDependencies, 'cookie'> & { readonly cookie: Cookie; readonly encryption: Encryption },
  { id, name, incarnation }: Identity,
  parts: { readonly commands?: ControlCommands; readonly runtime?: NodeRuntime },
): Promise<PeerEndpoint> {
  const controlHandler: ControlHandler = {
    async execute(request, emitRow, client, channel) {
      const own = parts.commands
      if (own === undefined) return { kind: 'error', exitCode: EXIT_UNAVAILABLE, text: 'the node is starting' }
      const run = (): Promise<ControlReply> => own.execute(request, emitRow, client, channel)
      return firstNode?.refusalOf(request) ?? additionalNodes?.execute(request, run) ?? run()
    },
  }
  try {
    const place = { host: config.clusterHost, port: config.clusterPort, log }
    const onDuplicate = (refusal: DuplicateRefusal) => parts.runtime?.refusedAsCopy(refusal)
    const self = { identity: { id, name, incarnation }, process, onDuplicate }
    const software = { patterns: PATTERN_LIBRARY, releases: { own: VERSION, oldest: PREVIOUS_RELEASE } }
    return await openWhenFree(place, () =>
      PeerEndpoint.open({ ...place, ...software, cookie, tls, encryption, controlHandler, ...self }),
    )
  } catch (error) {
    const reason = errorMessage(error)
    const text = `the inter-node port ${config.clusterPort} cannot be opened: ${reason}; stop the process that uses it or choose another port with --cluster-port`
    throw new StartError(text, EXIT_UNAVAILABLE)
  }
}

type SetupConfig = Pick<
  Config,
  | 'loopbackUsers'
  | 'privateAddressUsers'
  | 'nodeName'
  | 'backends'
  | 'apiBackends'
  | 'defaultPassword'
  | 'definitionsFile'
  | 'httpAnswers'
>

const GUEST_PASSWORD = 'guest'

/**
 * At a cluster's first start, logs a link that creates an administrator from another machine. Returns undefined if the
 * configuration already defines the users, or if there is no HTTP port.
 */
function invite(
  node: NodeControl,
  config: SetupConfig,
  { listeners, log }: { readonly listeners: readonly ListenerSnapshot[]; readonly log: Log },
): SetupLink | undefined {
  const app = node.app()
  const port =
    listeners.find(({ protocol }) => protocol === 'https') ?? listeners.find(({ protocol }) => protocol === 'http')
  if (app === undefined || port === undefined || !needsAdministrator(app, node.id)) return undefined
  if ((config.backends ?? config.apiBackends) !== undefined || config.defaultPassword !== GUEST_PASSWORD)
    return undefined
  if (config.definitionsFile !== undefined) return undefined
  const setupLink = new SetupLink(node.id)
  const everywhere = ['[::]', '::', '0.0.0.0']
  const host = everywhere.includes(port.interface) ? nodeHost(config.nodeName) : port.interface
  const shownHost = host.includes(':') ? `[${host}]` : host
  const path = `${config.httpAnswers.pathPrefix}${SETUP_PATH}?key=${setupLink.key}`
  const link = `${port.protocol}://${shownHost}:${port.port}${path}`
  if (config.privateAddressUsers.includes('guest'))
    log.warn(
      'guest can log in from private addresses with the default password: use this one-time link within 30 minutes to create another administrator',
      { link },
    )
  else if (config.loopbackUsers.includes('guest'))
    log.info(
      'guest can log in only from localhost: use this one-time link within 30 minutes to create an administrator',
      { link },
    )
  else
    log.warn(
      'guest can log in from any host with the default password: use this one-time link within 30 minutes to create another administrator',
      { link },
    )
  return setupLink
}

function recordersOf({ logsLogins }: Config, log: Log, audit: AuditLog | undefined) {
  const noteLogin = logsLogins ? withLoginLog(log.scope('user'), audit?.login) : audit?.login
  return { noteLogin, noteChange: audit?.change }
}

function withLoginLog(log: Log, audit: NoteLogin | undefined): NoteLogin {
  return (fact) => {
    const { problem: reason, ...fields } = fact
    if (reason === undefined) log.info('user authenticated', fields)
    else log.warn('user failed to authenticate', { ...fields, reason })
    audit?.(fact)
  }
}
