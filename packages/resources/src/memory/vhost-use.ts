/**
 * Estimates the memory and disk space that each vhost uses on this node (decision 0063), from running totals.
 *
 * All vhosts share the message log's pages and segments, and the log stores a message once for all its queues. So the
 * log's memory and disk space are divided in proportion to the bytes in each vhost's queues and replicas.
 */
import type { VhostName } from '@warren/kernel'
import type { MessageLog } from '@warren/storage'
import type { StoredBytes, StoredTotals } from '../limits/stored-totals.ts'
import type { NodeMemory } from './node-memory.ts'

/** A message's entry in the arrays of a queue or replica, including their unused capacity. */
const INDEX_ENTRY_BYTES = 28

export interface VhostUse {
  readonly vhost: VhostName
  /** The vhost's accounts, and `backlogBytes`. */
  readonly memoryBytes: number
  /** The indexes of the vhost's queues and replicas, and its messages that are not paged out. */
  readonly backlogBytes: number
  /** The part of `memoryBytes` that blocking the publishers can reduce: the backlog, and messages in transit. */
  readonly messageBytes: number
  /** The vhost's queues, streams and replicas. */
  readonly diskBytes: number
}

interface UseSources {
  readonly memory: Pick<NodeMemory, 'bytesOfVhost' | 'trafficBytesOfVhost'>
  readonly stored: Pick<StoredTotals, 'of' | 'all'>
  readonly messageLog: Pick<MessageLog, 'liveBytes' | 'contentBytes' | 'diskBytes'>
}

/** O(vhosts). */
export function vhostUse(vhosts: Iterable<{ readonly name: VhostName }>, sources: UseSources): readonly VhostUse[] {
  const { memory, stored, messageLog } = sources
  const inMemoryBytes = Math.min(messageLog.liveBytes, messageLog.contentBytes)
  const onDiskBytes = Math.min(messageLog.liveBytes, messageLog.diskBytes)
  let allQueuedBytes = 0
  for (const totals of stored.all('vhost')) allQueuedBytes += queuedBytes(totals)

  return Array.from(vhosts, ({ name }) => {
    const totals = stored.of({ kind: 'vhost', name })
    const part = totals === undefined || allQueuedBytes === 0 ? 0 : queuedBytes(totals) / allQueuedBytes
    const backlogBytes = (totals?.messages ?? 0) * INDEX_ENTRY_BYTES + Math.round(part * inMemoryBytes)
    const diskBytes = (totals?.streamBytes ?? 0) + Math.round(part * onDiskBytes)
    const messageBytes = memory.trafficBytesOfVhost(name) + backlogBytes
    return { vhost: name, memoryBytes: memory.bytesOfVhost(name) + backlogBytes, backlogBytes, messageBytes, diskBytes }
  })
}

/** Streams have files of their own, and the accounts already have the bytes outside queues. */
function queuedBytes({ bytes, replicaBytes, streamBytes, outsideQueuesBytes }: StoredBytes): number {
  return bytes + replicaBytes - streamBytes - outsideQueuesBytes
}
