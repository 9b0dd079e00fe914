/**
 * The operator's commands on the saved messages of the whole cluster: list, republish and discard. Any node of either site
 * takes them. A decision reaches every copy that answered the listing, including the copies whose messages are listed under
 * another node.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Clock, NodeId } from '@warren/kernel'
import type { CopyRegistry, GatheredCopies } from './copy-registry.ts'
import { type RepublishPreview, sumOfPreviews } from './republish-preview.ts'
import { type Decision, MAY_UNDO_DELETION, type SavedCopy, type SavedState, shareOf } from './saved-copy.ts'

/** The most copies that one request decides on. */
const DECIDED_MAX = 2_000
/** The most queues that a dry run checks at once. Each check reads files, and takes a round trip. */
const PREVIEWS_MAX = 16

/** An absent field selects all. `queue` is the name that a queue or stream had in the lost history. */
export interface SavedSelection {
  readonly vhost?: string | undefined
  readonly queue?: string | undefined
}

/** The messages of one queue or stream that one node answers for. No message is in two entries. */
export interface SavedEntry {
  readonly vhost: string
  readonly queue: string
  readonly kind: 'queue' | 'stream'
  /** The node's name. */
  readonly node: string
  /** The messages that have yet to be republished or discarded. */
  readonly messages: number
  /** Their size on disk. It is an estimate if they are only a part of the node's files. */
  readonly bytes: number
  /** The messages republished since the node started. */
  readonly published: number
  readonly state: SavedState
  /** Why the messages are not being republished, or empty. */
  readonly reason: string
  /** Only in a dry run of republishing. Undefined if the node could not check the messages. */
  readonly preview?: RepublishPreview | undefined
}

export interface SavedList {
  /** Sorted by vhost, queue and node. */
  readonly entries: readonly SavedEntry[]
  /** The names of the members that did not answer. They may have more messages. */
  readonly unanswered: readonly string[]
  /** False once republishing has finished for all selected messages on the nodes that answered. */
  readonly isRepublishing: boolean
  /** DECISION-4. The entries of deleted queues that a decision to republish does not cover, if there are any. */
  readonly skipped?: readonly SavedEntry[]
}

interface SavedMessagesOptions {
  readonly registry: CopyRegistry
  readonly metadata: Pick<MetadataAccess, 'current'>
  readonly clock: Clock
}

/** No method rejects. */
export class SavedMessages {
  readonly #options: SavedMessagesOptions

  constructor(options: SavedMessagesOptions) {
    this.#options = options
  }

  async list({ vhost, queue }: SavedSelection = {}): Promise<SavedList> {
    const { registry } = this.#options
    return this.#listOf(await registry.gather({ vhost, queue }))
  }

  /** The messages in this node's files that wait for an operator. Former replicas of one queue can have the same ones. */
  keptCount(): number {
    const kept = this.#options.registry.ownCopies({}).filter(({ state, isResolved }) => state === 'kept' && !isResolved)
    return kept.reduce((sum, { messages }) => sum + messages, 0)
  }

  /**
   * Resolves once the nodes have stored the decision, with the affected messages in their former state. Republishing then
   * continues in the background, also after restarts, until `list` reports that it has finished. The decision does not
   * cover the messages that only the nodes in `unanswered` have. For `isForced`, see DECISION-5.
   */
  republish(selection: SavedSelection, { isDryRun = false, isForced = false } = {}): Promise<SavedList> {
    return this.#decide('republish', selection, { isDryRun, isForced })
  }

  /** As `republish`. It also ends republishing that has already begun. */
  discard(selection: SavedSelection, { isDryRun = false } = {}): Promise<SavedList> {
    return this.#decide('discard', selection, { isDryRun, isForced: false })
  }

