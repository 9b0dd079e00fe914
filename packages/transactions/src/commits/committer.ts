/**
 * Commits the transactions of this node's clients, in every protocol (decision 0053).
 *
 * COMMIT-1 Every queue admits all its messages before any is written. The length limits do not apply a second time.
 * COMMIT-2 A commit is reported as rolled back only if nothing of it can take effect.
 * COMMIT-3 A commit whose queues are all on this node alone is one block of the message log, which a crash preserves
 * whole or not at all. Its messages are delivered once that block is synced.
 * COMMIT-4 A commit that publishes fails if a message that it acknowledges is gone, or if it settles two deliveries of one
 * message. So the result of a redelivered message is published once, by one worker or by two.
 * COMMIT-5 One message for one queue, and the acknowledgements of one queue, are atomic by themselves. Any other commit is
 * a `TwoPhaseCommit`, within a `StagedCommit` if it is large or publishes to a stream.
 * COMMIT-6 A stream whose consumer groups settle messages is a part of the `TwoPhaseCommit`. It cannot store the decision
 * for other parts, so the vhost's commit queue does, unless the commit has a queue that outlives a crash.
 * COMMIT-7 One block and two phases each write all messages in one turn, so a commit with more messages is staged.
 *
 * Concurrent two-phase commits on the same queues are made as one (`CommitGrouper`).
 */

import type { QueueDirectory, QueueHandle } from '@warren/broker'
import { type ConfirmParts, type PartFailure, publishDelayed, SinglePublish, SplitPublish } from '@warren/broker'
import type { AdmittedDemand, Demand } from '@warren/broker/transactions'
import { CommitQueue } from '@warren/broker/transactions'
import { assertNever, type Clock, MessageRef, present, type QueueUid, type Timer } from '@warren/kernel'
import {
  isBelowMinimum,
  isExpiryLossless,
  isJustPromoted,
  isTransactionQueue,
  mayRefuse,
  QUEUE_TYPES,
  type QueueRecord,
  replicasMin,
} from '@warren/model'
import type { LimitOwner, LimitTable } from '@warren/resources'
import { AcknowledgementCommit } from './acknowledgement-commit.ts'
import {
  addDemand,
  COMMITTED,
  type Commit,
  type CommitDone,
  type CommitOutcome,
  demandOn,
  exactCause,
  type Removals,
  readPublish,
  removedBy,
  rolledBack,
} from './commit.ts'
import { CommitGrouper, type GroupCounts } from './commit-grouper.ts'
import { type CommitPlan, type CommitShape, type CommitSize, planOf } from './commit-plan.ts'
import type { Ask, CommitDependencies } from './commit-protocol.ts'
import { StagedCommit, type StagingHost, withCommitQueue } from './staged-commit.ts'
import { isLasting, TwoPhaseCommit } from './two-phase-commit.ts'

/** Releasing this many takes several seconds, for which the vhost's other staged commits wait. */
const COPIES_MAX = 500_000
/** An upper bound for the bytes that each queue adds to a message's entry in the log. */
const TARGET_BYTES = 32
/** The JSON around the id of a message for a transactional exchange, in the demand of a staged commit. */
const ENTRY_BYTES = 10
const FULL_DISK_CHECK_MS = 500

const TOO_LARGE: CommitOutcome = {
  kind: 'rolledBack',
  cause: 'transactionRefused',
  reason:
    'its transaction ids and decisions for transactional exchanges exceed 16 MiB; commit fewer messages at a time',
}
const TOO_MANY: CommitOutcome = {
  kind: 'rolledBack',
  cause: 'transactionRefused',
  reason: `it publishes more than ${COPIES_MAX} messages, counted once for each queue; commit fewer messages at a time`,
}

type Demands = ReadonlyMap<QueueHandle, Demand>
type LocalSource = readonly [queue: CommitQueue, removals: Removals]

