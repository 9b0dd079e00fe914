/**
 * Keeps a node with peer discovery from serving as a second cluster. A blank first node whose peers are down cannot tell
 * a new deployment from the loss of its disk, and forms a cluster (FORMATION-3). That cluster is provisional until
 * another node joins it.
 *
 * SEPARATE-1 A provisional cluster gives way to a peer's cluster that has a member of this node's name, or that is
 * running and is larger or older. Only one of two clusters gives way, so they never stop each other.
 * SEPARATE-2 A node that has given way serves no client and keeps its data. It resumes only if those peers report that
 * their cluster is gone, and not when they become unreachable.
 * SEPARATE-3 A member probes the members that it cannot reach, and the listed nodes that are not members. A probed node
 * asks its callers, so it also finds a former cluster whose members it does not list.
 * SEPARATE-4 A node that has given way, and has no data of its own, resets itself and joins the other cluster.
 * The definitions from its configuration are not its own data.
 * SEPARATE-5 One node of a pair does not start before its peer's provisional cluster has given way. That cluster would deny
 * its membership, and no third node could confirm it.
 * SEPARATE-6 Without peer discovery, a member probes only the node that it has joined, which has no script to join again.
 * If that node's process has started without data, it gives way to a cluster that has a member of its name.
 * SEPARATE-7 Several blank nodes can form a cluster too. Each gives way to an older cluster that has another member of its
 * name: in its first week, even if that cluster has no majority. A node whose name has ever been a member's does not count,
 * so that an outdated disk never stops its own cluster.
 * SEPARATE-8 A start that such a second cluster refuses is repeated, because the node may have the only copy of the data.
 */
import { type NodeId, type NodeName, withoutPort } from '@warren/kernel'
import type { StoredMembership } from '@warren/operations'
import { type FormationHost, probeAll, WaitingLog } from './form-cluster.ts'
import { isSecondCluster, mustStop, type PeerState } from './formation-rules.ts'
import { retryDelay } from './retry-delay.ts'

type OwnCluster = StoredMembership & { readonly id: NodeId; readonly name: NodeName; readonly hasDiscovery?: boolean }

interface GuardHost extends Pick<FormationHost, 'log' | 'clock' | 'timers' | 'discover' | 'probe' | 'takeCallers'> {
  own(): OwnCluster
  /** The nodes that a member probes (SEPARATE-3), possibly with ports. */
  missingPeers(): readonly NodeName[]
  /** SEPARATE-4. Resolves with false if the node has data, or if that is unknown. */
  resetIfEmpty(rivals: readonly NodeName[]): Promise<boolean>
}

const ROUND_MS = 1_000
/** A single node may list peers that never exist, so the list is probed less often than the callers. */
const ROUNDS_PER_DISCOVERY = 5

function adviceFor({ contacts }: OwnCluster): string {
  const reset = contacts.length === 0 ? 'reset' : 'force_reset'
  return (
    `To join that cluster, which deletes this node's data, run stop_app, ${reset} and start_app. ` +
    'To keep this cluster instead, first run stop_app on all of the named peers. ' +
    'Then run force_reset and start_app on each of them, which deletes their data. ' +
    'To use the data of both first, restart this process, without cluster_formation settings if it has any'
  )
}

function outdatedAdvice(peer: NodeName): string {
  return (
    `an operator: ${peer} has been in a newer cluster for more than a week. ` +
    "To join that cluster, which deletes this node's data, run stop_app, force_reset and start_app. " +
    'To keep this cluster instead, run stop_app on all nodes of the newer one, and then force_reset and start_app, ' +
    'which deletes their data'
  )
}

function hasJoined(peer: PeerState, own: OwnCluster): boolean {
  const listed = peer.kind === 'member' ? peer.membership?.contacts.find(({ id }) => id === own.id) : undefined
  // Standalone nodes from one machine image have the same id.
  return listed !== undefined && (own.contacts.length > 0 || listed.name === own.name)
}

function isProvisional(own: OwnCluster): own is OwnCluster & { readonly formedAtMs: number } {
  return own.formedAtMs !== undefined && own.contacts.length === 0
}

function runsProvisionalCluster(peer: PeerState): boolean {
  return (
    peer.kind === 'member' && peer.isRunning && peer.hasDiscovery === true && peer.membership?.formedAtMs !== undefined
  )
}

/** Only one of two clusters gives way, so they never stop each other. */
export function givesWay(own: OwnCluster, peerName: NodeName, peer: PeerState): boolean {
  if (peer.kind !== 'member' || peer.membership === undefined) return false
  const { contacts, formedAtMs = 0 } = peer.membership
  if (hasJoined(peer, own)) return false
  if (!isProvisional(own)) return mustStop(own, { ...peer.membership, name: peerName, isRunning: peer.isRunning })
  if (contacts.some(({ name }) => name === own.name)) return true
  if (!peer.isRunning || own.hasDiscovery === false) return false
  if (contacts.length > 0) return true
  // A node without peer discovery runs alone until a script tells it to join.
  if (peer.hasDiscovery !== true) return false
  return formedAtMs === own.formedAtMs ? peerName < own.name : formedAtMs < own.formedAtMs
}

