/** Control lanes between nodes of one test: in order; nodes can be closed, links can be cut both or one way. */

import type { ManualTime } from '@warren/fakes'
import { fail, type NodeId, ok, type Result } from '@warren/kernel'
import type {
  Answer,
  AskError,
  ControlLanes,
  ControlListener,
  ControlMessage,
  Peer,
  PeerAddress,
  PeerIdentity,
} from '../src/index.ts'

const REDIAL_MS = 100
const KEEPALIVE_MS = 2000

export class MemoryNetwork {
  readonly time: ManualTime
  readonly #lanes = new Map<number, MemoryLanes>()
  readonly #cut = new Set<string>()
  readonly #refusing = new Set<string>()
  /** One way. */
  latencyMs = 1
  /** Drops a message when it answers true; for losing just one. */
  loses: (from: NodeId, to: NodeId, message: ControlMessage) => boolean = () => false

  constructor(time: ManualTime) {
    this.time = time
  }

  open(identity: PeerIdentity, port: number): MemoryLanes {
    const lanes = new MemoryLanes(this, identity, port)
    this.#lanes.set(port, lanes)
    return lanes
  }

  /** The process is gone: its sockets are closed at once. */
  close(lanes: MemoryLanes): void {
    if (this.#lanes.get(lanes.port) === lanes) this.#lanes.delete(lanes.port)
    lanes.announceEnd()
    lanes.closed()
    for (const other of this.#lanes.values()) other.peerClosed(lanes.identity.id)
  }

  all(): Iterable<MemoryLanes> {
    return this.#lanes.values()
  }

  at(address: PeerAddress): MemoryLanes | undefined {
    return this.#lanes.get(address.clusterPort)
  }

  cut(from: NodeId, to: NodeId): void {
    this.#cut.add(`${from} ${to}`)
  }

  isolate(node: NodeId): void {
    for (const lanes of this.#lanes.values()) {
      this.cut(node, lanes.identity.id)
      this.cut(lanes.identity.id, node)
    }
  }

  /** Resets the connection that `from` has dialled, and refuses new ones until `heal`. */
  refuse(from: NodeId, to: NodeId): void {
    this.#refusing.add(`${from} ${to}`)
    for (const lanes of this.#lanes.values()) if (lanes.identity.id === from) lanes.peerClosed(to)
  }

  refuses(from: NodeId, to: NodeId): boolean {
    return this.#refusing.has(`${from} ${to}`)
  }

  heal(): void {
    this.#cut.clear()
    this.#refusing.clear()
  }

  passes(from: NodeId, to: NodeId): boolean {
    return !this.#cut.has(`${from} ${to}`)
  }
}

export class MemoryLanes implements ControlLanes {
  listener: ControlListener | undefined
  identity: PeerIdentity
  readonly port: number
  readonly #network: MemoryNetwork
  readonly #peers = new Map<NodeId, Peer>()
  readonly #open = new Set<NodeId>()
  #watched: readonly NodeId[] = []
  #isClosed = false

  constructor(network: MemoryNetwork, identity: PeerIdentity, port: number) {
    this.#network = network
    this.identity = identity
    this.port = port
  }

  send(peer: NodeId, message: ControlMessage): void {
    const { time, latencyMs } = this.#network
    const from = this.identity.id
    const to = this.#peers.get(peer)
    if (to === undefined || !this.#open.has(peer) || this.#network.loses(from, peer, message)) return
    time.after(latencyMs, () => {
      const target = this.#network.at(to)
      if (this.#isClosed || target?.identity.id !== peer || !this.#network.passes(from, peer)) return
      target.listener?.onMessage(from, message)
    })
  }

  setPeers(peers: readonly Peer[]): void {
    const wanted = new Map(peers.map((peer) => [peer.id, peer]))
    for (const id of [...this.#peers.keys()]) {
      if (wanted.has(id)) continue
      this.#peers.delete(id)
      this.#open.delete(id)
    }
    for (const [id, peer] of wanted) {
      const isNew = !this.#peers.has(id)
      this.#peers.set(id, peer)
      if (isNew) this.#dial(id)
    }
  }

  ask(
    address: PeerAddress,
    question: { readonly name: string; readonly payload: Uint8Array; readonly timeoutMs: number },
    done: (answer: Result<Answer, AskError>) => void,
  ): void {
    const { time, latencyMs } = this.#network
    let isOver = false
    const finish = (answer: Result<Answer, AskError>) => {
      if (isOver) return
      isOver = true
      time.after(latencyMs, () => done(answer))
    }
    time.after(question.timeoutMs, () => finish(fail({ kind: 'timeout' })))
    time.after(latencyMs, () => {
      const target = this.#network.at(address)
      if (target === undefined) return finish(fail({ kind: 'unreachable', text: 'refused' }))
      if (!this.#network.passes(this.identity.id, target.identity.id)) return
      if (target.listener === undefined) return finish(fail({ kind: 'notRunning', text: '' }))
      target.listener.onAsk(this.identity, question.name, question.payload, (response) => {
        const from = target.identity
        finish(response.ok ? ok({ from, payload: response.value }) : fail({ kind: 'refused', text: response.error }))
      })
    })
  }

  watchExits(peers: readonly NodeId[]): void {
    this.#watched = peers
  }

  isWatching(peer: NodeId): boolean {
    return this.#watched.includes(peer) && this.#open.has(peer)
  }

  /** Ends the idle connections of the nodes that watch this one. Neither a cut nor a firewall lets that through. */
  announceEnd(): void {
    const { id, incarnation } = this.identity
    for (const other of this.#network.all()) {
      const isWatching =
        other.#watched.includes(id) && other.#open.has(id) && !this.#network.refuses(other.identity.id, id)
      if (isWatching && this.#network.passes(id, other.identity.id))
        other.listener?.onExitWatch?.(id, incarnation, 'ended')
    }
  }

  closed(): void {
    this.#isClosed = true
    this.listener = undefined
    this.#peers.clear()
    this.#open.clear()
  }

  peerClosed(peer: NodeId): void {
    if (!this.#open.delete(peer)) return
    this.listener?.onDisconnected(peer, 'closed')
    this.#network.time.after(this.#network.latencyMs, () => this.#dial(peer))
  }

  #dial(id: NodeId): void {
    const { time, latencyMs } = this.#network
    time.after(latencyMs, () => {
      const peer = this.#peers.get(id)
      if (peer === undefined || this.#isClosed || this.#open.has(id)) return
      const target = this.#network.at(peer)
      if (!this.#network.passes(this.identity.id, id)) {
        this.listener?.onDisconnected(id, 'unreachable')
      } else if (target === undefined || target.listener === undefined) {
        this.listener?.onDisconnected(id, 'refused')
      } else if (this.#network.refuses(this.identity.id, id)) {
        this.listener?.onDisconnected(id, target.#open.has(this.identity.id) ? 'unreachable' : 'refused')
      } else if (target.identity.id === id) {
        this.#open.add(id)
        this.listener?.onConnected(id)
        this.#watch(id)
        return
      } else {
        this.listener?.onDisconnected(id, 'rejected')
      }
      time.after(REDIAL_MS, () => this.#dial(id))
    })
  }

  /** Keepalive: a link that has been cut for long is found out. */
  #watch(id: NodeId): void {
    this.#network.time.after(KEEPALIVE_MS, () => {
      if (!this.#open.has(id) || this.#isClosed) return
      if (this.#network.passes(this.identity.id, id) && this.#network.passes(id, this.identity.id)) this.#watch(id)
      else this.peerClosed(id)
    })
  }
}
