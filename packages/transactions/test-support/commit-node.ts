/** One node as the commit code sees it. The test decides when a write is safe, and what other nodes answer. */

import type { ConfirmParts, QueueHandle } from '@warren/broker'
import { Turn } from '@warren/broker'
import type { CommitQueue, Demand } from '@warren/broker/transactions'
import { fake, ManualTime } from '@warren/fakes'
import {
  type Clock,
  fail,
  type LogIndex,
  MessageRef,
  NO_TTL,
  ok,
  present,
  type QueueUid,
  RefusalRecorder,
  type Result,
} from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import { NodeMemory } from '@warren/resources'
import { expect } from 'vitest'
import { Admission } from '../../broker/src/queues/leader/admission.ts'
import { bodyOf, messageOf } from '../../broker/test-support/fake-nodes/test-message.ts'
import { FakeNotes } from '../../broker/test-support/queue-fakes.ts'
import { headAndContent } from '../../broker/test-support/wire-records.ts'
import type { Commit, CommitOutcome, CommitPublish } from '../src/commits/commit.ts'
import type { Answer, Ask, CommitDependencies, Part, Request } from '../src/commits/commit-protocol.ts'

/** A queue's handle, and also its `CommitQueue`. */
export class FakeQueue {
  readonly commits = this
  readonly notes = new FakeNotes()
  /** The messages in the queue, and those of them that are being dead-lettered. */
  readonly held = new Set<number>()
  readonly leaving = new Set<number>()
  /** The changes to the messages, in order. */
  readonly effects: string[] = []
  /** The callbacks that wait for `stored`, and for the release of staged messages. */
  readonly storing: ((isSafe: boolean) => void)[] = []
  readonly releasing = new Map<string, (isReleased: boolean) => void>()
  /** For a remote queue: the requests that `respond` has not answered. */
  readonly requests: Request[] = []
  readonly asked: Demand[] = []
  readonly kind: QueueHandle['kind']
  readonly record: QueueRecord
  readonly uid: QueueUid
  epoch = 1
  nextIndex = 10
  isClosed = false
  isDeleted = false
  isReady = true
  isDown = false
  takesPublishes = true
  resendBuffer: { discardsPublishes: boolean } | undefined = undefined
  refusal: 'refused' | 'unsafe' | undefined = undefined
  readonly #node: CommitNode
  readonly #locked = new Set<number>()
  readonly #reserved = new Set<Demand>()
  readonly #withheld = new Set<{ index: number }>()
  readonly #responses: ((result: Result<string, { kind: string }>) => void)[] = []
  /** Its length limit refuses every message outside `writeAdmitted`. */
  readonly #admission: Admission

