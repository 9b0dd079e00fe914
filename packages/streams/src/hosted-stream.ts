/** A stream that has a replica on this node, or had one. It switches the replica between leading and following. */
import { fail, type NodeId, type QueueUid } from '@warren/kernel'
import { completeReplicas, hasEnded, isStandbyOf, type QueueRecord, standbysOf } from '@warren/model'
import type { StreamLog } from '@warren/storage'
import type { CreateCoordinator } from './leader/coordinator-slot.ts'
import { LeadCheck } from './leader/lead-check.ts'
import { LeaderService } from './leader/leader-service.ts'
import { epochIdOf, type LeaderOptions, StreamLeader } from './leader/stream-leader.ts'
import { isResetDue, resetPositions } from './promotion-reset.ts'
import {
  type Batch,
  type BatchId,
  LOG_IS_UNUSABLE,
  SENDER_IS_DOWN,
  type StreamAddress,
  type ToFollower,
  type ToLeader,
} from './protocol/stream-messages.ts'
import { LocalReplica } from './replica/local-replica.ts'
import { StreamFollower } from './replica/stream-follower.ts'
import type { StreamNode } from './replica/stream-node.ts'

/** A leader that cannot open its log tries again at this interval. */
const REOPEN_MS = 10_000
/** Requests wait this long for the comparison with the other replicas, which may be starting too. */
const CHECK_PATIENCE_MS = 10_000

export interface HostingOptions extends LeaderOptions {
  readonly coordinator: CreateCoordinator | undefined
}

/** One epoch in which this node leads. */
interface Term {
  readonly epochId: number
  readonly startedMs: number
  /** Set while the log is open, but may not be complete. */
  check: LeadCheck | undefined
  service: LeaderService | undefined
  /** The messages and lane changes that arrive while the log is being opened. */
  readonly backlog: ((service: LeaderService | undefined) => void)[]
  /** The last batch of each node that was refused because the log was not open, or the node was down. */
  readonly refused: Map<NodeId, BatchId & { readonly reason: string }>
  /** The nodes whose messages for the coordinator or usage reports were dropped, because the log was not open. */
  readonly ignored: Set<NodeId>
  /** Set if the log could not be opened. */
  reopenAtMs: number | undefined
}

/** Whether the leader feeds a replica on `node`. */
export function isFollower(record: QueueRecord | undefined, node: NodeId): boolean {
  return record !== undefined && (record.mirrors.includes(node) || isStandbyOf(record, node))
}

export class HostedStream {
  readonly replica: LocalReplica
  readonly #node: StreamNode
  readonly #options: HostingOptions
  #term: Term | undefined = undefined
  #follower: StreamFollower | undefined = undefined

  constructor(node: StreamNode, uid: QueueUid, options: HostingOptions) {
    this.#node = node
    this.#options = options
    this.replica = new LocalReplica(node, uid)
  }

  /** Defined while this node leads the stream and its log is open. */
  get service(): LeaderService | undefined {
    return this.#term?.service
  }

