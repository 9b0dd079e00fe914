/**
 * The data lanes of a standby member. A lane is up only once a heartbeat of its peer has been accepted, and so the two
 * logs have been compared (DIVERGENCE-3). A primary node needs no such check, because it starts only under a leader.
 */
import type { NodeId } from '@warren/kernel'
import type { DataLaneListener, DataLanes } from '../interfaces/lane.ts'
import type { PeerWatch } from '../peers/peer-watch.ts'

type ComparedPeers = Pick<PeerWatch, 'peers' | 'vitals' | 'mismatch' | 'onReachable'>

export class ComparedLanes implements DataLanes {
  readonly #lanes: DataLanes
  readonly #peers: ComparedPeers
  /** The peers whose lanes the listener has been told are up. */
  readonly #admitted = new Set<NodeId>()
  #listener: DataLaneListener | undefined = undefined

  constructor(lanes: DataLanes, peers: ComparedPeers) {
    this.#lanes = lanes
    this.#peers = peers
    peers.onReachable((peer) => this.#update(peer))
  }

  get listener(): DataLaneListener | undefined {
    return this.#listener
  }

  set listener(listener: DataLaneListener | undefined) {
    this.#listener = listener
    this.#lanes.listener = listener && {
      onUp: (peer) => this.#open(peer),
      onDown: (peer) => this.#close(peer),
      onBatch: (peer, batch) => {
        if (this.#admitted.has(peer)) listener.onBatch(peer, batch)
      },
      onWritable: (peer) => listener.onWritable(peer),
      onSent: (batch) => listener.onSent?.(batch),
    }
    for (const { id } of this.#peers.peers()) this.#update(id)
  }

  send(peer: NodeId, batch: Uint8Array): boolean {
    return this.#lanes.send(peer, batch)
  }

  holdWindow(peer: NodeId, isHeld: boolean): void {
    this.#lanes.holdWindow?.(peer, isHeld)
  }

  isUp(peer: NodeId): boolean {
    return this.#admitted.has(peer)
  }

  #update(peer: NodeId): void {
    if (this.#peers.mismatch(peer) === 'diverged') this.#close(peer)
    else if (!this.#admitted.has(peer) && this.#lanes.isUp(peer)) this.#open(peer)
  }

  #open(peer: NodeId): void {
    if (this.#listener === undefined || this.#peers.vitals(peer) === undefined) return
    this.#admitted.add(peer)
    this.#listener.onUp(peer)
  }

  #close(peer: NodeId): void {
    if (this.#admitted.delete(peer)) this.#listener?.onDown(peer)
  }
}
