/** Checks the connections of all protocols that are open at the end of a workload (SIM-SERVED-2, SIM-FENCED-2). */
import type { QueueName, VhostName } from '@warren/kernel'
import { isStream } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { SERVICE_MS_MAX } from './probe-vhost.ts'

export function checkOpenConnections(cluster: SimCluster): Promise<void> {
  return cluster.eventually(SERVICE_MS_MAX, () => [...detachedConsumers(cluster), ...sharedClientIds(cluster.hosts)])
}

function* detachedConsumers({ hosts, newestMetadata }: SimCluster): Iterable<string> {
  const consumers = hosts.flatMap(({ broker }) => broker.listConsumers())
  const byQueue = Map.groupBy(consumers, ({ vhost, queue }) =>
    newestMetadata.queue(vhost as VhostName, queue as QueueName),
  )
  for (const [record, { length }] of byQueue) {
    // A stream's consumers read a replica, and the queue of a clean MQTT session is not in the metadata.
    if (record === undefined || isStream(record)) continue
    const leader = hosts.find(({ id }) => id === record.leader)
    const known = leader?.directory.observe(record.uid)?.numbers().consumers ?? 0
    if (known < length) yield `SIM-SERVED-2: the leader of ${record.name} has ${known} of its ${length} consumers`
  }
}

function* sharedClientIds(hosts: readonly SimBroker[]): Iterable<string> {
  const connections = hosts.flatMap(({ broker }) => broker.listConnections())
  const ofMqtt = connections.filter(({ protocolLabel }) => protocolLabel === 'mqtt')
  for (const [id, { length }] of Map.groupBy(ofMqtt, ({ vhost, details }) => `${details?.['client_id']} in ${vhost}`))
    if (length > 1) yield `SIM-FENCED-2: ${length} connections have the client id ${id}`
}
