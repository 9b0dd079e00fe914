/** The settings that nodes compare, because a difference makes an outcome depend on the node that a client reaches or that leads. */

/** Their values are sent to other nodes and shown in findings, so none may hold a secret. */
export const COMPARED_KEYS: readonly string[] = [
  // Failures and replicas
  'failover_timeout',
  'net_ticktime',
  'unreachable_node_timeout',
  'cluster_partition_handling',
  'cluster_partition_handling.autoheal.salvage',
  'cluster_partition_handling.pause_if_all_down.nodes',
  'cluster_partition_handling.pause_if_all_down.recover',
  'replicas.rebuild_after',
  'quorum_queue.initial_cluster_size',
  'quorum_queue.continuous_membership_reconciliation.enabled',
  'quorum_queue.continuous_membership_reconciliation.target_group_size',
  'cluster.encryption',
  'cluster.ssl_options.mode',
  // Limits of the whole cluster
  'vhost_max',
  'cluster_queue_limit',
  'cluster_exchange_limit',
  'runtime_parameters.limits',
  'mqtt.retained_message_store.max_messages',
  'mqtt.retained_message_store.max_size_bytes',
  // Declarations, routes and messages
  'default_queue_type',
  'default_limits.vhosts',
  'default_policies.operator',
  'queue_types.classic.enabled',
  'queue_types.quorum.enabled',
  'queue_types.stream.enabled',
  'exchange_types.local_random.enabled',
  'deprecated_features.permit.transient_nonexcl_queues',
  'deprecated_features.permit.classic_queue_mirroring',
  'deprecated_features.permit.queue_master_locator',
  'deprecated_features.permit.global_qos',
  'deprecated_features.permit.amqp_address_v1',
  'quorum_queue.property_equivalence.relaxed_checks_on_redeclaration',
  'max_message_size',
  'consumer_timeout',
  'consumer_timeout_response',
  'message_interceptors.incoming.set_header_timestamp.overwrite',
  'message_interceptors.incoming.set_header_routing_node.overwrite',
  'event_exchange.protocol',
  'event_exchange.vhost',
  'mqtt.vhost',
  'mqtt.exchange',
  'mqtt.sparkplug',
  'mqtt.durable_queue_type',
  'mqtt.max_session_expiry_interval_seconds',
  'mqtt.retained_message_store',
  'stomp.default_vhost',
  'stomp.default_topic_exchange',
  'shovel.operating_mode',
  'shovel.topology.predeclared',
  // Access
  'auth_backends',
  'loopback_users',
  'password_hashing_module',
  'credential_validator.validation_backend',
  'credential_validator.min_length',
  'credential_validator.regexp',
]

/** The value of each compared setting as text, by key. `table` and `values` have the same fields. */
export function comparedSettingsOf(
  table: Readonly<Record<string, { readonly key?: string }>>,
  values: Readonly<Record<string, unknown>>,
): Readonly<Record<string, string>> {
  const compared = Object.entries(table).flatMap(([field, { key = '' }]) =>
    COMPARED_KEYS.includes(key) ? [[key, textOf(values[field])] as const] : [],
  )
  return Object.freeze(Object.fromEntries(compared))
}

/** The order of a family's lines in the file does not matter. */
function textOf(value: unknown): string {
  if (value instanceof Map)
    return Array.from(value, ([name, member]) => `${name} = ${textOf(member)}`)
      .sort()
      .join(', ')
  return typeof value === 'object' ? JSON.stringify(value) : String(value ?? 'none')
}
