import type { MetadataService } from '@warren/cluster'
import type { Broker } from '@warren/session'

/**
 * Whether a resource alarm stops this node from republishing saved messages. On a standby member only the alarms of the
 * primary site count: the messages are stored there, and republishing them is what frees this node's disk.
 */
export function isRepublishingBlocked(service: MetadataService, broker: Broker, vhost: string): boolean {
  if (!service.isStandby) return broker.isBlocked(vhost)

  return [...service.current.members()].some(({ id }) => {
    const { alarms = [], vhostAlarms = [] } = (service.reachable(id) ? service.vitals(id) : undefined) ?? {}
    return alarms.includes('memory') || alarms.includes('disk') || vhostAlarms.some((alarm) => alarm.vhost === vhost)
  })
}
