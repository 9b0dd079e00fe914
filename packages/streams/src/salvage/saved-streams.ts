/**
 * The saved chunks of this node as copies, on which an operator can decide (`CopyRegistry` in `@warren/salvage`). The files
 * that one log has lost at once are one copy. `StreamRepublisher` sends only what this class permits.
 *
 * DIVERGED-5 The chunks of a site that has lost to a promotion, and in the mode `keep` all chunks, are republished or
 * discarded only by an operator's decision.
 */
import type { MetadataAccess } from '@warren/cluster'
import { afterOnSharedTick, errorMessage, type Log, type QueueUid, type Timer, type Timers } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import {
  type Contents,
  type CopyRegistry,
  type CopySource,
  declareAgain,
  isTargetDeleted,
  type LocalCopy,
  MAY_UNDO_DELETION,
  NO_EFFECTS,
  type PlannedLoad,
  promotionRole,
  type RepublishPreview,
  salvageTarget,
  TARGET_DELETED,
} from '@warren/salvage'
import type { DivergedStreams } from './diverged-streams.ts'
import { NO_SPACE } from './file-plan.ts'
import type { SavedSet } from './saved-sets.ts'
import type { Permit, RepublishGate, StreamRepublisher } from './stream-republisher.ts'

const TICK_MS = 1_000
/** The most ticks between two attempts to settle a copy with the other nodes. */
const WAIT_TICKS_MAX = 60
/** The most copies that are settled at once. Each takes a round trip, perhaps between two sites. */
const CHECKS_MAX = 32
const NO_NAME = 'the name of the stream is unknown'
const NO_STREAM = 'there is no such stream: republishing declares it again'

export interface SavedStreamsOptions {
  readonly diverged: DivergedStreams
  readonly registry: CopyRegistry
  readonly mode: 'republish' | 'keep'
  readonly metadata: Pick<MetadataAccess, 'current' | 'propose'>
  /** Whether a resource alarm blocks publishers. */
  readonly isBlocked: (vhost: string) => boolean
  readonly timers: Timers
  readonly log: Log
}

interface Progress {
  /** The messages that this node republishes. Undefined until a decision has been settled with the other nodes. */
  share: Contents | undefined
  /** Why the copy waits. Empty while it is being republished, and undefined before the first attempt. */
  reason: string | undefined
  published: number
  ticksLeft: number
  waitTicks: number
}

export class SavedStreams implements CopySource, RepublishGate {
  readonly #options: SavedStreamsOptions
  readonly #progress = new WeakMap<SavedSet, Progress>()
  #timer: Timer | undefined = undefined
  #settling: Promise<unknown> | undefined = undefined
  #isStopped = false
  #republisher: Pick<StreamRepublisher, 'preview'> | undefined = undefined

  constructor(options: SavedStreamsOptions) {
    this.#options = options
    options.registry.add(this)
  }

