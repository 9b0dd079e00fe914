/**
 * A commit whose messages a queue's notes cannot hold, because they go to a stream or are too large. They wait in the
 * vhost's commit queue, which works like the queue of a transactional exchange.
 *
 *   stage the messages -> commit their decision with the rest of the transaction -> wait until the targets have them
 *
 * STAGED-1 The decision is one more publish of an atomic commit, and follows the confirms of all staged messages. The
 * commit queue then releases them once, whatever happens to this node. Without a decision it discards them.
 * STAGED-2 The targets admit the staged messages before the decision. If a target fills up afterwards, they wait.
 * STAGED-3 Only the first staged message begins a transaction. So the rest of a commit that was rolled back as abandoned
 * cannot be committed.
 * STAGED-4 The commit succeeds only when every target has confirmed, so that later publishes do not overtake it. It
 * waits for as long as its own messages, or those of earlier commits, are being released.
 * STAGED-5 A staged message goes to the queues to which it was routed, also if they are renamed before its release.
 * STAGED-6 A decision for a transactional exchange is part of the atomic commit, so that no contrary one overtakes it. It
 * is also staged behind its messages, because the exchange may forget it before they arrive.
 */

import type { QueueHandle } from '@warren/broker'
import { type PartFailure, SinglePublish } from '@warren/broker'
import type { Demand } from '@warren/broker/transactions'
import { longstr } from '@warren/codec'
import { MessageRef, NO_TTL, type VhostName } from '@warren/kernel'
import {
  COMMIT_QUEUE,
  type DeclareQueue,
  isTransactionQueue,
  type QueueRecord,
  TRANSACTION_OUTCOME,
} from '@warren/model'
import { decisionEntry, entryMessage, stagedEntry } from '../transactional-exchange/staged-message.ts'
import { headerLookup, TRANSACTIONAL_COST } from '../transactional-exchange/transaction-messages.ts'
import {
  addDemand,
  COMMITTED,
  type Commit,
  type CommitDone,
  type CommitOutcome,
  type CommitPublish,
  demandOn,
  readPublish,
  rolledBack,
} from './commit.ts'
import { type Ask, type CommitDependencies, DEADLINE_MS, RETRY_MS } from './commit-protocol.ts'

/** The messages are staged in batches of this size. Each is confirmed before the next begins. */
const BATCH_BYTES = 4 * 1024 ** 2

const UNRELEASED: CommitOutcome = {
  kind: 'unknown',
  reason: 'a queue or stream has yet to accept its messages',
  cause: 'leaderUnreachable',
}

export interface StagingHost extends CommitDependencies {
  readonly ask: Ask
  /** Commits atomically without staging. */
  commitRest(commit: Commit, done: CommitDone): void
  /** Whether the queue can refuse a message. */
  mayRefuse(record: QueueRecord): boolean
}

export class StagedCommit {
  readonly #host: StagingHost
  readonly #id: string
  readonly #commit: Commit
  readonly #done: CommitDone
  readonly #staged: CommitPublish[] = []
  readonly #rest: CommitPublish[] = []
  readonly #demands = new Map<QueueHandle, Demand>()
  readonly #isLarge: boolean
  readonly #message = new MessageRef()

  /** Unless the commit `isLarge`, only its messages for streams are staged. */
  constructor(host: StagingHost, id: string, commit: Commit, isLarge: boolean, done: CommitDone) {
    this.#host = host
    this.#id = id
    this.#commit = commit
    this.#isLarge = isLarge
    this.#done = done
  }

  begin(): void {
    const { publishes } = this.#commit
    const { directory } = this.#host
    let next = 0
    directory.turn.inSlices(() => {
      if (!directory.isOpen) return undefined
      const publish = publishes[next]
      if (publish === undefined) {
        this.#admit()
        return undefined
      }

      next += 1
      this.#sort(publish)
      return TRANSACTIONAL_COST + publish.targets.length
    })
  }

