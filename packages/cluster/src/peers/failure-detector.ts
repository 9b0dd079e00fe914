/**
 * Decides which peers are suspected, from inputs and a given time. The caller sends heartbeats and sets timers.
 *
 * SUPERVISED-1 In a cluster of one node group, no node could take over from a stalled process, and the supervisor ends
 * the group if one stays frozen (NODE-GROUP-6). A peer that misses its heartbeats while its stream is open is then only
 * stalled: it stays up, its lanes stay open, and requests to it wait. Leases end as in any cluster.
 * SUPERVISED-2 With any other peer, or once the stream has closed, the time since the last heartbeat counts in full.
 */
import { assertNever, type NodeId } from '@warren/kernel'

export type PeerInput =
  | { readonly kind: 'heartbeat'; readonly from: NodeId; readonly incarnation: number }
  /** Heartbeats are expected from this peer from now on. */
  | { readonly kind: 'watch'; readonly node: NodeId }
  | { readonly kind: 'forget'; readonly node: NodeId }
  /** The outgoing stream to the peer has opened. */
  | { readonly kind: 'connected'; readonly node: NodeId }
  /** The outgoing stream to the peer has ended. */
  | { readonly kind: 'closed'; readonly node: NodeId }
  /** A connection to the peer was refused. */
  | { readonly kind: 'refused'; readonly node: NodeId }
  /** The peer's heartbeats no longer count. */
  | { readonly kind: 'diverged'; readonly node: NodeId }
  | { readonly kind: 'tick' }

type PeerEffect =
  | { readonly kind: 'peerUp'; readonly node: NodeId; readonly incarnation: number }
  | { readonly kind: 'peerSuspected' | 'peerStalled'; readonly node: NodeId; readonly silentMs: number }
  | { readonly kind: 'peerContinued'; readonly node: NodeId }

type Peer = {
  incarnation: number
  lastHeartbeatMs: number
  /** The time since the last heartbeat that this node has spent in short stalls. */
  excusedMs: number
  state: 'unheard' | 'up' | 'stalled' | 'suspected'
  closed: boolean
  isGone: boolean
  isRefusing: boolean
}

export class FailureDetector {
  /** The timeout for a peer, or without one the shortest timeout. */
  readonly #timeoutMs: (node?: NodeId) => number
  /** A longer time between two ticks is a stall of this node. */
  readonly #tickGapMsMax: number
  readonly #isOneGroup: () => boolean
  readonly #peers = new Map<NodeId, Peer>()
  #tickAtMs: number | undefined = undefined

  constructor(options: { timeoutMs: (node?: NodeId) => number; tickMs?: number; isOneGroup?: () => boolean }) {
    this.#isOneGroup = options.isOneGroup ?? (() => false)
    this.#tickGapMsMax = 2 * (options.tickMs ?? options.timeoutMs())
    this.#timeoutMs = options.timeoutMs
  }

