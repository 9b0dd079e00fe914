/**
 * Drives a `LaneNetwork` at random. Batches arrive in order and late. Cuts and stopped processes stall a lane and fill
 * its window. A lane breaks at one or both ends, at once or later, and reconnects.
 */
import type { NodeId, QueueUid } from '@warren/kernel'
import type { SimNetwork } from '../network/sim-network.ts'
import type { SimProcess } from '../process/sim-process.ts'
import type { World } from '../world/world.ts'
import { type LaneEnd, LaneNetwork, type LanePort } from './lane-network.ts'

/** A lane to an unreachable peer breaks after at most this time. */
const SILENCE_MS_MAX = 5_000
const RECONNECT_MS = 60
const STALLED_MS = 15
const WINDOW_BYTES = 20_000

type Session = { readonly a: LaneEnd; readonly b: LaneEnd; unreachableSinceMs: number | undefined }

export class LaneFabric {
  readonly lanes = new LaneNetwork()
  /** A new session between the two nodes has begun. */
  onConnected: (a: NodeId, b: NodeId) => void = () => {}
  /** `break` has broken the lane between the two nodes. */
  onBreak: (a: NodeId, b: NodeId) => void = () => {}
  /** A workload has ended a replication session of the queue, as a broken lane would, but has left the lane open. */
  onSessionBreak: (uid: QueueUid) => void = () => {}
  /** Two nodes that can reach each other reconnect within this time. */
  reconnectMs = RECONNECT_MS
  /** This node receives no batches, so its replicas fall behind while its Raft log stays current. */
  stalledNode: NodeId | undefined = undefined
  readonly #world: World
  readonly #network: SimNetwork
  readonly #isManual: boolean
  /** The current port of each process. */
  readonly #ports = new Map<SimProcess, LanePort>()
  readonly #sessions = new Map<string, Session>()
  /** The ends whose next delivery is scheduled. */
  readonly #pumping = new Set<LaneEnd>()
  /** For the ends of lanes between two sites or over a slow link: when each batch in flight has covered the distance. */
  readonly #dueAtMs = new WeakMap<LaneEnd, number[]>()

  /** If `isManual`, the fabric connects and delivers nothing, and a test drives `lanes`. */
  constructor(world: World, network: SimNetwork, isManual = false) {
    this.#world = world
    this.#network = network
    this.#isManual = isManual
    if (isManual) return
    this.lanes.windowBytes = WINDOW_BYTES
    this.lanes.onSend = (end, bytes) => this.#sent(end, bytes)
  }

  /** A process that gets another id gives up its former port, whose lanes must have `ended`. */
  port(node: NodeId, process: SimProcess): LanePort {
    this.#ports.delete(process)
    const others = this.#isManual ? [] : [...this.#ports.values()]
    const port = this.lanes.add(node, process)
    this.#ports.set(process, port)
    for (const other of others) this.#watch(other, port)
    return port
  }

  /** Breaks the lane between two nodes. Each end learns of it separately, and one may not before the next session. */
  break(a: NodeId, b: NodeId): void {
    const session = this.#sessions.get(nameOf(a, b))
    if (session === undefined) return
    this.#world.note('lane breaks', a, b)
    this.onBreak(a, b)
    const first = this.#world.chance(0.5) ? session.a : session.b
    first.lose()
    if (this.#world.chance(0.7)) {
      const other = first === session.a ? session.b : session.a
      this.#world.schedule(this.#world.chance(0.5) ? 0 : this.#world.between(0, 300), () => other.lose())
    }
  }

  /** A process has ended. Its peers learn of that after a delay. */
  ended(node: NodeId): void {
    for (const session of this.#sessions.values()) {
      if (session.a.port.node !== node && session.b.port.node !== node) continue
      const [own, other] = session.a.port.node === node ? [session.a, session.b] : [session.b, session.a]
      own.isUp = false
      this.#world.schedule(this.#world.between(0, 40), () => other.lose())
    }
  }

