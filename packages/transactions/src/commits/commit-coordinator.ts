/**
 * Decides one attempt of a two-phase commit, on the leader of the queue that stores the decision.
 *
 *   commit -> prepare the other queues -> store the own part, which is the decision -> apply everywhere -> forget
 *
 * DECIDE-1 The decision is written only after every other queue has stored its part safely.
 * DECIDE-2 No part takes effect before the decision is safe. A new leader therefore makes it safe again first. Only the own
 * messages may be written along with the decision, because they are withheld until then (`PreparedPart`, PART-4).
 * DECIDE-3 The decision is kept until every queue has applied its part, and the client's node cannot repeat the commit.
 * DECIDE-4 A queue without a part counts as having applied it only if an earlier request may have reached that queue, and
 * the cluster has had one side throughout. Otherwise another leader of this queue may have made it abort the part.
 * DECIDE-5 The answer waits until every queue has safely applied its part, even one that only acknowledges. So no later
 * publish overtakes the commit, and a successful commit no longer depends on its decision or on its locks.
 */
import type { MetadataAccess } from '@warren/cluster'
import { assert, assertNever, type QueueUid } from '@warren/kernel'
import { isStream } from '@warren/model'
import {
  type Answer,
  type Answered,
  type Ask,
  askAll,
  type CommitRequest,
  DONE,
  INCOMPLETE,
  isTaken,
  type Refused,
  tallyPrepares,
  UNKNOWN,
} from './commit-protocol.ts'
import type { PreparedPart } from './prepared-part.ts'
import { mayHaveSplitSince } from './split-version.ts'

/** DECIDE-3. A tick is a second, so this is four times as long as the client's node repeats a commit. */
export const REMEMBERED_TICKS = 120

export interface CoordinatorHost {
  readonly ask: Ask
  readonly metadata: MetadataAccess
  /** Runs `action` outside the current call, in which a queue may be reporting its safe messages. */
  later(action: () => void): void
  /** Removes the part from the node's table. */
  ended(part: PreparedPart): void
}

/**
 * `storing`: the decision is being made safe. `written`: that has failed, or was the task of an earlier leader.
 * `applied`: every queue has applied its part.
 */
type State = 'preparing' | 'storing' | 'written' | 'decided' | 'applied' | 'ended'

export class CommitCoordinator {
  readonly part: PreparedPart
  readonly #host: CoordinatorHost
  #state: State = 'written'
  #waiting: Answered[] = []
  /** The queues that may not have applied their parts. Once the commit is decided, this queue can be among them. */
  readonly #unapplied: Set<QueueUid>
  /** Those among them whose answer to `apply` is awaited. */
  readonly #applying = new Set<QueueUid>()
  /** Those among them that no `apply` can have reached. An earlier leader may have sent one to any queue. */
  readonly #unasked = new Set<QueueUid>()
  /** The client's node has the outcome, and does not repeat the commit. */
  #isForgotten = false

  constructor(host: CoordinatorHost, part: PreparedPart) {
    this.#host = host
    this.part = part
    this.#unapplied = new Set(part.head.others)
  }

  /** Every queue has applied its part, so no further `apply` is sent. */
  get isApplied(): boolean {
    return this.#state === 'applied'
  }

