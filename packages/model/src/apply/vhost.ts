/** Virtual hosts. Each is created with the predeclared exchanges, and deleted with everything in it. */

import type { ExchangeName, VhostName } from '@warren/kernel'
import type { AddVhost, DeleteVhost } from '../schema/command.ts'
import { TRACE_EXCHANGE } from '../schema/names.ts'
import type { ExchangeType } from '../schema/record.ts'
import type { Change } from '../state/change.ts'
import { change, type Decision, refuse } from '../state/decision.ts'
import type { MetadataState } from '../state/state.ts'

interface Predeclared {
  readonly name: string
  readonly type: ExchangeType
  readonly internal?: boolean
}

/** AMQP 0-9-1 §3.1.3, and RabbitMQ's additions. */
const PREDECLARED_EXCHANGES: readonly Predeclared[] = [
  { name: '', type: 'direct' },
  { name: 'amq.direct', type: 'direct' },
  { name: 'amq.fanout', type: 'fanout' },
  { name: 'amq.headers', type: 'headers' },
  { name: 'amq.match', type: 'headers' },
  { name: TRACE_EXCHANGE, type: 'topic', internal: true },
  { name: 'amq.topic', type: 'topic' },
]

export function decideAddVhost(state: MetadataState, command: AddVhost): Decision {
  if (state.vhosts.has(command.name)) return refuse({ kind: 'vhostExists', vhost: command.name })
  return change((target) => addVhost(target, command.name, command.description, command.tags))
}

export function addVhost(target: Change, name: VhostName, description: string, tags: readonly string[]): void {
  target.addVhost({ name, description, tags })
  const shared = { vhost: name, durable: true, autoDelete: false, arguments: [] }
  for (const { name: exchange, type, internal = false } of PREDECLARED_EXCHANGES) {
    target.addExchange({ ...shared, name: exchange as ExchangeName, type, internal })
  }
}

export function decideDeleteVhost(state: MetadataState, command: DeleteVhost): Decision {
  const topology = state.vhosts.get(command.name)
  if (topology === undefined) return refuse({ kind: 'noSuchVhost', vhost: command.name })
  return change((target) => {
    const queues = Array.from(topology.queues.values(), ({ record }) => record)
    target.emptyVhost(topology)
    for (const permission of state.permissions.values()) {
      if (permission.vhost === command.name) target.removePermission(permission)
    }
    for (const permission of state.topicPermissions.values()) {
      if (permission.vhost === command.name) target.removeTopicPermission(permission)
    }
    for (const policy of state.policies.get(command.name)?.records() ?? []) target.removePolicy(policy)
    for (const policy of state.operatorPolicies.get(command.name)?.records() ?? []) target.removeOperatorPolicy(policy)
    for (const one of state.parameters.values()) if (one.vhost === command.name) target.removeParameter(one)
    target.removeVhost(topology, queues)
  })
}
