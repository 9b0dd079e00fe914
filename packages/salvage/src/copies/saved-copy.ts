/**
 * One node's saved messages of one queue or stream, and the share of them that this node answers for. Several replicas of
 * a lost history save the same messages. Pure: every node computes the same shares from the same copies.
 *
 * SAVED-1 A message belongs to the first copy that has it, in the order of `isAhead`. So it is listed and republished once,
 * and a copy moves up when the nodes ahead of it do not answer.
 * SAVED-2 A resolved copy is ahead of all others, so a decision also holds for the nodes that return later. It holds only
 * for its own messages: any other message of such a node needs a new decision.
 * SAVED-3 Two copies have the same message only under the same index of an epoch that both histories share.
 * SAVED-4 The queue's former leader also answers for the messages that only its mirrors have, because it had settled them.
 * Once it has no file of the queue left, it reports an empty *finished* copy, which resolves theirs.
 * SAVED-5 One replica can have enqueued the messages of a commit that another has only prepared. They are the same messages.
 */
import { EPOCH_INDEXES, type NodeId, type QueueUid } from '@warren/kernel'
import { commonIndexEnd, type EpochHistory, type QueueRecord, rangeOf } from '@warren/model'
import { countOf, isCount, isRuns, type Runs, runsBelow, runsWithout, unionOf } from './runs.ts'

/**
 * `comparing`: the surviving history has not yet reported which messages it has, so their number may still change.
 * `kept`: the messages wait for an operator. `waiting`: they are republished as soon as that is possible.
 */
export type SavedState = 'comparing' | 'kept' | 'waiting' | 'publishing'

export interface Decision {
  readonly action: 'republish' | 'discard'
  /** The wall time on the node that took the operator's command. It only orders the copies. */
  readonly atMs: number
  /** The nodes that the decision was sent to. */
  readonly nodes: readonly NodeId[]
  /** DECISION-4. Older versions omit it. */
  readonly skipsDeleted?: boolean
  /** The decision also republishes messages that may undo the deletion of a compaction key or a retained topic. */
  readonly isForced?: boolean
}

/** DECISION-5. The reason of a copy that is kept until a decision is forced. */
export const MAY_UNDO_DELETION =
  'their keys or topics may have been deleted or replaced since: republish them with --force, or discard them'

/**
 * The messages by their origin: a queue's indexes by range, a stream's offsets by epoch, or the ordinals in a commit's part by
 * `commit <id>`.
 */
export type Contents = { readonly [origin: string]: Runs }

/** A part of a commit whose messages have consecutive indexes. */
export interface EnqueuedPart {
  readonly commit: string
  readonly firstIndex: number
  readonly count: number
}

export interface LocalCopy {
  /** Unique on its node, and never used again. */
  readonly id: string
  readonly kind: 'queue' | 'stream'
  readonly vhost: string
  readonly queue: string
  readonly uid: QueueUid
  /** The lineage of the lost history. */
  readonly lineage: number
  /** The queue in the lost history. Undefined if unknown. */
  readonly lost: (Pick<QueueRecord, 'leader'> & EpochHistory) | undefined
  /** Only on the queue's former leader: the replicas to which SAVED-4 does not apply. */
  readonly mayHaveMore: readonly NodeId[] | undefined
  /** Includes the messages that are already republished. Empty for the files of older versions. */
  readonly contents: Contents
  /** The part of `contents` that needs no republishing, because the queue has had it. */
  readonly stored?: Contents
  /** The messages of commits that this replica has enqueued, and that another may only have prepared. */
  readonly enqueuedParts?: readonly EnqueuedPart[] | undefined
  /** The messages that have yet to be republished, and their size on disk. */
  readonly messages: number
  readonly bytes: number
  /** The messages republished since the node started. */
  readonly published: number
  readonly isStarted: boolean
  /** The node cannot read the messages, so other copies must not rely on this one. */
  readonly isDamaged: boolean
  /** The surviving history has deleted the queue. */
  readonly isTargetDeleted?: boolean
  readonly state: SavedState
  /** Why the messages are not being republished, or empty. */
  readonly reason: string
}

export interface SavedCopy extends LocalCopy {
  readonly node: NodeId
  readonly decision: Decision | undefined
  /** All its messages have been republished or discarded. */
  readonly isResolved: boolean
  /** The copy stands for a queue whose former leader has nothing left to republish (SAVED-4). */
  readonly isFinished?: boolean
}

/** The empty copy by which a former leader without files resolves the copies of its mirrors. */
export function finishedCopy(led: Pick<SavedCopy, 'node' | 'uid' | 'lineage' | 'mayHaveMore'>): SavedCopy {
  const identity = {
    id: `led-${led.lineage}-${led.uid}`,
    kind: 'queue',
    vhost: '',
    queue: '',
    lost: undefined,
  } as const
  const amounts = { contents: {}, messages: 0, bytes: 0, published: 0 }
  const status = { state: 'waiting', reason: '', isStarted: true, isDamaged: false, decision: undefined } as const
  return { ...led, ...identity, ...amounts, ...status, isResolved: true, isFinished: true }
}

