/**
 * Cluster's `DataLanes` (LANE-1 to LANE-4) in memory. Nothing happens here by itself: batches wait until they are
 * delivered, and lanes connect and break on request. `LaneFabric` makes these requests at random, and a test by hand.
 */
import { type DataLaneListener, type DataLanes, LANE_PREFIX_BYTES } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'
import type { SimProcess } from '../process/sim-process.ts'

export class LaneNetwork {
  /** A lane is full with more than this many bytes in flight. */
  windowBytes = Number.POSITIVE_INFINITY
  /** Whether receivers get a copy that is overwritten afterwards, which exposes one that keeps a view of it. */
  isStrict = true
  /** Called when a batch has been queued. */
  onSend: (end: LaneEnd, bytes: number) => void = () => {}
  /** Called when a lane breaks at that node's end. */
  onBroken: (node: NodeId, peer: NodeId) => void = () => {}
  /** Like `onBroken`, for the history of failures. */
  recordBreak: (node: NodeId, peer: NodeId) => void = () => {}
  readonly #ports = new Map<NodeId, LanePort>()

  add(node: NodeId, process: SimProcess): LanePort {
    const port = new LanePort(node, process, this)
    this.#ports.set(node, port)
    return port
  }

  port(node: NodeId): LanePort {
    const port = this.#ports.get(node)
    if (port === undefined) throw new Error(`no node ${node}`)
    return port
  }

  connect(a: NodeId, b: NodeId): void {
    this.port(a).connected(b)
    this.port(b).connected(a)
  }

  /** Loses the batches in flight. With `first`, only `a` learns of the break. */
  break(a: NodeId, b: NodeId, notified: 'both' | 'first' = 'both'): void {
    this.port(a).end(b)?.lose()
    if (notified === 'both') this.port(b).end(a)?.lose()
    else this.port(b).end(a)?.discard()
  }

  /** Delivers the oldest batch of each direction that is not held. Returns false if there was none. */
  step(): boolean {
    let isBusy = false
    for (const port of this.#ports.values()) if (port.deliverOne()) isBusy = true
    return isBusy
  }
}

export class LanePort implements DataLanes {
  listener: DataLaneListener | undefined = undefined
  /** As in `ControlListener`. */
  isSupervised: (peer: NodeId) => boolean = () => false
  readonly node: NodeId
  readonly process: SimProcess
  readonly network: LaneNetwork
  /** The sizes of the batches that were sent. */
  readonly sizes: number[] = []
  readonly #ends = new Map<NodeId, LaneEnd>()

  constructor(node: NodeId, process: SimProcess, network: LaneNetwork) {
    this.node = node
    this.process = process
    this.network = network
  }

  send(peer: NodeId, batch: Uint8Array): boolean {
    const end = this.end(peer)
    if (end === undefined) return true
    this.sizes.push(batch.length)
    return end.send(batch)
  }

  isUp(peer: NodeId): boolean {
    return this.end(peer) !== undefined
  }

  /** Undefined while the lane is down at this end. */
  end(peer: NodeId): LaneEnd | undefined {
    const end = this.#ends.get(peer)
    return end?.isUp === true ? end : undefined
  }

  /** Begins a new session at this end, without notifying the listener. */
  open(peer: NodeId): LaneEnd {
    const end = new LaneEnd(this, peer)
    this.#ends.set(peer, end)
    return end
  }

  /** Begins a new session at this end, and ends a previous one first. */
  connected(peer: NodeId): void {
    this.end(peer)?.lose()
    this.open(peer).notifyUp()
  }

  /** Batches to `peer` wait until `release`, or until the session ends. */
  hold(peer: NodeId): void {
    const end = this.end(peer)
    if (end !== undefined) end.isHeld = true
  }

  release(peer: NodeId): void {
    const end = this.end(peer)
    if (end !== undefined) end.isHeld = false
  }

  bytesTo(peer: NodeId): number {
    return this.end(peer)?.bytes ?? 0
  }

  /** As `LaneNetwork.step`, for the batches of this node. */
  deliverOne(): boolean {
    let isBusy = false
    for (const [peer, end] of this.#ends) {
      const receiver = this.network.port(peer)
      if (end.isHeld || !receiver.isUp(this.node) || !end.deliver(receiver)) continue
      isBusy = true
      end.notifyIfWritable()
    }
    return isBusy
  }
}

/** One node's end of a session, with the batches that it has sent and that have not arrived. */
export class LaneEnd {
  readonly port: LanePort
  readonly peer: NodeId
  isUp = true
  isHeld = false
  bytes = 0
  readonly #life: number
  #batches: Uint8Array[] = []
  #isFull = false

  constructor(port: LanePort, peer: NodeId) {
    this.port = port
    this.peer = peer
    this.#life = port.process.life
  }

  send(batch: Uint8Array): boolean {
    const { network } = this.port
    this.#batches.push(batch)
    this.bytes += batch.length
    this.#isFull = this.bytes > network.windowBytes
    network.onSend(this, batch.length)
    return !this.#isFull
  }

  /** Passes the oldest batch to the receiver. Returns false if there is none. */
  deliver(receiver: LanePort): boolean {
    const { port } = this
    const batch = this.#batches.shift()
    if (batch === undefined) return false
    this.bytes -= batch.length
    const records = Buffer.from(batch.buffer, batch.byteOffset, batch.length).subarray(LANE_PREFIX_BYTES)
    const lent = port.network.isStrict ? Buffer.from(records) : records
    receiver.process.run(() => receiver.listener?.onBatch(port.node, lent))
    if (port.network.isStrict) {
      lent.fill(0xee)
      batch.fill(0xee)
    }
    if (this.isUp) port.process.run(() => port.listener?.onSent?.(batch))
    return true
  }

  notifyUp(): void {
    this.port.process.run(() => this.port.listener?.onUp(this.peer))
  }

  notifyIfWritable(): void {
    const { port } = this
    if (!this.#isFull || this.bytes > port.network.windowBytes / 2 || !this.isUp) return
    this.#isFull = false
    port.process.run(() => port.listener?.onWritable(this.peer))
  }

  discard(): void {
    this.#batches = []
    this.bytes = 0
  }

  /** Ends the session at this end. */
  lose(): void {
    const { port } = this
    if (!this.isUp) return
    this.isUp = false
    this.discard()
    port.network.recordBreak(port.node, this.peer)
    port.network.onBroken(port.node, this.peer)
    if (this.#life === port.process.life) port.process.run(() => port.listener?.onDown(this.peer))
  }
}
