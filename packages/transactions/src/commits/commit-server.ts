/**
 * Answers the requests of two-phase commits for the queues that this node leads, and finishes the commits of their
 * earlier leaders (decision 0053).
 *
 * SERVE-1 A prepared queue ends its part only on the coordinator's word. It asks until it has an answer.
 * SERVE-2 The absence of a decision or a part is reported only once that absence is safe. Otherwise this node may have
 * been replaced, or a mirror that has the note may still be promoted.
 * SERVE-3 An attempt names the coordinator's epoch, so a delayed one cannot begin after a later one was refused.
 * SERVE-4 A queue reports a part as applied only if it has just applied it. It cannot tell an earlier application from
 * an abort, so it reports the absence, and the coordinator draws the conclusion (DECIDE-4).
 * SERVE-5 A part that the client's node has prepared can inquire before the coordinator has the commit. So only a leader
 * of the commit's epoch or a later one refuses that inquiry, and it then refuses the commit too.
 * SERVE-6 Once every queue has applied its part, an inquiry is refused, as it is after the decision is deleted. A promoted
 * standby site can have an older state of one queue, whose part would otherwise keep its locks and block the marks.
 */

import type { GroupReply, GroupRequest, QueueDirectory, Stream, StreamDone, StreamPart } from '@warren/broker'
import type { CommitQueue, CommitService, StagedRange } from '@warren/broker/transactions'
import type { MetadataAccess } from '@warren/cluster'
import { assertNever, type Cause, type LogIndex, type QueueUid, type Timer } from '@warren/kernel'
import { COMMIT_QUEUE, type QueueRecord } from '@warren/model'
import { exactCause, type Obstacle } from './commit.ts'
import { CommitCoordinator, type CoordinatorHost, REMEMBERED_TICKS } from './commit-coordinator.ts'
import {
  ABSENT,
  ADVANCING,
  type Answer,
  type Answered,
  type Ask,
  type CommitDependencies,
  type CommitRequest,
  DELETED,
  DONE,
  type Request,
  UNKNOWN,
  UNSENT,
} from './commit-protocol.ts'
import { PreparedPart } from './prepared-part.ts'
import { splitVersion } from './split-version.ts'

/**
 * No client waits for a `forget`, so those for other nodes are sent together after this time. Sent one by one, they and
 * their answers would be a third of the messages of a commit between two classic queues. If this node crashes
 * meanwhile, the coordinators keep those decisions for `REMEMBERED_TICKS`.
 */
export const FORGET_DELAY_MS = 100
/** A batch of this size is sent at once, so that handling it takes the coordinators only a short turn. */
export const FORGETS_MAX = 32

/** Sends a request to the coordinator of a stream's consumer groups. */
interface GroupRequests {
  request(stream: Stream, request: GroupRequest, done: StreamDone<GroupReply>): void
}

export class CommitServer implements CommitService, CoordinatorHost {
  readonly #directory: QueueDirectory
  readonly #dependencies: CommitDependencies
  readonly #groups: GroupRequests
  /** Both by `keyOf`. An entry of a closed queue stays until it is replaced, or until the next tick. */
  readonly #coordinators = new Map<string, CommitCoordinator>()
  readonly #parts = new Map<string, PreparedPart>()
  readonly #inquiring = new Set<PreparedPart>()
  /** SERVE-5. By `keyOf`, the ticks since an inquiry was refused. They are remembered for as long as a decision. */
  readonly #refusedTicks = new Map<string, number>()
  /** Each function sends one `forget` to another node. */
  readonly #forgets: (() => void)[] = []
  #forgetTimer: Timer | undefined = undefined
  #isStopped = false

  constructor(dependencies: CommitDependencies, groups: GroupRequests) {
    this.#groups = groups
    this.#dependencies = dependencies
    this.#directory = dependencies.directory
  }

  get metadata(): MetadataAccess {
    return this.#dependencies.metadata
  }

  /** The commits of which this node has a part or a decision. */
  get size(): number {
    return this.#coordinators.size + this.#parts.size
  }

