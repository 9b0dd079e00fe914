/**
 * Up to 0.4.0, a mirror asked its former leader the question `published` instead of asking for its copies. This file
 * translates between the two, so that the shares of saved-copy.ts also decide while such a version may be a member.
 */
import type { NodeId, QueueUid } from '@warren/kernel'
import { finishedCopy, type SavedCopy } from './saved-copy.ts'

/**
 * `yes`: nothing is left to republish. `no`: some messages are left. `unknown`: the node did not lead the queue, has
 * forgotten it, or cannot read its file.
 */
interface PublishedAnswer {
  readonly published: 'yes' | 'no' | 'unknown'
}

export interface PublishedQuestion {
  readonly kind: 'published'
  readonly lineage: number
  /** The lineage of the lost history. */
  readonly of: number
  readonly uid: QueueUid
}

export interface OlderPeers {
  ask(node: NodeId, question: PublishedQuestion): Promise<{ readonly published?: unknown } | undefined>
}

/** The copies that the former leader's answer implies. Undefined if it does not answer. */
export async function copiesOfOlderLeader(
  peers: OlderPeers,
  leader: NodeId,
  { uid, lineage: of }: Pick<SavedCopy, 'uid' | 'lineage'>,
  lineage: number,
): Promise<readonly SavedCopy[] | undefined> {
  const answer = (await peers.ask(leader, { kind: 'published', lineage, of, uid }))?.published
  if (answer === 'unknown') return []
  if (answer !== 'yes' && answer !== 'no') return undefined

  const isFinished = answer === 'yes'
  return [{ ...finishedCopy({ node: leader, uid, lineage: of, mayHaveMore: [] }), isFinished, isResolved: isFinished }]
}

/** `copies` are this node's of one queue in one lost history, without the records of deleted files. */
export function answerToOlderMirror(copies: readonly SavedCopy[], mirror: NodeId): PublishedAnswer {
  const open = copies.filter(({ lost, node }) => lost?.leader === node)
  if (open.length > 0) return { published: open.some(({ isDamaged }) => isDamaged) ? 'unknown' : 'no' }

  const isCovered = copies.some(({ isFinished, mayHaveMore }) => isFinished && mayHaveMore?.includes(mirror) === false)
  return { published: isCovered ? 'yes' : 'unknown' }
}
