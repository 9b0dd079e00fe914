/**
 * One two-phase commit on the client's node. It passes the whole commit to the coordinator, and repeats it while a
 * leader changes. Once the coordinator has the commit, the outcome does not depend on this node.
 *
 * If this node leads all queues but the coordinator's, it prepares their parts itself, which saves a round trip. Only the
 * first attempt does so, and the coordinator refuses it if a part may have been aborted meanwhile (SERVE-5).
 */

import type { QueueDirectory } from '@warren/broker'
import { isCause, MessageRef, NO_TTL, type QueueUid, type Timer } from '@warren/kernel'
import { isDelayQueue, isExpiryLossless, isStream, QUEUE_TYPES, type QueueRecord } from '@warren/model'
import type { Lease } from '@warren/resources'
import { type MemoryRefusal, memoryRefusalText } from '@warren/resources'
import { withBuffer } from '../transactional-exchange/with-buffer.ts'
import {
  COMMITTED,
  type Commit,
  type CommitDone,
  type CommitOutcome,
  readPublish,
  rolledBack,
  UNANSWERED,
} from './commit.ts'
import {
  type Answer,
  type Ask,
  askAll,
  type CommitDependencies,
  type CommitRequest,
  DEADLINE_MS,
  type Part,
  type QueuePart,
  RETRY_MS,
  type Refused,
  tallyPrepares,
  UNSENT,
} from './commit-protocol.ts'
import { mayHaveSplitSince, splitVersion } from './split-version.ts'

/** A leader change, or the end of another commit, removes these obstacles. */
const TEMPORARY: ReadonlySet<Refused['obstacle']> = new Set(['unavailable', 'busy'])
const REASSIGNED: CommitOutcome = {
  kind: 'unknown',
  reason: 'its stream has been reassigned to another member of the consumer group',
  cause: 'transactionRefused',
}
const INCOMPLETE: CommitOutcome = {
  kind: 'unknown',
  reason: 'a queue may have discarded its part, after a network partition or the loss of another queue',
  cause: 'nodeIsolated',
}
/** As much as a connection may always use for transactions. */
const ADMITTED_BYTES_MAX = 65_536

export interface CommitTerms {
  /** The commit is repeated for this long. */
  readonly timeoutMs: number
  /** The commit is made of the commits of several clients (`CommitGrouper`). */
  readonly isGroup: boolean
}

export const ALONE: CommitTerms = { timeoutMs: DEADLINE_MS, isGroup: false }

export class TwoPhaseCommit {
  readonly #dependencies: CommitDependencies
  readonly #ask: Ask
  readonly #id: string
  readonly #hasPublishes: boolean
  readonly #isGroup: boolean
  /** Pays for the texts of the parts, each of which has its own copy of a message. */
  readonly #lease: Lease
  /** Defined if the texts do not fit in the vhost's memory. */
  readonly #memoryRefusal: MemoryRefusal | undefined = undefined
  readonly #deadline: Timer
  readonly #splits: string
  /** The first queue is the coordinator. */
  #parts: readonly QueuePart[]
  /** EXPIRY-3. The targets without which the commit fails. */
  readonly #required: readonly QueueRecord[]
  #done: CommitDone | undefined
  #attempt = 0
  /** An attempt may have been decided. */
  #isInDoubt = false
  /** Why the last attempt has not succeeded. */
  #refusal: Omit<Refused, 'kind'> | undefined = undefined

