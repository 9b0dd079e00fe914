/** Keys that ask for behaviour that a node has anyway. They are accepted without a warning. */
import { TCP_GROUPS } from './key-list.ts'

/** The values that qualify, by key. `*` is any value, and `$` in a key is any name. */
export const TAKEN_KEYS: Readonly<Record<string, string>> = {
  background_gc_enabled: 'false',
  'classic_queue.default_version': '*',
  // Only one node may form a cluster, so formation needs no lock. No supported backend has a registration.
  ...inGroups('cluster_formation', {
    internal_lock_retries: '*',
    lock_retry_limit: '*',
    lock_retry_timeout: '*',
    'registration.enabled': '*',
  }),
  // As in RabbitMQ 4.1, a pod derives its peers' names from its own, and does not ask the Kubernetes API.
  ...inGroups('cluster_formation.k8s', {
    address_type: 'hostname',
    cert_path: '*',
    host: '*',
    hostname_suffix: '*',
    namespace_path: '*',
    port: '*',
    scheme: '*',
    service_name: '*',
    token_path: '*',
  }),
  'cluster_formation.node_cleanup.interval': '*',
  'cluster_formation.node_cleanup.only_log_warning': 'true',
  'cluster_formation.randomized_startup_delay_range.max': '*',
  'cluster_formation.randomized_startup_delay_range.min': '*',
  'definitions.hashing.algorithm': '*',
  'definitions.import_backend': 'local local_filesystem rabbit_definitions_import_local_filesystem',
  'deprecated_features.permit.$': 'true',
  'distribution.listener.port_range.max': '*',
  hipe_compile: 'false',
  'log.journald': 'false',
  // Every event is one line.
  ...inGroups('log.console log.exchange log.file log.syslog', { 'formatter.single_line': '*' }),
  'log.syslog.multiline_mode': '*',
  // Statistics are read when they are requested, so they are never older than this interval.
  collect_statistics_interval: '*',

  'management.tcp.inactivity_timeout': '*',
  'management.tcp.shutdown_timeout': '*',
  'mqtt.retained_message_store_dets_sync_interval': '*',
  'num_acceptors.ssl': '*',
  'num_acceptors.tcp': '*',
  // RabbitMQ's forget_cluster_node also removes the replicas of the node with either value.
  'quorum_queue.continuous_membership_reconciliation.auto_remove': '*',
  'quorum_queue.continuous_membership_reconciliation.interval': '*',
  'quorum_queue.continuous_membership_reconciliation.trigger_interval': '*',
  ssl_options: 'none',
  tcp_listen_options: 'none',
  'tcp_listen_options.backlog': '*',
  vm_memory_calculation_strategy: 'rss',
  ...inGroups('mqtt stomp stream', {
    'num_acceptors.$': '*',
    tcp_listen_options: 'none',
    'tcp_listen_options.backlog': '*',
  }),
  ...inGroups(TCP_GROUPS, {
    // These tune the Erlang VM's socket driver, and change nothing that a client or the network can observe.
    buffer: '*',
    delay_send: '*',
    exit_on_close: '*',
    high_msgq_watermark: '*',
    high_watermark: '*',
    low_msgq_watermark: '*',
    low_watermark: '*',
    // RabbitMQ closes the connection after a send timeout with either value.
    send_timeout_close: '*',
    dontroute: 'false',
    priority: '0',
  }),
  ...inGroups('web_mqtt', {
    // A connection has one request, which is its upgrade.
    'cowboy_opts.max_keepalive': '*',
    'ssl.secure_renegotiate': 'true',
    use_file_handle_cache: '*',
  }),
  ...inGroups('web_amqp web_mqtt web_stomp', {
    'num_acceptors.$': '*',
    'ssl.backlog': '*',
    'tcp.backlog': '*',
    'ws_opts.compress': 'false',
  }),
}

function inGroups(groups: string, keys: Readonly<Record<string, string>>): Record<string, string> {
  const entries = Object.entries(keys)
  return Object.fromEntries(
    groups.split(' ').flatMap((group) => entries.map(([key, values]) => [`${group}.${key}`, values])),
  )
}

export function isTaken(key: string, value: string): boolean {
  const known = [key, key.replace(/\.[^.]+$/, '.$')].find((each) => Object.hasOwn(TAKEN_KEYS, each))
  const values = known === undefined ? undefined : TAKEN_KEYS[known]
  return values !== undefined && (values === '*' || values.toLowerCase().split(' ').includes(value.toLowerCase()))
}
