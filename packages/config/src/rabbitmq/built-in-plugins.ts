// This file is the entry point `@warren/config/plugins`. It imports nothing, because ctl loads it at every start.

/** The RabbitMQ plugins whose features are built into every node. They are always enabled. */
export interface BuiltInPlugin {
  readonly name: string
  readonly description: string
  /** In RabbitMQ it is enabled as a dependency of another plugin. */
  readonly isImplicit: boolean
  /** The configuration key that closes its port. */
  readonly portKey?: string
}

function plugin(name: string, description: string, portKey?: string): BuiltInPlugin {
  return { name: `rabbitmq_${name}`, description, isImplicit: false, ...(portKey === undefined ? {} : { portKey }) }
}

function dependency(name: string, description: string): BuiltInPlugin {
  return { ...plugin(name, description), isImplicit: true }
}

/** Sorted by name, as `rabbitmq-plugins list` shows them. */
export const BUILT_IN_PLUGINS: readonly BuiltInPlugin[] = [
  plugin('auth_backend_cache', 'Cache for authentication and authorisation backends'),
  plugin('auth_backend_http', 'HTTP authentication backend'),
  plugin('auth_backend_ldap', 'LDAP authentication backend'),
  plugin('auth_backend_oauth2', 'OAuth 2 authentication backend'),
  plugin('auth_mechanism_ssl', 'Authentication with client certificates (SASL EXTERNAL)'),
  plugin('consistent_hash_exchange', 'Exchange type x-consistent-hash'),
  plugin('delayed_message_exchange', 'Exchange type x-delayed-message'),
  dependency('exchange_federation', 'Exchange federation'),
  plugin('federation', 'Exchange and queue federation'),
  dependency('federation_common', 'Federation upstreams and links'),
  plugin('federation_management', 'Federation in the HTTP API'),
  plugin('management', 'HTTP API and web console', 'management.tcp.port'),
  dependency('management_agent', 'Node statistics for the HTTP API'),
  plugin('message_deduplication', 'Message deduplication in exchanges and queues'),
  dependency('peer_discovery_common', 'Peer discovery'),
  plugin('peer_discovery_k8s', 'Peer discovery for Kubernetes StatefulSets'),
  plugin('prometheus', 'Prometheus metrics', 'prometheus.tcp.port'),
  dependency('queue_federation', 'Queue federation'),
  plugin('random_exchange', 'Exchange type x-random'),
  plugin('recent_history_exchange', 'Exchange type x-recent-history'),
  plugin('shovel', 'Shovels'),
  plugin('shovel_management', 'Shovels in the HTTP API'),
  dependency('web_dispatch', 'HTTP server'),
]

/** Built in too, but off until `rabbitmq-plugins enable` turns it on for the whole cluster. */
export const EVENT_EXCHANGE_PLUGIN: BuiltInPlugin = plugin(
  'event_exchange',
  'Publishes broker events to amq.rabbitmq.event',
)