  start(): void {
    this.#timer = afterOnSharedTick(this.#options.timers, TICK_MS, () => {
      this.#settleDue()
      this.start()
    })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#timer?.cancel()
    await this.#settling
  }

  get hasUnreadable(): boolean {
    return this.#options.diverged.sets.hasUnreadable
  }

  *copies(uid: QueueUid | undefined): Iterable<LocalCopy> {
    const { diverged } = this.#options
    for (const set of diverged.sets.all()) if (uid === undefined || set.stream.uid === uid) yield this.#copyOf(set)

    // A log that has not been compared with its leader's may still lose chunks.
    for (const stream of diverged.uncompared()) {
      if (uid !== undefined && stream.uid !== uid) continue
      const empty = { id: `stream-${stream.uid}`, stream, contents: {}, messages: 0, bytes: 0, isStarted: false }
      yield { ...describe(empty), state: 'comparing', reason: "the log has not been compared with the leader's yet" }
    }
  }

  wake(): void {
    for (const set of this.#options.diverged.sets.all())
      Object.assign(this.#progressOf(set), { ticksLeft: 0, waitTicks: 1 })
    this.#settleDue()
  }

  attach(republisher: Pick<StreamRepublisher, 'preview'>): void {
    this.#republisher = republisher
  }

  async preview(
    id: string,
    share: Contents,
    planned: PlannedLoad,
    isForced: boolean,
  ): Promise<RepublishPreview | undefined> {
    const set = this.#options.diverged.sets.all().find((each) => each.id === id)
    if (set === undefined) return undefined
    return this.#isMissing(set)
      ? { ...NO_EFFECTS, declares: true }
      : this.#republisher?.preview(set, share, planned, isForced)
  }

  whileLocked<Value>(
    stream: QueueRecord,
    act: () => Promise<Value | string>,
    isContinued: boolean,
  ): Promise<Value | string> {
    return this.#options.registry.locks.whileHeld(stream, act, isContinued)
  }

  /** The chunks of a site that has lost to a promotion, and all in the mode `keep`, need an operator's decision. */
  permitFor(file: string): Permit | undefined {
    const set = this.#options.diverged.sets.setOf(file)
    if (set === undefined) return this.#options.mode === 'keep' ? undefined : 'all' // The attempt reports the damage.
    const decision = this.#decisionOn(set)
    if (decision === 'discard' || this.#isKept(set) || this.#needsForce(set) || set.isUnnamed) return undefined

    const progress = this.#progressOf(set)
    const permit = decision === undefined ? 'all' : progress.share
    if (permit === undefined || !this.#options.isBlocked(set.stream.vhost)) return permit
    progress.reason = 'a resource alarm blocks publishers'
    return undefined
  }

  isForced(file: string): boolean {
    const set = this.#options.diverged.sets.setOf(file)
    return set !== undefined && this.#options.registry.decisionOn(set.id)?.isForced === true
  }

  report(file: string, reason: string, outcome: number | 'damaged' = 0): void {
    const set = this.#options.diverged.sets.setOf(file)
    if (set === undefined) return
    const progress = this.#progressOf(set)
    const { vhost, name: stream } = set.stream
    if (reason === MAY_UNDO_DELETION) {
      this.#options.log.warn('salvage: messages not republished: an operator must decide', { vhost, stream, reason })
    } else if (reason === NO_SPACE && progress.reason !== reason) {
      this.#options.log.warn('salvage: messages cannot be republished yet: retrying later', { vhost, stream, reason })
    }
    progress.reason = reason
    if (outcome === 'damaged') set.isDamaged = true
    else progress.published += outcome
  }

  #decisionOn({ id }: SavedSet): 'republish' | 'discard' | undefined {
    return this.#options.registry.decisionOn(id)?.action
  }

  #isKept(set: SavedSet): boolean {
    const needsOperator = this.#options.mode === 'keep' || this.#isOfOldSite(set)
    return needsOperator && this.#decisionOn(set) === undefined
  }

  /** Whether republishing could undo the deletion of a compaction key. */
  #needsForce(set: SavedSet): boolean {
    return (
      this.#progressOf(set).reason === MAY_UNDO_DELETION && this.#options.registry.decisionOn(set.id)?.isForced !== true
    )
  }

  #isOfOldSite({ stream: { sites } }: SavedSet): boolean {
    const { metadata, registry } = this.#options
    return sites !== undefined && promotionRole(sites, metadata.current, registry.self) === 'oldSite'
  }

  #isMissing({ stream }: SavedSet): boolean {
    return stream.declaration !== undefined && salvageTarget(this.#options.metadata.current, stream) === undefined
  }

  #isDeleted({ stream }: SavedSet): boolean {
    return isTargetDeleted(this.#options.metadata.current, stream)
  }

  /** DECISION-4. The set needs another decision. */
  #staysDeleted(set: SavedSet): boolean {
    return this.#options.registry.decisionOn(set.id)?.skipsDeleted === true && this.#isDeleted(set)
  }

  #copyOf(set: SavedSet): LocalCopy {
    const { reason, published } = this.#progressOf(set)
    const copy = { ...describe(set), published, isDamaged: set.isDamaged, isTargetDeleted: this.#isDeleted(set) }
    if (this.#options.diverged.isSaving(copy.uid))
      return { ...copy, state: 'comparing', reason: 'the log is being saved' }
    if (set.isUnnamed) return { ...copy, state: this.#isKept(set) ? 'kept' : 'waiting', reason: NO_NAME }
    if (this.#needsForce(set)) return { ...copy, state: 'kept', reason: MAY_UNDO_DELETION }
    if (!this.#isKept(set) && !this.#staysDeleted(set))
      return { ...copy, state: reason === '' ? 'publishing' : 'waiting', reason: reason ?? '' }

    if (copy.isTargetDeleted) return { ...copy, state: 'kept', reason: TARGET_DELETED }
    const cause = this.#isOfOldSite(set) ? 'saved after a promotion' : 'as configured'
    return { ...copy, state: 'kept', reason: this.#isMissing(set) ? NO_STREAM : cause }
  }

  #progressOf(set: SavedSet): Progress {
    const known = this.#progress.get(set)
    if (known !== undefined) return known
    const progress = { share: undefined, reason: undefined, published: 0, ticksLeft: 0, waitTicks: 1 }
    this.#progress.set(set, progress)
    return progress
  }

  #settleDue(): void {
    const { diverged } = this.#options
    if (this.#settling !== undefined || this.#isStopped) return

    const due: SavedSet[] = []
    for (const set of diverged.sets.all()) {
      const awaitsOperator = this.#isKept(set) || this.#needsForce(set)
      const isShared = set.isUnnamed || awaitsOperator || this.#decisionOn(set) !== undefined
      if (!isShared || diverged.isSaving(set.stream.uid)) continue
      const progress = this.#progressOf(set)
      progress.ticksLeft -= 1
      if (progress.ticksLeft <= 0 && due.length < CHECKS_MAX) due.push(set)
    }
    if (due.length === 0) return

    this.#settling = Promise.all(due.map((set) => this.#settleOrLog(set))).then(() => {
      this.#settling = undefined
    })
  }

  /** Never rejects. */
  async #settleOrLog(set: SavedSet): Promise<void> {
    const progress = this.#progressOf(set)
    progress.ticksLeft = progress.waitTicks
    progress.waitTicks = Math.min(WAIT_TICKS_MAX, progress.waitTicks * 2)
    try {
      await this.#settle(set, progress)
    } catch (error) {
      const { vhost, name: stream } = set.stream
      this.#options.log.error('salvage: cannot act on saved stream messages', {
        vhost,
        stream,
        reason: errorMessage(error),
      })
    }
  }

  /** Deletes a copy that is discarded or resolved, and finds the share of one that is to be republished. */
  async #settle(set: SavedSet, progress: Progress): Promise<void> {
    const { diverged, registry, metadata, log } = this.#options
    const found = set.isUnnamed ? await registry.findName(set.stream.uid) : undefined
    if (found !== undefined) set.setName(found)
    const decision = this.#decisionOn(set)

    // The share stays as it is, because the stream stores the entries of one history only in order (REPUBLISH-3).
    const isSending = progress.share !== undefined && !this.#isMissing(set) && !this.#needsForce(set)
    if (decision === 'republish' && isSending) return

    const duty = decision === 'discard' ? undefined : await registry.dutyFor(this.#copyOf(set))
    if (this.#isStopped || diverged.isSaving(set.stream.uid)) return
    if (duty === undefined || duty.kind === 'resolved') {
      const fields = { vhost: set.stream.vhost, stream: set.stream.name, messages: set.messages }
      for (const file of set.files()) await diverged.remove(file)
      log.info('salvage: deleted saved stream messages that were discarded, or republished by another node', fields)
      return
    }
    if (decision === undefined || set.isUnnamed) return // Only the name shows which copies have the same messages.

    if (this.#staysDeleted(set)) {
      progress.reason = TARGET_DELETED
      return
    }
    const isDeclarable = duty.kind === 'own' && this.#isMissing(set)
    const refusal = isDeclarable ? await declareAgain(metadata, set.stream.declaration ?? []) : undefined
    if (isDeclarable && refusal === undefined) await registry.declared(set.stream.uid)
    if (duty.kind === 'own' && refusal === undefined) progress.share ??= duty.contents
    else progress.reason = duty.kind === 'waiting' ? duty.reason : refusal
  }
}

function describe(
  set: Pick<SavedSet, 'id' | 'stream' | 'contents' | 'messages' | 'bytes' | 'isStarted'>,
): Omit<LocalCopy, 'state' | 'reason'> {
  const { id, contents, messages, bytes, isStarted } = set
  const { uid, vhost, name: queue, lost } = set.stream
  const history = { lineage: lost?.end.lineage ?? 0, lost: undefined, mayHaveMore: undefined }
  const amounts = { contents, messages, bytes, published: 0 }
  return { id, kind: 'stream', vhost, queue, uid, ...history, ...amounts, isStarted, isDamaged: false }
}
