/** Metadata changes as the routing keys and headers of RabbitMQ's event exchange. */
import { type PlainTable, tableToPlain } from '@warren/codec'
import {
  type BindingRecord,
  hasSameOldPassword,
  type MetadataEvent,
  NODE_RECORDS,
  type ParameterRecord,
  type PolicyRecord,
  type QueueRecord,
  type UserRecord,
  VHOST_LIMITS,
} from '@warren/model'

type BrokerEvent = readonly [routingKey: string, headers: PlainTable]

/** Not for the event `unbound`, which stands for any number of events: see `bindingDeleted`. */
export function eventsOf(event: MetadataEvent): readonly BrokerEvent[] {
  switch (event.kind) {
    case 'queueDeclared':
      return [['queue.created', queueHeaders(event.queue)]]
    case 'queueDeleted':
      return [['queue.deleted', queueHeaders(event.queue)]]
    case 'queueChanged':
      return queueChanges(event.queue, event.before)
    case 'exchangeDeclared':
    case 'exchangeDeleted': {
      const { name, vhost, type, durable, autoDelete, internal, arguments: declared } = event.exchange
      const headers = {
        name,
        vhost,
        type,
        durable,
        auto_delete: autoDelete,
        internal,
        arguments: tableToPlain(declared),
      }
      return [[event.kind === 'exchangeDeclared' ? 'exchange.created' : 'exchange.deleted', headers]]
    }
    case 'bound':
      return [['binding.created', bindingHeaders(event.binding)]]
    case 'vhostAdded':
      return [['vhost.created', { ...event.vhost }]]
    case 'vhostDeleted':
      return [['vhost.deleted', { name: event.vhost.name }]]
    case 'userAdded':
      return [['user.created', { name: event.user.name }]]
    case 'userDeleted':
      return [['user.deleted', { name: event.user.name }]]
    case 'userChanged':
      return userChanges(event.user, event.before)
    case 'permissionsSet':
    case 'permissionsCleared':
    case 'topicPermissionsSet':
    case 'topicPermissionsCleared':
      return [[PERMISSION_KEYS[event.kind], { ...event.permission }]]
    case 'policySet':
    case 'operatorPolicySet':
      return [['policy.set', policyHeaders(event.policy)]]
    case 'policyCleared':
    case 'operatorPolicyCleared':
      return [['policy.cleared', { vhost: event.policy.vhost, name: event.policy.name }]]
    case 'parameterSet':
    case 'parameterCleared':
      if (NODE_RECORDS.has(event.parameter.component)) return []
      return [parameterEvent(event.parameter, event.kind === 'parameterSet' ? 'set' : 'cleared')]
    default:
      return []
  }
}

export function bindingDeleted(binding: BindingRecord): BrokerEvent {
  return ['binding.deleted', bindingHeaders(binding)]
}

const PERMISSION_KEYS = {
  permissionsSet: 'permission.created',
  permissionsCleared: 'permission.deleted',
  topicPermissionsSet: 'topic.permission.created',
  topicPermissionsCleared: 'topic.permission.deleted',
} as const

function queueHeaders(queue: QueueRecord): PlainTable {
  return {
    name: queue.name,
    vhost: queue.vhost,
    type: `rabbit_${queue.settings.type}_queue`,
    durable: queue.durable,
    auto_delete: queue.autoDelete,
    exclusive: queue.exclusiveOwner !== undefined,
    arguments: tableToPlain(queue.arguments),
  }
}

function queueChanges(queue: QueueRecord, before: QueueRecord): readonly BrokerEvent[] {
  const { name, vhost, policy } = queue
  if (policy === before.policy) return []
  return [
    policy === undefined
      ? ['queue.policy.cleared', { name, vhost }]
      : ['queue.policy.updated', { name, vhost, policy }],
  ]
}

function bindingHeaders({ vhost, source, destination, routingKey, arguments: declared }: BindingRecord): PlainTable {
  return {
    vhost,
    source_name: source,
    source_kind: 'exchange',
    destination_name: destination.name,
    destination_kind: destination.kind,
    routing_key: routingKey,
    arguments: tableToPlain(declared),
  }
}

function userChanges(user: UserRecord, before: UserRecord): readonly BrokerEvent[] {
  const { name, tags, passwordHash } = user
  if (passwordHash === before.passwordHash && hasSameOldPassword(user, before))
    return [['user.tags.set', { name, tags }]]
  return [[passwordHash === '' ? 'user.password.cleared' : 'user.password.changed', { name }]]
}

function policyHeaders({ vhost, name, pattern, applyTo, definition, priority }: PolicyRecord): PlainTable {
  return { vhost, name, pattern, 'apply-to': applyTo, definition: definition as PlainTable, priority } // It is JSON.
}

/** The value is omitted, because those of shovels and upstreams contain passwords. */
function parameterEvent({ component, vhost, name }: ParameterRecord, action: 'set' | 'cleared'): BrokerEvent {
  return [component === VHOST_LIMITS ? `vhost.limits.${action}` : `parameter.${action}`, { vhost, component, name }]
}
