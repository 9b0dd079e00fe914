/**
 * One attempt to compare, republish or delete a file of salvaged messages, under the rules of salvager.ts, which decides when
 * each file is due.
 */
import type { MetadataAccess } from '@warren/cluster'
import { assert, type Clock, type Log, type NodeId, type Timers } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Crc32 } from '@warren/storage'
import { findStored, uncomparedRuns } from './compare-file.ts'
import { askClearedHorizon, NO_HORIZON } from './copies/cleared-horizon.ts'
import type { CopyRegistry } from './copies/copy-registry.ts'
import type { PlannedLoad, RepublishPreview } from './copies/republish-preview.ts'
import { type Contents, type LocalCopy, MAY_UNDO_DELETION } from './copies/saved-copy.ts'
import { limitedTo, unpublishedCount } from './files/file-copy.ts'
import type { SalvageFileFacts } from './files/salvage-file-facts.ts'
import type { SalvageEntry, SalvageStore } from './files/salvage-store.ts'
import { horizonOfFile } from './formats/unrecorded-clears.ts'
import { isTargetDeleted, TARGET_DELETED } from './history/deleted-target.ts'
import { stricterLimit } from './history/drop-limits.ts'
import { declareAgain } from './history/lost-declaration.ts'
import { salvageTarget } from './history/lost-history.ts'
import { previewFile } from './preview-file.ts'
import { NO_ANSWER, QUEUE_FULL } from './queue-capacity.ts'
import { type LeaderClock, type PublishOutcome, republishFile } from './republish-file.ts'
import type { SalvagePort } from './salvage-port.ts'
import { type SalvagePeers, salvagePeers } from './salvage-question.ts'
import type { SalvageWindow } from './salvage-window.ts'

export interface SalvagerOptions {
  readonly store: SalvageStore
  readonly crc32: Crc32
  readonly self: NodeId
  /** With `keep`, every file waits for an operator's decision. */
  readonly mode: 'republish' | 'keep'
  readonly registry: CopyRegistry
  readonly metadata: Pick<MetadataAccess, 'current' | 'propose' | 'request' | 'handle' | 'onEvents' | 'reachable'>
  readonly port: SalvagePort
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}

export interface TrackedFile {
  entry: SalvageEntry
  window: SalvageWindow
  state: 'publishing' | 'waiting'
  reason: string
  /** The confirmed and the skipped messages. */
  published: number
  confirmed: number
  dueAtMs: number
  waitMs: number
  /** The message file failed its checks. */
  isDamaged: boolean
}

/** `kept`: nothing is left to do until a decision is taken, or the cluster changes. */
export type Outcome = PublishOutcome | { readonly kind: 'kept' }

const NOT_COMPARED: Outcome = { kind: 'waiting', reason: 'the queue leader did not report which messages it has' }
const NO_QUEUE = 'there is no such queue'
export const BEHIND_ANOTHER = 'earlier messages of the queue are republished first'
export const WAIT_MS_MIN = 1_000

interface AttemptHost {
  isStopped(): boolean
  /** SALVAGE-7. Whether the file would overtake an earlier one. */
  isBehindAnother(tracked: TrackedFile): boolean
  copyOf(tracked: TrackedFile): LocalCopy
}

export class FileAttempts {
  readonly #options: SalvagerOptions
  readonly #host: AttemptHost
  readonly #peers: SalvagePeers
  /** How far the clocks of the leaders of retained messages are ahead. */
  readonly #aheadMs = new Map<NodeId, number>()

  constructor(options: SalvagerOptions, host: AttemptHost) {
    this.#options = options
    this.#host = host
    this.#peers = salvagePeers(options.metadata)
  }

