/**
 * The exchange `amq.rabbitmq.event` exists in a vhost while that vhost has the parameter `event-exchange`. Clients cannot
 * declare or delete it, because its name is reserved: events reveal users and objects of every vhost.
 */
import type { VhostName } from '@warren/kernel'
import { removeExchange } from '../apply/binding.ts'
import type { Change } from '../state/change.ts'
import { RABBITMQ_4_DEFINITIONS } from '../schema/feature-flags.ts'
import { EVENT_EXCHANGE } from '../schema/names.ts'
import { alternateExchange } from '../arguments/queue-settings.ts'

export function addEventExchange(target: Change, vhost: VhostName): void {
  const { featureFlags, policies, vhosts } = target.state
  // Without the flag an older member may be applying this command, and would only store the parameter.
  if (!featureFlags.has(RABBITMQ_4_DEFINITIONS.name)) return
  if (vhosts.get(vhost)?.exchanges.has(EVENT_EXCHANGE) !== false) return
  const policy = policies.get(vhost)?.match('exchange', EVENT_EXCHANGE)?.record
  target.addExchange({
    vhost,
    name: EVENT_EXCHANGE,
    type: 'topic',
    durable: true,
    autoDelete: false,
    internal: true,
    arguments: [],
    policy: policy?.name,
    alternateExchange: alternateExchange([], policy?.definition),
    deduplication: undefined,
    declaredAt: target.index,
  })
}

export function removeEventExchange(target: Change, vhost: VhostName): void {
  const exchange = target.state.vhosts.get(vhost)?.exchanges.get(EVENT_EXCHANGE)
  if (exchange !== undefined) removeExchange(target, exchange)
}
