/**
 * Runs the real Raft of a `SimCluster` in steps that a test controls. Proposals and barriers wait for the next step,
 * which takes them in order and runs Raft until it is idle. Raft's own time hardly passes, so nothing times out.
 *
 * A lagging node stores and acknowledges entries, but does not learn that they are committed. A test can therefore make
 * any number of nodes lag, or declare them down, and the others still have a majority. A leader cannot lag, so it first
 * transfers the leadership. While all nodes lag, proposals wait.
 */
import type { ControlLanes, ControlListener, ControlMessage, MetadataService } from '@warren/cluster'
import { fail, type Incarnation, type NodeId, present } from '@warren/kernel'
import { type Command, type Metadata, validateCommand } from '@warren/model'
import type { SimCluster } from '../src/cluster/sim-cluster.ts'
import type { World } from '../src/world/world.ts'

/** Events that follow each other within this time belong to one step. Ticks and timeouts are further apart. */
const IDLE_MS = 0.05

/** A node's metadata service, with the switches of a test. */
export type NodeMetadata = Omit<MetadataService, 'servesAlone'> & {
  /** While set, the node applies nothing, except to pass a barrier. */
  isLagging: boolean
  /** While set, `confirmAbsence` fails with this text. */
  doubt: string | undefined
  /** The result of `isCurrent`. */
  hasLease: boolean
  servesAlone: boolean
  /** The nodes for which `hasExited` is true. */
  readonly exited: Set<string>
}

interface Member {
  readonly id: NodeId
  readonly service: NodeMetadata
  readonly propose: MetadataService['propose']
  readonly gate: CommitGate
}

/** `member` is undefined for a test's own command, which the leader proposes. */
type Request = { readonly member?: Member; readonly isBarrier?: boolean; readonly run: (member: Member) => void }