  /** The dry run of `attempt`, for a decision to republish. */
  async preview(
    { entry: { title, facts } }: TrackedFile,
    share: Contents,
    planned: PlannedLoad,
    isForced: boolean,
  ): Promise<RepublishPreview> {
    const declares = this.#isDeclarable(facts)
    const target = this.#target(facts)
    const queue = typeof target === 'string' ? undefined : target
    const obstacle = typeof target === 'string' && !declares ? target : ''
    const entry = { title, facts: limitedTo(facts, share) }
    const times = queue === undefined ? undefined : await askClearedHorizon(this.#options, queue)
    const horizonMs = queue === undefined ? NO_HORIZON : times && horizonOfFile(facts, times.horizonMs)
    const preview = await previewFile({ ...this.#options, entry, queue, obstacle, planned, horizonMs, isForced })
    return { ...preview, declares }
  }

  #isDeclarable(facts: SalvageFileFacts): boolean {
    return facts.declaration !== undefined && this.#target(facts) === NO_QUEUE
  }

  isTargetDeleted({ entry: { facts } }: TrackedFile): boolean {
    const { vhost, queue: name } = facts
    if (vhost === '' || name === '' || facts.declaration === undefined) return false
    return isTargetDeleted(this.#options.metadata.current, { ...facts, vhost, name })
  }

  keptReason(tracked: TrackedFile): string {
    const { facts } = tracked.entry
    if (this.isTargetDeleted(tracked)) return TARGET_DELETED
    if (this.#isDeclarable(facts)) return `${NO_QUEUE}: republishing declares it again`
    return facts.promotion === 'oldSite' ? 'saved after a promotion' : 'as configured'
  }

  decisionOn({ entry }: TrackedFile): 'republish' | 'discard' | undefined {
    return this.#options.registry.decisionOn(entry.title)?.action
  }

  /** Whether the file is republished or discarded only by an operator's decision. */
  isKept(tracked: TrackedFile): boolean {
    const needsOperator = this.#options.mode === 'keep' || tracked.entry.facts.promotion === 'oldSite'
    return needsOperator && this.decisionOn(tracked) === undefined
  }

  /** Such a file waits for no former leader, and shares its messages with the copies on the nodes that answer. */
  isShared(tracked: TrackedFile): boolean {
    return this.isKept(tracked) || this.decisionOn(tracked) !== undefined
  }

  /** The state at the start of the attempt alone decides whether it may publish. */
  async attempt(tracked: TrackedFile): Promise<Outcome> {
    const { registry, store } = this.#options
    const isKept = this.isKept(tracked)
    const isAutomatic = !this.isShared(tracked)
    if (this.decisionOn(tracked) === 'discard') return this.#delete(tracked, 'salvage: discarded saved messages')

    // The shares of the copies decide which replica republishes.
    const isCompared = !this.#isExposed(tracked) && (await this.#compare(tracked))
    const duty = await registry.dutyFor(this.#host.copyOf(tracked), { isAutomatic })
    if (duty.kind === 'resolved')
      return this.#delete(tracked, 'salvage: no saved message needs republishing: deleted this copy')
    if (duty.kind === 'waiting') return duty
    if (isKept) return isCompared && duty.isCertain ? { kind: 'kept' } : { kind: 'waiting', reason: '' }

    const { title, facts } = tracked.entry
    const queue = (await this.#declareIfDecided(tracked)) ?? this.#target(facts)
    if (typeof queue === 'string') return { kind: 'waiting', reason: queue }
    if (!isCompared) return NOT_COMPARED

    tracked.entry = { title, facts: limitedTo(facts, duty.contents) }
    if (unpublishedCount(tracked.entry.facts) < unpublishedCount(facts)) await store.write(tracked.entry)
    const times = await askClearedHorizon(this.#options, queue, this.#aheadMs.get(queue.leader))
    if (times === undefined) return { kind: 'waiting', reason: NO_ANSWER }

    const { aheadMs } = times
    if (aheadMs !== undefined) this.#aheadMs.set(queue.leader, aheadMs)
    const leaderClock = aheadMs === undefined ? undefined : { node: queue.leader, aheadMs }
    const horizonMs = this.#isForced(tracked) ? NO_HORIZON : horizonOfFile(facts, times.horizonMs)
    return this.#republish(tracked, horizonMs, leaderClock)
  }

  /** Whether republishing could undo the deletion of a compaction key or a retained topic. */
  needsForce(tracked: TrackedFile): boolean {
    return tracked.reason === MAY_UNDO_DELETION && !this.#isForced(tracked)
  }

  #isForced({ entry }: TrackedFile): boolean {
    return this.#options.registry.decisionOn(entry.title)?.isForced === true
  }

  /** A stricter limit may still drop the messages that the queue has, so a comparison would prove nothing yet. */
  #isExposed(tracked: TrackedFile): boolean {
    const queue = this.isShared(tracked) ? undefined : this.queueToCompare(tracked)
    return queue !== undefined && stricterLimit(tracked.entry.facts.limits, queue.settings) !== undefined
  }

  /** DECISION-4. The file needs another decision. */
  staysDeleted(tracked: TrackedFile): boolean {
    return (
      this.#options.registry.decisionOn(tracked.entry.title)?.skipsDeleted === true && this.isTargetDeleted(tracked)
    )
  }

  /** Declares a missing queue again, if a decision permits that. Returns the reason if it is refused. */
  async #declareIfDecided(tracked: TrackedFile): Promise<string | undefined> {
    const { registry, metadata } = this.#options
    const { title, facts } = tracked.entry
    const decision = registry.decisionOn(title)
    if (decision?.action !== 'republish' || !this.#isDeclarable(facts)) return undefined
    if (this.staysDeleted(tracked)) return TARGET_DELETED

    const refusal = await declareAgain(metadata, facts.declaration ?? [])
    if (refusal === undefined) await registry.declared(facts.uid)
    return refusal
  }

  async #delete(tracked: TrackedFile, event: string): Promise<Outcome> {
    await this.#options.store.remove(tracked.entry.title)
    this.#options.log.info(event, shown(tracked))
    return { kind: 'done' }
  }

  /** SALVAGE-1 and SALVAGE-2 are applied by `republishFile`. */
  async #republish(tracked: TrackedFile, horizonMs: number, leaderClock: LeaderClock | undefined): Promise<Outcome> {
    const { log } = this.#options
    assert(!this.isKept(tracked), 'SALVAGE-5: a kept file is not republished')
    if (this.#host.isBehindAnother(tracked)) return { kind: 'waiting', reason: BEHIND_ANOTHER }
    if (tracked.reason !== QUEUE_FULL && !this.needsForce(tracked))
      log.info('salvage: republishing started', shown(tracked))
    tracked.state = 'publishing'
    tracked.isDamaged = false

    const before = tracked.published
    const isDiscarded = (): boolean => this.decisionOn(tracked) === 'discard'
    const publishing = republishFile({
      ...this.#options,
      locks: this.#options.registry.locks,
      entry: tracked.entry,
      window: tracked.window,
      horizonMs,
      leaderClock,
      target: () => this.#target(tracked.entry.facts),
      isStopped: () => this.#host.isStopped() || isDiscarded(),
      advanced: (entry, published) => {
        if (published > 0) tracked.waitMs = WAIT_MS_MIN
        tracked.confirmed += unpublishedCount(tracked.entry.facts) - unpublishedCount(entry.facts)
        tracked.entry = entry
        tracked.published += published
      },
    })
    const outcome = await publishing.finally(() => {
      tracked.window = tracked.window.beginAgain()
    })

    if (isDiscarded()) return this.#delete(tracked, 'salvage: discarded saved messages')
    if (outcome.kind === 'done') {
      log.info('salvage: republishing finished', { ...shown(tracked), published: tracked.published - before })
    }
    return outcome
  }

  /** The target queue, or the reason why there is none. */
  #target({ vhost, queue: name, uid, isUnchanged, limits }: SalvageFileFacts): QueueRecord | string {
    if (vhost === '' || name === '') return 'the name of the queue is unknown'
    const { current: metadata } = this.#options.metadata
    const queue = salvageTarget(metadata, { uid, vhost, name, isUnchanged })
    if (queue === undefined) return NO_QUEUE
    if (!queue.durable || queue.exclusiveOwner !== undefined) return 'the queue is not durable'
    return queue.state === 'down' ? 'the queue is down' : (stricterLimit(limits, queue.settings) ?? queue)
  }

  /** The file's queue, if it has yet to be asked which messages it has. */
  queueToCompare({ entry: { facts } }: TrackedFile): QueueRecord | undefined {
    const { vhost, queue: name, uid, isUnchanged } = facts
    if (vhost === '' || name === '') return undefined
    const queue = salvageTarget(this.#options.metadata.current, { uid, vhost, name, isUnchanged })
    return queue !== undefined && uncomparedRuns(facts, queue, this.#lineage).length > 0 ? queue : undefined
  }

  /** Asks the queue once. Returns false if it has to be asked again. */
  async #compare(tracked: TrackedFile): Promise<boolean> {
    const { entry } = tracked
    const queue = this.queueToCompare(tracked)
    if (queue === undefined) return true

    const held = await findStored(this.#peers, entry.facts, queue, this.#lineage, this.#options.metadata.current)
    if (held === undefined || this.#host.isStopped()) return false

    tracked.entry = { ...entry, facts: { ...entry.facts, held } }
    await this.#options.store.write(tracked.entry)
    return true
  }

  /** The lineage of this node's current metadata. */
  get #lineage(): number {
    return this.#options.metadata.current.lineage
  }
}

export function shown({ entry: { facts } }: TrackedFile): Record<string, unknown> {
  return { vhost: facts.vhost, queue: facts.queue, messages: facts.messages, file: facts.file }
}
