/**
 * Simulates control lanes as TCP streams. Messages arrive in order while a stream lasts. A cut delays them until it
 * heals or the stream times out. A crash of either end breaks the stream and loses the messages in flight, and so does
 * a firewall that refuses connections. The end of an application reaches the nodes that watch it, unless its machine has
 * lost power. A cut delays that too, and a firewall suppresses it.
 */
import type {
  Answer,
  AskError,
  ControlLanes,
  ControlListener,
  ControlMessage,
  DuplicateRefusal,
  Peer,
  PeerAddress,
  PeerIdentity,
  Question,
} from '@warren/cluster'
import { fail, type NodeId, type NodeName, ok, type Result } from '@warren/kernel'
import type { SimProcess } from '../process/sim-process.ts'
import type { World } from '../world/world.ts'
import type { SimNetwork } from './sim-network.ts'

const REDIAL_MS_MIN = 100
const REDIAL_MS_MAX = 500
/** The first attempt after a stream has ended follows within this time. */
const PROBE_MS_MAX = 15
const STALL_POLL_MS = 50
const STALL_MS_MEAN = 5000 // How long a cut stream is kept open, on average.

/** The identity of one process's lanes. Each start creates a new one. */
interface LaneIdentity {
  readonly id: NodeId
  readonly name: NodeName
  readonly incarnation: number
  readonly address: PeerAddress
  readonly process: SimProcess
  /** The process runs on a copy of a member's disk. The checks of that member do not see its messages. */
  readonly isCopy?: boolean
}

/** Decides whether a connection that has reached a running application becomes a stream. */
export interface Handshakes {
  /** Calls `done` at most once, in the dialer's process. `asId` is set for a single request, and undefined for a lane. */
  begin(
    dialer: SimControlLanes,
    target: SimControlLanes,
    asId: NodeId | undefined,
    done: (error?: DuplicateRefusal | { readonly kind: 'timeout' }) => void,
  ): void
  dialFailed(dialer: SimControlLanes, peer: Peer, isRefused: boolean): void
}

export class ControlFabric {
  /** Sees every message that is sent. */
  onSend: (from: NodeId, to: NodeId, message: ControlMessage) => void = () => {}
  /** Sees every message that arrives. */
  onArrive: (from: NodeId, to: NodeId, message: ControlMessage) => void = () => {}
  /** By process: the longest additional delay of the messages to it. */
  readonly lagMsMax = new Map<string, number>()
  /** Without it, every handshake succeeds at once. */
  handshakes: Handshakes | undefined = undefined
  readonly world: World
  readonly network: SimNetwork
  readonly #endpoints = new Map<string, SimControlLanes>()

  constructor(world: World, network: SimNetwork) {
    this.world = world
    this.network = network
  }

  /** From now on this process answers at its address. */
  open(identity: LaneIdentity): SimControlLanes {
    const lanes = new SimControlLanes(this, identity)
    this.#endpoints.set(keyOf(identity.address), lanes)
    return lanes
  }

  /**
   * The lanes of the process at this address, if any. Without a listener its application is stopped and accepts no
   * stream.
   */
  at(address: PeerAddress): SimControlLanes | undefined {
    const lanes = this.#endpoints.get(keyOf(address))
    return lanes?.isAlive ? lanes : undefined
  }

