/** Collects the data that only the metrics show, over several turns so that clients are served in between. */

import type { ClusterStatus } from '@warren/cluster'
import { MqttService } from '@warren/mqtt-state'
import {
  byGroup,
  type ChannelSums,
  type ConnectionSums,
  isExpectedProcess,
  nextSlice,
  type ScrapedFacts,
} from '@warren/operations'
import type { Broker } from '@warren/session'

export async function scrapedFacts(
  broker: Broker,
  status: ClusterStatus,
  spans: ScrapedFacts['spans'],
): Promise<ScrapedFacts> {
  const { deadLettered, dropped, damaged, waits } = broker.directory.counts
  const { self, members, standbyMembers, term, commitIndex, appliedIndex, lastIndex, snapshotIndex, commitLatencyMs } =
    status

  // Only the own site counts, so that a broken link between the sites does not report healthy nodes as unreachable.
  const isStandby = standbyMembers.some(({ record }) => record.id === self)
  const groups = byGroup(isStandby ? standbyMembers : members, ({ record }) => record)
  // Monitoring tools know a node group by its first node.
  const others = [...groups].filter(([, group]) => group.every(({ record }) => record.id !== self))

  const connections = connectionSums(broker)
  await nextSlice()
  const channels = channelSums(broker)
  await nextSlice()
  return {
    protocols: broker.protocolSums(),
    waitsMs: waits,
    deadLettered,
    dropped,
    damaged,
    mqtt: broker.extension(MqttService).counts,
    transactions: broker.transactions.totals,
    connections,
    channels,
    spans,
    raft: { term, commitIndex, appliedIndex, lastIndex, snapshotIndex, commitLatencyMs },
    peers: others.map(([name, group]) => ({
      name,
      reachable: group.every(({ record, reachable }) => reachable || !isExpectedProcess(record)),
    })),
  }
}

function connectionSums(broker: Broker): ConnectionSums {
  const sums = { ...broker.counters.connections, sendPending: 0 }
  for (const connection of broker.listConnections()) {
    sums.receivedBytes += connection.receivedBytes
    sums.receivedCount += connection.receivedCount
    sums.sentBytes += connection.sentBytes
    sums.sentCount += connection.sentCount
    sums.sendPending += connection.sendPending
  }
  return sums
}

function channelSums(broker: Broker): ChannelSums {
  const sums = {
    messagesUnacknowledged: 0,
    messagesUnconfirmed: 0,
    messagesUncommitted: 0,
    acksUncommitted: 0,
    prefetchCount: 0,
    globalPrefetchCount: 0,
  }
  for (const channel of broker.listChannels()) {
    sums.messagesUnacknowledged += channel.messagesUnacknowledged
    sums.messagesUnconfirmed += channel.messagesUnconfirmed
    sums.messagesUncommitted += channel.messagesUncommitted
    sums.acksUncommitted += channel.acksUncommitted
    sums.prefetchCount += channel.prefetchCount
    sums.globalPrefetchCount += channel.globalPrefetchCount
  }
  return sums
}
