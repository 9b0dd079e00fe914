/**
 * This node's copies of saved messages with the decisions on them, and its view of the other nodes' copies. The queues are
 * one source of copies, and the streams another.
 *
 * DECISION-1 A decision is on disk before the node acts on it or confirms it.
 * DECISION-2 The record of a resolved copy stays until every member has answered, and none has an unresolved copy of the
 * same queue.
 * DECISION-3 A node deletes a copy only if it was discarded, or if resolved copies have all its messages.
 * DECISION-4 A deleted queue is declared again only by a decision that named it after its deletion.
 * DECISION-5 If a node cannot know whether a compaction key or a retained topic was deleted after a saved message, it
 * republishes that message, and those behind it, only by a forced decision.
 */
import { answerPeers, askPeer, jsonObject, type MetadataAccess, type RequestType } from '@warren/cluster'
import {
  assertNever,
  type Clock,
  type Disk,
  errorMessage,
  fail,
  type Log,
  type NodeId,
  ok,
  type QueueUid,
  type Result,
  type Timer,
  type Timers,
} from '@warren/kernel'
import { type LostName, NAME_REQUEST } from '../history/lost-names.ts'
import { DecisionFile } from './decision-file.ts'
import { RepublishLocks } from './republish-locks.ts'
import {
  type PlannedLoad,
  PREVIEW_REQUEST,
  type PreviewAnswer,
  type PreviewQuestion,
  type RepublishPreview,
} from './republish-preview.ts'
import { isCount } from './runs.ts'
import {
  type Contents,
  type Decision,
  isSavedCopy,
  type LocalCopy,
  type SavedCopy,
  shareOf,
  sizeOf,
} from './saved-copy.ts'

/** A page ends after this many bytes, so that it does not delay the heartbeats on its lane. */
const PAGE_BYTES = 131_072
const PRUNE_INTERVAL_MS = 60_000
/** How long a copy waits for a node that has the same decision. A node that only restarts is back by then. */
const TAKEOVER_WAIT_MS = 60_000

export interface CopySource {
  /** With a uid, only the copies of that queue. */
  copies(uid: QueueUid | undefined): Iterable<LocalCopy>
  /** The empty copies by which a former leader resolves those of its mirrors. */
  finishedCopies?(uid: QueueUid): readonly SavedCopy[]
  /** The dry run of republishing `share`. Undefined if the source has no such copy. */
  preview(id: string, share: Contents, planned: PlannedLoad, isForced: boolean): Promise<RepublishPreview | undefined>
  /** Called when the source should act on the decisions. */
  wake(): void
  /** Some files cannot be attributed to a copy, so the absence of a copy does not prove that it was republished. */
  readonly hasUnreadable: boolean
}

/**
 * `resolved`: the copy can be deleted. `waiting`: another node has some of its messages first. `own`: this node answers for
 * `contents`, and `isCertain` says that every member has answered.
 */
export type Duty =
  | { readonly kind: 'resolved' }
  | { readonly kind: 'waiting'; readonly reason: string }
  | { readonly kind: 'own'; readonly contents: Contents; readonly isCertain: boolean }

/** An absent field selects all. */
export interface CopyFilter {
  readonly vhost?: string | undefined
  readonly queue?: string | undefined
  readonly uid?: QueueUid | undefined
}

/** `copies` returns the page after the id `after`. `start` follows once every node has answered `decide`. */
type Question =
  | ({ readonly kind: 'copies'; readonly after: string } & CopyFilter)
  | { readonly kind: 'decide'; readonly ids: readonly string[]; readonly decision: Decision }
  | { readonly kind: 'start' }

interface Answer {
  readonly copies: readonly SavedCopy[]
  readonly hasMore: boolean
  /** Only for `copies`. A node that is still in a lost history does not know yet what it will save. */
  readonly lineage?: number
}

const NO_COPIES: Answer = { copies: [], hasMore: false }

const COPIES_REQUEST: RequestType<Question, Answer> = {
  name: 'saved-copies',
  question: jsonObject<Question & { after?: string; ids?: readonly string[]; decision?: Decision }>(
    ({ kind, after, ids, decision }) => {
      if (kind === 'decide') return Array.isArray(ids) && isDecision(decision)
      return kind === 'start' || (kind === 'copies' && typeof after === 'string')
    },
  ),
  answer: jsonObject(({ copies }) => Array.isArray(copies) && copies.every(isSavedCopy)),
  timeoutMs: 5_000,
}

interface DutyOptions {
  /** The copy is republished without a decision. It yields only to its former leader, for as long as that is a member. */
  readonly isAutomatic?: boolean
}