export class SeparateClusterGuard {
  readonly #host: GuardHost
  readonly #roundMs: number
  /** The peers to which this node has given way, as they were probed. */
  readonly #rivals = new Set<NodeName>()
  /** The identity that has given way to them. A reset gives the node another. */
  #yieldingId: NodeId | undefined = undefined

  constructor(host: GuardHost, roundMs = ROUND_MS) {
    this.#host = host
    this.#roundMs = roundMs
  }

  /** Before a start: resolves when this node is not known to be a second cluster, or when `signal` is aborted. */
  async awaitClearance(onWait: (waitsFor: string) => void, signal: AbortSignal): Promise<void> {
    const waiting = new WaitingLog({ ...this.#host, onWait })
    for (let round = 1; !signal.aborted && (await this.#isSeparate(true)); round += 1) {
      if (round === 1 && (await this.#host.resetIfEmpty([...this.#rivals]))) continue
      const advice = adviceFor(this.#host.own())
      waiting.say(`an operator: this node is not in the cluster of ${[...this.#rivals].join(', ')}. ${advice}`, [])
      await retryDelay(this.#host.timers, this.#roundMs, signal)
    }
  }

  /** SEPARATE-5. The probes make `peer` give way. */
  async awaitOnlyPeer(peer: NodeName, onWait: (waitsFor: string) => void, signal: AbortSignal): Promise<void> {
    const waiting = new WaitingLog({ ...this.#host, onWait })
    while (!signal.aborted && runsProvisionalCluster(await this.#host.probe(peer))) {
      waiting.say(`${peer}, which has lost its data, to stop its own cluster`, [])
      await retryDelay(this.#host.timers, this.#roundMs, signal)
    }
  }

  /** SEPARATE-8. Resolves with false if `peer` may speak for this node's cluster. The probes make it give way. */
  async outlastSecondCluster(
    peer: NodeName,
    onWait: (waitsFor: string) => void,
    signal: AbortSignal,
  ): Promise<boolean> {
    const host = this.#host
    const isSecond = (state: PeerState): state is Extract<PeerState, { kind: 'member' }> =>
      state.kind === 'member' &&
      state.hasDiscovery === true &&
      state.membership !== undefined &&
      isSecondCluster({ ...state.membership, name: withoutPort(peer) }, host.own())

    let state = await host.probe(peer)
    if (state.kind !== 'blank' && !isSecond(state)) return false // A blank peer has already given way.
    const waiting = new WaitingLog({ ...host, onWait })
    do {
      const stays = state.kind === 'member' && state.membership?.isEstablished === true
      waiting.say(stays ? outdatedAdvice(peer) : `${peer}, which has lost its data, to stop its own cluster`, [])
      await retryDelay(host.timers, this.#roundMs, signal)
      state = await host.probe(peer)
    } while (!signal.aborted && isSecond(state) && state.isRunning)
    return !signal.aborted
  }

  /** Runs beside the application while `isCurrent`, and calls `onSeparate` at most once. */
  async watch(isCurrent: () => boolean, onSeparate: () => void, signal: AbortSignal): Promise<void> {
    const host = this.#host
    for (let round = 1; ; round += 1) {
      await retryDelay(host.timers, this.#roundMs, signal)
      if (!isCurrent()) return
      await probeAll(host, host.missingPeers())
      if (await this.#isSeparate(this.isProvisional && round % ROUNDS_PER_DISCOVERY === 0)) break
    }
    if (!isCurrent()) return
    host.log.error('configured peers belong to another cluster: this node stops serving', { peers: [...this.#rivals] })
    onSeparate()
  }

  get isProvisional(): boolean {
    return isProvisional(this.#host.own())
  }

  async #isSeparate(usesDiscovery: boolean): Promise<boolean> {
    const host = this.#host
    const { id, founding } = host.own()
    const isAlone = isProvisional(host.own())
    if (!isAlone && founding === undefined) {
      this.#rivals.clear()
      return false
    }

    // Members are not probed, so no response could remove one from the rivals.
    const hasBeenMember = (name: NodeName): boolean => !isAlone && founding?.members.includes(name) === true
    for (const rival of this.#rivals)
      if (id !== this.#yieldingId || hasBeenMember(withoutPort(rival))) this.#rivals.delete(rival)
    this.#yieldingId = id

    const listed = usesDiscovery ? await host.discover() : undefined
    const names = [...host.takeCallers(), ...(listed?.ok ? listed.value.nodes : []), ...this.#rivals]
    const byName = new Map(names.map((name) => [withoutPort(name), name]))
    byName.delete(host.own().name)
    for (const name of byName.keys()) if (hasBeenMember(name)) byName.delete(name)

    for (const [name, peer] of await probeAll(host, [...byName.values()])) {
      const probed = byName.get(name) ?? name
      if (givesWay(host.own(), name, peer)) this.#rivals.add(probed)
      else if (
        peer.kind === 'blank' ||
        hasJoined(peer, host.own()) ||
        (isAlone && peer.kind === 'member' && peer.isRunning)
      )
        this.#rivals.delete(probed) // Only a peer's report ends the rivalry, and not its silence.
    }
    return this.#rivals.size > 0
  }
}
