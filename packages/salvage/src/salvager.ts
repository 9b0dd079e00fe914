/**
 * Republishes the messages that `saveForSalvage` has saved into their queues: one file at a time, in order, and with few
 * unconfirmed messages, alongside the clients' traffic.
 *
 * SALVAGE-1 A message leaves its file only once the queue has confirmed it, or was found to have it.
 * SALVAGE-2 Progress is saved periodically. After a crash some messages are republished twice, and none is lost.
 * SALVAGE-3 The shares of copies/saved-copy.ts decide which replica republishes. Without a decision, a former mirror yields
 * only to the queue's former leader, and waits for it while it is a member. If that leader knows nothing of the queue or
 * cannot read its file, each mirror republishes its copy: a duplicate is better than a loss.
 * SALVAGE-4 A file that cannot be republished stays. It is retried with a backoff of up to five minutes, and when its
 * queue is declared or changed.
 * SALVAGE-5 A *kept* file is republished or discarded only by an operator's decision. The files of a site that has lost to
 * a promotion are kept, and in the mode `keep` all files are. They are compared with their queues at once, so that the
 * operator sees only what those never had.
 * SALVAGE-6 A kept or decided file waits for no former leader. It shares its messages with the copies on the nodes that
 * answer (copies/saved-copy.ts).
 * SALVAGE-7 The files of one queue and lost history are republished in order, except that a damaged one delays no other.
 */
import { answerPeers } from '@warren/cluster'
import { errorMessage, fail, ok, type QueueUid, type Result, type Timer } from '@warren/kernel'
import type { MetadataEvent } from '@warren/model'
import { serveClearedHorizon } from './copies/cleared-horizon.ts'
import type { CopySource } from './copies/copy-registry.ts'
import type { PlannedLoad, RepublishPreview } from './copies/republish-preview.ts'
import { type Contents, finishedCopy, type LocalCopy, MAY_UNDO_DELETION, type SavedCopy } from './copies/saved-copy.ts'
import {
  BEHIND_ANOTHER,
  FileAttempts,
  type Outcome,
  type SalvagerOptions,
  shown,
  type TrackedFile,
  WAIT_MS_MIN,
} from './file-attempts.ts'
import { copyOf } from './files/file-copy.ts'
import { DamagedSalvageFileError } from './files/salvage-file.ts'
import type { SalvageFileFacts } from './files/salvage-file-facts.ts'
import type { SalvageEntry, SalvageStore } from './files/salvage-store.ts'
import { isDeclaredAfterFork, NAME_REQUEST } from './history/lost-names.ts'
import { QUEUE_FULL } from './queue-capacity.ts'
import {
  answerPromoted,
  answerStored,
  SALVAGE_REQUEST,
  type SalvageAnswer,
  type SalvageQuestion,
} from './salvage-question.ts'
import { SalvageWindow } from './salvage-window.ts'

/** The state of one file, as operators see it. */
export interface SalvageFacts extends Pick<SalvageFileFacts, 'vhost' | 'queue' | 'messages' | 'file'> {
  readonly state: 'publishing' | 'waiting' | 'kept'
  /** Why the file is waiting. */
  readonly reason: string
  /** The messages republished since the node started. */
  readonly published: number
}

/** The contents of `kept-aside/` at startup. */
type Found = Awaited<ReturnType<SalvageStore['entries']>> & { readonly led: Awaited<ReturnType<SalvageStore['led']>> }

const TICK_MS = 500
const WAIT_MS_MAX = 300_000
/** No event reports that consumers have made space in a queue. */
const FULL_WAIT_MS_MAX = 16_000
/** The most files that are compared or deleted at once. Each takes a few round trips, perhaps between two sites. */
const CHECKS_MAX = 32

export class Salvager implements CopySource {
  readonly #options: SalvagerOptions
  readonly #tracked = new Set<TrackedFile>()
  readonly #byTitle = new Map<string, TrackedFile>()
  /** The files by vhost and queue name. */
  #byQueue = new Map<string, TrackedFile[]>()
  /** The queues that this node led, by the lineage of the lost history. */
  readonly #led: ReadonlyMap<number, Found['led'][number]>
  readonly hasUnreadable: boolean
  readonly #files: FileAttempts
  readonly #unsubscribe: () => void
  #timer: Timer | undefined = undefined
  readonly #attempts = new Map<TrackedFile, Promise<void>>()
  /** The one file whose attempt may publish. */
  #publishing: TrackedFile | undefined = undefined
  #isStopped = false

