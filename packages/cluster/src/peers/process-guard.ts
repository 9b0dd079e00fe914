/**
 * Decides which process may act as a member. A copy of a data directory has the member's id and cookie, so only the
 * random id of its process tells it from the original. The lanes ask this guard before they open any stream, including
 * that of a single request (decision 0090).
 *
 * DUPLICATE-1 A process that is new to this node is refused if another process answers with the same node id at the
 * member's known address. Names and incarnations do not count, and that process's application may be stopped.
 * DUPLICATE-2 A new process waits while the previous one may be frozen: a stream of it is open, or its port accepts
 * connections without answering.
 * DUPLICATE-3 Otherwise the member has restarted or moved. The new process is accepted after one probe, and the streams of
 * the previous one are closed, so that all lanes of a member lead to one process.
 */
import { type Clock, type Log, type NodeId, type NodeName, nodeHost } from '@warren/kernel'
import type { DuplicateRefusal, PeerAddress, PeerIdentity } from '../interfaces/control.ts'

export type ProbeResult =
  | { readonly kind: 'answered'; readonly peer: PeerIdentity }
  /** The port accepts connections, but the handshake gets no response. */
  | { readonly kind: 'stalled' }
  /** No connection was made in time, or another node or program has the address. */
  | { readonly kind: 'absent' }

/** Asks which process runs as node `id` at the address. Calls `done` once, and never inside the call. */
export type ProbeProcess = (
  target: PeerAddress & { readonly id: NodeId },
  connectMs: number,
  done: (result: ProbeResult) => void,
) => void

/** A process that has dialled this node, and has proven that it knows the cookie. */
interface Caller {
  readonly peer: PeerIdentity
  /** The IP address from which it has connected. */
  readonly source: string
  /** False once its connection has closed. */
  isWaiting(): boolean
}

/** A second process that has claimed the id of a member. */
export type Duplicate = {
  readonly member: NodeName
  readonly address: string
  readonly copyName: NodeName
  readonly copyAddress: string
  /** The wall time of the first refusal. */
  readonly sinceMs: number
}

interface GuardPorts {
  readonly clock: Clock
  readonly log: Log
  readonly probe: ProbeProcess
  self(): PeerIdentity
  /** The address that the lanes dial. Undefined if the node is not a peer. */
  addressOf(id: NodeId): PeerAddress | undefined
  /** Whether a control stream to or from the node is open. */
  isConnected(id: NodeId): boolean
  disconnect(id: NodeId): void
}

interface Member {
  accepted: { readonly peer: PeerIdentity; source: string | undefined } | undefined
  /** What the dials have shown since the member last answered one. `exited`: nothing listened on the port. */
  dials: 'unknown' | 'failed' | 'exited'
}

type Refused = { readonly duplicate: Duplicate; readonly firstMs: number; lastMs: number; isReported: boolean }
type Claim = Pick<Caller, 'peer' | 'source'>
type Verdict = 'accept' | 'wait' | 'copy'

const CONNECT_MS = 1000
/** For an address that is expected to be dead. This is the delay of a move whose old address drops all packets. */
export const BRIEF_CONNECT_MS = 250
/** Longer than the streams of a crashed machine stay open by default, so that a real restart is not reported. */
const PATIENCE_MS = 10_000
/** A refused copy exits at once, so the report must outlast it to be noticed. */
const REPORT_MS = 3_600_000
/** Nodes that only ask to join leave entries too. No cluster has this many members. */
const MEMBERS_MAX = 1000
const REFUSED_MAX = 100

export class ProcessGuard {
  /** Whether a node of another machine or node group has ever opened a lane for this process. */
  wasAccepted = false
  readonly #ports: GuardPorts
  readonly #members = new Map<NodeId, Member>()
  /** By process: the callbacks that wait for its probe. Each lane asks separately. */
  readonly #probes = new Map<string, ((result: ProbeResult) => void)[]>()
  /** By process. */
  readonly #refused = new Map<string, Refused>()

