/** Peer discovery in the life of a node: it forms or joins a cluster, and keeps the node from being a second one. */
import type { Peer } from '@warren/cluster'
import type { Config, FormationConfig } from '@warren/config'
import { type Clock, fail, type Log, type NodeName, ok, type Result, type Timers, withoutPort } from '@warren/kernel'
import type { StartRefusal, StoredMembership } from '@warren/operations'
import type { ApplicationRunner, Booting } from './application-runner.ts'
import { type FormationHost, formCluster } from './formation/form-cluster.ts'
import { FormationCallers } from './formation/formation-callers.ts'
import type { PeerState } from './formation/formation-rules.ts'
import { SeparateClusterGuard } from './formation/separate-cluster.ts'
import { isBlank } from './identity-file.ts'
import type { IdentityStore } from './identity-store.ts'
import type { OwnMembership } from './own-membership.ts'
import type { ApplicationCore } from './start-order.ts'

const AWAITS_PEER =
  'this node has formed a cluster without its configured peers, and accepts clients once one has joined. ' +
  'To run it alone, set cluster_formation.target_cluster_size_hint = 1'

export interface DiscoveryDependencies {
  readonly config: Pick<Config, 'formation' | 'formationRefusal' | 'nodeName' | 'site'>
  readonly identity: IdentityStore
  readonly membership: OwnMembership
  readonly runner: Pick<ApplicationRunner<ApplicationCore, { stop(): Promise<void> }>, 'state' | 'service' | 'restart'>
  /** Never rejects. */
  readonly probePeer: (peer: NodeName) => Promise<PeerState>
  readonly discoverPeers: (config: FormationConfig, self: NodeName) => ReturnType<FormationHost['discover']>
  /** Whether the stopped application is known to have only what its first start created. */
  readonly isEmpty: () => Promise<boolean>
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}

export class NodeDiscovery {
  readonly callers = new FormationCallers()
  readonly #dependencies: DiscoveryDependencies
  /** Undefined without peer discovery. */
  readonly #configured: { readonly host: Omit<FormationHost, 'join'>; readonly guard: SeparateClusterGuard } | undefined

  constructor(dependencies: DiscoveryDependencies) {
    this.#dependencies = dependencies
    const { config, identity, probePeer: probe, discoverPeers, clock, timers, log } = dependencies
    const { formation, nodeName: self, site } = config
    if (formation === undefined) return

    const discover = () => discoverPeers(formation, self)
    const takeCallers = () => this.callers.take()
    const host = {
      self,
      site,
      config: formation,
      log: log.scope('formation'),
      clock,
      timers,
      discover,
      probe,
      takeCallers,
    }
    const guard = new SeparateClusterGuard({
      ...host,
      own: () => ({ ...this.storedMembership, id: identity.now.id, name: self }),
      missingPeers: () => this.#missingPeers(formation),
      resetIfEmpty: () => this.#resetIfEmpty(),
    })
    this.#configured = { host, guard }
  }

  get storedMembership(): StoredMembership {
    const { contacts, formedAtMs } = this.#dependencies.identity.now
    return { contacts: contacts.map(({ id, name }) => ({ id, name })), ...(formedAtMs !== undefined && { formedAtMs }) }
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
      if (broker.connectionRefusal !== AWAITS_PEER || members.every(({ id }) => id === identity.now.id)) return
      log.info('a peer has joined the cluster: clients are accepted')
      broker.refuseConnections(undefined)
    })
  }

  /** The first step of each start of the application. */
  async prepare(state: Booting): Promise<Result<void, StartRefusal>> {
    if (this.#configured === undefined) return this.#checkStandalone()
    const { identity, membership, runner } = this.#dependencies
    const { host, guard } = this.#configured
    const { signal } = state.stopAsked
    const onWait = (waitsFor: string): void => {
      state.waitsFor = waitsFor
    }

    const [peer, ...others] = identity.now.contacts
    if (peer !== undefined && others.length === 0) await guard.awaitOnlyPeer(withPort(peer), onWait, signal)
    await guard.awaitClearance(onWait, signal)
    if (signal.aborted) return fail({ kind: 'stopped' })
    const formed = await membership.form(host.config.nodeType, async (join) => {
      const outcome = await formCluster({ ...host, onWait, join }, signal)
      return outcome.ok ? ok({ ...outcome.value, formedAtMs: host.clock.wallMs() }) : outcome
    })
    if (!formed.ok) return formed
    state.waitsFor = undefined

    const isCurrent = (): boolean =>
      !signal.aborted && 'stopAsked' in runner.state && runner.state.stopAsked === state.stopAsked
    void guard.watch(isCurrent, () => runner.restart(), signal)
    return formed
  }

  async #resetIfEmpty(): Promise<boolean> {
    const { isEmpty, membership } = this.#dependencies
    return (await isEmpty()) && (await membership.reset()).ok
  }

  /** A node that already has data keeps working, as it did in earlier releases. */
  #checkStandalone(): Result<void, StartRefusal> {
    const { config, identity, log } = this.#dependencies
    const { formationRefusal: reason } = config
    if (reason === undefined) return ok(undefined)
    if (isBlank(identity.now)) return fail({ kind: 'bootFailed', text: reason })
    log.warn('peer discovery does not work: this node would not start without its data', { reason })
    return ok(undefined)
  }

  /** A seed node that lists only itself must find its cluster even after it has been forgotten. */
  #missingPeers({ nodes, founder }: FormationConfig): readonly NodeName[] {
    const { identity, runner } = this.#dependencies
    const { contacts, name: self, formedAtMs } = identity.now
    if (formedAtMs !== undefined) return [] // A provisional cluster probes its whole list anyway.

    const members = [self, ...contacts.map(({ name }) => name)]
    const founders = nodes.filter((name) => founder === undefined || withoutPort(name) === founder)
    const unreachable = contacts.filter(({ id }) => runner.service?.reachable(id) === false)
    return [...unreachable.map(withPort), ...founders.filter((name) => !members.includes(withoutPort(name)))]
  }
}

function withPort({ name, clusterPort }: Peer): NodeName {
  return `${name}:${clusterPort}` as NodeName // As valid as `name`.
}
