/** Gathers and sums the counters of all nodes, for the overview, the node list and their history. */
import {
  clusterTotals,
  messagesIn,
  type NodeSnapshot,
  type NodeTotals,
  type Place,
  snapshotsOf,
} from '@warren/operations'
import type { NodeFacts } from './node-json.ts'
import type { Counters } from './rates.ts'

/** The key of the cluster's totals in `Rates`. */
export const OVERVIEW = 'overview'

type Sum = (pick: (one: NodeTotals) => number) => number

export function lengthsOf(sum: Sum): Counters {
  const ready = sum((one) => one.messagesReady)
  const unacknowledged = sum((one) => one.messagesUnacknowledged)
  return { messages: sum(messagesIn), messages_ready: ready, messages_unacknowledged: unacknowledged }
}

export function messageCounters(sum: Sum): Counters {
  const noAck = sum((one) => one.deliveredNoAck - one.gotNoAck)
  const delivered = sum((one) => one.delivered)
  const [get, getNoAck] = [sum((one) => one.got), sum((one) => one.gotNoAck)]
  return {
    ack: sum((one) => one.acknowledged),
    confirm: sum((one) => one.confirmed),
    deliver: delivered - noAck - get - getNoAck,
    deliver_get: delivered,
    deliver_no_ack: noAck,
    disk_reads: sum((one) => one.diskReads ?? 0),
    disk_writes: sum((one) => one.diskWrites),
    drop_unroutable: sum((one) => one.dropped),
    get,
    get_empty: sum((one) => one.getsEmpty),
    get_no_ack: getNoAck,
    publish: sum((one) => one.published),
    redeliver: sum((one) => one.redelivered),
    return_unroutable: sum((one) => one.returned),
  }
}

export function addTo(sums: Record<string, number>, counters: Counters): void {
  for (const name in counters) sums[name] = (sums[name] ?? 0) + (counters[name] ?? 0)
}

export function sumOf(all: readonly Counters[]): Counters {
  const sums: Record<string, number> = {}
  for (const counters of all) addTo(sums, counters)
  return sums
}

/** The snapshots of the nodes that are running and respond. */
export async function snapshotsByName(place: Place): Promise<ReadonlyMap<string, NodeSnapshot>> {
  return new Map((await snapshotsOf(place)).map((snapshot) => [snapshot.name, snapshot]))
}

export async function nodeFacts(place: Place): Promise<readonly NodeFacts[]> {
  const { app } = place
  const [snapshots, totals] = await Promise.all([snapshotsByName(place), clusterTotals(place)])
  const partitions = new Map(app.partitions().map(({ node, cannotReach }) => [node, cannotReach]))
  return [...app.metadata.members()].map((member) => ({
    member,
    snapshot: snapshots.get(member.name),
    totals: totals.get(member.name),
    partitions: partitions.get(member.name) ?? [],
  }))
}
