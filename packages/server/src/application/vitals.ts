/** What this node says of itself in each heartbeat; there is no broker yet while it starts. */
import type { Broker } from '@warren/amqp'
import type { Alarm, MetadataService, OwnVitals } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'
import type { OtherNodes, ResourceMonitor } from './resource-monitor.ts'

const NOTHING: OwnVitals = { connections: 0, alarms: [] }

/** The other nodes, as the alarms of this one want them. */
export function otherNodes(service: MetadataService, self: NodeId): OtherNodes {
  return { alarms: () => alarmsOfOthers(service, self), tell: () => service.tellVitals() }
}

/** Of the members that are heard: one that went down blocks nobody any more. */
function alarmsOfOthers(service: MetadataService, self: NodeId): ReadonlySet<Alarm> {
  const alarms = new Set<Alarm>()
  for (const { id } of service.metadata.members()) {
    if (id === self || !service.reachable(id)) continue
    for (const alarm of service.vitals(id)?.alarms ?? []) alarms.add(alarm)
  }
  return alarms
}

export class Vitals {
  #now: () => OwnVitals = () => NOTHING

  watch(broker: Pick<Broker, 'connectionCount'>, resources: Pick<ResourceMonitor, 'told'>): void {
    this.#now = () => ({ connections: broker.connectionCount, alarms: resources.told })
  }

  now(): OwnVitals {
    return this.#now()
  }
}
