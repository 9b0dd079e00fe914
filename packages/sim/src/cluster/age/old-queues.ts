/**
 * Makes the queues of a node use up their indexes, as billions of consumed messages would. Only a queue that is in use
 * ages, so a cluster still comes to rest when its clients stop.
 */
import { handleOf, INDEX_MARGIN, type QueueDirectory } from '@warren/broker'
import { EPOCH_INDEXES, type LogIndex, type NodeId, type QueueUid } from '@warren/kernel'
import { lastRangeOf, type Metadata, type QueueRecord, rangeOf } from '@warren/model'
import type { World } from '../../world/world.ts'
import { drawScale } from './age-plan.ts'

/** One start of a node's application. */
export interface AgingNode {
  readonly id: NodeId
  readonly directory: QueueDirectory
  metadata(): Metadata
  repeat(gapMsMax: number, act: () => void): void
}

type OpenQueue = NonNullable<ReturnType<QueueDirectory['localQueue']>>

const STEP_GAP_MS_MAX = [30, 100, 400]
/** With the smaller steps, a renewal has time to finish before the range ends, unless a fault delays it. */
const STEPS_PER_EPOCH = [2, 4, 8]
/** The workload's own messages take the last indexes of a range, or the last ones before its queue refuses publishes. */
const LAST_INDEXES_MAX = 30
/** More indexes than a run's own messages and barriers take. */
const UNREACHED_INDEXES = 2 ** 20

interface AgingOptions {
  /** The latest start of each node. */
  readonly hosts: ReadonlyMap<NodeId, AgingNode>
  /** See `ClusterAge.mayRefusePublishes`. */
  readonly mayRefusePublishes: boolean
  /** `isAtLimit`: the queue's next messages use up the indexes that it has reserved. */
  onSkipped(indexes: number, queue: QueueRecord, isAtLimit: boolean): void
}

export function ageQueues(world: World, host: AgingNode, { hosts, mayRefusePublishes, onSkipped }: AgingOptions): void {
  const margin = INDEX_MARGIN + (mayRefusePublishes ? 0 : UNREACHED_INDEXES)
  const stepIndexes = EPOCH_INDEXES / (world.pick(STEPS_PER_EPOCH) ?? 1)
  const publishedAtLastStep = new Map<QueueUid, number>()
  host.repeat(world.pick(STEP_GAP_MS_MAX) ?? 1, () => {
    for (const queue of host.directory.localQueues()) {
      const { published } = queue.machine.counts
      if (published <= (publishedAtLastStep.get(queue.uid) ?? 0) || !canSkip(queue)) continue
      publishedAtLastStep.set(queue.uid, published)

      const { lastIndex } = queue
      const limit = nextLimit(queue, lastKnownRange(queue, host, hosts), margin) - LAST_INDEXES_MAX
      if (lastIndex >= limit) continue
      const lastStep = limit + LAST_INDEXES_MAX - drawScale(world.random, 2, LAST_INDEXES_MAX)
      const next = lastIndex + stepIndexes < limit ? lastIndex + stepIndexes : lastStep
      world.note('queue aged', host.id, queue.record.name, next)
      skipTo(queue, next as LogIndex)
      onSkipped(next - lastIndex, queue.record, mayRefusePublishes && next === lastStep)
    }
  })
}

/**
 * The last range whose reservation the standby members have applied too. In a real cluster, 2^31 messages separate a
 * reservation from its first index, and a standby member does not copy that many while its metadata stands still.
 */
function lastKnownRange({ record }: OpenQueue, leader: AgingNode, hosts: ReadonlyMap<NodeId, AgingNode>): number {
  const standbys = [...hosts.values()].filter(({ id }) => leader.metadata().member(id)?.isStandby === true)
  const records = standbys.flatMap((standby) => standby.metadata().queueByUid(record.uid) ?? [])
  return Math.min(...[record, ...records].map(lastRangeOf))
}

/** The end of the queue's current range, or the index that it may reach without a further reservation (RESERVE-2). */
function nextLimit({ lastIndex }: OpenQueue, lastRange: number, margin: number): number {
  return Math.min((rangeOf(lastIndex) + 1) * EPOCH_INDEXES, (lastRange + 1) * EPOCH_INDEXES - margin)
}

/** A queue that is loading its messages, or that has promised indexes to a commit, takes no messages either. */
function canSkip(queue: OpenQueue): boolean {
  return !queue.isClosed && !queue.hasPendingChanges && !queue.admission.hasReservations
}

function skipTo(queue: OpenQueue, index: LogIndex): void {
  queue.machine.skipTo(index)
  queue.reviewIndexes() // That many messages would have taken far longer than the interval between reviews.
  // The barrier takes the next index, so that the mirrors acknowledge the skipped ones.
  handleOf(queue).commits.whenStored(() => {})
}