  #sent(sender: LaneEnd, bytes: number): void {
    const [from, to] = [sender.port.process.name, this.lanes.port(sender.peer).process.name]
    const distanceMs = this.#network.distanceMs(from, to)
    const dueAtMs = this.#dueAtMs.get(sender) ?? (distanceMs > 0 ? [] : undefined)
    if (dueAtMs !== undefined) {
      const firstByteMs = Math.max(this.#world.nowMs + distanceMs, dueAtMs.at(-1) ?? 0)
      dueAtMs.push(firstByteMs + this.#network.transmissionMs(from, to, bytes))
      this.#dueAtMs.set(sender, dueAtMs)
    }
    this.#pump(sender)
  }

  /** The time that the oldest batch in flight still needs for the distance between the sites. */
  #remainingMs(sender: LaneEnd): number {
    return Math.max(0, (this.#dueAtMs.get(sender)?.[0] ?? 0) - this.#world.nowMs)
  }

  #pump(sender: LaneEnd): void {
    if (this.#pumping.has(sender) || sender.bytes === 0) return
    this.#arriveAfter(this.#remainingMs(sender) + this.#network.delayMs(), sender)
  }

  #arriveAfter(delayMs: number, sender: LaneEnd): void {
    this.#pumping.add(sender)
    this.#world.schedule(delayMs, () => {
      this.#pumping.delete(sender)
      this.#arrive(sender)
    })
  }

  #arrive(sender: LaneEnd): void {
    const session = this.#sessions.get(nameOf(sender.port.node, sender.peer))
    if (session?.a !== sender && session?.b !== sender) return // The batch belongs to an earlier session.
    const receiver = session.a === sender ? session.b : session.a
    if (sender.bytes === 0 || !receiver.isUp) return
    const { node, process } = receiver.port
    if (this.#network.isCut(sender.port.process.name, process.name) || process.isStopped || node === this.stalledNode) {
      this.#arriveAfter(STALLED_MS, sender)
      return
    }
    // Batches that are due within a short time arrive together.
    let count = 1 + this.#world.random.below(4)
    while (count > 0 && receiver.isUp && this.#remainingMs(sender) === 0 && sender.deliver(receiver.port)) {
      this.#dueAtMs.get(sender)?.shift()
      count -= 1
    }
    sender.notifyIfWritable()
    this.#pump(sender)
  }

  /** Connects the two nodes whenever possible, and breaks the lane to an unreachable one. */
  #watch(a: LanePort, b: LanePort): void {
    const name = nameOf(a.node, b.node)
    const poll = (): void => {
      if (this.#ports.get(a.process) !== a || this.#ports.get(b.process) !== b) return
      this.#poll(name, a, b)
      this.#world.schedule(this.#world.between(this.reconnectMs / 3, this.reconnectMs), poll)
    }
    this.#world.schedule(this.#world.between(0, 5), poll)
  }

  #poll(name: string, a: LanePort, b: LanePort): void {
    const { process: left } = a
    const { process: right } = b
    const isCut = this.#network.isCut(left.name, right.name) || this.#network.isCut(right.name, left.name)
    const isFailed = isCut || !left.isAlive || !right.isAlive
    const isUnreachable = isFailed || left.isStopped || right.isStopped
    const session = this.#sessions.get(name)
    // A stalled process of a single node group keeps its lanes.
    if (isUnreachable && !isFailed && a.isSupervised(b.node) && b.isSupervised(a.node)) return
    if (session !== undefined && isUnreachable) {
      session.unreachableSinceMs ??= this.#world.nowMs + this.#world.between(0, SILENCE_MS_MAX / 2)
      if (this.#world.nowMs - session.unreachableSinceMs < SILENCE_MS_MAX / 2) return
      session.a.lose()
      session.b.lose()
      return
    }
    if (session !== undefined) session.unreachableSinceMs = undefined
    if (isUnreachable || (session?.a.isUp === true && session.b.isUp)) return
    if (a.listener === undefined || b.listener === undefined) return
    this.#connect(name, session, a, b)
  }

  #connect(name: string, before: Session | undefined, a: LanePort, b: LanePort): void {
    if (before !== undefined) {
      before.a.lose()
      before.b.lose()
    }
    const session: Session = { a: a.open(b.node), b: b.open(a.node), unreachableSinceMs: undefined }
    this.#sessions.set(name, session)
    this.#world.note('lane', a.node, b.node)
    session.a.notifyUp()
    session.b.notifyUp()
    this.onConnected(a.node, b.node)
  }
}

function nameOf(a: NodeId, b: NodeId): string {
  return a < b ? `${a}-${b}` : `${b}-${a}`
}