  /** `record` is undefined if the metadata does not have the stream. */
  update(record: QueueRecord | undefined): void {
    const { leadership, nodeId } = this.#node
    const isDeclared = this.replica.record === undefined && record?.epoch === 1 // A restart begins a new epoch.
    this.replica.update(record)
    if (record?.epoch !== this.#follower?.address.epoch || !isFollower(record, nodeId)) this.#stopFollowing()

    const isLed = record !== undefined && leadership.covers(record)
    const cause = isDeclared ? 'declared' : record === undefined ? 'deleted' : 'changed'
    this.#options.marks.setLed(this.replica.uid, isLed ? standbysOf(record) : [], cause)
    if (!isLed) this.#resign()
    else if (this.#term?.epochId === epochIdOf(record)) this.#term.service?.leader.update(record)
    else this.#lead(record)
  }

  /** The message is of the current epoch. */
  toLeader(from: NodeId, address: StreamAddress, message: ToLeader, bytes: Buffer): void {
    this.#withLeader((service) => {
      const reason = this.#reasonOfEarlierRefusal(from, message)
      if (service === undefined || reason !== undefined) this.#refuse(from, address, message, reason)
      // The publishers of a node that was down may have used these ids again.
      else if (message.kind === 'batch' && this.#isDown(from, message) && service.intake.isNew(from, message))
        this.#refuse(from, address, message, SENDER_IS_DOWN)
      else service.receive(from, message, bytes)
    })
  }

  /** The message is from the leader of the current epoch, and this node is one of its replicas. */
  toFollower(from: NodeId, address: StreamAddress, message: ToFollower, bytes: Buffer): void {
    if (message.kind !== 'open') {
      this.#follower?.receive(message, bytes)
      return
    }
    this.#stopFollowing()
    this.#follower = new StreamFollower(this.#node, this.replica, from, address, message.session)
    this.#follower.open(message)
  }

  laneChanged(node: NodeId, isOpen: boolean): void {
    this.#withLeader((service) => service?.laneChanged(node, isOpen))
    if (isOpen) this.#term?.check?.run()
  }

  tick(nowMs: number, stalledMs: number): void {
    const term = this.#term
    term?.service?.tick(nowMs, stalledMs)
    this.#follower?.tick()
    this.replica.repair?.tick()
    if (term?.check !== undefined) this.#checkAgain(term, term.check, nowMs)
    if (term?.reopenAtMs === undefined) return
    this.#offerToReplica()
    if (term.reopenAtMs <= nowMs) this.#start(term)
  }

  close(): void {
    this.#resign()
    this.#stopFollowing()
    this.replica.close()
  }

  #lead(record: QueueRecord): void {
    this.#resign()
    this.#term = {
      epochId: epochIdOf(record),
      startedMs: this.#node.clock.nowMs(),
      check: undefined,
      service: undefined,
      backlog: [],
      refused: new Map(),
      ignored: new Set(),
      reopenAtMs: undefined,
    }
    this.#start(this.#term)
  }

  #start(term: Term): void {
    const { replica } = this
    const node = this.#node
    term.reopenAtMs = undefined
    const open = async (): Promise<void> => {
      const log = await replica.open()
      const own = await replica.summary()
      if (this.#term !== term || replica.record === undefined) return
      const isPromoted = isResetDue(node.metadata.current, replica.record, log)
      term.check = new LeadCheck(node, replica, { log, own, isPromoted }, () => this.#serveAfterReset(term, log))
      term.check.run()
    }
    replica.run(open, () => this.#failedToStart(term))
  }

  /** After a forced promotion, the first chunk resets the consumers' positions before anything is served. */
  #serveAfterReset(term: Term, log: StreamLog): void {
    const { record } = this.replica
    if (record === undefined || !isResetDue(this.#node.metadata.current, record, log)) {
      this.#serve(term, log)
      return
    }

    term.check = undefined
    const isWanted = (): boolean => this.#term === term
    const reset = async (): Promise<void> => {
      await resetPositions(this.#node, record, log, isWanted)
      if (isWanted()) this.#serve(term, log)
    }
    this.replica.run(reset, () => this.#failedToStart(term))
  }

  #serve(term: Term, log: StreamLog): void {
    const { replica } = this
    const node = this.#node
    if (replica.record === undefined) return
    term.check = undefined
    replica.failure = undefined
    const leader = new StreamLeader(node, replica, log, replica.record, this.#options)
    term.service = new LeaderService(node, leader, this.#options.coordinator)
    for (const action of term.backlog.splice(0)) action(term.service)
    for (const from of term.ignored) node.network.send(from, leader, { kind: 'reconnect' })
  }

  #failedToStart(term: Term): void {
    if (this.#term !== term) return
    term.reopenAtMs = this.#node.clock.nowMs() + REOPEN_MS
    for (const action of term.backlog.splice(0)) action(undefined)
  }

  /** Repeats the comparison, and refuses the waiting requests once it takes longer than a restart of the other nodes. */
  #checkAgain(term: Term, check: LeadCheck, nowMs: number): void {
    check.run()
    if (term.service !== undefined || nowMs - term.startedMs < CHECK_PATIENCE_MS) return
    if (this.replica.failure === undefined) {
      this.#node.log.error('stream replica may lack confirmed messages: waiting for another', this.replica.logFields)
    }
    this.replica.failure = 'it may lack confirmed messages, and no replica that has them all is reachable'
    for (const action of term.backlog.splice(0)) action(undefined)
  }

  /** Only a tick calls it, because replicas that all fail would otherwise pass the stream on without a pause. */
  #offerToReplica(): void {
    const { record } = this.replica
    if (record === undefined) return
    const { metadata } = this.#node
    const to = completeReplicas(record).find((node) => node !== record.leader && metadata.current.member(node)?.running)
    if (to !== undefined) metadata.propose({ kind: 'transferLeader', uid: record.uid, to, isRescue: true }, () => {})
  }

  /**
   * Defined if the batch was sealed before its node knew of a refusal. If it were stored and the refusal got lost, the
   * refused batch would be resent and pass for a duplicate.
   */
  #reasonOfEarlierRefusal(from: NodeId, message: ToLeader): string | undefined {
    const refused = this.#term?.refused.get(from)
    if (message.kind !== 'batch' || message.incarnation !== refused?.incarnation) return undefined
    return message.oldest <= refused.sequence ? refused.reason : undefined
  }

  /** An unlisted node was removed, because `StreamDirectory` passes on no batch of a node that may have just joined. */
  #isDown(node: NodeId, { incarnation, returns = 0 }: Batch): boolean {
    const member = this.#node.metadata.current.member(node)
    if (member?.isStandby === true) return member.incarnation > incarnation // It never runs, but republishes saved messages.
    return member === undefined || hasEnded(member, incarnation, returns)
  }

  #refuse(from: NodeId, address: StreamAddress, message: ToLeader, reason?: string): void {
    const { network } = this.#node
    const text = reason ?? `${LOG_IS_UNUSABLE}: ${this.replica.failure}`
    if (message.kind === 'batch') {
      const { incarnation, sequence, oldest } = message
      // A batch that is sent again has an `oldest` above its own sequence (PRODUCER-9).
      this.#term?.refused.set(from, { incarnation, sequence: Math.max(sequence, oldest), reason: text })
      network.send(from, address, { kind: 'refused', incarnation, sequence, reason: text })
    } else if (message.kind === 'askLeader') {
      network.replyTo(from, address.uid, message.id)(fail({ kind: 'unavailable', text }))
    } else this.#term?.ignored.add(from)
  }

  /** `action` gets undefined if the log cannot be opened. */
  #withLeader(action: (service: LeaderService | undefined) => void): void {
    const term = this.#term
    if (term === undefined) return
    if (term.service === undefined && term.reopenAtMs === undefined) term.backlog.push(action)
    else action(term.service)
  }

  #resign(): void {
    const service = this.#term?.service
    this.#term?.check?.close()
    this.#term = undefined
    service?.close()
  }

  #stopFollowing(): void {
    this.#follower?.close()
    this.#follower = undefined
  }
}