  private constructor(options: SalvagerOptions, found: Found) {
    this.#options = options
    this.#led = new Map(found.led.map((history) => [history.lineage, history]))
    this.#files = new FileAttempts(options, {
      isStopped: () => this.#isStopped,
      copyOf: (file) => this.#copyOf(file),
      isBehindAnother: (file) => this.#isBehindAnother(file),
    })
    this.hasUnreadable = found.unreadable.length > 0
    for (const entry of found.entries) this.#add(entry)
    const { metadata } = options
    const names = new Map(found.led.flatMap((history) => history.names ?? []).map((name) => [name.uid, name]))
    serveClearedHorizon(options)
    answerPeers(metadata, NAME_REQUEST, ({ uid }, answer) => answer(ok({ found: names.get(uid) })))
    answerPeers(metadata, SALVAGE_REQUEST, (question, answer) => this.#answer(question, answer))
    this.#unsubscribe = metadata.onEvents((events) => {
      if (this.#byQueue.size > 0) for (const event of events) this.#onEvent(event)
    })
  }

  /** Starts on the existing files at once. No file is added while the application runs. */
  static async start(options: SalvagerOptions): Promise<Salvager> {
    const { store, registry, mode, log } = options
    await store.sweep()
    const found = { ...(await store.entries()), led: await store.led() }
    for (const file of found.unreadable)
      log.error('salvage: unreadable file: its messages will not be republished', { file })
    const entries = await Promise.all(found.entries.map((entry) => store.withSize(entry)))
    const salvager = new Salvager(options, { ...found, entries })
    registry.add(salvager)

    const promised = entries.filter(({ facts }) => facts.promotion === 'newSite' && mode === 'republish')
    await registry.republishWithoutOperator(promised.map(({ title }) => title))
    salvager.#tick()
    return salvager
  }

  /** Resolves once the current attempts have ended. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#timer?.cancel()
    this.#unsubscribe()
    await Promise.all(this.#attempts.values())
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  facts(): readonly SalvageFacts[] {
    return Array.from(this.#tracked, (tracked) => {
      const { vhost, queue, messages, file } = tracked.entry.facts
      const { state, reason, published } = tracked
      const status = this.#files.isKept(tracked)
        ? { state: 'kept' as const, reason: this.#files.keptReason(tracked) }
        : { state, reason: state === 'publishing' ? '' : reason }
      return { vhost, queue, messages, file, ...status, published }
    })
  }

  *copies(uid: QueueUid | undefined): Iterable<LocalCopy> {
    for (const tracked of this.#tracked)
      if (uid === undefined || tracked.entry.facts.uid === uid) yield this.#copyOf(tracked)
  }

  /** SAVED-4. The absence of a file proves nothing while another one is unreadable. */
  finishedCopies(uid: QueueUid): readonly SavedCopy[] {
    const { self: node } = this.#options
    const open = [...this.copies(uid)].filter(({ lost }) => lost?.leader === node)
    return [...this.#led.values()].flatMap(({ lineage, uids, mayHaveMore }) => {
      const isFinished = uids.includes(uid) && !this.hasUnreadable && !open.some((copy) => copy.lineage === lineage)
      return isFinished ? finishedCopy({ node, uid, lineage, mayHaveMore: mayHaveMore?.[uid] ?? [] }) : []
    })
  }

  async preview(
    id: string,
    share: Contents,
    planned: PlannedLoad,
    isForced: boolean,
  ): Promise<RepublishPreview | undefined> {
    const tracked = this.#byTitle.get(id)
    return tracked && this.#files.preview(tracked, share, planned, isForced)
  }

  wake(): void {
    for (const tracked of this.#tracked) {
      if (this.#files.decisionOn(tracked) === undefined) continue
      tracked.dueAtMs = Math.min(tracked.dueAtMs, this.#nowMs())
      tracked.waitMs = WAIT_MS_MIN
    }
    this.#tick()
  }

  #copyOf(tracked: TrackedFile): LocalCopy {
    const { entry, isDamaged, confirmed: published } = tracked
    const { lineage, uid, leader } = entry.facts
    const led = leader === this.#options.self && !this.hasUnreadable ? this.#led.get(lineage) : undefined
    const isLed = led?.uids.includes(uid) === true && (entry.facts.lost !== undefined || !this.#files.isShared(tracked))
    const copy = {
      ...copyOf(entry),
      mayHaveMore: isLed ? (led.mayHaveMore?.[uid] ?? []) : undefined,
      isDamaged,
      isTargetDeleted: this.#files.isTargetDeleted(tracked),
      published,
    }
    if (tracked.state === 'publishing') return { ...copy, isStarted: true, state: 'publishing', reason: '' }
    if (this.#files.needsForce(tracked)) return { ...copy, state: 'kept', reason: tracked.reason }
    if (!this.#files.isKept(tracked) && !this.#files.staysDeleted(tracked))
      return { ...copy, state: 'waiting', reason: tracked.reason }

    if (this.#files.queueToCompare(tracked) === undefined)
      return { ...copy, state: 'kept', reason: this.#files.keptReason(tracked) }
    return { ...copy, state: 'comparing', reason: 'the queue leader has not yet reported which messages it has' }
  }

  #onEvent(event: MetadataEvent): void {
    if (event.kind === 'queueDeclared' || event.kind === 'queueChanged') {
      const { vhost, name } = event.queue
      this.#tryEarlier(this.#byQueue.get(keyOf(vhost, name)) ?? [])
    } else if (event.kind === 'nodeUp' || event.kind === 'memberChanged') this.#tryEarlier(this.#tracked)
  }

  /** Retries these files soon, because their queue may accept messages now. */
  #tryEarlier(those: Iterable<TrackedFile>): void {
    for (const tracked of those) {
      if (tracked.state === 'publishing') continue
      tracked.dueAtMs = Math.min(tracked.dueAtMs, this.#nowMs() + WAIT_MS_MIN)
      if (this.#files.isShared(tracked)) tracked.waitMs = WAIT_MS_MIN // A node answers only some time after its event.
    }
  }

  #answer(question: SalvageQuestion, answer: (result: Result<SalvageAnswer, string>) => void): void {
    const { port, metadata } = this.#options
    const reply = (given: SalvageAnswer): void => answer(ok(given))
    if (question.lineage !== metadata.current.lineage) answer(fail('this node follows another history'))
    else if (question.kind === 'held') answerStored(question, port, reply)
    else reply(answerPromoted(question, port, metadata.current.sites))
  }

  #add(entry: SalvageEntry): void {
    const tracked: TrackedFile = {
      entry,
      window: new SalvageWindow(entry.facts.offset),
      published: 0,
      confirmed: 0,
      waitMs: WAIT_MS_MIN,
      isDamaged: false,
      state: 'waiting',
      reason: '',
      dueAtMs: Number.NEGATIVE_INFINITY,
    }
    this.#tracked.add(tracked)
    this.#byTitle.set(entry.title, tracked)
    const key = keyOf(entry.facts.vhost, entry.facts.queue)
    this.#byQueue.set(key, [...(this.#byQueue.get(key) ?? []), tracked])
  }

  /** SALVAGE-7. A file that has been started continues, because other nodes wait for it. */
  #isBehindAnother(tracked: TrackedFile): boolean {
    const { title, facts } = tracked.entry
    const isEarlier = ({ entry }: TrackedFile): boolean =>
      entry.title < title &&
      entry.facts.uid === facts.uid &&
      entry.facts.lineage === facts.lineage &&
      entry.facts.leader === facts.leader
    return (
      facts.offset === 0 &&
      this.#filesOfQueue(tracked).some((other) => isEarlier(other) && !other.isDamaged && this.#mayPublish(other))
    )
  }

  #filesOfQueue({ entry: { facts } }: TrackedFile): readonly TrackedFile[] {
    return this.#byQueue.get(keyOf(facts.vhost, facts.queue)) ?? []
  }

  #remove(tracked: TrackedFile): void {
    const { vhost, queue } = tracked.entry.facts
    this.#tracked.delete(tracked)
    this.#byTitle.delete(tracked.entry.title)
    const left = this.#filesOfQueue(tracked).filter((other) => other !== tracked)
    const next = left.find(({ reason }) => reason === BEHIND_ANOTHER)
    if (next !== undefined) Object.assign(next, { dueAtMs: this.#nowMs(), waitMs: WAIT_MS_MIN })
    if (left.length > 0) this.#byQueue.set(keyOf(vhost, queue), left)
    else this.#byQueue.delete(keyOf(vhost, queue))
  }

  #tick(): void {
    this.#timer?.cancel()
    if (this.#isStopped) return
    for (let due = this.#due(); due !== undefined; due = this.#due()) this.#begin(due)
    if (this.#tracked.size > 0) this.#timer = this.#options.timers.after(TICK_MS, () => this.#tick())
  }

  /** The file that has been due for longest, so that none starves. */
  #due(): TrackedFile | undefined {
    if (this.#attempts.size > CHECKS_MAX) return undefined
    const nowMs = this.#nowMs()
    let first: TrackedFile | undefined
    for (const tracked of this.#tracked) {
      if (tracked.dueAtMs > nowMs || (first !== undefined && tracked.dueAtMs >= first.dueAtMs)) continue
      const isBusy = this.#attempts.has(tracked) || (this.#publishing !== undefined && this.#mayPublish(tracked))
      if (!isBusy) first = tracked
    }
    return first
  }

  #mayPublish(tracked: TrackedFile): boolean {
    return !this.#files.isKept(tracked) && this.#files.decisionOn(tracked) !== 'discard'
  }

  #begin(tracked: TrackedFile): void {
    if (this.#mayPublish(tracked)) this.#publishing = tracked
    const attempt = this.#try(tracked).then(() => {
      if (this.#publishing === tracked) this.#publishing = undefined
      this.#attempts.delete(tracked)
      this.#tick()
    })
    this.#attempts.set(tracked, attempt)
  }

  /** Never rejects. */
  async #try(tracked: TrackedFile): Promise<void> {
    const decision = this.#files.decisionOn(tracked)
    let outcome: Outcome
    try {
      outcome = await this.#files.attempt(tracked)
      if (outcome.kind !== 'done' && this.#awaitsName(tracked)) {
        await this.#findName(tracked.entry.facts.uid)
        if (outcome.kind === 'kept') outcome = { kind: 'waiting', reason: '' }
      }
    } catch (error) {
      this.#options.log.error('salvage: republishing failed: retrying later', {
        ...shown(tracked),
        reason: errorMessage(error),
      })
      tracked.isDamaged = error instanceof DamagedSalvageFileError
      outcome = { kind: 'waiting', reason: errorMessage(error) }
      tracked.waitMs = WAIT_MS_MAX
    }

    if (this.#isStopped) return
    tracked.state = 'waiting'
    if (outcome.kind === 'done') this.#remove(tracked)
    else if (this.#files.decisionOn(tracked) !== decision) tracked.dueAtMs = this.#nowMs() + WAIT_MS_MIN
    else if (outcome.kind === 'kept') tracked.dueAtMs = Number.POSITIVE_INFINITY
    else this.#retryLater(tracked, outcome.reason)
  }

  #awaitsName({ entry: { facts } }: TrackedFile): boolean {
    return facts.queue === '' && isDeclaredAfterFork(this.#options.metadata.current, facts.uid)
  }

  /** Names all files of the queue at once, to keep their order (SALVAGE-7). A restarted node asks again. */
  async #findName(uid: QueueUid): Promise<void> {
    const found = await this.#options.registry.findName(uid)
    if (found === undefined) return

    const { vhost, name: queue, isUnchanged, limits } = found
    for (const tracked of this.#tracked) {
      const { title, facts } = tracked.entry
      if (facts.uid !== uid || facts.queue !== '') continue
      tracked.entry = { title, facts: { ...facts, vhost, queue, isUnchanged, limits } }
      tracked.waitMs = WAIT_MS_MIN
    }
    this.#byQueue = Map.groupBy([...this.#tracked], ({ entry: { facts } }) => keyOf(facts.vhost, facts.queue))
  }

  /** SALVAGE-4. The file stays, and each further failure doubles the wait. */
  #retryLater(tracked: TrackedFile, reason: string): void {
    const isKept = this.#files.isKept(tracked)
    if (tracked.reason !== reason && reason !== BEHIND_ANOTHER && !tracked.isDamaged && !isKept) {
      const { log } = this.#options
      const fields = { ...shown(tracked), reason }
      if (reason === MAY_UNDO_DELETION) log.warn('salvage: messages not republished: an operator must decide', fields)
      else log.warn('salvage: messages cannot be republished yet: retrying later', fields)
    }
    if (!isKept) tracked.reason = reason
    tracked.dueAtMs = this.#nowMs() + tracked.waitMs
    tracked.waitMs = Math.min(reason === QUEUE_FULL ? FULL_WAIT_MS_MAX : WAIT_MS_MAX, tracked.waitMs * 2)
  }

  #nowMs(): number {
    return this.#options.clock.nowMs()
  }
}

function keyOf(vhost: string, queue: string): string {
  return `${vhost}\n${queue}`
}