  /** The process has exited, and its kernel closes its connections. */
  exited(process: SimProcess): void {
    for (const lanes of this.#endpoints.values()) if (lanes.identity.process === process) lanes.announceEnd()
  }

  /** Ends the idle connections to a running process in order, as a proxy does when it ends. */
  imitateExit(name: string): void {
    for (const lanes of this.#endpoints.values())
      if (lanes.isAlive && lanes.identity.process.name === name) lanes.announceEnd({ passesFirewall: true })
  }

  get endpoints(): Iterable<SimControlLanes> {
    return this.#endpoints.values()
  }

  /** The process name at an address, alive or not. */
  nameAt(address: PeerAddress): string | undefined {
    return this.#endpoints.get(keyOf(address))?.identity.process.name
  }
}

type Stream = {
  readonly peer: Peer
  state: 'dialling' | 'open' | 'closed'
  target: SimControlLanes | undefined
  /** The messages in flight, in order. */
  readonly onTheWay: ControlMessage[]
  arrivesAtMs: number
}

export class SimControlLanes implements ControlLanes {
  readonly identity: LaneIdentity
  readonly #fabric: ControlFabric
  readonly #life: number
  readonly #streams = new Map<NodeId, Stream>()
  /** The watched peers, each with the other end of its idle connection. */
  #watches = new Map<NodeId, SimControlLanes | undefined>()
  #listener: ControlListener | undefined = undefined

  constructor(fabric: ControlFabric, identity: LaneIdentity) {
    this.#fabric = fabric
    this.identity = identity
    this.#life = identity.process.life
  }

  get listener(): ControlListener | undefined {
    return this.#listener
  }

  set listener(listener: ControlListener | undefined) {
    if (listener === undefined && this.isAlive) this.announceEnd()
    this.#listener = listener
  }

  /** This process's part of a handshake. */
  get self(): PeerIdentity {
    const { id, name, incarnation, address, process } = this.identity
    return { id, name, incarnation, clusterPort: address.clusterPort, process: `${process.name} ${this.#life}` }
  }

  get isAlive(): boolean {
    return this.identity.process.isAlive && this.identity.process.life === this.#life
  }

  send(peer: NodeId, message: ControlMessage): void {
    if (this.identity.isCopy !== true) this.#fabric.onSend(this.identity.id, peer, message)
    const stream = this.#streams.get(peer)
    if (stream?.state !== 'open') return
    const { world, network } = this.#fabric
    stream.onTheWay.push(message)
    const lagMsMax = this.#fabric.lagMsMax.get(stream.peer.host)
    const lagMs = lagMsMax === undefined ? 0 : world.between(0, lagMsMax)
    const distanceMs = network.distanceMs(this.identity.process.name, stream.peer.host)
    stream.arrivesAtMs = Math.max(stream.arrivesAtMs, world.nowMs + network.delayMs() + distanceMs + lagMs)
    world.schedule(stream.arrivesAtMs - world.nowMs, () => this.#arrive(stream))
    // Packet loss causes a delay, and occasionally breaks the connection.
    if (world.chance(network.conditions.lossChance / 200)) this.#break(stream)
  }

  addressOf(peer: NodeId): PeerAddress | undefined {
    return this.#streams.get(peer)?.peer
  }

  isConnected(peer: NodeId): boolean {
    return this.#streams.get(peer)?.state === 'open'
  }

  disconnect(peer: NodeId): void {
    const stream = this.#streams.get(peer)
    if (stream !== undefined) this.#break(stream)
  }

  setPeers(peers: readonly Peer[]): void {
    for (const [id, stream] of this.#streams) {
      if (peers.some((peer) => peer.id === id && keyOf(peer) === keyOf(stream.peer))) continue
      stream.state = 'closed'
      this.#streams.delete(id)
    }
    for (const peer of peers) {
      if (this.#streams.has(peer.id)) continue
      const stream: Stream = { peer, state: 'dialling', target: undefined, onTheWay: [], arrivesAtMs: 0 }
      this.#streams.set(peer.id, stream)
      this.#dial(stream)
    }
  }

  watchExits(peers: readonly NodeId[]): void {
    this.#watches = new Map(peers.map((id) => [id, this.#watches.get(id) ?? this.#streams.get(id)?.target]))
  }

  isWatching(peer: NodeId): boolean {
    return this.#watches.get(peer) !== undefined
  }

  /** Ends the idle connections of the nodes that watch this one. */
  announceEnd({ passesFirewall = false } = {}): void {
    const { world, network, endpoints } = this.#fabric
    const { id, incarnation, process } = this.identity
    for (const watcher of endpoints) {
      const [from, to] = [process.name, watcher.identity.process.name]
      const arrive = (): void => {
        if (!watcher.isAlive || watcher.#watches.get(id) !== this) return
        if (network.isCut(from, to)) return void world.schedule(STALL_POLL_MS, arrive)
        watcher.#watches.set(id, undefined)
        if (!passesFirewall && (network.isRefusing(from, to) || network.isRefusing(to, from))) return
        watcher.identity.process.run(() => watcher.listener?.onExitWatch?.(id, incarnation, 'ended'))
      }
      if (watcher.#watches.get(id) === this) world.schedule(network.delayMs() + network.distanceMs(from, to), arrive)
    }
  }

  ask(address: PeerAddress, question: Question, done: (answer: Result<Answer, AskError>) => void): void {
    const { process } = this.identity
    let isOver = false
    const finish = (answer: Result<Answer, AskError>) => {
      if (isOver || !this.isAlive) return
      isOver = true
      done(answer)
    }
    process.after(question.timeoutMs, () => finish(fail({ kind: 'timeout' })))
    this.#travel(process.name, this.#fabric.nameAt(address), () => {
      const target = this.#fabric.at(address)
      const listener = target?.listener
      if (
        target === undefined ||
        listener === undefined ||
        target.identity.id !== (question.expectedId ?? target.identity.id)
      ) {
        process.run(() => finish(fail({ kind: 'unreachable', text: 'connection refused' })))
        return
      }
      const { id, name, incarnation } = this.identity
      const deliver = (): void => {
        target.listener?.onAsk({ id, name, incarnation }, question.name, question.payload, (response) => {
          this.#travel(target.identity.process.name, process.name, () => {
            process.run(() => {
              if (!response.ok) finish(fail({ kind: 'refused', text: response.error }))
              else finish(ok({ from: target.self, payload: response.value }))
            })
          })
        })
      }
      this.#shakeHands(target, question.asId ?? id, (error) => {
        if (error !== undefined) finish(fail(error))
        else if (target.isAlive) target.identity.process.run(deliver)
      })
    })
  }