export interface GatheredCopies {
  readonly copies: readonly SavedCopy[]
  readonly unanswered: readonly NodeId[]
}

export interface CopyRegistryOptions {
  /** The data directory. */
  readonly disk: Disk
  readonly self: NodeId
  readonly metadata: Pick<MetadataAccess, 'current' | 'request' | 'handle' | 'reachable'>
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}

export class CopyRegistry {
  readonly locks: RepublishLocks
  readonly #options: CopyRegistryOptions
  readonly #decisions: DecisionFile
  readonly #sources: CopySource[] = []
  /** Since when the members that a copy waits for have not answered. */
  readonly #unansweredSinceMs = new Map<NodeId, number>()
  #pruneTimer: Timer | undefined = undefined
  #isStopped = false

  private constructor(options: CopyRegistryOptions, decisions: DecisionFile) {
    this.#options = options
    this.#decisions = decisions
    this.locks = new RepublishLocks(options)
  }

  static async open(options: CopyRegistryOptions): Promise<CopyRegistry> {
    return new CopyRegistry(options, await DecisionFile.open(options.disk, options.log))
  }

  get self(): NodeId {
    return this.#options.self
  }

  add(source: CopySource): void {
    this.#sources.push(source)
  }

  /** Call it once all sources are added: a decided copy that no source has counts as republished. */
  serve(): void {
    this.locks.serve()
    answerPeers(this.#options.metadata, PREVIEW_REQUEST, (question, respond) => {
      this.#preview(question).then(respond, (error: unknown) => respond(fail(errorMessage(error))))
    })
    answerPeers(this.#options.metadata, COPIES_REQUEST, (question, respond) => this.#answer(question, respond))
    this.#pruneLater()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#pruneTimer?.cancel()
    await this.#decisions.settled()
  }

  decisionOn(id: string): Decision | undefined {
    return this.#decisions.records.get(id)?.decision
  }

