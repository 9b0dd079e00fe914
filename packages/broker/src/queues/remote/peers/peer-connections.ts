/** The connections to all peers, by node. Receives the events of the data lanes. */
import type { DataLaneListener, DataLanes } from '@warren/cluster'
import type { Lineage, NodeId, QueueUid } from '@warren/kernel'
import type { MetadataEvent, QueueRecord } from '@warren/model'
import { LogBacklog, type LogBacklogOptions } from './log-backlog.ts'
import { PeerConnection, type PeerConnectionOptions } from './peer-connection.ts'

type PeerConnectionsOptions = Omit<PeerConnectionOptions, 'peer' | 'logBacklog'> & LogBacklogOptions

export class PeerConnections implements DataLaneListener {
  readonly logBacklog: LogBacklog
  readonly #options: PeerConnectionsOptions
  readonly #lanes: DataLanes
  readonly #peers = new Map<NodeId, PeerConnection>()
  /** The lineage at the last `metadataAdvanced`. */
  #lineage: Lineage
  #isClosing = false

  constructor(options: PeerConnectionsOptions) {
    this.#options = options
    this.logBacklog = new LogBacklog(options)
    this.#lanes = options.lanes
    this.#lineage = options.lineage()
  }

  /** Starts listening to the lanes. Some of `peers` may be connected already. */
  open(peers: Iterable<NodeId>): void {
    this.#lanes.listener = this
    for (const peer of peers) if (this.#lanes.isUp(peer)) this.onUp(peer)
  }

  /** Finds or creates the connection to a peer, whether or not its session is open. */
  get(peer: NodeId): PeerConnection {
    let connection = this.#peers.get(peer)
    if (connection === undefined) {
      connection = new PeerConnection({ ...this.#options, peer, logBacklog: this.logBacklog })
      this.#peers.set(peer, connection)
    }
    return connection
  }

  /** The connection to a peer, if its session is open. */
  openLane(peer: NodeId): PeerConnection | undefined {
    const connection = this.#peers.get(peer)
    return connection?.lane.isOpen === true ? connection : undefined
  }

  all(): Iterable<PeerConnection> {
    return this.#peers.values()
  }

  logSynced(): void {
    this.logBacklog.synced()
    for (const connection of this.#peers.values()) connection.logSynced()
  }

  queueFellAsleep(uid: QueueUid): void {
    for (const connection of this.#peers.values()) connection.queueFellAsleep(uid)
  }

  onBatch(peer: NodeId, batch: Buffer): void {
    const connection = this.get(peer)
    connection.lane.batch(batch)
    if (connection.lane.isOpen) this.logBacklog.received(connection)
    this.#options.turn.handled(batch.length)
  }

  onUp(peer: NodeId): void {
    if (this.#isClosing) this.onDown(peer)
    else this.get(peer).lane.up()
  }

  onDown(peer: NodeId): void {
    this.#peers.get(peer)?.lane.down()
  }

  onWritable(peer: NodeId): void {
    this.#peers.get(peer)?.lane.writable()
  }

  onSent(batch: Uint8Array): void {
    this.#options.buffers.unpin(batch)
  }

  /** REPLAY-10. Must precede `forget`, which discards the copies for a removed node. */
  onEvents(events: readonly MetadataEvent[]): void {
    for (const event of events) {
      if (event.kind === 'vhostDeleted') for (const queue of event.records) this.#queueDeleted(queue, false)
      if (event.kind === 'queueDeleted')
        this.#queueDeleted(event.queue, event.reason === 'memberRemoved' || event.reason === 'nodeDown')
    }
    for (const peer of this.#peers.values()) peer.deletionsApplied()
  }

  #queueDeleted(queue: QueueRecord, isLost: boolean): void {
    for (const peer of this.#peers.values()) peer.queueDeleted(queue, isLost)
  }

  /** Metadata was applied, so parked records may be handled now. */
  metadataAdvanced(): void {
    const lineage = this.#options.lineage()
    if (lineage !== this.#lineage) {
      this.#lineage = lineage
      for (const peer of this.#peers.values())
        peer.lane.reset('this node has adopted the metadata of another partition')
    }
    for (const peer of this.#peers.values()) if (peer.lane.hasParked) peer.lane.resume()
  }

  queueClosed(uid: QueueUid): void {
    for (const peer of this.#peers.values()) peer.queueClosed(uid)
  }

  /** The node has left the cluster. */
  forget(peer: NodeId): void {
    this.#peers.get(peer)?.leave()
    this.#peers.delete(peer)
  }

  /**
   * Closes the sessions with all peers, and only then stops listening, because that closes the lanes (REPLAY-7). Without
   * `done`, no peer is awaited.
   */
  close(done?: () => void): void {
    this.#isClosing = true
    const peers = [...this.#peers.values()]
    let awaitedCount = done === undefined ? 1 : peers.length + 1
    const left = (): void => {
      awaitedCount -= 1
      if (awaitedCount > 0) return
      if (this.#lanes.listener === this) this.#lanes.listener = undefined
      this.#peers.clear()
      done?.()
    }
    for (const peer of peers) {
      if (done === undefined) peer.leave()
      else peer.leaveInOrder(left)
    }
    left()
  }
}
