/** Peer discovery in the life of a node: it forms or joins a cluster, and keeps the node from being a second one. */
import type { Config, FormationConfig } from '@warren/config'
import { fail, type Log, type NodeName, ok, type Result, withoutPort } from '@warren/kernel'
import type { StartRefusal, StoredMembership } from '@warren/operations'
import { type FormationHost, formCluster } from './formation/form-cluster.ts'
import { FormationCallers } from './formation/formation-callers.ts'
import type { PeerState } from './formation/formation-rules.ts'
import { discoverPeers } from '../membership/peer-discovery.ts'
import { SeparateClusterGuard } from './formation/separate-cluster.ts'
import type { ApplicationRunner, Booting } from './application-runner.ts'
import { isBlank } from './identity-file.ts'
import type { IdentityStore } from './identity-store.ts'
import type { OwnMembership } from './own-membership.ts'
import type { ApplicationCore } from './start-order.ts'

interface DiscoveryDependencies {
  readonly config: Config
  readonly identity: IdentityStore
  readonly membership: OwnMembership
  readonly runner: Pick<ApplicationRunner<ApplicationCore, { stop(): Promise<void> }>, 'state' | 'service' | 'restart'>
  /** Never rejects. */
  readonly probePeer: (peer: NodeName) => Promise<PeerState>
  readonly log: Log
}

export class NodeDiscovery {
  readonly callers = new FormationCallers()
  readonly #dependencies: DiscoveryDependencies
  /** Undefined without peer discovery. */
  readonly #configured: { readonly host: Omit<FormationHost, 'join'>; readonly guard: SeparateClusterGuard } | undefined

  constructor(dependencies: DiscoveryDependencies) {
    this.#dependencies = dependencies
    const { config, identity, probePeer: probe, log } = dependencies
    const { formation, nodeName: self, site } = config
    if (formation === undefined) return

    const discover = () => discoverPeers(formation, self)
    const takeCallers = () => this.callers.take()
    const host = { self, site, config: formation, log: log.scope('formation'), discover, probe, takeCallers }
    const guard = new SeparateClusterGuard({
      ...host,
      own: () => ({ ...this.storedMembership, id: identity.now.id, name: self }),
      missingPeers: () => this.#missingPeers(formation),
    })
    this.#configured = { host, guard }
  }

  get storedMembership(): StoredMembership {
    const { contacts, formedAtMs } = this.#dependencies.identity.now
    return { contacts: contacts.map(({ id, name }) => ({ id, name })), ...(formedAtMs !== undefined && { formedAtMs }) }
  }

  /** The first step of each start of the application. */
  async prepare(state: Booting): Promise<Result<void, StartRefusal>> {
    if (this.#configured === undefined) return this.#checkStandalone()
    const { membership, runner } = this.#dependencies
    const { host, guard } = this.#configured
    const { signal } = state.stopAsked
    const onWait = (waitsFor: string): void => {
      state.waitsFor = waitsFor
    }

    await guard.awaitClearance(onWait, signal)
    if (signal.aborted) return fail({ kind: 'stopped' })
    const formed = await membership.form(host.config.nodeType, async (join) => {
      const outcome = await formCluster({ ...host, onWait, join }, signal)
      return outcome.ok ? ok({ ...outcome.value, formedAtMs: Date.now() }) : outcome
    })
    if (!formed.ok) return formed
    state.waitsFor = undefined

    const isCurrent = (): boolean =>
      !signal.aborted && 'stopAsked' in runner.state && runner.state.stopAsked === state.stopAsked
    void guard.watch(isCurrent, () => runner.restart())
    return formed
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
    return [
      ...unreachable.map(({ name, clusterPort }) => `${name}:${clusterPort}` as NodeName), // As valid as `name`.
      ...founders.filter((name) => !members.includes(withoutPort(name))),
    ]
  }
}
