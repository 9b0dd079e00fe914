/**
 * Finds the replicas on slow nodes that a queue cannot rely on if another node stops. The metadata does not show how far
 * behind such a replica is, and a distance in bytes does not show how long it needs. So the replica is timed. Leaders of
 * all releases report the positions that this takes.
 *
 * SAFESTOP-1 A replica on a slow node counts only if it stores, within `CATCH_UP_MS`, all that its leader had at the start.
 * SAFESTOP-2 Without a report from the leader, a replica counts only if it is in the sync set.
 * SAFESTOP-3 A dormant queue sends nothing to an excluded replica (VISIT-9). Such replicas count while the messages of
 * all those queues together are few enough to be copied at once.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { StreamStatus } from '@warren/broker'
import { type NodeId, ok, type QueueUid } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import { queueNumbers } from '../queues/queue-view.ts'
import { forEachQueue } from '../queues/replica-progress.ts'
import { askStream } from '../streams/stream-access.ts'

/** Several syncs of a disk that is only slow. An overloaded replica falls further behind meanwhile, so it is short. */
const CATCH_UP_MS = 2_000
const POLL_MS = 250
/** A leader that does not respond must not delay a stop hook far beyond its timeout. */
const REPORT_MS_MAX = 4_000
/** SAFESTOP-3. About two seconds of a disk that stores 1 MB/s. */
const DORMANT_BYTES_MAX = 2_000_000

/** Positions in a queue's indexes, or in a stream's offsets. */
interface Progress {
  readonly end: number
  readonly reached: { readonly [node: string]: number }
  /** The size of a queue's messages. Undefined for a stream. */
  readonly bytes?: number
}

type Reports = ReadonlyMap<QueueUid, Progress>

/** Returns, for each queue that has any, its replicas on the `slow` nodes that do not count. */
export async function lateReplicas(
  place: Place,
  queues: readonly QueueRecord[],
  slow: readonly NodeId[],
): Promise<ReadonlyMap<QueueUid, readonly NodeId[]>> {
  const first = await reportsOf(place, queues)
  const latest = new Map(first)
  const lateIn = ({ uid, mirrors, syncSet }: QueueRecord): readonly NodeId[] => {
    const target = first.get(uid)?.end
    const isLate = (node: NodeId): boolean =>
      target === undefined ? !syncSet.includes(node) : (latest.get(uid)?.reached[node] ?? -1) < target
    return mirrors.filter((node) => slow.includes(node) && isLate(node))
  }

  const deadlineMs = performance.now() + CATCH_UP_MS
  for (let polls = 0; polls < CATCH_UP_MS / POLL_MS && performance.now() < deadlineMs; polls += 1) {
    const behind = queues.filter((queue) => first.has(queue.uid) && lateIn(queue).length > 0)
    if (behind.length === 0) break
    await new Promise<void>((resolve) => place.app.timers.after(POLL_MS, resolve))
    for (const [uid, progress] of await reportsOf(place, behind)) latest.set(uid, progress)
  }

  const late = new Map(
    queues.map((queue) => [queue.uid, lateIn(queue)] as const).filter(([, { length }]) => length > 0),
  )
  for (const uid of smallDormantQueues(late, first, latest)) late.delete(uid)
  return late
}

/** SAFESTOP-3. A leader reports no position for a replica to which it sends nothing. */
function smallDormantQueues(
  late: ReadonlyMap<QueueUid, readonly NodeId[]>,
  first: Reports,
  latest: Reports,
): readonly QueueUid[] {
  const dormant: QueueUid[] = []
  let totalBytes = 0
  for (const [uid, nodes] of late) {
    const progress = latest.get(uid)
    if (progress?.bytes === undefined || progress.end !== first.get(uid)?.end) continue
    if (nodes.some((node) => progress.reached[node] !== 0)) continue
    dormant.push(uid)
    totalBytes += progress.bytes
  }
  return totalBytes <= DORMANT_BYTES_MAX ? dormant : []
}

/** Omits the queues whose leaders do not respond in time. */
async function reportsOf(place: Place, queues: readonly QueueRecord[]): Promise<Reports> {
  const reports = new Map<QueueUid, Progress>()
  const askQueues = async (): Promise<void> => {
    const others = queues.filter((queue) => !isStream(queue))
    for (const [uid, numbers] of await queueNumbers(place, others, { contents: false, warnings: [] })) {
      const { replication, messageBytesReady, messageBytesUnacknowledged } = numbers
      const bytes = messageBytesReady + messageBytesUnacknowledged
      if (replication !== undefined) reports.set(uid, { end: replication.last, reached: replication.reached, bytes })
    }
  }
  const askStreams = forEachQueue(queues.filter(isStream), async (record) => {
    const status = await askStream<StreamStatus>(place, record, (stream, done) => stream.status(done))
    if (status.ok) reports.set(record.uid, progressOf(status.value))
    return ok(undefined)
  })

  await Promise.race([Promise.all([askQueues(), askStreams]), sleep(REPORT_MS_MAX, undefined, { ref: false })])
  return new Map(reports)
}

function progressOf({ endOffset, replicas }: StreamStatus): Progress {
  const reached = replicas.flatMap(({ node, log }) => (log === undefined ? [] : [[node, log.syncedOffset] as const]))
  return { end: endOffset, reached: Object.fromEntries(reached) }
}
