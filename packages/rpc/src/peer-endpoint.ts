/**
 * A node's endpoint for other nodes and for ctl: one port, the lanes and the control service. It lives as long as the
 * process. Each start and stop of the application is signalled through `setIdentity`, the lanes' listeners and
 * `setPeers`.
 */
import { randomUUID } from 'node:crypto'
import {
  type ControlLanes,
  type DataLanes,
  type DuplicateRefusal,
  type PeerIdentity,
  type ProbeProcess,
  ProcessGuard,
} from '@warren/cluster'
import type { Log } from '@warren/kernel'
import { Cookie } from './auth/cookie.ts'
import type { Purpose } from './auth/handshake.ts'
import { type CheckRelease, NOT_RUNNING_TEXT, type NodeDialOptions } from './connect/dial.ts'
import { DialQueue } from './connect/dial-queue.ts'
import { HostLookups } from './connect/host-lookups.ts'
import { type OpenedStream, PeerListener } from './connect/peer-listener.ts'
import { dialCheckOf, processProbe } from './connect/process-probe.ts'
import { ReleaseCheck, type Releases } from './connect/release-check.ts'
import type { ControlHandler } from './control/control-handler.ts'
import { ControlService } from './control/control-service.ts'
import { GrpcControlLanes } from './lanes/grpc-control-lanes.ts'
import { GrpcDataLanes } from './lanes/grpc-data-lanes.ts'
import type { Encryption } from './tls/cookie-tls.ts'
import type { TlsIdentity } from './tls/tls-identity.ts'

interface PeerEndpointOptions {
  /** Undefined listens on every interface, with IPv6 if the system supports it. */
  readonly host: string | undefined
  /** With 0, the system chooses a port; see `PeerEndpoint.port`. */
  readonly port: number
  /** A Cookie, whose secret may change later, or the bytes of the cookie file. */
  readonly cookie: Cookie | Uint8Array
  /** Omitted if the node has no certificate. */
  readonly tls?: TlsIdentity | undefined
  /** Applies to connections without certificates. Default: `required`. */
  readonly encryption?: Encryption
  readonly identity: PeerIdentity
  readonly controlHandler: ControlHandler
  readonly log: Log
  /** An unresponsive peer is detected within twice this time. Default: that of the lanes' listener, or one second. */
  readonly keepaliveMs?: number
  /** See `PeerIdentity`. */
  readonly patterns?: string | undefined
  /** Without them, the peers' releases are not checked. */
  readonly releases?: Releases
  /** The process id of the first node of this node's group. Default: a new one. */
  readonly process?: string | undefined
  /** Called each time that a peer refuses this process. */
  readonly onDuplicate?: (refusal: DuplicateRefusal) => void
}

/** The means by which a node tells the processes of one member apart. */
interface Processes {
  readonly own: string
  readonly guard: ProcessGuard
  readonly probe: ProbeProcess
  readonly releases: Pick<ReleaseCheck, 'checkMember'> | undefined
}

export class PeerEndpoint {
  readonly processes: Processes
  readonly #listener: PeerListener
  readonly #controlLanes: GrpcControlLanes
  readonly #dataLanes: GrpcDataLanes
  #identity: PeerIdentity

  /** Rejects when the port cannot be opened. */
  static async open(options: PeerEndpointOptions): Promise<PeerEndpoint> {
    const log = options.log.scope('cluster')
    const cookie = options.cookie instanceof Cookie ? options.cookie : new Cookie(options.cookie)
    const { host, port, tls, encryption = 'required' } = options
    const service = new ControlService({ handler: options.controlHandler, log })
    // The lanes and the listener read `endpoint` only when a connection is made.
    let endpoint: PeerEndpoint | undefined
    const { patterns, process = randomUUID(), onDuplicate = () => {} } = options
    const identity = (): PeerIdentity => ({
      ...(endpoint?.identity ?? options.identity),
      process,
      clusterPort: endpoint?.port ?? port,
      ...(patterns && { patterns }),
      ...(options.releases && { release: options.releases.own }),
    })
    const patternCheck = new PatternCheck(patterns, log)
    const queue = new DialQueue()
    const lookups = new HostLookups()
    const probeOptions = () => ({ cookie, tls, encryption, self: identity(), lookups })
    const probe = processProbe(probeOptions)
    const releases = options.releases && new ReleaseCheck(options.releases, probeOptions)
    const checkRelease: CheckRelease | undefined = releases?.check.bind(releases)
    const guard: ProcessGuard = guardOf({ log, probe, self: identity }, () => [controlLanes, dataLanes])
    const check = dialCheckOf(guard, onDuplicate)
    const isSupervised = (peer: PeerIdentity['id']): boolean => controlLanes.listener?.isSupervised?.(peer) === true
    const keepaliveMs = (): number | undefined => options.keepaliveMs ?? controlLanes.listener?.keepaliveMs?.()
    const shared = { cookie, tls, isSupervised, checkRelease, keepaliveMs }
    const dialOptions = (): NodeDialOptions => ({ ...shared, ...probeOptions(), queue, check })
    const dataLanes = new GrpcDataLanes({ dialOptions, log })
    const controlLanes = new GrpcControlLanes({
      dialOptions,
      port: () => endpoint?.port ?? port,
      log,
      peersChanged: (peers) => dataLanes.setPeers(peers),
    })
    const onOpen = (opened: OpenedStream) => {
      patternCheck.met(opened.peer)
      routeStream(opened, controlLanes, dataLanes, service)
    }
    const refusal = (purpose: Purpose) => refusalOf(purpose, controlLanes, dataLanes)
    const listener = await PeerListener.open({
      ...shared,
      encryption,
      host,
      port,
      identity,
      log,
      refusal,
      guard,
      onOpen,
    })
    endpoint = new PeerEndpoint(listener, controlLanes, dataLanes, options.identity, {
      own: process,
      guard,
      probe,
      releases,
    })
    return endpoint
  }