  constructor(dependencies: CommitDependencies, ask: Ask, id: string, commit: Commit, done: CommitDone, terms = ALONE) {
    const { current: metadata } = dependencies.metadata
    this.#dependencies = dependencies
    this.#ask = ask
    this.#id = id
    this.#done = done
    this.#isGroup = terms.isGroup
    this.#splits = splitVersion(dependencies.metadata)
    this.#hasPublishes = commit.publishes.some(({ targets }) => targets.length > 0)

    const parts = partsOf(dependencies.directory, commit, this.#hasPublishes)
    this.#required = losslessTargetsOf(commit)
    const groups = [...(commit.groups ?? [])]
    const rank = ([uid]: QueuePart): number => rankOf(metadata.queueByUid(uid), parts.get(uid))
    const texts = [...parts, ...groups].map(([uid, part]): QueuePart => [uid, JSON.stringify(part)])
    this.#parts = texts.sort((one, other) => rank(other) - rank(one))

    const { account } = dependencies.directory
    const vhost = texts.map(([uid]) => metadata.queueByUid(uid)?.vhost).find((name) => name !== undefined)
    this.#lease = (vhost === undefined ? account : account.ofVhost(vhost)).lease('transaction')

    // The transaction has admitted its settlements and one copy of each message. Further copies can be refused.
    const bytes = texts.reduce((sum, [, text]) => sum + text.length, 0)
    const addsCopies = commit.publishes.some(({ targets }) => targets.length > 1)
    if (addsCopies && bytes > ADMITTED_BYTES_MAX) this.#memoryRefusal = this.#lease.growUnlessFull(bytes)
    else this.#lease.resizeAdmitted(bytes)

    this.#deadline = dependencies.timers.after(terms.timeoutMs, () => this.#giveUp())
  }

  send(): void {
    if (this.#done === undefined) return
    if (this.#memoryRefusal !== undefined) {
      this.#end({ kind: 'rolledBack', reason: memoryRefusalText(this.#memoryRefusal), cause: 'memoryLimit' })
      return
    }

    const { current: metadata } = this.#dependencies.metadata
    const isRepeated = this.#isInDoubt

    const expired = isRepeated ? undefined : this.#required.find(({ uid }) => this.#isGone(uid))
    if (expired !== undefined) {
      this.#end(rolledBack(expired, 'expired'))
      return
    }

    // A coordinator that may have decided is not replaced, even if its queue is gone.
    if (!isRepeated) this.#parts = this.#parts.filter(([uid]) => !this.#isGone(uid))
    const [first, ...others] = this.#parts
    if (first === undefined) {
      this.#end(COMMITTED)
      return
    }

    const [uid, own] = first
    const record = metadata.queueByUid(uid)
    const canDecide = record === undefined || !isStream(record) || others.length === 0
    if (!canDecide) {
      this.#end({ kind: 'rolledBack', reason: 'its queues were deleted', cause: 'queueDeleted' })
      return
    }

    this.#attempt += 1
    const [id, attempt, epoch] = [this.#id, this.#attempt, record?.epoch ?? 0]
    const required = this.#required.length > 0 && { required: this.#required.map((queue) => queue.uid) }
    const request = { kind: 'commit', id, attempt, epoch, isRepeated, own, others, ...required } as const
    if (attempt === 1 && this.#mayPrepare(uid, others)) {
      this.#prepareAndSend(uid, request)
      return
    }
    this.#isInDoubt = true
    this.#ask(uid, request, (answer) => this.#answered(uid, answer, isRepeated))
  }

  #mayPrepare(coordinator: QueueUid, others: readonly QueuePart[]): boolean {
    const { current: metadata } = this.#dependencies.metadata
    const isLedHere = (uid: QueueUid): boolean =>
      metadata.queueByUid(uid)?.leader === this.#dependencies.directory.nodeId
    return others.length > 0 && !isLedHere(coordinator) && others.every(([uid]) => isLedHere(uid))
  }

  #prepareAndSend(coordinator: QueueUid, request: CommitRequest): void {
    const { id, attempt, epoch, others } = request
    const prepares = others.map(
      ([uid, text]) => [uid, { kind: 'prepare', id, attempt, coordinator, epoch, text }] as const,
    )
    askAll(this.#ask, prepares, (answers) => {
      const { prepared, refusal } = tallyPrepares(others, answers, request.required)
      // The outcome waits for the aborts, so that the client's next commit does not meet this one's locks.
      const abort = (answer: Answer): void => {
        const aborts = prepared.map((uid) => [uid, { kind: 'abort', id, attempt }] as const)
        this.#isInDoubt = false
        askAll(this.#ask, aborts, () => this.#answered(coordinator, answer, false))
      }

      // DECIDE-1, COMMIT-2. The deadline may have ended the commit as rolled back.
      if (refusal !== undefined || this.#done === undefined) {
        abort(refusal ?? UNSENT)
        return
      }

      this.#isInDoubt = true
      const uids = others.map(([uid]): QueuePart => [uid, ''])
      this.#ask(coordinator, { ...request, others: uids, isPrepared: true }, (answer) => {
        const mayBeDecided = answer.kind === 'done' || answer.kind === 'unknown'
        if (mayBeDecided) this.#answered(coordinator, answer, false)
        else abort(answer)
      })
    })
  }

  /** The queue was deleted, or serves the clean MQTT sessions of a node that has ended (`ResendBuffer`, RESEND-5). */
  #isGone(uid: QueueUid): boolean {
    const { metadata, directory } = this.#dependencies
    const record = metadata.current.queueByUid(uid)
    const queue = record && directory.get(record)
    return queue === undefined || (queue.kind === 'remote' && queue.resendBuffer?.discardsPublishes === true)
  }

  #answered(coordinator: QueueUid, answer: Answer, wasInDoubt: boolean): void {
    const { metadata, timers } = this.#dependencies
    if (answer.kind === 'done' || 'isIncomplete' in answer) {
      this.#ask(coordinator, { kind: 'forget', id: this.#id, attempt: this.#attempt }, () => {})
      this.#end(answer.kind === 'done' ? COMMITTED : INCOMPLETE)
      return
    }

    // COMMIT-2. A refusal proves that no earlier attempt was decided, unless that happened on another side of a partition.
    const endsDoubt = answer.kind === 'refused' && !mayHaveSplitSince(this.#splits, metadata)
    this.#isInDoubt = answer.kind === 'unknown' || (wasInDoubt && !endsDoubt)
    const wasBusy = this.#refusal?.obstacle === 'busy'
    this.#refusal = answer.kind === 'refused' ? answer : { uid: coordinator, obstacle: 'unavailable' }
    const { uid, obstacle } = this.#refusal

    // Only consuming frees a full disk, so acknowledgements are then settled without being stored first.
    const settlesUnstored = obstacle === 'diskFull' && !this.#hasPublishes
    // A stream that is the only part keeps no decision, and may have applied this request before it was resent (SETTLE-5).
    const mayBeApplied = obstacle === 'reassigned' && uid === coordinator
    const isDown = metadata.current.queueByUid(uid)?.state === 'down'
    const isDecisionLost = answer.kind === 'deleted' && wasInDoubt
    // GROUPED-3. A lock that outlasts one repetition is not that of an aborted attempt, and may concern one member only.
    const blocksGroup = this.#isGroup && obstacle === 'busy' && wasBusy && !this.#isInDoubt
    if (settlesUnstored) this.#end(COMMITTED)
    else if (mayBeApplied) this.#end(REASSIGNED)
    else if (!TEMPORARY.has(obstacle) || isDown || isDecisionLost || blocksGroup) this.#giveUp()
    else timers.after(RETRY_MS, () => this.send())
  }

  #giveUp(): void {
    const { uid = this.#parts[0]?.[0], obstacle = 'unavailable', cause } = this.#refusal ?? {}
    const record = uid === undefined ? undefined : this.#dependencies.metadata.current.queueByUid(uid)
    if (this.#isInDoubt) this.#end(UNANSWERED)
    else if (record === undefined)
      this.#end({ kind: 'rolledBack', reason: 'a queue was deleted', cause: 'queueDeleted' })
    else this.#end(rolledBack(record, obstacle, isCause(cause) ? cause : undefined))
  }

  #end(outcome: CommitOutcome): void {
    const done = this.#done
    if (done === undefined) return
    this.#done = undefined
    this.#deadline.cancel()
    this.#lease.release()
    done(outcome)
  }
}

