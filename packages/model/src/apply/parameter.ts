/**
 * Parameters (RabbitMQ: runtime parameters): JSON that operators set, by component, vhost and name. The metadata keeps them; what a
 * component means, and whether there is one, is for those who set and read them. Limits are parameters too.
 */
import type { QueueName, UserName, VhostName } from '@warren/kernel'
import type { ClearParameter, SetParameter } from '../schema/command.ts'
import { change, type Decision, keep, refuse } from '../state/decision.ts'
import type { DomainError } from '../schema/domain-error.ts'
import { EVENT_EXCHANGE_PARAMETER } from '../schema/names.ts'
import { type MetadataState, parameterKey } from '../state/state.ts'
import { addEventExchange, removeEventExchange } from '../parameters/event-exchange.ts'

/** Of a vhost, under the name `limits`: `max-connections`, `max-queues`. */
export const VHOST_LIMITS = 'vhost-limits'
/** Of no vhost, under the name of the user: `max-connections`, `max-channels`. */
export const USER_LIMITS = 'user-limits'
export const LIMITS_NAME = 'limits'
/** Of a vhost, under the name of the component itself: it is there while the vhost's messages are traced. */
export const TRACING = 'tracing'
/** Of a vhost, under the name of the component itself: a list of tags in place of those that it was made with. */
export const VHOST_TAGS = 'vhost-tags'
/** Likewise: its description. */
export const VHOST_DESCRIPTION = 'vhost-description'
/** Present in a vhost, under the component's own name, while the vhost is protected from deletion. */
export const VHOST_PROTECTION = 'vhost-protection'

/** Of a vhost, under the name of the component itself: the type of queues that are declared without one. */
export const DEFAULT_QUEUE_TYPE = 'default-queue-type'

export function decideSetParameter(state: MetadataState, command: SetParameter): Decision {
  const { component, vhost, name, value } = command
  if (vhost !== '' && !state.vhosts.has(vhost)) return refuse({ kind: 'noSuchVhost', vhost })
  if (component === USER_LIMITS && !state.users.has(name as UserName)) return refuse({ kind: 'noSuchUser', user: name }) // Looked up.
  const known = state.parameters.get(parameterKey(command))
  if (known?.value === value) return keep()
  return change((target) => {
    target.putParameter({ component, vhost, name, value })
    if (component === EVENT_EXCHANGE_PARAMETER) addEventExchange(target, vhost as VhostName) // Looked up above.
  })
}

/** Changes nothing where there is none. */
export function decideClearParameter(state: MetadataState, command: ClearParameter): Decision {
  const known = state.parameters.get(parameterKey(command))
  if (known === undefined) return keep()
  return change((target) => {
    target.removeParameter(known)
    if (known.component === EVENT_EXCHANGE_PARAMETER) removeEventExchange(target, known.vhost as VhostName) // Looked up.
  })
}

/** A vhost that may have no more queues. */
export function queueLimitReached(state: MetadataState, vhost: VhostName, name: QueueName): DomainError | undefined {
  const limits = state.parameters.get(parameterKey({ component: VHOST_LIMITS, vhost, name: LIMITS_NAME }))
  if (limits === undefined) return undefined
  const max = limitIn(limits.value, 'max-queues')
  const count = state.vhosts.get(vhost)?.queues.size ?? 0
  return max === undefined || count < max ? undefined : { kind: 'queueLimitReached', queue: name, vhost, max }
}

/** Undefined for none; a negative one is none too (RabbitMQ), and so is whatever cannot be read. */
export function limitIn(value: string, name: string): number | undefined {
  const limit = valueAt(value, name)
  return typeof limit === 'number' && limit >= 0 ? limit : undefined
}

function valueAt(value: string, name: string): unknown {
  try {
    const limits: unknown = JSON.parse(value)
    return typeof limits === 'object' && limits !== null ? Reflect.get(limits, name) : undefined
  } catch {
    return undefined // Every replica finds the same.
  }
}