  #shakeHands(target: SimControlLanes, asId: NodeId | undefined, done: Parameters<Handshakes['begin']>[3]): void {
    const { handshakes } = this.#fabric
    if (handshakes === undefined) done()
    else handshakes.begin(this, target, asId, done)
  }

  /** Delivers once, unless the direction is cut. */
  #travel(from: string, to: string | undefined, arrive: () => void): void {
    const { world, network } = this.#fabric
    if (to !== undefined && !network.isCut(from, to))
      world.schedule(network.delayMs() + network.distanceMs(from, to), arrive)
  }

  #dial(stream: Stream): void {
    const { world, network } = this.#fabric
    const { process } = this.identity
    const delayMs = (network.delayMs() + network.distanceMs(process.name, stream.peer.host)) * 3 + world.between(0, 20)
    process.afterTrue(delayMs, () => {
      if (stream.state !== 'dialling') return
      const target = this.#fabric.at(stream.peer)
      const name = this.#fabric.nameAt(stream.peer)
      const isCut = name !== undefined && (network.isCut(process.name, name) || network.isCut(name, process.name))
      if (isCut || target?.identity.process.isStopped === true) this.#dialFailed(stream, 'unreachable')
      else if (target?.listener === undefined) this.#dialFailed(stream, 'refused')
      else if (network.isRefusing(process.name, target.identity.process.name))
        this.#dialFailed(stream, target.#streams.get(this.identity.id)?.target === this ? 'unreachable' : 'refused')
      else if (target.identity.id !== stream.peer.id) this.#dialFailed(stream, 'rejected')
      else this.#open(stream, target)
    })
  }

  #open(stream: Stream, target: SimControlLanes): void {
    this.#shakeHands(target, undefined, (error) => {
      if (stream.state !== 'dialling') return
      if (error !== undefined) return this.#dialFailed(stream, 'unreachable')
      stream.state = 'open'
      stream.target = target
      if (this.#watches.has(stream.peer.id)) this.#watches.set(stream.peer.id, target)
      this.listener?.onConnected(stream.peer.id)
    })
  }

  #dialFailed(stream: Stream, reason: 'refused' | 'unreachable' | 'rejected'): void {
    this.#fabric.handshakes?.dialFailed(this, stream.peer, reason === 'refused')
    this.listener?.onDisconnected(stream.peer.id, reason)
    this.#redial(stream, this.#fabric.world.between(REDIAL_MS_MIN, REDIAL_MS_MAX))
  }

  #redial(stream: Stream, delayMs: number): void {
    this.identity.process.afterTrue(delayMs, () => {
      if (stream.state === 'dialling') this.#dial(stream)
    })
  }

  /** Delivers the oldest message in flight, or waits for the cut to heal. */
  #arrive(stream: Stream): void {
    const { world, network } = this.#fabric
    const { target } = stream
    if (target === undefined || stream.onTheWay.length === 0) return
    if (!this.isAlive) {
      // Messages sent before the crash may still be in the receiver's socket.
      if (world.chance(0.3)) stream.onTheWay.length = 0
    } else if (!target.isAlive || target.listener === undefined) {
      this.#break(stream)
      return
    }
    const message = stream.onTheWay[0]
    if (message === undefined || !target.isAlive) return
    const from = this.identity.process.name
    if (network.isRefusing(from, target.identity.process.name)) {
      this.#break(stream)
      return
    }
    if (network.isCut(from, target.identity.process.name)) {
      if (world.chance(STALL_POLL_MS / STALL_MS_MEAN)) this.#break(stream)
      else world.schedule(STALL_POLL_MS, () => this.#arrive(stream))
      return
    }
    stream.onTheWay.shift()
    target.identity.process.run(() => {
      if (!target.isAlive) return
      this.#fabric.onArrive(this.identity.id, target.identity.id, message)
      target.listener?.onMessage(this.identity.id, message)
    })
  }

  #break(stream: Stream): void {
    if (stream.state !== 'open') return
    stream.state = 'dialling'
    stream.target = undefined
    stream.onTheWay.length = 0
    if (!this.isAlive) return
    const { process } = this.identity
    process.run(() => {
      if (!this.isAlive) return
      this.listener?.onDisconnected(stream.peer.id, 'closed')
      this.#redial(stream, this.#fabric.world.between(0, PROBE_MS_MAX))
    })
  }
}

function keyOf(address: PeerAddress): string {
  return `${address.host}:${address.clusterPort}`
}
