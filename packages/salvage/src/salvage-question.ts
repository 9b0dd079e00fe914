/**
 * The questions that nodes ask each other during salvage, as JSON over the control lanes. A malformed question is
 * refused, and a malformed answer counts as no answer.
 */
import { askPeer, jsonObject, type MetadataAccess, type RequestType } from '@warren/cluster'
import type { LogIndex, NodeId, QueueUid } from '@warren/kernel'
import type { SitesRecord } from '@warren/model'
import { IndexRuns } from '@warren/queue'
import { countOf, isCount, isRuns, type Runs, toIndexRuns, toRuns } from './copies/runs.ts'
import type { SalvagePort } from './salvage-port.ts'

/** The most indexes in one question. Looking them up takes a few milliseconds. */
const INDEXES_MAX = 16_384
const RUNS_MAX = 1_000
/** The most queues in one question. A leader that has just started may have to open them. */
const QUEUES_MAX = 100
/** The most runs of damaged messages for each queue in an answer, which thus stays below half a megabyte. */
const DAMAGED_RUNS_MAX = 200

/**
 * `held` asks a queue's leader which of these messages the queue has. `promoted` asks a leader for the promoted indexes of
 * its queues (promotion-plan.ts) for a history with that many `promotions`.
 *
 * Only a node with the given `lineage` may answer. In another history the indexes may name other messages, and a node
 * that has not left the lost history yet does not know what it will save.
 */
export type SalvageQuestion =
  | { readonly kind: 'held'; readonly lineage: number; readonly uid: QueueUid; readonly runs: Runs }
  | {
      readonly kind: 'promoted'
      readonly lineage: number
      readonly promotions: number
      readonly uids: readonly QueueUid[]
    }

interface StoredAnswer {
  /** Null if the node does not lead the queue, or stopped leading before the messages were safe. */
  readonly held: Runs | null
}

/** The asking node checks an answer's fields against its question. */
export type SalvageAnswer = {
  readonly held?: unknown
  readonly promoted?: unknown
  readonly damaged?: unknown
}

/** A leader's report of the messages that its queue had at the promotion. */
export interface PromotedQueue {
  /** Undefined if the queue has no promoted index. */
  readonly index: number | undefined
  /** The messages that the queue has lost to disk damage, which the index therefore does not cover (PLAN-7). */
  readonly damaged: Runs
}

export const SALVAGE_REQUEST: RequestType<SalvageQuestion, SalvageAnswer> = {
  name: 'salvage',
  question: jsonObject<
    SalvageQuestion & {
      readonly runs?: Runs
      uid?: QueueUid
      uids?: unknown
      promotions?: number
    }
  >(({ kind, lineage, uid, uids, promotions, runs }) => {
    if (kind === 'promoted') {
      return isCount(promotions) && Array.isArray(uids) && uids.length <= QUEUES_MAX && uids.every(isCount)
    }
    if (!isCount(lineage) || !isCount(uid)) return false
    return kind === 'held' && isRuns(runs) && runs.length <= RUNS_MAX && countOf(runs) <= INDEXES_MAX
  }),
  answer: jsonObject(() => true),
  timeoutMs: 5_000,
}

export interface SalvagePeers {
  /** Resolves to undefined if the node does not answer. */
  ask(node: NodeId, question: SalvageQuestion): Promise<SalvageAnswer | undefined>
}

export function salvagePeers(metadata: Pick<MetadataAccess, 'request' | 'reachable'>): SalvagePeers {
  return {
    ask(node, question) {
      if (!metadata.reachable(node)) return Promise.resolve(undefined)
      return new Promise((resolve) => {
        askPeer(metadata, node, SALVAGE_REQUEST, question, (answer) => resolve(answer.ok ? answer.value : undefined))
      })
    },
  }
}

/** PLAN-6. The answer has null for a queue that this node does not lead, and 0 for one without a promoted index. */
export function answerPromoted(
  { uids, promotions }: SalvageQuestion & { readonly kind: 'promoted' },
  port: SalvagePort,
  sites: SitesRecord,
): SalvageAnswer {
  const isOwnPromotion = sites.promotions === promotions + 1 && sites.lastChange?.isPromoted === true
  const promoted = uids.map((uid) => (isOwnPromotion ? (port.promotedIndex(uid) ?? null) : 0))
  return { promoted, damaged: uids.map((uid) => limitRuns(port.damagedRuns(uid))) }
}

