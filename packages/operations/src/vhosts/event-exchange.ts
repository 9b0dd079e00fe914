/** Enables and disables `amq.rabbitmq.event` for the whole cluster (RabbitMQ: the plugin `rabbitmq_event_exchange`). */

import { fail, type VhostName } from '@warren/kernel'
import { type Command, EVENT_EXCHANGE_PARAMETER, type Metadata, RABBITMQ_4_DEFINITIONS } from '@warren/model'
import { z } from 'zod'
import { defineAction } from '../registry/action.ts'
import { NO_INPUT, VHOST } from '../registry/fields.ts'
import { proposeAll } from '../registry/run-action.ts'

const PLACE = { component: EVENT_EXCHANGE_PARAMETER, name: EVENT_EXCHANGE_PARAMETER }

/** The vhosts that have the event exchange. */
export function eventExchangeVhosts(metadata: Metadata): readonly (VhostName | '')[] {
  return [...metadata.parameters()].filter(({ component }) => component === PLACE.component).map(({ vhost }) => vhost)
}

export function eventExchangeCommand(vhost: VhostName): Command {
  return { kind: 'setParameter', ...PLACE, vhost, value: 'true' }
}

/** Creates the vhost if it is missing, as RabbitMQ does. */
export const enableEventExchange = defineAction({
  name: 'enableEventExchange',
  summary: 'Enable the event exchange',
  input: z.object({ vhost: VHOST }),
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  async run({ app }, { vhost }) {
    const flag = RABBITMQ_4_DEFINITIONS.name
    if (!app.metadata.featureFlags.has(flag)) return fail({ kind: 'featureFlagDisabled', flag })
    if (app.metadata.vhost(vhost) === undefined) {
      const added = await app.propose({ kind: 'addVhost', name: vhost, description: '', tags: [] })
      if (!added.ok && added.error.kind !== 'vhostExists') return added
    }
    return app.propose(eventExchangeCommand(vhost))
  },
})

export const disableEventExchange = defineAction({
  name: 'disableEventExchange',
  summary: 'Delete the event exchange with its bindings',
  input: NO_INPUT,
  permission: { tag: 'administrator' },
  runsOn: 'thisNode',
  run(place) {
    const vhosts = eventExchangeVhosts(place.app.metadata)
    return proposeAll(
      place,
      vhosts.map((vhost) => ({ kind: 'clearParameter', ...PLACE, vhost })),
    )
  },
})