  /** Describes a copy of this node as the other nodes see it. */
  describe(copy: LocalCopy): SavedCopy {
    const decision = this.decisionOn(copy.id)
    return { ...copy, node: this.#options.self, decision, isResolved: decision?.action === 'discard' }
  }

  /** Asks the members of both sites, including this node. */
  async gather(filter: CopyFilter): Promise<GatheredCopies> {
    const nodes = Array.from(this.#options.metadata.current.allMembers(), ({ id }) => id)
    const answers = await Promise.all(nodes.map((node) => this.#copiesOn(node, filter)))
    for (const [at, node] of nodes.entries()) if (answers[at] !== undefined) this.#unansweredSinceMs.delete(node)

    const copies = answers.flatMap((answer) => answer ?? [])
    return { copies, unanswered: nodes.filter((_, at) => answers[at] === undefined) }
  }

  /** Asks the members for the name of a copy that was saved without one. */
  async findName(uid: QueueUid): Promise<LostName | undefined> {
    const { current: metadata } = this.#options.metadata
    const answers = Array.from(metadata.allMembers(), ({ id }) => this.#request(id, NAME_REQUEST, { uid }))
    const names = (await Promise.all(answers)).flatMap((answer) => answer?.found ?? [])
    return names.sort((one, other) => other.end.index - one.end.index)[0]
  }

  /** The one place that decides which replica republishes a message. */
  async dutyFor(local: LocalCopy, { isAutomatic = false }: DutyOptions = {}): Promise<Duty> {
    const isMirror = local.lost !== undefined && local.lost.leader !== this.self
    const leader = isMirror ? this.#options.metadata.current.member(local.lost.leader) : undefined
    const ofLeader = isAutomatic && leader !== undefined ? await this.#copiesOfLeader(leader.id, local) : []
    if (ofLeader === undefined)
      return { kind: 'waiting', reason: `${leader?.name}, which led the queue, does not answer` }

    const { copies: gathered, unanswered } = isAutomatic
      ? { copies: [], unanswered: [] }
      : await this.gather({ uid: local.uid })
    const copies = [...gathered, ...ofLeader]
    const own = this.describe(local)

    // DECISION-3. A former leader's resolved copy may be one of several, so SAVED-4 applies only to its finished one.
    const resolved = copies.filter(({ isResolved }) => isResolved).map(withoutOpenClaim)
    const open = shareOf(own, resolved)
    if (own.isResolved || open.messages === 0) return { kind: 'resolved' }

    const share = shareOf(own, copies)
    const isShared = share.messages === 0 || sizeOf(share.contents) < sizeOf(open.contents)
    if (isShared) return { kind: 'waiting', reason: 'another node has a copy, and republishes it first' }

    const isFirst = own.isStarted || own.lost?.leader === own.node
    const awaited = isFirst
      ? []
      : unanswered.filter((node) => own.decision?.nodes.includes(node) && this.#isAwaited(node))
    if (awaited.length > 0) return { kind: 'waiting', reason: 'a node that may be republishing them does not answer' }
    return { kind: 'own', contents: open.contents, isCertain: unanswered.length === 0 }
  }

  /** Undefined if the former leader does not answer. */
  async #copiesOfLeader(leader: NodeId, local: LocalCopy): Promise<readonly SavedCopy[] | undefined> {
    // The leader asks no mirror before it republishes, so its copies count as started.
    const copies = await this.#copiesOn(leader, { uid: local.uid })
    const led = copies?.filter(
      (copy) => copy.lineage === local.lineage && (copy.isFinished || copy.lost?.leader === leader),
    )
    return led?.map((copy) => ({ ...copy, isStarted: true }))
  }

  #isAwaited(node: NodeId): boolean {
    const nowMs = this.#options.clock.nowMs()
    const sinceMs = this.#unansweredSinceMs.get(node) ?? nowMs
    this.#unansweredSinceMs.set(node, sinceMs)
    return nowMs - sinceMs < TAKEOVER_WAIT_MS
  }

  /** Resolves to true once the node has stored the decision on these copies. */
  async decideOn(node: NodeId, ids: readonly string[], decision: Decision): Promise<boolean> {
    return (await this.#ask(node, { kind: 'decide', ids, decision })) !== undefined
  }

  async startOn(node: NodeId): Promise<void> {
    await this.#ask(node, { kind: 'start' })
  }

  /** Undefined if the node does not answer, or cannot read the copy. */
  previewOn(node: NodeId, question: PreviewQuestion): Promise<PreviewAnswer | undefined> {
    return this.#request(node, PREVIEW_REQUEST, question)
  }

  async #preview({ id, share, planned, isForced }: PreviewQuestion): Promise<Result<PreviewAnswer, string>> {
    for (const source of this.#isStopped ? [] : this.#sources) {
      const preview = await source.preview(id, share, planned, isForced)
      if (preview !== undefined) return ok({ preview, planned })
    }
    return fail('the node no longer has the copy')
  }

  /** DECISION-4. The queue has been declared again, so the stored decisions must not undo its next deletion. */
  declared(uid: QueueUid): Promise<void> {
    return this.#decisions.change((records) => {
      for (const { decision, ...copy } of records.values()) {
        if (copy.uid === uid && decision !== undefined)
          records.set(copy.id, { ...copy, decision: { ...decision, skipsDeleted: true } })
      }
    })
  }

  /** Decides for copies that need no operator. The record keeps other nodes from listing the same messages. */
  async republishWithoutOperator(ids: readonly string[]): Promise<void> {
    const undecided = ids.filter((id) => this.decisionOn(id) === undefined)
    const atMs = Math.floor(this.#options.clock.wallMs())
    if (undecided.length > 0)
      await this.#decide(undecided, { action: 'republish', atMs, nodes: [], skipsDeleted: true })
  }

  /** DECISION-1. Discarding replaces an earlier decision to republish, but not the reverse. */
  #decide(ids: readonly string[], decision: Decision): Promise<void> {
    const wanted = new Set(ids)
    return this.#decisions.change((records) => {
      for (const copy of this.#local(undefined)) {
        const earlier = records.get(copy.id)
        if (!wanted.has(copy.id) || earlier?.decision?.action === 'discard') continue

        const isRepeated = earlier?.decision?.action === decision.action
        const isResolved = decision.action === 'discard'
        if (!isRepeated) records.set(copy.id, { ...this.describe(copy), decision, isResolved })
        else if (decision.skipsDeleted === false)
          records.set(copy.id, { ...earlier, decision }) // Only a later decision declares a deleted queue again.
        else if (decision.isForced === true && earlier.decision !== undefined) {
          records.set(copy.id, { ...earlier, decision: { ...earlier.decision, isForced: true } })
        }
      }
    })
  }

  #answer(question: Question, respond: (answer: Result<Answer, string>) => void): void {
    if (this.#isStopped) {
      respond(fail('the application is stopping'))
      return
    }
    switch (question.kind) {
      case 'copies':
        respond(ok({ ...pageOf(this.ownCopies(question), question.after), lineage: this.#lineage }))
        break
      case 'decide':
        this.#decide(question.ids, question.decision).then(
          () => respond(ok(NO_COPIES)),
          (error: unknown) => respond(fail(errorMessage(error))),
        )
        break
      case 'start':
        for (const source of this.#sources) source.wake()
        respond(ok(NO_COPIES))
        break
      default:
        assertNever(question)
    }
  }

  get #lineage(): number {
    return this.#options.metadata.current.lineage
  }

  #local(uid: QueueUid | undefined): readonly LocalCopy[] {
    return this.#sources.flatMap((source) => [...source.copies(uid)])
  }

