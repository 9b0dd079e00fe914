/**
 * Peer discovery in the life of a node: it forms or joins a cluster, and keeps the node from being a second one.
 *
 * IMAGE-2 A standalone node with a new name may be one of several machines from one image. Without data of its own it
 * becomes blank. Otherwise it keeps its data, and its cluster is provisional (SEPARATE-1).
 * IMAGE-3 Such a node gives up its definitions only for a cluster that was founded with the same ones, and only if it has no
 * messages.
 */
import type { Peer } from '@warren/cluster'
import type { Config, FormationConfig } from '@warren/config'
import {
  type Clock,
  fail,
  type Log,
  type NodeId,
  type NodeName,
  ok,
  type Result,
  type Timers,
  withoutPort,
} from '@warren/kernel'
import type { StartRefusal, StoredMembership } from '@warren/operations'
import type { ApplicationRunner, Booting } from './application-runner.ts'
import { type FormationHost, formCluster } from './formation/form-cluster.ts'
import { FormationCallers } from './formation/formation-callers.ts'
import type { PeerState } from './formation/formation-rules.ts'
import { SeparateClusterGuard } from './formation/separate-cluster.ts'
import { watchForEmptyVoter } from './history/empty-voter.ts'
import { isBlank } from './identity-file.ts'
import type { IdentityStore } from './identity-store.ts'
import type { OwnMembership } from './own-membership.ts'
import type { ApplicationCore } from './start-order.ts'

const AWAITS_PEER =
  'this node has formed a cluster without its configured peers, and accepts clients once one has joined. ' +
  'To run it alone, set cluster_formation.target_cluster_size_hint = 1'

/** SEPARATE-7. The survivor of an outage returns within a week. A later disk is more likely left from an old installation. */
const ESTABLISHED_MS = 7 * 86_400_000

/** The settings with which a node without peer discovery rejoins. It does not list itself, so it forms no cluster. */
const REJOINING: FormationConfig = {
  backend: 'classic_config',
  nodes: [],
  hostname: '',
  nodeType: 'disc',
  retryLimit: Number.POSITIVE_INFINITY,
  retryIntervalMs: 500,
}

export interface DiscoveryDependencies {
  readonly config: Pick<Config, 'formation' | 'formationRefusal' | 'nodeName' | 'site'>
  readonly identity: IdentityStore
  readonly membership: OwnMembership
  readonly runner: Pick<ApplicationRunner<ApplicationCore, { stop(): Promise<void> }>, 'state' | 'service' | 'restart'>
  /** Never rejects. */
  readonly probePeer: (peer: NodeName) => Promise<PeerState>
  readonly discoverPeers: (config: FormationConfig, self: NodeName) => ReturnType<FormationHost['discover']>
  /** Whether the stopped application is known to have only what its first start created. */
  readonly isEmpty: (sharedHashes?: readonly string[]) => Promise<boolean>
  /** The hash of the stopped application's definitions. */
  readonly storedHash: () => Promise<string | undefined>
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}

export class NodeDiscovery {
  readonly callers = new FormationCallers()
  readonly #dependencies: DiscoveryDependencies
  readonly #host: Omit<FormationHost, 'join'>
  readonly #guard: SeparateClusterGuard
  /** The node's id, if its process has started without data, and it has had no peer since. */
  #blankId: NodeId | undefined
  /** The peers to which this node has given way, until it has joined them. */
  #rivals: readonly NodeName[] = []

