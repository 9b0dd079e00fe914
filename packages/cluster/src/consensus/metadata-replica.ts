/**
 * The local replica of the metadata: takes proposals, passes them through Raft and applies the committed entries.
 * Upholds METADATA-1 to METADATA-5 of metadata-service.ts. It only sends messages to peers and does not track their
 * state.
 *
 * LINEAGE-1 The entries before a new lineage count as shared with the old one, and their indexes identify queues and
 * epochs. So a node that starts a lineage discards its uncommitted entries if the other nodes can commit different ones
 * in their place. It is then like a node that never received them. A forced start keeps them, because its commit index
 * may be outdated.
 */
import {
  assert,
  type Clock,
  fail,
  type Lineage,
  type Log,
  type NodeId,
  type QueueUid,
  type Random,
  type Timers,
} from '@warren/kernel'
import {
  type Applied,
  type Command,
  disabledFlagOf,
  encodeProposal,
  type Initiator,
  isStandbyOf,
  type Metadata,
  type MetadataEvent,
  needsDiskSpace,
  needsOrigin,
  type Origin,
  proposerName,
  type StartLineage,
} from '@warren/model'
import type { ConfigurationChange, Entry, Message, RaftNode, Ready } from '@warren/raft'
import type { AppliedMessage, VisibleMessage } from '../interfaces/control.ts'
import type {
  BarrierDone,
  ClusterSettings,
  EventsListener,
  LocalMember,
  ProposeDone,
  ProposeOutcome,
} from '../interfaces/metadata-access.ts'
import type { RaftRecovery, RaftStore } from '../interfaces/raft-store.ts'
import type { Unsubscribe } from '../interfaces/subscription.ts'
import type { PeerRequests } from '../peers/peer-requests.ts'
import { forcedTermStart } from './log-history.ts'
import { MetadataCopy } from './metadata-copy.ts'
import { EntrySlabs } from './proposals/entry-slabs.ts'
import { type PendingProposal, ProposalBook } from './proposals/proposal-book.ts'
import { ProposalForwarder } from './proposals/proposal-forwarder.ts'
import { RaftDriver, type RaftDriverHost } from './raft-driver.ts'
import { ReadBarrier } from './read-barrier.ts'
import { raftNodeOf } from './recovered-node.ts'
import { SliceTimer } from './slice-timer.ts'
import { StoreProgress } from './store-progress.ts'
import { type Answer, type LeaseLengths, Visibility } from './visibility/visibility.ts'

interface MetadataReplicaOptions {
  readonly self: LocalMember
  readonly store: RaftStore
  readonly recovery: RaftRecovery
  readonly requests: PeerRequests
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  readonly settings: ClusterSettings
  readonly leases: LeaseLengths
  /** See `VisibilityOptions`. */
  readonly mayBeLeftBehind: () => boolean
  /** The lineage that a blank node follows. */
  readonly lineage: Lineage
  readonly isSameLineage: (node: NodeId) => boolean
  /** Returns the name of a node whose disk is full, if a majority needs that node. */
  readonly fullDisk: () => string | undefined
  /** See `RaftDriverHost`. */
  readonly mayWriteBehind: () => boolean
  readonly send: (message: Message) => void
  readonly tell: (node: NodeId, message: AppliedMessage | VisibleMessage) => void
  /** Called when the members, their addresses or their running state may have changed. */
  readonly membersChanged: () => void
  readonly leaderChanged: (leader: NodeId | undefined) => void
  readonly onFailure: (error: Error) => void
}

/**
 * Why a node starts a lineage alone: an operator forced it and removes the `forgotten` members, or a partition
 * separated it from the `apart` members, which may continue in another lineage.
 */
export type LineageStart = Omit<StartLineage, 'kind' | 'lineage' | 'node'>