  parts(): readonly PreparedPart[] {
    return [...this.#parts.values(), ...Array.from(this.#coordinators.values(), ({ part }) => part)]
  }

  /** The parts of these queues that are neither applied nor aborted, unless their coordinator's queue is down. */
  pendingParts(uids: ReadonlySet<QueueUid>): readonly Pick<PreparedPart, 'queue' | 'isPending'>[] {
    const { current: metadata } = this.#dependencies.metadata
    return this.parts().filter(
      ({ queue, isPending, head }) =>
        isPending && !queue.isClosed && uids.has(queue.uid) && metadata.queueByUid(head.coordinator)?.state !== 'down',
    )
  }

  readonly ask: Ask = (uid, request, done) => {
    if (request.kind !== 'forget' || this.#directory.localHandle(uid) !== undefined) {
      this.#send(uid, request, done)
      return
    }

    this.#forgets.push(() => this.#send(uid, request, done))
    if (this.#forgets.length >= FORGETS_MAX) this.#sendForgets()
    else this.#forgetTimer ??= this.#dependencies.timers.after(FORGET_DELAY_MS, () => this.#sendForgets())
  }

  #sendForgets(): void {
    this.#forgetTimer?.cancel()
    this.#forgetTimer = undefined
    for (const send of this.#forgets.splice(0)) send()
  }

  #send(uid: QueueUid, request: Request, done: Answered): void {
    if (this.#isStopped) return
    const { current: metadata } = this.#dependencies.metadata
    const answered: Answered = (answer) => this.later(() => done(answer))
    const record = metadata.queueByUid(uid)
    const queue = record && this.#directory.get(record)
    if (queue === undefined) answered(metadata.mayBeDeclaredLater(uid) ? UNSENT : DELETED)
    else if (queue.kind === 'local') this.#handle(queue.commits, request, answered)
    else if (queue.isDown) answered(UNSENT)
    else if (queue.kind === 'stream') this.#askStream(queue, request, answered)
    else {
      queue.commit(JSON.stringify(request), (result) => {
        if (result.ok)
          answered(JSON.parse(result.value) as Answer) // As `answer` wrote it.
        else answered(result.error.kind === 'notFound' ? DELETED : UNKNOWN)
      })
    }
  }

  /** Asks the coordinator of a prepared part. `done` receives true if the part must be aborted (SERVE-1, SERVE-6). */
  inquire(
    { id, attempt, coordinator, epoch }: Omit<StreamPart, 'settlements'>,
    done: (isAborted: boolean) => void,
  ): void {
    const { metadata } = this.#dependencies
    const isMissing = (): boolean => metadata.current.queueByUid(coordinator) === undefined
    this.ask(coordinator, { kind: 'inquire', id, attempt, epoch }, ({ kind }) => {
      if (kind === 'refused' || this.isDeleted(coordinator)) done(true)
      else if (!isMissing()) done(false)
      // The uid of a queue from the losing side of a partition looks like that of a declaration which has yet to arrive.
      else metadata.barrier((error) => this.later(() => done(error === undefined && isMissing())))
    })
  }

  /** EXPIRY-7. As in `CheckDependencies`. */
  askStaged({ uid: target, vhost }: QueueRecord, done: (range: StagedRange | undefined) => void): boolean {
    const { current: metadata } = this.#dependencies.metadata
    const queue = metadata.queue(vhost, COMMIT_QUEUE)
    if (queue === undefined) return false

    this.ask(queue.uid, { kind: 'stagedFor', target, id: '', attempt: 0 }, (answer) =>
      done('staged' in answer ? answer.staged : undefined),
    )
    return true
  }

  isDeleted(uid: QueueUid): boolean {
    const { current: metadata } = this.#dependencies.metadata
    return metadata.queueByUid(uid) === undefined && !metadata.mayBeDeclaredLater(uid)
  }

  answer(queue: CommitQueue, text: string, done: (answer: string) => void): void {
    this.#handle(queue, JSON.parse(text) as Request, (answer) => done(JSON.stringify(answer))) // As `ask` wrote it.
  }

  opened(queue: CommitQueue): void {
    // A queue can have many parts, whose steps must not delay the output of this turn.
    const afterTurn = (action: () => void): void => this.#dependencies.timers.soon(() => this.#isStopped || action())
    for (const part of PreparedPart.recall(this.#directory, queue)) {
      const holdsDecision = part.head.others !== undefined
      if (holdsDecision) {
        const coordinator = this.#addCoordinator(part)
        afterTurn(() => coordinator.proceed())
      } else {
        this.#addPart(part)
        afterTurn(() => this.#resolve(part))
      }
    }
  }

  tick(): void {
    for (const coordinator of [...this.#coordinators.values()]) {
      coordinator.part.ticks += 1
      coordinator.proceed()
    }

    for (const part of [...this.#parts.values()]) {
      part.ticks += 1
      const isOverdue = part.ticks > 1 // The first tick can come at once.
      if (isOverdue) this.#resolve(part)
    }

    for (const [key, ticks] of this.#refusedTicks) {
      if (ticks < REMEMBERED_TICKS) this.#refusedTicks.set(key, ticks + 1)
      else this.#refusedTicks.delete(key)
    }
  }

  stop(): void {
    this.#sendForgets()
    this.#isStopped = true
  }

  later(action: () => void): void {
    this.#directory.turn.continueWith(() => this.#isStopped || action())
  }

  ended(part: PreparedPart): void {
    const key = keyOf(part.queue, part.id)
    if (this.#coordinators.get(key)?.part === part) this.#coordinators.delete(key)
    if (this.#parts.get(key) === part) this.#parts.delete(key)
  }

  #handle(queue: CommitQueue, request: Request, done: Answered): void {
    if (this.#isStopped || queue.isClosed) {
      done(UNSENT)
      return
    }

    // An entry of an earlier leadership on this node does not count.
    const key = keyOf(queue, request.id)
    const [decider, stored] = [this.#coordinators.get(key), this.#parts.get(key)]
    const coordinator = decider?.part.queue === queue ? decider : undefined
    const known = stored?.queue === queue ? stored : undefined
    const part = known?.head.attempt === request.attempt ? known : undefined

    switch (request.kind) {
      case 'commit':
        if (request.epoch !== queue.epoch)
          done(UNSENT) // A delayed attempt must not begin after a later one was refused.
        else if (request.isPrepared === true && this.#refusedTicks.has(key)) done(UNSENT)
        else if (coordinator === undefined) this.#commit(queue, request, done)
        else coordinator.await(done)
        break
      case 'acknowledge':
        this.#acknowledge(queue, request.indexes, done)
        break
      case 'forget':
        coordinator?.forget()
        done(DONE)
        break
      case 'awaitRelease':
        queue.whenReleased(request.id, (isReleased, isAdvancing) =>
          done(isReleased ? DONE : isAdvancing === true ? ADVANCING : UNKNOWN),
        )
        break
      case 'stagedFor': {
        const staged = queue.stagedFor(request.target)
        this.#answerSafely(queue, staged === undefined ? UNKNOWN : { kind: 'done', staged }, done)
        break
      }
      case 'prepare':
        if (known !== undefined) this.#resolve(known)
        this.#prepare(queue, request, known === undefined, done)
        break
      case 'apply':
        if (part !== undefined) this.#apply(part, done)
        else if (this.isDeleted(request.coordinator)) done(refusal(queue.uid, 'unavailable'))
        else this.#answerSafely(queue, ABSENT, done) // The queue cannot tell an earlier application from an abort.
        break
      case 'abort':
        if (part !== undefined) this.#abort(part)
        done(DONE)
        break
      case 'inquire':
        // Once all parts are applied, an inquiry is refused, so that an older part on a promoted site frees its locks.
        if (coordinator?.part.head.attempt !== request.attempt) this.#refuseInquiry(queue, request, done)
        else if (!coordinator.isApplied) done(UNKNOWN)
        else this.#answerSafely(queue, refusal(queue.uid, 'unavailable'), done)
        break
      default:
        assertNever(request)
    }
  }

  /** A stream takes part in a commit through its consumer groups, and never coordinates other parts. */
  #askStream(stream: Stream, request: Request, done: Answered): void {
    const { kind, id, attempt } = request
    if (
      kind !== 'prepare' &&
      kind !== 'apply' &&
      kind !== 'abort' &&
      (kind !== 'commit' || request.others.length > 0)
    ) {
      done(UNSENT)
      return
    }
    this.#groups.request(stream, kind === 'commit' ? { kind, id, attempt, text: request.own } : request, (reply) => {
      if (!reply.ok) done(reply.error.kind === 'notFound' ? DELETED : UNKNOWN)
      else if (reply.value.obstacle !== undefined) done(refusal(stream.record.uid, reply.value.obstacle))
      else done(reply.value.isAbsent === true ? ABSENT : DONE)
    })
  }

  /** Answers only once the answer is safe, because this node may have been replaced. */
  #answerSafely(queue: CommitQueue, answer: Answer, done: Answered): void {
    queue.whenStored((isSafe) => done(isSafe ? answer : UNKNOWN))
  }

  /** Only a leader of the commit's epoch or a later one refuses an inquiry, and it then refuses the commit too. */
  #refuseInquiry(queue: CommitQueue, { id, epoch }: Request & { kind: 'inquire' }, done: Answered): void {
    const isForSuccessor = epoch !== undefined && epoch > queue.epoch
    if (isForSuccessor) {
      done(UNKNOWN)
      return
    }

    if (epoch !== undefined) this.#refusedTicks.set(keyOf(queue, id), 0)
    this.#answerSafely(queue, refusal(queue.uid, 'unavailable'), done)
  }

  /** See `AcknowledgementCommit`. */
  #acknowledge(queue: CommitQueue, indexes: readonly LogIndex[], done: Answered): void {
    if (this.#directory.messageLog.isDiskFull) done(refusal(queue.uid, 'diskFull'))
    else if (indexes.some((index) => queue.isLocked(index))) done(refusal(queue.uid, 'busy'))
    else {
      queue.acknowledge(indexes)
      this.#answerSafely(queue, DONE, done)
    }
  }

  #commit(queue: CommitQueue, request: CommitRequest, done: Answered): void {
    const others = request.others.map(([uid]) => uid)
    const head = { attempt: request.attempt, coordinator: queue.uid, others, splits: splitVersion(this.metadata) }
    const part = PreparedPart.admit(this.#directory, queue, request.id, head, request.own)
    if (typeof part !== 'string') {
      const coordinator = this.#addCoordinator(part)
      coordinator.await(done)
      coordinator.begin(request)
    } else if (request.isRepeated) this.#answerSafely(queue, refusal(queue.uid, part, exactCause(queue, part)), done)
    else done(refusal(queue.uid, part, exactCause(queue, part)))
  }

  /** `isFirst`: the queue has no part of an earlier attempt. */
  #prepare(queue: CommitQueue, request: Request & { kind: 'prepare' }, isFirst: boolean, done: Answered): void {
    const { id, attempt, coordinator, epoch, text } = request
    const head = { attempt, coordinator, epoch }
    const part = isFirst ? PreparedPart.admit(this.#directory, queue, id, head, text) : 'busy'
    if (typeof part === 'string') {
      done(refusal(queue.uid, part, exactCause(queue, part)))
      return
    }
    this.#addPart(part)
    part.store(text, (isSafe) => done(isSafe ? DONE : UNKNOWN))
  }

  #addPart(part: PreparedPart): void {
    const key = keyOf(part.queue, part.id)
    this.#parts.get(key)?.release() // Its queue is closed.
    this.#parts.set(key, part)
  }

  #addCoordinator(part: PreparedPart): CommitCoordinator {
    const key = keyOf(part.queue, part.id)
    const coordinator = new CommitCoordinator(this, part)
    this.#coordinators.get(key)?.proceed() // Its queue is closed, so it ends.
    this.#coordinators.set(key, coordinator)
    return coordinator
  }

  #apply(part: PreparedPart, done: Answered): void {
    const applied = (isApplied: boolean): void => {
      if (isApplied) this.#drop(part)
      done(isApplied ? DONE : UNKNOWN)
    }
    part.apply(applied)
  }

  #abort(part: PreparedPart): void {
    if (!part.isApplying) this.#drop(part)
  }

  #drop(part: PreparedPart): void {
    if (this.#parts.get(keyOf(part.queue, part.id)) !== part) return
    part.delete()
    this.ended(part)
  }

  /** Asks the coordinator until it answers, because only its decision ends a prepared part. */
  #resolve(part: PreparedPart): void {
    const { attempt, coordinator, epoch } = part.head
    if (part.queue.isClosed) this.#drop(part)
    else if (part.isApplying) this.#apply(part, () => {})
    else if (!this.#inquiring.has(part)) {
      this.#inquiring.add(part)
      this.inquire({ id: part.id, attempt, coordinator, epoch }, (isAborted) => {
        this.#inquiring.delete(part)
        if (isAborted) this.#abort(part)
      })
    }
  }
}

function keyOf({ uid }: CommitQueue, id: string): string {
  return `${uid} ${id}`
}

function refusal(uid: QueueUid, obstacle: Obstacle, cause?: Cause): Answer {
  return { kind: 'refused', uid, obstacle, cause }
}