export class Committer {
  readonly #dependencies: CommitDependencies
  readonly #directory: QueueDirectory
  readonly #limits: LimitTable
  readonly #ask: Ask
  readonly #idPrefix: string
  readonly #message = new MessageRef()
  readonly #stagingHost: StagingHost
  readonly #grouper: CommitGrouper
  #lastId = 0

  /** `idPrefix` is unique to this node and its incarnation. */
  constructor(
    dependencies: CommitDependencies & { readonly clock: Clock },
    limits: LimitTable,
    ask: Ask,
    idPrefix: string,
  ) {
    this.#dependencies = dependencies
    this.#directory = dependencies.directory
    this.#limits = limits
    this.#ask = ask
    this.#idPrefix = idPrefix
    this.#stagingHost = {
      ...dependencies,
      ask,
      commitRest: (commit, done) => this.commit(commit, done),
      mayRefuse: (record) => this.#mayRefuse(record) || isExpiryLossless(record),
    }
    this.#grouper = new CommitGrouper({
      ...dependencies,
      start: (commit, terms, done) => {
        // A commit can still be waiting for its group when the application stops.
        if (this.#directory.isOpen) new TwoPhaseCommit(dependencies, ask, this.#nextId(), commit, done, terms).send()
      },
    })
  }

  get groupCounts(): Readonly<GroupCounts> {
    return this.#grouper.counts
  }

  /** Call it before a channel with a commit under way requeues its messages (GROUPED-7). */
  clientClosing(client: Commit['client']): void {
    this.#grouper.startWaitingOf(client)
  }

  /** Calls `done` once, possibly during this call. After a commit, the caller still settles all its deliveries. */
  commit(commit: Commit, done: CommitDone): void {
    const copies = commit.publishes.reduce((sum, { targets }) => sum + targets.length, 0)
    if (copies > COPIES_MAX) {
      done(TOO_MANY)
      return
    }

    const { demands, size } = this.#measure(commit, copies)
    const targets = [...demands.keys()]
    const obstacle = this.#obstacleTo(targets, size.loggedBytes > 0) ?? this.#repetitionIn(commit, copies)
    if (obstacle !== undefined) {
      done(obstacle)
      return
    }

    const plan = planOf(this.#shapeOf(commit, targets, size))
    const awaitsStreams = plan.kind !== 'singlePublish'
    const unsafe = awaitsStreams
      ? this.#streamsOf(commit, targets).find((record) => this.#lacksReplicas(record))
      : undefined
    if (unsafe === undefined) this.#carryOut(plan, commit, demands, size, done)
    else done(rolledBack(unsafe, 'unsafe'))
  }

  #carryOut(plan: CommitPlan, commit: Commit, demands: Demands, size: CommitSize, done: CommitDone): void {
    const dependencies = this.#dependencies
    switch (plan.kind) {
      case 'oneBlock':
        this.#commitInOneBlock(commit, demands, done)
        break
      case 'singlePublish':
        this.#commitByPublishing(commit, demands, done)
        break
      case 'acknowledgements': {
        const [uid, { acks }] = present([...commit.removals][0], 'COMMIT-5: the commit acknowledges in one queue')
        new AcknowledgementCommit(dependencies, this.#ask, { id: this.#nextId(), uid, indexes: acks }, done).send()
        break
      }
      case 'twoPhase': {
        const targets = Array.from(demands.keys(), ({ record }) => record)
        this.#grouper.add(commit, targets, size, done)
        break
      }
      case 'twoPhaseInCommitQueue': {
        const { vhost } = present(this.#streamsOf(commit, [])[0], 'COMMIT-6: the commit has a consumer group')
        withCommitQueue(dependencies, vhost, done, ({ uid }) => {
          const removals = new Map(commit.removals).set(uid, { acks: [], discards: [] })
          new TwoPhaseCommit(dependencies, this.#ask, this.#nextId(), { ...commit, removals }, done).send()
        })
        break
      }
      case 'staged':
        new StagedCommit(this.#stagingHost, this.#nextId(), commit, plan.isLarge, done).begin()
        break
      case 'tooLarge':
        done(TOO_LARGE)
        break
      default:
        assertNever(plan)
    }
  }

  #nextId(): string {
    this.#lastId += 1
    return `${this.#idPrefix}.${this.#lastId}`
  }

  #measure({ publishes, staged }: Commit, copies: number): { demands: Demands; size: CommitSize } {
    const demands = new Map<QueueHandle, Demand>()
    const message = this.#message
    let [loggedBytes, copiedBytes] = [0, 0]

    for (const [target, demand] of staged ?? []) {
      const { entries } = demand
      demands.set(target, { ...demand, isStaged: true, ...(entries && { entries: [...entries] }) })
      for (const { id } of entries ?? []) copiedBytes += id.length + ENTRY_BYTES
    }

    for (const publish of publishes) {
      const { targets } = publish
      readPublish(publish, message)
      let isAnyLogged = false
      for (const target of targets) {
        addDemand(demandOn(demands, target), target, message)
        isAnyLogged ||= isLogged(target, message)
      }
      copiedBytes += message.recordBytes * targets.length
      if (isAnyLogged) loggedBytes += message.recordBytes + TARGET_BYTES * targets.length
    }
    message.dropSource()

    return { demands, size: { messages: publishes.length, copies, loggedBytes, copiedBytes } }
  }

  #shapeOf(commit: Commit, targets: readonly QueueHandle[], size: CommitSize): CommitShape {
    const { removals, groups, staged } = commit
    const hasGroups = groups !== undefined && groups.size > 0
    const queues = [...targets.map(({ record }) => record), ...this.#recordsOf(removals.keys())]

    const [removed] = removals.values()
    const hasOnlySource = removals.size === 1 && targets.length === 0 && !hasGroups
    // Only two phases are repeated until such a queue can admit the messages.
    const isAnyLoading = targets.some((target) => target.kind === 'local' && target.isLoading)
    return {
      ...size,
      isSinglePublish: !isAnyLoading && isSinglePublish(commit),
      mayBeRefusedRemotely: targets.some(({ kind, record }) => kind === 'remote' && this.#mayRefuse(record)),
      isOnThisNode:
        !hasGroups && !isAnyLoading && targets.every(isOnlyLocal) && this.#localSources(commit) !== undefined,
      soleQueueAcks: hasOnlySource && removed?.discards.length === 0 ? removed.acks.length : 0,
      hasQueue: targets.length + removals.size > 0,
      hasLastingQueue: queues.some(isLasting),
      hasStreamTarget: targets.some(({ kind }) => kind === 'stream'),
      groupStreams: this.#streamsOf(commit, []).length,
      isRestOfStaged: staged !== undefined,
    }
  }

  /** The streams among `targets`, and those of the commit's consumer groups. */
  #streamsOf({ groups }: Commit, targets: readonly QueueHandle[]): readonly QueueRecord[] {
    const published = targets.filter(({ kind }) => kind === 'stream').map(({ record }) => record)
    return groups === undefined ? published : [...published, ...this.#recordsOf(groups.keys())]
  }

  /** A planned move takes the former leader out of the sync set for a moment, which only delays the commit. */
  #lacksReplicas(stream: QueueRecord): boolean {
    if (!isBelowMinimum(stream)) return false
    const formerLeader = isJustPromoted(stream) ? stream.mirrors.at(-1) : undefined
    if (formerLeader === undefined || stream.syncSet.includes(formerLeader)) return true
    const isRunning = this.#dependencies.metadata.current.member(formerLeader)?.running === true
    return !isRunning || stream.syncSet.length + 1 < replicasMin(stream)
  }

  #obstacleTo(targets: readonly QueueHandle[], isAnyLogged: boolean): CommitOutcome | undefined {
    const { dispatcher, messageLog } = this.#directory
    if (isAnyLogged && dispatcher.refusesConfirms)
      return { kind: 'rolledBack', reason: 'no disc node is reachable', cause: dispatcher.confirmRefusalCause }
    for (const { kind, record, takesPublishes } of targets) {
      if (!takesPublishes) return rolledBack(record, 'unavailable')
      if (isAnyLogged && kind === 'local' && messageLog.isDiskFull) return rolledBack(record, 'diskFull')
    }
    return undefined
  }

  /** COMMIT-4. A new leader delivers unacknowledged messages again, also to the channel that still holds them. */
  #repetitionIn({ removals }: Commit, copies: number): CommitOutcome | undefined {
    if (copies === 0) return undefined
    for (const [uid, removed] of removals) {
      const deliveries = removed.acks.length + removed.discards.length
      const isRepeated = deliveries > 1 && removedBy(removed).size < deliveries
      const record = isRepeated ? this.#dependencies.metadata.current.queueByUid(uid) : undefined
      if (record !== undefined) return rolledBack(record, 'repeated')
    }
    return undefined
  }

  #recordsOf(uids: Iterable<QueueUid>): readonly QueueRecord[] {
    return [...uids].flatMap((uid) => this.#dependencies.metadata.current.queueByUid(uid) ?? [])
  }

  #mayRefuse(record: QueueRecord): boolean {
    const { vhost, declaredBy, name, settings } = record
    const isLimited = (owner: LimitOwner): boolean => Number.isFinite(this.#limits.of(owner)?.lengthBytes)
    if (isLimited({ kind: 'vhost', name: vhost })) return true
    if (declaredBy !== undefined && isLimited({ kind: 'user', name: declaredBy })) return true
    return mayRefuse(settings) || isTransactionQueue(name) || isBelowMinimum(record)
  }

  /** COMMIT-1, as far as this node can decide it. */
  #admit(demands: Demands): AdmittedDemand[] | CommitOutcome {
    const admitted: AdmittedDemand[] = []
    for (const [target, demand] of demands) {
      if (target.kind !== 'local') continue
      const answer = target.commits.admitAll(demand)
      if (typeof answer === 'string') return rolledBack(target.record, answer, exactCause(target.commits, answer))
      admitted.push(answer)
    }
    return admitted
  }

  /** Undefined unless COMMIT-3 applies to all removals. It does not to a rejection, which goes on to a dead-letter target. */
  #localSources({ removals }: Commit): readonly LocalSource[] | undefined {
    const sources: LocalSource[] = []
    for (const [uid, removed] of removals) {
      const queue = this.#directory.localHandle(uid)?.commits
      if (queue === undefined || queue.record.mirrors.length > 0 || removed.discards.length > 0) return undefined
      if (removed.acks.some((index) => queue.isLocked(index))) return undefined
      sources.push([queue, removed])
    }
    return sources
  }

  #commitByPublishing(commit: Commit, demands: Demands, done: CommitDone): void {
    const admitted = this.#admit(demands)
    if (!Array.isArray(admitted)) done(admitted)
    else this.#publish(commit, admitted, new SinglePublish((_isSafe, failure) => done(outcomeOf(failure))))
  }

  /** A crash preserves one block of the message log whole or not at all. */
  #commitInOneBlock(commit: Commit, demands: Demands, done: CommitDone): void {
    const sources = present(this.#localSources(commit), 'COMMIT-3: this node alone has the queues')
    const admitted = this.#admit(demands)
    if (!Array.isArray(admitted)) {
      done(admitted)
      return
    }

    // A commit that publishes needs every message that it acknowledges, so that a result is published once.
    const lacksMessage = ([queue, { acks }]: LocalSource): boolean => !acks.every((index) => queue.isRemovable(index))
    const lacking = demands.size > 0 ? sources.find(lacksMessage) : undefined
    if (lacking !== undefined) {
      done(rolledBack(lacking[0].record, 'removed'))
      return
    }

    const targets = [...demands.keys()].filter(isOnlyLocal).map(({ commits }) => commits)
    this.#writeBlock(commit, admitted, sources, isSinglePublish(commit) ? [] : targets, done)
  }

  /** The queues in `withheld` deliver the commit's messages only once the block is synced. */
  #writeBlock(
    commit: Commit,
    admitted: readonly AdmittedDemand[],
    sources: readonly LocalSource[],
    withheld: readonly CommitQueue[],
    done: CommitDone,
  ): void {
    const { messageLog } = this.#directory
    const holds = withheld.map((queue) => queue.withholdFrom(queue.nextIndex))
    let written: { readonly sequence: number; readonly lastIndexes: readonly number[] } | undefined
    const ended = (isSafe: boolean, failure?: PartFailure): void => {
      const { sequence, lastIndexes } = present(written, 'the outcome waits for piece 1, which follows the block')
      // A commit of transient messages can end before earlier commits are synced.
      const isLogSynced = isSafe && messageLog.durableSequence >= sequence
      if (isLogSynced) for (const [at, queue] of withheld.entries()) queue.safeUpTo(lastIndexes[at] ?? 0)
      for (const hold of holds) hold.release()
      done(outcomeOf(failure))
    }

    // The messages are piece 0 of the outcome, and the acknowledgements piece 1.
    const pieces = new SplitPublish(new SinglePublish(ended), 0, 2)
    messageLog.beginGroup()
    this.#publish(commit, admitted, pieces)
    const published = messageLog.appendedSequence
    for (const [queue, { acks }] of sources) queue.acknowledge(acks)
    messageLog.endGroup()
    written = { sequence: messageLog.appendedSequence, lastIndexes: withheld.map(({ lastIndex }) => lastIndex) }

    const awaitsLog = written.sequence > published && !messageLog.isDiskFull
    pieces.expect(1, awaitsLog ? 1 : 0)
    if (awaitsLog) this.#awaitSettlements(() => pieces.partDone(1))
  }

  /** A full disk is freed only by consuming, so acknowledgements wait for the log only until the disk is full. */
  #awaitSettlements(done: () => void): void {
    const { timers } = this.#dependencies
    let timer: Timer | undefined
    const end = (): void => {
      if (timer === undefined) return
      timer.cancel()
      timer = undefined
      done()
    }
    const checkLater = (): void => {
      timer = timers.after(FULL_DISK_CHECK_MS, () => (this.#directory.messageLog.isDiskFull ? end() : checkLater()))
    }
    checkLater()
    const tracker = new SinglePublish(end)
    tracker.expect(0, 1)
    this.#directory.awaitLog(tracker, 0)
  }

  /** Passes the admitted messages to their queues. They are publish 0 of `tracker`. */
  #publish({ publishes, client }: Commit, admitted: readonly AdmittedDemand[], tracker: ConfirmParts): void {
    const message = this.#message
    const parts = new SplitPublish(tracker, 0, publishes.length + 1) // The extra part delays the outcome until the end.
    CommitQueue.writeAdmitted(admitted, () => {
      for (const [at, publish] of publishes.entries()) {
        readPublish(publish, message)
        const gate = publishDelayed(this.#directory.dispatcher, publish.targets, message, publish.delayMs, parts, at)
        if (gate !== undefined && client.isOpen) client.host.waitAtGate(gate)
      }
    })
    message.dropSource()
    parts.expect(publishes.length, 0)
  }
}

function isOnlyLocal(queue: QueueHandle): queue is QueueHandle & { kind: 'local' } {
  return queue.kind === 'local' && queue.record.mirrors.length === 0
}

function isLogged({ record }: QueueHandle, message: MessageRef): boolean {
  return record.durable && (message.isPersistent || QUEUE_TYPES[record.settings.type].isAlwaysDurable)
}

function outcomeOf(failure: PartFailure | undefined): CommitOutcome {
  if (failure === undefined) return COMMITTED
  return { kind: 'unknown', reason: 'a queue did not confirm a message', cause: failure.cause }
}

/** One message to one queue is atomic by itself. */
function isSinglePublish({ publishes, removals, staged, groups }: Commit): boolean {
  const others = removals.size + (staged?.size ?? 0) + (groups?.size ?? 0)
  return others === 0 && publishes.length === 1 && publishes[0]?.targets.length === 1
}