export class SteppedConsensus {
  /** While set, the proposals of nodes fail, as without a majority. */
  isUnavailable = false
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #members = new Map<NodeId, Member>()
  /** The nodes whose announcement is held, each with that proposal once it is made. */
  readonly #announcements = new Map<NodeId, Request[]>()
  #requests: Request[] = []

  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.#cluster = cluster
  }

  /** The committed metadata, whatever the nodes have applied. */
  get committed(): Metadata {
    return this.#cluster.metadata.committed
  }

  /** The listener is called when the first node is about to apply a command. */
  onCommitted(listener: Parameters<SimCluster['metadata']['onCommitted']>[0]): void {
    this.#cluster.metadata.onCommitted(listener)
  }

  /** Commits the command in the next step. */
  commit(command: Command): void {
    const valid = validateCommand(command)
    if (!valid.ok) throw new Error(`invalid ${command.kind}: ${JSON.stringify(valid.error)}`)
    this.#requests.push({ run: ({ propose }) => propose(command, () => {}) })
  }

  /** The next start of the node stays unknown to the others until `announce`. */
  holdAnnouncement(id: NodeId): void {
    this.#announcements.set(id, [])
  }

  /** Commits the node's new incarnation in the next step. */
  announce(id: NodeId): void {
    const { gate, service } = present(this.#members.get(id), 'the node runs')
    this.#requests.push(...present(this.#announcements.get(id), 'the announcement is held'))
    this.#announcements.delete(id)
    gate.formerIncarnation = undefined
    service.sendVitals()
  }

  /** Takes control of a service before it starts. `gate` is its control lanes. */
  add(id: NodeId, real: MetadataService, gate: CommitGate): void {
    const switches = { isLagging: false, doubt: undefined, hasLease: true, exited: new Set<string>() }
    const service: NodeMetadata = Object.assign(real, switches)
    Object.defineProperty(service, 'servesAlone', { value: false, writable: true })
    const member = { id, service, propose: real.propose.bind(real), gate }
    const [barrier, confirmAbsence] = [real.barrier.bind(real), real.confirmAbsence.bind(real)]
    service.propose = (command, done, initiator) => {
      const refuse = () => done(fail({ kind: 'unavailable', text: 'no majority' }))
      const isAnnouncement = command.kind === 'nodeUp'
      const run = this.isUnavailable && !isAnnouncement ? refuse : () => member.propose(command, done, initiator)
      const waiting = isAnnouncement ? this.#announcements.get(id) : undefined
      ;(waiting ?? this.#requests).push({ member, run })
    }
    service.barrier = (done) => void this.#requests.push({ member, isBarrier: true, run: () => barrier(done) })
    service.confirmAbsence = (done) =>
      confirmAbsence((error) =>
        done(service.doubt === undefined ? error : { kind: 'unavailable', text: service.doubt }),
      )
    service.isCurrent = () => service.hasLease
    service.hasExited = (node) => service.exited.has(node)
    service.onDeclaredDown = () => () => {} // The test decides when a node restarts.
    if (this.#announcements.has(id)) gate.formerIncarnation = this.committed.member(id)?.incarnation
    this.#members.set(id, member)
  }

  /** Forgets a node that has stopped, and its requests. */
  remove(id: NodeId): void {
    this.#members.delete(id)
    this.#announcements.delete(id)
    this.#requests = this.#requests.filter(({ member }) => member?.id !== id)
  }

  /** Commits the waiting proposals, and lets the nodes apply them. Returns false if there was nothing to do. */
  async step(): Promise<boolean> {
    const members = [...this.#members.values()]
    const awaitsBarrier = (member: Member) => this.#requests.some((each) => each.member === member && each.isBarrier)
    for (const member of members) member.gate.setShut(member.service.isLagging && !awaitsBarrier(member))
    const successor = members.find(({ gate }) => !gate.isShut)
    const leader = this.#leader()
    if (successor === undefined) return false
    if (leader?.gate.isShut === true) transferLeadership(leader, successor)
    const hasRun = await this.#runUntilIdle()
    const proposer = this.#leader()
    if (proposer === undefined || proposer.gate.isShut) return hasRun
    const requests = this.#requests.splice(0)
    for (const [at, { member, run }] of requests.entries()) {
      run(member ?? proposer)
      // The requests of one node keep their order by themselves.
      if (at === requests.length - 1 || requests[at + 1]?.member !== member) await this.#runUntilIdle()
    }
    return hasRun || requests.length > 0
  }

  /** Whether `step` has anything to do. */
  get isBusy(): boolean {
    if (this.#requests.length > 0 || this.#hasDueEvent()) return true
    for (const { gate, service } of this.#members.values()) if (gate.isShut !== service.isLagging) return true
    return false
  }

  #leader(): Member | undefined {
    return [...this.#members.values()].find(({ service }) => service.isLeader)
  }

  async #runUntilIdle(): Promise<boolean> {
    const { ran } = this.#world
    for (;;) {
      await new Promise((resolve) => process.nextTick(resolve)) // The Raft log writes through promises.
      this.#world.throwIfAborted()
      if (!this.#hasDueEvent()) return this.#world.ran > ran
      this.#world.run(this.#world.nextEventMs)
    }
  }

  #hasDueEvent(): boolean {
    return this.#world.nextEventMs <= this.#world.nowMs + IDLE_MS
  }
}

/** Does nothing while a successor that has just started is still catching up. */
function transferLeadership(leader: Member, successor: Member): void {
  const { term, lineage, lastIndex } = leader.service.status()
  const status = successor.service.status()
  if (status.leader !== leader.id || status.lastIndex !== lastIndex) return
  const message = { kind: 'timeoutNow', from: leader.id, to: successor.id, term } as const
  successor.gate.listener?.onMessage(leader.id, { kind: 'raft', lineage, message })
}

/** Control lanes that, while they are shut, keep their node from learning of commits and from becoming the leader. */
export class CommitGate implements ControlLanes {
  isShut = false
  /** While set, heartbeats have this incarnation, so that the leader does not notice a restart. */
  formerIncarnation: Incarnation | undefined = undefined
  readonly setPeers: ControlLanes['setPeers']
  readonly watchExits: ControlLanes['watchExits']
  readonly isWatching: ControlLanes['isWatching']
  readonly ask: ControlLanes['ask']
  readonly #lanes: ControlLanes
  /** The messages that were passed on without their commit index. Raft tolerates their repetition. */
  readonly #withheld: [NodeId, ControlMessage][] = []
  #listener: ControlListener | undefined = undefined

  constructor(lanes: ControlLanes) {
    this.#lanes = lanes
    this.setPeers = lanes.setPeers.bind(lanes)
    this.watchExits = lanes.watchExits.bind(lanes)
    this.isWatching = lanes.isWatching.bind(lanes)
    this.ask = lanes.ask.bind(lanes)
  }

  get listener(): ControlListener | undefined {
    return this.#listener
  }

  set listener(listener: ControlListener | undefined) {
    this.#listener = listener
    this.#lanes.listener = listener && {
      ...listener,
      onMessage: (peer, message) => this.#receive(peer, message),
      // A refused connection would make the leader declare the peer down, which is the test's decision.
      onDisconnected: (peer, reason) => listener.onDisconnected(peer, reason === 'refused' ? 'unreachable' : reason),
    }
  }

  send(peer: NodeId, message: ControlMessage): void {
    const raft = message.kind === 'raft' ? message.message : undefined
    if (this.isShut && raft?.kind === 'requestVote') return
    if (message.kind === 'applied') {
      // Tests make nodes lag on purpose, so a proposal must not wait until this node has applied it.
      this.#lanes.send(peer, { ...message, index: Number.MAX_SAFE_INTEGER })
      return
    }
    const incarnation = this.formerIncarnation
    const isDisguised = message.kind === 'heartbeat' && incarnation !== undefined
    this.#lanes.send(peer, isDisguised ? { ...message, incarnation } : message)
  }

  setShut(isShut: boolean): void {
    this.isShut = isShut
    if (!isShut) for (const [peer, message] of this.#withheld.splice(0)) this.#receive(peer, message)
  }

  #receive(peer: NodeId, control: ControlMessage): void {
    if (!this.isShut || control.kind !== 'raft' || !('commitIndex' in control.message)) {
      this.#listener?.onMessage(peer, control)
      return
    }
    this.#withheld.push([peer, control])
    const unknown = control.message.kind === 'heartbeat' ? { commitTerm: 0 } : { stableIndex: 0 }
    this.#listener?.onMessage(peer, { ...control, message: { ...control.message, commitIndex: 0, ...unknown } })
  }
}