/**
 * The coordinator should outlive the other queues, and be available when they are. Among equal queues, one with messages
 * saves a sync, because it writes them with the decision (`PreparedPart`, PART-4).
 */
function rankOf(record: QueueRecord | undefined, part: Part | undefined): number {
  if (record === undefined) return 0
  if (isStream(record)) return -1
  const lifetime = (isTemporary(record) ? 0 : 8) + (record.durable ? 4 : 0)
  const hasMessages = part !== undefined && part.records.length > 0
  return lifetime + (record.mirrors.length > 0 ? 2 : 0) + (hasMessages ? 1 : 0)
}

/** The queue outlives a crash and its clients. */
export function isLasting(record: QueueRecord): boolean {
  return record.durable && !isTemporary(record)
}

function isTemporary({ autoDelete, exclusiveOwner }: QueueRecord): boolean {
  return autoDelete || exclusiveOwner !== undefined
}

function losslessTargetsOf({ publishes, staged }: Commit): readonly QueueRecord[] {
  const records = new Set<QueueRecord>()
  const add = ({ record }: { readonly record: QueueRecord }): void => {
    if (isExpiryLossless(record)) records.add(record)
  }
  for (const { targets } of publishes) targets.forEach(add)
  for (const target of staged?.keys() ?? []) add(target)
  return [...records]
}

function partsOf(directory: QueueDirectory, commit: Commit, isStrict: boolean): ReadonlyMap<QueueUid, Part> {
  const { publishes, removals, staged } = commit
  const parts = new Map<QueueUid, Part>()
  for (const [uid, removed] of removals) parts.set(uid, { ...removed, records: [], isStrict })
  for (const [{ record }, demand] of staged ?? [])
    parts.set(record.uid, { acks: [], discards: [], records: [], isStrict, ...parts.get(record.uid), staged: demand })

  const message = new MessageRef()
  for (const publish of publishes) {
    const isPersistent = publish.targets.some(({ record }) => QUEUE_TYPES[record.settings.type].isAlwaysDurable)
    for (const { record } of publish.targets) {
      readPublish(publish, message)
      if (isPersistent) message.persist()
      if (publish.delayMs !== NO_TTL && isDelayQueue(record.name)) message.limitTo(publish.delayMs)
      const part = parts.get(record.uid) ?? { acks: [], discards: [], records: [], isStrict }
      parts.set(record.uid, part)
      withBuffer(directory, message.recordBytes, (buffer) => {
        message.write(buffer, 0)
        part.records.push(buffer.toString('base64', 0, message.recordBytes))
      })
    }
  }
  return parts
}