  constructor(node: CommitNode, kind: QueueHandle['kind'], record: QueueRecord) {
    this.#node = node
    this.kind = kind
    this.record = record
    this.uid = record.uid
    this.#admission = new Admission(
      fake({ record }),
      fake({ refusals: new RefusalRecorder(), isStored: () => true, lengthLimits: { isOn: true, takes: () => false } }),
    )
  }

  get handle(): QueueHandle & CommitQueue {
    return this as never
  }

  get lastIndex(): number {
    return this.nextIndex - 1
  }

  /** Everything that commits hold in the queue. Empty lists are omitted. */
  get claims() {
    const withheld = Array.from(this.#withheld, ({ index }) => index)
    const claims = { locked: [...this.#locked], reserved: [...this.#reserved], withheld }
    return Object.fromEntries(Object.entries(claims).filter(([, list]) => list.length > 0))
  }

  /** The head of the commit `id` in the notes. */
  head(id = 'c'): unknown {
    const text = this.notes.get(`transaction commit ${id}`)
    return text && JSON.parse(text)
  }

  /** Answers the callbacks of `whenStored`. */
  stored(isSafe = true): void {
    for (const done of this.storing.splice(0)) done(isSafe)
    this.#node.run()
  }

  /** Answers the oldest request, or fails it with an error of this kind. Returns the request. */
  respond(answer: Answer | 'notFound' | 'unavailable'): Request | undefined {
    const request = this.requests.shift()
    this.#responses.shift()?.(typeof answer === 'string' ? fail({ kind: answer }) : ok(JSON.stringify(answer)))
    this.#node.run()
    return request
  }

  delete(): void {
    this.isClosed = true
    this.isDeleted = true
    this.#node.queues.delete(this.uid)
  }

  /** The queue closes, and opens again with its notes and messages. */
  reopen(): FakeQueue {
    this.isClosed = true
    const next = this.#node.add(this.uid, 'local', this.record)
    for (const [key, text] of this.notes) next.notes.set(key, text)
    for (const index of this.held) next.held.add(index)
    next.epoch = this.epoch + 1
    next.nextIndex = 100
    return next
  }

  commit(text: string, done: (result: Result<string, { kind: string }>) => void): void {
    this.requests.push(JSON.parse(text))
    this.#responses.push(done)
  }
  note(key: string, text: string): void {
    if (this.isClosed) throw new Error('a closed queue takes no note')
    if (text === '') this.notes.delete(key)
    else this.notes.set(key, text)
  }
  readonly isStored = true

  whenStored(done: (isSafe: boolean) => void): void {
    if (this.isClosed) done(false)
    else this.storing.push(done)
  }
  whenReleased(id: string, done: (isReleased: boolean) => void): void {
    this.releasing.set(id, done)
  }
  admitAll(demand: Demand) {
    this.asked.push(demand)
    return this.refusal ?? { admittedBy: this.#admission }
  }
  reserve(demand: Demand) {
    this.#reserved.add(demand)
    return { admittedBy: this.#admission, release: () => this.#reserved.delete(demand) }
  }
  holds(index: number): boolean {
    return this.held.has(index)
  }
  isRemovable(index: number): boolean {
    return this.held.has(index) && !this.leaving.has(index)
  }
  lock(index: number): void {
    this.#locked.add(index)
  }
  isLocked(index: number): boolean {
    return this.#locked.has(index)
  }
  unlock(index: number, committed?: string): void {
    if (!this.#locked.delete(index)) throw new Error(`message ${index} is not locked`)
    if (committed === undefined) return
    this.held.delete(index)
    this.effects.push(`${committed} ${index}`)
  }
  annotate(index: number, annotations: Buffer): void {
    this.effects.push(`annotate ${index} ${annotations}`)
  }
  acknowledge(indexes: readonly number[]): void {
    this.effects.push(`ack ${indexes.join(' ')}`)
    if (this.record.durable) this.#node.messageLog.appendedSequence += 1
  }
  /** Records `index body`, and `*` for a redelivered message. */
  write(message: MessageRef, isRedelivered: boolean): void {
    const isAdmitted = this.#admission.askAll({ count: 1, bodyBytes: 1 }) !== 'refused'
    this.effects.push(isAdmitted ? `${this.nextIndex} ${bodyOf(message)}${isRedelivered ? '*' : ''}` : 'refused')
    this.held.add(this.nextIndex)
    this.skipIndex()
  }
  skipIndex(): void {
    this.nextIndex += 1
  }
  withholdFrom(index: number) {
    const hold = { index, release: () => this.#withheld.delete(hold) }
    this.#withheld.add(hold)
    return hold
  }
  conceal() {
    return { release: () => {} }
  }
  safeUpTo(index: number): void {
    this.effects.push(`safe ${index}`)
  }
  flush(): void {
    this.effects.push('flush')
  }
}

export class CommitNode {
  readonly time = new ManualTime()
  readonly turn = new Turn(this.time)
  readonly queues = new Map<number, FakeQueue>()
  /** The bytes that are charged to the node's account. */
  readonly memory = new NodeMemory({ soon: () => {} })
  /** Higher uids belong to queues that this node may not know yet. */
  appliedIndex = 50
  /** The `max-length-bytes` that the vhost has left. */
  freeBytes = Number.POSITIVE_INFINITY
  /** The messages that were passed to the dispatcher, until `confirm`. */
  readonly published: { uids: number[]; message: MessageRef; answer(isSafe: boolean): void }[] = []
  readonly proposals: { command: Command; done(): void }[] = []
  /** The requests that were passed to `ask`, until `answer`. */
  readonly asked: { uid: number; request: Request; done(answer: Answer): void }[] = []
  readonly logWaiters: (() => void)[] = []
  readonly messageLog = {
    isDiskFull: false,
    appendedSequence: 0,
    durableSequence: 0,
    /** The first and last sequence of each group. */
    groups: [] as number[][],
    beginGroup: () => this.messageLog.groups.push([this.messageLog.appendedSequence + 1]),
    endGroup: () => this.messageLog.groups.at(-1)?.push(this.messageLog.appendedSequence),
    buffers: { take: (bytes: number) => Buffer.allocUnsafe(bytes), unpin: () => {} },
  }
  readonly dispatcher = {
    refusesConfirms: false,
    confirmRefusalCause: 'noMetadataQuorum' as const,
    gate: undefined as object | undefined,
    publish: (
      handles: readonly object[],
      _count: number,
      original: MessageRef,
      tracker: ConfirmParts,
      seqNo: number,
    ) => {
      const targets = handles as readonly FakeQueue[]
      const message = new MessageRef()
      message.copyFrom(original)
      for (const target of targets) if (target.kind === 'local') target.write(message, false)
      if (message.isPersistent) this.messageLog.appendedSequence += 1
      tracker.expect(seqNo, 1)
      const answer = (isSafe: boolean) =>
        isSafe ? tracker.partDone(seqNo) : tracker.partFailed(seqNo, { cause: 'leaderUnreachable' })
      this.published.push({ uids: targets.map(({ uid }) => uid), message, answer })
      return this.dispatcher.gate
    },
  }
  readonly barriers: ((error?: object) => void)[] = []
  /** The metadata. A test changes `lineage` or `apart` for a partition whose sides keep serving. */
  readonly metadata = {
    lineage: 0,
    apart: [] as string[],
    sites: { promotions: 0 },
    members: () => [],
    allMembers: () => [],
    queueByUid: (uid: number) => this.queues.get(uid)?.record,
    queue: (_vhost: string, name: string) => [...this.queues.values()].find((q) => q.record.name === name)?.record,
    mayBeDeclaredLater: (uid: number) => uid > this.appliedIndex,
  }
  readonly dependencies = fake<CommitDependencies & { clock: Clock }>({
    clock: this.time,
    timers: this.time,
    metadata: {
      barrier: (done: (error?: object) => void) => this.barriers.push(done),
      propose: (command: Command, done: () => void) => this.proposals.push({ command, done }),
      current: this.metadata,
    },
    directory: {
      nodeId: 'a',
      isOpen: true,
      turn: this.turn,
      messageLog: this.messageLog,
      dispatcher: this.dispatcher,
      lengthLimits: {
        firstRefusing: (writes: readonly (readonly [QueueRecord, number])[]) =>
          writes.filter(([, bytes]) => bytes > this.freeBytes).map(([target]) => ({ target }))[0],
      },
      get: ({ uid }: QueueRecord) => present(this.queues.get(uid)).handle,
      localHandle: (uid: number) =>
        this.queues.get(uid)?.kind === 'local' ? (this.queues.get(uid) as object) : undefined,
      awaitLog: (tracker: ConfirmParts, seqNo: number) => this.logWaiters.push(() => tracker.partDone(seqNo)),
      account: this.memory.open(),
    },
  })

  readonly ask: Ask = (uid, request, done) => void this.asked.push({ uid, request, done })

  get chargedBytes(): number {
    return this.memory.totalBytes
  }

  /** By default a durable classic queue `q<uid>` without mirrors or limits. */
  add(uid: number, kind: QueueHandle['kind'] = 'local', fields: object = {}): FakeQueue {
    const settings = { type: 'classic', overflow: 'drop-head' } as const
    const replicas = { epoch: 1, epochs: [], mirrors: [], syncSet: ['a'], quorum: [], state: 'running' } as const
    const record = { uid, vhost: '/', name: `q${uid}`, durable: true, settings, ...replicas, ...fields }
    const queue = new FakeQueue(this, kind, fake<QueueRecord>(record))
    this.queues.set(uid, queue)
    return queue
  }

  run(): void {
    while (this.time.step());
  }

  /** Answers all dispatched messages, and returns them. */
  confirm(isSafe = true): CommitNode['published'] {
    const published = this.published.splice(0)
    for (const { answer } of published) answer(isSafe)
    this.run()
    return published
  }

  /** Answers the oldest request that was passed to `ask`. */
  answer(answer: Answer): void {
    this.asked.shift()?.done(answer)
  }
}

export function refused(uid: number, obstacle: (Answer & { kind: 'refused' })['obstacle']): Answer {
  return { kind: 'refused', uid: uid as QueueUid, obstacle }
}

export function rolledBack(reason: string): CommitOutcome {
  return { kind: 'rolledBack', reason, cause: expect.any(String) }
}

/** The text of a `Part` that publishes these messages. */
export function partText(messages: readonly (string | MessageRef)[], fields: Partial<Part> | object = {}): string {
  const records = messages.map((each) =>
    headAndContent(typeof each === 'string' ? messageOf(each) : each).toString('base64'),
  )
  return JSON.stringify({ acks: [], discards: [], records, isStrict: true, ...fields })
}

export function publishOf(message: string | MessageRef, targets: readonly FakeQueue[], fields = {}): CommitPublish {
  const buffered = typeof message === 'string' ? headAndContent(messageOf(message)) : message
  return { targets: targets.map(({ handle }) => handle), buffered, delayMs: NO_TTL, ...fields }
}

/** `acks` has the acknowledged indexes by uid. */
export function commitOf(
  publishes: readonly CommitPublish[],
  acks: Record<number, number[]> = {},
  fields = {},
): Commit {
  const removals = new Map(
    Object.entries(acks).map(([uid, indexes]) => [
      Number(uid) as QueueUid,
      { acks: indexes as LogIndex[], discards: [] },
    ]),
  )
  return { publishes, removals, client: { isOpen: true, host: { waitAtGate: () => {} } }, ...fields }
}