/** The messages of `copy` that belong to none of `others`, which are copies of the same uid. */
export function shareOf(copy: SavedCopy, others: readonly SavedCopy[]): { contents: Contents; messages: number } {
  const ahead = others.filter((other) => isAhead(other, copy))
  const isLeaderIntact = !others.some(({ node, isDamaged }) => isDamaged && node === copy.lost?.leader)
  if (isLeaderIntact && ahead.some((other) => answersFor(other, copy))) return { contents: {}, messages: 0 }

  const contents: Record<string, Runs> = {}
  let taken = 0
  for (const [origin, saved] of Object.entries(copy.contents)) {
    const all = runsWithout(saved, copy.stored?.[origin] ?? [])
    const sharing = ahead.filter((other) => isSameOrigin(copy, other, origin))
    const unshared = sharing.reduce((runs, other) => runsWithout(runs, other.contents[origin] ?? []), all)
    const left = sharing.reduce((runs, other) => runsWithout(runs, underOtherOrigin(copy, other, origin)), unshared)
    taken += countOf(all) - countOf(left)
    contents[origin] = left
  }

  return { contents, messages: taken === 0 ? copy.messages : Math.min(copy.messages, sizeOf(contents)) }
}

export function sizeOf(contents: Contents): number {
  return countOf(Object.values(contents).flat())
}

/** A message belongs to the first copy that has it in this order, in which resolved copies come first. */
function isAhead(one: SavedCopy, other: SavedCopy): boolean {
  if (one.node === other.node && one.id === other.id) return false
  const [own, others] = [rankOf(one), rankOf(other)]
  const differing = own.findIndex((value, at) => value !== others[at])
  if (differing >= 0) return (own[differing] as number) < (others[differing] as number) // Both have the same length.
  return one.node === other.node ? one.id < other.id : one.node < other.node
}

/** Lower values come first. */
function rankOf({ isResolved, isDamaged, isStarted, decision, lost, node }: SavedCopy): readonly number[] {
  return [
    isResolved ? 0 : 1,
    isDamaged ? 1 : 0,
    isStarted ? 0 : 1,
    decision?.atMs ?? Number.POSITIVE_INFINITY,
    -(lost?.epoch ?? 0),
    lost?.leader === node ? 0 : 1,
  ]
}

/** A former leader has settled the messages that only its mirrors have. */
function answersFor(leader: SavedCopy, mirror: SavedCopy): boolean {
  const isOwnLeader = leader.node !== mirror.node && mirror.lost?.leader === leader.node
  if (!isOwnLeader || leader.lineage !== mirror.lineage) return false
  return leader.mayHaveMore !== undefined && !leader.mayHaveMore.includes(mirror.node)
}

/** SAVED-5. The messages of `origin` that `other` has saved by ordinal in a commit, not by index, or the reverse. */
function underOtherOrigin(copy: SavedCopy, other: SavedCopy, origin: string): Runs {
  if (copy.lineage !== other.lineage) return []

  let runs: Runs = []
  for (const { commit, firstIndex, count } of [...(copy.enqueuedParts ?? []), ...(other.enqueuedParts ?? [])]) {
    const byOrdinal = `commit ${commit}`
    const byIndex = [rangeOf(firstIndex), rangeOf(firstIndex + count - 1)].map(String) // A part can span two ranges.
    if (byIndex.includes(origin)) {
      runs = unionOf(runs, shifted(runsBelow(other.contents[byOrdinal] ?? [], count), firstIndex))
    } else if (origin === byOrdinal) {
      const saved = byIndex.map((range) => other.contents[range] ?? []).reduce(unionOf)
      const indexes = runsWithout(runsBelow(saved, firstIndex + count), [[0, firstIndex]])
      runs = unionOf(runs, shifted(indexes, -firstIndex))
    }
  }
  return runs
}

function shifted(runs: Runs, distance: number): Runs {
  return runs.map(([first, count]) => [first + distance, count])
}

/** An index names the same message only in an epoch that both histories share. */
function isSameOrigin(one: SavedCopy, other: SavedCopy, origin: string): boolean {
  if (one.vhost !== other.vhost || one.kind !== other.kind) return false
  if (one.lineage === other.lineage) return true

  if (one.queue !== other.queue) return false // A forced start can give one uid to two queues.
  if (one.kind === 'stream') return true // The id of a stream's epoch contains its lineage.
  if (one.lost === undefined || other.lost === undefined) return false
  return Number(origin) * EPOCH_INDEXES < commonIndexEnd(one.lost, other.lost)
}

export function isContents(value: unknown): value is Contents {
  return typeof value === 'object' && value !== null && Object.values(value).every(isRuns)
}

export function areEnqueuedParts(value: unknown): value is readonly EnqueuedPart[] {
  const isPart = (part: Partial<EnqueuedPart> | null): boolean =>
    typeof part?.commit === 'string' && isCount(part.firstIndex) && isCount(part.count)
  return Array.isArray(value) && value.every(isPart)
}

/** Checks the fields that the shares are computed from. */
export function isSavedCopy(value: unknown): value is SavedCopy {
  const { id, node, vhost, queue, uid, lineage, messages, bytes, contents, stored, lost, enqueuedParts } = (value ??
    {}) as Partial<SavedCopy>
  const areTexts = [id, node, vhost, queue].every((text) => typeof text === 'string')
  const areContents = isContents(contents) && isContents(stored ?? {}) && areEnqueuedParts(enqueuedParts ?? [])
  const isLost = lost === undefined || Array.isArray(lost?.epochs)
  return areTexts && areContents && isLost && [uid, lineage, messages, bytes].every(isCount)
}