  step(input: PeerInput, nowMs: number): readonly PeerEffect[] {
    switch (input.kind) {
      case 'heartbeat':
        return this.#recordHeartbeat(input.from, input.incarnation, nowMs)
      case 'tick':
        return this.#suspectUnreachable(nowMs)
      case 'watch':
        if (!this.#peers.has(input.node)) {
          this.#peers.set(input.node, {
            incarnation: 0,
            lastHeartbeatMs: nowMs,
            excusedMs: 0,
            state: 'unheard',
            closed: false,
            isGone: false,
            isRefusing: false,
          })
        }
        return []
      case 'forget':
        this.#peers.delete(input.node)
        return []
      case 'connected':
      case 'closed': {
        const peer = this.#peers.get(input.node)
        if (peer === undefined) return []
        peer.closed = input.kind === 'closed'
        peer.isRefusing = false
        return []
      }
      case 'refused':
        return this.#refused(input.node, nowMs)
      case 'diverged':
        return this.#diverged(input.node, nowMs)
      default:
        return assertNever(input)
    }
  }

  isUp(node: NodeId): boolean {
    const state = this.#peers.get(node)?.state
    return state === 'up' || state === 'stalled'
  }

  /** SUPERVISED-1. Whether missed heartbeats are no reason to give up on the peer. */
  isSupervised(node: NodeId): boolean {
    return this.isUp(node) && this.#peers.get(node)?.closed === false && this.#isOneGroup()
  }

  /** Whether a supervised peer has missed the heartbeats after which any other would be suspected. */
  isStalled(node: NodeId): boolean {
    return this.#peers.get(node)?.state === 'stalled'
  }

  /** Whether the peer has missed its heartbeats or exited. A new peer is neither up nor suspected at first. */
  isSuspected(node: NodeId): boolean {
    return this.#peers.get(node)?.state === 'suspected'
  }

  /**
   * Whether incarnation `as` of the peer is known to have exited, because its port refused a connection. A later
   * incarnation may be running without having reached this node yet.
   */
  isGone(node: NodeId, as: number): boolean {
    const peer = this.#peers.get(node)
    return peer?.state === 'suspected' && peer.isGone && peer.incarnation >= as
  }

  /**
   * Whether the peer's port has refused a connection since the last contact. Unlike `isGone`, this includes a peer that
   * was suspected first. That is weaker evidence of an exit, because a partition may have come before it.
   */
  isRefusing(node: NodeId): boolean {
    return this.#peers.get(node)?.isRefusing === true
  }

  /** Whether the peer's first heartbeat may be in transit: it is not overdue, and no connection was refused. */
  awaitsFirstHeartbeat(node: NodeId): boolean {
    const peer = this.#peers.get(node)
    return peer?.state === 'unheard' && !peer.isRefusing
  }

  hasHeartbeatSince(node: NodeId, sinceMs: number): boolean {
    return (this.#peers.get(node)?.lastHeartbeatMs ?? Number.NEGATIVE_INFINITY) >= sinceMs
  }

  /** The newest incarnation from which a heartbeat was received, or 0. */
  incarnation(node: NodeId): number {
    return this.#peers.get(node)?.incarnation ?? 0
  }

  #recordHeartbeat(node: NodeId, incarnation: number, nowMs: number): readonly PeerEffect[] {
    const peer = this.#peers.get(node)
    if (peer === undefined) return [] // The sender is not a known peer.
    // A message delayed from before the peer's restart must not vouch for the new process.
    if (incarnation < peer.incarnation) return []
    const isNews = !this.isUp(node) || incarnation > peer.incarnation
    const wasStalled = peer.state === 'stalled'
    peer.incarnation = incarnation
    peer.lastHeartbeatMs = nowMs
    peer.excusedMs = 0
    peer.state = 'up'
    peer.isGone = false
    peer.isRefusing = false
    if (isNews) return [{ kind: 'peerUp', node, incarnation }]
    return wasStalled ? [{ kind: 'peerContinued', node }] : []
  }

  /** A closed stream followed by a refused connection means that the process has exited, so no timeout is needed. */
  #refused(node: NodeId, nowMs: number): readonly PeerEffect[] {
    const peer = this.#peers.get(node)
    if (peer === undefined) return []
    peer.isRefusing = true
    if (!peer.closed || peer.state === 'suspected') return []
    peer.state = 'suspected'
    peer.isGone = true
    return [{ kind: 'peerSuspected', node, silentMs: nowMs - peer.lastHeartbeatMs }]
  }

  #diverged(node: NodeId, nowMs: number): readonly PeerEffect[] {
    const peer = this.#peers.get(node)
    if (peer === undefined || !this.isUp(node)) return []
    peer.state = 'suspected'
    return [{ kind: 'peerSuspected', node, silentMs: nowMs - peer.lastHeartbeatMs }]
  }

  #suspectUnreachable(nowMs: number): readonly PeerEffect[] {
    // Time during which this process was suspended or blocked does not count against the peers: their heartbeats are
    // waiting in the sockets.
    const sleptMs = this.#tickAtMs === undefined ? 0 : nowMs - this.#tickAtMs
    this.#tickAtMs = nowMs
    if (sleptMs > this.#timeoutMs() / 2) {
      for (const peer of this.#peers.values()) peer.lastHeartbeatMs = Math.min(nowMs, peer.lastHeartbeatMs + sleptMs)
      return []
    }

    // Shorter stalls add up, and the command that causes them usually stalls the peers too. They at most double the
    // timeout, so that an overloaded node still detects a failure.
    const stalledMs = Math.max(0, sleptMs - this.#tickGapMsMax)
    const effects: PeerEffect[] = []
    for (const [node, peer] of this.#peers) {
      const silentMs = nowMs - peer.lastHeartbeatMs
      const timeoutMs = this.#timeoutMs(node)
      peer.excusedMs = Math.min(timeoutMs, peer.excusedMs + stalledMs)
      if (peer.state === 'suspected' || silentMs <= timeoutMs + peer.excusedMs) continue
      const state = this.isSupervised(node) ? 'stalled' : 'suspected'
      if (state === peer.state) continue
      peer.state = state
      effects.push({ kind: state === 'stalled' ? 'peerStalled' : 'peerSuspected', node, silentMs })
    }
    return effects
  }
}