  /** The copies of the sources, and the records of those that are gone. */
  ownCopies({ vhost, queue, uid }: CopyFilter): readonly SavedCopy[] {
    const copies = new Map(this.#local(uid).map((copy) => [copy.id, this.describe(copy)]))
    const isAbsenceProof = !this.#sources.some(({ hasUnreadable }) => hasUnreadable)
    for (const record of this.#decisions.records.values()) {
      const isGone = (uid === undefined || record.uid === uid) && !copies.has(record.id)
      if (isGone && (isAbsenceProof || record.isResolved)) copies.set(record.id, { ...record, isResolved: true })
    }
    const finished = uid === undefined ? [] : this.#sources.flatMap((source) => source.finishedCopies?.(uid) ?? [])
    return [...copies.values(), ...finished].filter(
      (copy) => (vhost === undefined || copy.vhost === vhost) && (queue === undefined || copy.queue === queue),
    )
  }

  /** Undefined if the node does not answer. */
  async #copiesOn(node: NodeId, filter: CopyFilter): Promise<readonly SavedCopy[] | undefined> {
    const pages: (readonly SavedCopy[])[] = []
    for (let after = ''; ;) {
      const answer = await this.#ask(node, { ...filter, kind: 'copies', after })
      if (answer === undefined || answer.lineage !== this.#lineage) return undefined
      pages.push(answer.copies)

      const last = answer.copies.at(-1)
      if (!answer.hasMore || last === undefined) return pages.flat()
      after = last.id
    }
  }

  #ask(node: NodeId, question: Question): Promise<Answer | undefined> {
    return this.#request(node, COPIES_REQUEST, question)
  }

  #request<Asked, Value>(node: NodeId, type: RequestType<Asked, Value>, question: Asked): Promise<Value | undefined> {
    const { metadata } = this.#options
    if (this.#isStopped || !metadata.reachable(node)) return Promise.resolve(undefined)
    return new Promise((resolve) => {
      askPeer(metadata, node, type, question, (answer) => resolve(answer.ok ? answer.value : undefined))
    })
  }

  #pruneLater(): void {
    const { timers, log } = this.#options
    if (this.#isStopped) return
    this.#pruneTimer = timers.after(PRUNE_INTERVAL_MS, () => {
      void this.#prune()
        .catch((error: unknown) => log.warn('salvage: cannot delete old decisions', { reason: errorMessage(error) }))
        .then(() => this.#pruneLater())
    })
  }

  /** A resolved copy is forgotten once every member has answered, and none has an unresolved copy of its queue. */
  async #prune(): Promise<void> {
    const { metadata } = this.#options
    if (this.#decisions.records.size === 0) return
    if ([...metadata.current.allMembers()].some(({ id }) => !metadata.reachable(id))) return
    const { copies, unanswered } = await this.gather({})
    if (unanswered.length > 0 || this.#isStopped) return

    const unresolved = copies.filter(({ isResolved }) => !isResolved)
    const needed = new Set([...unresolved, ...this.#local(undefined)].map(({ uid }) => uid))
    const obsolete = [...this.#decisions.records.values()].filter(({ uid }) => !needed.has(uid))
    if (obsolete.length === 0) return
    await this.#decisions.change((records) => {
      for (const { id } of obsolete) records.delete(id)
    })
  }
}

function withoutOpenClaim(copy: SavedCopy): SavedCopy {
  return copy.isFinished === true ? copy : { ...copy, mayHaveMore: undefined }
}

function pageOf(all: readonly SavedCopy[], after: string): Answer {
  const later = all.filter(({ id }) => id > after).sort((one, other) => (one.id < other.id ? -1 : 1))
  const copies: SavedCopy[] = []
  let bytes = 0
  for (const copy of later) {
    if (bytes >= PAGE_BYTES) break
    copies.push(copy)
    bytes += JSON.stringify(copy).length
  }
  return { copies, hasMore: copies.length < later.length }
}

function isDecision(value: unknown): value is Decision {
  const { action, atMs, nodes } = (value ?? {}) as Partial<Decision>
  return (action === 'republish' || action === 'discard') && isCount(atMs) && Array.isArray(nodes)
}
