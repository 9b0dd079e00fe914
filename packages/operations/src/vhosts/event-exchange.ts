/** Enables and disables `amq.rabbitmq.event` for the whole cluster (RabbitMQ: the plugin `rabbitmq_event_exchange`). */
import type { Unavailable } from '@warren/cluster'
import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import {
  type Command,
  type DomainError,
  EVENT_EXCHANGE_PARAMETER,
  type Metadata,
  RABBITMQ_4_DEFINITIONS,
} from '@warren/model'
import type { AppControl } from '../node/node-control.ts'

type App = Pick<AppControl, 'metadata' | 'propose'>
type Outcome = Result<void, DomainError | Unavailable>

const PLACE = { component: EVENT_EXCHANGE_PARAMETER, name: EVENT_EXCHANGE_PARAMETER }

/** The vhosts that have the event exchange. */
export function eventExchangeVhosts(metadata: Metadata): readonly (VhostName | '')[] {
  return [...metadata.parameters()].filter(({ component }) => component === PLACE.component).map(({ vhost }) => vhost)
}

export function eventExchangeCommand(vhost: VhostName): Command {
  return { kind: 'setParameter', ...PLACE, vhost, value: 'true' }
}

/** Creates the vhost if it is missing, as RabbitMQ does. */
export async function enableEventExchange(app: App, vhost: VhostName): Promise<Outcome> {
  const flag = RABBITMQ_4_DEFINITIONS.name
  if (!app.metadata.featureFlags.has(flag)) return fail({ kind: 'featureFlagDisabled', flag })
  if (app.metadata.vhost(vhost) === undefined) {
    const added = await app.propose({ kind: 'addVhost', name: vhost, description: '', tags: [] })
    if (!added.ok && added.error.kind !== 'vhostExists') return added
  }
  const set = await app.propose(eventExchangeCommand(vhost))
  return set.ok ? ok(undefined) : set
}

/** Deletes the exchange with its bindings. */
export async function disableEventExchange(app: App): Promise<Outcome> {
  for (const vhost of eventExchangeVhosts(app.metadata)) {
    const cleared = await app.propose({ kind: 'clearParameter', ...PLACE, vhost })
    if (!cleared.ok) return cleared
  }
  return ok(undefined)
}