/** Joins the runs beyond the limit into one. The messages between them are then compared, and may be repeated. */
function limitRuns(runs: Runs): Runs {
  const joined = runs.slice(DAMAGED_RUNS_MAX - 1)
  const [first, last] = [joined[0], joined.at(-1)]
  if (first === undefined || last === undefined) return runs
  return [...runs.slice(0, DAMAGED_RUNS_MAX - 1), [first[0], last[0] + last[1] - first[0]]]
}

/** The queues that `leader` has reported. The questions end with the first one that gets no answer. */
export async function askPromotedIndexes(
  peers: SalvagePeers,
  leader: NodeId,
  { uids: all, ...asked }: Omit<SalvageQuestion & { readonly kind: 'promoted' }, 'kind'>,
): Promise<ReadonlyMap<QueueUid, PromotedQueue>> {
  const queues = new Map<QueueUid, PromotedQueue>()
  for (let at = 0; at < all.length; at += QUEUES_MAX) {
    const uids = all.slice(at, at + QUEUES_MAX)
    const { promoted, damaged } = (await peers.ask(leader, { kind: 'promoted', ...asked, uids })) ?? {}
    if (!Array.isArray(promoted)) break
    for (const [ordinal, uid] of uids.entries()) {
      const index: unknown = promoted[ordinal]
      const runs: unknown = Array.isArray(damaged) ? damaged[ordinal] : undefined
      if (isCount(index)) queues.set(uid, { index: index === 0 ? undefined : index, damaged: isRuns(runs) ? runs : [] })
    }
  }
  return queues
}

/**
 * Answers only once the sync set has all current messages, so that a reported message survives the loss of the leader.
 */
export function answerStored(
  { uid, runs }: SalvageQuestion & { readonly kind: 'held' },
  port: SalvagePort,
  answer: (held: StoredAnswer) => void,
): void {
  port.whenSafe(uid, (isSafe) => answer({ held: isSafe ? storedOf(uid, runs, port) : null }))
}

/** Asks the leader, piece by piece, which of `runs` the queue has. Undefined if a piece gets no answer. */
export async function askStored(
  peers: SalvagePeers,
  leader: NodeId,
  { lineage, uid, runs }: { readonly lineage: number; readonly uid: QueueUid; readonly runs: Runs },
): Promise<Runs | undefined> {
  const held: (readonly [number, number])[] = []
  for (const piece of pieces(runs)) {
    const question: SalvageQuestion = { kind: 'held', lineage, uid, runs: piece }
    const answer = parseStored(await peers.ask(leader, question), piece)
    if (answer === undefined) return undefined
    for (const run of answer) {
      const last = held.at(-1)
      // Joins a run that was split between two pieces.
      if (last !== undefined && last[0] + last[1] === run[0]) held[held.length - 1] = [last[0], last[1] + run[1]]
      else held.push(run)
    }
  }
  return held
}

/** Undefined unless the answer is a subset of `asked`. */
function parseStored(answer: SalvageAnswer | undefined, asked: Runs): Runs | undefined {
  const held = answer?.held
  if (!isRuns(held)) return undefined
  return toIndexRuns(held).without(toIndexRuns(asked)).size === 0 ? held : undefined
}

function storedOf(uid: QueueUid, runs: Runs, port: SalvagePort): Runs | null {
  const held: number[] = []
  for (const [first, count] of runs) {
    for (let index = first; index < first + count; index += 1) {
      const isStored = port.holds(uid, index as LogIndex)
      if (isStored === undefined) return null
      if (isStored) held.push(index)
    }
  }
  return toRuns(IndexRuns.of(held))
}

function* pieces(runs: Runs): Generator<Runs> {
  let piece: (readonly [number, number])[] = []
  let indexesLeft = INDEXES_MAX
  for (const [first, count] of runs) {
    for (let from = first; from < first + count;) {
      const taken = Math.min(indexesLeft, first + count - from)
      piece.push([from, taken])
      from += taken
      indexesLeft -= taken
      if (indexesLeft > 0 && piece.length < RUNS_MAX) continue
      yield piece
      piece = []
      indexesLeft = INDEXES_MAX
    }
  }
  if (piece.length > 0) yield piece
}