  async #decide(
    action: Decision['action'],
    { vhost, queue }: SavedSelection,
    { isDryRun, isForced }: { readonly isDryRun: boolean; readonly isForced: boolean },
  ): Promise<SavedList> {
    const { registry, clock } = this.#options
    const { copies, unanswered } = await registry.gather({ vhost, queue })

    // A stream's log that has not been compared yet has no files to decide on.
    const saved = copies.filter(({ isResolved, messages }) => isResolved || messages > 0)

    // A deleted queue is declared again only by a decision that named it after its deletion.
    const deleted = new Set(
      saved.flatMap(({ uid, isTargetDeleted, isResolved }) => (isTargetDeleted && !isResolved ? uid : [])),
    )
    const skipsDeleted = action === 'republish' && (queue === undefined || deleted.size === 0)
    const isSkipped = ({ uid }: SavedCopy): boolean => skipsDeleted && deleted.has(uid)
    const decidable = saved.filter((copy) => !isSkipped(copy))
    const { entries } = this.#listOf({ copies: saved.filter(isSkipped), unanswered })
    const skipped = entries.length === 0 ? {} : { skipped: entries }

    if (isDryRun) {
      const previews = action === 'republish' ? await this.#previews(decidable, isForced) : undefined
      return { ...this.#listOf({ copies: decidable, unanswered }, previews), ...skipped }
    }

    const open = decidable.filter(({ isResolved }) => !isResolved)
    const byNode = [...Map.groupBy(open, ({ node }) => node)]
    const decision = {
      action,
      atMs: Math.floor(clock.wallMs()),
      nodes: byNode.map(([node]) => node),
      skipsDeleted,
      ...(isForced && { isForced }),
    }
    const areStored = await Promise.all(byNode.map(([node, own]) => this.#decideOn(node, own, decision)))
    const failed = byNode.filter((_, at) => areStored[at] !== true).map(([node]) => node)

    // The nodes start only now, so that each finds the decision on the copies ahead of its own (SAVED-1).
    await Promise.all(byNode.map(([node]) => registry.startOn(node)))
    const decided = decidable.filter(({ node }) => !failed.includes(node))
    const list = this.#listOf({ copies: decided, unanswered: [...unanswered, ...failed] })
    return { ...list, ...skipped, isRepublishing: action === 'republish' && list.entries.length > 0 }
  }

  async #previews(copies: readonly SavedCopy[], isForced: boolean): Promise<ReadonlyMap<SavedCopy, RepublishPreview>> {
    const previews = new Map<SavedCopy, RepublishPreview>()
    const byUid = Map.groupBy(copies, ({ uid }) => uid)

    // The copies of one queue are checked in turn, because they need the same free space.
    const check = async (ofQueue: readonly SavedCopy[]): Promise<void> => {
      let planned = { messages: 0, bytes: 0 }
      for (const copy of ofQueue) {
        const { contents: share, messages } = shareOf(copy, byUid.get(copy.uid) ?? [])
        if (copy.isResolved || messages === 0) continue
        const question = { id: copy.id, share, planned, isForced: isForced || copy.decision?.isForced === true }
        const answer = await this.#options.registry.previewOn(copy.node, question)
        if (answer === undefined) continue
        previews.set(copy, { ...answer.preview, waiting: Math.min(answer.preview.waiting, messages) })
        planned = answer.planned
      }
    }
    const queues = [...Map.groupBy(copies, ({ vhost, queue }) => `${vhost}\0${queue}`).values()]
    for (let at = 0; at < queues.length; at += PREVIEWS_MAX)
      await Promise.all(queues.slice(at, at + PREVIEWS_MAX).map(check))
    return previews
  }

  async #decideOn(node: NodeId, copies: readonly SavedCopy[], decision: Decision): Promise<boolean> {
    for (let at = 0; at < copies.length; at += DECIDED_MAX) {
      const ids = copies.slice(at, at + DECIDED_MAX).map(({ id }) => id)
      if (!(await this.#options.registry.decideOn(node, ids, decision))) return false
    }
    return true
  }

  #listOf({ copies, unanswered }: GatheredCopies, previews?: ReadonlyMap<SavedCopy, RepublishPreview>): SavedList {
    const byUid = Map.groupBy(copies, ({ uid }) => uid)
    const entries = new Map<string, SavedEntry>()
    for (const copy of copies) {
      if (copy.isResolved) continue
      const { messages } = shareOf(copy, byUid.get(copy.uid) ?? [])
      const isUncounted = copy.messages === 0 && copy.state === 'comparing'
      if (messages === 0 && !isUncounted) continue

      // DECISION-5. A copy that waits behind such a kept one needs the operator too.
      const isBlocked = copy.state === 'waiting' && copy.reason !== '' && copy.decision?.isForced !== true
      const { state, reason } = (isBlocked && byUid.get(copy.uid)?.find(needsForce)) || copy
      const { vhost, queue, kind, published } = copy
      const node = this.#nameOf(copy.node)
      const bytes = isUncounted ? 0 : Math.round(copy.bytes * (messages / copy.messages))
      const entry = {
        vhost,
        queue,
        kind,
        node,
        messages,
        bytes,
        published,
        state,
        reason,
        ...(previews && { preview: previews.get(copy) }),
      }
      const key = [vhost, queue, node, kind, state].join('\0')
      entries.set(key, sumOf(entry, entries.get(key)))
    }

    const sorted = [...entries].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, entry]) => entry)
    return {
      entries: sorted,
      unanswered: unanswered.map((node) => this.#nameOf(node)).sort(),
      isRepublishing: sorted.some(({ state }) => state === 'waiting' || state === 'publishing'),
    }
  }

  #nameOf(node: NodeId): string {
    return this.#options.metadata.current.member(node)?.name ?? node
  }
}

function needsForce({ state, reason, isResolved }: SavedCopy): boolean {
  return state === 'kept' && reason === MAY_UNDO_DELETION && !isResolved
}

function sumOf(entry: SavedEntry, other: SavedEntry | undefined): SavedEntry {
  if (other === undefined) return entry
  const { messages, bytes, published, preview } = entry
  return {
    ...other,
    messages: other.messages + messages,
    bytes: other.bytes + bytes,
    published: other.published + published,
    ...(other.preview && { preview: preview && sumOfPreviews(other.preview, preview) }),
  }
}