  constructor(ports: GuardPorts) {
    this.#ports = ports
  }

  /** Decides about an incoming stream. `done` may be called inside the call, and is not called if the caller has left. */
  admit(caller: Caller, done: (refusal: DuplicateRefusal | undefined) => void): void {
    const { peer } = caller
    const address = this.#ports.addressOf(peer.id)
    if (this.#isOwnCopy(peer)) {
      done(this.#refuseOwnCopy(caller))
      return
    }
    if (address === undefined || this.#isAccepted(peer) || this.#isOwnGroup(peer)) {
      this.#accept(peer, caller.source)
      done(undefined)
      return
    }

    this.#probe(peer, address, (result) => {
      // A caller that has exited meanwhile must not be taken for a copy of its own successor.
      if (!caller.isWaiting()) return
      const verdict = this.#judge(caller, result)
      const first = result.kind === 'answered' ? result.peer : (this.#member(peer.id).accepted?.peer ?? peer)
      if (verdict === 'accept') this.#accept(peer, caller.source)
      done(verdict === 'accept' ? undefined : this.#refuse(caller, verdict, first.name, address))
    })
  }

  /** Decides about the process that has answered a lane's dial. The member's host name may have come to name a copy. */
  admitDialled(peer: PeerIdentity): 'accept' | 'wait' {
    // The previous process may only be frozen.
    if (!this.#isAccepted(peer) && this.#ports.isConnected(peer.id)) return 'wait'
    this.#accept(peer, undefined)
    this.#member(peer.id).dials = 'unknown'
    this.wasAccepted ||= !this.#isOwnGroup(peer)
    return 'accept'
  }

  /** A renamed copy exits when it finds this process (DUPLICATE-6), so no other node could report it. */
  probedBy(caller: Claim): void {
    if (this.#isOwnCopy(caller.peer)) this.#refuseOwnCopy(caller)
  }

  /** Records a failed dial of a member's address. `stopped`: its process has answered, but its application is stopped. */
  dialFailed(id: NodeId, outcome: 'stopped' | 'failed' | 'exited'): void {
    const member = this.#member(id)
    if (outcome === 'stopped') member.dials = 'unknown'
    else if (member.dials !== 'exited') member.dials = outcome
  }

  /** The processes that were refused within the last hour, one for each address. */
  duplicates(): readonly Duplicate[] {
    const nowMs = this.#ports.clock.nowMs()
    const recent = [...this.#refused.values()].filter((one) => one.isReported && nowMs - one.lastMs < REPORT_MS)
    return [...new Map(recent.map(({ duplicate }) => [duplicate.copyAddress, duplicate])).values()]
  }

  #judge({ peer, source }: Caller, result: ProbeResult): Verdict {
    if (this.#isAccepted(peer)) return 'accept' // This node's own dial has reached the caller meanwhile.
    const { accepted, dials } = this.#member(peer.id)
    const isConnected = this.#ports.isConnected(peer.id)

    if (result.kind === 'answered' && processOf(result.peer) !== processOf(peer)) return 'copy'
    // The caller has the port and the IP address of the previous process, whose open streams have only not timed out yet.
    if (result.kind === 'answered' && (accepted?.source ?? source) === source) return 'accept'
    if (isConnected) return 'wait'
    if (result.kind !== 'stalled' || dials === 'exited') return 'accept' // The member has restarted or moved.

    // If this node has never met the member's process, the silent port may belong to any program.
    const nowMs = this.#ports.clock.nowMs()
    const waitedMs = nowMs - (this.#refused.get(processOf(peer))?.firstMs ?? nowMs)
    return accepted === undefined && waitedMs >= PATIENCE_MS ? 'accept' : 'wait'
  }

  #accept(peer: PeerIdentity, source: string | undefined): void {
    const member = this.#member(peer.id)
    const previous = member.accepted
    if (previous !== undefined && this.#isAccepted(peer)) {
      previous.source = source ?? previous.source
      return
    }
    member.accepted = { peer, source }
    this.#refused.delete(processOf(peer))
    if (previous !== undefined) this.#ports.disconnect(peer.id) // All lanes of a member lead to one process.
  }

  #isOwnCopy(peer: PeerIdentity): boolean {
    return peer.id === this.#ports.self().id && !this.#isOwnGroup(peer)
  }

  #refuseOwnCopy(caller: Claim): DuplicateRefusal {
    const { name, clusterPort = 0 } = this.#ports.self()
    return this.#refuse(caller, 'copy', name, { host: nodeHost(name), clusterPort })
  }

  #refuse({ peer, source }: Claim, verdict: 'wait' | 'copy', member: NodeName, at: PeerAddress): DuplicateRefusal {
    const { clock, log } = this.#ports
    const nowMs = clock.nowMs()
    const address = `${at.host}:${at.clusterPort}`
    const port = peer.clusterPort === undefined ? '' : `:${peer.clusterPort}`
    const facts = {
      member,
      address,
      copyName: peer.name,
      copyAddress: `${nodeHost(peer.name)}${port} (from ${source})`,
    }
    const refused = this.#refused.get(processOf(peer)) ?? {
      duplicate: { ...facts, sinceMs: clock.wallMs() },
      firstMs: nowMs,
      lastMs: nowMs,
      isReported: false,
    }
    if (this.#refused.size >= REFUSED_MAX) this.#refused.clear()
    this.#refused.set(processOf(peer), refused)
    refused.lastMs = nowMs

    const isCertain = verdict === 'copy'
    if (!refused.isReported && (isCertain || nowMs - refused.firstMs >= PATIENCE_MS)) {
      refused.isReported = true
      log.error('connection refused: a second process uses a copy of the data directory of a member', facts)
    }
    return { kind: 'duplicate', isCertain, text: duplicateText(member, at, isCertain) }
  }

  #probe(peer: PeerIdentity, address: PeerAddress, done: (result: ProbeResult) => void): void {
    const key = processOf(peer)
    const running = this.#probes.get(key)
    if (running !== undefined) {
      running.push(done)
      return
    }
    const waiting = [done]
    this.#probes.set(key, waiting)
    const connectMs = this.#member(peer.id).dials === 'unknown' ? CONNECT_MS : BRIEF_CONNECT_MS
    this.#ports.probe({ host: address.host, clusterPort: address.clusterPort, id: peer.id }, connectMs, (result) => {
      this.#probes.delete(key)
      for (const decide of waiting) decide(result)
    })
  }

  #isAccepted(peer: PeerIdentity): boolean {
    const accepted = this.#members.get(peer.id)?.accepted
    return accepted !== undefined && processOf(accepted.peer) === processOf(peer)
  }

  /** The nodes of a group move together, and their directory locks exclude a second process. */
  #isOwnGroup({ process }: PeerIdentity): boolean {
    return process !== undefined && process === this.#ports.self().process
  }

  #member(id: NodeId): Member {
    const known = this.#members.get(id)
    if (known !== undefined) return known
    if (this.#members.size >= MEMBERS_MAX) {
      for (const other of this.#members.keys()) if (!this.#ports.addressOf(other)) this.#members.delete(other)
    }
    const member: Member = { accepted: undefined, dials: 'unknown' }
    this.#members.set(id, member)
    return member
  }
}

/** The reason of a refusal, as the refused node shows it. */
export function duplicateText(member: NodeName, { host, clusterPort }: PeerAddress, isCertain: boolean): string {
  const where = `${member} at ${host}:${clusterPort}`
  return isCertain
    ? `another process is running with this node's id, as ${where}: one data directory is a copy of the other`
    : `another process with this node's id may still be running, as ${where}: this node waits until that process has ended`
}

function processOf({ id, process }: PeerIdentity): string {
  return `${id} ${process}`
}
