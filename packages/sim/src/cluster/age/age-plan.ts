/**
 * The age of a run's cluster, which its seed draws. An old cluster begins so close to the end of a range that the range
 * ends, or is renewed, during the workload. The draw has a generator of its own, so a young seed is not affected by it.
 */
import { present, type Random } from '@warren/kernel'
import { generatorOf, shareOf } from '../../world/conditions.ts'

/** With an ordinary seed, each range is old with this probability. */
const AGED_SHARE = 0.3

const RAFT_INDEXES = 2 ** 32
/** Forming a cluster takes about as many entries as the first bound, and a workload seldom more than the second. */
const RAFT_ENTRIES_LEFT = [15, 150] as const
/** The first era ends the uids of earlier releases. In a later one, every uid of the run has a tag (decision 0081). */
const ENDING_ERAS = [1, 1, 2, 2_400]
/** From this term on, the numbers of a standby site's rounds do not contain the term. */
const RAFT_TERMS = 2 ** 20
const RAFT_TERMS_LEFT = [1, 6] as const
/** Peer records have 32 bits for the id of a consumer or a request. */
const PEER_IDS = 2 ** 32
const PEER_IDS_LEFT = [1, 30] as const

export interface AgePlan {
  /** The index of the snapshot with which the cluster is founded, or undefined for an empty log. */
  readonly raftIndex: number | undefined
  /** Whether the queues in use run through the indexes of their epochs. */
  readonly hasOldQueues: boolean
  /** Whether each start of a message log has almost used up its page numbers. */
  readonly hasOldPages: boolean
  /** The term with which a cluster that has a `raftIndex` is founded, or undefined for the first. */
  readonly raftTerm?: number | undefined
  /** The id after which each start of a node numbers its consumers and requests on other nodes. */
  readonly lastPeerId?: number | undefined
}

export const YOUNG: AgePlan = { raftIndex: undefined, hasOldQueues: false, hasOldPages: false }

export function drawAge(seed: number): AgePlan {
  const random = generatorOf(seed, 'age')
  const share = shareOf(seed, 'age', AGED_SHARE)
  const isOld = (): boolean => random.next() < share
  const entriesLeft = isOld() ? drawScale(random, ...RAFT_ENTRIES_LEFT) : undefined
  const [hasOldQueues, hasOldPages] = [isOld(), isOld()]
  const endIndex = present(ENDING_ERAS[random.below(ENDING_ERAS.length)]) * RAFT_INDEXES
  return {
    raftIndex: entriesLeft === undefined ? undefined : endIndex - entriesLeft,
    hasOldQueues,
    hasOldPages,
    raftTerm: isOld() ? RAFT_TERMS - drawScale(random, ...RAFT_TERMS_LEFT) : undefined,
    lastPeerId: isOld() ? PEER_IDS - drawScale(random, ...PEER_IDS_LEFT) : undefined,
  }
}

/** Whether the Raft index has left the era in which an old cluster was founded. */
export function hasPassedRaftLimit({ raftIndex = 0 }: AgePlan, index: number): boolean {
  return Math.floor(index / RAFT_INDEXES) > Math.floor(raftIndex / RAFT_INDEXES)
}

/** An integer from `least` to below `most`. Each order of magnitude is equally likely, because workloads differ so much. */
export function drawScale(random: Random, least: number, most: number): number {
  return Math.floor(least * (most / least) ** random.next())
}