  /** Divides the targets of a publish between the staged messages and the rest of the commit. */
  #sort(publish: CommitPublish): void {
    const message = this.#message
    readPublish(publish, message)
    const isStaged = ({ kind }: QueueHandle): boolean => kind === 'stream' || this.#isLarge
    const isDecision = ({ record }: QueueHandle): boolean =>
      isTransactionQueue(record.name) && headerLookup(message)(TRANSACTION_OUTCOME) !== undefined
    const targets = publish.targets.filter(isStaged)
    const rest = publish.targets.filter((target) => !isStaged(target) || isDecision(target))
    if (targets.length > 0)
      this.#staged.push(targets.length === publish.targets.length ? publish : { ...publish, targets })
    if (rest.length > 0) this.#rest.push({ ...publish, targets: rest })
    for (const target of targets) addDemand(demandOn(this.#demands, target), target, message)
  }

  #admit(): void {
    for (const target of this.#demands.keys()) if (!this.#host.mayRefuse(target.record)) this.#demands.delete(target)
    const { directory } = this.#host
    const vhost = this.#staged[0]?.targets[0]?.record.vhost
    const bytesOf = ([{ record }, { recordBytes = 0 }]: readonly [QueueHandle, Demand]) =>
      [record, recordBytes] as const
    const refusing = directory.lengthLimits.firstRefusing([...this.#demands].map(bytesOf))
    if (refusing !== undefined) this.#done(rolledBack(refusing.target, 'refused', 'storageLimit'))
    else if (vhost === undefined) this.#host.commitRest({ ...this.#commit, staged: new Map() }, this.#done)
    else withCommitQueue(this.#host, vhost, this.#done, (queue) => this.#stage(queue, 0))
  }

  /** Stages the batch that begins at `from`, and continues once it is confirmed. */
  #stage(queue: QueueRecord, from: number): void {
    const { directory, timers } = this.#host
    let [at, bytes] = [from, 0]
    let unanswered = 1 // The extra one delays the outcome until the end of the batch.
    let hasFailed = false
    let firstFailure: PartFailure | undefined
    const proceed = (): void => {
      if (hasFailed)
        this.#discard(
          queue,
          rolledBack(queue, this.#current(queue)[0]?.takesPublishes ? 'refused' : 'unavailable', firstFailure?.cause),
        )
      else if (at < this.#staged.length) this.#stage(queue, at)
      else this.#decide(queue)
    }
    const answered = (isSafe: boolean, failure?: PartFailure): void => {
      unanswered -= 1
      hasFailed ||= !isSafe
      firstFailure ??= failure
      if (unanswered === 0) timers.soon(proceed)
    }

    directory.turn.inSlices(() => {
      if (!directory.isOpen) return undefined
      const publish = this.#staged[at]
      if (publish === undefined || bytes >= BATCH_BYTES || hasFailed) {
        answered(true)
        return undefined
      }

      const targets = publish.targets.map(({ record }) => record)
      readPublish(publish, this.#message)
      const entry = stagedEntry(directory, { id: this.#id, isFirst: at === 0, targets }, this.#message)
      at += 1
      bytes += entry.length
      unanswered += 1
      this.#publish(queue, entry, answered)
      return TRANSACTIONAL_COST + targets.length
    })
  }

  #publish(queue: QueueRecord, entry: Buffer, done: (isSafe: boolean, failure?: PartFailure) => void): void {
    const targets = this.#current(queue)
    this.#host.directory.dispatcher.publish(targets, targets.length, entryMessage(entry), new SinglePublish(done), 0)
  }

  #decide(queue: QueueRecord): void {
    const decision = { targets: this.#current(queue), buffered: entryMessage(decisionEntry(this.#id, 'commit')) }
    const rest = this.#rest.map((publish) => ({
      ...publish,
      targets: publish.targets.flatMap(({ record }) => this.#current(record)),
    }))
    const staged = new Map<QueueHandle, Demand>()
    // The targets admit the staged messages before the decision.
    for (const [{ record }, demand] of this.#demands)
      for (const target of this.#current(record)) if (target.kind !== 'stream') staged.set(target, demand)
    const commit = { ...this.#commit, publishes: [...rest, { ...decision, delayMs: NO_TTL }], staged }
    this.#host.commitRest(commit, (outcome) => {
      if (outcome.kind === 'committed') this.#awaitRelease(queue)
      else if (outcome.kind === 'rolledBack') this.#discard(queue, outcome)
      else this.#done(outcome)
    })
  }

  /** The commit queue discards the messages by itself if this rollback is lost. */
  #discard(queue: QueueRecord, outcome: CommitOutcome): void {
    this.#publish(queue, decisionEntry(this.#id, 'rollback'), () => {})
    this.#done(outcome)
  }

  /** The commit succeeds only when every target has confirmed, so that later publishes do not overtake it. */
  #awaitRelease({ uid }: QueueRecord): void {
    const { ask, timers } = this.#host
    let isOver = false
    const end = (outcome: CommitOutcome): void => {
      isOver = true
      deadline.cancel()
      this.#done(outcome)
    }
    let deadline = timers.after(DEADLINE_MS, () => end(UNRELEASED))
    const renewDeadline = (): void => {
      deadline.cancel()
      deadline = timers.after(DEADLINE_MS, () => end(UNRELEASED))
    }
    const inquire = (): void =>
      ask(uid, { kind: 'awaitRelease', id: this.#id, attempt: 0 }, (answer) => {
        if (isOver) return
        if ('isAdvancing' in answer) renewDeadline()
        if (answer.kind === 'done') end(COMMITTED)
        else if (answer.kind === 'deleted') end(UNRELEASED)
        else timers.after(RETRY_MS, inquire)
      })
    inquire()
  }

  /** The queue may have changed its leader, or been deleted, since the commit began. */
  #current({ uid }: QueueRecord): readonly QueueHandle[] {
    const record = this.#host.metadata.current.queueByUid(uid)
    return record === undefined ? [] : [this.#host.directory.get(record)]
  }
}

/** Passes the vhost's commit queue to `use`, after declaring it if necessary. If that fails, the commit is rolled back. */
export function withCommitQueue(
  { directory, metadata }: CommitDependencies,
  vhost: VhostName,
  done: CommitDone,
  use: (queue: QueueRecord) => void,
): void {
  const proceed = (): void => {
    const queue = metadata.current.queue(vhost, COMMIT_QUEUE)
    if (queue === undefined) done(rolledBack({ name: COMMIT_QUEUE }, 'unavailable'))
    else use(queue)
  }
  if (metadata.current.queue(vhost, COMMIT_QUEUE) !== undefined) proceed()
  else metadata.propose(declareCommitQueue(vhost, directory.nodeId), proceed)
}

function declareCommitQueue(vhost: VhostName, leader: DeclareQueue['leader']): DeclareQueue {
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: true }
  const type = { name: 'x-queue-type', value: longstr('classic') }
  return { kind: 'declareQueue', vhost, name: COMMIT_QUEUE, ...flags, leader, mirrors: [], arguments: [type] }
}