  /** The part was admitted just now. Otherwise it was recovered, and `proceed` continues it. */
  begin({ id, attempt, own, others, required, isPrepared, isRepeated }: CommitRequest): void {
    const { queue } = this.part
    this.#state = 'preparing'
    for (const [uid] of others) this.#unasked.add(uid)
    if (isPrepared === true) {
      this.#decide(own)
      return
    }

    const prepare = { kind: 'prepare', id, attempt, coordinator: queue.uid } as const
    const requests = others.map(([uid, text]) => [uid, { ...prepare, text }] as const)
    askAll(this.#host.ask, requests, (answers) => {
      const { prepared, refusal } = tallyPrepares(others, answers, required)
      if (refusal === undefined && !queue.isClosed) this.#decide(own)
      else this.#abort(prepared, refusal ?? { kind: 'refused', uid: queue.uid, obstacle: 'unavailable' }, isRepeated)
    })
  }

  /** `done` receives the outcome of this attempt. */
  await(done: Answered): void {
    const outcome = this.#outcome()
    if (outcome === undefined) this.#waiting.push(done)
    else done(outcome)
  }

  /** Takes the next step, unless one is under way. */
  proceed(): void {
    const { part } = this
    const state = this.#state
    if (state === 'preparing' || state === 'storing' || state === 'ended') return

    // The deletion of this queue must not keep a decided commit from the other queues.
    const outlivesQueue = state === 'decided' && part.queue.isDeleted
    if (part.queue.isClosed && !outlivesQueue) {
      this.#end(UNKNOWN)
      return
    }

    switch (state) {
      case 'written':
        this.#storeAgain()
        break
      case 'decided':
        this.#apply()
        break
      case 'applied':
        if (part.ticks > REMEMBERED_TICKS) this.forget()
        break
      default:
        assertNever(state)
    }
  }

  /** DECIDE-3. The client's node no longer repeats the commit. */
  forget(): void {
    this.#isForgotten = true
    if (this.#state !== 'applied') return
    this.part.delete()
    this.#end(DONE)
  }

  #decide(text: string): void {
    const { part } = this
    assert(this.#state === 'preparing', 'DECIDE-1: an attempt is decided once, after its prepares')
    this.#state = 'storing'
    const stored = (isSafe: boolean): void => this.#stored(isSafe)

    if (part.isInvisibleUntilSafe) part.storeAndApply(text, stored)
    else part.store(text, stored)
  }

  /** A new leader makes the decision safe again before any part takes effect. */
  #storeAgain(): void {
    const { part } = this
    this.#state = 'storing'
    const stored = (isSafe: boolean): void => this.#stored(isSafe)

    // The queue withholds the messages that it already has, so they must not wait for another round. Either an earlier
    // leader has seen the decision safe, or the part has no effect until it is (PART-4).
    if (part.isApplying) part.apply(stored)
    else part.queue.whenStored(stored)
  }

  #stored(isSafe: boolean): void {
    this.#host.later(() => {
      const { part } = this
      assert(this.#state === 'storing', 'DECIDE-2: one write of the decision is awaited at a time')
      this.#state = isSafe ? 'decided' : 'written'
      if (isSafe && part.hasWork) this.#unapplied.add(part.queue.uid)

      // After a failure on an open queue, the next tick tries again.
      if (isSafe || part.queue.isClosed) this.proceed()
    })
  }

  #apply(): void {
    const { part } = this
    const { attempt, coordinator } = part.head
    assert(this.#state === 'decided', 'DECIDE-2: the decision is safe before any part is applied')

    for (const uid of this.#unapplied) {
      if (this.#applying.has(uid)) continue
      this.#applying.add(uid)
      const answered: Answered = (answer) => this.#applyAnswered(uid, answer)
      if (uid === coordinator) this.#applyOwn(answered)
      else this.#host.ask(uid, { kind: 'apply', id: part.id, attempt, coordinator }, answered)
    }

    this.#conclude()
  }

  #applyOwn(done: Answered): void {
    const { part } = this
    const applied = (isApplied: boolean): void =>
      this.#host.later(() => done(isApplied || part.queue.isDeleted ? DONE : UNKNOWN))
    part.apply(applied)
  }

  /** A queue that has not applied its part is asked again at the next tick. */
  #applyAnswered(uid: QueueUid, answer: Answer): void {
    if (this.#state !== 'decided') return // The queue has closed, and its next leader continues.
    this.#applying.delete(uid)

    const mayBeDiscarded = answer.kind === 'refused' || ('isAbsent' in answer && !this.#explainsAbsence(uid))
    if (mayBeDiscarded) this.part.update({ isIncomplete: true })

    if (answer.kind !== 'unsent') this.#unasked.delete(uid)
    if (isTaken(answer) || answer.kind === 'refused') this.#unapplied.delete(uid)
    this.#conclude()
  }

  /** Whether a queue without the part has applied it. After a partition, another leader may have made it abort. */
  #explainsAbsence(uid: QueueUid): boolean {
    if (this.#mayHaveSplit()) return false

    // The link to a stream repeats a request by itself after a broken connection.
    const record = this.#host.metadata.current.queueByUid(uid)
    return !this.#unasked.has(uid) || (record !== undefined && isStream(record))
  }

  #mayHaveSplit(): boolean {
    const { splits } = this.part.head
    return splits !== undefined && mayHaveSplitSince(splits, this.#host.metadata)
  }

  /** Answers and ends the commit, as far as the applied parts allow. */
  #conclude(): void {
    const { part } = this
    const isFinished = this.#unapplied.size === 0
    if (isFinished) this.#state = 'applied'

    const outcome = this.#waiting.length > 0 ? this.#outcome() : undefined
    if (outcome !== undefined) this.#answer(outcome)

    const isReplaced = part.queue.isClosed && !part.queue.isDeleted
    if (isFinished && this.#isForgotten) this.forget()
    else if (isFinished) this.#remember()
    else if (isReplaced) this.#end(UNKNOWN)
  }

  /** DECIDE-3. Only the client's node still needs the decision. */
  #remember(): void {
    this.part.ticks = 0
    if (this.part.head.others?.length !== 0) this.part.update({ others: [] })
  }

  /** DECIDE-5. Undefined while the answer has to wait. */
  #outcome(): Answer | undefined {
    if (this.#state !== 'applied') return undefined
    return this.part.head.isIncomplete === true ? INCOMPLETE : DONE
  }

  /** The answer waits for the aborts, so that the client's next commit does not meet this one's locks. */
  #abort(prepared: readonly QueueUid[], refusal: Refused, isRepeated: boolean): void {
    const { part } = this
    assert(this.#state === 'preparing', 'COMMIT-2: an attempt is aborted only before its decision is written')
    part.release()

    const requests = prepared.map((uid) => [uid, { kind: 'abort', id: part.id, attempt: part.head.attempt }] as const)
    askAll(this.#host.ask, requests, () => {
      // An absence is reported only once it is safe.
      if (isRepeated) part.queue.whenStored((isSafe) => this.#end(isSafe ? refusal : UNKNOWN))
      else this.#end(refusal)
    })
  }

  #end(answer: Answer): void {
    this.#state = 'ended'
    this.part.release()
    this.#host.ended(this.part)
    this.#answer(answer)
  }

  #answer(answer: Answer): void {
    for (const done of this.#waiting.splice(0)) done(answer)
  }
}