  constructor(dependencies: DiscoveryDependencies) {
    this.#dependencies = dependencies
    const { config, identity, probePeer: probe, discoverPeers, clock, timers, log } = dependencies
    const { formation, nodeName: self, site } = config
    this.#blankId = isBlank(identity.now) ? identity.now.id : undefined

    const discover = async () =>
      formation === undefined ? ok({ nodes: this.#rivals }) : discoverPeers(formation, self)
    const ports = {
      log: log.scope('formation'),
      clock,
      timers,
      discover,
      probe,
      takeCallers: () => this.callers.take(),
    }
    this.#host = { ...ports, self, site, config: formation ?? REJOINING }
    this.#guard = new SeparateClusterGuard({
      ...ports,
      own: () => {
        const { id, contacts } = identity.now
        if (contacts.length > 0) this.#blankId = undefined
        if (formation !== undefined) return { ...this.storedMembership, id, name: self }
        return { id, name: self, contacts, hasDiscovery: false, ...(id === this.#blankId && { formedAtMs: 0 }) }
      },
      missingPeers: () => this.#missingPeers(),
      resetIfEmpty: (rivals) => this.#resetIfEmpty(rivals),
    })
  }

  get storedMembership(): StoredMembership {
    const { identity, clock } = this.#dependencies
    const { contacts, formedAtMs, founding } = identity.now
    return {
      contacts: contacts.map(({ id, name }) => ({ id, name })),
      ...(formedAtMs !== undefined && { formedAtMs }),
      ...(founding && { founding, isEstablished: clock.wallMs() - founding.atMs > ESTABLISHED_MS }),
    }
  }

  /** Whether the node is alone in a cluster that may turn out to be a second one. */
  get isProvisional(): boolean {
    return this.#guard.isProvisional
  }

  /** FORMATION-7. Call this before the application's listeners open. */
  refuseClientsWhileAlone({ broker, metadata }: Pick<ApplicationCore, 'broker' | 'metadata'>): void {
    const { config, identity, log } = this.#dependencies
    const { awaitsPeer, formedAtMs, contacts } = identity.now
    if (config.formation === undefined || config.formation.targetSize === 1) return
    if (awaitsPeer !== true || formedAtMs === undefined || contacts.length > 0) return

    log.warn('cluster formation is incomplete: clients are refused', { reason: AWAITS_PEER })
    broker.refuseConnections(AWAITS_PEER)
    metadata.onMembers((members) => {
      const isPeer = ({ id }: Peer): boolean =>
        id !== identity.now.id && metadata.current.member(id)?.firstNode === undefined
      if (broker.connectionRefusal !== AWAITS_PEER || !members.some(isPeer)) return
      log.info('a peer has joined the cluster: clients are accepted')
      broker.refuseConnections(undefined)
    })
  }

  /** The first step of each start of the application. */
  async prepare(state: Booting): Promise<Result<void, StartRefusal>> {
    const { config, identity, runner } = this.#dependencies
    const guard = this.#guard
    const { signal } = state.stopAsked
    const onWait = (waitsFor: string): void => {
      state.waitsFor = waitsFor
    }

    if (identity.now.contacts.length > 1) void watchForEmptyVoter(this.#dependencies, state)

    const hasDiscovery = config.formation !== undefined
    if (hasDiscovery) await this.#leaveImage()
    const [peer, ...others] = identity.now.contacts
    if (hasDiscovery && peer !== undefined && others.length === 0)
      await guard.awaitOnlyPeer(withPort(peer), onWait, signal)
    if (!isBlank(identity.now)) await guard.awaitClearance(onWait, signal)
    if (signal.aborted) return fail({ kind: 'stopped' })
    const formed = hasDiscovery || this.#rivals.length > 0 ? await this.#form(onWait, signal) : this.#checkStandalone()
    if (!formed.ok) return formed
    this.#rivals = []
    state.waitsFor = undefined

    const isCurrent = (): boolean =>
      !signal.aborted && 'stopAsked' in runner.state && runner.state.stopAsked === state.stopAsked
    void guard.watch(isCurrent, () => runner.restart(), signal)
    return formed
  }

  /** SEPARATE-8. Resolves with true if the start that `remote` has refused should be repeated. */
  async outlastRefusal(remote: NodeName, state: Booting): Promise<boolean> {
    const peer = this.#dependencies.identity.now.contacts.find(({ name }) => name === remote)
    if (peer === undefined || this.#dependencies.config.formation === undefined) return false
    const onWait = (waitsFor: string): void => {
      state.waitsFor = waitsFor
    }
    return this.#guard.outlastSecondCluster(withPort(peer), onWait, state.stopAsked.signal)
  }

  #form(onWait: (waitsFor: string) => void, signal: AbortSignal): Promise<Result<void, StartRefusal>> {
    const host = this.#host
    return this.#dependencies.membership.form(host.config.nodeType, async (join) => {
      const outcome = await formCluster({ ...host, onWait, join, hasGivenWay: this.#rivals.length > 0 }, signal)
      if (!outcome.ok || outcome.value.kind !== 'founder') return outcome
      const formedAtMs = host.clock.wallMs()
      return ok({ ...outcome.value, formedAtMs, founding: { atMs: formedAtMs, members: [host.self] } })
    })
  }

  /** A standalone node with a new name may be one of several machines from one image. */
  async #leaveImage(): Promise<void> {
    const { identity, membership, isEmpty, storedHash, clock } = this.#dependencies
    const { name, renamedFrom, contacts, founding, formedAtMs = clock.wallMs() } = identity.now
    if (renamedFrom === undefined || contacts.length > 0 || isBlank(identity.now)) return
    // DETACH-3. After a reset, a detached copy would start the shovels of its configuration.
    if (identity.now.detached === undefined && (await isEmpty())) {
      await membership.reset() // A standalone node asks no peer, so this cannot be refused.
      return
    }
    const imageHash = await storedHash()
    const founded = { atMs: formedAtMs, members: [name], ...founding, ...(imageHash !== undefined && { imageHash }) }
    // FORMATION-7. The flag stays stored after a peer has joined, and a new `formedAtMs` would make it apply again.
    const awaitsPeer = identity.now.formedAtMs === undefined ? undefined : identity.now.awaitsPeer
    await identity.keep({ ...identity.now, formedAtMs, awaitsPeer, founding: founded })
  }

  /** IMAGE-3. Another member could have messages in the image's queues, so only a standalone node asks. */
  async #imageHashesOf(rivals: readonly NodeName[]): Promise<readonly string[]> {
    const { identity, probePeer } = this.#dependencies
    if (identity.now.contacts.length > 0 || identity.now.founding?.imageHash === undefined) return []
    const peers = await Promise.all(rivals.map((rival) => probePeer(rival)))
    return peers.flatMap((peer) => (peer.kind === 'member' ? (peer.membership?.founding?.imageHash ?? []) : []))
  }

  async #resetIfEmpty(rivals: readonly NodeName[]): Promise<boolean> {
    const { isEmpty, membership, identity } = this.#dependencies
    this.#rivals = rivals
    for (const rival of rivals) this.callers.note(rival) // The configured list may not name them.
    if (!(await isEmpty(await this.#imageHashesOf(rivals)))) return false
    if (identity.now.contacts.length === 0) return (await membership.reset()).ok
    await membership.forceReset() // SEPARATE-7. The other members stop too, so none could remove this node.
    return true
  }

  /** A node that already has data keeps working. */
  #checkStandalone(): Result<void, StartRefusal> {
    const { config, identity, log } = this.#dependencies
    const { formationRefusal: reason } = config
    if (reason === undefined) return ok(undefined)
    if (isBlank(identity.now)) return fail({ kind: 'bootFailed', text: reason })
    log.warn('peer discovery does not work: this node would not start without its data', { reason })
    return ok(undefined)
  }

  /** A seed node that lists only itself must find its cluster even after it has been forgotten. */
  #missingPeers(): readonly NodeName[] {
    const { config, identity, runner } = this.#dependencies
    const { contacts, name: self, formedAtMs, seed } = identity.now
    const unreachable = contacts.filter(({ id }) => runner.service?.reachable(id) === false)
    if (config.formation === undefined) return unreachable.filter(({ name }) => name === seed).map(withPort)
    if (formedAtMs !== undefined) return [] // A provisional cluster probes its whole list anyway.

    const { nodes, founder } = config.formation
    const members = [self, ...contacts.map(({ name }) => name)]
    const founders = nodes.filter((name) => founder === undefined || withoutPort(name) === founder)
    return [...unreachable.map(withPort), ...founders.filter((name) => !members.includes(withoutPort(name)))]
  }
}

function withPort({ name, clusterPort }: Peer): NodeName {
  return `${name}:${clusterPort}` as NodeName // As valid as `name`.
}