  private constructor(
    listener: PeerListener,
    controlLanes: GrpcControlLanes,
    dataLanes: GrpcDataLanes,
    identity: PeerIdentity,
    processes: Processes,
  ) {
    this.processes = processes
    this.#listener = listener
    this.#controlLanes = controlLanes
    this.#dataLanes = dataLanes
    this.#identity = identity
  }

  get port(): number {
    return this.#listener.port
  }

  get control(): ControlLanes {
    return this.#controlLanes
  }

  get data(): DataLanes {
    return this.#dataLanes
  }

  get identity(): PeerIdentity {
    return this.#identity
  }

  /** Called before each start of the application and after a reset. Closes all streams to peers. */
  setIdentity(identity: PeerIdentity): void {
    this.#identity = identity
    this.#controlLanes.reset()
    this.#dataLanes.reset()
  }

  /** Closes the port and all connections, including those of running ctl commands. */
  async close(): Promise<void> {
    this.#controlLanes.listener = undefined
    this.#controlLanes.setPeers([])
    this.#dataLanes.listener = undefined
    await this.#listener.close()
  }
}

function guardOf(
  { log, probe, self }: { readonly log: Log; readonly probe: ProbeProcess; readonly self: () => PeerIdentity },
  lanes: () => readonly [GrpcControlLanes, GrpcDataLanes],
): ProcessGuard {
  return new ProcessGuard({
    clock: { nowMs: () => performance.now(), wallMs: () => Date.now() },
    log,
    self,
    probe: (target, ...rest) => {
      // This node's own dials run beside the probe, so that the probe adds no time to a restart.
      for (const each of lanes()) each.hurry(target.id)
      probe(target, ...rest)
    },
    addressOf: (peer) => lanes()[0].addressOf(peer),
    isConnected: (peer) => lanes()[0].isConnected(peer),
    disconnect: (peer) => {
      for (const each of lanes()) each.disconnect(peer, 'the node has a new process')
    },
  })
}

function routeStream(
  { stream, peer, purpose, id }: OpenedStream,
  controlLanes: GrpcControlLanes,
  dataLanes: GrpcDataLanes,
  service: ControlService,
): void {
  switch (purpose) {
    case 'control':
      controlLanes.acceptControl(stream, peer)
      return
    case 'ask':
      controlLanes.acceptAsk(stream, peer)
      return
    case 'watch':
      controlLanes.exitWatches.accept(stream)
      return
    case 'data':
      dataLanes.accept(stream, peer, id)
      return
    case 'ctl':
      service.accept(stream, peer.name)
      return
  }
}

/** While the application is stopped, ctl is accepted and peers are refused. */
function refusalOf(purpose: Purpose, controlLanes: ControlLanes, dataLanes: DataLanes): string | undefined {
  if (purpose === 'ctl') return undefined
  if (controlLanes.listener === undefined) return NOT_RUNNING_TEXT
  return purpose === 'data' && dataLanes.listener === undefined ? NOT_RUNNING_TEXT : undefined
}

const LOGGED_MAX = 100

/**
 * Warns about peers with another version of the pattern library. Each node matches policies and permissions by itself,
 * so with different versions the replicas could diverge unnoticed.
 */
class PatternCheck {
  readonly #own: string | undefined
  readonly #log: Log
  /** The versions that have been logged, by node, so that reconnecting does not repeat the warning. */
  readonly #told = new Map<string, string>()

  constructor(own: string | undefined, log: Log) {
    this.#own = own
    this.#log = log
  }

  met({ name, patterns }: PeerIdentity): void {
    if (patterns === undefined || this.#own === undefined || patterns === this.#told.get(name)) return
    this.#told.delete(name)
    if (patterns === this.#own) return
    if (this.#told.size >= LOGGED_MAX) this.#told.clear()
    this.#told.set(name, patterns)
    this.#log.warn('node uses a different version of the pattern library: install the same release on all nodes', {
      node: name,
      there: patterns,
      here: this.#own,
    })
  }
}