const STOPPING_TEXT = 'this node is stopping'
const RETRY_MS = 100
const READ_RETRY_MS = 500 // A read takes one round trip, so no response by then means that a message was lost.
const BARRIER_WAITERS_MAX = 100_000
/** DRIVER-12. Each step adds a few milliseconds to a turn, less than these queues add to a garbage collection. */
const QUEUES_PER_BATCH_SCALE = 16_384
const BATCH_SCALE_MAX = 16

export class MetadataReplica {
  readonly node: RaftNode
  readonly visibility: Visibility
  readonly storeProgress: StoreProgress
  readonly #options: MetadataReplicaOptions
  readonly #copy: MetadataCopy
  readonly #driver: RaftDriver
  readonly #receivedEntries = new EntrySlabs()
  readonly #book: ProposalBook
  readonly #forwarder: ProposalForwarder
  readonly #barrier: ReadBarrier
  readonly #slices: SliceTimer
  #isFlushScheduled = false
  #isStopped = false

  constructor(options: MetadataReplicaOptions) {
    const { self, recovery, requests, clock, timers, settings } = options
    this.#options = options
    this.node = raftNodeOf(self.id, recovery, options.random)
    this.#copy = new MetadataCopy({
      node: this.node,
      recovery,
      lineage: options.lineage,
      supported: self.featureFlags,
      log: options.log,
    })
    this.storeProgress = new StoreProgress({ clock, store: options.store, ownQueues: () => this.#ownQueues() })
    this.#slices = new SliceTimer(clock, settings.sliceQueues)
    this.#book = new ProposalBook({
      proposer: proposerName(self.id, self.incarnation),
      pendingMax: settings.proposalsMax,
    })
    this.#driver = new RaftDriver({
      node: this.node,
      store: options.store,
      host: this.#driverHost(),
      clock,
      timers,
      snapshotLogBytes: settings.snapshotLogBytes,
      turnChangesMax: settings.turnChangesMax,
      snapshotBytes: recovery.snapshot?.state.length ?? 0,
    })
    this.#forwarder = new ProposalForwarder({
      node: this.node,
      book: this.#book,
      requests,
      clock,
      isSameLineage: (from) => options.isSameLineage(from),
      supported: self.featureFlags,
      wake: () => this.#driver.wake(),
      hurry: () => this.#driver.hurry(),
      retryMs: RETRY_MS,
    })
    this.#barrier = new ReadBarrier({
      ask: (context) => this.#askReadIndex(context),
      retryMs: READ_RETRY_MS,
      waitersMax: BARRIER_WAITERS_MAX,
    })
    const { deadlineMs } = settings
    this.visibility = new Visibility({ ...options, replica: this, deadlineMs })
  }

  get metadata(): Metadata {
    return this.#copy.metadata
  }

  get lineage(): Lineage {
    return this.#copy.lineage
  }

  get appliedLineage(): Lineage {
    return this.#copy.appliedLineage
  }

  get isWhole(): boolean {
    return this.#copy.isWhole
  }

  get appliedIndex(): number {
    return this.#copy.appliedIndex
  }

  /** The time from the local append to the commit, for the last sampled change. */
  get commitLatencyMs(): number {
    return this.#driver.commits.latencyMs
  }

  /** A sole voter campaigns at once instead of waiting for the election timeout. */
  start(): void {
    const { voters } = this.node.configuration
    if (voters.length === 1 && voters[0] === this.node.id) this.node.campaign()
    this.#driver.wake()
  }

  propose(given: Command, done: ProposeDone, countMax?: number, initiator?: Initiator): void {
    const { clock, settings } = this.#options
    if (this.#isStopped) {
      this.#failSoon(done, STOPPING_TEXT)
      return
    }
    const valid = this.metadata.validator.validate(given)
    if (!valid.ok) {
      this.#options.timers.soon(() => done(valid))
      return
    }
    const command = valid.value
    const flag = disabledFlagOf(command, this.metadata.featureFlags)
    if (flag !== undefined) {
      this.#options.timers.soon(() => done(fail({ kind: 'featureFlagDisabled', flag })))
      return
    }
    const refusal = this.metadata.partitionRefusal(command)
    if (refusal !== undefined) {
      this.#options.timers.soon(() => done(fail(refusal)))
      return
    }
    const fullNode = needsDiskSpace(command) ? this.#options.fullDisk() : undefined
    if (fullNode !== undefined) {
      this.#options.timers.soon(() => done(fail({ kind: 'diskFull', node: fullNode })))
      return
    }
    const pending = this.#book.add(command, clock.nowMs() + settings.deadlineMs, done)
    if (pending === undefined) {
      this.#failSoon(done, 'too many metadata changes are pending')
      return
    }
    pending.countMax = countMax
    if (needsOrigin(command)) pending.origin = this.#originOf(initiator)
    this.visibility.proposed(command)
    this.#flushSoon()
  }

  /**
   * Proposes a configuration change with its command, on the leader only. Returns false, and never calls `done`, if
   * Raft cannot accept the change now.
   */
  proposeConfiguration(
    change: ConfigurationChange,
    command: Command,
    done: ProposeDone,
    initiator?: Initiator,
  ): boolean {
    const { clock, settings } = this.#options
    // The caller decided on the applied members, which are outdated until the previous change is applied.
    if (this.#isStopped || this.appliedIndex < this.node.configurationIndex) return false
    const pending = this.#book.add(command, clock.nowMs() + settings.deadlineMs, done, true)
    if (pending === undefined) return false
    pending.origin = this.#originOf(initiator)
    const appended = this.node.proposeConfiguration(change, encodeProposal(this.#book.proposalOf(pending)))
    if (appended.ok) pending.sentInTerm = appended.value.term
    else this.#book.forget(pending)
    this.#driver.wake()
    return appended.ok
  }

  changeVoters(change: ConfigurationChange): boolean {
    const appended = this.node.proposeConfiguration(change, NO_COMMAND)
    this.#driver.wake()
    return appended.ok
  }

  /** Unsafe: starts a new lineage in which this node is the only voter and the other members are learners (LINEAGE-1). */
  startOwnLineage(lineage: Lineage, how: LineageStart, initiator?: Initiator): void {
    const { self, clock, settings } = this.#options
    this.#copy.begins(lineage)
    const { forgotten } = how
    // A forced start keeps its uncommitted entries, which replicas may have seen.
    const isForced = how.takesOver === true || how.promotesSite === true
    const keepsAll = isForced || how.isExclusive === true || this.#isInEveryMajority()
    const lastKept = keepsAll ? this.node.lastIndex : this.node.commitIndex
    const { voters, learners } = this.node.configurationAt(lastKept)
    const others = [...voters, ...learners].filter((id) => id !== self.id && !forgotten.includes(id as NodeId))
    const command: Command = { kind: 'startLineage', lineage, node: self.id, ...how }
    const pending = this.#book.add(command, clock.nowMs() + settings.deadlineMs, () => undefined, true)
    assert(pending !== undefined, 'a configuration change is always accepted')
    pending.origin = this.#originOf(initiator)
    const termStart = forcedTermStart(this.node, lastKept, this.#options.random)
    const context = encodeProposal({ ...this.#book.proposalOf(pending), termStart })
    pending.sentInTerm = this.node.forceConfiguration(others, context, lastKept).term
    this.#barrier.restart()
    this.visibility.beganAlone()
    this.#driver.wake()
  }

  /**
   * Accepts the Raft messages of a lineage that continues this node's committed entries, and of no other. Pending
   * proposals fail instead of being resent: as the leader of the old lineage, this node may have declared the others down.
   */
  followLineage(lineage: Lineage): void {
    const mayHaveLed = this.#options.self.firstNode === undefined
    if (mayHaveLed) this.#book.failAll('the cluster has continued without this node')
    this.#copy.follows(lineage)
    this.#barrier.restart()
    this.#driver.wake()
  }

  /** Fails all pending proposals, barriers and responses. */
  failPending(text: string): void {
    this.#book.failAll(text)
    this.#barrier.failAll()
    this.visibility.failAll(text)
  }

  /** See `ReadBarrier.add`. */
  barrier(done: BarrierDone, awaitsIndex = true): void {
    const { clock, timers, settings } = this.#options
    if (this.#isStopped || !this.#barrier.add(clock.nowMs() + settings.deadlineMs, done, awaitsIndex)) {
      timers.soon(() => done({ kind: 'unavailable', text: 'this node cannot serve metadata reads at the moment' }))
      return
    }
    this.#flushSoon()
  }

  onEvents(listener: EventsListener, onNoEvents?: () => void): Unsubscribe {
    return this.#copy.onEvents(listener, onNoEvents)
  }

  onRestored(listener: (metadata: Metadata) => void): Unsubscribe {
    return this.#copy.onRestored(listener)
  }

  step(message: Message): void {
    this.node.step(this.#receivedEntries.copyEntries(message))
    this.visibility.stepped(message.from)
    this.#driver.hurry()
  }

  wake(): void {
    this.#driver.wake()
  }

  tick(nowMs: number, ticks: number): void {
    for (let i = 0; i < ticks; i++) this.node.tick()
    this.#book.tick(nowMs, this.node.lastIndex - this.appliedIndex)
    this.#barrier.tick(nowMs)
    this.#forwarder.tick(nowMs)
    this.visibility.tick(nowMs)
    this.storeProgress.tick(nowMs, this.#driver.writesBehind)
    this.#driver.wake()
  }

  /** Extends the deadlines of the pending proposals and barriers. */
  postpone(delayMs: number): void {
    this.#book.postpone(delayMs)
    this.#barrier.postpone(delayMs)
  }

  stop(): void {
    this.#isStopped = true
    this.#driver.stop()
    this.metadata.applySlice(Number.POSITIVE_INFINITY) // Salvage and `reset` read the metadata of a stopped service.
    this.#book.failAll(STOPPING_TEXT)
    this.#barrier.failAll()
    this.visibility.stop(STOPPING_TEXT)
  }

  #originOf(initiator?: Initiator): Origin {
    const atMs = Math.floor(this.#options.clock.wallMs())
    return { atMs, actor: initiator?.actor, cause: initiator?.cause, messages: initiator?.messages }
  }

  #isInEveryMajority(): boolean {
    const { id, configuration, configurationIndex, commitIndex } = this.node
    return configurationIndex <= commitIndex && configuration.voters.length <= 2 && configuration.voters.includes(id)
  }

  #flushSoon(): void {
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    if (this.#driver.isLoadLow) {
      this.#forwarder.flush()
      this.#driver.begin()
    }
    this.#options.timers.soon(() => {
      this.#isFlushScheduled = false
      if (this.#isStopped) return
      this.#forwarder.flush()
      this.#barrier.advance(this.#options.clock.nowMs())
      this.#driver.run()
    })
  }

  #askReadIndex(context: number): boolean {
    const asked = this.node.readIndex(context).ok
    this.#driver.wake()
    return asked
  }

  #driverHost(): RaftDriverHost {
    return {
      send: (message) => this.#options.send(message),
      apply: (entry) => this.#apply(entry),
      hasUnfinishedEntry: () => this.metadata.unfinished !== undefined,
      readsConfirmed: (reads) => {
        for (const read of reads) this.#barrier.confirmed(read)
        this.#barrier.advance(this.#options.clock.nowMs())
      },
      batchScale: () => Math.min(BATCH_SCALE_MAX, 1 + Math.floor(this.metadata.queueCount / QUEUES_PER_BATCH_SCALE)),
      // A start without a leader must not have older metadata than the message log.
      storesCommitFirst: () => this.metadata.member(this.#options.self.id)?.isStandby === true,
      mayWriteBehind: this.#options.mayWriteBehind,
      setAheadOfStore: (isAhead) => this.storeProgress.setAhead(isAhead),
      beginRestore: (snapshot) => this.#copy.beginRestore(snapshot, () => this.#restored()),
      beginSnapshot: () => this.metadata.beginSnapshot(),
      readyHandled: (ready) => this.#readyHandled(ready),
      failed: (error) => {
        this.stop()
        this.#options.onFailure(error)
      },
    }
  }

  #ownQueues(): ReadonlySet<QueueUid> {
    const { id } = this.#options.self
    const own = new Set<QueueUid>()
    for (const queue of this.metadata.queues())
      if (queue.leader === id || isStandbyOf(queue, id) || queue.mirrors.includes(id)) own.add(queue.uid)
    return own
  }

  #apply(entry: Entry): number {
    const made = this.#copy.apply(entry, this.#slices.begin())
    if (made === undefined) return 0
    const { events, outcome } = made.applied
    const { proposer, sequence, command } = made.proposal
    if (events.some(isOfMembers)) this.#options.membersChanged()
    this.#endSlice()
    // A command counts as applied only after its last slice.
    if (this.metadata.unfinished !== undefined) return events.length

    const pending = this.#book.take(proposer, sequence)
    this.visibility.applied(entry.index, command.kind, pending && this.#answerTo(pending, outcome))
    return events.length
  }

  /** No proposal or barrier can end between the slices of a command, so that time does not count against them. */
  #endSlice(): void {
    const delayMs = this.#slices.end(this.metadata.unfinished === undefined)
    if (delayMs > 0) this.postpone(delayMs)
  }

  /** Computes the outcome now, although the response may be sent later. */
  #answerTo(pending: PendingProposal, applied: Applied['outcome']): Answer {
    this.#forwarder.settled(pending)
    const isKnown = applied.ok || applied.error.kind !== 'outcomeUnknown'
    const outcome = isKnown ? applied : this.#outcomeNow(pending)
    const { deadlineMs, done } = pending
    return { deadlineMs, done: (error) => done(error === undefined ? outcome : fail(error)) }
  }

  /**
   * Derives the outcome of a command that was applied inside a received snapshot. If the requested state exists, the
   * command succeeded. A refusal proves nothing, because the command's own effect may be the cause.
   */
  #outcomeNow(pending: PendingProposal): ProposeOutcome {
    const now = this.metadata.evaluate(pending.command)
    if (now?.ok) return now
    return fail({ kind: 'unavailable', text: 'the change was committed, but its outcome is not known' })
  }

  #restored(): void {
    this.#options.membersChanged()
    this.#book.resendAll() // The snapshot may include pending proposals. Only sending them again reveals which.
    this.#barrier.applied(this.appliedIndex)
    this.visibility.restored()
  }

  #readyHandled(ready: Ready): void {
    for (const state of ready.readStates) this.#barrier.confirmed(state)
    for (const context of ready.readsLost) this.#barrier.lost(context)
    this.#barrier.applied(this.appliedIndex)
    if (ready.roleChange !== undefined) {
      const { role, term, leader } = ready.roleChange
      this.#options.log.info('raft role changed', { role, term, leader })
      if (role !== 'leader') this.#book.failConfigurations('the leader changed')
      this.#forwarder.flush()
      this.#barrier.retryLost()
      this.visibility.leaderChanged()
      this.#options.leaderChanged(leader as NodeId | undefined)
    }
    this.visibility.entriesApplied()
    this.#barrier.advance(this.#options.clock.nowMs())
  }

  #failSoon(done: ProposeDone, text: string): void {
    this.#options.timers.soon(() => done(fail({ kind: 'unavailable', text, isNotSubmitted: true })))
  }
}

const NO_COMMAND = new Uint8Array(0)

function isOfMembers({ kind }: MetadataEvent): boolean {
  return kind.startsWith('member') || kind.startsWith('node')
}
