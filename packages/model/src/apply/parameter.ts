/**
 * Runtime parameters: JSON values that operators set, by component, vhost and name. The metadata only stores them;
 * their readers and writers define the components. Vhost and user limits are parameters too.
 */

import type { QueueName, UserName, VhostName } from '@warren/kernel'
import { wasExchangeNotCreated } from '../formats/old-definitions.ts'
import { followsOldRule } from '../formats/old-rules.ts'
import type { VhostTopology } from '../routing/topology.ts'
import type { ClearParameter, SetParameter } from '../schema/command.ts'
import type { DomainError } from '../schema/domain-error.ts'
import { suspensionPlace } from '../schema/link-suspension.ts'
import {
  COMMIT_QUEUE,
  EVENT_EXCHANGE,
  EVENT_EXCHANGE_PARAMETER,
  LOG_EXCHANGE,
  LOG_EXCHANGE_PARAMETER,
  retainedFrom,
  roleOf,
} from '../schema/names.ts'
import {
  LIMITS_NAME,
  limitIn,
  SHOVEL,
  SHOVEL_ID,
  SHOVEL_PROGRESS,
  USER_LIMITS,
  VHOST_LIMITS,
} from '../schema/parameters.ts'
import type { Change } from '../state/change.ts'
import { change, type Decision, keep, refuse } from '../state/decision.ts'
import { type MetadataState, parameterKey } from '../state/state.ts'
import { removeExchange } from './binding.ts'

/**
 * Each of these exchanges exists in a vhost while that vhost has its parameter. Clients cannot declare or delete them,
 * because their names are reserved: their messages reveal users and objects of every vhost.
 */
const BROKER_EXCHANGES = new Map([
  [EVENT_EXCHANGE_PARAMETER, EVENT_EXCHANGE],
  [LOG_EXCHANGE_PARAMETER, LOG_EXCHANGE],
])

export function decideSetParameter(state: MetadataState, command: SetParameter, isMerged = false): Decision {
  const { component, vhost, name, value } = command
  if (vhost !== '' && !state.vhosts.has(vhost)) return refuse({ kind: 'noSuchVhost', vhost })
  if (component === USER_LIMITS && !state.users.has(name as UserName)) return refuse({ kind: 'noSuchUser', user: name })
  const known = state.parameters.get(parameterKey(command))
  if (known?.value === value) return keep()
  // A late proposal must not rename the queue that a shovel already uses, or outlive its shovel.
  const hasShovel = (): boolean => state.parameters.has(parameterKey({ component: SHOVEL, vhost, name }))
  if (component === SHOVEL_ID && (known !== undefined || !(isMerged || hasShovel()))) return keep()

  // A changed shovel decides itself which part of its progress still applies. A merged one follows its progress.
  const keepsProgress = !followsOldRule(state.featureFlags, 'shovelsLosePositions') && (isMerged || known !== undefined)
  const isProgress = component === SHOVEL_PROGRESS && !followsOldRule(state.featureFlags, 'shovelProgressIsPlain')
  const isOrphan = isProgress && !hasShovel()
  if (isOrphan && !keepsProgress) return keep()

  return change((target) => {
    target.putParameter({ component, vhost, name, value })
    if (component === SHOVEL && !keepsProgress) removeProgress(target, command)
    addBrokerExchange(target, component, vhost as VhostName) // Only an existing vhost gets an exchange.
  })
}

/** A missing parameter is not an error. */
export function decideClearParameter(state: MetadataState, command: ClearParameter): Decision {
  const known = state.parameters.get(parameterKey(command))
  if (known === undefined) return keep()
  return change((target) => {
    target.removeParameter(known)
    if (known.component === SHOVEL) removeProgress(target, command)
    // No shovel has an id until every node knows this rule.
    const id = known.component === SHOVEL && state.parameters.get(parameterKey({ ...known, component: SHOVEL_ID }))
    if (id) target.removeParameter(id)
    // SUSPEND-2. No link has a suspension until every node knows this rule.
    const suspension = state.parameters.get(parameterKey(suspensionPlace(known)))
    if (suspension !== undefined) target.removeParameter(suspension)
    removeBrokerExchange(target, known.component, known.vhost as VhostName)
  })
}

function removeProgress(target: Change, { vhost, name }: SetParameter | ClearParameter): void {
  const { featureFlags, parameters } = target.state
  const progress = parameters.get(parameterKey({ component: SHOVEL_PROGRESS, vhost, name }))
  if (progress !== undefined && !followsOldRule(featureFlags, 'shovelProgressIsPlain')) target.removeParameter(progress)
}

/** Returns an error if the vhost has reached its `max-queues` limit. */
export function queueLimitReached(
  state: MetadataState,
  topology: VhostTopology,
  name: QueueName,
): DomainError | undefined {
  const vhost = topology.record.name
  const limits = state.parameters.get(parameterKey({ component: VHOST_LIMITS, vhost, name: LIMITS_NAME }))
  if (limits === undefined) return undefined
  const max = limitIn(limits.value, 'max-queues')
  const { queues, clientQueueCount } = topology
  const isExact = !followsOldRule(state.featureFlags, 'limitsAreInexact')
  const isExempt = isExact ? roleOf(name).isInternal : name === COMMIT_QUEUE || retainedFrom(name) !== undefined
  const count = isExact ? clientQueueCount : queues.size - Number(queues.has(COMMIT_QUEUE))
  return max === undefined || isExempt || count < max
    ? undefined
    : { kind: 'queueLimitReached', queue: name, vhost, max }
}

function addBrokerExchange(target: Change, component: string, vhost: VhostName): void {
  const { featureFlags, vhosts } = target.state
  const name = BROKER_EXCHANGES.get(component)
  if (name === undefined || wasExchangeNotCreated(featureFlags, name)) return
  if (vhosts.get(vhost)?.exchanges.has(name) !== false) return
  const properties = { durable: true, autoDelete: false, internal: true, arguments: [] }
  target.addExchange({ vhost, name, type: 'topic', ...properties })
}

function removeBrokerExchange(target: Change, component: string, vhost: VhostName): void {
  const name = BROKER_EXCHANGES.get(component)
  const exchange = name === undefined ? undefined : target.state.vhosts.get(vhost)?.exchanges.get(name)
  if (exchange !== undefined) removeExchange(target, exchange)
}
